// SPDX-License-Identifier: Apache-2.0

/// How far a node is with what follows from a member that came or went.
package enum MemberMoment: Hashable, Sendable {
    case noticed
    /// Children begin to find their places.
    case acting
    /// They have, as far as that is up to this node.
    case settled
}

/// What a hub tells operators, hooks and counters, in order.
package enum HubNote: Hashable, Sendable {
    /// Readers see what the members have; or no longer all of it, because members came of whom none has told yet.
    case informed(Bool)
    case activated(InstanceID, Activation, ActivationCause)
    case deactivated(InstanceID, ExitReason)
    /// It failed so often in a row that somebody should know; it is started again all the same.
    case quarantined(ChildID, failures: Int)
    /// No member's configuration names this child of this node any more.
    case undeclared(ChildID)
    /// Two activations met; the one under `kept` goes on.
    case conflictResolved(ChildID, kept: Epoch, ended: Epoch)
    /// A wish that a collected tombstone covers came back with a member and was dropped.
    case droppedAsStopped(ChildID)
    /// A stamp more than a year ahead was refused.
    case refusedStamp(Stamp, from: NodeName)
    case childMoved(ChildID, from: NodeName, to: NodeName)
    /// It goes on where it is.
    case moveFailed(ChildID, to: NodeName, SealFault)
    /// A member came or went. Told three times, before anything is done about it and as that goes on.
    indirect case memberChanged(NodesRedistribution, MemberMoment)
    /// Whether children change places.
    case locked(Bool)
    /// This side of the cluster may run children from now on, or no longer. So many members are there, and so many there
    /// should be.
    case quorumChanged(Bool, members: Int, of: Int)
    /// It is about to run there: it leaves this node, or is taken over by it.
    case redistributed(ChildID, to: NodeName)
    /// A member measured how busy it is, 0 to 1, and what it had said before.
    case loadSeen(NodeName, Double, before: Double?)
}
