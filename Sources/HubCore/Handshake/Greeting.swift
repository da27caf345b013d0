// SPDX-License-Identifier: Apache-2.0

/// The result of a valid hello: the peer's identity and the negotiated parameters.
package struct Greeting: Hashable, Sendable {
    package var node: NodeName
    package var incarnation: Incarnation
    package var lane: LinkLane
    /// The features that both nodes support.
    package var features: Features
    /// The highest version of the protocol that both speak.
    package var protocolVersion: UInt16
    /// The dialer knows that all connections of a lower generation are dead. 0 unless it named its destination.
    package var generation: UInt64
    /// The port on which the peer can be dialed, 0 if it does not listen.
    package var port: UInt16
    /// The node that the peer asks to be connected to, instead of this one.
    package var onward: NodeName?
}
