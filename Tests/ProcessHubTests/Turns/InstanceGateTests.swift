// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@testable import ProcessHub

/// What a move needs of an instance's gate; how it decides is tested in the core.
@Suite("InstanceGate")
struct InstanceGateTests {
    private let method: MethodPlan
    private let request = RequestID(caller: Incarnation(rawValue: 3), sequence: 1)
    private let elsewhere = Route(node: "elsewhere", epoch: Self.epoch(9))

    init() throws {
        method = try #require(try testNode("a").calls.kinds.register(Bench.self).methods["value()"])
    }

    private static func epoch(_ time: UInt64) -> Epoch {
        Epoch(Stamp(time: time, incarnation: Incarnation(rawValue: 1)))
    }

    private func turn(_ number: UInt64) -> TurnID { TurnID(incarnation: Incarnation(rawValue: 2), sequence: number) }

    /// Someone who waits and can be told from others.
    private func caller() -> LocalCast { LocalCast(method, Arguments(), until: .distantFuture) }

    private func arrive(_ number: UInt64, _ caller: LocalCast, at gate: inout InstanceGate) -> Admission {
        gate.arrive(
            turn(number), from: .local(hint: .none), chain: [], deadline: .distantFuture, waiter: .cast(caller),
            at: .zero)
    }

    private func isWaiter(_ waiter: Waiter?, _ caller: LocalCast) -> Bool {
        if case .cast(let waiting)? = waiter { waiting === caller } else { false }
    }

    @Test("a seal waits for the running turn; then the gate can be copied and waiting calls are redirected")
    func moves() {
        var gate = InstanceGate(epoch: Self.epoch(1), concurrent: false)
        let (first, second) = (caller(), caller())
        let isRunning = arrive(1, first, at: &gate) == .run
        let isSealed = gate.seal()
        let isWaiting = arrive(2, second, at: &gate) == .waiting
        let early = gate.redirect(to: elsewhere)
        #expect(isRunning && !isSealed && isWaiting && gate.copy() == nil && early == nil)
        let end = gate.finish(turn(1))
        #expect(end?.isSealed == true && end?.starts.isEmpty == true && gate.copy()?.version == 1)
        let redirected = gate.redirect(to: elsewhere)
        #expect(redirected?.count == 1 && isWaiter(redirected?.first, second))
        let later = arrive(3, first, at: &gate)
        #expect(later == .refuse(.redirect(elsewhere)) && gate.waitingCount == 0)
    }

    @Test("a sealed gate can reopen and run its waiting calls")
    func opens() {
        var gate = InstanceGate(epoch: Self.epoch(1), concurrent: false)
        let waiting = caller()
        let isSealed = gate.seal()
        let isWaiting = arrive(1, waiting, at: &gate) == .waiting
        let starts = gate.open()
        #expect(isSealed && isWaiting && starts.map(\.turn) == [turn(1)] && isWaiter(starts.first?.waiter, waiting))
        #expect(gate.runningTurns == [turn(1)])
    }

    @Test("a gate that begins with a copy lets calls wait until it opens, and executes nothing twice")
    func continues() throws {
        var old = InstanceGate(epoch: Self.epoch(1), concurrent: false)
        let reply = StoredReply(bytes: [7], isFailure: false)
        _ = old.arrive(
            turn(1), from: .wire(request, .first(hint: Self.epoch(1))), chain: [], deadline: .distantFuture,
            waiter: .cast(caller()), at: .zero)
        _ = old.finish(turn(1), reply: reply)
        var gate = InstanceGate(
            continuing: try #require(old.copy()), under: Self.epoch(2), as: .unbroken, concurrent: false)
        let isWaiting = arrive(2, caller(), at: &gate) == .waiting
        let again = gate.arrive(
            turn(3), from: .wire(request, .again(first: Self.epoch(1), hint: Self.epoch(2))), chain: [],
            deadline: .distantFuture, waiter: .cast(caller()), at: .zero)
        #expect(isWaiting && again == .answer(reply))
        let starts = gate.open()
        _ = gate.finish(turn(2))
        #expect(starts.count == 1 && gate.epoch == Self.epoch(2) && gate.version == 2)
    }
}
