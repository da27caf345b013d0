// SPDX-License-Identifier: Apache-2.0

// Tells whether a single missing directory can have the only copy of a state.
//
// Usually it cannot, because each state is in two. But the last node of a cluster goes on alone when the others have
// left, and nodes that join or return later lack its states at first. So each node tells the others its directory's
// *share* of the states: `complete` is the usual one, `sole` has the only copies, and `behind` may lack some.
//
// The `roster` lists the cluster's directories. Its `era` is zero until the first fence, so while no state exists.
extension DurabilityMachine {
    /// Whether the directories of these nodes are known to have every state, if only one other is missing.
    func haveAllStates(_ nodes: Set<NodeName>) -> Bool {
        guard settings.waitsForDirectories, roster.era != .zero else { return true }
        guard nodes.contains(where: hasShare) else { return false }
        // Under a majority quorum, the directories that this node has not seen since its restart may be a majority that
        // has gone on without it. That is ruled out only if `nodes` are a majority themselves.
        let awaited = roster.replicaStores.filter { roster.gaps[$0.id]?.isEvacuated != true }
        let hasUnseen = awaited.contains { roster.gaps[$0.id].map { $0.way == .silent && !$0.mayHaveRun } == true }
        let names = Set(awaited.map(\.name))
        let hasMajorityQuorum = clusterSize != nil
        return !hasMajorityQuorum || !hasUnseen || names.count(where: nodes.contains) * 2 > names.count
    }

    private func hasShare(_ member: NodeName) -> Bool {
        roster.counts(member) && (member == node ? roster.share : roster.reports[member]?.share) != .behind
    }

    /// Ends this directory's time behind the others if another node's news shows that no state has an only copy.
    mutating func catchUp(with news: RosterNews) {
        guard roster.share == .behind, news.replicaStores.contains(news.own),
            roster.era == .zero || (news.share == .complete && news.era != .zero)
        else { return }
        setShare(.complete)
    }

    /// Call this when all directories have answered. If all are behind, no other can have more than they do.
    mutating func catchUpIfAllAreBehind() {
        if roster.share == .behind, !placement.present.contains(where: hasShare) { setShare(.complete) }
    }

    /// Notes that states get no second copy while this is the only replica store.
    mutating func noteIfAlone() {
        guard roster.replicaStores.count <= 1 else { return }
        repair.hasOnlyCopies = true
        if settings.waitsForDirectories, roster.era != .zero, roster.share == .complete { roster.share = .sole }
    }

    mutating func setShare(_ share: RosterNews.Share) {
        roster.share = share
        guard settings.waitsForDirectories else { return }
        tellRoster()
        saveRoster()
    }
}
