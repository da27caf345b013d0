// SPDX-License-Identifier: Apache-2.0

import Foundation
import ProcessHub
import TestPostgres
import TestSupport
import Testing

@Suite("Format 5", .live)
struct Format5Tests {
    private let kept = KeptStores("Format5")

    @Test("a directory of 1.3 also keeps its transactions, indexes and timers for a month's end")
    func directory() async throws { try await kept.directory(check) }

    @Test("a backup of 1.3 also keeps its transactions, indexes and timers for a month's end")
    func backup() async throws { try await kept.backup(processes: 7, check) }

    @Test(
        "a database of 1.3 also keeps its transactions, indexes and timers for a month's end",
        .needs(.postgresTrait, .postgres))
    func postgres() async throws { try await kept.postgres(check) }

    private func check(_ hub: Hub, _ arrivals: Logbook) async throws {
        try await Format4Tests.check(hub, arrivals)

        let tabs = try await hub.query(Tab.self).where(\.owner == "ada").sorted(by: \.amount).keys().items
        #expect(tabs == ["cafe", "bar"])
        #expect(try await hub[Tab.self, "bar"].read() == 2.5)
        #expect(try await hub[Tab.self, "cafe"].read() == -2.5)

        let dayAfter = try await Format4Tests.nextTick(of: "tab:bar", in: hub).addingTimeInterval(86_400)
        let next = Calendar(identifier: .gregorian).dateComponents(in: Errand.zone, from: dayAfter)
        #expect([next.day, next.hour, next.minute] == [1, 9, 0])
    }
}
