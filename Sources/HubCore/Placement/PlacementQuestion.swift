// SPDX-License-Identifier: Apache-2.0

/// A request to a strategy to place children. The strategy may be slow, so it runs outside the state machine, which
/// receives the answer as an event.
/// A strategy's `place` returns nodes that are *recorded* with the child. Its `owners` is instead called again whenever
/// the members change.
package struct PlacementQuestion: Equatable, Sendable {
    package var reason: Reason
    package var children: [Child]
    /// The start options, or `nil` if the question is not about a start.
    package var options: StartOptions?
    package var view: PlacementView

    package init(reason: Reason, children: [Child], options: StartOptions? = nil, view: PlacementView) {
        self.reason = reason
        self.children = children
        self.options = options
        self.view = view
    }

    package enum Reason: Hashable, Sendable {
        case start(OperationID)
        /// The nodes chosen for the operation's children at these indices left before the children started.
        case startElsewhere(OperationID, [Int])
        /// All recorded nodes are gone.
        case lost([PlacedChild])
        /// The members changed, so `owners` is called for children without a recorded placement.
        case owners([SlotReference], change: UInt64)
    }
}

/// Identifies a child, and the version of its registry entry when the strategy was asked.
package struct PlacedChild: Hashable, Sendable {
    package var slot: SlotReference
    package var stamp: Stamp
}

package enum PlacementAnswer: Equatable, Sendable {
    /// The nodes to record for each child. Empty if the strategy's `owners` decides.
    case nodes([[NodeName]])
    /// The result of `owners` for each child, recomputed whenever the members change.
    case owners([[NodeName]])
    case refused

    var rows: [[NodeName]] {
        switch self {
        case .nodes(let rows), .owners(let rows): rows
        case .refused: []
        }
    }
}

extension PlacementQuestion {
    private var isStart: Bool { if case .start = reason { true } else { false } }

    /// Calls the strategy and validates its answer.
    ///
    /// - Throws: ``HubError`` if the strategy rejects a start or places it invalidly.
    package func answer(of strategy: any DistributionStrategy) throws(HubError) -> PlacementAnswer {
        if children.contains(where: bypassesStrategy) { return try answerWithoutSome(of: strategy) }
        if isStart, let options { try strategy.validate(children, options) }
        guard children.contains(where: { !$0.requires.isEmpty }) else { return try choice(of: strategy) }
        if isStart, options?.isDeclared != true { for child in children { try checkNamedNodesAreFit(for: child) } }
        return try strategy is GuidedDistribution ? choice(of: strategy) : choiceAmongFitMembers(of: strategy)
    }

    /// Asks the strategy once for each set of fit members, and shows it only those. A child without any is not asked
    /// about: it keeps its recorded nodes, or else goes by hashing to the fit members that join.
    private func choiceAmongFitMembers(of strategy: any DistributionStrategy) throws(HubError) -> PlacementAnswer {
        let isLost = if case .lost = reason { true } else { false }
        var isRecorded = isLost
        var rows = children.map { isLost ? $0.nodes : [.anywhere] }
        let groups = Dictionary(grouping: children.indices) { index in
            let requires = children[index].requires
            return view.members.indices.filter { requires.isEmpty || view.members[$0].takes(requires) }
        }
        for (fit, indices) in groups.sorted(by: { $0.value[0] < $1.value[0] }) where !fit.isEmpty {
            var part = self
            part.children = indices.map { children[$0] }
            part.view.members = fit.map { view.members[$0] }
            let answer = try part.choice(of: strategy)
            if case .nodes = answer { isRecorded = true }
            let isComplete = answer.rows.count == indices.count
            for (place, index) in indices.enumerated() {
                rows[index] = isComplete ? answer.rows[place] : isLost ? [] : [.anywhere]
            }
        }
        return isRecorded ? .nodes(rows) : .owners(rows)
    }

    private func checkNamedNodesAreFit(for child: Child) throws(HubError) {
        let named = nodes(of: child)
        for member in view.members where named.contains(member.name) && !member.labels.meet(child.requires) {
            let why = "\(child.id) requires \(child.requires.asLabels), which \(member.name) lacks: name other nodes"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
    }

    private func choice(of strategy: any DistributionStrategy) throws(HubError) -> PlacementAnswer {
        if case .owners = reason { return .owners(owners(of: strategy)) }
        guard let rows = strategy.place(children, options, copies: 1, in: view) else {
            if isStart, let child = children.first(where: { !nodes(of: $0).isEmpty && !isAsleep($0.id) }) {
                throw .unread(child.id)
            }
            return try byOwners(strategy)
        }
        if isStart { return .nodes(try checked(rows)) }
        guard rows.count == children.count else { return .nodes([]) }
        let members = Set(view.members.map(\.name))
        return .nodes(
            zip(children, rows).map { child, row in
                // An unchanged list means that the child waits for those nodes.
                row == child.nodes ? row : row.filter { $0 == .anywhere || members.contains($0) }
            })
    }

    /// The hub's own system processes are placed by hashing, and a child with a parent by its root.
    private func bypassesStrategy(_ child: Child) -> Bool { child.id.isSystem || child.link != nil }

    /// Asks the strategy only about the children that do not bypass it.
    private func answerWithoutSome(of strategy: any DistributionStrategy) throws(HubError) -> PlacementAnswer {
        var rest = self
        rest.children.removeAll(where: bypassesStrategy)
        let none: PlacementAnswer = if case .owners = reason { .owners([]) } else { .nodes([]) }
        let answer = rest.children.isEmpty ? none : try rest.answer(of: strategy)
        guard answer.rows.count == rest.children.count else { return answer }
        var rows = answer.rows[...]
        func all(_ own: (ChildID) -> [NodeName]) -> [[NodeName]] {
            children.map { bypassesStrategy($0) ? own($0.id) : rows.removeFirst() }
        }
        if case .nodes = answer { return .nodes(all { _ in [.anywhere] }) }
        return .owners(all { RendezvousHashing().owners(of: [$0], copies: 1, in: view).first ?? [] })
    }

    /// Asks again about each kind that fails on some members, without those. If the strategy then names no node, its
    /// first answer stands.
    private func owners(of strategy: any DistributionStrategy) -> [[NodeName]] {
        var rows = strategy.owners(of: children.map(\.id), copies: 1, in: view)
        for kind in view.failing.keys.sorted() where rows.count == children.count {
            let indices = children.indices.filter { children[$0].kind == kind }
            guard !indices.isEmpty, let working = view.working(for: kind) else { continue }
            let others = strategy.owners(of: indices.map { children[$0].id }, copies: 1, in: working)
            for (index, row) in zip(indices, others) where !row.isEmpty { rows[index] = row }
        }
        return rows
    }

    /// Falls back to `owners`. For lost children it only clears the recorded nodes, and `owners` is called later.
    private func byOwners(_ strategy: any DistributionStrategy) throws(HubError) -> PlacementAnswer {
        if case .lost = reason { return .nodes([]) }
        let rows = owners(of: strategy)
        if isStart { return .owners(try checked(rows)) }
        return .owners(rows.count == children.count ? rows : [])
    }

    private func checked(_ rows: [[NodeName]]) throws(HubError) -> [[NodeName]] {
        guard rows.count == children.count else {
            throw HubError(
                .invalidConfiguration,
                "the hub's distribution named nodes for \(rows.count) of \(children.count) children",
                outcome: .notExecuted)
        }
        let members = Set(view.members.map(\.name))
        for (child, row) in zip(children, rows) { try check(row, for: child.id, members) }
        return rows
    }

    private func nodes(of child: Child) -> [NodeName] { options?.nodes[child.id] ?? child.nodes }

    private func isAsleep(_ child: ChildID) -> Bool { options?.sleepers[child] != nil }

    private func check(_ row: [NodeName], for child: ChildID, _ members: Set<NodeName>) throws(HubError) {
        guard !row.isEmpty, row.count <= Limits.peers else {
            let what =
                row.isEmpty
                ? "the distribution chose no node for \(child)" : "\(child) is assigned to \(row.count) nodes"
            throw HubError(row.isEmpty ? .tooFewNodes : .invalidConfiguration, what, outcome: .notExecuted)
        }
        // A declared or sleeping child may list absent nodes and waits for them.
        if options?.isDeclared ?? false || isAsleep(child) { return }
        for name in row where name != .anywhere && !members.contains(name) {
            throw HubError(
                .unknownNode, "\(child) is assigned to \(name), which is not a member that takes children",
                outcome: .notExecuted)
        }
    }
}

extension HubError {
    /// The error for a child that specifies nodes which the hub's distribution would ignore.
    package static func unread(_ child: ChildID) -> HubError {
        HubError(
            .invalidConfiguration, "nodes are specified for \(child), but the hub's distribution is not guided",
            outcome: .notExecuted)
    }
}
