// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// The gate of an instance and who waits at it.
struct InstanceGate: Sendable {
    private var gate: Gate
    private var waiters: [TurnID: Waiter] = [:]

    /// A turn that begins now, and who is told.
    struct Start: Sendable {
        let turn: TurnID
        let waiter: Waiter
    }

    /// What follows from the end of a turn.
    struct FollowUp: Sendable {
        /// Later sendings of the same request: each gets the reply too.
        var answers: [Waiter] = []
        /// The turns that begin now.
        var starts: [Start] = []
        /// This was the last turn that a seal waited for.
        var isSealed = false
    }

    /// The open gate of an activation that begins with its arguments alone.
    init(epoch: Epoch, concurrent: Bool) {
        gate = Gate(epoch: epoch, concurrent: concurrent)
    }

    /// The gate of an activation that begins with a copy; calls wait until ``open()``.
    init(continuing copy: GateCopy, under epoch: Epoch, as continuation: Continuation, concurrent: Bool) {
        gate = Gate(continuing: copy, under: epoch, as: continuation, concurrent: concurrent)
    }

    var epoch: Epoch { gate.epoch }
    /// Turns finished since the process was first activated.
    var version: UInt64 { gate.version }
    var waitingCount: Int { waiters.count }
    var runningCount: Int { gate.runningCount }
    /// In ascending order.
    var runningTurns: [TurnID] { gate.runningTurns }
    func runs(_ turn: TurnID) -> Bool { gate.runs(turn) }
    var replyBytes: Int { gate.replyBytes }

    /// The quick way for a call from this node: it runs at once, or is brought with `arrive`.
    mutating func admitLocal(turn: TurnID, chain: [TurnID]) -> LocalAdmission {
        gate.admitLocal(turn: turn, chain: chain, hint: .none)
    }

    /// A call that comes over a connection, or one from this node that has to wait.
    mutating func arrive(
        _ turn: TurnID, from source: CallSource, chain: [TurnID], deadline: Instant, waiter: Waiter, at now: Instant
    ) -> Admission {
        let admission = gate.arrive(turn, from: source, chain: chain, deadline: deadline, at: now)
        switch admission {
        case .waiting, .joined: waiters[turn] = waiter
        case .run, .answer, .redirectHere, .refuse: break
        }
        return admission
    }

    /// A turn ended. `nil` if nobody waits for that.
    mutating func finish(_ turn: TurnID, reply: StoredReply? = nil) -> FollowUp? {
        guard let ended = gate.finish(turn, reply: reply) else { return nil }
        return FollowUp(answers: take(ended.answered), starts: take(ended.starts), isSealed: ended.isSealed)
    }

    /// Whose caller no longer waits leaves; a turn that runs for nobody else is to be cancelled.
    mutating func withdraw(_ turn: TurnID, of request: RequestID? = nil) -> (refused: [Waiter], cancelled: TurnID?) {
        let withdrawn = gate.withdraw(turn, of: request)
        return (take(withdrawn.refused), withdrawn.cancelled)
    }

    /// Goes on under a higher epoch and begins a new line.
    mutating func take(_ newer: Epoch) { gate.take(newer, as: .newLine) }

    /// Nothing begins any more.
    mutating func stop() -> (refused: [Waiter], cancelled: [TurnID]) {
        let stopped = gate.stop()
        return (take(stopped.refused), stopped.cancelled)
    }

    /// - Returns: the bytes that were freed.
    mutating func dropReply(to request: RequestID) -> Int { gate.dropReply(to: request) }

    mutating func forget(_ request: RequestID) {
        _ = gate.forget(request)
    }

    private mutating func take(_ turns: [TurnID]) -> [Waiter] {
        turns.isEmpty ? [] : turns.compactMap { waiters.removeValue(forKey: $0) }
    }

    private mutating func take(_ turns: [Turn]) -> [Start] {
        turns.isEmpty
            ? []
            : turns.compactMap { turn in
                waiters.removeValue(forKey: turn.id).map { Start(turn: turn.id, waiter: $0) }
            }
    }
}

// MARK: - Moves

extension InstanceGate {
    /// Lets no more turns begin; what arrives waits.
    ///
    /// - Returns: whether no turn runs any more; if not, a ``finish(_:reply:)`` will say so.
    mutating func seal() -> Bool { gate.seal() }

    /// Lets turns begin: after an aborted move, or once an activation that began with a copy goes into service.
    ///
    /// - Returns: the turns that begin now.
    mutating func open() -> [Start] { take(gate.open()) }

    /// The same after a seal alone: what was suspended meanwhile stays so.
    mutating func unseal() -> [Start] { take(gate.unseal()) }

    /// Lets no more turns begin, and refuses whoever comes, until ``open()``.
    ///
    /// - Returns: who waits and is to be refused.
    mutating func suspend() -> [Waiter] { take(gate.suspend()) }

    /// The process goes on elsewhere: nothing begins here any more, and whoever comes is sent there.
    ///
    /// - Returns: who waits and is to be redirected; `nil` while a turn runs or the gate is open, and then nothing changed.
    mutating func redirect(to route: Route) -> [Waiter]? { gate.redirect(to: route).map { take($0) } }

    /// What a copy of the process's state must carry; `nil` while a turn runs.
    func copy() -> GateCopy? { gate.copy() }
}
