// SPDX-License-Identifier: Apache-2.0

import ProcessHub
import TestPostgres
import TestSupport
import Testing

/// `Format7RecordTests` reads those records of the directory that no public API shows.
@Suite("Format 7", .live)
struct Format7Tests {
    private func kept(hasBackfill: Bool) -> KeptStores {
        KeptStores("Format7") {
            $0.processes.append(KeptTill.self)
            $0.processes.append(KeptCrate.self)
            $0.allowsTransactions = true
            guard hasBackfill else { return }
            $0.jobs = [KeptTill.audit]
            $0.backfills = [KeptTill.bonus(perSecond: 100)]
        }
    }

    @Test("a directory of 1.5 keeps its led transactions, secrets, backfills and unfinished erasures")
    func directory() async throws { try await kept(hasBackfill: true).directory(check) }

    @Test("a backup of 1.5 keeps its led transactions and unknown properties")
    func backup() async throws {
        try await kept(hasBackfill: false).backup(processes: 11) { hub, _ in try await checkStates(in: hub) }
    }

    @Test(
        "a database of 1.5 keeps its led transactions, secrets, backfills and unfinished erasures",
        .needs(.postgresTrait, .postgres))
    func postgres() async throws { try await kept(hasBackfill: true).postgres(check) }

    private func check(_ hub: Hub, _ arrivals: Logbook) async throws {
        try await eventually { Set(arrivals.lines).isSuperset(of: ["milk", "farewell"]) }
        try await checkBackfill(in: hub)
        try await checkStates(in: hub)

        let entries = try await hub.history(of: KeptTill.self, "t2").entries
        #expect(entries.flatMap(\.changedSecrets) == ["pin"])
        #expect(entries.allSatisfy { $0.after?.pin == "" })

        // No query finds the till any more, so only the record of its page can lead to its history.
        #expect(try await !hub.history(of: KeptTill.self, "gone").entries.isEmpty)
        #expect(try await hub.query(KeptTill.self).where(\.branch == "closed").eraseAll() == 0)
        #expect(try await hub.history(of: KeptTill.self, "gone").entries.isEmpty)
    }

    private func checkStates(in hub: Hub) async throws {
        let sale = try await withIdempotencyKey("sale") {
            try await hub.transaction(from: hub[KeptTill.self, "t0"]) { try await $0.sell(with: "t1") }
        }
        #expect(sale == "sale 1")
        for key in ["t0", "t1"] { #expect(try await hub[KeptTill.self, key].read().sales == 1) }
        #expect(try await hub[KeptTill.self, "t2"].read().pin == "4711")
        #expect(try await hub[KeptCrate.self, "fruit"].read() == [KeptCrate.Item(id: "figs", count: 2, note: "ripe")])
    }

    /// It goes on from its cursor, so no till gets a second bonus.
    private func checkBackfill(in hub: Hub) async throws {
        try await eventually { try await hub.progress(ofBackfill: "bonus").isDone }
        #expect(try await hub.progress(ofBackfill: "bonus").calls == KeptTill.keys.count)
        for key in KeptTill.keys { #expect(try await hub[KeptTill.self, key].read().bonuses == 1) }
    }
}
