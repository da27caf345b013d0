// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

// Connects an instance to the code that saves it. After a turn has changed the state, the instance pauses for a
// snapshot, and `DurabilityMachine` sends that to the copies. The replies of a synchronous kind wait here until the
// copies have acknowledged it.

/// What an instance needs of its hub's ``DurabilityMachine``.
protocol DurabilityDelegate: AnyObject, Sendable {
    /// Makes the stream for a new instance; `nil` if the child needs no copies.
    func stream(for order: StartOrder, of kind: KindPlan) -> CopyStream?

    func mayHaveState(_ kind: KindPlan) -> Bool

    /// Why an entity may not wake on this node now.
    func refusal(toWake order: StartOrder) -> StartFault?

    var storeWait: Duration { get }
    /// Asks which state an instance starts from.
    func recover(_ activating: Activating) async -> Recovery

    /// Takes the standby of a child out of service.
    ///
    /// - Returns: the standby, if `isWanted` and its actor was made with the same arguments.
    func promoteStandby(of child: Child, isWanted: Bool) async -> Instance?

    func began(_ instance: Instance, _ activating: Activating, fenced: Fenced?)

    /// Delivers an instance's snapshot for its copies, or the reason why none could be taken.
    func took(_ result: Result<HandedState, SealFault>, of instance: Instance)

    /// Adds the lineage to a state that moves to another node.
    ///
    /// - Returns: `nil` if the state must not move.
    func label(_ state: HandedState, of stream: SnapshotStreamID) async -> HandedState?

    /// See ``DurabilityMachine/followsStop(_:)``. It waits for the first fence, and is `nil` if the task is cancelled.
    func followsStop(_ stream: CopyStream) async -> Bool?

    func sleepSoon(_ instance: Instance)
    func ended(_ instance: Instance, _ remains: InstanceEnd.Remains)
}

/// Reports one instance's turns and snapshots to the ``DurabilityMachine``, and holds its replies until the machine
/// releases them.
final class CopyStream: Sendable {
    private struct Waiter {
        let ticket: Ticket
        /// When the caller stops waiting; `nil` if this is not a reply.
        let deadline: Instant?
        let go: @Sendable (CopyLoss?) -> Void
    }

    private struct State {
        var waiters: [Waiter] = []
        var lastTicket: Ticket = 0
        /// Set once the instance has ended: the result for all later replies, where an inner `nil` means success.
        var verdict: CopyLoss??
        /// Why the instance is about to be restarted from its last saved state.
        var revertsFor: String?
    }

    let id: SnapshotStreamID
    let child: Child
    /// Whether each reply waits until the copies have the call's changes.
    let isSynchronous: Bool
    /// `false` if the other instances are independent and receive no state.
    let hasState: Bool
    let expectsSnapshots = Atomic(false)
    /// The state that the instance began with is unsavable too, so a restart would not help.
    let beganUnsavable = Atomic(false)
    private let hasReportedNoBody = Atomic(false)
    /// The mailbox's count of finished turns at the last change of the state, and at the last snapshot.
    private let changedTurns = Atomic<UInt64>(0)
    private let takenTurns = Atomic<UInt64>(0)
    /// When the last turn ended, or else the instance began, on the coarse clock.
    private let usedAt = Atomic(Clock.coarseNanoseconds())
    /// Methods that change nothing.
    private let reads: Set<MethodName>
    private let state = Mutex(State())
    private let post: @Sendable (DurabilityEvent) -> Void

    init(
        _ id: SnapshotStreamID, _ order: StartOrder, _ policy: CopyPolicy, reads: Set<MethodName>,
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
    var quiet: Duration { .nanoseconds(Clock.coarseNanoseconds() - usedAt.load(ordering: .relaxed)) }
    var hasWaiters: Bool { state.withLock { !$0.waiters.isEmpty } }

    func noteUse() { usedAt.store(Clock.coarseNanoseconds(), ordering: .relaxed) }

    /// Records the end of a turn. Call this under the mailbox's lock, so that no reply can reveal the turn's changes
    /// without waiting for their save.
    ///
    /// - Parameter method: the called method; `nil` if unknown.
    func turnEnded(_ version: UInt64, of method: MethodPlan?) {
        noteUse()
        guard hasState, method.map({ !reads.contains($0.name) }) ?? true else { return }
        changedTurns.store(version, ordering: .releasing)
    }

    /// Whether the reply to a turn that is about to end needs a new snapshot: the turn may have changed the state, or
    /// an earlier change is in no snapshot yet.
    func needsSnapshot(after method: MethodPlan?) -> Bool {
        expectsSnapshots.load(ordering: .relaxed)
            && (method.map { !reads.contains($0.name) } ?? true || changed > takenTurns.load(ordering: .relaxed))
    }

    func copyChanges() {
        guard hasState, case let changed = changed, changed > takenTurns.load(ordering: .relaxed) else { return }
        post(.changed(id, changed))
    }

    /// Passes a snapshot to the machine.
    ///
    /// - Parameters:
    ///   - handed: `nil` if no snapshot could be taken.
    ///   - isLast: the instance is ending.
    func took(_ handed: HandedState?, isLast: Bool = false) {
        if let handed {
            takenTurns.max(handed.mailbox.version, ordering: .relaxed)
            beganUnsavable.store(false, ordering: .relaxed)
        }
        post(.took(id, handed, changed: changed, isLast: isLast))
    }

    func notTaken(_ fault: SealFault) {
        post(.notTaken(id, fault, changed: changed, mayRevert: !beganUnsavable.load(ordering: .relaxed)))
    }

    /// Records why the instance will restart from its last saved state, for the errors of the waiting replies.
    func reverts(for why: String) { state.withLock { $0.revertsFor = why } }

    /// Reports, once, that the kind has turned out to have no `run()`.
    func hasNoBody() { if !hasReportedNoBody.exchange(true, ordering: .relaxed) { post(.hasNoBody(id)) } }

    // Each of these posts one `DurabilityEvent`, which is documented there.
    func renewed(under epoch: Epoch) { post(.renewed(id, epoch)) }
    func skipInterval() { post(.intervalSkipped(id)) }
    func changedOutsideTurn() { post(.changedOutsideTurn(id)) }
    func stopping() { post(.stopping(id)) }
    func failing() { post(.failing(id, changed: changed)) }
    func suspended() { post(.suspended(id)) }
    func lostConflict() { post(.lostConflict(id)) }

    /// Answers the waiting replies and all later ones, after the instance has ended.
    func end(_ loss: CopyLoss?) {
        let (left, loss) = state.withLock { state in
            let loss = loss.map { state.revertsFor.map(CopyLoss.reverted) ?? $0 }
            state.verdict = .some(loss)
            return (exchange(&state.waiters, with: []), loss)
        }
        for waiter in left { waiter.go(loss) }
    }

    // MARK: Replies

    /// Calls `go` with `nil` once the copies have all changes so far, or with the reason if that fails.
    func afterCopied(by deadline: Instant?, _ go: @escaping @Sendable (CopyLoss?) -> Void) {
        let (ticket, verdict) = state.withLock { state in
            state.lastTicket += 1
            if state.verdict == nil {
                state.waiters.append(Waiter(ticket: state.lastTicket, deadline: deadline, go: go))
            }
            return (state.lastTicket, state.verdict)
        }
        if let verdict { go(verdict) } else { post(.replyWaits(id, ticket, changed: changed)) }
    }

    /// Lets the replies with these tickets go: successfully if `loss` is `nil`, and otherwise with that failure.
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
}
