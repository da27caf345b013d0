// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

/// The next version of ``Notebook``, which keeps its lines in one text.
private distributed actor Scroll: Handover {
    static var kind: ProcessKind { "Notebook" }
    static var stateVersion: Int { 2 }
    private var text = ""

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func write(_ line: String) { text += line }
    distributed func whole() -> String { text }

    func prepareHandoverState() -> String { text }
    func alterHandoverState(_ received: String) { text = received }
    static func migrate(_ old: EncodedState) throws -> String { try old.decode([String].self).joined() }
}

/// A version of ``Notebook`` that has no way to read its predecessor's state.
private distributed actor Abacus: Handover {
    static var kind: ProcessKind { "Notebook" }
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    func prepareHandoverState() -> Int { 0 }
    func alterHandoverState(_ received: Int) {}
}

/// Fails a handover in the way that it is told to.
private distributed actor Brittle: Handover {
    struct Broken: Error {}
    private var fault = ""

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func fail(_ fault: String) { self.fault = fault }
    distributed func write(in notebook: Notebook) async throws { try await notebook.write("x") }

    func prepareHandoverState() throws -> String {
        if fault == "giving" { throw Broken() }
        return fault
    }

    func alterHandoverState(_ received: String) throws { if received == "taking" { throw Broken() } }
}

/// Places every child on the member whose name comes last, whatever its weight.
private struct OnTheLast: DistributionStrategy {
    func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]] {
        children.map { _ in view.members.map(\.name).sorted().suffix(1) }
    }
}

@Suite("TestCluster", .live)
struct TestClusterTests {
    @Test("a crash calls no terminate and loses the state; a node that leaves hands it over; the end terminates")
    func crashAndLeave() async throws {
        let log = Logbook()
        try await withTestCluster {
            $0.processes = [Notebook.self]
            $0.dependencies[Logbook.self] = log
        } body: { cluster in
            let notebook = try await cluster.hub.start(Notebook.self, id: "n")
            try await notebook.write("lost")
            try await cluster.crash(cluster.host(of: "n"))
            #expect(log.take().isEmpty)
            try await notebook.write("kept")
            try await cluster.leave(cluster.host(of: "n"))
            #expect(log.take() == ["n ended: superseded"])
            #expect(try await notebook.read() == ["kept"])
            #expect(try cluster.nodes == [cluster.host(of: "n")])
        }
        #expect(log.lines == ["n ended: shutdown"])
    }

    @Test("each fault returns with all copies made, so that the next one loses nothing")
    func inTurn() async throws {
        try await withTestCluster {
            $0.processes = [Notebook.self]
            $0.redundancy = .replicated(2)
        } body: { cluster in
            let notebook = try await cluster.hub.start(Notebook.self, id: "n")
            try await notebook.write("x")
            let first = try cluster.host(of: "n")
            try await cluster.crash(first)
            try await cluster.crash(cluster.host(of: "n"))
            try await cluster.restart(first)
            #expect(try cluster.host(of: "n") == first)
            #expect(try await cluster.addNode() == "d")
            try await cluster.crash(cluster.host(of: "n"))
            #expect(try await notebook.read() == ["x"])
        }
    }

    @Test("a paused node answers nothing and is replaced, and serves the newer state after it resumes")
    func pause() async throws {
        try await withTestCluster {
            $0.processes = [Notebook.self]
            $0.redundancy = .replicated(2)
        } body: { cluster in
            let notebook = try await cluster.hub.start(Notebook.self, id: "n")
            try await notebook.write("before")
            let host = try cluster.host(of: "n")
            let frozen = try cluster.hub(on: host).process("n", as: Notebook.self)
            try await cluster.pause(host)
            #expect(try cluster.host(of: "n") != host)
            let error = await hubError { try await withCallDeadline(.milliseconds(20)) { try await frozen.read() } }
            #expect(error?.code == .deadlineExceeded)
            try await notebook.write("during")
            try await cluster.resume(host)
            #expect(try await frozen.read() == ["before", "during"])
        }
    }

    @Test(
        "only a store keeps processes through a restart of all nodes", .needs(.fullRun),
        arguments: [(TestStore.none, false), (.shared, true), (.perNode, false), (.perNode, true)])
    func restartAll(store: TestStore, crashing: Bool) async throws {
        try await withTestCluster(nodes: 2, store: store, configure: { $0.processes = [Notebook.self] }) { cluster in
            let notebook = try await cluster.hub.start(Notebook.self, id: "n")
            try await notebook.write("x")
            try await cluster.restartAll(crashing: crashing)
            if store == .none {
                #expect(await hubError { try await notebook.read() }?.code == .unknownProcess)
            } else {
                #expect(try await notebook.read() == ["x"])
            }
        }
    }

    @Test("a synchronous call waits while the store is slow, and is not acknowledged while it is unavailable")
    func store() async throws {
        try await withTestCluster(nodes: 1, store: .shared, configure: { $0.processes = [Notebook.self] }) { cluster in
            let notebook = try await cluster.hub.start(Notebook.self, id: "n")
            try await notebook.write("x")
            for condition in [TestStore.Condition.slow(.seconds(3_600)), .unavailable] {
                try await cluster.setStore(condition)
                #expect(
                    await hubError { try await withCallDeadline(.milliseconds(50)) { try await notebook.write("y") } }
                        != nil)
            }
            #expect(await hubError { try await cluster.restartAll() }?.code == .notStored)
            try await cluster.setStore(.working)
            try await notebook.write("z")
            try await cluster.restartAll(crashing: true)
            #expect(try await notebook.read().last == "z")
        }
    }

    @Test("calls through an old reference succeed throughout a deploy, even of a single node", arguments: [1, 2])
    func deploy(nodes: Int) async throws {
        try await withTestCluster(nodes: nodes, configure: { $0.processes = [Notebook.self] }) { cluster in
            let notebook = try await cluster.hub.start(Notebook.self, id: "n")
            let (names, done) = (cluster.nodes, Logbook())
            let writer = Task {
                var count = 0
                repeat {
                    try await notebook.write("x")
                    count += 1
                    try await Task.sleep(for: .milliseconds(5))
                } while done.lines.isEmpty
                return count
            }
            try await cluster.deploy { $0.processes = [Scroll.self] }
            done.add("deployed")
            let count = try await writer.value
            #expect(try await cluster.hub.process("n", as: Scroll.self).whole().count == count)
            #expect(cluster.nodes == names)
        }
    }

    @Test("a deploy of a version that cannot read the state fails, and names the process")
    func badDeploy() async throws {
        try await withTestCluster(nodes: 1, options: .init(logger: GuideCluster.logger)) {
            $0.processes = [Notebook.self]
        } body: { cluster in
            try await cluster.hub.start(Notebook.self, id: "n")
            let error = await hubError { try await cluster.deploy { $0.processes = [Abacus.self] } }
            #expect(error?.message.hasPrefix("test/n cannot move off node a") == true)
        }
    }

    @Test("after every call, each process that it reached moves, and a failed handover fails the call")
    func moving() async throws {
        var options = TestCluster.Options.movingAfterEveryCall
        options.logger = GuideCluster.logger
        try await withTestCluster(nodes: 2, options: options) {
            $0.processes = [Notebook.self, Brittle.self]
        } body: { cluster in
            let notebook = try await cluster.hub.start(Notebook.self, id: "n")
            let brittle = try await cluster.hub.start(Brittle.self, id: "b")
            let before = try [cluster.host(of: "n"), cluster.host(of: "b")]
            try await brittle.write(in: notebook)
            #expect(try cluster.host(of: "n") != before[0] && cluster.host(of: "b") != before[1])
            for fault in ["giving", "taking"] {
                let brittle = try await cluster.hub.start(Brittle.self, id: ChildID(fault))
                #expect(await hubError { try await brittle.fail(fault) }?.message.contains("Broken") == true)
            }
        }
    }

    @Test("the caller's node gets no process from a distribution that ignores weights")
    func ownDistribution() async throws {
        try await withTestCluster(nodes: 2) {
            $0.processes = [Notebook.self]
            $0.children = [Child(Notebook.self, id: "declared")]
            $0.distribution = OnTheLast()
        } body: { cluster in
            try await cluster.hub.start(Notebook.self, id: "n")
            #expect(try [cluster.host(of: "declared"), cluster.host(of: "n")] == ["b", "b"])
        }
    }

    @Test("a request that makes no sense fails with its cause, and changes nothing")
    func mistakes() async throws {
        let none = await hubError { try await withTestCluster(nodes: 0, configure: { _ in }) { _ in } }
        #expect(none?.code == .invalidConfiguration)
        let ended = try await withTestCluster(nodes: 2, configure: { $0.processes = [Notebook.self] }) { cluster in
            #expect(await hubError { try await cluster.crash("z") }?.code == .unknownNode)
            #expect(await hubError { try await cluster.crash(TestCluster.caller) }?.code == .invalidConfiguration)
            #expect(await hubError { try await cluster.resume("a") }?.message == "node a is running")
            #expect(await hubError { try await cluster.partition([]) } != nil)
            #expect(await hubError { try await cluster.advance(by: .seconds(-1)) } != nil)
            #expect(await hubError { try await cluster.setStore(.unavailable) }?.message.contains("no store") == true)
            #expect(await hubError { try await cluster.deploy { $0.minimumMembers = 0 } } != nil)
            #expect(await hubError { try cluster.host(of: "nobody") }?.code == .unknownProcess)
            try await cluster.crash("b")
            #expect(await hubError { try await cluster.crash("b") }?.code == .nodeStopped)
            #expect(cluster.nodes == ["a"])
            try await cluster.hub.start(Notebook.self, id: "n")
            return cluster
        }
        #expect(await hubError { try await ended.addNode() }?.code == .nodeStopped)
    }
}
