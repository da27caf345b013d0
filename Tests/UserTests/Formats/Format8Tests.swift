// SPDX-License-Identifier: Apache-2.0

import Foundation
import ProcessHub
import TestPostgres
import TestSupport
import Testing

@Suite("Format 8", .live)
struct Format8Tests {
    private func kept(hasBackfill: Bool) -> KeptStores {
        KeptStores("Format8") {
            $0.processes += [KeptTill.self, KeptCrate.self, KeptScribe.self]
            $0.activities.append(KeptScribe.Draft.self)
            if hasBackfill { $0.backfills = [KeptTill.bonus(perSecond: 100)] }
        }
    }

    @Test("a directory keeps its checkpoints, halted backfills, secrets and unfinished erasures", .needs(.fullRun))
    func directory() async throws { try await kept(hasBackfill: true).directory(check) }

    @Test("a backup keeps its secrets and the keys of commands")
    func backup() async throws {
        try await kept(hasBackfill: false).backup(processes: 10) { hub, _ in try await checkStates(in: hub) }
    }

    @Test(
        "a database keeps its differences, checkpoints, halted backfills, secrets and unfinished erasures",
        .needs(.postgresTrait, .postgres))
    func postgres() async throws { try await kept(hasBackfill: true).postgres(check) }

    private func check(_ hub: Hub, _ arrivals: Logbook) async throws {
        try await eventually { arrivals.lines.contains("farewell") }
        try await checkStates(in: hub)
        #expect(try await hub[KeptCrate.self, "large"].read().map(\.id) == (0..<9).map(String.init))
        try await eventually { try await hub[KeptScribe.self, "a"].read() == "half" }

        let halted = try await hub.progress(ofBackfill: "bonus")
        #expect(halted.isHalted && !halted.isDone && halted.calls > 0)
        try await hub.resume(backfill: "bonus")
        try await eventually { try await hub.progress(ofBackfill: "bonus").isDone }
        for key in KeptTill.keys { #expect(try await hub[KeptTill.self, key].read().bonuses == 1) }

        let entries = try await hub.history(of: KeptTill.self, "t2").entries
        #expect(entries.flatMap(\.changedSecrets) == ["pin"])
        #expect(entries.allSatisfy { $0.after?.pin == "" })

        // No query finds the till any more, so only the record of its page can lead to its history.
        #expect(try await !hub.history(of: KeptTill.self, "gone").entries.isEmpty)
        #expect(try await hub.query(KeptTill.self).where(\.branch == "closed").eraseAll() == 0)
        #expect(try await hub.history(of: KeptTill.self, "gone").entries.isEmpty)
    }

    private func checkStates(in hub: Hub) async throws {
        #expect(try await hub[KeptTill.self, "t2"].read().pin == "4711")
        // The stored key still answers its repeat, which therefore does not run.
        try await hub[KeptTill.self, "t3"].lock(with: "2222")
        try await withIdempotencyKey("lock", born: Date()) { try await hub[KeptTill.self, "t3"].lock(with: "1111") }
        #expect(try await hub[KeptTill.self, "t3"].read().pin == "2222")
    }
}
