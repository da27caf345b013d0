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
            tenant=acme. The command shows their number and asks; a script must pass --yes. Repeat it to finish an \
            erasure that was interrupted.
            """)

    @OptionGroup var process: ProcessOptions
    @Argument(help: "After a kind: conditions as for `phub find`.") var conditions: [String] = []
    @Flag(help: "After a kind: allows erasing all of its entities.") var all = false
    @OptionGroup var confirmation: Confirmation

    func validate() throws { try BulkRun.check(conditions) }

    func run() async throws {
        if all || !conditions.isEmpty { return try await eraseMatches(of: process.id) }
        if confirmation.asks { try confirmation.ask("Erase \(process.id) and all its data?") }
        // Wait longer than the node does, so that the node's own error arrives.
        let data = try await process.ask(.POST, "erase", within: .seconds(60))
        try process.admin.tell(data) { (answer: ChangeAnswer) in answer.words(process.id, "is erased") }
        // The id may be a kind whose conditions were forgotten.
        guard !process.id.contains(":"), let run = try? BulkRun(process.id, in: process.hub, process.admin),
            let entities: CountAnswer = try? await run.ask(.GET, "count"), entities.count > 0
        else { return }
        BulkRun.tell("no entity of the kind \(process.id.escaped) was erased: that needs a condition, or --all")
    }

    private func eraseMatches(of kind: String) async throws {
        let run = try BulkRun(kind, in: process.hub, process.admin)
        let matches = try await count(conditions, run)
        // One wrong letter after `!=` or `<` matches everything, while a wrong equality matches nothing.
        let hasEquality = conditions.contains { "=~".contains($0.first { "=!<>~".contains($0) } ?? "!") }
        if !all, !hasEquality, matches ?? 1 > 0, try await count([], run) == matches {
            throw declined("the conditions may match every entity of \(kind.escaped); pass --all if you mean that")
        }
        let subject = "\(matches.map(String.init) ?? "more than \(Limits.scannedEntities)") entities of \(kind)"
        if matches != 0, confirmation.asks {
            try confirmation.ask("Erase \(subject) and all their data?")
        } else if matches != 0 {
            guard confirmation.yes else { throw declined("pass --yes to erase \(subject.escaped)") }
            BulkRun.tell("erasing \(subject.escaped)")
        }
        let (erased, finished) = try await run.perform(advice: "repeat the erasure to finish it") {
            let erased = matches == 0 ? 0 : try await erasePages(run)
            return (erased, (try await run.ask(.POST, "finish-erasing") as BulkPage).count)
        }
        if process.admin.json { return print(#"{"erased":\#(erased),"finished":\#(finished)}"#) }
        print("\(erased) erased" + (finished > 0 ? ", and \(finished) of an interrupted erasure finished" : ""))
    }

    private func erasePages(_ run: BulkRun) async throws -> Int {
        run.show("0 erased")
        return try await Bulk.erase { count in
            run.show("\(count) erased")
        } step: { cursor in
            try await run.ask(.POST, "erase", ["after": cursor, "all": "\(all)"], where: conditions)
        }
    }

    /// - Returns: `nil` if there are too many to count, as in a kind without an index.
    private func count(_ conditions: [String], _ run: BulkRun) async throws -> Int? {
        do {
            let answer: CountAnswer = try await run.ask(.GET, "count", where: conditions)
            guard answer.unreadable == 0 else {
                throw declined("\(answer.unreadable) states cannot be read, and may match; `phub top` names them")
            }
            return answer.count
        } catch let fault as AdminTarget.Fault where fault.code == "tooLarge" && conditions.isEmpty {
            return nil
        }
    }

    private func declined(_ why: String) -> AdminTarget.Fault {
        AdminTarget.Fault(description: "nothing was changed: \(why)", code: "declined")
    }
}
