// SPDX-License-Identifier: Apache-2.0

/// Everything a hub's machine can do: the second half of the map. To be done in the order produced.
package enum HubEffect: Hashable, Sendable {
    // MARK: To other nodes

    /// Send it on the open connection, ahead of calls; without a connection it is lost, which is expected.
    case send(HubMessage, to: NodeName)

    // MARK: To instances of this node

    /// Make and activate them, all at the same time; each is answered by `instancesStarted` or `instanceFailed`.
    case startInstances([StartOrder])
    /// Let hidden ones go into service; each is answered by `instancesStarted`.
    case openInstances([OpenOrder])
    /// Give hidden ones the state of their predecessors, and others that of their rivals; each is answered by `stateTaken` or
    /// `instanceFailed`.
    case handOver([HandoverOrder])
    /// Let their turns end, then their bodies, and take their states; each is answered by `instanceSealed` or
    /// `instanceNotSealed`. Calls wait from the beginning on. To be done after all messages.
    case sealInstances([SealOrder])
    /// They go on after all: bodies begin anew, calls that waited run.
    case unsealInstances([InstanceID])
    /// Their side of the cluster lacks quorum: let no more turns begin and refuse who waits and who comes; end their bodies.
    /// Nothing answers.
    case suspendInstances([InstanceID])
    /// Suspended ones go on: bodies begin anew, and calls are admitted.
    case resumeInstances([InstanceID])
    /// Say how many turns they have finished; each is answered by `turnsCounted`.
    case countTurns([InstanceID])
    /// End them, all at the same time; each is answered by `instanceEnded`. One that is being made is ended when it is. To
    /// be done after all messages: who is sent elsewhere is expected there.
    case stopInstances([StopOrder])
    /// They go on in place under a higher epoch and begin a new line of state; at once, so nothing answers.
    case renewInstances([RenewOrder])

    // MARK: To readers and callers of this node

    /// What lookups, lists and calls of this node read from now on.
    case publish([ReadRow])
    /// The children of an operation that are decided; each child comes once.
    case answer(OperationID, [ChildAnswer])
    /// Every child of the operation has been answered. `isRolledBack`: what it started was stopped again.
    case finished(OperationID, isRolledBack: Bool)

    // MARK: To others

    /// Keep it where it outlives the node, if the settings say that something does. What is answered after it is told once it
    /// is kept.
    case record(DesiredRecords)
    case ask(AuthorityAction)
    /// Ask the strategy, wherever that holds nothing up; it is answered by `placed`.
    case place(PlacementQuestion)
    /// Everything is moved off or stopped; what could not be is named.
    case drained(moved: Int, failed: [ChildID])
    /// Send ``HubEvent/workContinued`` once whatever waits was handled.
    case continueWork
    case tell(HubNote)
}
