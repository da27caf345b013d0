// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// An instance's way to its hub's ``DurabilityMachine``.
protocol CopyKeeper: AnyObject, Sendable {
    /// - Returns: `nil` if the child needs no copies.
    func flow(for order: StartOrder, of kind: KindPlan) -> CopyFlow?

    /// Whether replicas or a store may have a state of the kind.
    func mayHaveState(_ kind: KindPlan) -> Bool

    /// Asks which state an instance starts from.
    func recover(_ activating: Activating) async -> Recovery

    /// Takes the standby of a child out of service.
    ///
    /// - Returns: the standby, if `isWanted` and its actor was made with the same arguments.
    func promoteStandby(of child: Child, isWanted: Bool) async -> Instance?

    /// An instance is about to take calls.
    func began(_ instance: Instance, _ activating: Activating, fenced: Fenced?)

    /// Takes an instance's state for its copies.
    ///
    /// - Parameters:
    ///   - pause: a pause of its turns to use and to end.
    ///   - task: cancels the current task, if the process takes too long.
    func snapshot(_ instance: Instance, during pause: Instance.Sealing?, in task: any TurnTask) async

    /// Gives a moving state its line; `nil` if it must not move.
    func label(_ state: HandedState, of flow: FlowID) async -> HandedState?

    /// Whether a member may need the state of a losing instance sent as a rival.
    var hasEarlierReleases: Bool { get }

    func ended(_ instance: Instance, _ ending: DurabilityEvent.Ending)
}

extension CopyKeeper {
    /// Takes the state in a task of its own, which has a time limit.
    func snapshot(_ instance: Instance, during pause: Instance.Sealing?) {
        let handle = TurnHandle()
        handle.runs(Task.detached { await self.snapshot(instance, during: pause, in: handle) })
    }
}

/// Reports an instance's turns and snapshots to the machine, and holds its replies until the machine releases them.
final class CopyFlow: Sendable {
    private struct Waiter {
        let ticket: Ticket
        /// When the caller stops waiting; `nil` if this is not a reply.
        let deadline: Instant?
        let go: @Sendable (CopyLoss?) -> Void
    }

    private struct State {
        var waiters: [Waiter] = []
        var lastTicket: Ticket = 0
        var hasEnded = false
        /// Whether no reply is left that the end can take back: the last state is held, or a stop discarded it.
        var isFinal = false
    }

    let id: FlowID
    let child: Child
    /// Whether each reply waits until the copies have the call's changes.
    let isSynchronous: Bool
    /// `false` if the other instances are independent and receive no state.
    let hasState: Bool
    /// Whether the machine knows of the instance.
    let hasBegun = Atomic(false)
    /// Whether the instance ended because it was idle, with its state saved.
    let isAsleep = Atomic(false)
    /// See ``DurabilityEffect/expectSnapshots(_:_:)``.
    let expectsSnapshots = Atomic(false)
    private let isStill = Atomic(false)
    /// The turns that had finished when the state changed last, and when the last snapshot was taken.
    private let changedTurns = Atomic<UInt64>(0)
    private let takenTurns = Atomic<UInt64>(0)
    /// Methods that change nothing.
    private let reads: Set<MethodName>
    private let state = Mutex(State())
    private let post: @Sendable (DurabilityEvent) -> Void

    init(
        _ id: FlowID, _ order: StartOrder, _ policy: CopyPolicy, reads: Set<MethodName>,
        post: @escaping @Sendable (DurabilityEvent) -> Void
    ) {
        self.id = id
        child = order.child
        isSynchronous = policy.isSynchronous
        hasState = policy.hasState
        self.reads = reads
        self.post = post
    }

    var changed: UInt64 { changedTurns.load(ordering: .acquiring) }

    /// Call this under the gate's lock, so that no reply can show the turn without waiting for it.
    ///
    /// - Parameter method: the called method; `nil` if unknown.
    func turnEnded(_ version: UInt64, of method: MethodPlan?) {
        guard hasState, method.map({ !reads.contains($0.name) }) ?? true else { return }
        changedTurns.store(version, ordering: .releasing)
    }

    /// Whether the reply to a turn that is about to end will wait for a snapshot that has yet to be taken.
    func needsSnapshot(after method: MethodPlan) -> Bool {
        expectsSnapshots.load(ordering: .relaxed)
            && (!reads.contains(method.name) || changed > takenTurns.load(ordering: .relaxed))
    }

    /// Schedules a snapshot if a turn has changed the state.
    func copyChanges() {
        guard hasState, case let changed = changed, changed > takenTurns.load(ordering: .relaxed) else { return }
        post(.changed(id, changed))
    }

    /// - Parameters:
    ///   - handed: `nil` if no snapshot could be taken.
    ///   - isLast: the instance is ending.
    func took(_ handed: HandedState?, isLast: Bool = false) {
        if let handed { takenTurns.max(handed.gate.version, ordering: .relaxed) }
        post(.took(id, handed, changed: changed, isLast: isLast))
    }

    /// The kind has turned out to have no `run()`.
    func hasNoBody() { if !isStill.exchange(true, ordering: .relaxed) { post(.hasNoBody(id)) } }

    func renewed(under epoch: Epoch) { post(.renewed(id, epoch)) }
    func hurry() { post(.hurried(id)) }
    func altered() { post(.altered(id)) }
    func suspended() { post(.suspended(id)) }
    func lostConflict() { post(.lostConflict(id)) }

    /// Answers the waiting replies after the instance has ended. A stop sends them, because it discards the state.
    func end(_ ending: DurabilityEvent.Ending) {
        let (left, isFinal) = state.withLock { state in
            defer { state.waiters = [] }
            (state.hasEnded, state.isFinal) = (true, state.isFinal || ending == .stopped)
            return (state.waiters, state.isFinal)
        }
        for waiter in left { waiter.go(isFinal ? nil : .ended) }
    }

    // MARK: Replies

    /// Calls `go` with `nil` once the copies have all changes so far, or with the reason if that fails.
    func afterHeld(by deadline: Instant?, _ go: @escaping @Sendable (CopyLoss?) -> Void) {
        let (ticket, hasEnded, isFinal) = state.withLock { state in
            state.lastTicket += 1
            if !state.hasEnded { state.waiters.append(Waiter(ticket: state.lastTicket, deadline: deadline, go: go)) }
            return (state.lastTicket, state.hasEnded, state.isFinal)
        }
        guard hasEnded else { return post(.replyWaits(id, ticket, changed: changed)) }
        go(isFinal ? nil : .ended)
    }

    func release(_ tickets: [Ticket], _ loss: CopyLoss?) {
        let ready = state.withLock { state in
            if state.waiters.lazy.map(\.ticket).elementsEqual(tickets) {
                defer { state.waiters = [] }
                return state.waiters
            }
            let released = Set(tickets)
            defer { state.waiters.removeAll { released.contains($0.ticket) } }
            return state.waiters.filter { released.contains($0.ticket) }
        }
        for waiter in ready { waiter.go(loss) }
    }

    /// How much longer a caller may wait for a delayed reply; zero if none does.
    var callersWait: Duration {
        let last = state.withLock { $0.waiters.lazy.compactMap(\.deadline).max() }
        return last.map { max(.zero, Clock.elapsed().duration(to: $0)) } ?? .zero
    }

    /// Waits until the copies have all changes so far.
    ///
    /// - Parameters:
    ///   - time: the usual time limit.
    ///   - longest: the time limit while callers are waiting for replies.
    /// - Returns: whether they have.
    func untilHeld(atMost time: Duration, forCallers longest: Duration) async -> Bool {
        let (isOver, isHeld) = (Latch(), Promise<Bool>())
        afterHeld(by: nil) { loss in
            isHeld.fulfill(loss == nil)
            isOver.open()
        }
        let end = Clock.elapsed().advanced(by: longest)
        var wait = time
        while await !isOver.wait(atMost: wait) {
            wait = min(callersWait, Clock.elapsed().duration(to: end))
            if wait <= .zero { return false }
        }
        return await isHeld.value()
    }

    /// The copies have the last state, so a reply that asks after the end has nothing to wait for.
    func lastIsHeld() { state.withLock { $0.isFinal = true } }
}
