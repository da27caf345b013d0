// SPDX-License-Identifier: Apache-2.0

/// The snapshots of one local instance on their way to the store and the replicas, and the replies that wait for them.
///
/// The count of finished turns is the version of a state. The logic that drives a stream is in
/// `DurabilityMachine+Streams.swift`, `+Sending` and `+Replies`.
///
/// The lists after an arrow are the cases that can follow.
struct SnapshotStream: Sendable {
    enum Status: Equatable, Sendable {
        /// The first fence of its epoch is open. Nothing is saved or acknowledged. → serving, outranked, outdated
        case fencing
        /// The instance saves and replies. → fencing (renewed), confirming, outranked, outdated
        case serving
        /// The instance may have been replaced, so it waits for a repeated fence. → as from `fencing`
        case confirming
        /// This higher epoch was promised or saved. → fencing (renewed), or gone
        case outranked(Epoch)
        /// A state was found that may have updates which the instance lacks. If `isErased`, its process was
        /// stopped elsewhere, and no state is left. → gone
        case outdated(isErased: Bool)

        var isOutdated: Bool { if case .outdated = self { true } else { false } }
    }

    /// How near the instance is to its end. Each phase can have any status.
    enum Phase: Equatable, Sendable {
        /// → ending, stopping, ended
        case running
        /// The instance has given its last state, and only waits for that to be saved. → running, stopping, ended
        case ending
        /// The last state records the stop, so it differs from earlier snapshots even without a new turn. → ended
        case stopping
        /// The instance is gone. The stream stays only until its last state is saved. → gone
        case ended(wasStopping: Bool)
    }

    /// A move's request for the state of the instance, which runs no more turns.
    struct Sealing: Sendable {
        let ticket: Ticket
        let state: HandedState
        /// The state is a snapshot, which the store has yet to acknowledge.
        var awaitsSave = false
    }

    struct FenceState: Sendable {
        /// The key of the stream's open fence in `Fences.open`.
        var number: UInt64?
        var decidedEpoch = Epoch.none
        /// The instance began, or got a new epoch, before its fence was decided.
        var isLate: Bool
        /// The instance got a new epoch or may have been replaced. Its fence must then wait for missing replicas,
        /// although the instance has a state of its own.
        var wasInDoubt = false
        /// The members that its fences have reached.
        var reach = Reach()
    }

    struct Timers: Sendable {
        /// Whether a timer will check that the turns so far were committed.
        var watchesCommit = false
        var wake: Instant?
        /// When the hub's machine is next reminded that the instance is outranked or outdated.
        var remindAt = Instant(nanoseconds: .min)
    }

    struct Move: Sendable {
        var sealing: Sealing?
        /// The state given to a move, if no snapshot has been taken since. It is saved when the instance ends.
        var handed: HandedState?
    }

    struct SharedStoreState: Sendable {
        /// The store already has the content of `latest`, from an earlier instance, so the first save can be skipped.
        var hasLatest = false
        var rechecks = Rechecks()
    }

    struct Replicas: Sendable {
        /// How much of a journal each replica was sent. This node's entry is the default for a new replica.
        var journals: [NodeName: JournalPosition] = [:]
        /// Members that cannot read their directories.
        var failed: Set<NodeName> = []
        /// Replicas that have the state only in memory, because they cannot write to their directories.
        var unstored: Set<NodeName> = []
        /// Former replicas that could not write, and when another node took the place of each. The latest comes last.
        var passedOver: [(node: NodeName, at: Instant)] = []
        /// Too few replicas are left, and the stream may not go on with fewer.
        var areTooFew = false
    }

    struct Restore: Sendable {
        /// The operator's request to restore a state that was set aside, if the instance began with that state.
        var request: Restoring?
        var isAnswered = false
    }

    // The instance.
    let id: SnapshotStreamID
    var child: Child
    var policy: CopyPolicy
    let began: Instant
    var epoch: Epoch
    var status = Status.fencing
    var phase = Phase.running
    var fence: FenceState
    var timers = Timers()

    // Its snapshots and replies.
    /// Decides when to take a snapshot, and tracks which copies have acknowledged it.
    var source: CopySource
    /// Whether the instance was last told to take a snapshot at the end of each turn.
    var expectsSnapshots: Bool
    /// The lineage of the next snapshot. Until the first fence is decided, the lineage of the starting state.
    var lineage: Lineage?
    /// How many lineages the instance has branched off in this epoch.
    var lineages: UInt32 = 0
    /// The last snapshot, or the state that the instance began with.
    var latest: FoundCopy?
    var latestAt: Instant
    /// The run of unchanged snapshots that ends with `latest`: the number of the first, and the turns of the last. All
    /// share the first one's point in the lineage, and a replica that has one of them is sent no other.
    var same: (since: UInt64, turns: UInt64) = (.max, 0)
    /// Whether all replicas have had a state with the bytes of `latest`.
    var isLatestReplicated = true
    /// `nil` unless the last snapshot has failed.
    var unsavable: Unsavable?
    /// The instance's part in transactions: at most one element, and none unless it takes part in one.
    var rows: [StreamRows] = []
    /// The replies that wait until `turns` are saved, and until the read of the fence numbered `recheck` has passed.
    var replies: [(ticket: Ticket, turns: UInt64, recheck: UInt64)] = []
    /// The turns that replies may have shown.
    var acknowledged: UInt64

    // Its move or end.
    var move = Move()
    /// The last snapshot of an instance that ended before its fence was decided.
    var last: HandedState?

    // For a shared store.
    var sharedStore = SharedStoreState()

    // For replicas and directories.
    var replicas = Replicas()
    var restore = Restore()

    init(_ instance: BegunInstance, _ policy: CopyPolicy, at now: Instant) {
        id = instance.stream
        child = instance.activating.child
        epoch = instance.activating.epoch
        self.policy = policy
        fence = FenceState(isLate: instance.fenced == nil)
        expectsSnapshots = instance.expectsSnapshots(isSynchronous: policy.isSynchronous)
        began = now
        latestAt = now
        // Replicas without state count no turns, however many the instance has behind it.
        source = CopySource(every: policy.interval, version: policy.hasState ? instance.turns : 0)
        acknowledged = instance.turns
    }

    var instance: InstanceID { InstanceID(child: child.id, epoch: epoch) }
    var isEnded: Bool { if case .ended = phase { true } else { false } }
    var isStopping: Bool { phase == .stopping || phase == .ended(wasStopping: true) }

    /// Whether a successor has shut the instance out, and it has changes that no copy has taken.
    var hasLostUnsavedChanges: Bool {
        switch status {
        case .outranked, .outdated: !isLatestReplicated || last.map(differs) == true
        case .fencing, .serving, .confirming: false
        }
    }

    /// The turns that `latest` is known to stand for.
    var turns: UInt64 { max(latest?.turns ?? 0, same.turns) }

    /// The state of `latest`, with those turns.
    var current: HandedState? {
        var state = latest?.state
        state?.mailbox.version = turns
        return state
    }

    /// A stand-in for the instance's present state in a fork. It counts the turns that wait for the interval too.
    var contender: FoundCopy? {
        guard var own = latest, own.hasState else { return nil }
        own.state.mailbox.version = turns
        guard !policy.isSynchronous, source.version > turns, fence.decidedEpoch != .none else { return own }
        own.state.mailbox.version = source.version
        own.state.mailbox.epoch = fence.decidedEpoch
        own.state.lineage = lineage
        own.state.lineage?.unchangedSince = nil
        return own
    }

    /// A stand-in for all states that the instance has written in its lineage, or may write. It is used for
    /// comparisons.
    var everything: FoundCopy? {
        guard let lineage else { return nil }
        var state = HandedState(bytes: [], mailbox: MailboxCopy(epoch: epoch, version: .max, since: epoch))
        state.lineage = lineage
        return FoundCopy(state: state, number: 0)
    }

    func latest(at now: Instant) -> FoundCopy? {
        var copy = latest
        copy?.age += latestAt.duration(to: now)
        return copy
    }

    /// Returns whether a snapshot may become `latest`. It may have been taken before something else happened.
    func accepts(_ snapshot: HandedState, isLast: Bool) -> Bool {
        let version = snapshot.mailbox.version
        guard snapshot.mailbox.epoch == epoch, !isEnded || isLast else { return false }
        let isOlderThanLatest = latest?.epoch == epoch && version < turns
        let hasRevertedTurns = unsavable?.reverts == true && version > turns
        let overwritesTransaction = rows.first?.allows(snapshot) == false
        return !isOlderThanLatest && !hasRevertedTurns && !overwritesTransaction
    }

    /// Returns whether a labelled snapshot is like `latest`, apart from what the replicas have confirmed since. Such a
    /// snapshot need not be written.
    func isLikeLatest(_ snapshot: HandedState) -> Bool {
        guard let previous = latest?.state, previous.mailbox.epoch == epoch else { return false }
        var previousLineage = previous.lineage
        previousLineage?.confirmed = snapshot.lineage?.confirmed
        return snapshot.lineage == previousLineage && snapshot.hasSameContent(as: previous)
    }

    /// Returns whether a state differs from `latest`. The same state may be encoded differently on another node, so an
    /// instance's first snapshot counts as unchanged if no turn has run.
    func differs(_ state: HandedState) -> Bool {
        // Metadata and tags are saved only with a state, so even a blank state must be written.
        if state.isBlank, !child.metadata.isEmpty || !child.tags.isEmpty { return true }
        guard let latest else { return state.mailbox.version > 0 && !state.isBlank }
        return !state.hasSameContent(as: latest.state)
            && !(latest.epoch != epoch && state.mailbox.version == latest.turns)
    }

    /// Whether saving a snapshot would leave the store as saving `latest` did. A state with a due time never counts as
    /// a repeat, because its save also writes the timer index entry.
    func repeatsLatest(_ state: HandedState, of child: Child?) -> Bool {
        guard let latest, state.hasSameContent(as: latest.state), state.due == nil, latest.state.due == nil else {
            return false
        }
        return state.stateVersion == latest.state.stateVersion && state.initialTimers == latest.state.initialTimers
            && child == latest.child
    }

    func awaitsSave(on node: NodeName) -> Bool {
        latest?.epoch == epoch && !source.hasAcknowledged(from: same.since, on: node)
    }

    /// Records in the lineage what all replicas have acknowledged, so that the next snapshot carries it. Without
    /// replicas, every turn counts as acknowledged.
    mutating func noteConfirmed() {
        guard let id = lineage?.id, let turns = source.keptVersion else { return }
        lineage?.confirmed = Lineage.Point(id, epoch, turns: turns)
    }

    /// Returns a new lineage that takes over from everything that the instance has written.
    ///
    /// The states in it can then be replaced only by a state that was made from them.
    mutating func branched(copies: Int, era: Stamp) -> Lineage {
        lineages += 1
        var new = Lineage(Lineage.ID(epoch.stamp, number: lineages, copies: copies), era: era)
        new.earlier = lineage?.earlier ?? []
        new.confirmed = policy.isSynchronous ? lineage?.confirmed : nil
        // Whether the instance's state is still that of `latest`. After a merge it is not: until the first snapshot,
        // `latest` is only the state that won.
        let isAsLatest =
            isLatestReplicated && latest.map { $0.epoch == epoch || $0.point.lineage == lineage?.id } ?? true
        new.unchangedSince = lineage?.unchangedSince ?? (isAsLatest ? latest?.point ?? .nothing : nil)
        // `name` records a point as an ancestor, so that the new lineage counts as having its updates.
        if let latest { new.name(latest.point) }
        // Until its fence is decided, the instance must not claim to include what other instances wrote in that
        // lineage.
        if let lineage, status == .serving { new.name(Lineage.Point(lineage.id, epoch, turns: .max)) }
        return new
    }
}
