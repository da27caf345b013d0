// SPDX-License-Identifier: Apache-2.0

/// Lists every *replica store*, a node's memory or directory, that may hold states, whether it can be reached or not.
/// When a starting instance asks for a process's states (a ``Fence``), this list tells whether it may have missed one.
///
/// Rosters merge by union. A replica store leaves only by being retired, once its copies have been replaced.
struct ReplicaStoreRoster: Equatable, Sendable {
    /// A replica store that is missing or leaving.
    struct Gap: Equatable, Sendable {
        var since: Instant
        /// How the node went: it left, ended or fell silent. `nil` while it is still a member, and drains.
        var way: Departure.Way?
        /// It ran alone a short time before, so some of its states may have no second copy.
        var hadOnlyCopies = false
        /// It has copied its directory to the members that stay.
        var isEvacuated = false
        /// This node has copied its own directory again since.
        var isRepaired = false
        /// It may have run again since an evacuation: this node saw it fail, or was cut off afterwards.
        var mayHaveRun = false
    }

    /// What a member has told of itself.
    struct Report: Equatable, Sendable {
        var id: UInt64
        /// The ids of the missing or leaving replica stores that the member no longer needs.
        var replaced: [UInt64] = []
        var share = RosterNews.Share.complete
    }

    var own: ReplicaStore
    /// What this node's directory has of the states.
    var share = RosterNews.Share.behind
    /// Changes when members give up on replica stores whose states they could not replace. No state of a new era counts
    /// as the successor of an earlier one, so those states are seen as conflicts if they return. Zero until the first
    /// fence.
    private(set) var era = Stamp.zero
    /// Sorted by name and id.
    private(set) var replicaStores: [ReplicaStore] = []
    private(set) var retired: [UInt64] = []
    private var nodeCount = 0
    /// A hash of the era and the replica stores, by which two members compare their rosters.
    private(set) var digest: UInt64 = 0
    var reports: [NodeName: Report] = [:]
    /// By the replica store's id.
    var gaps: [UInt64: Gap] = [:]
    /// The gaps that this node has told its members it no longer needs.
    var replaced: [UInt64] = []

    init(own: ReplicaStore) { self.own = own }

    var news: RosterNews {
        var news = RosterNews(own: own, era: era, replicaStores: replicaStores, retired: retired, replaced: replaced)
        news.evacuated = gaps.filter { $1.isEvacuated && $1.way != nil && !$1.mayHaveRun }.keys.sorted()
        return news
    }

    /// Notes which replica stores have handed their states over. A node that joined later learns that from the members.
    mutating func noteEvacuations(in news: RosterNews) {
        if news.replaced.contains(news.own.id) { gaps[news.own.id]?.isEvacuated = true }
        for id in news.evacuated where gaps[id].map({ $0.way != nil && !$0.mayHaveRun }) == true {
            gaps[id]?.isEvacuated = true
        }
    }

    /// Returns whether a member has said that it has handed its states over. That message can arrive before the view in
    /// which the member drains.
    func hasReportedEvacuation(_ replicaStore: ReplicaStore) -> Bool {
        reports[replicaStore.name].map { $0.id == replicaStore.id && $0.replaced.contains(replicaStore.id) } ?? false
    }

    /// Notes that evacuated replica stores may have run again, because this node was cut off and would not have seen
    /// it.
    mutating func doubtEvacuations() {
        for (id, gap) in gaps where gap.isEvacuated { gaps[id]?.mayHaveRun = true }
    }

    /// The most copies that a state may count on: a majority of the nodes. With more, two fences could be decided
    /// without a node in common.
    var mostCopies: Int { nodeCount / 2 + 1 }

    func id(of node: NodeName) -> UInt64? { node == own.name ? own.id : reports[node]?.id }

    /// Whether the node, as it runs now, is on the roster.
    func counts(_ node: NodeName) -> Bool {
        id(of: node).map { replicaStores.contains(ReplicaStore(node, id: $0)) } ?? false
    }

    /// Adds another roster's era, replica stores and retirements.
    ///
    /// - Returns: whether the roster changed.
    @discardableResult
    mutating func merge(era: Stamp = .zero, replicaStores new: [ReplicaStore] = [], retired gone: [UInt64] = []) -> Bool
    {
        let before = digest
        self.era = max(self.era, era)
        var isRetired = Set(retired)
        retired += gone.filter { isRetired.insert($0).inserted }
        retired.removeFirst(max(0, retired.count - Limits.retiredReplicaStores))
        replicaStores = Set(replicaStores + new).filter { !isRetired.contains($0.id) }.sorted()
        replicaStores.removeLast(max(0, replicaStores.count - Limits.peerRows))
        nodeCount = Set(replicaStores.map(\.name)).count
        gaps = gaps.filter { !isRetired.contains($0.key) }
        digest = replicaStores.reduce(self.era.time ^ self.era.incarnation.rawValue) { Mix.finish($0 ^ $1.id) }
        return digest != before
    }

    mutating func beginEra(at now: Instant) {
        var clock = StampClock(incarnation: Incarnation(rawValue: own.id))
        _ = clock.observe(era, at: now)
        merge(era: clock.mint(at: now))
    }
}
