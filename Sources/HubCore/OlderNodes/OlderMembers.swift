// SPDX-License-Identifier: Apache-2.0

// This folder has what only nodes of 1.1 need, as has the one of this name in `ProcessHub`. A release forms one cluster
// with the two before it, so both can go in 1.4.

/// The peers that run 1.1. Its owners and requesters announce a stop, and it finds an unlisted process only by having
/// it listed.
struct OlderMembers: Equatable, Sendable {
    private(set) var nodes: Set<NodeName> = []
    /// When a host of 1.1 has said that a child owes nothing, by the hash of the child's id.
    var settled: [UInt64: Instant] = [:]

    func contains(_ node: NodeName) -> Bool { !nodes.isEmpty && nodes.contains(node) }

    /// - Returns: whether this is news.
    mutating func see(_ node: NodeName, isOlder: Bool) -> Bool {
        isOlder ? nodes.insert(node).inserted : nodes.remove(node) != nil
    }
}
