// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubPostgres
import ProcessHub
import TestPostgres
import TestSupport
import Testing

/// Opens what a release wrote. `Written-3a0ba655/main.swift` shows what is in it.
@Suite("Format 2", .live)
struct Format2Tests {
    private let kept = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Written-3a0ba655")

    @Test("a released directory keeps its timers, keys, sends, events and journals")
    func directory() async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "format2-\(UUID().uuidString)")
        try FileManager.default.copyItem(at: kept.appending(path: "directory"), to: folder)
        defer { try? FileManager.default.removeItem(at: folder) }
        try await check(firstEvent: "5ej8rkob-1") { $0.store = .directory(folder.path) }
    }

    @Test("a released backup keeps its timers, keys, sends, events and journals")
    func backup() async throws {
        try await check(firstEvent: "5ej8rkob-1", backup: "hub.backup") { $0.store = MemoryStore() }
    }

    @Test("a released database keeps its timers, keys, sends, events and journals", .needs(.postgresTrait, .postgres))
    func postgres() async throws {
        #if Postgres
            let server = try await PostgresServer()
            defer { server.end() }
            let dump = kept.appending(path: "postgres.sql").path
            try await RunningProgram.output(of: [
                server.program("psql"), "-Xqv", "ON_ERROR_STOP=1", "-f", dump, server.address(),
            ])
            // The writer's lease has run out, whatever this machine's clock says.
            try await server.execute("update process_hub_leases set expires = least(expires, now())")
            try await check(firstEvent: "7jmge6ff-1") {
                $0.store = .postgres(server.address())
                $0.authority = .postgres(server.address())
            }
        #endif
    }

    private func check(firstEvent: String, backup: String? = nil, store: (inout HubConfiguration) -> Void) async throws
    {
        let arrivals = Logbook()
        try await GuideCluster.run(["a"]) { node in
            try Hub("chronicles", on: node) {
                $0.processes = [Chronicle.self]
                $0.dependencies[Chronicle.Arrival.self] = .init { arrivals.add($0) }
                store(&$0)
            }
        } body: { hubs in
            let hub = hubs[0]
            if let backup { #expect(try await hub.restoreBackup(from: kept.appending(path: backup).path) == 3) }
            // No call is needed for a timer to wake its process, or for sends to go on.
            try await eventually { Set(arrivals.lines) == ["overdue", "under way", "queued"] }
            #expect(try await hub.process("sleeper", as: Chronicle.self).read() == ["dreams", "overdue"])
            let inbox = try await hub.process("reader", as: Chronicle.self).read()
            #expect(inbox == ["inbox", "delivered", "under way", "queued"])
            try await checkAuthor(in: hub, firstEvent: #require(EventCursor(firstEvent)))
        }
    }

    private func checkAuthor(in hub: Hub, firstEvent: EventCursor) async throws {
        let author = try hub.process("author", as: Chronicle.self)
        let lines: [String] = ["title"] + Chronicle.pages + ["first", "second"]
        #expect(try await author.changes() > 0, "the journal is replayed")
        #expect(hub.tagged("kept").count == 1)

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
