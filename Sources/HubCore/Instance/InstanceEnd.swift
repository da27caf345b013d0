// SPDX-License-Identifier: Apache-2.0

/// Why and how an instance of a process ends, and what follows for its last state, its callers and its pending sends.
///
/// ``InstanceState`` makes this value when the end begins.
package struct InstanceEnd: Sendable {
    package enum Reason: Hashable, Sendable {
        case stopped, shutdown, superseded, idle, promoted
        case failed(String)
    }

    /// What happens to the messages that the process has queued and not delivered.
    package enum Sends: Sendable {
        /// The pending sends stay in the state, for the next instance to deliver.
        case stay
        /// They are delivered although the instance has ended.
        case goOn
        /// Another instance may have continued from the saved state, and may deliver them too. See
        /// ``Scheduler/orphanInDoubt(for:)``.
        case inDoubt
    }

    /// What becomes of the state, the waiting replies and the sends of an instance that has ended.
    package struct Remains: Sendable {
        package let state: DurabilityEvent.Ending
        /// The replies that still wait may leave: the copies have the last state, or a stop discards it.
        package let releasesReplies: Bool
        /// `nil` if the instance was a move's unopened target or a standby, and so never ran a timer or a send.
        package let systemState: (isStopped: Bool, sends: Sends)?
        package var sleeps = false
        package var hasPassivated = false
    }

    package var reason: Reason
    package var exit = ExitReason.stopped
    /// The answer to waiting calls. After `notHere` they wait for the next instance.
    package var refusal = Refusal.notHere
    /// `nil` unless the hub has ordered the end.
    package var order: StopOrder?
    /// Running turns get the shutdown time before they are cancelled.
    var isGentle = false
    /// The process restarts from its last state, which goes to the copies, or else to the hub.
    var keepsState = false
    /// The last state, if it goes to the hub.
    var kept: HandedState?
    var isLastStateCopied = false
    /// The instance was idle and saved. Its successor may run already, so it writes nothing more.
    var hasPassivated = false
    /// `nil` unless the instance saves its stop.
    var stop: SavedStop?

    /// The progress of saving a stop and handing over the pending messages: steps 2 and 3 in `StopMachine.swift`.
    struct SavedStop: Sendable {
        /// See ``StopOptions/leavesKeys``.
        var leavesKeys = false
        /// `false` if the process has no state to save the stop with.
        var hasState = true
        var isFinished = false
    }

    /// The instance has lost a conflict, and leaves its state for the survivor to merge.
    package var leavesState: Bool { order?.leavesState == true }
    /// The process moves without handing its state over directly, so the last state must reach the copies.
    var savesState: Bool { order?.savesState == true }
    package var savesStop: Bool { stop != nil }
    package var successor: Route? { if case .redirect(let route) = refusal { route } else { nil } }
    var isFailure: Bool { if case .failed = exit { true } else { false } }

    /// Whether a successor needs the last state from the copies.
    func copiesLastState(_ facts: InstanceFacts, isStopAsked: Bool) -> Bool {
        guard facts.copies != .none, !hasPassivated, refusal == .notHere || savesState || leavesState,
            !isFailure || keepsState, order?.dropsState != true
        else { return false }
        // A process that has asked to stop needs its last state copied only if replies or sends may depend on that
        // save. Its stop is not recorded yet.
        return !isStopAsked || facts.copies == .synchronous || facts.hasSystemState
    }

    /// Whether the hub keeps the last state for the next instance, because no copy does.
    func leavesStateToHub(_ facts: InstanceFacts) -> Bool { keepsState && facts.handsOver && facts.copies == .none }

    /// Decides what becomes of the instance's state, its waiting replies and its sends.
    func remains(_ facts: InstanceFacts, hasStarted: Bool, isHidden: Bool, isStopAsked: Bool) -> Remains {
        if let stop {
            return Remains(
                state: .other, releasesReplies: isLastStateCopied,
                systemState: (stop.isFinished, stop.isFinished ? .goOn : .stay))
        }
        // A stop without a scope erases every state of the process.
        let hasSuccessor = order?.hasSuccessor == true
        let isDiscarded = refusal == .stopped && order?.isScoped != true && !hasSuccessor
        let isStopped = hasStarted && (refusal == .stopped || isStopAsked)
        let isHandedOver = successor != nil && facts.handsOver && !savesState && !leavesState
        // A next instance will get the state, by a handover, from the hub or from the copies.
        let isKept = isHandedOver || kept != nil || (facts.copies != .none && !(isFailure && facts.isTemporary))
        // This node may have been replaced as the host, so another instance may have the same sends.
        let isInDoubt = refusal == .stopped && facts.copies != .none && (order?.mayBeReplaced == true || !facts.isOwned)
        let deliversSends = order?.isTakenOver != true && (isStopped || (hasStarted && !isKept))
        let sends: Sends = deliversSends ? (isInDoubt ? .inDoubt : .goOn) : .stay
        // A discarded state lets replies leave, unless they may acknowledge a send, which a crash could still lose.
        let isSafe = isDiscarded && !isInDoubt && !(facts.hasSystemState && facts.copies != .none)
        return Remains(
            state: isDiscarded ? .stopped : hasSuccessor ? .succeeded : .other,
            releasesReplies: isSafe || isLastStateCopied,
            systemState: isHidden || facts.isPassive ? nil : (isStopped, sends),
            sleeps: reason == .idle && isKept, hasPassivated: hasPassivated)
    }
}

extension InstanceEnd {
    init(_ order: StopOrder) {
        switch order.cause {
        case .stopped: self.init(reason: .stopped, refusal: .stopped)
        case .withAncestor: self.init(reason: .stopped)
        case .shutdown: self.init(reason: .shutdown)
        case .superseded(let route):
            self.init(reason: .superseded, refusal: route.map(Refusal.redirect) ?? .notHere, isGentle: true)
        }
        self.order = order
        keepsState = order.keepsState
        if order.savesStop { stop = SavedStop(leavesKeys: order.leavesKeys) }
    }

    init(finishing stop: SavedStop) {
        self = .asked
        self.stop = stop
    }

    /// The end of a process that has asked to stop.
    static let asked = InstanceEnd(reason: .stopped, exit: .normal, isGentle: true)
    static func failed(_ why: String) -> InstanceEnd { InstanceEnd(reason: .failed(why), exit: .failed(why)) }
}
