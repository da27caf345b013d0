// SPDX-License-Identifier: Apache-2.0

/// Computes which member owns each child, from the members that accept children (the *candidates*) and the distribution
/// strategy. A placement is either computed from the child's hash, or *recorded* as a list of nodes when it starts. A
/// member *flaps* if it keeps dropping out and rejoining.
package struct Candidates: Sendable {
    private let strategy: any DistributionStrategy
    private let method: Method
    package let movesOnJoin: Bool
    /// Whether the strategy's `owners` is called once and its result recorded, as with ``DecidedBy/leader``.
    package let isRecorded: Bool
    package let loadMeasurement: LoadMeasurement?
    /// Whether the strategy is the ``LoadBalancer``.
    package let balances: Bool
    /// Incremented with each view, because the candidates may have changed.
    package private(set) var changes: UInt64 = 0
    /// The members that have asked to be left out of placement; see ``SelfFencing``. Takes effect with the next view.
    package var selfFenced: Set<NodeName> = []
    /// Whether the self-fenced members are excluded from the candidates. They are only if other members remain.
    package private(set) var leavesOutSelfFenced = false
    /// The members that lack each kind for a while; see ``FailingKinds``. Takes effect with the next view.
    package var failing: [ProcessKind: Set<NodeName>] = [:]
    /// The members that run 1.6, which knows no requirements.
    var older: Set<NodeName> = []
    /// All candidates, regardless of the kinds that they can run.
    private var base: Choice
    /// The kinds that some members cannot run.
    private var narrowed: [ProcessKind: RestrictedKind] = [:]
    private var incarnations: [NodeName: Incarnation] = [:]
    /// Members that keep their children, whether or not they accept new ones.
    private var staying: Set<NodeName> = []
    /// Members that this node keeps out of placement because it saw them flap. Other nodes may not.
    private var flapping: [PlacementView.Candidate] = []
    /// The load that each member reported. It changes too often to be part of a view.
    private var loads: [NodeName: Double] = [:]
    /// Caches the last queried kind that all members can run, because queries come in runs of one kind.
    private var plainKind: ProcessKind?

    private enum Method: Equatable, Sendable {
        /// The child's hash determines its owner, unless the child was placed manually.
        case hashed
        /// Each child runs on the nodes that were named for it, and waits for them.
        case guided
        /// A custom strategy must be called.
        case asked

        init(_ strategy: any DistributionStrategy) {
            self = strategy is RendezvousHashing ? .hashed : strategy is GuidedDistribution ? .guided : .asked
        }
    }

    /// A set of candidates, with its table for hashing.
    private struct Choice: Equatable, Sendable {
        var view: PlacementView
        var table: RendezvousTable

        init(_ view: PlacementView) {
            self.view = view
            table = RendezvousTable(view)
        }

        func contains(_ name: NodeName) -> Bool { view.members.contains { $0.name == name } }

        func owner(ofHash hash: UInt64) -> NodeName? { table.owner(ofHash: hash).map { view.members[$0].name } }

        func ranking(ofHash hash: UInt64, copies: Int) -> [NodeName] {
            var ranked: [Int] = []
            table.rank(ofHash: hash, copies: copies, into: &ranked)
            return ranked.map { view.members[$0].name }
        }
    }

    private struct RestrictedKind: Sendable {
        var lacking: Set<Incarnation>
        /// The remaining candidates, computed lazily.
        var choice: Choice?
        /// Those of `choice` on which the kind does not fail, if there are any.
        var working: Choice?
    }

    package init(_ strategy: any DistributionStrategy, node: NodeName) {
        self.strategy = strategy
        method = Method(strategy)
        movesOnJoin = strategy.movesOnJoin
        isRecorded = strategy.decidedBy == .leader
        loadMeasurement = strategy.loadMeasurement
        balances = strategy is LoadBalancer
        base = Choice(PlacementView(version: 0, node: node, members: []))
    }

    package var isEmpty: Bool { base.view.members.isEmpty }

    /// Updates the candidates from a new view.
    ///
    /// - Parameter isDraining: excludes this node, regardless of the view.
    package mutating func see(_ view: MemberView, isDraining: Bool) {
        var members = view.members.filter { $0.service == .inService && !(isDraining && $0.name == view.node) }
        var excludedForFlapping = view.members.filter { $0.service == .damped && !$0.isClosed }
        // If no other member can take children, use the flapping ones.
        if !members.contains(where: { $0.traits.weight > 0 }) {
            members = (members + exchange(&excludedForFlapping, with: [])).sorted { $0.name < $1.name }
        }
        leavesOutSelfFenced =
            !selfFenced.isEmpty && members.contains { $0.traits.weight > 0 && !selfFenced.contains($0.name) }
        if leavesOutSelfFenced { members.removeAll { selfFenced.contains($0.name) } }
        incarnations = [:]
        changes += 1
        staying = []
        for member in view.members {
            incarnations[member.name] = member.incarnation
            if member.service != .draining, !(isDraining && member.name == view.node) { staying.insert(member.name) }
        }
        if leavesOutSelfFenced { staying.subtract(selfFenced) }
        loads = loads.filter { incarnations[$0.key] != nil }
        let living = Set(incarnations.values)
        narrowed = narrowed.mapValues { RestrictedKind(lacking: $0.lacking.intersection(living)) }
            .filter { !$0.value.lacking.isEmpty }
        for kind in failing.keys where narrowed[kind] == nil { narrowed[kind] = RestrictedKind(lacking: []) }
        plainKind = nil
        flapping = excludedForFlapping.map(PlacementView.Candidate.init)
        let candidates = members.map(PlacementView.Candidate.init)
        base = Choice(PlacementView(version: view.version, node: view.node, members: candidates))
        base.view.failing = failing
    }

    /// Records that a member's incarnation cannot run a kind, which excludes it for children of that kind.
    ///
    /// - Returns: whether this is new information.
    package mutating func note(_ node: NodeName, _ incarnation: Incarnation, lacks kind: ProcessKind) -> Bool {
        guard incarnations[node] == incarnation else { return false }
        if narrowed.count >= Limits.kindsPerHub, narrowed[kind] == nil { return false }
        if plainKind == kind { plainKind = nil }
        narrowed[kind]?.choice = nil
        return narrowed[kind, default: RestrictedKind(lacking: [])].lacking.insert(incarnation).inserted
    }

    package func lacks(_ kind: ProcessKind, _ node: NodeName) -> Bool {
        guard let incarnations = incarnations[node] else { return false }
        return narrowed[kind]?.lacking.contains(incarnations) ?? false
    }

    /// Whether a member lacks a kind, for good or because the kind fails on it.
    package func avoids(_ kind: ProcessKind, _ node: NodeName) -> Bool {
        lacks(kind, node) || failing[kind]?.contains(node) == true
    }

    package func lackedKinds(of incarnation: Incarnation) -> [ProcessKind] {
        narrowed.filter { $0.value.lacking.contains(incarnation) }.map(\.key).sorted()
    }

    /// The candidates for a kind, or `nil` if all members can run it.
    private mutating func narrowChoice(for kind: ProcessKind?) -> Choice? {
        guard !narrowed.isEmpty, let kind, kind != plainKind else { return nil }
        guard let known = narrowed[kind] else {
            plainKind = kind
            return nil
        }
        if let choice = known.choice { return choice }
        var view = base.view
        view.members.removeAll { member in incarnations[member.name].map(known.lacking.contains) ?? false }
        let narrow = Choice(view)
        narrowed[kind]?.choice = narrow
        narrowed[kind]?.working = view.working(for: kind).map(Choice.init)
        return narrow
    }

    /// The candidates that can run a child, and those of them among which the hash chooses, once `narrowChoice` has
    /// given `narrow`. Nothing is cached for a requirement, because each child may have its own.
    private func choices(
        for kind: ProcessKind?, among narrow: Choice?, _ requirement: [String: String]
    ) -> (able: Choice, working: Choice) {
        if requirement.isEmpty {
            guard let narrow, let kind else { return (base, base) }
            return (narrow, narrowed[kind]?.working ?? narrow)
        }
        var view = (narrow ?? base).view
        view.members.removeAll { !$0.takes(requirement) }
        // A member that runs 1.6 would wait for the unfit node that the id hashes to, so it is the last resort.
        if view.members.contains(where: { !older.contains($0.name) }) {
            view.members.removeAll { older.contains($0.name) }
        }
        let able = Choice(view)
        return (able, kind.flatMap(view.working(for:)).map(Choice.init) ?? able)
    }

    /// The members that may get a new child.
    mutating func takers(of kind: ProcessKind, requires: [String: String]) -> [PlacementView.Candidate] {
        let narrow = narrowChoice(for: kind)
        return choices(for: kind, among: narrow, requires).working.view.members.filter { $0.weight > 0 }
    }

    var haveAllKinds: Bool { narrowed.isEmpty }

    func hasMember(meeting requirement: [String: String]) -> Bool {
        base.view.members.contains { $0.takes(requirement) }
    }
}

// MARK: - Owners

extension Candidates {
    /// Whether the hash alone determines each unrecorded owner: the strategy hashes and all members run all kinds.
    package var isPlain: Bool { narrowed.isEmpty && method == .hashed }

    package var isAlone: Bool { base.view.members.count == 1 }

    /// The owner by hashing, regardless of the strategy. All nodes with the same view agree on it.
    package func owner(ofHash hash: UInt64) -> NodeName? { base.owner(ofHash: hash) }

    /// The owner of one child, or `nil` if it currently has none.
    ///
    /// - Parameter nodes: the child's recorded nodes, or a custom strategy's answer. The strategy is never called here,
    ///   because it may be slow.
    package mutating func owner(
        of id: ChildID, hash: UInt64, kind: ProcessKind?, on nodes: [NodeName], requires: [String: String] = [:]
    ) -> NodeName? {
        let narrow = narrowChoice(for: kind)
        if nodes.isEmpty, narrow == nil, requires.isEmpty, method == .hashed { return owner(ofHash: hash) }
        let (able, choice) = choices(for: kind, among: narrow, requires)
        // A node that was named keeps a child that fails on it, unless it was only chosen for its load.
        if let host = nodes.first(where: (loadMeasurement == nil ? able : choice).contains) { return host }
        switch method {
        case .hashed: return choice.owner(ofHash: hash)
        case .guided: return nodes.isEmpty || nodes.contains(.anywhere) ? choice.owner(ofHash: hash) : nil
        case .asked:
            // If the chosen nodes are present but lack the kind or a label, fall back to hashing.
            let isFree = nodes.contains(.anywhere) || nodes.contains(where: base.contains)
            return isFree ? choice.owner(ofHash: hash) : nil
        }
    }

    /// The owner of a child, and those that would own it next.
    package mutating func ranking(
        hash: UInt64, kind: ProcessKind?, on nodes: [NodeName], requires: [String: String] = [:],
        count: Int = Limits.moveTargets + 1
    ) -> [NodeName] {
        let narrow = narrowChoice(for: kind)
        let (able, choice) = choices(for: kind, among: narrow, requires)
        let named = method == .hashed ? [] : nodes.withoutRepeat.filter(able.contains)
        if method == .guided, !nodes.isEmpty, !nodes.contains(.anywhere) { return named }
        return named + choice.ranking(ofHash: hash, copies: count).filter { !named.contains($0) }
    }
}

// MARK: - Recorded placements

extension Candidates {
    /// Whether the strategy is asked about each start.
    package var places: Bool { method != .hashed }

    /// Whether recorded placements are recomputed when a node joins. Only load-based strategies can opt in. The load
    /// balancer makes a plan instead.
    package var rebalances: Bool { method == .asked && movesOnJoin && loadMeasurement != nil && !balances }

    /// Whether a custom strategy must be called to find owners.
    package var isAsked: Bool { method == .asked }

    /// Whether none of the recorded nodes currently accepts children.
    package func areAway(_ recorded: [NodeName]) -> Bool {
        !recorded.isEmpty && !recorded.contains(.anywhere) && !recorded.contains(where: base.contains)
    }

    /// Whether the strategy must be called again because all recorded nodes are gone or draining.
    package func areLost(_ recorded: [NodeName]) -> Bool {
        method == .asked && areAway(recorded) && !recorded.contains(where: staying.contains)
    }

    package var view: PlacementView {
        var view = base.view
        for index in view.members.indices { view.members[index].load = loads[view.members[index].name] }
        return view
    }

    /// The view for `owners`, which must be the same on every node. Otherwise each could name another node as the
    /// owner, and none would start the child.
    package var commonView: PlacementView {
        var view = view
        if !flapping.isEmpty { view.members = (view.members + flapping).sorted { $0.name < $1.name } }
        return view
    }

    /// The nodes for a child whose owner was named in ``commonView``. Hashing stands in for an owner that flaps.
    package func nodes(owner: NodeName) -> [NodeName] {
        flapping.contains { $0.name == owner } ? [.anywhere] : [owner]
    }

    package func load(of node: NodeName) -> Double? { loads[node] }

    package mutating func note(load: Double, of node: NodeName) {
        guard incarnations[node] != nil, load.isFinite else { return }
        loads[node] = min(max(load, 0), 1)
    }
}

/// Equality compares only the candidates, because strategies are not equatable.
extension Candidates: Hashable {
    package static func == (left: Self, right: Self) -> Bool {
        left.base == right.base && left.incarnations == right.incarnations
            && left.narrowed.mapValues(\.lacking) == right.narrowed.mapValues(\.lacking)
    }
    package func hash(into hasher: inout Hasher) { hasher.combine(base.view.version) }
}

extension [NodeName] {
    /// The recorded nodes of a child that a user has pinned under the load balancer, whose own choices are one node. The
    /// node is named twice, a form that 1.6 preserves and treats as that node.
    package static func balancerPin(_ node: NodeName) -> Self { [node, node] }

    var withoutRepeat: Self { count == 2 && self[0] == self[1] ? [self[0]] : self }
}
