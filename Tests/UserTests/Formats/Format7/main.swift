// SPDX-License-Identifier: Apache-2.0
//
// The program that wrote the files beside it, built with ../KeptTill.swift, ../Chronicle.swift, ../Errand.swift and
// ../Passbook.swift as a target of release 1.5's package. Never write them again: a later format gets a folder of its
// own. ../Format2/main.swift has the commands. All else is stored as in format 6.

import Distributed
import Foundation
import HubPostgres
import HubWire
import ProcessHub

/// `KeptCrate` in a release whose items have no note.
distributed actor PlainCrate: Entity {
    struct Item: Codable {
        var id: String
        var count: Int
    }

    static var kind: ProcessKind { KeptCrate.kind }
    var state: [Item] = []

    distributed func double() { for index in state.indices { state[index].count *= 2 } }
}

let place = CommandLine.arguments[1]
let store: any HubStore = place.hasPrefix("postgresql:") ? .postgres(place) : .directory(place)

@MainActor
func run(_ configure: (inout HubConfiguration) -> Void, body: @escaping @Sendable (Hub) async throws -> Void)
    async throws
{
    let node = Node(name: "a", callDeadline: .seconds(60))
    let hub = try Hub("chronicles", on: node) {
        $0.processes = [KeptTill.self, Passbook.self, Errand.self]
        $0.activities = [Errand.Fetch.self]
        $0.dependencies[Chronicle.Arrival.self] = .init { _ in throw POSIXError(.EAGAIN) }
        $0.allowsTransactions = true
        $0.store = store
        configure(&$0)
    }
    try await node.run { try await body(hub) }
}

func wait(until holds: () async throws -> Bool) async throws {
    let end = ContinuousClock.now + .seconds(60)
    while try await !holds() {
        guard .now < end else { throw POSIXError(.ETIMEDOUT) }
        try await Task.sleep(for: .milliseconds(50))
    }
}

try await run {
    $0.processes.append(KeptCrate.self)
} body: { [store] hub in
    // What a node writes while a member runs 1.4.
    let seen = StoredForm.write(earlierReleaseSeenAt: WallTime((Date().timeIntervalSince1970 - 3_600) * 1e9))
    let key = StoredRecord.Key(hub: hub.id, part: .hub, child: StoredForm.earlierReleaseKey)
    let records = try store.store(for: hub.node.clusterName)
    _ = try await records.write([StoredRecord(key: key, version: seen.version, value: seen.value)])

    for key in KeptTill.keys { try await hub[KeptTill.self, key].open(in: "north") }
    _ = try await withIdempotencyKey("sale") {
        try await hub.transaction(from: hub[KeptTill.self, "t0"]) { try await $0.sell(with: "t1") }
    }
    try await hub[KeptTill.self, "t2"].lock(with: "4711")
    try await hub[KeptCrate.self, "fruit"].add("figs", note: "ripe")
}

try await run {
    $0.processes.append(PlainCrate.self)
} body: { [store] hub in
    try await hub[PlainCrate.self, "fruit"].double()
    let key = StoredRecord.Key(hub: hub.id, part: .hub, child: StoredForm.timerEntrySearchKey)
    let records = try store.store(for: hub.node.clusterName)
    try await wait {
        guard let record = try await records.read([key]).first else { return false }
        let stored = StoredState(child: key.child, version: record.version, value: record.value)
        return StoredForm.timerEntrySearch(in: stored)?.pages == .max
    }
    if CommandLine.arguments.count > 2 {
        print(try await hub.backup(to: CommandLine.arguments[2], options: BackupOptions(holdsDeliveries: false)))
    }
}

try await run {
    $0.processes.append(KeptCrate.self)
    $0.jobs = [KeptTill.audit]
    $0.backfills = [KeptTill.bonus(perSecond: 1)]
} body: { hub in
    _ = try await hub.run(job: "audit")
    try await wait { await hub.jobs().contains { !$0.runs.isEmpty } }
    try await wait { try await hub.progress(ofBackfill: "bonus").calls > 0 }
    try await hub[Errand.self, "milk"].fetch("milk", for: "ada")

    // The erasure stops the till, and then waits for this send, which keeps failing.
    try await hub[KeptTill.self, "gone"].open(in: "closed")
    try await hub[KeptTill.self, "gone"].pass("farewell", to: hub[Passbook.self, "patient"])
    let closed = hub.query(KeptTill.self).where(\.branch == "closed")
    _ = Task { try await closed.eraseAll() }
    try await wait { try await closed.count() == 0 }
    try await Task.sleep(for: .seconds(1))

    // As in a crash, so that the erasure, the backfill and the activity stay unfinished.
    exit(try await hub.progress(ofBackfill: "bonus").calls < KeptTill.keys.count - 1 ? 0 : 1)
}
