// SPDX-License-Identifier: Apache-2.0

import NIOHTTP1
import ProcessHub
import Synchronization
import TestSupport
import Testing

/// A store that fails for the first node that is configured with it, once it is broken.
private final class BreakingStore: Sendable {
    struct Broken: Error {}
    let isBroken = Atomic(false)
    private let records = MemoryStore()
    private let hasFirst = Atomic(false)

    func next() -> any HubStore { hasFirst.exchange(true, ordering: .relaxed) ? records : Way(store: self) }

    private struct Way: HubStore {
        let store: BreakingStore

        func write(_ new: [StoredRecord]) throws -> Set<StoredRecord.Key> {
            if store.isBroken.load(ordering: .relaxed) { throw Broken() }
            return store.records.write(new)
        }

        func read(_ keys: [StoredRecord.Key]) throws -> [StoredRecord] {
            if store.isBroken.load(ordering: .relaxed) { throw Broken() }
            return store.records.read(keys)
        }

        func children(of hub: HubID, after last: ChildID?, limit: Int) throws -> [StoredRecord] {
            if store.isBroken.load(ordering: .relaxed) { throw Broken() }
            return store.records.children(of: hub, after: last, limit: limit)
        }
        func delete(_ old: [StoredRecord]) -> Bool { false }

        func states(of hub: HubID, after last: ChildID?, limit: Int) throws -> [StoredRecord] {
            if store.isBroken.load(ordering: .relaxed) { throw Broken() }
            return store.records.states(of: hub, after: last, limit: limit)
        }
    }
}

@Suite("Readiness", .live)
struct ReadinessTests {
    @Test("a node with another store is not ready, says why, and reads nothing there")
    func otherStore() async throws {
        let stores = Mutex([MemoryStore()] + Array(repeating: MemoryStore(), count: 2))
        try await AdminCluster.run(["a", "b", "c"], configure: { $0.store = stores.withLock { $0.removeFirst() } }) {
            cluster in
            try await ask(until: { $0.text.contains("its store is not the one that the members use (b, c)") }) {
                try await cluster.send(.GET, "/ready")
            }
            #expect(try await cluster.send(.GET, "/ready").status == 503)
            await #expect(throws: HubError.self) { try await cluster.hubs[0].stored() }
        }
    }

    @Test("a node without a quorum is not ready, says why, and serves once the size is reset")
    func noQuorum() async throws {
        try await AdminCluster.run(["a"], configure: { $0.partition = .majority(initialSize: 3) }) { cluster in
            let answer = try await ask(until: { $0.text.contains("sees 1 of 3") }) {
                try await cluster.send(.GET, "/ready")
            }
            #expect(answer.status == 503)
            #expect(try await cluster.send(.POST, "/v1/cluster/reset-size").status == 200)
            try await ask(until: { $0.status == 200 }) { try await cluster.send(.GET, "/ready") }
        }
    }

    @Test("a node that starts without its store gives the store's error", .needs(.fullRun), arguments: [false, true])
    func noStore(hasVotes: Bool) async throws {
        let store = BreakingStore()
        store.isBroken.store(true, ordering: .relaxed)
        let node = Node(name: "a", listen: .loopback(0))
        let hub = try Hub("h", on: node) {
            $0.store = store.next()
            if hasVotes { $0.partition = .sharedStore }
        }
        let running = Task { try await node.run() }
        defer { running.cancel() }
        try await eventually("it says why") {
            node.whyNotReady?.hasPrefix("the node has not read its store yet; the store's error: Broken") == true
        }
        store.isBroken.store(false, ordering: .relaxed)
        try await eventually("it recovers") { hub.node.whyNotReady == nil }
    }

    @Test("a cluster names another that uses its store", .needs(.fullRun))
    func secondCluster() async throws {
        let store = MemoryStore()
        try await AdminCluster.run(["a"], configure: { $0.store = store }) { first in
            try await AdminCluster.run(["x"], configure: { ($0.store, $0.partition) = (store, .sharedStore) }) {
                second in
                try await ask(until: { $0.text.contains(#""strangers":["x"]"#) }) {
                    try await first.send(.GET, "/v1/overview")
                }
                #expect(try await second.send(.POST, "/v1/cluster/reset-size").status == 409)
            }
        }
    }

    @Test("a node that alone cannot use the store is not ready, and says why", .needs(.fullRun))
    func cannotSave() async throws {
        let store = BreakingStore()
        try await AdminCluster.run(["a", "b", "c"], configure: { $0.store = store.next() }) { cluster in
            try await ask(until: { $0.status == 200 }) { try await cluster.send(.GET, "/ready") }
            store.isBroken.store(true, ordering: .relaxed)
            _ = try? await cluster.hubs[0].stored()
            let answer = try await ask(until: { $0.status == 503 }) { try await cluster.send(.GET, "/ready") }
            #expect(answer.text.contains("cannot save") && answer.text.contains("Broken"))
            #expect(cluster.hubs.map(\.hasSteppedAside) == [true, false, false])
        }
    }
}
