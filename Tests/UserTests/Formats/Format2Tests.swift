// SPDX-License-Identifier: Apache-2.0

import ProcessHub
import TestPostgres
import TestSupport
import Testing

@Suite("Format 2", .live)
struct Format2Tests {
    private let kept = KeptStores("Format2")

    @Test("a released directory keeps its timers, keys, sends, events and journals")
    func directory() async throws { try await kept.directory { try await check($0, $1, firstEvent: "5ej8rkob-1") } }

    @Test("a released backup keeps its timers, keys, sends, events and journals")
    func backup() async throws {
        try await kept.backup(processes: 3) { try await check($0, $1, firstEvent: "5ej8rkob-1") }
    }

    @Test("a released database keeps its timers, keys, sends, events and journals", .needs(.postgresTrait, .postgres))
    func postgres() async throws { try await kept.postgres { try await check($0, $1, firstEvent: "7jmge6ff-1") } }

    private func check(_ hub: Hub, _ arrivals: Logbook, firstEvent: String) async throws {
        // No call is needed for a timer to wake its process, or for sends to go on.
        try await eventually { Set(arrivals.lines) == ["overdue", "under way", "queued"] }
        #expect(try await hub.process("sleeper", as: Chronicle.self).read() == ["dreams", "overdue"])
        let inbox = try await hub.process("reader", as: Chronicle.self).read()
        #expect(inbox == ["inbox", "delivered", "under way", "queued"])
        try await checkAuthor(in: hub, firstEvent: #require(EventCursor(firstEvent)))
    }

    private func checkAuthor(in hub: Hub, firstEvent: EventCursor) async throws {
        let author = try hub.process("author", as: Chronicle.self)
        let lines: [String] = ["title"] + Chronicle.pages + ["first", "second"]
        #expect(try await author.changes() > 0, "the journal is replayed")
        #expect(hub.knownChildren(tagged: "kept").count == 1)

        let answer = try await withIdempotencyKey("key") { try await author.announce("first") }
        #expect(answer == lines.count - 1)
        #expect(try await author.read() == lines)

        let timers = try await hub.pending(of: "author").timers.sorted { $0.name < $1.name }
        #expect(timers.map(\.name) == ["again", "once"])
        #expect(timers.first?.period == Chronicle.century)
        #expect(timers.last?.due == HubClock.Instant(since1970: Chronicle.century * 2))

        _ = try await author.announce("third")
        #expect(try await author.events(after: .start).take(3) == ["first", "second", "third"])
        #expect(try await author.events(after: firstEvent).take(2) == ["second", "third"])
    }
}
