// SPDX-License-Identifier: Apache-2.0

/// A message between the node machines of two nodes.
package enum NodeMessage: Equatable, Sendable {
    case membership(MembershipMessage)
    /// A message that only a newer version knows; it is counted and dropped.
    case unknown(UInt8)
}
