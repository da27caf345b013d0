// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// A queued call, to be notified when it is admitted or refused.
enum Waiter: Sendable {
    /// A caller on this node, whose own task runs the turn.
    case local(UnsafeContinuation<TurnAnswer, Never>)
    /// A call from the wire, which gets a task.
    case wire(WireCall)
    /// A cast of this node, which gets a task too.
    case cast(LocalCast)
    /// The timers that run before a call.
    case timers(DueTimers)
}

/// What a waiting local caller is told: to run its turn, or why it cannot.
enum TurnAnswer: Sendable {
    case run
    case refused(Refusal)
    case failed(HubError)
}

// The mailbox operations of an instance. Each operation takes the instance's lock once and briefly, and bypasses its
// effect queue.
extension Instance {
    struct Finished {
        /// What the mailbox starts or answers next, if anything.
        let next: Ended?
        let epoch: Epoch
        let addedReplyBytes: Int
        let takesSnapshot: Bool
        /// The instance was waiting for the turn to end, as for a snapshot or a move.
        let isPaused: Bool
    }

    /// The fast path for a local call. If the call cannot run immediately, queue it with `arrive`.
    func admit(_ turn: TurnID, chain: [TurnID] = []) -> LocalAdmission {
        state.withLock { $0.life.mailbox.admitLocal(turn: turn, chain: chain) }
    }

    /// Starts a turn that no caller has asked for, even if the process is about to stop. It does not wait.
    func admitOwn(_ turn: TurnID) -> Bool { state.withLock { $0.life.mailbox.admitOwn(turn: turn) } }

    /// What must run before a call that arrives now. A standby fires no timers.
    @inline(__always)
    var dueTimers: DueTimers? {
        guard let systemState = info.systemState, role == .active || !owner.hub.isOfCopies else { return nil }
        return systemState.state.withLock { $0.scheduler.dueTimers(at: owner.systemStates?.wall ?? .min) }
    }

    /// Starts or queues a turn for due timers. See ``Mailbox/admit(_:for:continues:)``.
    func admit(_ turn: TurnID, for due: DueTimers, continues: Bool = false) {
        let admission = state.withLock { state in
            let admission = state.life.mailbox.admit(turn, for: due, continues: continues)
            if admission == .wait { state.waiters[turn] = .timers(due) }
            return admission
        }
        if admission == .run { owner.systemStates?.fire(due, as: turn, in: self) }
    }

    /// Submits a call to the mailbox, and keeps `waiter` if the call has to wait.
    func arrive(
        _ turn: TurnID, from source: CallSource, chain: [TurnID], priority: CallPriority, waiter: Waiter,
        at now: Instant
    ) -> (admission: Admission, epoch: Epoch) {
        let (admission, epoch, isPassivating) = state.withLock { state in
            let admission = state.life.mailbox.arrive(turn, from: source, chain: chain, priority: priority, at: now)
            switch admission {
            case .waiting, .joined: state.waiters[turn] = waiter
            case .run, .answer, .redirectHere, .refuse: break
            }
            return (admission, state.life.mailbox.epoch, state.life.isPassivating)
        }
        if isPassivating, admission == .waiting { post(.idled) }
        return (admission, epoch)
    }

    /// Ends a turn in the mailbox, and caches its reply for resends.
    ///
    /// - Parameter method: tells whether the turn has only read. Without one, it counts as a change.
    @inline(__always)
    func finish(_ turn: TurnID, method: MethodPlan?, isAwaited: Bool, call: WireCall?, reply: StoredReply?) -> Finished
    {
        let needsSnapshot = isAwaited && copies?.needsSnapshot(after: method) == true && !kind.isConcurrent
        return state.withLock { state in
            if !state.turns.isEmpty { state.turns[turn] = nil }
            let before = call == nil ? 0 : state.life.mailbox.replyBytes
            let (next, takes) = state.life.endTurn(turn, reply: reply, needsSnapshot: needsSnapshot)
            if let copies {
                copies.turnEnded(state.life.mailbox.version, of: method)
                if let call, call.oldestOpen > 0 {
                    // The caller will not resend its requests below `oldestOpen`.
                    state.life.mailbox.settle(below: call.oldestOpen, of: call.request.caller)
                }
            }
            return Finished(
                next: next, epoch: state.life.mailbox.epoch,
                addedReplyBytes: call == nil ? 0 : state.life.mailbox.replyBytes - before,
                takesSnapshot: takes, isPaused: next != nil && state.life.isPaused)
        }
    }

    func takeWaiter(of turn: TurnID) -> Waiter? { state.withLock { $0.waiters.removeValue(forKey: turn) } }

    func withdraw(_ turn: TurnID, of request: RequestID?) -> Withdrawn {
        state.withLock { $0.life.mailbox.withdraw(turn, of: request) }
    }

    func probe(_ turn: TurnID, of request: RequestID?, from caller: TurnID, stalling stalled: Set<TurnID>) -> Probed {
        state.withLock { $0.life.mailbox.probe(turn, of: request, from: caller, stalling: stalled) }
    }

    func pass(_ probe: CycleProbe, at turn: TurnID, of request: RequestID?) -> CycleProbe.Step {
        state.withLock { $0.life.mailbox.pass(probe, at: turn, of: request) }
    }

    /// Drops a cached reply but remembers that its request was executed. Returns the bytes freed.
    func dropReply(to request: RequestID) -> Int { state.withLock { $0.life.mailbox.dropReply(to: request) } }

    /// Forgets a request and its cached reply. Returns the bytes freed.
    func forget(_ request: RequestID) -> Int {
        state.withLock { state in
            let before = state.life.mailbox.replyBytes
            _ = state.life.mailbox.forget(request)
            return before - state.life.mailbox.replyBytes
        }
    }

    /// Whether a turn that runs in this instance waits for the calls of this chain.
    func runs(anyOf chain: [TurnID]) -> Bool { !chain.isEmpty && readMailbox { $0.awaits(chain) } }

    /// Registers a turn's task for cancellation, before the turn starts. Cancels the task if the turn already is.
    func own(_ task: any TurnTask, as turn: TurnID) {
        if state.withLock({ $0.turns.updateValue(task, forKey: turn) != nil }) { task.cancel() }
    }

    /// Cancels a turn, even if its task is still being created. A turn in its caller's task is not cancelled.
    func cancel(_ turn: TurnID) {
        state.withLock { state -> (any TurnTask)? in
            if let task = state.turns[turn] { return task }
            if state.life.mailbox.runs(turn) { state.turns[turn] = .some(nil) }
            return nil
        }?.cancel()
    }

    var turnTasks: [TurnID: any TurnTask] { state.withLock { $0.turns.compactMapValues { $0 } } }

    var turnsInCallerTasks: [TurnID] {
        state.withLock { state in state.life.mailbox.runningTurns.filter { state.turns[$0, default: nil] == nil } }
    }
}
