// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import Synchronization
import TestSupport
import Testing

private final class SlowBank: Sendable {
    let hasBegun = Atomic(false)
    let answers = Atomic(false)
}

/// A shared store that can put off the reads of one entity.
private final class GatedReads: HubStore {
    let isHeld = Atomic(false)
    private let records = MemoryStore()

    func read(_ keys: [StoredRecord.Key]) async throws -> [StoredRecord] {
        while keys.contains(where: { $0.child == "LatePurchase:asleep" }), isHeld.load(ordering: .relaxed) {
            try await Task.sleep(for: .milliseconds(10))
        }
        return records.read(keys)
    }

    func write(_ new: [StoredRecord]) -> Set<StoredRecord.Key> { records.write(new) }

    func children(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
        records.children(of: hub, after: last, limit: limit)
    }
    func delete(_ old: [StoredRecord]) -> Bool { false }

    func states(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
        records.states(of: hub, after: last, limit: limit)
    }
}

private struct SlowCharge: Activity {
    static var retry: ActivityRetry { .never }

    func run(_ context: ActivityContext) async throws {
        let provider = try context.dependency(SlowBank.self)
        provider.hasBegun.store(true, ordering: .relaxed)
        while !provider.answers.load(ordering: .relaxed) { try await Task.sleep(for: .milliseconds(10)) }
    }
}

private distributed actor LatePurchase: Entity {
    static var idle: Duration? { .seconds(60) }
    var state = 0

    distributed func add() -> Int {
        state += 1
        return state
    }

    distributed func pay() async throws { try await perform(SlowCharge()) }
}

@Suite("A stop that meets a sleep or a shutdown", .live)
struct LateStopTests {
    @Test("entities that fall asleep for a new owner while their stop is prepared are stopped")
    func fallsAsleep() async throws {
        let store = GatedReads()
        try await withTestCluster(nodes: 1, configure: { ($0.processes, $0.store) = ([LatePurchase.self], store) }) {
            cluster in
            let hub = try cluster.hub(on: cluster.nodes[0])
            _ = try await hub[LatePurchase.self, "asleep"].add()
            try await cluster.advance(by: .seconds(120))
            let awake = (0..<16).map { hub[LatePurchase.self, "\($0)"] }
            for purchase in awake { _ = try await purchase.add() }
            try await cluster.advance(by: .seconds(40))
            // The stop looks the sleeper up, and a node joins meanwhile.
            store.isHeld.store(true, ordering: .relaxed)
            let stop = hub.stop(awake.map(\.id.child) + ["LatePurchase:asleep"])
            try await cluster.addNode()
            try await Task.sleep(for: .milliseconds(300))
            store.isHeld.store(false, ordering: .relaxed)
            _ = try await stop.result.get()
            for purchase in awake { #expect(try await purchase.add() == 1) }
        }
    }

    @Test("a node that leaves reports its attempt although the entity was stopped meanwhile")
    func leaves() async throws {
        let provider = SlowBank()
        try await withTestCluster(nodes: 3, store: .shared) {
            ($0.processes, $0.activities) = ([LatePurchase.self], [SlowCharge.self])
            $0.dependencies[SlowBank.self] = provider
        } body: { cluster in
            try await cluster.hub[LatePurchase.self, "a"].pay()
            try await eventually { provider.hasBegun.load(ordering: .relaxed) }
            let host = try cluster.host(of: "LatePurchase:a")
            let hub = cluster.hub
            async let left: Void = cluster.leave(host)
            try await eventually { (try? cluster.host(of: "LatePurchase:a")).map { $0 != host } == true }
            try await hub.stop("LatePurchase:a")
            // Until the node has given up its children, and starts none any more.
            try await Task.sleep(for: .milliseconds(1_500))
            provider.answers.store(true, ordering: .relaxed)
            // That waits for the activity, whose deadline is a minute away.
            try await hub.erase("LatePurchase:a", deadline: .seconds(15))
            try await left
            #expect(try await hub.deadLetters().isEmpty)
        }
    }
}
