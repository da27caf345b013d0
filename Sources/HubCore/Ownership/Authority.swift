// SPDX-License-Identifier: Apache-2.0

/// Grants ownership of a hub's children, so that each has at most one owner at any time.
///
/// By default a hub has no authority, and two nodes may start the same child during a partition. The products
/// `HubPostgres` and `HubEtcd` each provide one. A custom authority needs storage that all nodes can reach and that
/// supports conditional writes.
///
/// Requests may be slow or fail. The hub ignores late answers, and retries after an error or a timeout.
public protocol Authority: Sendable {
    /// Checks the settings before the first request. Does nothing by default.
    ///
    /// - Throws: ``HubError``, which fails the hub's initializer.
    func validate() throws(HubError)

    /// Acquires a lease. When the lease ends, the node loses ownership of its children in the hub.
    ///
    /// Called when the hub starts on the node, and again whenever a lease has ended.
    func lease(for hub: HubID, in cluster: ClusterName, to node: NodeName) async throws -> any OwnershipLease
}

extension Authority {
    /// By default, all settings are accepted.
    public func validate() throws(HubError) {}
}

/// A node's renewable right to own children in one hub.
///
/// Requests may be concurrent and may be reordered.
public protocol OwnershipLease: Sendable {
    /// Extends the lease.
    ///
    /// - Returns: how long the lease is guaranteed to last from the start of this call; `nil` if it has ended.
    func renew() async throws -> Duration?

    /// Grants or refuses each claim.
    ///
    /// A claim is granted if all three conditions hold:
    /// - Its epoch is above every epoch granted for the child or released by any node. The latest grant may be claimed
    ///   again, even under a later lease of the node.
    /// - The child is available: it has no owner, its owner's lease has ended, this lease owns it, or it was last
    ///   granted to the claim's ``OwnershipClaim/predecessor``.
    /// - This lease has not ended.
    ///
    /// - Returns: an answer for each claim, in their order.
    func claim(_ claims: [OwnershipClaim]) async throws -> [OwnershipAnswer]

    /// Frees the children of ended activations, unless they have been granted again since.
    func release(_ claims: [OwnershipClaim]) async throws

    /// Revokes the lease after the node has stopped its children, so other nodes can take over immediately.
    func end() async

    /// Reports changes of ownership until the task is cancelled. Does nothing by default.
    ///
    /// Reports are hints and may be lost. They let a refused claim be retried before its
    /// ``OwnershipAnswer/taken(for:)`` has passed, and let a node notice a revoked lease before its next renewal.
    func watch(_ report: @escaping @Sendable (OwnershipChange) -> Void) async

    /// Keeps a short text with this lease, and reads those of the hub's other leases. Returns none by default.
    ///
    /// Nodes that cannot reach each other learn from these notes which group is larger, and the smaller one gives up
    /// its children. Reading must also work after this lease has ended.
    ///
    /// - Parameter note: at most 64 bytes; `nil` keeps the last one, which is empty at first.
    /// - Returns: the note of each node whose lease has not ended, including this one.
    func notes(leaving note: String?) async throws -> [NodeName: String]
}

extension OwnershipLease {
    /// By default, it returns at once and reports nothing.
    public func watch(_ report: @escaping @Sendable (OwnershipChange) -> Void) async {}
    /// By default, it keeps no note and returns none.
    public func notes(leaving note: String?) async throws -> [NodeName: String] { [:] }
}

/// A change that may have freed children of a hub.
public enum OwnershipChange: Hashable, Sendable {
    /// The owners of these children released them.
    case released([ChildID])
    /// A lease has ended, possibly the watching one. Also reported when changes may have been missed.
    case leaseEnded
}

/// An activation's request to own its child.
public struct OwnershipClaim: Hashable, Sendable {
    /// The child to own, within the hub of the lease.
    public var child: ChildID
    /// The activation's epoch, which is unique for the child.
    public var epoch: Epoch
    /// The activation that handed the child over and no longer serves it, if any.
    public var predecessor: Epoch?

    /// Creates a claim, which has a predecessor only after a handover.
    public init(child: ChildID, epoch: Epoch, predecessor: Epoch? = nil) {
        self.child = child
        self.epoch = epoch
        self.predecessor = predecessor
    }

    package var instance: InstanceID { InstanceID(child: child, epoch: epoch) }
}

/// An authority's answer to a claim.
public enum OwnershipAnswer: Hashable, Sendable {
    /// The lease owns the child under the claim's epoch.
    case granted
    /// Another node owns the child. Retry after this duration.
    case taken(for: Duration)
    /// This epoch was already granted or released. Retry with a higher one.
    case outdated(by: Epoch)
}
