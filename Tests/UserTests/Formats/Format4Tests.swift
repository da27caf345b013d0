// SPDX-License-Identifier: Apache-2.0

import Foundation
import ProcessHub
import TestPostgres
import TestSupport
import Testing

@Suite("Format 4", .live)
struct Format4Tests {
    private let kept = KeptStores("Format4")

    @Test("a directory of 1.2 also keeps its activities, calendars, fields and erasures")
    func directory() async throws { try await kept.directory(Self.check) }

    @Test("a backup of 1.2 also keeps its activities, calendars, fields and erasures")
    func backup() async throws { try await kept.backup(processes: 5, Self.check) }

    @Test(
        "a database of 1.2 also keeps its activities, calendars, fields and erasures", .needs(.postgresTrait, .postgres)
    )
    func postgres() async throws { try await kept.postgres(Self.check) }

    static func check(_ hub: Hub, _ arrivals: Logbook) async throws {
        try await eventually { Set(arrivals.lines).isSuperset(of: ["milk", "with a deadline"]) }
        #expect(try await hub.query(Errand.self).where(\.owner == "bob").keys().items == ["monthly"])
        #expect(try await hub[Passbook.self, "patient"].read() == ["with a deadline"])

        let errand = hub[Errand.self, "milk"]
        try await eventually { try await !errand.read().result.isEmpty }
        let state = try await errand.read()
        #expect(state.result == "milk under \(state.activityKey)")

        _ = try await hub[Errand.self, "monthly"].read()
        let tick = try await nextTick(of: "errand:monthly", in: hub)
        let next = Calendar(identifier: .gregorian).dateComponents(in: Errand.zone, from: tick)
        #expect([next.day, next.hour, next.minute] == [1, 9, 0])

        #expect(try await hub.deadLetters().filter(\.isErased).count == 1)
        let erased = await #expect(throws: HubError.self) {
            try await withIdempotencyKey("erased") { try await hub[Passbook.self, "erased"].add("private") }
        }
        #expect(erased?.code == .replyGone)
        try await Format3Tests.check(hub, arrivals)
    }

    /// The timer is overdue, so it fires, and its calendar gives the next time.
    static func nextTick(of id: ChildID, in hub: Hub) async throws -> Date {
        let due =
            {
                let timer = try #require(await hub.pending(of: id).timers.first)
                return Date(timeIntervalSince1970: timer.due.since1970 / .seconds(1))
            } as @Sendable () async throws -> Date
        try await eventually { try await due() > Date() }
        return try await due()
    }
}
