// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

distributed actor CutOffTill: Handover {
    static var saving: CopyPace { .synchronous }
    static var reads: Set<MethodName> { ["total()"] }
    private var sum = 0

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func add(_ amount: Int) { sum += amount }
    distributed func total() -> Int { sum }
    distributed func close() -> Int {
        context.stop()
        return sum
    }

    func prepareHandoverState() -> Int { sum }
    func alterHandoverState(_ received: Int) { sum = received }
}

@Suite("A node that is cut off but reaches the shared store", .live)
struct CutOffTests {
    /// Gives `body` the hub of an instance that has 1, while its successor has acknowledged 3.
    private func withReplacedInstance(
        idle: Duration? = nil, _ body: @escaping @Sendable (Hub, CutOffTill) async throws -> Void
    ) async throws {
        try await withTestCluster(nodes: 3, store: .shared) {
            $0.processes = [CutOffTill.self]
        } body: { cluster in
            let till = try cluster.hub.process("t", as: CutOffTill.self, orStart: .init(), idle: idle)
            try await till.add(1)
            let host = try cluster.host(of: "t")
            try await cluster.partition([host])
            try await till.add(2)
            try await body(cluster.hub(on: host), cluster.hub(on: host).process("t", as: CutOffTill.self))
            try await cluster.heal()
            #expect(try await till.total() == 3)
            try await cluster.restartAll(crashing: true)
            #expect(try await till.total() == 3)
        }
    }

    @Test("a replaced instance answers no read with its old state")
    func read() async throws {
        try await withReplacedInstance { _, old in
            let total = try? await old.total()
            #expect(total != 1)
        }
    }

    @Test(
        "a replaced instance that stops itself erases nothing", .needs(.fullRun),
        arguments: [nil, Duration.seconds(600)])
    func ownStop(idle: Duration?) async throws {
        try await withReplacedInstance(idle: idle) { _, old in
            let total = try? await withCallDeadline(.seconds(2)) { try await old.close() }
            #expect(total == nil)
        }
    }

    @Test("a node that is cut off refuses a stop")
    func requestedStop() async throws {
        try await withReplacedInstance { hub, _ in
            let error = await hubError { try await hub.stop("t") }
            #expect(error?.code == .partitioned && error?.outcome == .notExecuted)
        }
    }

    @Test("the majority stops processes, and so does the rest once the size is reset")
    func allowedStops() async throws {
        try await withTestCluster(nodes: 3, store: .shared) {
            $0.processes = [CutOffTill.self]
        } body: { cluster in
            for id: ChildID in ["t", "u"] { try await cluster.hub.start(CutOffTill.self, id: id) }
            try await cluster.partition(["a"])
            try await cluster.hub.stop("t")
            try cluster.hub(on: "a").resetClusterSize()
            try await cluster.hub(on: "a").stop("u")
        }
    }

    @Test("a node that was cut off outlives the others, and has all that they had acknowledged", .needs(.fullRun))
    func survivor() async throws {
        try await withTestCluster(nodes: 4, store: .shared) {
            $0.processes = [CutOffTill.self]
            NetworkPartitionsGuide.configure(&$0)
        } body: { cluster in
            let old = try await cluster.hub.start(CutOffTill.self, id: "old")
            try await old.add(1)
            let host = try cluster.host(of: "old")
            let others = (["a", "b", "c", "d"] as [NodeName]).filter { $0 != host }
            try await cluster.partition(others)
            let majority = try cluster.hub(on: others[0])
            // On a stalled machine, its lease may run out for a moment.
            for (id, amount): (ChildID, Int) in [("old", 2), ("new", 5)] {
                try await eventually {
                    _ = try? await majority.start(CutOffTill.self, id: id)
                    let till = try majority.process(id, as: CutOffTill.self)
                    return (try? await withIdempotencyKey("add") { try await till.add(amount) }) != nil
                }
            }
            for name in others { try await cluster.crash(name) }
            try await eventually { !cluster.hub.isPartitioned }
            try await cluster.settle()
            #expect(try await old.total() == 3)
            #expect(try await cluster.hub.process("new", as: CutOffTill.self).total() == 5)
        }
    }

    @Test("only a shared store can decide", arguments: [TestStore.none, .perNode])
    func noSharedStore(store: TestStore) async {
        let error = await hubError {
            try await withTestCluster(nodes: 1, store: store) {
                NetworkPartitionsGuide.configure(&$0)
            } body: { _ in
            }
        }
        #expect(error?.code == .invalidConfiguration && error?.message.contains("all nodes share") == true)
    }

    @Test("a start does not overtake a stop that was not awaited")
    func order() async throws {
        try await withTestCluster(nodes: 3, store: .shared) {
            $0.processes = [CutOffTill.self]
        } body: { cluster in
            try await cluster.hub.start(CutOffTill.self, id: "t").add(1)
            let host = try cluster.hub(on: cluster.host(of: "t"))
            let stop = host.stop(["t"])
            let till = try await host.start(CutOffTill.self, id: "t")
            _ = try await stop.result
            #expect(try await till.total() == 0)
        }
    }

    @Test("a node that is cut off does not give up a temporary process of the others", .needs(.fullRun))
    func temporary() async throws {
        try await withTestCluster(nodes: 3, store: .shared) {
            $0.processes = [CutOffTill.self]
        } body: { cluster in
            var child = Child(CutOffTill.self, id: "t")
            child.restart = .temporary
            _ = try await cluster.hub.start([child]).result
            let till = try cluster.hub.process("t", as: CutOffTill.self)
            try await cluster.partition([cluster.host(of: "t") == "a" ? "b" : "a"])
            try await till.add(1)
            try await cluster.heal()
            #expect(try await till.total() == 1)
        }
    }

    @Test("a read fails while the store is away, and works afterwards")
    func outage() async throws {
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = [CutOffTill.self]
        } body: { cluster in
            let till = try await cluster.hub.start(CutOffTill.self, id: "t")
            try await till.add(1)
            try await cluster.setStore(.unavailable)
            #expect(await hubError { try await till.total() }?.code == .notStored)
            try await cluster.setStore(.working)
            #expect(try await till.total() == 1)
        }
    }
}
