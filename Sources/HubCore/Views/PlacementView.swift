// SPDX-License-Identifier: Apache-2.0

/// The input of a distribution strategy: the members that accept children, in one version of the view.
public struct PlacementView: Hashable, Sendable {
    /// The version, which increases with each view of this node.
    public var version: UInt64
    /// The node that calls the strategy.
    public var node: NodeName
    /// The members that accept children, sorted by name.
    public var members: [Candidate]

    public init(version: UInt64, node: NodeName, members: [Candidate]) {
        self.version = version
        self.node = node
        self.members = members
    }

    /// A member that accepts children.
    public struct Candidate: Hashable, Sendable {
        public var name: NodeName
        /// The node's share of children relative to other nodes; 1 by default.
        public var weight: Double
        public var zone: String?
        public var labels: [String: String]
        /// The load that the node reported, from 0 to 1, or `nil` if it reported none.
        public var load: Double?

        public init(
            name: NodeName, weight: Double = 1, zone: String? = nil, labels: [String: String] = [:],
            load: Double? = nil
        ) {
            self.name = name
            self.weight = weight
            self.zone = zone
            self.labels = labels
            self.load = load
        }
    }
}

extension PlacementView.Candidate {
    init(_ member: Member) {
        self.init(
            name: member.name, weight: member.traits.weight, zone: member.traits.zone, labels: member.traits.labels)
    }
}
