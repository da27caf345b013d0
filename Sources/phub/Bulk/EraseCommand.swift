// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import Foundation
internal import HubAdmin
internal import NIOHTTP1
internal import ProcessHub

/// Erases one process, or all entities of a kind that meet some conditions.
struct EraseCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "erase", abstract: "Stops a process and deletes its data, also what a stop leaves behind.",
        discussion: """
            Its state, journal, events, answers, states that were set aside and the arguments of its dead letters \
            go. Its sends end first. Its id and the digests of its idempotency keys stay. It also works for a process \
            that has stopped, and is safe to repeat. Earlier backups keep the data. At a terminal, it asks first.

            To erase many entities, name their kind instead of an id, and add conditions: phub erase Ticket \
            tenant=acme. That includes stopped entities whose history ends with a match. The command shows their \
            number and asks; a script must pass --yes. If some are left, or may be, it names them and fails. \
            Repeat it with the same conditions to finish those, or after an interruption.
            """)

    @OptionGroup var process: ProcessOptions
    @Argument(help: "After a kind: conditions as for `phub find`.") var conditions: [String] = []
    @Flag(help: "After a kind: allows erasing all of its entities.") var all = false
    @Flag(help: "Gives up activities instead of waiting for them.") var cancelActivities = false
    @Flag(help: "Only shows what would be erased.") var dryRun = false
    @OptionGroup var confirmation: Confirmation

    func validate() throws { try BulkRun.check(conditions) }

    func run() async throws {
        if all || !conditions.isEmpty { try await eraseMatches(of: process.id) } else { try await eraseOne() }
    }

    /// The options that are set.
    private func options(isPreview: Bool) -> [String: String?] {
        ["cancelActivities": cancelActivities, "preview": isPreview].mapValues { $0 ? "true" : nil }
    }

    private func eraseOne() async throws {
        let id = process.id
        if confirmation.asks, !dryRun, ChildID(id).backfillName == nil {
            try confirmation.ask("Erase \(id) and all its data?")
        }
        let (path, query) = process.place("erase")
        // Wait longer than the node does, so that the node's own error arrives.
        let data = try await process.admin.client().ask(
            .POST, path, query: query.merging(options(isPreview: dryRun)) { $1 }, within: .seconds(90))
        try process.admin.tell(data) { (answer: ChangeAnswer) in
            if answer.hadData == false { return "nothing to erase: the hub has no data of \(id)" }
            guard dryRun else { return answer.words(id, "is erased") }
            return "nothing was changed; \(id) would be \(ChildID(id).backfillName == nil ? "erased" : "halted")"
        }
    }

    private func eraseMatches(of kind: String) async throws {
        let run = try BulkRun(kind, in: process.hub, process.admin)
        let preview = try await preview(run)
        if dryRun { return try tell(preview, of: kind) }
        let matches = preview.result.count
        // One wrong letter after `!=` or `<` matches everything, while a wrong equality matches nothing.
        let hasEquality = conditions.contains { "=~".contains($0.first { "=!<>~".contains($0) } ?? "!") }
        let living = matches - preview.result.details.stopped
        if !all, !hasEquality, living > 0, try await count(run).map({ $0 <= living }) == true {
            throw declined("the conditions may match every entity of \(kind.escaped); pass --all if you mean that")
        }
        let subject = "\(matches) entities of \(kind)" + (matches > living ? " (\(matches - living) stopped)" : "")
        if matches > 0, confirmation.asks {
            try confirmation.ask(
                "Erase \(subject) and all their data\(cancelActivities ? ", and cancel their activities" : "")?")
        } else if matches > 0 {
            guard confirmation.yes else { throw declined("pass --yes to erase \(subject.escaped)") }
            StandardError.print("erasing \(subject.escaped)")
        }
        // Without consent, it may only finish what earlier erasures have begun.
        let begins = matches > 0 || confirmation.yes
        let result = try await run.perform(advice: "repeat the erasure to finish it") {
            run.show("0 erased")
            let result = try await Bulk.run {
                run.show("\($0.count) erased")
            } step: { cursor in
                try await step(after: cursor ?? (begins ? nil : preview.lastCursor), isPreview: false, run)
            }
            try result.check("erased", outcome: .unknown)
            if !begins { try preview.result.check("erased", outcome: .notExecuted) }
            return result
        }
        let (finished, others) = (result.details.finished, result.details.unfinished)
        if others > 0 {
            StandardError.print("\(others) entities of other erasures are half erased; repeat those erasures")
        }
        if process.admin.json { return print(#"{"erased":\#(result.count),"finished":\#(finished)}"#) }
        print("\(result.count) erased" + (finished > 0 ? ", and \(finished) of an interrupted erasure finished" : ""))
    }

    private struct Preview {
        var result = BulkResult()
        /// Leads to the last step, which begins no erasure.
        var lastCursor: String?
    }

    /// Finds what would be erased, and with `--dry-run` prints the ids.
    private func preview(_ run: BulkRun) async throws -> Preview {
        var preview = Preview()
        preview.result = try await Bulk.run { cursor in
            let page = try await step(after: cursor, isPreview: true, run)
            for id in page.ids ?? [] where dryRun && !process.admin.json { print(id.escaped) }
            preview.lastCursor = cursor
            return page
        }
        return preview
    }

    private func step(after cursor: String?, isPreview: Bool, _ run: BulkRun) async throws -> BulkPage {
        // A node of 1.6 erases stopped entities only on request.
        let query = options(isPreview: isPreview).merging(["after": cursor, "all": "\(all)", "stopped": "true"]) { $1 }
        return try await run.ask(.POST, "erase", query, where: conditions)
    }

    private func tell(_ preview: Preview, of kind: String) throws {
        let result = preview.result
        do { try result.check("would be erased", outcome: .notExecuted) } catch {
            throw AdminTarget.Fault(description: error.message, code: "\(error.code)")
        }
        let (count, half) = (result.count, result.details.unfinished)
        if process.admin.json { return print(#"{"matches":\#(count),"unfinished":\#(half)}"#) }
        let rest = half > 0 ? ", and up to \(half) of interrupted erasures finished" : ""
        print("nothing was changed; \(count) would be erased\(rest)")
    }

    /// The number of all entities of the kind; `nil` if there are too many to count, as in a kind without an index.
    private func count(_ run: BulkRun) async throws -> Int? {
        do {
            return (try await run.ask(.GET, "count") as CountAnswer).count
        } catch let fault as AdminTarget.Fault where fault.code == "tooLarge" {
            return nil
        }
    }

    private func declined(_ why: String) -> AdminTarget.Fault {
        AdminTarget.Fault(description: "nothing was changed: \(why)", code: "declined")
    }
}
