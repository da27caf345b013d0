// SPDX-License-Identifier: Apache-2.0

/// The first message on every connection. The dialer sends its hello, and the listener replies with its own.
///
/// A connection is never admitted before the peer's hello arrives.
package struct Hello: Hashable, Sendable {
    package var lowestProtocol: UInt16
    package var highestProtocol: UInt16
    package var cluster: ClusterName
    package var node: NodeName
    package var incarnation: Incarnation
    package var features: Features
    package var lane: LinkLane
    /// Orders the connections of one pair of nodes: the dialer knows every connection of a lower generation to be dead.
    package var generation: UInt64
    /// The intended peer. `nil` if the dialer knows only an address, and in a listener's hello.
    package var destination: NodeName?
    /// The port on which the node itself can be dialed, 0 if it does not listen.
    package var port: UInt16

    package init(
        identity: NodeIdentity, lane: LinkLane = .main, generation: UInt64 = 0, destination: NodeName? = nil
    ) {
        lowestProtocol = identity.lowestProtocol
        highestProtocol = identity.highestProtocol
        cluster = identity.cluster
        node = identity.node
        incarnation = identity.incarnation
        features = identity.features
        port = identity.port
        self.lane = lane
        self.generation = generation
        self.destination = destination
    }
}

package struct NodeIdentity: Equatable, Sendable {
    package var lowestProtocol: UInt16 = 1
    package var highestProtocol: UInt16 = 1
    package var cluster: ClusterName
    package var node: NodeName
    package var incarnation: Incarnation
    package var features: Features = []
    /// The port on which the node can be dialed, 0 if it does not listen.
    package var port: UInt16 = 0

    package init(cluster: ClusterName, node: NodeName, incarnation: Incarnation) {
        self.cluster = cluster
        self.node = node
        self.incarnation = incarnation
    }
}

/// Optional protocol features. Two nodes use those that both support.
package struct Features: OptionSet, Hashable, Sendable {
    package let rawValue: UInt64
    package init(rawValue: UInt64) { self.rawValue = rawValue }

    /// In a dialer's hello: the listener is to pass the rest of the connection on to the destination.
    package static let asksForRelay = Features(rawValue: 1 << 62)
    /// What every node announces, and requires of its peers. Each bit stands for a feature that a release before 1.5
    /// lacks, so none may get another meaning.
    package static let required = Features(rawValue: 0x3CF0)
}

package enum LinkLane: UInt8, Hashable, Sendable, CaseIterable {
    /// Control and calls; one per pair of nodes.
    case main = 0
    /// Large transfers, so that they never delay a call; opened when first needed.
    case bulk = 1
}

package struct HandshakeRefusal: Error, Hashable, Sendable {
    package var reason: Reason
    /// The refusing node, if its name may be disclosed.
    package var node: NodeName?

    package init(_ reason: Reason, by node: NodeName? = nil) {
        self.reason = reason
        self.node = node
    }

    /// The reason for a refusal. Unknown values from newer versions decode as `unspecified`.
    package enum Reason: UInt8, Hashable, Sendable, CaseIterable {
        case unspecified = 0
        case protocolVersion = 1
        case otherCluster = 2
        /// The node name is empty, too long or holds control characters.
        case invalidName = 3
        /// The dialer reached a different node than it intended.
        case wrongDestination = 4
        case wrongCertificateName = 5
        case ownName = 6
        case ownAddress = 7
        case nameTaken = 8
        case duplicate = 9
        case noMainConnection = 10
        /// Too many peers or unfinished handshakes.
        case busy = 11
        case leaving = 12
        /// The first frame was not a hello, or could not be decoded.
        case garbage = 13
        case late = 14
    }
}
