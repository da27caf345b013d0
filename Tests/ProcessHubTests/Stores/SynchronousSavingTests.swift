// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubCore
import HubStores
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

/// Saves before each reply, and keeps the numbers of both instances after a conflict.
distributed actor Tab: Handover {
    static var saving: CopyPace { .synchronous }
    private var numbers: Set<Int> = []
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    func prepareHandoverState() -> Set<Int> { numbers }
    func alterHandoverState(_ received: Set<Int>) { numbers = received }
    static func resolveConflict(mine: Held<Set<Int>>, theirs: Held<Set<Int>>) -> Set<Int> {
        mine.state.union(theirs.state)
    }

    distributed func add(_ number: Int) -> Set<Int> {
        numbers.insert(number)
        return numbers
    }

    distributed func close() -> Int {
        context.stop()
        return numbers.count
    }
}

@Suite("Synchronous saving", .live)
struct SynchronousSavingTests {
    /// Runs two nodes with the process `t` on the second.
    private func run(_ stores: [any HubStore], _ body: @escaping @Sendable (Cluster, Tab) async throws -> Void)
        async throws
    {
        let next = Atomic(0)
        try await Cluster.run(2) {
            ($0.processes, $0.authority, $0.partition) = ([Tab.self], nil, .divergence)
            $0.store = stores[next.add(1, ordering: .relaxed).oldValue % stores.count]
        } body: { cluster in
            let tab = try await cluster.hubs[0].start(Tab.self, id: "t")
            try await cluster.hubs[0].move("t", to: "b")
            #expect(try await tab.add(1) == [1])
            try await body(cluster, tab)
        }
    }

    /// Saves `[7]`, as if an instance that these nodes never saw had served calls.
    private func supersede(on hub: Hub) async throws {
        let epoch = hub.node.calls.mintEpoch()
        let state = HandedState(
            bytes: try hub.node.calls.codec.encode([7]), mailbox: MailboxCopy(epoch: epoch, version: 9, since: epoch))
        let isSaved = Latch()
        hub.runtime.storage?.perform(.saveState("t", FoundCopy(state: state, number: 1)), for: .none)
        hub.runtime.storage?.afterWrites(of: []) { _ in isSaved.open() }
        #expect(await isSaved.wait(atMost: .seconds(60)))
    }

    @Test("a local call with a deadline returns only when its update is stored")
    func bounded() async throws {
        let store = MemoryStore()
        try await run([store]) { cluster, _ in
            let tab = try cluster.hubs[1].process("t", as: Tab.self)
            let key = StoredRecord.Key(hub: "h", part: .state, child: "t")
            for number in 2...200 {
                let before = store.read([key]).first?.version
                _ = try await withCallDeadline(.seconds(60)) { try await tab.add(number) }
                try #require(store.read([key]).first?.version != before)
            }
        }
    }

    @Test("a call that stops its own process gets its reply", arguments: [0, 1])
    func stops(caller: Int) async throws {
        try await run([MemoryStore()]) { cluster, _ in
            #expect(try await cluster.hubs[caller].process("t", as: Tab.self).close() == 1)
            try await cluster.agree(on: [])
        }
    }

    @Test(
        "under divergence with a store on each node, a reply waits for the second node's disk, but survives its failure"
    )
    func secondDisk() async throws {
        let second = HangingStore(isShared: false)
        try await run([second, Disk(isShared: false)]) { _, tab in
            second.hangs.store(true, ordering: .relaxed)
            defer { second.hangs.store(false, ordering: .relaxed) }
            let began = ContinuousClock.now
            _ = try await withCallDeadline(.seconds(10)) { try await tab.add(2) }
            #expect(.now - began > Limits.pauseLimit / 2)
        }
    }

    @Test("moving an outdated instance does not overwrite the stored state")
    func outdatedSource() async throws {
        try await run([MemoryStore()]) { cluster, tab in
            try await supersede(on: cluster.hubs[1])
            try await cluster.hubs[0].move("t", to: "a")
            #expect(try await tab.add(2) == [7, 2])
        }
    }

    @Test("a node that was declared dead does not overwrite what a successor saved", arguments: [true, false])
    func declaredDead(hasSuccessor: Bool) async throws {
        try await run([MemoryStore()]) { cluster, tab in
            let (other, host) = (cluster.nodes[0], cluster.nodes[1])
            other.cordon()  // so that it does not take over
            try await eventually { cluster.hubs.allSatisfy { $0.members.contains { $0.service != .inService } } }
            if hasSuccessor { try await supersede(on: cluster.hubs[1]) }
            let before = try #require(cluster.hubs[1].knownChild("t")?.host?.epoch)
            let news = MembershipMessage(
                sender: .init(refutation: 0, status: .serving, digest: 0), body: .news,
                updates: [.dead(MemberID("b", host.calls.incarnation), .silence)])
            host.membership.withLock { $0 }?.post(.received(.membership(news), from: "a", other.calls.incarnation))
            try await eventually(within: 30) { cluster.hubs[1].knownChild("t")?.host?.epoch ?? before > before }
            try await eventually(within: 30) { (try? await tab.add(2)) == (hasSuccessor ? [2, 7] : [1, 2]) }
            other.uncordon()
        }
    }
}
