// SPDX-License-Identifier: Apache-2.0

/// The load balancer's decisions: where the next child goes, and which children move to even the members out.
///
/// Both make the sum of each member's squared cost, divided by its weight, as small as they can. That sum is least when
/// the costs are in proportion to the weights.
package struct Balance: Sendable {
    /// The members with a positive weight.
    private var members: [PlacementView.Candidate]

    package init(_ members: [PlacementView.Candidate]) { self.members = members.filter { $0.weight > 0 } }

    /// The member that a new child loads least, or `nil` if there is none. A measured load reduces a member's weight: a
    /// half-loaded one carries half as much as an idle one.
    ///
    /// - Parameter hash: of the child's id. It decides a tie, so that nodes which place at once choose differently.
    package func leastLoaded(for cost: Int, hash: UInt64) -> NodeName? {
        let known = members.compactMap(\.load)
        let usual = known.isEmpty ? 0 : known.reduce(0, +) / Double(known.count)
        let ranked = members.lazy.map { member in
            let room = max(Self.leastRoom, 1 - (member.load ?? usual))
            let tie = Mix.finish(hash ^ XXHash64.hash(member.name.rawValue))
            return (level: Self.level(of: member, adding: cost) / room, tie: tie, name: member.name)
        }
        return ranked.min { ($0.level, $0.tie) < ($1.level, $1.tie) }?.name
    }

    package mutating func add(_ cost: Int, to node: NodeName) {
        if let index = members.firstIndex(where: { $0.name == node }) { members[index].cost += cost }
    }

    /// The member's cost for each unit of weight, halfway through a change. Times the change, it is half of what the
    /// sum of squares changes by.
    private static func level(of member: PlacementView.Candidate, adding cost: Int) -> Double {
        (Double(member.cost) + Double(cost) / 2) / member.weight
    }

    /// Lets children be placed even if all members are full.
    private static var leastRoom: Double { 0.01 }
}

// MARK: - Rebalancing

/// The move of one process, with its descendants, that a rebalancing has planned.
public struct RebalanceMove: Hashable, Sendable {
    /// The process, which is the root if it is in a tree.
    public let id: ChildID
    /// The node that it leaves.
    public let from: NodeName
    /// The node that it goes to.
    public let to: NodeName
}

extension Balance {
    /// What children have in common if it does not matter which of them moves.
    package struct Group: Hashable, Sendable {
        var node: NodeName
        let cost: Int
        let targets: [NodeName]

        package init(on node: NodeName, cost: Int, targets: [NodeName]) {
            self.node = node
            self.cost = cost
            self.targets = targets
        }
    }

    private typealias Movable = (group: Group, children: [(id: ChildID, from: NodeName)])

    /// Takes the move that evens the members out most, until none helps. So a second plan is empty. It ignores the
    /// measured load, which never stops changing.
    ///
    /// - Parameter movable: the children that may move. The members' costs include them.
    package consuming func moves(of movable: [Group: [ChildID]]) -> [RebalanceMove] {
        // Sorted, so that all nodes with the same registry make the same plan.
        var groups: [Movable] = movable.map { group, ids in (group, ids.sorted().map { ($0, group.node) }) }
        groups.sort { $0.children[0].id < $1.children[0].id }
        var places = Dictionary(uniqueKeysWithValues: groups.indices.map { (groups[$0].group, $0) })
        while let (index, target) = bestMove(among: groups), let child = groups[index].children.popLast() {
            var group = groups[index].group
            add(-group.cost, to: group.node)
            add(group.cost, to: target)
            group.node = target
            let place = places[group] ?? groups.count
            if places.updateValue(place, forKey: group) == nil { groups.append((group, [])) }
            groups[place].children.append(child)
        }
        let all = groups.flatMap { group, children in
            children.map { RebalanceMove(id: $0.id, from: $0.from, to: group.node) }
        }
        return all.filter { $0.from != $0.to }.sorted { $0.id < $1.id }
    }

    private func bestMove(among groups: [Movable]) -> (group: Int, target: NodeName)? {
        var best: (group: Int, target: NodeName)?
        var most = 0.0
        for (index, (group, children)) in groups.enumerated() where !children.isEmpty {
            guard let source = members.first(where: { $0.name == group.node }) else { continue }
            let before = Self.level(of: source, adding: -group.cost)
            for target in members {
                let gain = (before - Self.level(of: target, adding: group.cost)) * Double(group.cost)
                if gain > most, group.targets.contains(target.name) { (best, most) = ((index, target.name), gain) }
            }
        }
        return best
    }
}
