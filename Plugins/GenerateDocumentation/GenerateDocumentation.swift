// SPDX-License-Identifier: Apache-2.0

import Foundation
import PackagePlugin

/// `swift package generate-documentation`: builds the manual. Arguments are passed to `docc convert`.
///
/// swift-docc-plugin omits re-exported modules, which hold `HubError`, the strategies and the stores:
/// https://github.com/swiftlang/swift-docc-plugin/issues/113
@main
struct GenerateDocumentation: CommandPlugin {
    private static let modules = ["ProcessHub", "HubCore", "HubStores"]

    func performCommand(context: PluginContext, arguments: [String]) throws {
        let graphs = context.pluginWorkDirectoryURL.appending(path: "graphs")
        try FileManager.default.createDirectory(at: graphs, withIntermediateDirectories: true)
        try mergedGraph(of: context.package).write(to: graphs.appending(path: "ProcessHub.symbols.json"))

        let catalog = context.package.directoryURL.appending(path: "Sources/ProcessHub/ProcessHub.docc")
        let archive = context.pluginWorkDirectoryURL.appending(path: "ProcessHub.doccarchive")
        let options = ["--additional-symbol-graph-dir", graphs.path, "--output-path", archive.path] + arguments
        let docc = try Process.run(context.tool(named: "docc").url, arguments: ["convert", catalog.path] + options)
        docc.waitUntilExit()
        guard docc.terminationStatus == 0 else { return Diagnostics.error("docc failed") }
        if !arguments.contains("--output-path") { print(archive.path) }
    }

    /// One symbol graph with everything that `import ProcessHub` provides.
    private func mergedGraph(of package: Package) throws -> Data {
        var merged: [String: Any] = [:]
        var (symbols, relationships) = ([Any](), [Any]())
        for target in try package.targets(named: Self.modules) {
            let folder = try packageManager.getSymbolGraph(for: target, options: .init()).directoryURL
            // A module's extensions of another module's types are in a separate file.
            for name in [target.name] + Self.modules.map({ "\(target.name)@\($0)" }) {
                let file = folder.appending(path: "\(name).symbols.json")
                guard FileManager.default.fileExists(atPath: file.path) else { continue }
                let graph = try JSONSerialization.jsonObject(with: Data(contentsOf: file)) as? [String: Any] ?? [:]
                if name == "ProcessHub" { merged = graph }
                symbols += graph["symbols"] as? [Any] ?? []
                relationships += graph["relationships"] as? [Any] ?? []
            }
        }
        merged["symbols"] = symbols
        merged["relationships"] = relationships
        return try JSONSerialization.data(withJSONObject: merged)
    }
}
