// SPDX-License-Identifier: Apache-2.0

/// What this node does with one child that is its own to run: how far its instance is, and apart from that a move.
///
/// Only ``HostedChildren/change(_:_:)`` changes one, for others count what they do.
package struct HostedChild: Hashable, Sendable {
    package let slot: SlotReference
    package var epoch: Epoch
    package var phase = Phase.queued
    /// Hooks were told that it is activated, and are to be told when it no longer is.
    package var isActivated = false
    /// It stands in the line of those that wait for a place among the leaving ones.
    package var waitsToLeave = false
    /// Its instance was told to serve nobody: this side of the cluster lacks quorum, or did and is not sure of the child yet.
    package var isSuspended = false
    package var cause: ActivationCause
    /// Empty, or one element; behind what is small, so that no room is left between.
    private var rare: [Rare] = []

    /// Whether the child has an instance, and what it does.
    package enum Phase: UInt8, Hashable, Sendable, CaseIterable {
        /// It waits for a place among the parallel starts. → claiming, or gone
        case queued
        /// The authority was asked. → starting, queued, waiting, or gone
        case claiming
        /// Its initializer runs. → hidden, active, ending, waiting, or gone
        case starting
        /// Its instance is made, and waits for the commit of its move. → opening, ending, or gone
        case hidden
        /// Its instance goes into service. → active, ending, or waiting
        case opening
        /// → ending, waiting, or gone
        case active
        /// Its instance ended; it is started again. → queued, or gone
        case waiting
        /// Its instance is being stopped. → given, or gone
        case ending
        /// It is another node's; what is left here is the record of its move. → waiting, queued, or gone
        case given
    }

    /// What few children have: an idle one pays a word for it.
    private struct Rare: Hashable, Sendable {
        var move: HostedMove?
        var history = RestartHistory()
        var restartAt = Instant(nanoseconds: .min)
        var met = Epoch.none
        var begun = Epoch.none
        var claimed = Epoch.none
        var failedMoves: UInt8 = 0
        var staysUntil = Instant(nanoseconds: .min)
        var turns: UInt64 = 0
        var countedUntil: Instant?
        var rival = Epoch.none
        var state: KeptState?
        var waitsForHub = false
        var retention = Limits.retention
        var isToRestart = false
        var isLetGo = false
        var isMerging = false
        var revision = 0
        static let none = Rare()
    }

    package init(slot: SlotReference, epoch: Epoch, cause: ActivationCause) {
        self.slot = slot
        self.epoch = epoch
        self.cause = cause
    }

    private var known: Rare { rare.isEmpty ? .none : rare[0] }

    private mutating func note(_ change: (inout Rare) -> Void) {
        var known = known
        change(&known)
        if known == .none { rare = [] } else { rare = [known] }
    }
}

/// A move that a hosted child takes part in.
package enum HostedMove: Hashable, Sendable {
    case leaving(MoveSource)
    case arriving(MoveTarget)
}

/// A state that waits for an instance, since nobody runs the child.
package struct KeptState: Hashable, Sendable {
    package var state: HandedState
    package var since: Instant

    package init(_ state: HandedState, since: Instant) {
        self.state = state
        self.since = since
    }
}

// MARK: - What few have

extension HostedChild {
    package var move: HostedMove? {
        get { rare.isEmpty ? nil : rare[0].move }
        set { note { $0.move = newValue } }
    }

    package var leaving: MoveSource? {
        if case .leaving(let move) = move { move } else { nil }
    }

    package var arriving: MoveTarget? {
        if case .arriving(let move) = move { move } else { nil }
    }

    package var history: RestartHistory {
        get { known.history }
        set { note { $0.history = newValue } }
    }

    /// When it is started again, while it waits.
    package var restartAt: Instant {
        get { known.restartAt }
        set { note { $0.restartAt = newValue } }
    }

    /// The highest epoch of another instance that this one was renewed against.
    package var met: Epoch {
        get { known.met }
        set { note { $0.met = newValue } }
    }

    /// The epoch under which its instance was made, if it was renewed since; else none. Word of its end may come under any
    /// from there on: the instance may have ended before it was to go on under a later one.
    package var begun: Epoch {
        get { known.begun }
        set { note { $0.begun = newValue } }
    }

    /// The epoch under which an instance that was made in secret asked to own the child; else none.
    package var claimed: Epoch {
        get { rare.isEmpty ? .none : rare[0].claimed }
        set { note { $0.claimed = newValue } }
    }

    /// Moves of it that failed in a row.
    package var failedMoves: UInt8 {
        get { known.failedMoves }
        set { note { $0.failedMoves = newValue } }
    }

    /// It does not leave before.
    package var staysUntil: Instant {
        get { known.staysUntil }
        set { note { $0.staysUntil = newValue } }
    }

    /// One more than the turns that its instance had finished when it was last asked; 0 if it never was.
    package var turns: UInt64 {
        get { known.turns }
        set { note { $0.turns = newValue } }
    }

    /// Until when the instance that this one met may say how far it came; `nil` if it met none.
    package var countedUntil: Instant? {
        get { rare.isEmpty ? nil : rare[0].countedUntil }
        set { note { $0.countedUntil = newValue } }
    }

    /// The epoch of that instance.
    package var rival: Epoch {
        get { known.rival }
        set { note { $0.rival = newValue } }
    }

    /// What its next instance begins with, instead of its arguments alone.
    package var state: KeptState? {
        get { rare.isEmpty ? nil : rare[0].state }
        set { note { $0.state = newValue } }
    }

    /// How long its turns may take to end once it is to move.
    package var retention: Duration {
        get { known.retention }
        set { note { $0.retention = newValue } }
    }

    /// Its initializer waits for the hub, and so keeps no place among the starts.
    package var waitsForHub: Bool {
        get { known.waitsForHub }
        set { note { $0.waitsForHub = newValue } }
    }

    /// Somebody asked for another instance: one is made when this one has ended.
    package var isToRestart: Bool {
        get { known.isToRestart }
        set { note { $0.isToRestart = newValue } }
    }

    /// It ends when a turn has that waits for its stop: for that it has ended.
    package var isLetGo: Bool {
        get { known.isLetGo }
        set { note { $0.isLetGo = newValue } }
    }

    /// It takes in what another instance left: it does not move meanwhile.
    package var isMerging: Bool {
        get { known.isMerging }
        set { note { $0.isMerging = newValue } }
    }

    /// The revision of the child that its instance was made from.
    package var revision: Int {
        get { rare.isEmpty ? 0 : rare[0].revision }
        set { note { $0.revision = newValue } }
    }

    /// How often in a row it failed, as others are told while it does not run.
    private var failures: UInt64 { rare.isEmpty ? 0 : UInt64(rare[0].history.failures) }
}

// MARK: - What follows

extension HostedChild {
    /// Whether an instance that is told of under this epoch is the one that it runs.
    package func runs(_ epoch: Epoch) -> Bool {
        epoch == self.epoch || (begun != .none && begun <= epoch && epoch < self.epoch)
    }

    /// There is no instance to stop.
    package var hasNoInstance: Bool {
        switch phase {
        case .queued, .claiming, .waiting, .given: true
        case .starting, .hidden, .opening, .active, .ending: false
        }
    }

    /// What the slice shows of it; `nil` while it is made in secret.
    package var copy: Copy? {
        switch move {
        case .leaving(let move):
            if move.isCommitted {
                return Copy(epoch: epoch, status: .moved(to: move.target, move.epoch), version: move.kept?.version ?? 0)
            }
            if move.holdsCallers { return Copy(epoch: epoch, status: .moving(to: move.target, move.epoch)) }
        case .arriving(let move):
            guard move.stage == .prepared else { return nil }
            return Copy(epoch: move.heldEpoch, status: .prepared(move.id), version: move.heldVersion)
        case nil: break
        }
        switch phase {
        case .queued, .claiming, .starting, .hidden, .opening:
            return Copy(epoch: epoch, status: .starting, version: failures)
        case .active: return Copy(epoch: epoch, status: .active, version: rare.isEmpty ? 0 : rare[0].turns)
        case .waiting: return Copy(epoch: epoch, status: .idle, version: failures)
        case .ending, .given: return Copy(epoch: epoch, status: .idle)
        }
    }

    /// What the reconciler looks at.
    ///
    /// - Parameters:
    ///   - lifeBegan: what was activated before ran for a life of this node that was declared dead.
    ///   - lives: those of the members.
    package func fact(lifeBegan: Stamp, lives: Set<Incarnation>) -> OwnFact {
        switch move {
        case .leaving(let move):
            if move.isCommitted { return .moved(to: move.target, move.epoch) }
            if move.holdsCallers, epoch.stamp >= lifeBegan { return .moving(to: move.target, move.epoch) }
        case .arriving(let move):
            if phase == .ending || phase == .opening { break }
            return .arriving(
                move.id, isSourceThere: lives.contains(move.life), isPrepared: move.stage == .prepared)
        case nil: break
        }
        switch phase {
        case .queued, .claiming, .starting, .hidden, .opening: return .starting(epoch)
        case .active:
            return epoch.stamp < lifeBegan
                ? .held(epoch, version: turns, met: met) : .running(epoch, version: turns, met: met)
        case .waiting, .given: return .idle(epoch)
        case .ending: return .ending(epoch)
        }
    }
}
