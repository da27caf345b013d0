// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Tracks quorum independently of the machine, from the largest view that the node has seen.
struct SideBook {
    /// The static quorum size, or `nil` for a majority.
    private let enough: Int?
    private var members: [Member] = []
    /// The members that it has lost from sight, and that `most` still counts.
    private var missing: [Member] = []
    private var most = 0
    /// Whether the last event was a message that has had no effects yet.
    var hasMessages = false

    /// Fails unless the strategy is a majority or static quorum.
    init?(_ strategy: any PartitionStrategy) {
        switch strategy {
        case is MajorityQuorum: enough = nil
        case let fixed as StaticQuorum: enough = fixed.members
        default: return nil
        }
    }

    /// Stops counting members that left gracefully or are known to be permanently gone.
    ///
    /// - Returns: those that this view shows to have left.
    mutating func see(_ view: MemberView) -> [Incarnation] {
        let left = members.filter { !view.contains($0.name) && view.departure(of: $0.name, $0.incarnation) == .left }
        // A leave still counts after its node has returned, until the cluster has been whole again.
        let isCounted = left.isEmpty && view.members.count < most
        missing = isCounted ? (missing + members).filter { view[$0.name]?.incarnation != $0.incarnation } : []
        members = view.members
        most = left.isEmpty ? max(most, members.count) : members.count
        return left.map(\.incarnation)
    }

    /// - Parameter left: the members that any node has seen leave, of which it may have told this one.
    func lacksQuorum(without left: Set<Incarnation>) -> Bool {
        let most = most - missing.count { left.contains($0.incarnation) }
        guard let enough else { return members.count * 2 <= most }
        return members.count < min(enough, most)
    }
}

extension HostedHub {
    /// Simulates an operator resetting the cluster size to the current members, rightly or not.
    func resetClusterSize() {
        world.areSidesSet = true
        post(.clusterSizeReset)
    }

    /// A side without quorum starts nothing.
    func checkSide(after event: HubEvent, _ effects: ArraySlice<HubEffect>) {
        if world.areSidesSet { return }
        // The effects of an event include those of the messages just before it, which came while there was a quorum.
        let mayStart = side?.hasMessages == true && side?.lacksQuorum(without: world.leavers) == false
        if case .received = event { side?.hasMessages = effects.isEmpty } else { side?.hasMessages = false }
        if case .viewChanged(let view) = event { world.leavers.formUnion(side?.see(view) ?? []) }
        guard !mayStart, side?.lacksQuorum(without: world.leavers) ?? false else { return }
        for effect in effects {
            switch effect {
            case .startInstances(let orders):
                complain(.quorum, "\(orders[0].child.id) is started on a side without quorum (S10)")
            case .openInstances(let orders):
                complain(.quorum, "\(orders[0].instance.child) is opened on a side without quorum (S10)")
            default: break
            }
        }
    }
}
