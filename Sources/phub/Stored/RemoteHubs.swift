// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubAdmin
internal import NIOHTTP1
internal import ProcessHub
internal import Synchronization

/// Performs the steps of `phub backup` and `phub restore` on a running cluster, through a node's admin API.
///
/// A backup pauses the delivery of messages, and reads pages of processes. A restore *closes* each hub, so that it
/// refuses calls, writes batches of processes, and opens it again. The `UInt64` values identify one such run.
final class RemoteHubs: BackupSite {
    private let client: AdminClient
    /// The hubs that this program has closed to callers for a restore, and not opened again.
    private let closed = Mutex<Set<HubID>>([])

    init(client: AdminClient) { self.client = client }

    func warnIfClosed() {
        for hub in closed.withLock({ $0.sorted() }) {
            let advice = "keeps callers out until a restore completes, or you run `phub restore --cancel`"
            StandardError.print("warning: hub \(hub) \(advice)".escaped)
        }
    }

    private func json(_ run: UInt64?) -> JSONValue { run.map { .string(String($0, radix: 16)) } ?? .null }
    private func json(_ id: ChildID?) -> JSONValue { id.map { .string($0.rawValue) } ?? .null }

    private func ask<Answer: Decodable>(_ step: String, of hub: HubID, _ body: [String: JSONValue]) async throws
        -> Answer
    {
        try await client.ask(
            Answer.self, .POST, ["v1", "backup", step], query: ["hub": hub.rawValue], body: .object(body),
            within: .seconds(180))
    }

    func page(of hub: HubID, after last: ChildID?) async throws -> BackupPage {
        let answer: BackupPageAnswer = try await ask("page", of: hub, ["after": json(last)])
        return BackupPage(
            batches: answer.batches.map { Array($0) }, unreadable: answer.unreadable.map { ChildID($0) },
            next: answer.next.map { ChildID($0) })
    }

    func existing(among ids: [ChildID], in hub: HubID) async throws -> [ChildID] {
        let answer: ExistingAnswer = try await ask(
            "existing", of: hub, ["ids": .array(ids.map { .string($0.rawValue) })])
        return answer.ids.map { ChildID($0) }
    }

    func children(of parents: [ChildID], in hub: HubID) async throws -> [ChildID] {
        do {
            let ids = JSONValue.array(parents.map { .string($0.rawValue) })
            return (try await ask("children", of: hub, ["ids": ids]) as ExistingAnswer).ids.map { ChildID($0) }
        } catch let fault as AdminTarget.Fault where fault.code == "notFound" {
            return []  // The node runs 1.6, which knows no parents.
        }
    }

    func pauseDeliveries(_ step: PauseStep, of hub: HubID, for backup: UInt64) async throws {
        let _: HoldAnswer = try await ask("hold", of: hub, ["step": .string(step.rawValue), "backup": json(backup)])
    }

    func allowsTransactions(_ hub: HubID) async throws -> Bool {
        try await client.ask(StoresAnswer.self, .GET, ["v1", "backup"]).withTransactions.contains(hub.rawValue)
    }

    func close(_ hub: HubID, for restore: UInt64, _ options: RestoreOptions) async throws -> Closing {
        let ids = options.chosen?.sorted() ?? []
        var body = ["restore": json(restore), "only": json(ids.first), "removesOthers": .bool(options.removesOthers)]
        if ids.count > 1 { body["ids"] = .array(ids.map { json($0) }) }
        let answer: CloseAnswer = try await ask("close", of: hub, body)
        _ = closed.withLock { $0.insert(hub) }
        return Closing(wasClosed: answer.wasClosed)
    }

    func compare(_ batch: [UInt8], with hub: HubID, as restore: UInt64?) async throws -> RestoreComparison {
        try await ask(
            "compare", of: hub, ["batch": .string(Data(batch).base64EncodedString()), "restore": json(restore)])
    }

    func clear(_ hub: HubID, after last: ChildID?, as restore: UInt64) async throws -> ChildID? {
        let answer: ClearAnswer = try await ask("clear", of: hub, ["restore": json(restore), "after": json(last)])
        return answer.next.map { ChildID($0) }
    }

    func open(_ hub: HubID, after restore: UInt64?) async throws -> Bool {
        let answer: OpenAnswer = try await ask("open", of: hub, ["restore": json(restore)])
        _ = closed.withLock { $0.remove(hub) }
        return answer.wasClosed
    }

    func restore(
        _ step: RestoreStep, _ batch: [UInt8], into hub: HubID, _ existing: RestoreOptions.Existing, as restore: UInt64?
    ) async throws -> Int {
        let body: [String: JSONValue] = [
            "step": .string(step.rawValue), "batch": .string(Data(batch).base64EncodedString()),
            "existing": .string(existing.rawValue), "restore": json(restore),
        ]
        return (try await ask("restore", of: hub, body) as RestoreAnswer).processes
    }
}
