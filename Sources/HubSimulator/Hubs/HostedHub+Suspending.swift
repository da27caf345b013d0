// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Instances of a side without quorum, as the shipped shell does it: they keep their states and refuse who calls.

extension HostedHub {
    func suspend(_ id: InstanceID) {
        guard let number = places[id], let instance = instances[number], instance.phase == .running else { return }
        releaseAnswers(number, isSafe: false)
        let refused = instances[number]?.gate.suspend() ?? []
        for waiter in instances[number]?.take(refused) ?? [] { answer(waiter, .refusal(.partitioned), id.epoch) }
    }

    func resume(_ id: InstanceID) {
        guard let number = places[id], let instance = instances[number], instance.phase == .running else { return }
        world.calls.goesOn(id.child, with: instance.state, on: self)
        begin(instances[number]?.gate.open() ?? [], number)
    }
}

// MARK: - S10

/// What a node was told of its side, counted without the machine's own book: the most members that it saw at a time.
struct SideBook {
    /// So many members are enough, if it is not more than half that is needed.
    private let enough: Int?
    private var members: [Member] = []
    private var most = 0

    /// `nil` where it is not the number of members that decides.
    init?(_ strategy: any PartitionStrategy) {
        switch strategy {
        case is MajorityQuorum: enough = nil
        case let fixed as StaticQuorum: enough = fixed.members
        default: return nil
        }
    }

    /// Who leaves in good order is no longer counted, nor whom a member learns to be gone for good.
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
    /// An operator says that nobody is missing, right or wrong: who is there counts from then on, wherever that is heard.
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
