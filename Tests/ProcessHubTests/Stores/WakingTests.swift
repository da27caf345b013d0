// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubCore
import HubStores
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

/// A counter that records which of its instances were created.
distributed actor Napper: Handover {
    static let made = Mutex<[ChildID]>([])
    static var saving: CopyPace { .every(.seconds(600)) }
    private var count = 0

    init(_: NoArguments, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        Self.made.withLock { [id] in $0.append(id.child) }
    }

    func prepareHandoverState() -> Int { count }
    func alterHandoverState(_ received: Int) { count = received }

    distributed func add(_ n: Int) -> Int {
        count += n
        return count
    }
}

/// A counter that can refuse to give its state.
distributed actor Hoarder: Handover {
    struct Refusal: Error {}
    static var saving: CopyPace { .every(.seconds(1)) }
    private var count = 0
    private var refuses = false
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    func prepareHandoverState() throws -> Int { if refuses { throw Refusal() } else { count } }
    func alterHandoverState(_ received: Int) { count = received }

    distributed func add(_ n: Int, refuses: Bool) -> Int {
        (count, self.refuses) = (count + n, refuses)
        return count
    }
}

@Suite("Falling asleep and waking", .live)
struct WakingTests {
    private func run(
        _ count: Int, _ store: any HubStore = MemoryStore(),
        _ change: @escaping @Sendable (inout HubConfiguration) -> Void = { _ in },
        body: @escaping @Sendable (Cluster) async throws -> Void
    ) async throws {
        try await Cluster.run(
            count,
            configure: {
                ($0.processes, $0.store) = ([Napper.self], store)
                change(&$0)
            }, body: body)
    }

    private func napper(_ id: ChildID, on nodes: [NodeName] = [], revision: Int = 0) -> Child {
        var child = Child(Napper.self, id: id)
        (child.idle, child.nodes, child.revision) = (.seconds(600), nodes, revision)
        return child
    }

    /// Adds 7 to a running process and ends it as its idle time would.
    private func putToSleep(_ id: ChildID, in cluster: Cluster) async throws {
        try await cluster.agree(on: [id])
        #expect(try await cluster.hubs[0].process(id, as: Napper.self).add(7) == 7)
        for hub in cluster.hubs {
            hub.node.calls.table.instance(ProcessID(hub: "h", child: id))?.post(.idled)
        }
        try await cluster.agree(on: [])
    }

    @Test("a guided process wakes on the first of its nodes that is present")
    func guided() async throws {
        try await run(3, MemoryStore(), { $0.distribution = .guided }) { cluster in
            _ = try await cluster.hubs[0].start([napper("guided", on: ["c", "b"])]).result.get()
            try await putToSleep("guided", in: cluster)
            cluster.nodes[2].leave()
            try await eventually { cluster.hubs.prefix(2).allSatisfy { $0.members.count == 2 } }
            #expect(try await cluster.hubs[0].process("guided", as: Napper.self).add(1) == 8)
            #expect(cluster.hubs[0].knownChild("guided")?.host?.node == "b")
        }
    }

    @Test("a process that slept under one distribution wakes under another")
    func otherDistribution() async throws {
        let store = MemoryStore()
        try await run(1, store, { $0.distribution = .guided }) { cluster in
            _ = try await cluster.hubs[0].start([napper("other", on: ["a"])]).result.get()
            try await putToSleep("other", in: cluster)
        }
        try await run(1, store) { cluster in
            let napper = try cluster.hubs[0].process("other", as: Napper.self)
            #expect(try await napper.add(1) == 8)
        }
    }

    @Test("a stop erases a sleeping process without running it, even if its kind is gone", arguments: [true, false])
    func stop(hasKind: Bool) async throws {
        let (store, id) = (MemoryStore(), ChildID("stopped-\(hasKind)"))
        try await run(1, store) { cluster in
            _ = try await cluster.hubs[0].start([napper(id)]).result.get()
            try await putToSleep(id, in: cluster)
        }
        // Only one of the two nodes owns the id.
        try await run(2, store, { $0.processes = hasKind ? [Napper.self, Meter.self] : [Meter.self] }) { cluster in
            let result = try await cluster.hubs[hasKind ? 0 : 1].stop([id, "never"]).result
            #expect(result.errors.map(\.child) == ["never"])
            #expect(Napper.made.withLock { $0.count { $0 == id } } == 1)
            #expect(try await cluster.hubs[0].start(Meter.self, id: id).add(1) == 1)
        }
    }

    @Test("a sleeping process can be stopped although the store has an earlier stop of its id")
    func stopAgain() async throws {
        let store = MemoryStore()
        try await run(1, store) { cluster in
            for isLast in [false, true] {
                _ = try await cluster.hubs[0].start([napper("again")]).result.get()
                try await putToSleep("again", in: cluster)
                if !isLast { try await cluster.hubs[0].stop("again") }
            }
        }
        try await run(1, store) { cluster in
            #expect(try await cluster.hubs[0].isAsleep("again"))
            try await cluster.hubs[0].stop("again")
            #expect(try await !cluster.hubs[0].isAsleep("again"))
        }
    }

    @Test("a process stays awake while its state cannot be captured")
    func unsaved() async throws {
        try await run(1, MemoryStore(), { $0.processes = [Hoarder.self] }) { cluster in
            let hub = cluster.hubs[0]
            let hoarder = try hub.process("h", as: Hoarder.self, orStart: .init(), idle: .seconds(1))
            _ = try await hoarder.add(0, refuses: false)
            try await eventually { try await hub.runtime.storage?.load(["h"]).isEmpty == false }
            _ = try await hoarder.add(7, refuses: true)
            let calledAt = Clock.elapsed()
            try await eventually {
                let next = hub.runtime.durability.idle.nextPoll(at: "h")
                return next.map { calledAt.duration(to: $0) > .seconds(2) } ?? true
            }
            #expect(try await hoarder.add(1, refuses: false) == 8)
        }
    }

    @Test("an older declaration does not revert the revision of a sleeping process")
    func revision() async throws {
        let store = MemoryStore()
        try await run(1, store, { $0.children = [napper("revised", revision: 2)] }) { cluster in
            try await putToSleep("revised", in: cluster)
        }
        try await run(1, store, { $0.children = [napper("revised", revision: 1)] }) { cluster in
            try await cluster.agree(on: ["revised"])
            #expect(cluster.hubs[0].runtime.child("revised")?.revision == 2)
        }
    }

    @Test("the idle time is checked four times, starting with the first quarter")
    func idleTime() async throws {
        try await run(1) { cluster in
            _ = try await cluster.hubs[0].start([napper("idle")]).result.get()
            let next = try #require(cluster.hubs[0].runtime.durability.idle.nextPoll(at: "idle"))
            #expect(Clock.elapsed().duration(to: next) <= .seconds(150))
        }
    }
}
