// SPDX-License-Identifier: Apache-2.0

/// Names one instance for its whole life, across epochs.
package typealias SnapshotStreamID = UInt64

/// Chosen by whoever asks, and repeated in the effect that answers.
package typealias Ticket = UInt64

/// The inputs of a hub's ``DurabilityMachine`` on one node. The outputs are in ``DurabilityEffect``.
package enum DurabilityEvent: Sendable {
    // MARK: From the node and the hub's machine

    /// What the store had when the hub began. For a local store it arrives before the first view.
    indirect case recalled(StoredDurability)
    case viewChanged(MemberView)
    case quorumChanged(Bool)
    case sizeChanged(Int)
    /// Whether this node has lost contact with the shared store. See ``SavingNote/storeAway(_:)``.
    case storeAway(Bool)
    /// The store has lost acknowledged writes; see ``WriteSentinels``. This comes before the answers to all later
    /// writes.
    case storeWentBack
    case linkUp(NodeName)
    /// A member's message, which may be lost, duplicated, delayed or reordered.
    case received(CopyMessage, from: NodeName)
    /// Children were stopped. This arrives before the routing table shows it, so that no wake finds their states.
    ///
    /// - `isAwaited`: a caller on this node may wait for one of the stops.
    case stopped([StoppedChild], isAwaited: Bool)
    /// These rows of the routing table have changed.
    case published([ReadRow])
    /// A child with an idle time was started.
    case sleeperSeen
    /// The store has these states, which are due, of children that seem to be awake.
    case dueStatesSeen([FoundCopy])
    case storeAnswered(StoreTicket, StoreAnswer)
    case timePassed
    case workContinued

    // MARK: From instances

    /// Which state does an instance start from? Answered by ``DurabilityEffect/recovered(_:_:)``.
    indirect case recoveryAsked(Ticket, Activating)
    /// The result of ``DurabilityEffect/merge(_:_:mine:theirs:)``; `nil` if the kind does not merge, or failed to.
    case merged(UInt64, HandedState?)
    /// An instance is about to take calls.
    indirect case began(BegunInstance)
    /// The instance goes on under a higher epoch. Arrives before anything happens under it.
    case renewed(SnapshotStreamID, Epoch)
    /// A turn may have changed the state. The value counts all finished turns.
    case changed(SnapshotStreamID, UInt64)
    /// A snapshot, or `nil` if none could be taken. `changed` counts the finished turns.
    case took(SnapshotStreamID, HandedState?, changed: UInt64, isLast: Bool)
    /// A snapshot has failed, although the instance was not busy. A lasting fault is answered with `judged`.
    indirect case notTaken(SnapshotStreamID, SealFault, changed: UInt64, mayRevert: Bool)
    /// The instance's kind has no `run()`, so its state changes only in turns.
    case hasNoBody(SnapshotStreamID)
    /// A send waits for the next snapshot, which is therefore taken ahead of the kind's interval.
    case intervalSkipped(SnapshotStreamID)
    /// A merge or a task has changed the state, which the count of turns does not show. All copies are out of date.
    case changedOutsideTurn(SnapshotStreamID)
    /// A reply waits until the copies have these turns. Answered by ``DurabilityEffect/release(_:_:_:)``.
    case replyWaits(SnapshotStreamID, Ticket, changed: UInt64)
    /// The instance's last state records that the process is stopped.
    case stopping(SnapshotStreamID)
    /// The instance's body has thrown, and its last state follows. `changed` is as in `took`.
    case failing(SnapshotStreamID, changed: UInt64)
    /// The instance lost quorum, so its waiting replies fail.
    case suspended(SnapshotStreamID)
    /// Another instance of the same process has won. This one saves nothing more, and its last state is offered to the
    /// winner.
    case lostConflict(SnapshotStreamID)
    /// The state is about to move. Answered by ``DurabilityEffect/labelled(_:_:)``.
    case sealed(SnapshotStreamID, Ticket, HandedState)
    case ended(SnapshotStreamID, Ending)
    /// Asks for the *row* that a transaction will commit: this state, ready for the store. Answered by
    /// ``DurabilityEffect/recovered(_:_:)``, with no state if the instance cannot commit in time.
    indirect case rowAsked(SnapshotStreamID, Ticket, HandedState, until: Instant)
    /// The outcome of that transaction. Arrives before the turn ends.
    case rowEnded(SnapshotStreamID, Outcome)

    // MARK: From standby instances

    /// The answer to ``DurabilityEffect/describe(_:)``.
    case described([ChildDescription])
    case standby(InstanceID, StandbyReport)
    /// An instance of the child is being made here. It gets the standby's actor if `isWanted` and the arguments are the
    /// same. Answered by ``DurabilityEffect/promoted(_:_:)``.
    indirect case promotionAsked(Ticket, Child, isWanted: Bool)

    // MARK: From users; answered by ``DurabilityEffect/finished(_:_:)`` unless noted

    /// Is the child asleep? Answered by ``DurabilityEffect/recovered(_:_:)``.
    ///
    /// With `orTombstone`, the tombstone of a stopped child is found in place of a state.
    case lookupAsked(Ticket, ChildID, orTombstone: Bool = false)
    /// A lookup for the readers of the child's events, who must not see a state that the next wake may discard.
    case eventsAsked(Ticket, ChildID)
    /// Get this node's states to the members that stay. `needsPeers` is `false` if the node leaves.
    case evacuationAsked(Ticket, by: Instant, needsPeers: Bool)
    /// Answered once the writes of earlier events are in the store's queue. With `awaitsEnded`, it also waits until the
    /// last states of ended instances are saved.
    case flushAsked(Ticket, awaitsEnded: Bool)
    /// The missing members will not return. Not answered.
    case missingGivenUp
    /// Reads a state that was set aside. Answered by ``DurabilityEffect/recovered(_:_:)``.
    case asideAsked(Ticket, String)
    case discardAsked(Ticket, String)
    /// Restart the child of a state that was set aside from that state.
    indirect case restoreAsked(Ticket, FoundCopy, by: Instant)
    /// Keep a state that is about to be replaced. See ``Replacement``.
    indirect case replacementAsked(Ticket, FoundCopy)

    package enum Ending: Equatable, Sendable {
        /// The state is discarded.
        case stopped
        /// The state is discarded, but the copies stay as they are, because a later start of the id uses them.
        case succeeded
        /// The process may go on, here or elsewhere.
        case other
    }
}

package struct ChildDescription: Sendable {
    package let id: ChildID
    /// `nil` if the hub does not know the child.
    package let child: Child?
    /// A new epoch for its standby.
    package let epoch: Epoch

    package init(id: ChildID, child: Child?, epoch: Epoch) {
        self.id = id
        self.child = child
        self.epoch = epoch
    }
}

package enum StandbyReport: Equatable, Sendable {
    case made
    /// It has applied a state, or failed to.
    case took
    case failed(isMade: Bool)
    case ended
}

/// An instance that is starting: its child, its epoch, and any state that it has already.
package struct Activating: Equatable, Sendable {
    package var child: Child
    package var epoch: Epoch
    /// The state that came with a move.
    package var own: HandedState?
    /// `own` came straight from an instance that served until then.
    package var isHandedOver = false
    /// See ``StartOrder/isFresh``.
    package var isFresh = false

    package init(_ child: Child, under epoch: Epoch, own: HandedState? = nil) {
        self.child = child
        self.epoch = epoch
        self.own = own
    }
}

/// An instance that has its state, and is about to take calls.
package struct BegunInstance: Sendable {
    package var stream: SnapshotStreamID
    package var activating: Activating
    /// The turns that it began with.
    package var turns: UInt64
    /// The result of its recovery. If `nil`, the instance is fenced now, and its replies wait for that.
    package var fenced: Fenced?

    package init(_ stream: SnapshotStreamID, _ activating: Activating, turns: UInt64, fenced: Fenced?) {
        self.stream = stream
        self.activating = activating
        self.turns = turns
        self.fenced = fenced
    }

    /// The setting until the first ``DurabilityEffect/expectSnapshots(_:_:)`` arrives, because turns may end earlier.
    package func expectsSnapshots(isSynchronous: Bool) -> Bool { isSynchronous && fenced != nil }
}

/// What a hub's store keeps for its ``DurabilityMachine``.
package struct StoredDurability: Sendable {
    package var roster: (news: RosterNews, floor: Epoch)?
    /// The directory's own comes first.
    package var writeCounts: [WriteCount] = []
    package var hasSleepers = false
    /// Whether the store refuses a state of ``StoreTicket/checkedState(_:_:number:)`` that is below its fence.
    package var heedsFences = false
    package var asides: [AsideEntry] = []
    package var discarded: [String] = []

    package init() {}

    /// Whether the directory has been part of a cluster that has saved a state.
    package var hasStates: Bool { roster.map { $0.news.era != .zero } ?? false }
}
