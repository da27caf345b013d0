// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import Foundation
internal import HubCommand
internal import ProcessHub
internal import DemoCommands
internal import phubSupport

/// The command-line tool `phub`, which runs nodes and operates a cluster through the admin API.
@main
struct Phub: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "phub", abstract: "ProcessHub on the command line.",
        discussion: "`phub --generate-completion-script bash` (or zsh, fish) prints a shell completion script.",
        version: ThisProgram.version,
        subcommands: [DemoNodeCommand.self],
        groupedSubcommands: [
            CommandGroup(
                name: "Nodes",
                subcommands: [
                    NodeCommand.self, NodesCommand.self, TopCommand.self, EventsCommand.self, DrainCommand.self,
                    CordonCommand.self, UncordonCommand.self, DismissCommand.self, ResetSizeCommand.self,
                    TokenCommand.self,
                    DashboardCommand.self,
                    CertificatesCommand.self, SchemaCommand.self,
                ]),
            CommandGroup(
                name: "Processes",
                subcommands: [
                    ProcessesCommand.self, StartCommand.self, StopCommand.self, EraseCommand.self, CallCommand.self,
                    LookupCommand.self, WhyCommand.self, MoveCommand.self, RebalanceCommand.self, RestartCommand.self,
                    WatchCommand.self,
                    KindsCommand.self, FindCommand.self, JobsCommand.self,
                ]),
            CommandGroup(
                name: "State",
                subcommands: [
                    StateCommand.self, HistoryCommand.self, EditCommand.self, RevertCommand.self, BackupCommand.self,
                    RestoreCommand.self, SetAsideCommand.self, ExportCommand.self, ImportCommand.self,
                ]),
            CommandGroup(name: "Try it", subcommands: [DemoCommand.self]),
        ])

    /// Like the usual `main`, but a command with `--json` prints its error as the API does.
    static func main() async {
        do {
            let words = Array(CommandLine.arguments.dropFirst())
            if words.first == NodeCommand.configuration.commandName {
                try NodeOptions.refuseRepeats(in: Array(words.dropFirst()))
            } else {
                try refuseRepeatedOptions(in: words)
            }
            var command = try await asyncParseAsRoot()
            if var command = command as? any AsyncParsableCommand { try await command.run() } else { try command.run() }
            if fflush(nil) != 0 { Screen.failToPrint() }
        } catch {
            let code = exitCode(for: error)
            guard CommandLine.arguments.prefix(while: { $0 != "--" }).contains("--json"), !code.isSuccess,
                !(error is ExitCode)
            else { exit(withError: error) }
            Screen.print(json(of: error))
            exit(withError: code)
        }
    }
}
