// SPDX-License-Identifier: Apache-2.0

import ProcessHub
import TestPostgres
import TestSupport
import Testing

@Suite("Format 6", .live)
struct Format6Tests {
    private let kept = KeptStores("Format6")

    @Test("a directory of 1.4 keeps its histories and call values")
    func directory() async throws { try await kept.directory(check) }

    @Test("a backup of 1.4 keeps its call values")
    func backup() async throws { try await kept.backup(processes: 1) { hub, _ in try await awaitTimer(in: hub) } }

    @Test("a database of 1.4 keeps its histories and call values", .needs(.postgresTrait, .postgres))
    func postgres() async throws { try await kept.postgres(check) }

    private func awaitTimer(in hub: Hub) async throws {
        try await eventually { try await hub[KeptShelf.self, "top"].read()["acme"] == 1 }
    }

    private func check(_ hub: Hub, _: Logbook) async throws {
        try await awaitTimer(in: hub)
        let entries = try await hub.history(of: KeptShelf.self, "top").entries
        #expect(entries.map { $0.calls.map(\.origin) } == [[.timer], [.transaction], [.user]])
        #expect(entries.map { $0.after?.count } == [3, 2, 1])
        #expect(entries.allSatisfy { !$0.followsGap })
        let first = try await hub.history(of: KeptShelf.self, release: "first").entries
        #expect(first.map(\.key) == ["gone", "gone", "top", "top"])
        #expect(first.first?.isStop == true && first.first?.before == ["salt": 1])
        try await hub.erase(KeptShelf.self, "gone")
        #expect(try await hub.history(of: KeptShelf.self, release: "first").entries.map(\.key) == ["top", "top"])
        try await checkDiary(in: hub)
    }

    private func checkDiary(in hub: Hub) async throws {
        let entries = try await hub.history(of: KeptDiary.self, "ada").entries
        #expect(entries.first { $0.after == ["Monday", "rain"] }?.calls.map(\.origin) == [.activity])
        let stop = try #require(try await hub.history(of: KeptDiary.self, release: "first").entries.first)
        #expect(stop.isStop && stop.before == ["Monday", "rain", "Tuesday"] && !stop.followsGap)
    }
}
