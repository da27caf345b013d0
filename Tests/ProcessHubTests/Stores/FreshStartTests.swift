// SPDX-License-Identifier: Apache-2.0

import Distributed
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

@Suite("A start after a stop that no user asked for", .live)
struct FreshStartTests {
    enum Keeping: CaseIterable {
        case sharedStore, replicas, directories
    }

    private func withHubs(_ keeping: Keeping, _ body: @escaping @Sendable ([Hub]) async throws -> Void) async throws {
        let shared = Disk(isShared: true)
        let hubs = try (["a", "b", "c"] as [NodeName]).map { name in
            try Hub("h", on: testNode(name)) {
                $0.processes = [Purse.self, Unborn.self]
                switch keeping {
                case .replicas: $0.redundancy = .replicated(2)
                case .directories: $0.store = Disk(isShared: false)
                case .sharedStore: $0.store = shared
                }
            }
        }
        try await running(hubs[0].node, hubs[1].node, hubs[2].node) {
            for hub in hubs.dropFirst() { try hub.node.connect(to: try await hubs[0].node.whenListening()) }
            try await eventually { hubs.allSatisfy { $0.members.count == hubs.count } }
            try await body(hubs)
        }
    }

    @Test("a process that stopped itself begins empty, also after a move", arguments: FullRun.cases(Keeping.allCases))
    func ownStop(keeping: Keeping) async throws {
        try await withHubs(keeping) { hubs in
            for round in 0..<9 {
                let hub = hubs[round % 3]
                let purse = try await hub.start(Purse.self, id: "p")
                #expect(try await purse.add(1) == 1)
                if round >= 3 { try await hub.move("p", to: hubs[round / 3].node.name) }
                #expect(try await purse.add(1) == 2)
                try await purse.close()
                try await eventually { hubs.allSatisfy { $0.knownChild("p") == nil } }
            }
        }
    }

    @Test("a process that stopped itself begins empty on another node before the store has its tombstone")
    func lateTombstone() async throws {
        let store = LateTombstones()
        let hubs = try (["a", "b"] as [NodeName]).map { name in
            try Hub("h", on: testNode(name)) { ($0.processes, $0.store) = ([Purse.self], store) }
        }
        try await running(hubs[0].node, hubs[1].node) {
            defer { store.arrive.open() }
            try hubs[1].node.connect(to: try await hubs[0].node.whenListening())
            try await eventually { hubs.allSatisfy { $0.members.count == hubs.count } }
            let purse = try await hubs[0].start(Purse.self, id: "p")
            #expect(try await purse.add(1) == 1)
            try await hubs[0].move("p", to: hubs[0].knownChild("p")?.host?.node == "a" ? "b" : "a")
            #expect(try await purse.add(1) == 2)
            try await purse.close()
            try await eventually { hubs.allSatisfy { $0.knownChild("p") == nil } && store.isHolding }
            async let fresh = hubs[0].start(Purse.self, id: "p").add(1)
            try await eventually { store.readsWhileHolding > 0 }
            store.arrive.open()
            #expect(try await fresh == 1)
        }
    }

    @Test("a process that was rolled back begins empty, also after a move", arguments: FullRun.cases(Keeping.allCases))
    func rollback(keeping: Keeping) async throws {
        try await withHubs(keeping) { hubs in
            for round in 0..<9 {
                let hub = hubs[round % 3]
                let id = ChildID("\(keeping)-\(round)")
                let start = hub.start(
                    [Child(Purse.self, id: id), Child(Unborn.self, id: ChildID("after-\(id)"))],
                    options: StartOptions(deadline: .seconds(60), onFailure: .rollBack))
                try await eventually { hub.knownChild(id)?.host != nil }
                #expect(try await hub.process(id, as: Purse.self).add(1) == 1)
                if round >= 3 { try await hub.move(id, to: hubs[round / 3].node.name) }
                Unborn.failing.note("after-\(id)")
                #expect(try await start.result.rolledBack.contains(id))
                try await eventually { hubs.allSatisfy { $0.knownChild(id) == nil } }
                #expect(try await hub.start(Purse.self, id: id).add(1) == 1)
            }
        }
    }
}

/// A shared store in which the first tombstone of a state takes until `arrive` opens.
private final class LateTombstones: HubStore {
    let isShared = true
    let arrive = Latch()
    private let memory = MemoryStore()
    private let reads = Mutex<Int?>(nil)

    var isHolding: Bool { reads.withLock { $0 != nil } }
    var readsWhileHolding: Int { reads.withLock { $0 ?? 0 } }

    func write(_ records: [StoredRecord]) async -> Set<StoredRecord.Key> {
        if records.contains(where: { $0.key.part == .state && $0.value.isEmpty }), !isHolding {
            reads.withLock { $0 = 0 }
            await arrive.wait()
        }
        return memory.write(records)
    }

    func read(_ keys: [StoredRecord.Key]) -> [StoredRecord] {
        let found = memory.read(keys)
        if keys.contains(where: { $0.part == .state }) { reads.withLock { $0 = $0.map { $0 + 1 } } }
        return found
    }

    func children(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
        memory.children(of: hub, after: last, limit: limit)
    }
    func states(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
        memory.states(of: hub, after: last, limit: limit)
    }
    func delete(_ old: [StoredRecord]) -> Bool { false }
}

distributed actor Purse: Replicated {
    private var coins = 0

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    static var replication: CopyPace { .synchronous }
    static var saving: CopyPace { .synchronous }

    distributed func add(_ more: Int) -> Int {
        coins += more
        return coins
    }

    distributed func close() { context.stop() }

    func prepareHandoverState() -> Int { coins }
    func alterHandoverState(_ received: Int) { coins = received }
}

/// Its initializer fails once its id is in `failing`.
distributed actor Unborn: HubProcess {
    static let failing = Journal()

    init(_: NoArguments, actorSystem: HubActorSystem) async throws {
        self.actorSystem = actorSystem
        let id = context.id.child.rawValue
        try await eventually { Self.failing.entries.contains(id) }
        throw CancellationError()
    }
}
