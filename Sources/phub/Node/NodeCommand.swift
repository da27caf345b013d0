// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import DemoProcesses
internal import HubCommand
internal import ProcessHub

/// Runs a node with the demo kinds, for trying out a cluster without writing code.
struct NodeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "node",
        abstract: "Runs a node that joins a cluster.",
        discussion: """
            It can run processes of the kinds \(kinds): `phub start counter c-1` starts one.

            \(NodeOptions.discussion)
            """)

    private static let kinds = DemoKinds.names.map(\.rawValue).joined(separator: ", ")

    @OptionGroup var options: NodeOptions

    func run() async throws {
        try await NodeProgram(options, hub: DemoKinds.hub) { $0.processes = DemoKinds.all }.run(NodeProgram.forever)
    }
}
