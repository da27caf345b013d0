// SPDX-License-Identifier: Apache-2.0

// The load balancer decides inside the machine, unlike other strategies, because each choice must count all earlier
// ones. This file gives ``Balance`` its facts.

extension HubContext {
    /// The view for a strategy's `place`.
    var placementView: PlacementView {
        var view = candidates.view
        view.members = withCosts(view.members)
        return view
    }

    private func withCosts(_ members: [PlacementView.Candidate]) -> [PlacementView.Candidate] {
        members.map { member in
            var member = member
            member.cost = registry.costs.cost(on: member.name)
            member.load = candidates.load(of: member.name)
            return member
        }
    }

    /// The least loaded member that can run a root, and if possible all its descendants.
    mutating func leastLoaded(for child: Child) -> NodeName? {
        let own = candidates.takers(of: child.kind, requires: child.requires)
        let kinds = candidates.haveAllKinds ? [] : kinds(below: child.id)
        let all = own.filter { member in !kinds.contains { candidates.lacks($0, member.name) } }
        let cost = child.cost + registry.costs.cost(below: child.id)
        return Balance(withCosts(all.isEmpty ? own : all))
            .leastLoaded(for: cost, hash: SlotTable.hash(child.id.rawValue))
    }

    private func kinds(below root: ChildID) -> Set<ProcessKind> {
        Set(registry.descendants(of: [root]).joined().compactMap { registry.peek($0).flatMap(registry.kind(of:)) })
    }

    /// What a rebalancing needs to know. It reads the whole registry, and counts each tree on its root's owner.
    ///
    /// - Parameter lacks: whether a member lacks a kind. The hub itself learns that only once it has been asked to run it.
    mutating func rebalancing(lacks: (NodeName, ProcessKind) -> Bool = { _, _ in false }) -> Rebalancing {
        var result = Rebalancing(balance: Balance(candidates.view.members))
        var (index, steps) = (UInt32(0), Int.max)
        while let slot = registry.nextSlot(from: &index, steps: &steps) {
            guard let child = registry.child(of: slot), child.link == nil, !child.id.isSystem,
                let node = owner(of: slot)
            else { continue }
            let cost = child.cost + registry.costs.cost(below: child.id)
            result.balance.add(cost, to: node)
            // The move of a child that does not run, as after it has given up, would never end.
            if registry.placedOn(slot) == .balancerPin(node) || registry.routes(of: slot).isEmpty { continue }
            let kinds = kinds(below: child.id).union([child.kind])
            let targets = candidates.takers(of: child.kind, requires: child.requires).map(\.name).filter { name in
                !kinds.contains { candidates.avoids($0, name) || lacks(name, $0) }
            }
            result.movable[Balance.Group(on: node, cost: cost, targets: targets), default: []].append(child.id)
        }
        return result
    }
}

/// The facts for a rebalancing, from which its moves can be planned outside the machine.
package struct Rebalancing: Sendable {
    var balance: Balance
    var movable: [Balance.Group: [ChildID]] = [:]

    package var moves: [RebalanceMove] { balance.moves(of: movable) }
}
