// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// An instance's gate and its queued callers.
struct InstanceGate: Sendable {
    private var gate: Gate
    private var waiters: [TurnID: Waiter] = [:]

    /// An admitted turn and its waiter.
    struct Start: Sendable {
        let turn: TurnID
        let waiter: Waiter
    }

    /// The actions to perform after a turn.
    struct FollowUp: Sendable {
        /// Retries of the same request, which get the same reply.
        var answers: [Waiter] = []
        /// The turns that begin now.
        var starts: [Start] = []
        /// This was the last turn that a seal waited for.
        var isSealed = false
        /// The gate was suspended while the turn ran.
        var wasInterrupted = false
    }

    /// Creates an open gate for a fresh activation.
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
    var isOpen: Bool { gate.isOpen }
    var isSuspended: Bool { gate.isSuspended }
    var runningCount: Int { gate.runningCount }
    /// In ascending order.
    var runningTurns: [TurnID] { gate.runningTurns }
    func runs(_ turn: TurnID) -> Bool { gate.runs(turn) }
    var replyBytes: Int { gate.replyBytes }
    func isInterrupted(_ turn: TurnID) -> Bool { gate.isInterrupted(turn) }

    /// The fast path for a local call. If the call cannot run immediately, queue it with `arrive`.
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

    /// Finishes a turn; returns `nil` if nothing was waiting for it.
    mutating func finish(_ turn: TurnID, reply: StoredReply? = nil) -> FollowUp? {
        guard let ended = gate.finish(turn, reply: reply) else { return nil }
        return FollowUp(
            answers: take(ended.answered), starts: take(ended.starts), isSealed: ended.isSealed,
            wasInterrupted: ended.wasInterrupted)
    }

    /// Removes a call whose caller gave up. Returns a running turn for cancellation if no other attempt waits for it.
    mutating func withdraw(_ turn: TurnID, of request: RequestID? = nil) -> (refused: [Waiter], cancelled: TurnID?) {
        let withdrawn = gate.withdraw(turn, of: request)
        return (take(withdrawn.refused), withdrawn.cancelled)
    }

    /// Switches to a higher epoch and starts a new state history.
    mutating func take(_ newer: Epoch) { gate.take(newer, as: .newLine) }

    /// Closes the gate permanently.
    mutating func stop() -> (refused: [Waiter], cancelled: [TurnID]) {
        let stopped = gate.stop()
        return (take(stopped.refused), stopped.cancelled)
    }

    /// - Returns: the bytes that were freed.
    mutating func dropReply(to request: RequestID) -> Int { gate.dropReply(to: request) }

    mutating func settle(below oldest: UInt64, of caller: Incarnation) { gate.settle(below: oldest, of: caller) }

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

// MARK: - Deadlocks among call-backs

extension InstanceGate {
    var hasWaitingCallBacks: Bool { gate.hasWaitingCallBacks }
    var blockingTurns: [TurnID] { gate.blockingTurns }
    var stalledTurns: [TurnID] { gate.stalledTurns }
    func awaits(_ chain: [TurnID]) -> Bool { gate.awaits(chain) }

    /// - Returns: the call, if it was deadlocked and begins now; otherwise the turns that it waits for.
    mutating func probe(
        _ turn: TurnID, of request: RequestID?, from caller: TurnID, stalling stalled: Set<TurnID>
    ) -> (starts: [Start], awaited: [TurnID]) {
        switch gate.probe(turn, of: request, from: caller, stalling: stalled) {
        case .waits(let turns): ([], turns)
        case .started(let turn): (take([turn]), [])
        }
    }
}

// MARK: - Cycles between call chains

extension InstanceGate {
    var awaitedTurn: TurnID? { gate.awaitedTurn }

    /// - Returns: the turn that the probe follows next, or the callers to fail because their call closes a cycle.
    mutating func pass(
        _ probe: CycleProbe, at turn: TurnID, of request: RequestID?
    ) -> (next: TurnID?, failed: [Waiter]) {
        switch gate.pass(probe, at: turn, of: request) {
        case .end: (nil, [])
        case .follow(let turn): (turn, [])
        case .fail(let turns): (nil, take(turns))
        }
    }
}

// MARK: - Moves

extension InstanceGate {
    /// Stops starting turns and queues new calls.
    ///
    /// - Returns: whether no turn is running. Otherwise a later ``finish(_:reply:)`` reports it.
    mutating func seal() -> Bool { gate.seal() }

    /// Lets turns begin: after an aborted move, or once an activation that began with a copy goes into service.
    ///
    /// - Returns: the turns that begin now.
    mutating func open() -> [Start] { take(gate.open()) }

    /// Like `open()`, but only lifts a seal. A suspended gate stays suspended.
    mutating func unseal() -> [Start] { take(gate.unseal()) }

    /// Stops starting turns and refuses new calls until ``open()``.
    ///
    /// - Returns: the queued callers, which must be refused.
    mutating func suspend() -> [Waiter] { take(gate.suspend()) }

    var isRetired: Bool { gate.isRetired }
    mutating func retire() -> [Waiter] { take(gate.retire()) }
    mutating func admitOwn(turn: TurnID) -> Bool { gate.admitOwn(turn: turn) }

    mutating func interrupt() { gate.interrupt() }

    /// Stops starting turns and redirects all calls to the process's new location.
    ///
    /// - Returns: the queued callers to redirect; `nil`, with no change, if a turn is running or the gate is open.
    mutating func redirect(to route: Route) -> [Waiter]? { gate.redirect(to: route).map { take($0) } }

    /// The gate state to include in a snapshot; `nil` while a turn runs.
    func copy() -> GateCopy? { gate.copy() }

    func copyOfFinishedTurns() -> GateCopy { gate.copyOfFinishedTurns() }
}
