// SPDX-License-Identifier: Apache-2.0

/// One node of the cluster, as strategies and users see it.
public struct Member: Hashable, Sendable {
    /// The node's name, which is unique in the cluster and outlasts its incarnations.
    public var name: NodeName
    /// The node's current incarnation.
    package var incarnation: Incarnation
    /// The node's weight, zone and labels, which are fixed for an incarnation.
    public var traits: NodeTraits
    /// The hubs that run on the node, sorted.
    public var hubs: [HubID]
    /// Whether the node accepts new children, only keeps its own, or is moving them away.
    public var service: Service
    /// Where the node can be dialed, `nil` if it does not listen.
    package var address: PeerAddress?
    /// Whether the node is cordoned or drained, and not shutting down.
    package var isClosed = false
    /// The hubs that are draining on the node.
    package var endingHubs: [HubID] = []

    package init(
        name: NodeName, incarnation: Incarnation, traits: NodeTraits = NodeTraits(), hubs: [HubID] = [],
        service: Service = .inService, address: PeerAddress? = nil
    ) {
        self.name = name
        self.incarnation = incarnation
        self.traits = traits
        self.hubs = hubs
        self.service = service
        self.address = address
    }

    /// Whether a node accepts children.
    public enum Service: UInt8, Hashable, Sendable, CaseIterable {
        /// The node accepts new children.
        case inService = 0
        /// The node is moving all its children away and accepts no new ones.
        case draining = 1
        /// The node keeps its children but gets no new ones, because it is cordoned or has been flapping.
        case damped = 2
    }
}

/// Attributes that an operator sets on a node, for use by strategies.
public struct NodeTraits: Hashable, Sendable {
    /// The node's share of children relative to other nodes; 1 by default.
    public var weight: Double
    /// The node's failure domain. Nodes in one zone are expected to fail together.
    public var zone: String?
    /// Your own attributes for strategies: at most 32, with keys and values of up to 255 UTF-8 bytes.
    public var labels: [String: String]

    /// Creates traits; by default, a node has weight 1, no zone and no labels.
    public init(weight: Double = 1, zone: String? = nil, labels: [String: String] = [:]) {
        self.weight = weight
        self.zone = zone
        self.labels = labels
    }
}

extension [Member] {
    /// The incarnation of each member, by its name.
    package var incarnations: [NodeName: Incarnation] { reduce(into: [:]) { $0[$1.name] = $1.incarnation } }
}
