// SPDX-License-Identifier: Apache-2.0

/// Follows the member list of a node, and says whether its side of the cluster may run children. It asks the
/// ``PartitionStrategy`` whenever members come or go, or under `.sharedStore` follows ``VoteWatch``.
///
/// While no member is missing, joins and graceful leaves never cost the quorum. Under ``MajorityQuorum``, a leave
/// shrinks the cluster only if a majority saw it: otherwise a minority could become a majority by restarting its nodes.
/// A member is *missing* if it disappeared without a graceful leave, and *silent* if it may also still be running.
package struct QuorumWatch: Equatable, Sendable {
    private struct Present: Equatable {
        var name: NodeName
        var incarnation: Incarnation
    }

    private struct Missing: Equatable {
        var name: NodeName
        var since: Instant
        /// Whether the member may still be running.
        var isSilent = true
    }

    /// Leaves that this side may have been too small to witness, because it was cut off without knowing it yet.
    private struct RecentLeave: Equatable {
        var count: Int
        var sizeBefore: Int
        /// The members at that time, with those that left and without those that have fallen silent since.
        var witnesses: Int
        var until: Instant
    }

    private let majority: MajorityQuorum?
    private var recentLeaves: [RecentLeave] = []
    private let minimumMembers: Int
    private let isQuorumRequired: Bool
    /// The members that count for the quorum.
    private var present: [Present] = []
    private var memberCount = 0
    /// Whether this node may begin a cluster that it has not heard of. See ``MemberView/mayFound``.
    var mayFound = true
    private var missing: [Missing] = []
    private var size: Int
    /// The size before the leaves that came while members were missing, or zero. Joins undo such leaves.
    private var fullSize = 0
    /// How many of those leaves shrink the cluster only once the silent members are back.
    private var deferredLeaves = 0
    /// What the votes in the store say, if they decide.
    private var verdict: Bool?
    /// Graceful leaves since the last reset. The node with the higher count has the more recent size.
    private var leaves = 0
    /// The stamp of the last manual size reset, or zero.
    private(set) var reset = Stamp.zero
    /// When this side lost quorum. The ages of missing members are frozen at this instant.
    private var since: Instant?
    /// Whether the cluster has ever had both quorum and `minimumMembers`, as seen here or reported by a member.
    package private(set) var hasBegun = false
    package private(set) var hasQuorum: Bool

    package init(_ strategy: any PartitionStrategy, minimumMembers: Int) {
        self.minimumMembers = minimumMembers
        majority = strategy as? MajorityQuorum
        isQuorumRequired = minimumMembers > 1 || !(strategy is Divergence)
        size = max(1, strategy.initialSize)
        hasQuorum = !isQuorumRequired
    }

    /// Whether no quorum is required. Members then share only the manual resets of the size.
    package var isIdle: Bool { !isQuorumRequired }
    package var members: Int { present.count }

    var hasMinimum: Bool { hasBegun || memberCount >= minimumMembers }
    /// Whether this node has no states, and waits for a cluster that may have some.
    var seeksCluster: Bool { !hasBegun && !mayFound }
    /// The peak number of members, minus those that left gracefully.
    package var knownSize: Int { size }

    /// The size of which a side needs more than half; `nil` under any other strategy than ``MajorityQuorum``.
    var majoritySize: Int? { majority == nil ? nil : effectiveSize(size) }

    /// Whether any missing member may still be running children.
    package var missesSilent: Bool { missing.contains(where: \.isSilent) }

    /// Applies a new view: updates the cluster size and the missing members, and reevaluates the quorum if needed.
    ///
    /// - Returns: whether a member fell silent, and so may still run its children.
    package mutating func see(_ view: MemberView, _ strategy: any PartitionStrategy, at now: Instant) -> Bool {
        guard isQuorumRequired, view.status != .left else { return false }
        memberCount = view.members.count
        if view.mayFound { mayFound = true }
        var left = 0
        var lost = 0
        var silent = 0
        let before = present.count
        for member in present where !view.contains(member.name) {
            let way = view.departure(of: member.name, member.incarnation)
            if way == .left {
                left += 1
            } else {
                lost += 1
                missing.append(Missing(name: member.name, since: now, isSilent: way == .silent))
                if way == .silent { silent += 1 }
            }
        }
        present = counted(in: view).map { Present(name: $0.name, incarnation: $0.incarnation) }
        let returned = missing.count { view.contains($0.name) }
        missing.removeAll { view.contains($0.name) }
        missing.removeFirst(max(0, missing.count - Limits.lostMembers))
        recentLeaves.removeAll { $0.until <= now }
        var isOutnumbered = false
        if left > 0, hasQuorum || majority == nil { isOutnumbered = !shrink(by: left, of: before, lost: lost, at: now) }
        loseWitnesses(silent)
        // Joins restore the size that leaves reduced while members were missing, as far as this side stays a majority.
        let joined = present.count - (before - left - lost)
        if joined > 0 { size = max(size, min(fullSize, 2 * present.count - 1)) }
        deferredLeaves = max(0, deferredLeaves - (joined - returned))
        if missing.isEmpty, deferredLeaves > 0 {
            size = min(size, fullSize - deferredLeaves)
            leaves += deferredLeaves
        }
        size = max(size, present.count, 1)
        if missing.isEmpty || present.count >= fullSize { fullSize = 0; deferredLeaves = 0 }
        if lost > 0 || !hasQuorum || isOutnumbered || verdict != nil { judge(in: view, strategy, at: now) }
        return silent > 0
    }

    private func counted(in view: MemberView) -> [Member] {
        majority?.countsOnlyHosts == true ? view.members.filter { $0.traits.weight > 0 } : view.members
    }

    /// Takes the verdict of ``VoteWatch``. The size is still kept, for members whose strategy counts nodes.
    mutating func follow(serves: Bool, votes: Int) {
        verdict = serves
        size = max(1, votes, present.count)
    }

    /// Lowers the cluster size after graceful leaves.
    ///
    /// - Returns: `false` if the nodes that left could form a majority with the silent members, by restarting on their
    ///   side.
    private mutating func shrink(by left: Int, of before: Int, lost: Int, at now: Instant) -> Bool {
        let remaining = present.count + lost
        if majority != nil, before < size { fullSize = max(fullSize, size) }
        let mayBeSplit = fullSize > 0 && missesSilent
        if mayBeSplit { deferredLeaves += left }
        if mayBeSplit, remaining * 2 < effectiveSize(fullSize) {
            size = max(size, fullSize)
            return false
        }
        if majority?.tracksGrowth == true {
            let until = now.advanced(by: Limits.silenceNoticed)
            recentLeaves.append(RecentLeave(count: left, sizeBefore: size, witnesses: before, until: until))
        }
        if !mayBeSplit { size -= left }
        leaves += left
        // The remaining members keep their quorum when it is next evaluated.
        if hasQuorum { size = min(size, 2 * remaining - 1) }
        return true
    }

    /// Returns the size, capped at the initial size if the majority strategy does not track growth.
    private func effectiveSize(_ size: Int) -> Int {
        guard let majority, !majority.tracksGrowth else { return size }
        return min(size, max(1, majority.initialSize))
    }

    /// Discounts `count` newly silent members as witnesses of recent leaves, and undoes the leaves that no majority
    /// saw.
    private mutating func loseWitnesses(_ count: Int) {
        for index in recentLeaves.indices.reversed() {
            recentLeaves[index].witnesses -= count
            if count > 0 { fullSize = max(fullSize, recentLeaves[index].sizeBefore) }
            guard recentLeaves[index].witnesses * 2 <= recentLeaves[index].sizeBefore else { continue }
            let leave = recentLeaves.remove(at: index)
            size = max(size, leave.sizeBefore)
            leaves = max(0, leaves - leave.count)
        }
    }

    mutating func judge(in view: MemberView, _ strategy: any PartitionStrategy, at now: Instant) {
        let lost = missing.map { ClusterView.Loss(name: $0.name, age: $0.since.duration(to: since ?? now)) }
        let cluster = ClusterView(node: view.node, members: counted(in: view), size: size, lost: lost)
        hasQuorum = hasMinimum && !seeksCluster && verdict ?? strategy.hasQuorum(in: cluster)
        if hasQuorum { hasBegun = true }
        since = hasQuorum ? nil : since ?? now
    }
}

// MARK: - Cluster news

/// The quorum state that members share, because a joining node has no history of its own.
package struct ClusterNews: Equatable, Sendable {
    /// The stamp of the last manual size reset.
    package var reset: Stamp
    package var size: Int
    /// Graceful leaves since that reset.
    package var leaves: Int
    package var hasBegun: Bool
    package var lost: [ClusterView.Loss]

    package init(reset: Stamp, size: Int, leaves: Int, hasBegun: Bool, lost: [ClusterView.Loss]) {
        self.reset = reset
        self.size = size
        self.leaves = leaves
        self.hasBegun = hasBegun
        self.lost = lost
    }
}

extension QuorumWatch {
    package func news(at now: Instant) -> ClusterNews {
        let lost = missing.map { ClusterView.Loss(name: $0.name, age: $0.since.duration(to: since ?? now)) }
        return ClusterNews(reset: reset, size: size, leaves: leaves, hasBegun: hasBegun, lost: lost)
    }

    /// Merges the quorum state that a member sent.
    package mutating func hear(
        _ news: ClusterNews, in view: MemberView?, _ strategy: any PartitionStrategy, at now: Instant
    ) {
        guard isQuorumRequired else { return reset = max(reset, news.reset) }
        guard news.reset >= reset, news.hasBegun || !hasBegun else { return }
        let old = (reset, size, missing.count, hasBegun)
        // Prefer the size from the node with the more complete history.
        if news.reset > reset || (news.hasBegun && !hasBegun) || news.leaves > leaves {
            size = news.size
            leaves = news.leaves
        } else if news.leaves == leaves {
            size = max(size, news.size)
        }
        size = max(1, present.count, min(size, Limits.clusterSize))
        if news.reset > reset { forgetHistory() }
        reset = news.reset
        hasBegun = hasBegun || news.hasBegun
        for loss in news.lost.prefix(Limits.lostMembers) where missing.count < Limits.lostMembers {
            if present.contains(where: { $0.name == loss.name }) || missing.contains(where: { $0.name == loss.name }) {
                continue
            }
            missing.append(Missing(name: loss.name, since: (since ?? now).advanced(by: .zero - loss.age)))
        }
        guard let view, old != (reset, size, missing.count, hasBegun) else { return }
        judge(in: view, strategy, at: now)
    }

    private mutating func forgetHistory() {
        missing = []
        recentLeaves = []
        fullSize = 0
        deferredLeaves = 0
    }

    /// Sets the size to the current member count and clears the missing members, on an operator's request.
    package mutating func resetSize(
        under stamp: Stamp, in view: MemberView, _ strategy: any PartitionStrategy, at now: Instant
    ) {
        guard isQuorumRequired else { return reset = stamp }
        reset = stamp
        size = max(1, present.count)
        leaves = 0
        hasBegun = true
        forgetHistory()
        judge(in: view, strategy, at: now)
    }
}
