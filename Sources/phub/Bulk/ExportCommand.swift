// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import NIOHTTP1
internal import ProcessHub

/// Writes the entities of a kind as JSON lines.
struct ExportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "export", abstract: "Writes the entities of a kind as JSON lines, and wakes none.",
        discussion: """
            For example: phub export Ticket tenant=acme --output tickets.jsonl

            Each line has a key and a state, with its secret properties. The command fails on a state that would not \
            import again as it is. Output that is incomplete ends within a line, so that no import accepts it.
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
        let count = try await run.perform(advice: advice) {
            // A line of progress would mix with the entities on a terminal.
            let showsProgress = path != nil || !BulkRun.printsToTerminal
            return try await Bulk.export(to: path) { count in
                if showsProgress { run.show("\(count) exported") }
            } step: { cursor, limit in
                try await run.ask(.GET, "export", ["after": cursor, "limit": "\(limit)"], where: conditions)
            }
        }
        if path != nil, admin.json { return print(#"{"exported":\#(count)}"#) }
        BulkRun.tell("\(count) exported")
    }
}
