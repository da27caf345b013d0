// SPDX-License-Identifier: Apache-2.0

/// Who grants ownership of a hub's children, so that at any moment one node at most owns each of them.
///
/// By default nobody does: a node owns what it begins, and while nodes do not see each other two may begin the same child. The
/// product `HubEtcd` has an authority that keeps its book in etcd. One of your own needs a place that all nodes reach, where what
/// is written depends on what stands there.
///
/// Nothing here needs to be quick or sure. An answer that comes late counts as none, and what ends with an error or never
/// is asked again.
public protocol Authority: Sendable {
    /// Looks whether its settings can work, before anything is asked. Does nothing by default.
    ///
    /// - Throws: ``HubError``, with which the hub is not made.
    func validate() throws(HubError)

    /// Begins a lease: what a node owns in a hub ends with it.
    ///
    /// Asked when the hub begins on the node, and again whenever a lease has ended.
    func lease(for hub: HubID, in cluster: ClusterName, to node: NodeName) async throws -> any OwnershipLease
}

extension Authority {
    public func validate() throws(HubError) {}
}

/// What a node owns in one hub, for as long as it renews that.
///
/// All requests may come at the same time, and may overtake each other.
public protocol OwnershipLease: Sendable {
    /// Keeps the lease from ending.
    ///
    /// - Returns: how long it holds for certain, counted from the call; `nil` if it has ended for good.
    func renew() async throws -> Duration?

    /// Says for each claim whether it is granted.
    ///
    /// A claim is granted under three conditions:
    /// - Its epoch is above all that were ever granted for the child, or released by anybody. What was granted last may be
    ///   claimed once more, also under a later lease of the node.
    /// - The child is nobody's: it was released or its owner's lease has ended; or it is this lease's own; or it was granted
    ///   last to the claim's ``OwnershipClaim/predecessor``.
    /// - This lease has not ended.
    ///
    /// - Returns: an answer for each claim, in their order.
    func claim(_ claims: [OwnershipClaim]) async throws -> [OwnershipAnswer]

    /// These activations are over. Their children are free, unless they were granted to somebody else since.
    func release(_ claims: [OwnershipClaim]) async throws

    /// The node leaves and runs nothing more: whoever takes over need not wait.
    func end() async

    /// Reports changes of ownership until the task is cancelled. Does nothing by default.
    ///
    /// Reports are hints and may be lost. They let a refused claim be retried before its ``OwnershipAnswer/taken(for:)``
    /// has passed, and let a node notice a revoked lease before its next renewal.
    func watch(_ report: @escaping @Sendable (OwnershipChange) -> Void) async
}

extension OwnershipLease {
    public func watch(_ report: @escaping @Sendable (OwnershipChange) -> Void) async {}
}

/// A change that may have freed children of a hub.
public enum OwnershipChange: Hashable, Sendable {
    /// The owners of these children released them.
    case released([ChildID])
    /// A lease has ended, possibly the watching one. Also reported when changes may have been missed.
    case leaseEnded
}

/// The wish of one activation to own its child.
public struct OwnershipClaim: Hashable, Sendable {
    public var child: ChildID
    /// Of the activation: no other one of the child has the same.
    public var epoch: Epoch
    /// The activation that gave the child to this one, and does nothing more for it; `nil` if none did.
    public var predecessor: Epoch?

    public init(child: ChildID, epoch: Epoch, predecessor: Epoch? = nil) {
        self.child = child
        self.epoch = epoch
        self.predecessor = predecessor
    }

    package var instance: InstanceID { InstanceID(child: child, epoch: epoch) }
}

/// What is said to a claim.
public enum OwnershipAnswer: Hashable, Sendable {
    case granted
    /// Somebody else owns the child. There is no use in asking again before so much time has passed.
    case taken(for: Duration)
    /// This epoch, which is higher, was granted or released before: the child may be claimed again under one above it.
    case outdated(by: Epoch)
}
