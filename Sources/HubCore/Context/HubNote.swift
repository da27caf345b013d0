// SPDX-License-Identifier: Apache-2.0

// The notifications that `HubMachine` emits for hooks, logs and metrics. *Readers* are this node's lookups, lists and
// calls.

/// A node's progress in handling a member's join or leave.
package enum MemberMoment: Equatable, Sendable {
    case noticed
    /// Redistribution has started.
    case acting
    /// This node has finished its part of the redistribution.
    case settled
}

/// An event for operators, hooks and metrics, delivered in order.
package enum HubNote: Equatable, Sendable {
    /// Whether readers see the members' children. Turns `false` if members joined and none has reported yet.
    case informed(Bool)
    case activated(InstanceID, Activation, ActivationCause)
    case deactivated(InstanceID, ExitReason)
    /// The child reached the threshold of its failure count. It is still restarted.
    case keepsFailing(ChildID, failures: Int)
    /// The child has failed too often, and is not restarted until that is requested.
    case gaveUp(ChildID, failures: Int)
    case failingKind(KindNote)
    /// No member declares this local child any more.
    case undeclared(ChildID)
    /// Two activations conflicted, and the one under `kept` continues.
    case conflictResolved(ChildID, kept: Epoch, ended: Epoch)
    /// A returning member brought an entry so old that its child may have been stopped, and the record of that stop has
    /// expired. The entry was dropped.
    case droppedAsStopped(ChildID)
    /// A node sent a timestamp more than a year ahead, which was refused.
    case refusedStamp(Stamp, from: NodeName)
    case childMoved(ChildID, from: NodeName, to: NodeName)
    /// The child keeps running on this node.
    case moveFailed(ChildID, to: NodeName, SealFault)
    /// The only state of a child that has no instance was discarded. The sends in it must still be delivered.
    indirect case stateDropped(ChildID, ProcessKind, HandedState)
    /// A move waits until its instance is ready.
    case moveDeferred(ChildID, to: NodeName, atMost: Duration)
    /// How long a deferring instance has left before a move or an update; `nil` if none waits for it any more.
    indirect case moveIsDue(InstanceID, within: Duration?)
    /// A drain or a shutdown has ended a deferral early.
    case deferralOverruled(ChildID)
    /// A member joined or left. Emitted once for each `MemberMoment`.
    indirect case memberChanged(NodesRedistribution, MemberMoment)
    /// Whether children are being redistributed.
    case locked(Bool)
    /// This side of the cluster gained or lost quorum. Carries the present and the expected number of members.
    case quorumChanged(Bool, members: Int, of: Int)
    /// The size of the cluster, under ``MajorityQuorum``. The first comes before any instance starts.
    case sizeChanged(Int)
    /// The answer to ``HubEvent/searchAsked(_:_:)``.
    case searched(UInt64, SearchResult)
    /// A start that an instance on this node watches has ended.
    indirect case watchEnded(OpenWatch, ProcessEnd)
    /// A stopped child's saved states must be erased. Used when readers get no update that implies this.
    indirect case erased(StoppedChild)
    /// Tells this node's event subscribers where a child runs, or that it stopped, if only its host may know of it.
    indirect case signalled(ChildID, EventSubscription.Signal)
    /// Another member may run children that are not in this node's registry.
    case unregisteredExpected
    /// These members have not said in time which entities they run, so wakes proceed without their answers.
    case hashRangesUnanswered(by: [NodeName])
    /// A wake was refused, because it would have waited too long for its start.
    case wakeRefused
    case saving(SavingNote)
    indirect case fitness(FitnessNote)
    indirect case votes(VoteNote)
    /// The child is about to leave this node, or to be taken over by it.
    case redistributed(ChildID, to: NodeName)
    /// A member's load from 0 to 1, and its previous value.
    case loadSeen(NodeName, Double, before: Double?)
    indirect case traps(TrapNote)
}
