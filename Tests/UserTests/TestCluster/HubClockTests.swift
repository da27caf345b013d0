// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

/// Counts hours in `run()`, and rings in a task of its own.
private distributed actor Tower: Replicated {
    static var replication: CopyPace { .every(.seconds(3_600)) }
    private var hours = 0

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    func run() async throws {
        while true {
            try await context.clock.sleep(for: .seconds(3_600))
            hours += 1
        }
    }

    distributed func counted() -> Int { hours }

    distributed func ring(after seconds: Int) throws {
        let (clock, log, start) = (context.clock, try context.dependency(Logbook.self), context.clock.now)
        Task {
            try await clock.sleep(for: .seconds(seconds))
            await Task.yield()
            log.add("\(start.duration(to: clock.now).components.seconds)")
        }
    }

    func prepareHandoverState() -> Int { hours }
    func alterHandoverState(_ received: Int) { hours = received }
}

@Suite("HubClock", .live)
struct HubClockTests {
    @Test("a loop runs once for each hour that passes, and what it changed survives a crash")
    func loop() async throws {
        try await withTestCluster(nodes: 3) {
            $0.processes = [Tower.self]
            $0.redundancy = .replicated(2)
        } body: { cluster in
            let tower = try await cluster.hub.start(Tower.self, id: "t")
            try await cluster.advance(by: .seconds(86_400))
            try await cluster.crash(cluster.host(of: "t"))
            #expect(try await tower.counted() == 24)
            try await cluster.advance(by: .seconds(3_600))
            #expect(try await tower.counted() == 25)
        }
    }

    @Test("tasks that calls and casts began wake in order and at their instants, but not after their node crashed")
    func tasks() async throws {
        let log = Logbook()
        try await withTestCluster(nodes: 1) {
            $0.processes = [Tower.self]
            $0.dependencies[Logbook.self] = log
        } body: { cluster in
            let tower = try await cluster.hub.start(Tower.self, id: "t")
            for seconds in [30, 10, 100] { try await tower.ring(after: seconds) }
            try await tower.cast { try await $0.ring(after: 20) }
            try await cluster.advance(by: .seconds(30))
            #expect(log.take() == ["10", "20", "30"])
            try await cluster.crash("a")
            try await cluster.advance(by: .seconds(100))
            #expect(log.lines.isEmpty)
        }
    }

    @Test("a process sleeps exactly its idle time after its last call")
    func idle() async throws {
        let log = Logbook()
        try await withTestCluster(nodes: 2, store: .perNode) {
            $0.processes = [Notebook.self]
            $0.dependencies[Logbook.self] = log
        } body: { cluster in
            let notebook = try cluster.hub.process("n", as: Notebook.self, orStart: .init(), idle: .seconds(600))
            for _ in 1...2 {
                try await notebook.write("x")
                try await cluster.advance(by: .seconds(599))
            }
            #expect(log.lines.isEmpty)
            try await cluster.advance(by: .seconds(1))
            #expect(log.lines == ["n ended: idle"])
            #expect(try await notebook.read() == ["x", "x"])
        }
    }

    @Test("outside a test cluster it is the wall clock, and a sleep of any length can be cancelled")
    func wall() async throws {
        let clock = Node(name: "a").actorSystem.clock
        let end = clock.now.advanced(by: .milliseconds(5))
        try await clock.sleep(until: end)
        #expect(clock.now >= end && end.since1970 > .seconds(1_700_000_000))
        let sleeper = Task { try await clock.sleep(for: .seconds(Int64.max)) }
        try await clock.sleep(for: .milliseconds(1))
        sleeper.cancel()
        await #expect(throws: CancellationError.self) { try await sleeper.value }
    }
}
