// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import Foundation
internal import HubAdmin
internal import NIOHTTP1
internal import ProcessHub
internal import phubSupport

/// The options with which `phub history` and `phub revert` select recorded changes of entities.
struct ChangeOptions: ParsableArguments {
    @Option(help: "The kind of entity.") var kind: String?
    @Option(help: "The release that has made the changes, as `phub nodes` shows it.") var release: String?
    @Option(help: "Only changes of this property, such as gold or address.city.") var property: String?
    @Option(help: "Only changes by this method.") var method: String?
    @Option(help: "The hub, if several hubs run the kind.") var hub: String?
    @OptionGroup var admin: AdminOptions

    /// Refuses empty values, so that an unset variable in a script cannot widen a revert.
    func validate() throws {
        if [kind, release, property, method].contains("") { throw ValidationError("an option has an empty value") }
    }

    func ask<Answer: Decodable>(_ verb: HTTPMethod, _ path: [String], _ more: [String: String?]) async throws -> Answer
    {
        let own = ["kind": kind, "release": release, "property": property, "method": method, "hub": hub]
        let data = try await admin.client().ask(verb, path, query: own.merging(more) { $1 }, within: .seconds(300))
        return try AdminClient.decode(Answer.self, from: data)
    }

    func printJSON(_ answer: some Encodable) throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        Screen.print(try encoder.encode(answer))
    }
}

struct HistoryCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "history", abstract: "Shows who has changed entities, when, and under which release.",
        discussion: "Name an entity for its newest changes, or a kind and a release for all of theirs. Times are local."
    )

    @Argument(help: "The id of the entity.") var id: String?
    @OptionGroup var changes: ChangeOptions
    @Option(help: "How many entries to show: by default 50 of an entity, and all of a release.") var limit: Int?
    @Option(help: "Where to go on, as the previous page has said.") var after: String?

    func validate() throws {
        // Either an entity without `--kind`, or both `--kind` and `--release`.
        guard id == nil ? changes.kind != nil && changes.release != nil : changes.kind == nil else {
            throw ValidationError("name an entity, or pass --kind and --release")
        }
        if let limit, limit < 1 { throw ValidationError("--limit must be at least 1") }
    }

    func run() async throws {
        let most = limit ?? (id == nil ? .max : 50)
        var page = try await self.page(after: after, limit: most)
        var all = page
        var count = 0
        var entities: Set<String> = []
        if page.endsInGap, !changes.admin.json { print(Self.gap) }
        while true {
            if !changes.admin.json { for entry in page.entries { print(lines(of: entry).joined(separator: "\n")) } }
            count += page.entries.count
            entities.formUnion(page.entries.map(\.id))
            guard let next = page.next, count < most else { break }
            page = try await self.page(after: next, limit: most - count)
            if changes.admin.json { all.entries += page.entries }
        }
        all.next = page.next
        if changes.admin.json { return try changes.printJSON(all) }
        if count == 0 {
            let isFiltered = changes.method != nil || changes.property != nil
            print(isFiltered ? "no changes match; the names of methods and properties must be exact" : "no changes")
        } else if id == nil {
            print("changes: \(count), entities: \(entities.count)")
        }
        if !page.isKept { print("the kind keeps no history; `static var history` turns it on") }
        if let next = page.next { print("continue with --after \(next.escaped)") }
    }

    private func page(after cursor: String?, limit: Int) async throws -> EntriesAnswer {
        let query = ["id": id, "after": cursor, "limit": "\(min(limit, HistorySearch.limits.upperBound))"]
        return try await changes.ask(.GET, id == nil ? ["v1", "changes"] : ["v1", "processes", "-", "changes"], query)
    }

    private static let gap = "(a gap: the state has changed without an entry)"

    private func lines(of entry: EntriesAnswer.Entry) -> [String] {
        let calls = entry.calls.map { call in
            let origin = [.code, .transaction].contains(call.origin) ? nil : "by \(call.origin.rawValue)"
            let count = call.count > 1 ? "\(call.count) x" : nil
            return [count, call.method, origin, call.name, call.transaction.map { "in transaction \($0)" }]
                .compactMap(\.self).joined(separator: " ")
        }
        let head = [
            id == nil ? entry.id : nil, LocalTime.text(entry.time), entry.release.map { "release \($0)" },
            calls.joined(separator: ", "),
        ]
        let difference = entry.difference?.lines ?? ["(the store has lost these states)"]
        return [head.compactMap(\.self).joined(separator: "  ").escaped] + difference.map { "    \($0)" }
            + (entry.followsGap ? [Self.gap] : [])
    }
}

struct RevertCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "revert", abstract: "Takes a property of many entities back to its value before a release.",
        discussion: """
            For example: phub revert --kind Player --release 42 --property gold

            Without --property, it takes whole states back. It skips and lists the entities in which the value has \
            changed again, or comes from an operator's edit or import, and then exits with 1. It shows the differences \
            and asks; a script must pass --yes. It is safe to repeat.
            """)

    @OptionGroup var changes: ChangeOptions
    @Flag(help: "Only shows the differences.") var dryRun = false
    @Flag(help: "Also reverts parts of transactions, although their other entities may keep theirs.") var force = false
    @OptionGroup var confirmation: Confirmation

    func validate() throws {
        if changes.kind == nil || changes.release == nil { throw ValidationError("pass --kind and --release") }
    }

    func run() async throws {
        let isJSON = changes.admin.json
        if dryRun || !confirmation.yes {
            let preview = try await revert(isPreview: true, shows: !isJSON || (confirmation.asks && !dryRun))
            let count = preview.entities.count { $0.difference != nil }
            if dryRun || count == 0 {
                let sums = "to revert: \(count), to skip: \(preview.entities.count - count)"
                if isJSON { try changes.printJSON(preview) } else { print("nothing was changed; \(sums)") }
                if preview.entities.contains(where: { $0.failed != nil || $0.skipped != nil }) {
                    throw ExitCode.failure
                }
                return
            }
            guard confirmation.asks else {
                throw AdminTarget.Fault(description: "nothing was changed; pass --yes to revert", code: "declined")
            }
            try confirmation.ask("Edit \(count) of these entities?", isFinal: false)
        }
        let result = try await revert(isPreview: false, shows: !isJSON)
        let skipped = result.entities.count { $0.skipped != nil }
        let failed = result.entities.count { $0.failed != nil }
        if isJSON {
            try changes.printJSON(result)
        } else {
            print("reverted: \(result.entities.count - skipped - failed), skipped: \(skipped), failed: \(failed)")
        }
        if failed + skipped > 0 { throw ExitCode.failure }
    }

    /// Runs or previews the revert page by page, and returns all entities. If `shows`, it prints each one.
    private func revert(isPreview: Bool, shows: Bool) async throws -> RevertAnswer {
        var entities: [RevertedEntity] = []
        var cursor: String?
        while true {
            let query = ["preview": "\(isPreview)", "after": cursor, "force": force ? "true" : nil]
            var page: RevertAnswer = try await changes.ask(.POST, ["v1", "changes", "revert"], query)
            for entity in page.entities where shows {
                let why = entity.skipped.map { "skipped: \($0)" } ?? entity.failed.map { "failed: \($0)" }
                print("\(entity.id.escaped)  \(why?.escaped ?? entity.difference?.lines.joined(separator: ", ") ?? "")")
            }
            entities += page.entities
            cursor = page.next
            guard cursor == nil else { continue }
            page.entities = entities
            return page
        }
    }
}
