// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import HubCore
internal import DemoCommands

/// `phub demo` as a program of its own, which builds without the packages for HTTP and certificates.
@main
struct DemoProgram: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "phub-demo", abstract: DemoCommand.configuration.abstract,
        discussion: DemoCommand.configuration.discussion)

    @OptionGroup var demo: DemoCommand

    func run() async throws { try await demo.run() }

    /// A node is not a subcommand, because the demo would take the options that both have.
    static func main() async {
        let arguments = CommandLine.arguments.dropFirst()
        let isNode = arguments.first == DemoNodeCommand.configuration.commandName
        let command: any AsyncParsableCommand.Type = isNode ? DemoNodeCommand.self : Self.self
        let words = Array(arguments.dropFirst(isNode ? 1 : 0))
        if let why = RepeatedOptions.complaints(about: words, parse: { try command.parseAsRoot($0) }).first {
            command.exit(withError: ValidationError(why))
        }
        await command.main(words)
    }
}
