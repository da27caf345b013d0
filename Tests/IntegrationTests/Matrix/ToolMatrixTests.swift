// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Distributed
import Foundation
import HubAdmin
import HubWire
import ProcessHub
import TestSupport
import Testing

@testable import phub

// Runs every tool on an entity with every feature, and checks the four rules for tools:
//
// 1. It does all that was asked, or fails and names what is left. One stuck entity does not stop the rest.
// 2. Its preview changes nothing, and shows all that it will change.
// 3. It refuses what it will not honour.
// 4. The log names the token of every change and every backup.
//
// Each cell has a *subject* with the feature, and a plain *companion* in the same group. Release "good" creates both
// with `n` = 1, and a backup is taken. Release "bad" sets `n` = 2. The tools run after the rollback to "good".

/// The columns.
enum Feature: String, CaseIterable, Sendable {
    case timers, sends, activities, keys, events, liveLists, secrets, unknownProperties, migration, unreadable
    case journal, expiry, stopped, asleep, transaction, large, oddID, setAside, differences, checkpoints, watches

    var kind: ProcessKind {
        switch self {
        case .secrets: "Vault"
        case .journal: "Book"
        case .expiry: "Ticket"
        case .migration: "Moved"
        default: "Item"
        }
    }

    /// The declarations of an entity that the column tries. Every subject has a history and fields.
    var declarations: [String] {
        switch self {
        case .secrets: ["secretProperties"]
        case .unknownProperties: ["keepsUnknownProperties"]
        case .migration: ["formerProperties"]
        case .expiry: ["expiry"]
        case .asleep: ["idle", "history"]
        case .liveLists: ["fields", "indexes"]
        case .activities: ["finishesWhenCancelled"]
        default: []
        }
    }

    /// Gives the feature to a subject under the bad release.
    func spoil(_ id: ChildID, in cluster: AdminCluster) async throws {
        if self == .unknownProperties { try await cluster.call(id, "annotate") }
        if self == .unreadable { try await cluster.call(id, "darken") }
    }

    /// Gives the feature to a subject after the rollback.
    func prepare(_ cell: MatrixCell) async throws {
        let (hub, text) = (cell.cluster.hub, cell.text)
        let item = hub[Running.Item.self, cell.subject.entityName?.key ?? ""]
        try await withCallValues(["user": text]) {
            switch self {
            case .timers: try await item.remind()
            case .sends:
                try await item.tell()
                let send = try #require(try await hub.pending(of: cell.subject).sends.first)
                try await hub.giveUp(send: send.id, of: cell.subject)
                try await eventually { try await hub.deadLetters().contains { $0.failed.sender.child == cell.subject } }
            case .activities: try await item.mail()
            case .checkpoints:
                try await item.draft()
                try await eventually { !cell.stage.records(with: "draft of \(text)").isEmpty }
            case .watches:
                _ = try await hub.start([Child(Running.Post.self, id: "post")], options: .init(existing: .keep)).result
                try await item.observe(hub.process("post", as: Running.Post.self))
            case .keys: _ = try await withIdempotencyKey("k") { try await item.echo(text) }
            case .events: try await item.announce()
            case .stopped: try await hub.stop(cell.subject)
            case .transaction: try await hub.transaction(from: item) { try await $0.lead("sink") }
            case .large: try await item.fill(5_000_000)
            case .differences: for more in 0..<8 { try await item.fill(20_000 + more) }
            case .setAside: try await cell.succeed("edit", cell.subject.rawValue, "--set", "filler=x", "-y")
            case .liveLists, .oddID: _ = try await item.echo("")
            case .secrets, .unknownProperties, .migration, .unreadable, .journal, .expiry, .asleep: break
            }
        }
    }
}

/// The rows.
enum Tool: String, CaseIterable, Sendable {
    case read, export, `import`, erase, eraseMatches, edit, asOf, revert, stop, backup, restore, putBack, backfill
    case checkRelease

    var commands: [String] {
        switch self {
        case .read: ["state", "find", "history"]
        case .putBack: ["set-aside"]
        case .backfill: ["jobs"]
        case .eraseMatches, .asOf, .checkRelease: []
        default: [rawValue]
        }
    }

    /// Whether it takes the companion too.
    var isForMany: Bool { [.export, .import, .eraseMatches, .revert, .restore, .backfill].contains(self) }

    /// What the log calls it; `nil` if it only reads, or runs in the application's code.
    var deed: String? {
        switch self {
        case .read, .backfill, .checkRelease: nil
        case .export, .import, .backup, .restore, .revert, .stop: "\(self) (begins|is done)"
        case .erase, .eraseMatches: "erasure begins"
        case .edit, .asOf: "edit begins"
        case .putBack: "putting back a state begins"
        }
    }

    /// The subject's `n` after the tool has worked on it; `nil` if it is gone.
    func number(after before: Int?) -> Int? {
        switch self {
        case .read, .export, .backup, .checkRelease, .putBack: before
        case .import: before ?? 5
        case .erase, .eraseMatches, .stop: nil
        case .edit: 7
        case .asOf, .revert, .restore: 1
        case .backfill: before.map { $0 + 10 }
        }
    }

    /// The features of the entities that it must fail for, and name.
    var failsFor: Set<Feature> {
        switch self {
        case .read: [.stopped]
        case .export: [.unknownProperties, .unreadable]
        case .eraseMatches, .asOf, .revert, .backfill, .checkRelease: [.unreadable]
        case .edit, .putBack: [.unreadable, .stopped]
        case .stop: [.stopped]
        case .import, .erase, .backup, .restore: []
        }
    }
}

struct MatrixCell: Sendable, CustomStringConvertible {
    typealias Outcome = (status: Int32, output: String)

    let tool: Tool
    let feature: Feature
    let stage: MatrixStage
    let cluster: AdminCluster

    var description: String { "\(tool) with \(feature)" }
    var subject: ChildID { id(feature == .oddID ? "\(tool) /?%:é=.." : "\(tool)") }
    var companion: ChildID { id("\(tool)+") }
    private func id(_ key: String) -> ChildID { ChildID("\(feature.kind):\(key)") }
    /// Is in no other entity.
    var text: String { "<private-\(tool.rawValue.lowercased())>" }

    func succeed(_ words: String...) async throws {
        let result = try await cluster.phub(words)
        try #require(result.status == 0, "\(self): \(result.output)")
    }

    /// The command, with a misspelt kind if `isWrong`; `nil` for a tool that is used in code.
    private func words(isWrong: Bool = false) async throws -> [String]? {
        let kind = feature.kind.rawValue + (isWrong ? "s" : "")
        let key = subject.entityName?.key ?? ""
        let (id, group) = ("\(kind):\(key)", "group=\(tool)")
        switch tool {
        case .read: return ["state", id]
        case .export: return ["export", kind, group, "--output", try stage.file("export")]
        case .import:
            let rows = [key, "\(tool)+", "new"].map { "\"\($0)\",new,5" }
            try (["key,group,n"] + rows).joined(separator: "\n").write(
                toFile: stage.file("csv"), atomically: true, encoding: .utf8)
            return ["import", kind, try stage.file("csv")]
        case .erase: return ["erase", id, "--cancel-activities"]
        case .eraseMatches: return ["erase", kind, group, "--cancel-activities", "-y"]
        case .edit: return ["edit", id, "--set", "n=7", "-y"]
        case .asOf:
            let entries = try await cluster.hub.changes(HistorySearch(.entity(subject))).entries
            return ["edit", id, "--as-of", try #require(entries.last).entry.id, "-y"]
        case .revert: return ["revert", "--kind", kind, "--release", "bad", "--property", "n", "-y"]
        case .stop: return ["stop", id]
        case .backup: return ["backup", try stage.file("later"), "--no-hold"] + (isWrong ? ["--hub", "other"] : [])
        case .restore:
            return [
                "restore", try stage.file("backup"), "--overwrite", "--force", "--id", id, "--id", companion.rawValue,
            ]
        case .putBack:
            if isWrong { return ["set-aside", "keep", "unknown"] }
            let edit = ["edit", id, "--set", "n=7", "-y"]
            let earlier = Set(cluster.hub.replacedStates().map(\.id))
            guard try await cluster.phub(edit).status == 0 else { return edit }
            let state = cluster.hub.replacedStates().first { $0.child == subject && !earlier.contains($0.id) }
            return ["set-aside", "keep", try #require(state).id]
        case .backfill, .checkRelease: return nil
        }
    }

    private func runInCode(limit: Int? = nil) async -> Outcome {
        func bump<E: Entity>(
            _ group: any KeyPath<E.State, String> & Sendable, _ call: @escaping @Sendable (E) async throws -> Void
        )
            -> Backfill
        {
            Backfill("bump", of: E.self) { query in
                let matches = query.where(group == "\(tool)")
                return limit.map(matches.limit) ?? matches
            } call: {
                try await call($0)
            }
        }
        do {
            guard tool == .backfill else {
                let report = try await Hub.checkRelease("demo", cluster: cluster.hub.node.clusterName) {
                    $0.store = stage.store
                    $0.processes = Running.kinds + [Running.Post.self]
                    $0.activities = [Running.Mail.self, Running.Draft.self]
                }
                let names = report.kinds.flatMap(\.findings).flatMap(\.examples).map(\.rawValue)
                return (report.refused == 0 ? 0 : 1, names.joined(separator: " "))
            }
            let backfill =
                switch feature {
                case .secrets: bump(\.group) { (entity: Running.Vault) in try await entity.bump() }
                case .journal: bump(\.group) { (entity: Running.Book) in try await entity.bump() }
                case .expiry: bump(\.group) { (entity: Running.Ticket) in try await entity.bump() }
                case .migration: bump(\.group) { (entity: Running.Moved) in try await entity.bump() }
                default: bump(\.group) { (entity: Running.Item) in try await entity.bump() }
                }
            return (0, "\(try await cluster.hub.run(backfill))")
        } catch {
            return (1, "\(error)")
        }
    }

    private func numbers() async throws -> [Int?] {
        [try await cluster.number(of: subject), try await cluster.number(of: companion)]
    }

    func check() async throws {
        try await feature.prepare(self)
        let before = try await numbers()

        // Rule 3. A backfill must refuse a limit that is too low for its matches.
        if let wrong = try await words(isWrong: true) {
            #expect(try await cluster.phub(wrong).status != 0, "\(self) takes \(wrong)")
        } else if tool == .backfill, ![.stopped, .unreadable].contains(feature) {
            #expect(await runInCode(limit: 1).output.contains("more than 1 entities"), "\(self)")
        }

        // Rule 2.
        var preview: String?
        let hasPreview = [.import, .erase, .eraseMatches, .edit, .asOf, .revert, .restore].contains(tool)
        if hasPreview, let words = try await words() { preview = try await cluster.phub(words + ["--dry-run"]).output }
        #expect(try await numbers() == before, "\(self) has changed something too early")

        let words = try await words()
        _ = stage.takeLog()
        let result = if let words { try await cluster.phub(words) } else { await runInCode() }
        let after = try await numbers()
        if let preview { check(preview: preview, changes: zip(before, after).map { $0 != $1 }) }
        try await check(result, before: before, after: after)

        // Rule 4.
        if let deed = tool.deed, result.status == 0 {
            let log = stage.takeLog()
            #expect(
                log.contains { $0.range(of: deed + ".* token=\\(full access\\)", options: .regularExpression) != nil },
                "\(self): \(log)")
            #expect(!log.contains { $0.contains(text) }, "\(self) logs a value")
        }
    }

    private func check(preview: String, changes: [Bool]) {
        for (id, isChanged) in zip([subject, companion], changes) where isChanged {
            let shown = [.edit, .asOf].contains(tool) ? "n: " : tool == .import ? "3 valid" : id.rawValue
            #expect(preview.contains(shown), "the preview of \(self) lacks \(shown): \(preview)")
        }
        if feature == .unknownProperties, [.asOf, .restore].contains(tool) {
            #expect(preview.contains(#"note: "noted" -> (none)"#), "\(self): \(preview)")
        }
    }

    /// Rule 1.
    private func check(_ result: Outcome, before: [Int?], after: [Int?]) async throws {
        let comment: Comment = "\(self): \(result.output)"
        #expect(after[1] == (tool.isForMany ? tool.number(after: before[1]) : before[1]), comment)
        if tool.failsFor.contains(feature) {
            // The check of a release names only examples.
            let name = [.checkRelease, .backfill].contains(tool) ? "Item:" : subject.rawValue
            #expect(result.status != 0 && result.output.contains(name) && after[0] == before[0], comment)
            return
        }
        let isSkipped = tool == .revert && feature == .stopped
        #expect(result.status == (isSkipped ? 1 : 0), comment)
        #expect(after[0] == (isSkipped ? nil : tool.number(after: before[0])), comment)
        if isSkipped { #expect(result.output.contains("\(subject)  skipped"), comment) }
        if tool == .export { try checkExport(said: result.output) }
        if [.erase, .eraseMatches].contains(tool) { #expect(stage.records(with: text).isEmpty, comment) }
        if feature == .checkpoints { checkCheckpoint(said: result.output) }
        if feature == .watches, after[0] != nil {
            // The backup is from before the watch.
            let watched = try await cluster.hub.pending(of: subject).watches.map(\.id)
            #expect(watched == (tool == .restore ? [] : ["post"]), comment)
        }
        guard [.secrets, .migration].contains(feature) else { return }
        if [.edit, .asOf, .putBack].contains(tool) {
            #expect(!stage.records(with: text).contains { $0.hub == StoredForm.asides(of: "demo") }, comment)
        }
        #expect(!stage.records(with: text).contains { $0.hub == StoredForm.histories(of: "demo") }, comment)
        if after[0] != nil {
            #expect("\(try await cluster.saved(subject) ?? [:])".lowercased().contains(text), comment)
        }
    }

    /// No tool shows a checkpoint, and those that keep the activity keep its checkpoint.
    private func checkCheckpoint(said output: String) {
        #expect(!output.contains("draft of"), "\(self): \(output)")
        if [.erase, .eraseMatches, .restore].contains(tool) { return }
        #expect(!stage.records(with: "draft of \(text)").isEmpty, "\(self)")
    }

    private func checkExport(said output: String) throws {
        let lines = try String(contentsOfFile: stage.file("export"), encoding: .utf8).split(separator: "\n")
        #expect(lines.count == (feature == .stopped ? 1 : 2), "\(self)")
        #expect(lines.allSatisfy { $0.hasSuffix(#""stateVersion":\#(feature == .migration ? 2 : 1)}"#) }, "\(self)")
        let lacks: [Feature: String] = [
            .timers: "timers: 1", .activities: "activities: 1", .checkpoints: "activities: 1",
            .watches: "timers: 1", .large: "again: \(subject)",
        ]
        #expect(lacks[feature].map(output.contains) ?? (output == "\(lines.count) exported\n"), "\(self): \(output)")
    }
}

@Suite("Every tool with every feature of an entity", .live)
struct ToolMatrixTests {
    @Test("the four rules for tools hold", .needs(.fullRun), arguments: FullRun.table(Feature.allCases))
    func column(_ feature: Feature) async throws {
        let stage = MatrixStage()
        @Sendable func cells(in cluster: AdminCluster) -> [MatrixCell] {
            Tool.allCases.map { MatrixCell(tool: $0, feature: feature, stage: stage, cluster: cluster) }
        }
        try await stage.run(release: "good", feature == .migration ? Other.kinds : Running.kinds) { cluster in
            for cell in cells(in: cluster) {
                try await cluster.call(cell.subject, "put", "\(cell.tool)", cell.text)
                try await cluster.call(cell.companion, "put", "\(cell.tool)", "public")
            }
            try await cluster.hub.backup(to: stage.file("backup"))
        }
        // A revert takes a whole kind, so the other rows get their value from another release.
        for release in ["bad", "other"] {
            try await stage.run(release: release, Other.kinds) { cluster in
                for cell in cells(in: cluster) where (cell.tool == .revert) == (release == "bad") {
                    for id in [cell.subject, cell.companion] { try await cluster.call(id, "spoil") }
                    try await feature.spoil(cell.subject, in: cluster)
                }
            }
        }
        try await stage.run(release: "good", on: ["a", "b"]) {
            $0.processes.append(Running.Post.self)
            $0.allowsTransactions = feature == .transaction
            $0.savesDifferences = feature == .differences
        } _: { cluster in
            let list = cluster.hub.query(Running.Item.self).liveKeys()
            try await withThrowingTaskGroup { group in
                if feature == .liveLists { group.addTask { for try await _ in list {} } }
                for cell in cells(in: cluster) { try await cell.check() }
                group.cancelAll()
            }
            guard feature == .liveLists else { return }
            let keys = try await cluster.hub.query(Running.Item.self).keys().items
            for try await page in list where page.items == keys { break }
        }
    }

    @Test("every command for states has a row, and every declaration of an entity a column")
    func isComplete() throws {
        let group = try #require(Phub.configuration.groupedSubcommands.first { $0.name == "State" })
        let commands = group.subcommands.compactMap { $0.configuration.commandName }
        #expect(Set(commands).subtracting(Tool.allCases.flatMap(\.commands)).isEmpty && commands.count > 8)

        let root = URL(fileURLWithPath: #filePath).appending(path: "../../../..").standardized
        let source = try String(
            contentsOf: root.appending(path: "Sources/ProcessHub/Processes/Entity.swift"), encoding: .utf8)
        let declared = source.matches(of: /\n    static var (\w+)/).map { String($0.1) }
        #expect(Set(declared) == Set(Feature.allCases.flatMap(\.declarations)))
    }
}
