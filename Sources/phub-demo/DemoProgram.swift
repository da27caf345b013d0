// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import phubDemo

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
        if arguments.first == DemoNodeCommand.configuration.commandName {
            await DemoNodeCommand.main(Array(arguments.dropFirst()))
        } else {
            await main(Array(arguments))
        }
    }
}
