// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import Foundation
internal import NIOHTTP1
internal import ProcessHub

/// Creates entities from a file of JSON lines or CSV.
struct ImportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "import", abstract: "Creates entities from JSON lines or CSV, and never overwrites one.",
        discussion: """
            For example: phub import Ticket tickets.jsonl

            JSON lines are as `phub export` writes them, or flat rows as from PostgreSQL's row_to_json. These and CSV \
            have the column "key" and the names of properties. A property that the file lacks keeps its initial value, \
            but an optional that an exported state lacks becomes nil. A value that could mean two things is refused.

            The command stops at a bad line, so try --dry-run first. Repeat it to go on after an error or an \
            interruption.
            """)

    @Argument(help: "The kind of entity.") var kind: String
    @Argument(help: "The file, on this machine; - for standard input.") var file: String
    @Option(help: .init("The column that has the keys.", valueName: "column")) var key = "key"
    @Option(help: .init("point or comma: what comes before a fraction.", valueName: "mark"), transform: mark)
    var decimalMark: ImportOptions.DecimalMark?
    @Option(help: .init("The cell that stands for nil, such as NULL. With '', NULL is a text.", valueName: "word"))
    var null: String?
    @Option(
        help: .init("upper or lower: how the program spells UUIDs in keys and texts.", valueName: "case"),
        transform: spelling)
    var uuidCase: ImportOptions.UUIDCase?
    @Option(help: .init("The zone of days and times that have none, such as Europe/Berlin.", valueName: "name"))
    var timeZone: String?
    @Option(
        help: .init("Reads a column as a property. Repeat it for others.", valueName: "header=property"),
        transform: rename)
    var column: [(String, String)] = []
    @Option(
        help: .init(
            "Leaves a column out; '*' for all that name no property. Repeat it for others.", valueName: "header"))
    var skip: [String] = []
    @Flag(help: "Only checks every line against the type.") var dryRun = false
    @Option(help: "Its hub, if several hubs run the kind.") var hub: String?
    @OptionGroup var admin: AdminOptions

    func run() async throws {
        let run = try BulkRun(kind, in: hub, admin)
        let options = try options()
        let done = try await run.perform(advice: dryRun ? "nothing was changed" : "repeat the import to go on") {
            try await Bulk.importFile(file == "-" ? nil : file, options, isDryRun: dryRun) { progress in
                run.show(words(progress))
            } step: { batch in
                try await run.ask(.POST, "import", ["preview": "\(dryRun)"], body: try JSONEncoder().encode(batch))
            }
        }
        try admin.tell(try JSONEncoder().encode(done)) { (done: ImportProgress) in
            words(done) + (dryRun ? "; nothing was changed" : "")
        }
    }

    private func options() throws -> ImportOptions {
        var options = ImportOptions(keyColumn: key, decimalMark: decimalMark)
        options.null = null
        options.uuidCase = uuidCase
        options.timeZone = timeZone
        options.columns = try Dictionary(column) { _, _ in throw ValidationError("--column names a header twice") }
        options.skippedColumns = skip
        return options
    }

    @Sendable private static func mark(_ word: String) throws -> ImportOptions.DecimalMark {
        guard let mark = [".": .point, ",": .comma][word] ?? ImportOptions.DecimalMark(rawValue: word) else {
            throw ValidationError("write point or comma")
        }
        return mark
    }

    @Sendable private static func spelling(_ word: String) throws -> ImportOptions.UUIDCase {
        guard let spelling = ImportOptions.UUIDCase(rawValue: word) else {
            throw ValidationError("write upper or lower")
        }
        return spelling
    }

    @Sendable private static func rename(_ text: String) throws -> (String, String) {
        guard let parts = text.wholeMatch(of: #/(.*)=([^=]+)/#) else { throw ValidationError("write header=property") }
        return (String(parts.1), String(parts.2))
    }

    private func words(_ done: ImportProgress) -> String {
        dryRun ? "\(done.checked) valid" : "\(done.created) created, \(done.existing) already there"
    }
}
