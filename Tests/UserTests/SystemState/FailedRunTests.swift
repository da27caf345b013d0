// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import Synchronization
import TestSupport
import Testing

@Suite("A run() that throws or is slow to end", .live)
struct FailedRunTests {
    struct Broken: Error {}

    /// What a test tells its processes, and hears from them.
    final class Line: Sendable {
        /// Each element makes one `run()` add that much and throw.
        let blows = Mutex<[Int]>([])
        let runs = Atomic(0)
        let isCancelled = Atomic(false)
        /// While it is set, `run()` does not end when it is cancelled, and the method `hold` does not return.
        let holds = Atomic(false)
        let isInCall = Atomic(false)

        func run(_ add: (Int) -> Void, isolation: isolated (any Actor)? = #isolation) async throws {
            runs.add(1, ordering: .relaxed)
            while !Task.isCancelled {
                if let amount = blows.withLock({ $0.popLast() }) {
                    add(amount)
                    throw Broken()
                }
                try? await Task.sleep(for: .milliseconds(5))
            }
            isCancelled.store(true, ordering: .relaxed)
            try await Task { try await eventually { !self.holds.load(ordering: .relaxed) } }.value
        }
    }

    distributed actor Station: Replicated {
        static var replication: CopyPace { .every(.seconds(60)) }
        private var total = 0
        private var line: Line { get throws { try context.dependency(Line.self) } }
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        distributed func add(_ amount: Int) -> Int {
            total += amount
            return total
        }

        distributed func hold() async throws {
            let line = try line
            line.isInCall.store(true, ordering: .relaxed)
            try await eventually { !line.holds.load(ordering: .relaxed) }
            try Task.checkCancellation()
            total += 1
        }

        distributed func plan() async throws {
            try await schedule("later", after: .seconds(3_600)) { try await $0.add(100) }
            try await send(to: context.hub.process("other", as: Station.self)) { try await $0.add(7) }
        }

        func run() async throws { if id.child == "s" { try await line.run { total += $0 } } }
        /// -1 cannot be taken, and -2 cannot be applied.
        func prepareHandoverState() throws -> Int { if total == -1 { throw Broken() } else { total } }
        func alterHandoverState(_ received: Int) throws {
            if received == -2 { throw Broken() } else { total = received }
        }
    }

    distributed actor Wary: Handover {
        static var keepsStateAfterFailure: Bool { false }
        distributed var value: Int { total }
        private var total = 0
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        func run() async throws { try await context.dependency(Line.self).run { total += $0 } }
        func prepareHandoverState() -> Int { total }
        func alterHandoverState(_ received: Int) { total = received }
    }

    enum Setup: CaseIterable { case memory, replicas, store }

    private let line = Line()

    private func withStation(
        _ setup: Setup = .memory, _ body: (TestCluster, Station) async throws -> Void
    ) async throws {
        try await withTestCluster(nodes: 3, store: setup == .store ? .shared : .none) { [line] in
            $0.processes = setup == .memory ? [Station.self, Wary.self] : [Station.self]
            $0.dependencies[Line.self] = line
            ($0.restarts.shortestWait, $0.restarts.longestWait) = (.seconds(86_400), .seconds(86_400))
            if setup == .replicas { $0.redundancy = .replicated(2) }
        } body: { cluster in
            try await body(cluster, cluster.hub.start(Station.self, id: "s"))
        }
    }

    /// Makes `run()` throw twice, so that the process waits for a day.
    private func pause(_ cluster: TestCluster, adding amount: Int) async throws {
        line.blows.withLock { $0 = [amount, 0] }
        try await eventually { cluster.hub.knownChild("s")?.failures == 2 }
    }

    private func fail(adding amount: Int) async throws {
        try await eventually { line.runs.load(ordering: .relaxed) > 0 }
        line.blows.withLock { $0 = [amount] }
        try await eventually { line.blows.withLock { $0.isEmpty } }
    }

    @Test("a running call is answered, and the next instance has all changes", arguments: Setup.allCases)
    func keeps(setup: Setup) async throws {
        try await withStation(setup) { cluster, station in
            line.holds.store(true, ordering: .relaxed)
            async let held: Void = station.hold()
            try await eventually { line.isInCall.load(ordering: .relaxed) }
            try await fail(adding: 10)
            line.holds.store(false, ordering: .relaxed)
            try await held
            try await eventually { line.runs.load(ordering: .relaxed) == 2 }
            #expect(try await station.add(0) == 11)
        }
    }

    @Test("a process that waits for its restart keeps its state when its node leaves", arguments: Setup.allCases)
    func leaves(setup: Setup) async throws {
        try await withStation(setup) { cluster, station in
            let host = try cluster.host(of: "s")
            try await pause(cluster, adding: 10)
            if setup == .store { try await cluster.restartAll() } else { try await cluster.leave(host) }
            try await cluster.hub.restart("s")
            #expect(try await cluster.hub.process("s", as: Station.self).add(0) == 10)
        }
    }

    @Test(
        "timers and keys survive a failure without a store, and a stop in the pause loses no send",
        arguments: [false, true])
    func systemState(stops: Bool) async throws {
        try await withStation { cluster, station in
            _ = try await withIdempotencyKey("k") { try await station.add(1) }
            try await station.plan()
            try await pause(cluster, adding: 0)
            if stops { try await cluster.hub.stop("s") } else { try await cluster.hub.restart("s") }
            let other = try await cluster.hub.start(Station.self, id: "other")
            try await eventually {
                try? await cluster.advance(by: .seconds(5))
                return try await other.add(0) > 0
            }
            try await cluster.advance(by: .seconds(3_600))
            #expect(try await other.add(0) == 7)
            if stops { return }
            #expect(try await withIdempotencyKey("k") { try await station.add(1) } == 1)
            #expect(try await station.add(0) == 101)
        }
    }

    @Test(
        "the last saved state replaces one that cannot be taken or applied", .needs(.fullRun),
        arguments: Setup.allCases, [-1, -2])
    func damaged(setup: Setup, total: Int) async throws {
        try await withStation(setup) { cluster, station in
            _ = try await station.add(5)
            try await cluster.hub.restart("s")
            try await eventually { line.runs.load(ordering: .relaxed) == 2 }
            line.blows.withLock { $0 = [total - 5] }
            try await eventually { line.runs.load(ordering: .relaxed) == 3 }
            #expect(try await station.add(0) == (setup == .memory ? 0 : 5))
        }
    }

    @Test(
        "a restart keeps the state, and a fresh one only what is saved", .needs(.fullRun), arguments: Setup.allCases,
        [false, true])
    func fresh(setup: Setup, isPaused: Bool) async throws {
        try await withStation(setup) { cluster, station in
            try await cluster.hub.move("s", to: cluster.host(of: "s") == "a" ? "b" : "a")
            _ = try await station.add(5)
            try await cluster.hub.restart("s")
            #expect(try await station.add(0) == 5)
            if isPaused { try await pause(cluster, adding: 10) }
            try await cluster.hub.restart("s", fresh: true)
            #expect(try await station.add(0) == (setup == .memory ? 0 : 5))
        }
    }

    @Test("a kind can start without the state of a failed instance")
    func optsOut() async throws {
        try await withStation { cluster, _ in
            try await cluster.hub.stop("s")
            line.runs.store(0, ordering: .relaxed)
            let wary = try await cluster.hub.start(Wary.self, id: "w")
            try await fail(adding: 10)
            try await eventually { line.runs.load(ordering: .relaxed) == 2 }
            #expect(try await wary.value == 0)
        }
    }

    @Test("calls are served while a move waits for run(), and the move goes on when that has ended")
    func slowRun() async throws {
        try await withStation { cluster, station in
            try await eventually { line.runs.load(ordering: .relaxed) == 1 }
            line.holds.store(true, ordering: .relaxed)
            let target: NodeName = try cluster.host(of: "s") == "a" ? "b" : "a"
            async let move: Void = cluster.hub.move("s", to: target, deadline: .seconds(60))
            try await eventually { line.isCancelled.load(ordering: .relaxed) }
            #expect(try await station.add(1) == 1)
            line.holds.store(false, ordering: .relaxed)
            try await move
            #expect(try await station.add(1) == 2)
        }
    }
}
