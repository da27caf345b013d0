// SPDX-License-Identifier: Apache-2.0

/// The step before an instance of a process may save: it shuts out the child's earlier instances, and reads the states
/// that exist. Each member that is asked *promises* to refuse lower epochs.
///
/// This value is the question to the store and the members, with their answers so far. A lookup only reads.
struct Fence: Sendable {
    enum Purpose: Hashable, Sendable {
        /// Only reads the state, for example to find out whether the child is asleep. No promise is asked for.
        case lookup(Ticket, Wanted)
        /// An instance waits for its state.
        case recovery(Ticket)
        /// An instance runs, and nothing is saved under its epoch until the fence is decided.
        case first(SnapshotStreamID)
        /// Members have appeared that the instance's earlier fences did not reach.
        case repeated(SnapshotStreamID)
    }

    enum Wanted: Hashable, Sendable { case state, stateOrTombstone, events }

    /// An answer of which some messages are still missing. `states` has the indices of the states that have arrived.
    struct Partial: Equatable, Sendable {
        let node: NodeName
        let serial: UInt64
        var answer: FenceAnswer?
        var states: [Int] = []
    }

    let purpose: Purpose
    let activating: Activating
    let began: Instant
    /// The state that the host has.
    var own: FoundCopy?
    /// When the members that failed were asked again, and the latest state that had been found.
    var retry: (began: Instant, known: Lineage.Point)?
    /// For a repeated fence, what the earlier ones reached.
    var reach: Reach?
    /// The members that were asked. This node's name stands for its own memory and store.
    var asked: Set<NodeName> = []
    var answered: Set<NodeName> = []
    /// The members that may have forgotten a higher promise.
    var unsure: Set<NodeName> = []
    /// The members that cannot read their stores.
    var failed: Set<NodeName> = []
    /// Why this node's store failed.
    var fault: String?
    var partial: [Partial] = []
    /// The states and tombstones in the answers.
    var found: [FoundCopy] = []
    /// The state in each member's directory. Only a lookup of events keeps them.
    private(set) var saved: [NodeName: FoundCopy] = [:]
    /// The version of the state in a shared store.
    var storedVersion: [UInt8]?
    /// A state that an operator restores.
    var chosen: Asides.Chosen?
    /// The highest epoch that was promised or saved.
    var highest = Epoch.none
    var askAgainAt: Instant
    /// When the fence's timer fires, if it is set.
    var wake: Instant?
    /// Set once the fence is decided and its forks are being merged or set aside.
    var resolving: Resolving?

    struct Resolving: Sendable {
        var choice: StateChoice
        var fenced: Fenced
        /// So many members were silent that the fence may have missed a state.
        var isUnclean = false
        /// The states that the store has yet to keep.
        var unwritten: Set<String> = []
    }

    init(_ purpose: Purpose, _ activating: Activating, own: FoundCopy?, at now: Instant) {
        self.purpose = purpose
        self.activating = activating
        self.own = own
        began = now
        askAgainAt = now.advanced(by: Limits.copySearchOfNewMembers)
    }

    var child: ChildID { activating.child.id }
    var epoch: Epoch { activating.epoch }

    var stream: SnapshotStreamID? {
        switch purpose {
        case .first(let id), .repeated(let id): id
        case .lookup, .recovery: nil
        }
    }

    /// Whether the fence has only just begun to wait for answers, and has its timer, so that nothing can be decided
    /// yet. It is `mutating` to avoid copying the fence.
    mutating func isTooEarlyToDecide(among members: Int, at now: Instant) -> Bool {
        wake != nil && reach == nil && (epoch == .none || highest <= epoch) && answered.count + failed.count < members
            && now < began.advanced(by: Limits.copyRetry)
    }

    mutating func add(_ copy: FoundCopy) {
        guard copy.hasState || copy.isErased else { return }
        highest = max(highest, copy.epoch)
        // The instance's own snapshots say nothing new.
        if copy.epoch == epoch || found.contains(where: { $0.point == copy.point && $0.number == copy.number }) {
            return
        }
        found.append(copy)
    }

    mutating func noteSaved(_ copy: FoundCopy, on node: NodeName) {
        guard case .lookup(_, .events) = purpose, saved[node].map(copy.isNewer) ?? true else { return }
        saved[node] = copy
    }

    /// Discards a member's answer, so that it is asked again.
    mutating func forget(_ node: NodeName) {
        saved[node] = nil
        asked.remove(node)
        answered.remove(node)
        unsure.remove(node)
        failed.remove(node)
        partial.removeAll { $0.node == node }
    }

    /// Prepares to ask the members that failed once more, this time naming the latest state found. A member whose state
    /// is damaged can then answer, if that state is older.
    ///
    /// - Returns: whether they are to be asked again.
    mutating func prepareRetryOfFailed(at now: Instant) -> Bool {
        guard own == nil, retry == nil, !failed.isEmpty,
            let latest = found.map(\.point).max(by: { ($0.epoch, $0.turns) < ($1.epoch, $1.turns) })
        else { return false }
        retry = (now, latest)
        for node in failed { forget(node) }
        return true
    }

    /// Records a part of an answer, and the answer once it is whole.
    mutating func heard(from node: NodeName, _ serial: UInt64, _ part: (inout Partial) -> Void) {
        let index = partial.firstIndex { $0.serial == serial && $0.node == node }
        var known = index.map { partial.remove(at: $0) } ?? Partial(node: node, serial: serial)
        part(&known)
        guard let answer = known.answer, known.states.count >= answer.states else {
            if partial.count(where: { $0.node == node }) >= Limits.partialAnswers {
                partial.removeAll { $0.node == node }
            }
            return partial.append(known)
        }
        partial.removeAll { $0.node == node }
        switch answer.verdict {
        case .refused(let promised): highest = max(highest, promised)
        case .failed: if !answered.contains(node) { failed.insert(node) }
        case .promised, .unsure:
            answered.insert(node)
            failed.remove(node)
            if answer.verdict == .unsure { unsure.insert(node) }
        }
    }
}

struct Fences: Sendable {
    var open = Slab<Fence>()
    /// Questions that leave with the next batch.
    var unsent: [NodeName: [FenceQuestion]] = [:]
    /// Fences that the next batch of deferred work will ask for and judge.
    var awaitingCheck: [UInt64] = []
}
