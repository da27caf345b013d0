// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

enum OwnDatabaseGuide {
    static func check(_ pool: Pool) async throws {
        try await MyStore(pool).check()
    }

    distributed actor Order: Handover {
        static var dependencies: [any Any.Type] { [Database.self] }
        private let database: Database
        private var lines: [String]?  // nil until they are needed

        init(_: NoArguments, actorSystem: HubActorSystem) throws {
            self.actorSystem = actorSystem
            database = try actorSystem.dependency(Database.self)
        }

        distributed func add(_ line: String) async throws -> Int {
            var all = if let lines { lines } else { try await database.lines(of: context.id.child) }
            all.append(line)
            lines = all
            return all.count
        }

        func prepareHandoverState() -> [String]? { lines }
        func alterHandoverState(_ received: [String]?) { lines = received }

        func terminate(_ reason: TerminationReason) async {
            if let lines { await database.save(lines, of: context.id.child, under: context.epoch) }
        }
    }

    /// It takes its time, works for nobody who was cancelled, and may be away.
    actor Database {
        struct Away: Error {}
        private var rows: [ChildID: (lines: [String], epoch: Epoch)] = [:]
        var isAway = false

        func lines(of id: ChildID) throws -> [String] {
            if isAway { throw Away() }
            return rows[id]?.lines ?? []
        }

        func save(_ lines: [String], of id: ChildID, under epoch: Epoch) async {
            guard (try? await Task.sleep(for: .milliseconds(40))) != nil, !isAway else { return }
            if let row = rows[id], row.epoch > epoch { return }
            rows[id] = (lines, epoch)
        }

        func leave() { isAway = true }
    }

    struct Pool: Sendable {}

    struct MyStore: HubStore {
        let memory = MemoryStore()
        init(_ pool: Pool) {}
        func write(_ records: [StoredRecord]) -> Set<StoredRecord.Key> { memory.write(records) }
        func read(_ keys: [StoredRecord.Key]) -> [StoredRecord] { memory.read(keys) }
        func children(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
            memory.children(of: hub, after: last, limit: limit)
        }
        func states(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
            memory.states(of: hub, after: last, limit: limit)
        }
        func delete(_ old: [StoredRecord]) async -> Bool { await memory.delete(old) }
    }
}

@Suite("Guide to your own database", .live)
struct OwnDatabaseTests {
    @Test("a process that saves itself in a database loses nothing, however it stops and wherever it restarts")
    func ownDatabase() async throws {
        typealias Order = OwnDatabaseGuide.Order
        let database = OwnDatabaseGuide.Database()
        try await withTestCluster(nodes: 2) {
            $0.processes = [Order.self]
            $0.dependencies[OwnDatabaseGuide.Database.self] = database
        } body: { cluster in
            let order = try cluster.hub.process("o-2", as: Order.self, orStart: .init())
            #expect(try await order.add("first") == 1)
            try await cluster.hub.stop("o-2")
            #expect(try await order.add("after a stop") == 2)
            try await cluster.hub.restart("o-2")
            #expect(try await order.add("after a restart") == 3)
            await database.leave()
            try await cluster.hub.move("o-2", to: "a")
            try await cluster.hub.move("o-2", to: "b")
            #expect(try await order.add("moved while the database is away") == 4)
            try await cluster.leave("b")
            #expect(try await order.add("its node leaves") == 5)
        }
    }
}
