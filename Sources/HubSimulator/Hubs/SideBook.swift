// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Tracks quorum independently of the machine, from the largest view that the node has seen.
struct SideBook {
    /// The static quorum size, or `nil` for a majority.
    private let enough: Int?
    private var members: [Member] = []
    private var most = 0

    /// Fails unless the strategy is a majority or static quorum.
    init?(_ strategy: any PartitionStrategy) {
        switch strategy {
        case is MajorityQuorum: enough = nil
        case let fixed as StaticQuorum: enough = fixed.members
        default: return nil
        }
    }

    /// Stops counting members that left gracefully or are known to be permanently gone.
    mutating func see(_ view: MemberView) {
        let hasLeft = members.contains { member in
            !view.contains(member.name) && view.departure(of: member.name, member.incarnation) == .left
        }
        members = view.members
        most = hasLeft ? members.count : max(most, members.count)
    }

    var lacksQuorum: Bool {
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
        if case .viewChanged(let view) = event { side?.see(view) }
        guard side?.lacksQuorum ?? false else { return }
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
