// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubCore
import HubStores
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

/// Grants every claim, but can stall the next node that claims. That holds a move between its commit and its end.
private final class StallingAuthority: Authority {
    let isArmed = Atomic(false)
    let stalled = Mutex<NodeName?>(nil)

    func lease(for hub: HubID, in cluster: ClusterName, to node: NodeName) -> any OwnershipLease {
        Lease(authority: self, node: node)
    }

    private struct Lease: OwnershipLease {
        let authority: StallingAuthority
        let node: NodeName

        func renew() -> Duration? { .seconds(60) }
        func release(_ claims: [OwnershipClaim]) {}
        func end() {}

        func claim(_ claims: [OwnershipClaim]) async throws -> [OwnershipAnswer] {
            if authority.isArmed.exchange(false, ordering: .relaxed) { authority.stalled.withLock { $0 = node } }
            while authority.stalled.withLock({ $0 == node }) { try await Task.sleep(for: .milliseconds(10)) }
            return claims.map { _ in .granted }
        }
    }
}

/// Rejects the count 7 three times.
distributed actor PickyMeter: Handover {
    static var saving: CopyPace { .synchronous }
    static let attempts = Atomic(0)
    private var count = 0
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    func prepareHandoverState() -> Int { count }

    func alterHandoverState(_ received: Int) throws {
        if received == 7, Self.attempts.add(1, ordering: .relaxed).newValue <= 3 { throw Disk.Away() }
        count = received
    }

    distributed func add(_ n: Int) -> Int {
        count += n
        return count
    }
}

@Suite("Moves of stored processes", .live)
struct StoredMoveTests {
    private static let strategies: [String: any MigrationStrategy] = [
        "hot": .hotSwap(), "short retention": .hotSwap(retention: .milliseconds(600)), "cold": .coldSwap,
        "no handover": .hotSwap(handover: false),
    ]

    private func hubs(of cluster: Cluster) async throws -> (host: Hub, other: Hub) {
        try await cluster.agree(on: ["m"])
        let host = cluster.hubs[0].knownChild("m")?.host?.node
        return (
            try #require(cluster.hubs.first { $0.node.name == host }),
            try #require(cluster.hubs.first { $0.node.name != host })
        )
    }

    @Test(
        "a reply that waits for the store is neither sent early nor failed by a move", .needs(.fullRun),
        arguments: strategies.keys.sorted())
    func waitingReply(strategy: String) async throws {
        let store = HangingStore()
        let migration = try #require(Self.strategies[strategy])
        try await Cluster.run(2) {
            ($0.processes, $0.store, $0.migration) = ([SafeMeter.self], store, migration)
        } body: { cluster in
            defer { store.hangs.store(false, ordering: .relaxed) }
            #expect(try await cluster.hubs[0].start(SafeMeter.self, id: "m").add(1) == 1)
            let (host, other) = try await hubs(of: cluster)
            store.hangs.store(true, ordering: .relaxed)
            try await withThrowingTaskGroup(of: Void.self) { group in
                for hub in [host, other] {
                    group.addTask {
                        _ = try await withCallDeadline(.seconds(60)) {
                            try await hub.process("m", as: SafeMeter.self).add(1)
                        }
                        let isEarly = store.hangs.load(ordering: .relaxed)
                        #expect(!isEarly)
                    }
                }
                try await eventually { store.asked.load(ordering: .relaxed) > 0 }
                group.addTask { _ = try await host.node.drain() }
                try await Task.sleep(for: .milliseconds(1_500))
                store.hangs.store(false, ordering: .relaxed)
                try await group.waitForAll()
            }
            try await eventually(within: 30) { other.knownChild("m")?.host?.node == other.node.name }
            #expect(try await other.process("m", as: SafeMeter.self).add(1) == 4)
        }
    }

    @Test(
        "a kind that saves at intervals keeps its last changes, with or without a handover",
        arguments: ["hot", "cold", "no handover"])
    func lastChanges(strategy: String) async throws {
        let store = HangingStore()
        let migration = try #require(Self.strategies[strategy])
        try await Cluster.run(2) {
            ($0.processes, $0.store, $0.migration, $0.authority) = ([Meter.self], store, migration, nil)
        } body: { cluster in
            let meter = try await cluster.hubs[0].start(Meter.self, id: "m")
            let (host, other) = try await hubs(of: cluster)
            for _ in 0..<5 { _ = try await meter.add(1) }
            try await host.move("m", to: other.node.name)
            #expect(try await meter.add(1) == 6)
        }
    }

    /// Stalls a move after its commit, and saves the count 7 as if an unseen instance had served calls.
    private func interrupt(_ cluster: Cluster, _ authority: StallingAuthority) async throws -> (
        source: Hub, target: Hub
    ) {
        let (source, other) = try await hubs(of: cluster)
        let epoch = source.node.calls.mintEpoch()
        authority.isArmed.store(true, ordering: .relaxed)
        // The task ends with the move or with the node. A draining source cannot restart the process itself.
        Task {
            if cluster.hubs.count > 2 {
                _ = try await source.node.drain()
            } else {
                try await source.move("m", to: other.node.name)
            }
        }
        try await eventually(within: 30) { authority.stalled.withLock { $0 != nil } }
        let later = FoundCopy(
            state: HandedState(bytes: [7], mailbox: MailboxCopy(epoch: epoch, version: 7, since: epoch)), number: 1)
        // With per-node stores, the source is the second node that has it.
        let isSaved = Latch()
        source.runtime.storage?.perform(.saveState("m", later), for: .none)
        source.runtime.storage?.afterWrites(of: []) { _ in isSaved.open() }
        #expect(await isSaved.wait(atMost: .seconds(60)))
        let target = authority.stalled.withLock(\.self)
        return (source, try #require(cluster.hubs.first { $0.node.name == target }))
    }

    @Test(
        "after the target of a move is lost, a newer saved state replaces the moved one", .needs(.fullRun),
        arguments: [2, 3],
        [true, false])
    func lostTarget(nodes: Int, isShared: Bool) async throws {
        let (authority, shared) = (StallingAuthority(), Disk(isShared: true))
        try await Cluster.run(nodes) {
            ($0.processes, $0.store, $0.authority) = (
                [SafeMeter.self], isShared ? shared : Disk(isShared: false), authority
            )
            if nodes == 2 { $0.partition = .divergence }
        } body: { cluster in
            defer { authority.stalled.withLock { $0 = nil } }
            #expect(try await cluster.hubs[0].start(SafeMeter.self, id: "m").add(1) == 1)
            let (source, target) = try await interrupt(cluster, authority)
            await target.crash()
            try await eventually(within: 30) { source.members.count < nodes }
            let count = try await withCallDeadline(.seconds(60)) {
                try await source.process("m", as: SafeMeter.self).add(1)
            }
            #expect(count == 8)
        }
    }

    @Test("a process that cannot apply the newer state is retried, and never serves the moved one")
    func unreadable() async throws {
        let (authority, store) = (StallingAuthority(), Disk(isShared: true))
        try await Cluster.run(2) {
            ($0.processes, $0.store, $0.authority) = ([PickyMeter.self], store, authority)
        } body: { cluster in
            let meter = try await cluster.hubs[0].start(PickyMeter.self, id: "m")
            #expect(try await meter.add(1) == 1)
            _ = try await interrupt(cluster, authority)
            try await Task.sleep(for: Limits.pauseLimit)
            authority.stalled.withLock { $0 = nil }
            #expect(try await withCallDeadline(.seconds(60)) { try await meter.add(1) } == 8)
        }
    }
}
