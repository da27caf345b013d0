// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import Foundation
internal import ProcessHub

/// The subcommand `typescript` of a user's node program. It writes the client for pages, with the types of what the
/// program's gateway exposes.
struct TypeScriptCommand: ParsableCommand {
    static let name = "typescript"
    static let configuration = CommandConfiguration(
        commandName: name, abstract: "Writes the client for pages and its React hooks, with the types of the gateway.",
        discussion: """
            It joins no cluster and opens no store. It replaces only files that it has written, and deletes none.

            Exit codes: 0 the files are current; 64 the configuration is wrong, or the program has no such gateway; \
            65 --check found stale files; 70 the services cannot be made; 74 the files cannot be read or written.
            """)

    @Option(help: ArgumentHelp("The folder, such as web/src/hub.", valueName: "folder")) var to: String
    @Flag(help: "Writes nothing, and fails if a file is missing or stale.") var check = false
    @Flag(help: "Only the declarations, for a page that imports client.js from the gateway.") var typesOnly = false
    @Option(help: ArgumentHelp("The path of the gateway, if the program has several.", valueName: "path"))
    var gateway: String?

    func validate() throws {
        if to.isEmpty { throw ValidationError("--to needs a folder") }
    }

    /// - Throws: the exit code, after printing the reason.
    func write(
        _ hub: HubID, _ configure: (inout HubConfiguration) throws -> Void, services: (Hub) async throws -> Void
    ) async throws {
        var calls: [ExposedCall] = []
        let schema = try await PrintSchemaCommand.schema(of: hub, configure) { hub in
            try await services(hub)
            calls = hub.exposedCalls
        }
        let folder = try Self.exiting(with: 64) { GeneratedFolder(to, files: try files(of: calls, in: schema)) }
        guard check else { return try Self.exiting(with: 74, folder.write) }
        let stale = try Self.exiting(with: 74, folder.staleFiles).joined(separator: ", ")
        guard !stale.isEmpty else { return }
        PrintSchemaCommand.complain("missing or stale in \(to.escaped): \(stale). Run this again without --check")
        throw ExitCode(65)
    }

    private func files(of calls: [ExposedCall], in schema: ReleaseSchema) throws -> [String: String] {
        guard let first = calls.first else {
            let advice = "make its Gateway in the closure `services` of HubNodeCommand.main"
            throw SchemaFault("this program exposes nothing to pages: \(advice)")
        }
        let paths = Set(calls.map(\.path))
        let path = gateway?.split(separator: "/").joined(separator: "/") ?? first.path
        guard paths.contains(path), gateway != nil || paths.count == 1 else {
            let choices = paths.sorted().map { "/\($0.escaped)" }.joined(separator: ", ")
            throw SchemaFault("--gateway must name one of this program's gateways: \(choices)")
        }
        let (files, unknownTypes) = try first.generator.client(at: path, among: calls, in: schema)
        for type in unknownTypes {
            PrintSchemaCommand.complain(
                "warning: \(type.escaped) cannot be described, so it is unknown: declare its shape with ShapeDeclaring")
        }
        return files.filter { !typesOnly || $0.key.hasSuffix(".d.ts") && $0.key != "react.d.ts" }
    }

    private static func exiting<Value>(with code: Int32, _ step: () throws -> Value) throws -> Value {
        do { return try step() } catch {
            PrintSchemaCommand.complain("\(error)")
            throw ExitCode(code)
        }
    }
}
