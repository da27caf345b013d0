// SPDX-License-Identifier: Apache-2.0

/// The input of a distribution strategy: the members that accept children, in one version of the view.
public struct PlacementView: Hashable, Sendable {
    /// The version, which increases with each view of this node.
    public var version: UInt64
    /// The node that calls the strategy.
    public var node: NodeName
    /// The members that accept children, sorted by name.
    public var members: [Candidate]
    /// The members on which each kind keeps failing.
    var failing: [ProcessKind: Set<NodeName>] = [:]

    /// Creates a view, for example to test a strategy. Pass the members sorted by name.
    public init(version: UInt64, node: NodeName, members: [Candidate]) {
        self.version = version
        self.node = node
        self.members = members
    }

    /// A member that accepts children.
    public struct Candidate: Hashable, Sendable {
        /// The name by which a strategy returns this member.
        public var name: NodeName
        /// The node's share of children relative to other nodes; 1 by default.
        public var weight: Double
        /// The node's failure domain, or `nil` if its traits name none.
        public var zone: String?
        /// The labels of the node's traits.
        public var labels: [String: String]
        /// The load that the node reported, from 0 to 1, or `nil` if it reported none.
        public var load: Double?
        /// The sum of its children's costs, if the strategy uses load.
        package var cost = 0

        /// Creates a candidate, for example to test a strategy.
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

extension PlacementView {
    /// The view without the members on which a kind keeps failing; `nil` if there is none, or no other would be left.
    func working(for kind: ProcessKind) -> PlacementView? {
        guard let nodes = failing[kind] else { return nil }
        var view = self
        view.members.removeAll { nodes.contains($0.name) }
        return view.members.contains { $0.weight > 0 } ? view : nil
    }
}

extension [String: String] {
    /// Whether these labels of a node include all the required ones.
    package func meet(_ requirement: Self) -> Bool { requirement.allSatisfy { self[$0.key] == $0.value } }

    /// As in `gpu=yes, region=eu`.
    package var asLabels: String { map { "\($0.key)=\($0.value)" }.sorted().joined(separator: ", ") }
}

extension PlacementView.Candidate {
    /// Whether the member can be chosen for a child with this requirement.
    func takes(_ requirement: [String: String]) -> Bool { weight > 0 && labels.meet(requirement) }

    package init(_ member: Member) {
        self.init(
            name: member.name, weight: member.traits.weight, zone: member.traits.zone, labels: member.traits.labels)
    }
}
