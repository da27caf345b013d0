// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import Foundation
internal import NIOHTTP1
internal import ProcessHub
internal import phubSupport

/// Writes the entities of a kind as JSON lines.
struct ExportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "export", abstract: "Writes the entities of a kind as JSON lines, and wakes none.",
        discussion: """
            For example: phub export Ticket tenant=acme --output tickets.jsonl

            Each line has a key, and a state with its version and its secret properties. The command counts the timers, \
            sends and activities that it leaves out, and names the states that are too large to import.

            If it cannot read a state, or an import would read it differently, it writes the others to \
            <file>.incomplete and fails. Standard output then ends within a line, so that no import accepts it.
            """)

    @Argument(help: "The kind of entity.") var kind: String
    @Argument(help: "As for `phub find`.") var conditions: [String] = []
    @Option(name: .shortAndLong, help: "The file, which appears only when it is complete. Default: standard output.")
    var output: String?
    @Option(help: "Its hub, if several hubs run the kind.") var hub: String?
    @OptionGroup var admin: AdminOptions

    func validate() throws { try BulkRun.check(conditions) }

    func run() async throws {
        let run = try BulkRun(kind, in: hub, admin)
        let path = output == "-" ? nil : output
        let advice = path.map { "\($0.escaped) was not written" } ?? "the export is incomplete"
        let result = try await run.perform(advice: advice) {
            let isOnTerminal = path == nil && Screen.printsToTerminal
            return try await Bulk.export(to: path) { count in
                // A line of progress would mix with the entities on a terminal.
                if !isOnTerminal { run.show("\(count) exported") }
            } step: { cursor, limit in
                let query = ["after": cursor, "limit": "\(limit)"]
                var page: BulkPage = try await run.ask(.GET, "export", query, where: conditions)
                if isOnTerminal { page.lines = page.lines?.escapedAsJSON }
                return page
            }
        }
        for warning in result.exportWarnings { StandardError.print(warning) }
        guard path != nil, admin.json else { return StandardError.print("\(result.count) exported") }
        let (details, large) = (result.details, result.ids.count)
        var counts = [
            "timers": details.timers, "sends": details.sends, "activities": details.activities, "tooLarge": large,
        ]
        .filter { $0.value > 0 }
        counts["exported"] = result.count
        Screen.print(try JSONLine.bytes(counts).dropLast())
    }
}
