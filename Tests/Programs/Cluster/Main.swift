// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser

/// Runs real nodes for the tests and for the scripts in `dev/nodes`.
@main
struct ClusterProgram: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster-program", abstract: "Tries real nodes under kills, under partitions and at rest.",
        subcommands: [IdleCommand.self, StormCommand.self, StormNodeCommand.self, SplitNodeCommand.self])
}
