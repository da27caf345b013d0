// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser

/// Tools for developing ProcessHub itself.
struct DevCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dev", abstract: "Tools for developing ProcessHub itself.",
        subcommands: [IdleCommand.self, StormCommand.self])
}

/// A hidden alias for the old name, `phub idle`.
struct FormerIdleCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "idle", abstract: "The same as `phub dev idle`.", shouldDisplay: false)

    @OptionGroup var command: IdleCommand

    func run() async throws { try await command.run() }
}

/// A hidden alias for the old name, `phub storm`.
struct FormerStormCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "storm", abstract: "The same as `phub dev storm`.", shouldDisplay: false)

    @OptionGroup var command: StormCommand

    func run() async throws { try await command.run() }
}
