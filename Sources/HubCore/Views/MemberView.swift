// SPDX-License-Identifier: Apache-2.0

/// The settled, versioned list of members on which a node bases its decisions.
///
/// A change to a member appears once that member has been stable for the settle time. A view is local to one node and
/// only a hint. Anything that needs agreement requires an explicit grant.
package struct MemberView: Equatable, Sendable {
    /// Increases with each view of this node (S15 in PROMISES.md).
    package var version: UInt64
    package var node: NodeName
    package var status: MembershipStatus
    /// Sorted by name; the node itself is among them once it serves.
    package var members: [Member]
    package var departures: [Departure]
    /// Whether the node has just joined, and has yet to reach members that it has heard of.
    package var isPartial = false
    /// Whether the members may be all that there is of the cluster. If not, nodes that this one cannot reach may be
    /// running, and a node without states would answer as if every process were new.
    package var mayFound = true

    package init(
        version: UInt64, node: NodeName, status: MembershipStatus, members: [Member], departures: [Departure] = []
    ) {
        self.version = version
        self.node = node
        self.status = status
        self.members = members
        self.departures = departures
    }

    package subscript(name: NodeName) -> Member? { indexOfMember(of: name).map { members[$0] } }

    package func contains(_ name: NodeName) -> Bool { indexOfMember(of: name) != nil }

    private func indexOfMember(of name: NodeName) -> Int? {
        let index = members.partitioningIndex { $0.name >= name }
        return index < members.count && members[index].name == name ? index : nil
    }
}

// MARK: - Departures

package struct Departure: Equatable, Sendable {
    package var name: NodeName
    package var incarnation: Incarnation
    package var way: Way

    package init(_ name: NodeName, _ incarnation: Incarnation, _ way: Way) {
        self.name = name
        self.incarnation = incarnation
        self.way = way
    }

    package enum Way: UInt8, Hashable, Sendable, CaseIterable {
        /// The member does not respond. It may still run on the other side of a split.
        case silent = 0
        /// The member's OS process is known to have ended.
        case ended = 1
        case left = 2
    }
}

extension MemberView {
    package func departure(of name: NodeName, _ incarnation: Incarnation) -> Departure.Way {
        departures.last { $0.name == name && $0.incarnation == incarnation }?.way ?? .silent
    }

    /// The view restricted to the members that run a hub. All other members are listed as having left.
    package func members(running hub: HubID) -> MemberView {
        var own = self
        own.members = members.filter { $0.hubs.contains(hub) }
        for memberIndex in own.members.indices where own.members[memberIndex].endingHubs.contains(hub) {
            own.members[memberIndex].service = .draining
        }
        if own.members.count < members.count {
            own.departures += members.filter { !$0.hubs.contains(hub) }.map {
                Departure($0.name, $0.incarnation, .left)
            }
        }
        return own
    }
}

/// A node's own membership state. Arrows list the possible next states.
package enum MembershipStatus: UInt8, Equatable, Sendable, CaseIterable {
    /// The node has neither finished an exchange with a member nor decided that it is alone. It accepts no starts or
    /// stops. → serving, leaving, left
    case joining = 0
    /// → unsure, leaving, left
    case serving = 1
    /// The node was paused for longer than the failure timeout. It serves nothing until a member confirms that it is
    /// still in the view. → serving (perhaps under a new incarnation), leaving, left (if its name is taken)
    case unsure = 2
    /// The node drains, then announces its departure. → left, unsure (while draining)
    case leaving = 3
    case left = 4
}
