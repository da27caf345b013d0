// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubCore
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

/// Its second instance is never made.
distributed actor Stubborn: HubProcess {
    static let instances = Atomic(0)
    static var startDeadline: Duration { .milliseconds(20) }
    private let isOver = Latch()

    init(_: NoArguments, actorSystem: HubActorSystem) async throws {
        self.actorSystem = actorSystem
        if Self.instances.add(1, ordering: .relaxed).newValue == 2 { try await Task.sleep(for: timeout) }
    }

    func run() async throws {
        await isOver.wait()
        if Self.instances.load(ordering: .relaxed) == 1 { throw Subject.Broken() }
    }

    distributed func end() { isOver.open() }
}

distributed actor Spinner: HubProcess {
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    func run() async throws {
        while true {
            let end = ContinuousClock.now + .milliseconds(20)
            while ContinuousClock.now < end {}
            try await Task.sleep(for: .milliseconds(1))
        }
    }
}

distributed actor Hasty: HubProcess {
    static var startDeadline: Duration { .zero }
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
}

@Suite("Restarts", .live)
struct RestartTests {
    private func hub(
        _ configure: @escaping @Sendable (inout HubConfiguration) -> Void = { _ in },
        _ body: @Sendable @escaping (Hub) async throws -> Void
    ) async throws {
        let node = testNode("a")
        let hub = try Hub("h", on: node) {
            $0.processes = [Bench.self, Subject.self, Stubborn.self, Spinner.self]
            configure(&$0)
        }
        try await running(node) { try await body(hub) }
    }

    @Test("a kind says how long its initializer may take when it is started again", .needs(.fullRun))
    func startDeadline() async throws {
        try await hub { hub in
            let stubborn = try await hub.start(Stubborn.self, id: "s")
            try await stubborn.end()
            try await eventually {
                Stubborn.instances.load(ordering: .relaxed) >= 3 && hub.knownChild("s")?.host != nil
            }
        }
    }

    @Test("a failing child shows its failure count and is retried at once on request")
    func failing() async throws {
        let isAway = Atomic(false)
        let failsWhileAway: @Sendable () throws -> Void = {
            if isAway.load(ordering: .relaxed) { throw Subject.Broken() }
        }
        let end = Latch()
        let script = Subject.Script(
            opening: failsWhileAway,
            body: { _ in
                await end.wait()
                try failsWhileAway()
            })
        try await hub({ ($0.restarts.shortestWait, $0.restarts.longestWait) = (timeout, timeout) }) { hub in
            let subject = try await hub.start(Subject.self, id: "s", .init(script))
            isAway.store(true, ordering: .relaxed)
            end.open()
            try await eventually { hub.knownChild("s")?.failures == 2 }
            #expect(await failure { try await hub.restart("s") }?.code == .startFailed)
            try await eventually { hub.knownChild("s")?.failures == 3 }
            isAway.store(false, ordering: .relaxed)
            try await hub.restart("s")
            let first = try #require(hub.knownChild("s"))
            #expect(first.failures == 0 && first.host != nil)
            try await hub.restart("s")
            let second = try #require(hub.knownChild("s")?.host?.epoch)
            #expect(second > first.host?.epoch ?? .none)
            #expect(try await subject.touch() == 1)
            #expect(await failure { try await hub.restart("nobody") }?.code == .unknownProcess)
        }
    }

    @Test("the time that run() computes counts as the process's load")
    func busyBody() async throws {
        try await hub { hub in
            let loads = { @Sendable in hub.node.calls.observatory.loads.withLock { $0.loads } }
            try await hub.start(Spinner.self, id: "s")
            try await eventually { loads().contains { $0.key.child == "s" && $0.value.nanoseconds > 0 } }
        }
    }

    @Test("a method restarts its own process and is answered")
    func ownRestart() async throws {
        try await hub { hub in
            let script = Subject.Script(act: { try await hub.restart("s", deadline: timeout) })
            _ = try await hub.start([Child(Subject.self, id: "s", .init(script), shutdown: timeout)]).result.get()
            let subject = try hub.process("s", as: Subject.self)
            let before = try #require(hub.knownChild("s")?.host?.epoch)
            #expect(try await subject.act() == 9)
            #expect(try await subject.touch() == 1)
            let after = try #require(hub.knownChild("s")?.host?.epoch)
            #expect(after > before)
        }
    }

    @Test("a restart requested from another node returns when the new instance runs")
    func fromElsewhere() async throws {
        try await Cluster.run(2) { cluster in
            let ids = (0..<10).map { ChildID("b-\($0)") }
            _ = try await cluster.hubs[0].start(ids.map { Child(Bench.self, id: $0, .init(start: 1)) }).result.get()
            for id in ids {
                let before = try #require(cluster.hubs[0].knownChild(id)?.host?.epoch)
                for hub in cluster.hubs { try await hub.restart(id) }
                let after = try #require(cluster.hubs[1].knownChild(id)?.host?.epoch)
                #expect(after > before)
                #expect(try await cluster.hubs[1].process(id, as: Bench.self).value == 1)
            }
        }
    }

    @Test("invalid delays and deadlines are configuration errors")
    func configuration() async {
        let faults = [
            await failure { try Hub("h", on: testNode("a")) { $0.restarts.shortestWait = .zero } },
            await failure { try Hub("h", on: testNode("a")) { $0.restarts.longestWait = .milliseconds(1) } },
            await failure { try Hub("h", on: testNode("a")) { $0.processes = [Hasty.self] } },
        ]
        #expect(faults.allSatisfy { $0?.code == .invalidConfiguration })
    }
}
