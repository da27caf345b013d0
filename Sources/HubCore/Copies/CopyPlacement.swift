// SPDX-License-Identifier: Apache-2.0

/// Chooses the members that hold the copies of a child's state, as one node sees them. Members in service come first,
/// in the order of the hub's distribution. Each member announces the kinds that it can hold.
///
/// A member that *drains* is about to leave. A *side* is one part of a partitioned cluster.
package struct CopyPlacement: Sendable {
    private let node: NodeName
    private let kinds: Set<ProcessKind>
    private let strategy: any RedundancyStrategy
    private let distribution: any DistributionStrategy
    /// Whether the distribution restricts a child to the nodes that its specification lists.
    private let isGuided: Bool
    private let margin: Duration

    private var members: [Member] = []
    package private(set) var present: Set<NodeName> = []
    /// The members that accept new copies.
    private var candidates: PlacementView
    /// Cordoned and flapping members, which hold copies only if there are too few others.
    private var reserves: [PlacementView.Candidate] = []
    /// Members that said that they keep copies, and of which kinds.
    package private(set) var replicaStores: [NodeName: Set<ProcessKind>] = [:]
    /// Until when each new member is assumed to keep copies without having announced it.
    private var presumed: [NodeName: Instant] = [:]
    /// For each new member that has not announced itself: until when it may already be gone again without this node's
    /// noticing.
    private var unconfirmed: [NodeName: Instant] = [:]
    /// Unreachable members, and the earliest time at which replies stop waiting for them.
    private var silent: [NodeName: Instant] = [:]
    package var hasQuorum = true

    /// - Parameter margin: the partition strategy's time in which a side notices that it lacks quorum.
    package init(
        node: NodeName, kinds: Set<ProcessKind>, _ strategy: any RedundancyStrategy,
        _ distribution: any DistributionStrategy, margin: Duration
    ) {
        self.node = node
        self.kinds = kinds
        self.strategy = strategy
        // A strategy whose decisions are recorded need not be deterministic.
        self.distribution = distribution.decidedBy == .leader ? RendezvousHashing() : distribution
        isGuided = distribution is GuidedDistribution
        self.margin = margin
        candidates = PlacementView(version: 0, node: node, members: [])
    }

    /// Takes a new list of members.
    ///
    /// - Returns: the new members, which hold no copies, and the times at which to recompute replicas.
    package mutating func see(_ view: MemberView, at now: Instant) -> (new: [NodeName], changes: [Instant]) {
        let incarnations = Set(members.map(\.incarnation))
        let new = view.members.filter { $0.name != node && !incarnations.contains($0.incarnation) }.map(\.name)
        let names = Set(view.members.map(\.name))
        var changes: Set<Instant> = []
        silent = silent.filter { !names.contains($0.key) && (now < $0.value || !hasQuorum) }
        for member in members where margin > .zero && member.name != node && !names.contains(member.name) {
            guard view.departure(of: member.name, member.incarnation) == .silent else { continue }
            silent[member.name] = changes.insert(now.advanced(by: margin)).memberAfterInsert
        }
        replicaStores = replicaStores.filter { names.contains($0.key) }
        presumed = presumed.filter { now < $0.value }
        for name in new { presumed[name] = changes.insert(now.advanced(by: Limits.copyPresumption)).memberAfterInsert }
        unconfirmed = unconfirmed.filter { names.contains($0.key) && now < $0.value }
        for name in new where margin > .zero && replicaStores[name] == nil {
            unconfirmed[name] = changes.insert(now.advanced(by: Limits.silenceNoticed)).memberAfterInsert
        }
        members = view.members
        present = names
        let inService = members.filter { $0.service == .inService }.map(PlacementView.Candidate.init)
        reserves = members.filter { $0.service == .damped }.map(PlacementView.Candidate.init)
        candidates = PlacementView(version: view.version, node: node, members: inService)
        return (new, changes.sorted())
    }

    /// Records the kinds that a member keeps copies of.
    ///
    /// - Returns: whether the kinds changed.
    package mutating func note(_ peer: NodeName, keeps kinds: Set<ProcessKind>) -> Bool {
        unconfirmed[peer] = nil
        return replicaStores.updateValue(kinds, forKey: peer) != kinds
    }

    /// Whether the member counts for the quorum, but has not been heard since it appeared.
    package func isUnconfirmed(_ member: NodeName, at now: Instant) -> Bool {
        unconfirmed[member].map { now < $0 } ?? false
    }

    /// Why this side has no quorum, or may be about to lose it.
    package func doubt(at now: Instant) -> ViewDoubt? {
        if !hasQuorum { return .noQuorum }
        if unconfirmed.values.contains(where: { now < $0 }) { return .unreported }
        return silent.values.contains { now < $0 } ? .silent : nil
    }

    /// The desired number of instances, including the host's.
    package func copies(of child: Child) -> Int {
        // A user's strategy may not know the library's system processes, so those get at least two instances.
        max(strategy.copies(of: child, in: candidates), child.kind.isSystem && !(strategy is SingleInstance) ? 2 : 0)
    }

    /// The nodes other than `host` that should hold a copy of a child. Its recorded nodes come first, in their order.
    ///
    /// - Parameter least: the minimum number of nodes including `host`, regardless of the strategy.
    package func nodes(of child: Child, besides host: NodeName, atLeast least: Int = 1, at now: Instant) -> [NodeName] {
        let replicas = choose(copies(of: child) - 1, for: child, besides: host, at: now) { allows(child, on: $0) }
        guard replicas.count + 1 < least else { return replicas }
        // A stored state needs only a disk, so it may go to a node that must not run the child.
        return replicas
            + choose(least - 1 - replicas.count, for: child, besides: host, at: now) {
                !replicas.contains($0)
            }
    }

    /// If this node drains, one other draining member to hold a copy, as when all nodes shut down together.
    package func drainingReplicas(_ child: Child, at now: Instant) -> [NodeName] {
        guard members.contains(where: { $0.name == node && $0.service == .draining }) else { return [] }
        return draining(1, for: child, without: [], at: now)
    }

    func draining(_ count: Int, for child: Child, without unfit: Set<NodeName>, at now: Instant) -> [NodeName] {
        let leaving = members.filter { $0.service == .draining && !unfit.contains($0.name) }
        return choose(count, of: leaving.map(PlacementView.Candidate.init), for: child, besides: node, at: now)
    }

    /// Whether a node may have an instance of a child. It needs the required labels, and a guided child has none
    /// outside its list.
    package func allows(_ child: Child, on node: NodeName) -> Bool {
        let isFit =
            child.requires.isEmpty || members.contains { $0.name == node && $0.traits.labels.meet(child.requires) }
        guard isFit else { return false }
        return !isGuided || child.nodes.isEmpty || child.nodes.contains(node) || child.nodes.contains(.anywhere)
    }

    /// Returns up to `others` allowed nodes, from the members in service first and then from the reserves.
    private func choose(
        _ others: Int, for child: Child, besides host: NodeName, at now: Instant, where isAllowed: (NodeName) -> Bool
    ) -> [NodeName] {
        var chosen: [NodeName] = []
        for members in [candidates.members, reserves] where chosen.count < others {
            let allowed = members.filter { $0.name == host || isAllowed($0.name) }
            chosen += choose(others - chosen.count, of: allowed, for: child, besides: host, at: now)
        }
        return chosen
    }

    /// Returns up to `others` of `members`: first those that the child lists, then the distribution's choice, and then
    /// the rest in hashing order.
    private func choose(
        _ others: Int, of members: [PlacementView.Candidate], for child: Child, besides host: NodeName, at now: Instant
    ) -> [NodeName] {
        var able = candidates
        able.members = members.filter { $0.name == host || keeps($0.name, child.kind, at: now) }
        guard others > 0, !able.members.isEmpty else { return [] }
        let copies = min(others, able.members.count) + 1
        var named = child.kind.isSystem ? [] : distribution.owners(of: [child.id], copies: copies, in: able).first ?? []
        if named.count < copies {
            let all = RendezvousHashing().owners(of: [child.id], copies: able.members.count, in: able)[0]
            named += all.filter { !named.contains($0) }
        }
        if !child.nodes.isEmpty {
            var seen: Set<NodeName> = []
            let listed = child.nodes.filter { name in able.members.contains { $0.name == name } }
            named = (listed + named).filter { seen.insert($0).inserted }
        }
        return Array(named.filter { $0 != host }.prefix(others))
    }

    private func keeps(_ member: NodeName, _ kind: ProcessKind, at now: Instant) -> Bool {
        if let known = member == node ? kinds : replicaStores[member] { return known.contains(kind) }
        // Calls acknowledged before the member's announcement must be replicated too.
        return presumed[member].map { now < $0 } ?? false
    }

    /// Former members that replies still wait for. An unreachable member may be on the surviving side of a partition
    /// and promote its copy, so this side drops it only once its own quorum is certain.
    package func awaited(at now: Instant) -> Set<NodeName> {
        Set(silent.filter { now < $0.value || !hasQuorum }.keys)
    }
}
