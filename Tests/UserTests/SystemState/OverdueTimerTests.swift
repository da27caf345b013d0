// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import Synchronization
import TestSupport
import Testing

/// Counts those who use it at once, and keeps them until it is opened.
final class Turnstile: Sendable {
    let state = Mutex((inside: 0, most: 0, left: 0, isOpen: false))

    func pass() async throws {
        state.withLock {
            $0.inside += 1
            $0.most = max($0.most, $0.inside)
        }
        while !state.withLock({ $0.isOpen }) { try await Task.sleep(for: .milliseconds(2)) }
        state.withLock { ($0.inside, $0.left) = ($0.inside - 1, $0.left + 1) }
    }
}

distributed actor Latecomer: Entity {
    var state = 0

    distributed var passes: Int { state }
    distributed func queue() async throws {
        try await schedule("pass", at: context.clock.now.advanced(by: .seconds(-60))) { try await $0.pass() }
    }
    distributed func pass() async throws {
        try await context.dependency(Turnstile.self).pass()
        state += 1
    }

    /// Sets an overdue timer for each digit, the first one earliest.
    distributed func queue(_ digits: [Int]) async throws {
        for (place, digit) in digits.enumerated() {
            let time = context.clock.now.advanced(by: .seconds(place - 30))
            try await schedule("\(digit)", at: time) { try await $0.append(digit) }
        }
    }
    /// 7 sets itself again, 8 fails, and 9 stops the entity.
    distributed func append(_ digit: Int) async throws {
        state = state * 10 + digit
        if digit == 7 { try await queue([7]) }
        if digit == 8 { throw CancellationError() }
        if digit == 9 { context.stop() }
    }
}

private distributed actor Gatekeeper: HubProcess {
    static var turns: Turns { .concurrent }
    private var isOpen = true
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func admits() -> Bool { isOpen }
    distributed func queue(blocking: Bool) async throws {
        try await schedule("close", at: context.clock.now.advanced(by: .seconds(-60))) { try await $0.close(blocking) }
    }
    distributed func close(_ blocks: Bool) async throws {
        if blocks { try await context.dependency(Turnstile.self).pass() }
        for _ in 0..<100 { await Task.yield() }
        isOpen = false
    }
}

@Suite("Overdue timers", .live)
struct OverdueTimerTests {
    @Test("they fire a few at a time")
    func pace() async throws {
        let turnstile = Turnstile()
        try await withTestCluster(nodes: 1) {
            ($0.processes, $0.overdueTimers) = ([Latecomer.self], 2)
            $0.dependencies[Turnstile.self] = turnstile
        } body: { cluster in
            for key in 1...8 {
                try await cluster.hub[Latecomer.self, "\(key)"].queue()
                try await eventually { turnstile.state.withLock { $0.inside } >= min(key, 2) }
            }
            turnstile.state.withLock { $0.isOpen = true }
            try await eventually { turnstile.state.withLock { $0.left } == 8 }
            #expect(turnstile.state.withLock { $0.most } == 2)
        }
    }

    @Test("those that wait for the backlog run before a call, in order and once each", arguments: [false, true])
    func beforeCalls(areRemote: Bool) async throws {
        let turnstile = Turnstile()
        var options = TestCluster.Options()
        options.callsAreRemote = areRemote
        try await withTestCluster(nodes: 1, store: .shared, options: options) {
            ($0.processes, $0.overdueTimers, $0.allowsTransactions) = ([Latecomer.self, Gatekeeper.self], 1, true)
            $0.dependencies[Turnstile.self] = turnstile
        } body: { cluster in
            let hub = cluster.hub
            defer { turnstile.state.withLock { $0.isOpen = true } }
            // These two take the only permits.
            try await hub[Latecomer.self, "first"].queue()
            try await hub.start(Gatekeeper.self, id: "first").queue(blocking: true)
            try await eventually { turnstile.state.withLock { $0.inside } == 2 }
            for (digits, expected) in [([3, 1, 2], 312), ([7, 1], 71), ([8, 1], 1), ([1, 9, 2], 0)] {
                try await hub[Latecomer.self, "\(expected)"].queue(digits)
                #expect(try await hub[Latecomer.self, "\(expected)"].passes == expected)
            }
            try await hub.stop("Latecomer:71")

            let (one, two) = (hub[Latecomer.self, "a"], hub[Latecomer.self, "b"])
            for entity in [one, two] { try await entity.queue([1]) }
            try await hub.transaction { for entity in [one, two] { try await entity.append(2) } }
            #expect(try await [one.passes, two.passes] == [12, 12])

            let gatekeeper = try await hub.start(Gatekeeper.self, id: "g")
            try await gatekeeper.queue(blocking: false)
            #expect(try await !gatekeeper.admits())
        }
    }
}
