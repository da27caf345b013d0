// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
internal import DemoProcesses
internal import Foundation
internal import Logging
internal import ProcessHub
internal import phubSupport

/// A demo node that hosts counters and clients, and follows commands until its standard input closes. It leaves
/// gracefully on SIGTERM.
package struct DemoNodeCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "demo-node", abstract: "One node of the demo.", shouldDisplay: false)

    @Option var name: String
    /// Each demo has a cluster of its own, should several run on one machine.
    @Option var cluster: String
    @Option var processes: Int
    @Option var clients: Int
    @Option var tally: String
    @Option var status: String?
    @Option var seed: String?

    package init() {}

    package func run() async throws {
        let plan = DemoPlan(processes: processes, clients: clients)
        let node = Node(
            name: NodeName(name), discovery: .seeds(seed.map { [$0] } ?? []), cluster: ClusterName(cluster),
            status: status.map(StatusDirectory.init), logger: Self.logger)
        let hub = try Hub("demo", on: node) {
            $0.processes = [Counter.self, Divider.self, Renderer.self]
            $0.redundancy = .replicated(2)
        }
        let file = try TallyFile(path: tally, layout: TallyLayout(members: processes, clients: clients))
        let stage = DemoStage(plan: plan, hub: hub, file: file)
        async let _ = stage.showShare()
        try await node.run { try await stage.play(IncomingLines(.standardInput).lines) }
    }

    /// Logs nothing: standard output carries the demo protocol, and standard error is the terminal.
    private static var logger: Logger { Logger(label: "demo") { _ in SwiftLogNoOpLogHandler() } }
}
