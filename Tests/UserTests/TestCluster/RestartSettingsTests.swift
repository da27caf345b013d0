// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import Synchronization
import TestSupport
import Testing

/// What a ``Dialer`` connects to.
private final class Line: Sendable {
    struct Dead: Error {}

    /// How long each try lasts before it fails; `nil` if the line works.
    let failsAfter = Mutex<Duration?>(nil)
    let tries = Atomic(0)
    let hooks = Logbook()

    var count: Int { tries.load(ordering: .relaxed) }
}

/// Its waits are so long that only the test's clock ends them.
private distributed actor Dialer: Handover {
    static func configure(restarts: inout RestartSettings) {
        restarts.shortestWait = .seconds(1_000)
        restarts.giveUpAfter = 4
    }

    private var total = 0

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func add(_ amount: Int) -> Int {
        total += amount
        return total
    }

    distributed func pass(_ amount: Int, to other: ChildID) async throws {
        try await send(to: try context.hub.process(other, as: Dialer.self)) { try await $0.add(amount) }
    }

    func run() async throws {
        let line = try context.dependency(Line.self)
        guard context.id.child == "d" else { return }
        line.tries.add(1, ordering: .relaxed)
        guard let time = line.failsAfter.withLock({ $0 }) else { return }
        try await context.clock.sleep(for: time)
        throw Line.Dead()
    }

    func prepareHandoverState() -> Int { total }
    func alterHandoverState(_ received: Int) { total = received }
}

@Suite("Restart settings", .live)
struct RestartSettingsTests {
    private static let day = Duration.seconds(86_400)

    /// Runs `body` once the dialer "d", which has counted to 7, has begun its second try. That and all later ones fail.
    private func withDialer(
        failingAfter time: Duration = .zero, window: Duration = day, _ body: (TestCluster, Line) async throws -> Void
    ) async throws {
        let line = Line()
        try await withTestCluster(nodes: 2, store: .shared) {
            $0.processes = [Dialer.self]
            $0.dependencies[Line.self] = line
            $0.restarts.longestWait = .seconds(1_000)
            $0.restarts.window = window
            $0.hooks = [.on(.childGaveUp, id: "note") { line.hooks.add("\($0.child) \($0.failures)") }]
        } body: { cluster in
            _ = try await cluster.hub.start(Dialer.self, id: "d").add(7)
            try await eventually { line.count == 1 }
            line.failsAfter.withLock { $0 = time }
            try await cluster.hub.restart("d")
            try await body(cluster, line)
        }
    }

    private func add(_ amount: Int = 0, through hub: Hub) async throws -> Int {
        try await hub.process("d", as: Dialer.self).add(amount)
    }

    private func giveUp(_ cluster: TestCluster) async throws {
        try await eventually { cluster.hub.knownChild("d")?.failures == 2 }
        try await eventually {
            try await cluster.advance(by: .seconds(2_000))
            return try cluster.nodes.allSatisfy { try cluster.hub(on: $0).knownChild("d")?.hasGivenUp == true }
        }
    }

    @Test("a call or cast that a backoff would outlast fails at once and names the failure, and a send waits")
    func backoff() async throws {
        try await withDialer { cluster, line in
            for hub in try cluster.nodes.map(cluster.hub(on:)) {
                try await eventually { hub.knownChild("d")?.failures == 2 }
                let dialer = try hub.process("d", as: Dialer.self)
                for error in [
                    await hubError { try await dialer.add(1) },
                    await hubError { try await dialer.cast { try await $0.add(1) } },
                ] {
                    #expect(error?.code == .backingOff && error?.outcome == .notExecuted)
                    #expect(error?.message.contains("Dead") == true)
                }
            }
            try await cluster.hub.start(Dialer.self, id: "sender").pass(10, to: "d")
            line.failsAfter.withLock { $0 = nil }
            try await cluster.hub.restart("d")
            try await eventually { try await add(through: cluster.hub) == 17 }
        }
    }

    @Test("a backoff ends by the test's clock, and a call waits for a try that comes before its deadline")
    func clock() async throws {
        try await withDialer { cluster, line in
            try await eventually { cluster.hub.knownChild("d")?.failures == 2 }
            line.failsAfter.withLock { $0 = nil }
            try await cluster.advance(by: .seconds(200))
            #expect(line.count == 3)
            async let total = withCallDeadline(.seconds(900)) { try await add(through: cluster.hub) }
            try await cluster.advance(by: .seconds(800))
            #expect(try await total == 7)
        }
    }

    @Test("failures count within the window, however long each try has lived", arguments: [3_000, 86_400])
    func window(seconds: Int) async throws {
        try await withDialer(failingAfter: .seconds(1_100), window: .seconds(seconds)) { cluster, line in
            try await eventually {
                try await cluster.advance(by: .seconds(3_000))
                return line.count > 5 || cluster.hub.knownChild("d")?.hasGivenUp == true
            }
            #expect((line.count == 5) == (seconds > 3_000))
        }
    }

    @Test("a process that has given up keeps its state, stays down when nodes join, and is revived by a restart")
    func givingUp() async throws {
        try await withDialer { cluster, line in
            try await giveUp(cluster)
            try await eventually { line.hooks.lines == ["d 4"] }
            line.failsAfter.withLock { $0 = nil }
            let newest = try cluster.hub(on: try await cluster.addNode(traits: NodeTraits(weight: 1_000)))
            let kept = await hubError { try await newest.start(Dialer.self, id: "d", options: .init(existing: .keep)) }
            #expect(kept?.code == .gaveUp && kept?.outcome == .notExecuted && kept?.message.contains("restart") == true)
            try await cluster.advance(by: Self.day)
            let error = await hubError { try await add(through: newest) }
            #expect(error?.code == .gaveUp && error?.outcome == .notExecuted && line.count == 5)
            #expect(error?.message.contains(#/4 times.*Dead.*hub.restart/#) == true)
            try await newest.restart("d")
            #expect(try await add(through: newest) == 7)
            #expect(newest.knownChild("d")?.hasGivenUp == false)
        }
    }

    @Test("a process that has given up starts with its state when its node goes", arguments: [false, true])
    func losingItsNode(crashes: Bool) async throws {
        try await withDialer { cluster, line in
            try await giveUp(cluster)
            let error = await hubError { try await add(through: cluster.hub) }
            let host = try #require(cluster.nodes.first { error?.message.contains("times on \($0):") == true })
            line.failsAfter.withLock { $0 = nil }
            if crashes { try await cluster.crash(host) } else { try await cluster.leave(host) }
            try await eventually { cluster.hub.knownChild("d")?.host != nil }
            #expect(try await add(through: cluster.hub) == 7)
        }
    }

    @Test("a process that has given up can be stopped")
    func stopping() async throws {
        try await withDialer { cluster, line in
            try await giveUp(cluster)
            try await cluster.addNode(traits: NodeTraits(weight: 1_000))
            try await cluster.hub.stop("d")
            line.failsAfter.withLock { $0 = nil }
            #expect(try await cluster.hub.start(Dialer.self, id: "d").add(0) == 0)
        }
    }

    @Test("a limit that the waits put out of reach is refused, with its kind and the remedy")
    func unreachable() async {
        let error = await hubError { try await withDialer(window: .seconds(60)) { _, _ in } }
        #expect(error?.code == .invalidConfiguration)
        #expect(error?.message.contains(#/giveUpAfter is never reached.*restarts.window.*Dialer/#) == true)
    }
}
