// SPDX-License-Identifier: Apache-2.0

/// This node's bookkeeping for one child that it hosts: the phase of its instance, and its move, if any.
///
/// A running instance is *renewed* when it gets a higher epoch.
///
/// Mutate this value only through ``HostedChildren/change(_:_:)``, which keeps the counters in sync.
package struct HostedChild: Hashable, Sendable {
    package let slot: SlotReference
    package var epoch: Epoch
    /// See ``Copy/start``.
    var start = Stamp.zero
    package var phase = Phase.queued
    /// Hooks were notified of the activation, so they must be notified of the deactivation.
    package var isActivated = false
    /// The child is in the queue of outgoing moves.
    package var waitsToLeave = false
    /// The instance refuses calls: this side lacks quorum, or regained it and has not ruled out a takeover yet.
    package var isSuspended = false
    package var cause: ActivationCause
    /// The instance has not yet reported the fence of its epoch.
    package var isUnfenced = false
    /// The child's start found no earlier state, so rolling the start back erases the state. A move passes this on.
    package var ownsState = false
    package var passivation = Passivation.awake
    /// The rarely used fields: at most one element. Declared after the small fields to avoid padding.
    private var rare: [Rare] = []

    /// The life cycle of a hosted child. An arrow lists the phases that may follow; "gone" means that it is removed.
    package enum Phase: UInt8, Hashable, Sendable, CaseIterable {
        /// Held back by the limit on parallel starts. → claiming, or gone
        case queued
        /// Waiting for the authority. → starting, queued, waiting, or gone
        case claiming
        /// The initializer is running. → hidden, active, ending, waiting, or gone
        case starting
        /// The instance exists and waits for the commit of its move. → opening, ending, or gone
        case hidden
        /// The instance is entering service. → active, ending, or waiting
        case opening
        /// → ending, waiting, or gone
        case active
        /// Waiting to restart. → queued, or gone
        case waiting
        /// The instance is being stopped. → given, or gone
        case ending
        /// The child has moved; only the entry of the move remains. → waiting, queued, or gone
        case given
    }

    /// How far an idle instance is in going to sleep instead of moving. See `HubMachine+Passivating.swift`.
    package enum Passivation: UInt8, Hashable, Sendable {
        /// → asked
        case awake
        /// → busy, passivating
        case asked
        /// The instance was not idle, so it moves instead.
        case busy
        /// → ending
        case passivating
        case ending
    }

    var mayPassivate: Bool { phase == .active && passivation != .awake && passivation != .busy }

    /// Rarely used fields, boxed so that they cost an idle child one word.
    private struct Rare: Hashable, Sendable {
        var move: HostedMove?
        var history = RestartHistory()
        var restartAt = Instant(nanoseconds: .min)
        var met = Epoch.none
        var begun = Epoch.none
        var claimed = Epoch.none
        var fenced = Epoch.none
        var failedMoves: UInt8 = 0
        var wasRefused = false
        var staysUntil = Instant(nanoseconds: .min)
        var deferral: MoveDeferral?
        var deferredMove: WaitingMove?
        var turns: UInt64 = 0
        var countedUntil: Instant?
        var duplicate = Epoch.none
        var outranker = Epoch.none
        var state: RetainedState?
        var waitsForHub = false
        var retention = Limits.retention
        var isToRestart = false
        var isFresh = false
        var isLetGo = false
        var isMerging = false
        var isStartPutOff = false
        var isStateOnly = false
        var isHeldBack = false
        var restartsWithParent = false
        var revision = 0
        static let none = Rare()
    }

    package init(slot: SlotReference, epoch: Epoch, cause: ActivationCause) {
        self.slot = slot
        self.epoch = epoch
        self.cause = cause
    }

    // `Rare` is large, and each place that copies it gets kilobytes of code. So one field is read at a time, and the
    // only copy is in `changeRare`.
    @inline(__always)
    private func read<Field>(_ field: (Rare) -> Field) -> Field { rare.isEmpty ? field(.none) : field(rare[0]) }

    @inline(never)
    private mutating func changeRare(_ change: (inout Rare) -> Void) {
        var known = rare.first ?? .none
        change(&known)
        if known == .none { rare = [] } else { rare = [known] }
    }
}

package enum HostedMove: Hashable, Sendable {
    case leaving(MoveSource)
    case arriving(MoveTarget)
}

/// State that is kept for the next instance while the child is not running.
package struct RetainedState: Hashable, Sendable {
    package var state: HandedState
    package var since: Instant
    /// Set if the state is in no copy, and no other node has run the child from it.
    var soleKind: ProcessKind?

    package init(_ state: HandedState, since: Instant) {
        self.state = state
        self.since = since
    }
}

// MARK: - Rarely used fields

extension HostedChild {
    package var move: HostedMove? {
        get { rare.isEmpty ? nil : rare[0].move }
        set { changeRare { $0.move = newValue } }
    }

    package var leaving: MoveSource? {
        if case .leaving(let move) = move { move } else { nil }
    }

    package var arriving: MoveTarget? {
        if case .arriving(let move) = move { move } else { nil }
    }

    package var history: RestartHistory {
        get { read { $0.history } }
        set { changeRare { $0.history = newValue } }
    }

    package var restartAt: Instant {
        get { read { $0.restartAt } }
        set { changeRare { $0.restartAt = newValue } }
    }

    /// The highest epoch of a duplicate instance that this one has won against.
    package var met: Epoch {
        get { read { $0.met } }
        set { changeRare { $0.met = newValue } }
    }

    /// The instance's original epoch if it was renewed, else `.none`. Its end may be reported under any epoch from this
    /// one on, because it may have ended before a renewal reached it.
    package var begun: Epoch {
        get { read { $0.begun } }
        set { changeRare { $0.begun = newValue } }
    }

    /// The epoch under which the instance started, before any renewal.
    var firstEpoch: Epoch { begun == .none ? epoch : begun }

    /// The last epoch under which the child may have saved a state here, or `.none`.
    package var lastFenced: Epoch { isUnfenced ? read { $0.fenced } : epoch }

    /// Records that the fence of an epoch is complete. It may be an epoch from before the last renewal.
    mutating func noteFenced(_ fenced: Epoch) {
        if fenced == epoch { isUnfenced = false } else { changeRare { $0.fenced = fenced } }
    }

    mutating func take(unfenced epoch: Epoch) {
        let last = lastFenced
        changeRare { $0.fenced = last }
        self.epoch = epoch
        isUnfenced = true
    }

    /// The epoch under which a hidden instance claimed ownership, else `.none`.
    package var claimed: Epoch {
        get { rare.isEmpty ? .none : rare[0].claimed }
        set { changeRare { $0.claimed = newValue } }
    }

    /// Whether the last failed move ended because its target did not take the state.
    package var wasRefused: Bool {
        get { read { $0.wasRefused } }
        set { changeRare { $0.wasRefused = newValue } }
    }

    package var failedMoves: UInt8 {
        get { read { $0.failedMoves } }
        set { changeRare { $0.failedMoves = newValue } }
    }

    /// Set while the instance asks that its moves wait.
    package var deferral: MoveDeferral? {
        get { rare.isEmpty ? nil : rare[0].deferral }
        set { changeRare { $0.deferral = newValue } }
    }

    var deferredMove: WaitingMove? {
        get { rare.isEmpty ? nil : rare[0].deferredMove }
        set { changeRare { $0.deferredMove = newValue } }
    }

    /// The child is queued, but not in the queue of starts, because it waits for its tree.
    var isHeldBack: Bool {
        get { read { $0.isHeldBack } }
        set { changeRare { $0.isHeldBack = newValue } }
    }

    /// The next instance waits for the parent's initializer, as a first one does.
    var restartsWithParent: Bool {
        get { read { $0.restartsWithParent } }
        set { changeRare { $0.restartsWithParent = newValue } }
    }

    /// The end of the wait before the child's next move.
    package var staysUntil: Instant {
        get { read { $0.staysUntil } }
        set { changeRare { $0.staysUntil = newValue } }
    }

    /// The instance's finished turns (method executions) plus one, as last counted; 0 if not counted. The counts decide
    /// which of two duplicate instances survives.
    package var turns: UInt64 {
        get { read { $0.turns } }
        set { changeRare { $0.turns = newValue } }
    }

    /// The deadline for a conflicting instance to report its turn count; `nil` if there is no conflict.
    package var countedUntil: Instant? {
        get { rare.isEmpty ? nil : rare[0].countedUntil }
        set { changeRare { $0.countedUntil = newValue } }
    }

    /// The highest epoch of a duplicate when the last conflict began. Unlike with `met`, that one may still win.
    package var duplicate: Epoch {
        get { read { $0.duplicate } }
        set { changeRare { $0.duplicate = newValue } }
    }

    /// The higher epoch because of which a replica or the store last refused this child's state.
    var outranker: Epoch {
        get { read { $0.outranker } }
        set { changeRare { $0.outranker = newValue } }
    }

    /// The state to restore into the next instance.
    package var state: RetainedState? {
        get { rare.isEmpty ? nil : rare[0].state }
        set { changeRare { $0.state = newValue } }
    }

    /// How long running turns may take to finish before a move.
    package var retention: Duration {
        get { read { $0.retention } }
        set { changeRare { $0.retention = newValue } }
    }

    /// The initializer is waiting for the hub, so it does not count toward the limit on parallel starts.
    package var waitsForHub: Bool {
        get { read { $0.waitsForHub } }
        set { changeRare { $0.waitsForHub = newValue } }
    }

    /// A restart was requested. The next instance starts after this one ends.
    package var isToRestart: Bool {
        get { read { $0.isToRestart } }
        set { changeRare { $0.isToRestart = newValue } }
    }

    /// The next instance does without what its predecessor had not saved while it ran.
    var isFresh: Bool {
        get { read { $0.isFresh } }
        set { changeRare { $0.isFresh = newValue } }
    }

    /// One of the instance's own turns awaits its stop, so the stop is acknowledged before the instance ends.
    package var isLetGo: Bool {
        get { read { $0.isLetGo } }
        set { changeRare { $0.isLetGo = newValue } }
    }

    /// The child's first instance had to wait for the authority, and none has started since. Its ``cause`` is then that
    /// of a restart, because another node may have run the child meanwhile.
    var isStartPutOff: Bool {
        get { read { $0.isStartPutOff } }
        set { changeRare { $0.isStartPutOff = newValue } }
    }

    /// The instance is merging a duplicate's state and must not move.
    package var isMerging: Bool {
        get { read { $0.isMerging } }
        set { changeRare { $0.isMerging = newValue } }
    }

    /// The instance only carries the state, and runs none of the child's code. Also set while the child waits, without
    /// an instance, for the end of its penalty after a crash.
    package var isStateOnly: Bool {
        get { rare.isEmpty ? false : rare[0].isStateOnly }
        set { changeRare { $0.isStateOnly = newValue } }
    }

    /// The revision of the child that its instance was made from.
    package var revision: Int {
        get { rare.isEmpty ? 0 : rare[0].revision }
        set { changeRare { $0.revision = newValue } }
    }

    /// The failure count, published while the child is not running.
    private var failures: UInt64 { rare.isEmpty ? 0 : UInt64(rare[0].history.failures) }
}

// MARK: - Derived values

extension HostedChild {
    package func runs(_ epoch: Epoch) -> Bool {
        epoch == self.epoch || (begun != .none && begun <= epoch && epoch < self.epoch)
    }

    package var hasNoInstance: Bool {
        switch phase {
        case .queued, .claiming, .waiting, .given: true
        case .starting, .hidden, .opening, .active, .ending: false
        }
    }

    /// The record that this node publishes for the child in the registry.
    package var copy: Copy {
        var copy = status
        copy.start = start
        return copy
    }

    private var status: Copy {
        switch move {
        case .leaving(let move):
            if move.isCommitted {
                return Copy(epoch: epoch, status: .moved(to: move.target, move.epoch), version: move.kept?.version ?? 0)
            }
            if move.holdsCallers { return Copy(epoch: epoch, status: .moving(to: move.target, move.epoch)) }
        case .arriving(let move):
            guard move.stage == .prepared else { return Copy(epoch: .none, status: .passive) }
            return Copy(epoch: move.heldEpoch, status: .prepared(move.id), version: move.heldVersion)
        case nil: break
        }
        switch phase {
        case .queued, .claiming, .starting, .hidden, .opening:
            return Copy(epoch: epoch, status: .starting, version: failures)
        case .active: return Copy(epoch: epoch, status: .active, version: rare.isEmpty ? 0 : rare[0].turns)
        case .waiting: return Copy(epoch: epoch, status: .idle, version: failures, goesOn: !history.hasGivenUp)
        case .ending, .given: return Copy(epoch: epoch, status: .idle, goesOn: isToRestart || move != nil)
        }
    }

    /// The child's state for the reconciler.
    ///
    /// - Parameters:
    ///   - incarnationBegan: older activations belong to an incarnation of this node that was declared dead.
    ///   - members: the incarnations of the members.
    package func fact(incarnationBegan: Stamp, members: Set<Incarnation>) -> OwnFact {
        switch move {
        case .leaving(let move):
            if move.isCommitted { return .moved(to: move.target, move.epoch) }
            // Ignore a move that began before this node was declared dead. A child without an instance is never
            // renewed, so for it the epoch of the move counts.
            let since = hasNoInstance ? move.epoch : epoch
            if move.holdsCallers, since.stamp >= incarnationBegan { return .moving(to: move.target, move.epoch) }
        case .arriving(let move):
            if phase == .ending || phase == .opening { break }
            return .arriving(
                move.id, isSourceThere: members.contains(move.incarnation), isPrepared: move.stage == .prepared)
        case nil: break
        }
        switch phase {
        case .queued, .claiming, .starting, .hidden, .opening: return .starting(epoch)
        case .active:
            return epoch.stamp < incarnationBegan
                ? .held(epoch, version: turns, met: met) : .running(epoch, version: turns, met: met)
        case .waiting, .given: return .idle(epoch)
        case .ending: return .ending(epoch)
        }
    }
}

extension StopScope {
    /// Extends the scope to erase a hosted child's state, if the start that is being rolled back created that state.
    mutating func add(stateOf child: HostedChild) {
        guard child.ownsState, instances.contains(child.firstEpoch.stamp.time) else { return }
        states = max(states, child.lastFenced.stamp.time)
    }
}
