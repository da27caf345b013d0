// SPDX-License-Identifier: Apache-2.0

// Decides whether enough members have answered a `Fence`, when states are kept in replicas or directories.
// ``ReplicaStoreRoster`` lists the replica stores that are asked, and its gaps are those that are missing or leaving.
//
// If states have *w* copies, a fence has met every acknowledged state when fewer than *w* replica stores are silent.
// Otherwise the host waits. If the copies cannot return, or under `.divergence`, it then makes an *unclean failover*: it
// goes on from the best state in reach, in a new lineage. A state that it has missed then shows as a fork, and is not
// overwritten.
//
// A fence has a `stream` if its instance already runs, and a `reach` if it repeats an earlier fence for new members.
extension DurabilityMachine {
    /// Returns what the fence does next. `unheard` are the members that have neither answered nor failed.
    func progressAmongMembers(of fence: Fence, unheard: [NodeName]) -> FenceProgress {
        // This node's memory is always asked, because the instance relies on its own promise.
        if unheard.contains(node) { return .waits(until: .distantFuture) }
        guard isMajority(fence.answered.union(fence.failed)) else {
            let end = fence.began.advanced(by: Limits.copySearch)
            return now < end && placement.hasQuorum
                ? .waits(until: end) : .blocked("it waits for \(awaited(by: fence))")
        }
        return progressAmongReplicaStores(of: fence)
    }

    /// A *replica store* is a node's memory or directory of copies. A gap's `way` says how its node went, and it
    /// `isEvacuated` if it had handed its states over.
    private func progressAmongReplicaStores(of fence: Fence) -> FenceProgress {
        let (members, gaps) = silence(in: fence)
        var silent = members.union(gaps.map(\.name))
        let unheard = silent.count
        // A forgotten promise matters only if the host that it was made to may be among the silent.
        if !silent.isEmpty { silent.formUnion(fence.unsure) }
        let needed = wantedCopies(of: fence.activating.child)
        // With directories, finding no state may mean that a silent node has the only copy. A state that a lone node
        // saved gets its second copy only from the first repair.
        let isEmpty = settings.store == .local && fence.stream == nil && fence.own == nil && fence.found.isEmpty
        // A state that has just moved here proves nothing: its source may have been waiting for the same directory.
        let hasJustMoved = fence.activating.isHandedOver && fence.reach == nil
        let mayMissOnlyCopy =
            (isEmpty && repair.hasOnlyCopies && !members.isEmpty)
            || (unheard > 0 && !haveAllStates(fence.answered) && (hasJustMoved || !hasLikelyNewestState(fence)))
        // A stop erases all states up to a fenced epoch. So a side that may be losing quorum must not complete a fence
        // for a new epoch.
        let needsMajority =
            settings.margin > .zero && fence.epoch != .none && fence.reach == nil && doubt(about: fence) != nil
        // Enough have answered: fewer are silent than a state has copies, and none of them may hold an only copy.
        if silent.count < needed, !needsMajority, !mayMissOnlyCopy, !(isEmpty && gaps.contains { $0.gap.hadOnlyCopies })
        {
            return .decides(silent: silent.sorted())
        }

        let why =
            fence.fault ?? "members that may have its state are not responding: \(Self.list(silent)). If they are gone "
            + "for good, run `phub reset-size`"
        let end = fence.began.advanced(by: Limits.copySearch)
        // A replica store that is a member again is missing until it has introduced itself.
        let isArriving = gaps.contains {
            $0.name != node && placement.present.contains($0.name) && roster.reports[$0.name] == nil
        }
        if now < end, isArriving || !members.isSubset(of: fence.failed) { return .waits(until: end) }
        guard placement.hasQuorum else { return .blocked(why) }
        if doubt(about: fence) != nil { return now < end ? .waits(until: end) : .blocked(why) }
        // The instance needs a new epoch, because waiting would deadlock: the missing replica store leaves the roster
        // only once this instance has all its copies.
        if fence.reach != nil, unheard < needed, settings.waitsForDirectories || !hasLikelyNewestState(fence) {
            return .needsEpoch
        }
        // Members come into view one by one when this node joins, or a partition heals.
        let quiet =
            view?.isPartial == true ? end : min(end, self.members.changedAt.advanced(by: Limits.copyPresumption))
        let mayAppear = now < quiet && gaps.contains { $0.gap.way == .silent }
        if settings.waitsForDirectories { return mayAppear ? .waits(until: quiet) : .blocked(why) }
        if hasLikelyNewestState(fence) { return .decides(silent: silent.sorted()) }
        // Without directories, a member that has ended took its copies with it.
        guard settings.store == .local else {
            if mayAppear { return .waits(until: quiet) }
            // Having found a copy proves nothing: the old host may have continued with another replica.
            let mayAnswer = (settings.waitsForCopies && !members.isEmpty) || gaps.contains { mayReturn(after: $0.gap) }
            return mayAnswer ? .blocked(why) : .decides(silent: silent.sorted())
        }
        /// Wait for the directories that vanished recently, without leaving or handing over their states.
        let awaited = gaps.filter {
            !$0.gap.isEvacuated && $0.gap.way != .left && $0.gap.since.duration(to: now) < settings.formerMembersTime
        }
        let isBlocked =
            members.union(awaited.map(\.name)).count >= needed || mayMissOnlyCopy
            || (isEmpty && awaited.contains { $0.gap.hadOnlyCopies })
        guard isBlocked else { return .decides(silent: silent.sorted()) }
        return mayAppear ? .waits(until: quiet) : .blocked(why)
    }

    /// Returns why this node may be the one that is cut off, or `nil`. That is the case while no majority has answered,
    /// and the view or the quorum may be out of date. It ends when the silent members answer or are declared dead.
    private func doubt(about fence: Fence) -> ViewDoubt? {
        let heard = fence.answered.union(fence.failed)
        guard isMajority(heard) else { return .noMajority }
        let replicaStores = Set(roster.replicaStores.filter { roster.gaps[$0.id]?.isEvacuated != true }.map(\.name))
        guard replicaStores.count(where: heard.contains) * 2 <= replicaStores.count else { return nil }
        let awaitsMember = audience.contains {
            !heard.contains($0) && (replicaStores.contains($0) || roster.reports[$0] != nil)
        }
        return placement.doubt(at: now) ?? (awaitsMember ? .noMajority : nil)
    }

    /// The members that have not answered, and the replica stores that are not members.
    private func silence(in fence: Fence) -> (
        members: Set<NodeName>, gaps: [(name: NodeName, gap: ReplicaStoreRoster.Gap)]
    ) {
        var members: Set<NodeName> = []
        var gaps: [(name: NodeName, gap: ReplicaStoreRoster.Gap)] = []
        for replicaStore in roster.replicaStores {
            if let gap = roster.gaps[replicaStore.id], gap.way != nil {
                gaps.append((replicaStore.name, gap))
            } else if !fence.answered.contains(replicaStore.name) {
                members.insert(replicaStore.name)
            }
        }
        return (members, gaps)
    }

    /// Whether the host has reason to think that it has the newest state, and so does not wait for missing replica
    /// stores.
    private func hasLikelyNewestState(_ fence: Fence) -> Bool {
        if let id = fence.stream {
            // A newly started synchronous instance must wait: a missing node may have started the same id, and
            // acknowledged its calls.
            let isNew = clusterSize != nil && fence.reach == nil && !fence.activating.isHandedOver
            return streams[id].map { !$0.policy.isSynchronous || !($0.fence.wasInDoubt || isNew) } ?? true
        }
        if fence.activating.isHandedOver { return true }
        // After a crash, this node has the newest state if it was a replica of the lost host.
        guard case .recovery = fence.purpose, let kept = replicaCache[fence.child] else { return false }
        return kept.epoch >= fence.highest && kept.host != node && settings.store == .local
    }

    func awaitedMembers(by fence: Fence) -> String {
        if let doubt = doubt(about: fence) { return doubt.awaited }
        let (members, gaps) = silence(in: fence)
        return "members that may have its state: " + Self.list(members.union(gaps.map(\.name)))
    }

    private static func list(_ nodes: Set<NodeName>) -> String {
        nodes.sorted().prefix(10).map(\.rawValue).joined(separator: ", ")
    }

    /// Repeats the questions to a member that may have missed them.
    mutating func askAgain(_ peer: NodeName) {
        if fences.open.isEmpty { return }
        fences.open.changeAll { $0.asked.remove(peer) }
        fences.awaitingCheck = fences.open.keys.sorted(by: >)
        workLater()
    }
}
