// SPDX-License-Identifier: Apache-2.0

import HubCore
import Synchronization
import TestSupport
import Testing

@testable import HubTransport
@testable import ProcessHub

/// What a node does with calls while it does not know whether it is still a member.
@Suite("CallPause", .live)
struct CallPauseTests {
    /// Holds a node's turns, and keeps its machine from saying otherwise.
    private func hold(_ node: Node) {
        node.membership.withLock { $0 }?.end()
        node.calls.server.pauseTurns()
    }

    @Test("remote calls are held in order and resume when the node serves again")
    func fromTheWire() async throws {
        try await Pair.run { pair in
            try await pair.placeFar(Bench.self, id: "c", .init())
            let bench = try pair.near.process("c", as: Bench.self)
            _ = try await bench.increment(by: 1)
            hold(pair.far.node)
            let calls = Task {
                try await withThrowingTaskGroup(of: Int.self) { group in
                    for _ in 0..<10 { group.addTask { try await bench.increment(by: 1) } }
                    return try await group.reduce(into: []) { $0.append($1) }.sorted()
                }
            }
            try await eventually { pair.far.node.calls.server.pause.heldCount == 10 }
            #expect(pair.far.node.calls.server.pause.isOn)
            pair.far.node.calls.server.serve()
            #expect(try await calls.value == Array(2...11))
            #expect(try await bench.increment(by: 1) == 12)
        }
    }

    @Test("a held call is never executed if its connection closes", .needs(.fullRun))
    func connectionLost() async throws {
        try await Pair.run { pair in
            try await pair.placeFar(Bench.self, id: "c", .init())
            let bench = try pair.near.process("c", as: Bench.self)
            _ = try await bench.increment(by: 1)
            hold(pair.far.node)
            let call = Task { await failure { try await bench.increment(by: 1) } }
            try await eventually { pair.far.node.calls.server.pause.heldCount == 1 }
            pair.far.node.calls.switchboard?.connection(to: pair.near.node.name)?.close(.silent)
            #expect(await call.value?.outcome == .unknown)
            try await eventually { pair.far.node.calls.server.pause.heldCount == 0 }
            pair.far.node.calls.server.serve()
            #expect(try await bench.value == 1)
        }
    }

    @Test("held calls can time out or be cancelled, and are then not executed")
    func ends() async throws {
        try await Pair.run { pair in
            try await pair.placeFar(Bench.self, id: "c", .init())
            try await pair.placeNear(Bench.self, id: "n", .init())
            let (far, near) = (
                try pair.near.process("c", as: Bench.self), try pair.near.process("n", as: Bench.self)
            )
            _ = try await far.value
            hold(pair.far.node)
            hold(pair.near.node)
            var doubtful = 0
            for bench in [far, near] {
                let late = await failure {
                    try await withCallDeadline(.milliseconds(50)) { try await bench.increment(by: 1) }
                }
                #expect(late?.code == .deadlineExceeded)
                // On another node the caller may be told too late to know.
                #expect(late?.outcome == .notExecuted || (bench == far && late?.outcome == .unknown))
                let call = Task { await failure { try await bench.increment(by: 1) } }
                call.cancel()
                let cancelled = await call.value
                #expect(cancelled?.code == .cancelled)
                doubtful += [late, cancelled].count { $0?.outcome == .unknown }
            }
            try await eventually { pair.far.node.calls.server.pause.heldCount == 0 }
            pair.far.node.calls.server.serve()
            pair.near.node.calls.server.serve()
            #expect(try await far.value <= doubtful)
            #expect(try await near.value == 0)
        }
    }

    @Test("calls and casts of the node itself wait too, in the order of their task")
    func local() async throws {
        let node = testNode("a")
        let hub = try Hub("h", on: node) { $0.processes = [Bench.self] }
        try await running(node) {
            _ = try await hub.place(Bench.self, id: "c", .init())
            let bench = try hub.process("c", as: Bench.self)
            hold(node)
            let task = Task {
                try await bench.cast { try await $0.increment(by: 10) }
                return try await bench.increment(by: 1)
            }
            let visit = Task { try await bench.withLocal { $0.local() } }
            try await eventually { node.calls.server.pause.heldCount == 2 }
            node.calls.server.serve()
            #expect(try await task.value == 11)
            #expect(try await visit.value != nil)
        }
    }

    @Test("during a hold, calls queued in a mailbox do not start and running calls continue")
    func queued() async throws {
        try await Pair.run(near: [Subject.self], far: [Subject.self]) { pair in
            let script = Subject.Script(turn: Latch())
            pair.near.learn("s", kind: Subject.kind, at: try await pair.far.place("s", script))
            let subject = try pair.near.process("s", as: Subject.self)
            let first = Task { try await subject.hold() }
            try await eventually { script.journal.entries.contains("turn") }
            let second = Task { try await subject.hold() }
            let id = ProcessID(hub: "h", child: "s")
            try await eventually {
                pair.far.node.calls.table.instance(id)?.readMailbox { $0.waitingCount } == 1
            }
            hold(pair.far.node)
            script.turn.open()
            #expect(try await first.value == 8)
            try await eventually { pair.far.node.calls.server.pause.heldCount == 1 }
            #expect(script.journal.entries.filter { $0 == "turn" }.count == 1)
            pair.far.node.calls.server.serve()
            #expect(try await second.value == 8)
        }
    }

    @Test("S16: calls beyond the hold limit are refused as not executed", .needs(.fullRun))
    func bounded() async throws {
        let node = testNode("a")
        let hub = try Hub("h", on: node) { $0.processes = [Bench.self] }
        try await running(node) {
            _ = try await hub.place(Bench.self, id: "c", .init())
            let bench = try hub.process("c", as: Bench.self)
            hold(node)
            let errors = Journal()
            let calls = Task {
                await withDiscardingTaskGroup { group in
                    for _ in 0..<Limits.heldCalls + 5 {
                        group.addTask {
                            let error = await failure {
                                try await withCallDeadline(.seconds(120)) { try await bench.nothing() }
                            }
                            if let error { errors.note("\(error.code) \(error.outcome)") }
                        }
                    }
                }
            }
            // All are there before any goes on.
            try await eventually { errors.entries.count == 5 }
            #expect(node.calls.server.pause.heldCount == Limits.heldCalls)
            node.calls.server.serve()
            await calls.value
            #expect(errors.entries == Array(repeating: "overloaded notExecuted", count: 5))
        }
    }

    @Test("a hold starts automatically after a long stall and lasts until the node has checked its membership")
    func presumed() {
        // Any silence is too long.
        let pause = CallPause(timeout: .nanoseconds(-1))
        #expect(!pause.isOn, "nobody listens yet")
        #expect(!pause.pulse())
        #expect(pause.isOn)
        #expect(pause.hasBegun)
        #expect(pause.pulse(), "the node has looked and found nothing wrong")
        #expect(pause.release() == nil)
        #expect(!pause.hasBegun)
        #expect(pause.isOn, "and silence again")
        pause.begin()
        #expect(!pause.pulse(), "the node has looked and does not know whether it is a member")
        #expect(pause.release() == nil)
        pause.rest()
        #expect(!pause.isOn)
    }

    @Test("a node with regular ticks holds no calls, and calls after a stall wait")
    func afterSilence() async throws {
        try await Pair.run { pair in
            try await pair.placeFar(Bench.self, id: "c", .init())
            let bench = try pair.near.process("c", as: Bench.self)
            #expect(try await bench.increment(by: 1) == 1)
            let pause = pair.far.node.calls.server.pause
            // As after a stop: what the node heard last is long ago, and its next poll is still to come.
            pause.forgetPulse()
            #expect(pause.isOn)
            #expect(try await bench.increment(by: 1) == 2)
            try await eventually(within: 60) { !pause.isOn }
        }
    }
}
