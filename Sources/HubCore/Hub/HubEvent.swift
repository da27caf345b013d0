// SPDX-License-Identifier: Apache-2.0

/// Everything that can happen to a hub on one node: the first half of the map. What it does about it is in
/// ``HubEffect``.
package enum HubEvent: Hashable, Sendable {
    // MARK: From the node

    /// What an earlier life of this node recorded, and which members it knew last.
    /// Comes before the first view, unless the store was away.
    case recalled(DesiredRecords, members: [NodeName])
    /// The settled view of the members that run this hub, this node among them if it serves. The first one starts the
    /// hub; a life of this node that changed is a new incarnation in it.
    case viewChanged(MemberView)
    /// There is a connection to this member: the moment to compare what both know.
    case linkUp(NodeName, Incarnation)
    /// A message of the hub's machine on another node. Such messages may be lost, doubled, late and out of order.
    case received(HubMessage, from: NodeName, Incarnation)
    /// Move everything off, or at least stop it, and own nothing new: the node leaves. ``HubEffect/drained`` follows.
    case drainAsked(deadline: Duration)
    /// Move everything off, and say by the deadline that it is done or that the time is over; what is left goes on.
    case emptyAsked(deadline: Duration)
    /// No member is missing: whoever is there is all of the cluster.
    case clusterSizeReset
    case timePassed
    /// The rest of what ``HubEffect/continueWork`` interrupted.
    case workContinued

    // MARK: From users

    case startAsked(OperationID, [Child], StartOptions)
    case stopAsked(OperationID, [ChildID], StopOptions)
    /// Have it run on that node, which is recorded until the node leaves.
    case moveAsked(OperationID, ChildID, to: NodeName, deadline: Duration)
    /// Replace metadata and tags of a child: `nil` leaves them as they are.
    case changeAsked(OperationID, ChildID, metadata: [String: MetadataValue]?, tags: Set<String>?, deadline: Duration)
    /// Make the child's next instance now, whether it waits for that or runs.
    case restartAsked(OperationID, ChildID, deadline: Duration)

    // MARK: From instances; each order is answered once

    case instancesStarted([InstanceID])
    /// Hidden ones are made, and wait to be opened.
    case instancesMade([InstanceID])
    /// It could not be made, or is a hidden one that could not take its state in.
    case instanceFailed(InstanceID, StartFault)
    /// Its initializer waits for the hub, and may wait for others that are to be made.
    case instanceWaits(InstanceID)
    /// It is being stopped, and one of its turns waits for that: it ends when the turn has.
    case instanceLetGo(InstanceID)
    /// No turn runs any more, the body has ended, and this is its state.
    case instanceSealed(InstanceID, HandedState)
    /// It could not be sealed, or gave no state; it still waits to be unsealed.
    case instanceNotSealed(InstanceID, SealFault)
    /// A hidden one has taken its state in.
    case stateTaken(InstanceID)
    /// The turns that an instance has finished.
    case turnsCounted(InstanceID, UInt64)
    /// It ended: ordered, by itself, or because its body threw. It comes after the event that tells its start.
    case instanceEnded(InstanceID, ExitReason)
    /// It ended because nobody called it, and its state is kept.
    case instanceSlept(InstanceID)
    case authorityAnswered(AuthorityAnswer)

    // MARK: From the distribution strategy

    /// What it says to a ``HubEffect/place(_:)``.
    case placed(PlacementQuestion.Reason, PlacementAnswer)
    /// How busy this node is, but for its children.
    case loadMeasured(NodeLoad)
}
