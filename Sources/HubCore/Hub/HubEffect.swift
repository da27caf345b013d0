// SPDX-License-Identifier: Apache-2.0

/// The outputs of ``HubMachine``, which decides what runs where. The runtime must perform them in the order produced.
/// The answers that the cases name are ``HubEvent`` cases.
///
/// An instance's *body* is its `run()`.
package enum HubEffect: Equatable, Sendable {
    // MARK: To other nodes

    /// Send the message ahead of calls. Without an open connection it is dropped, which is expected.
    case send(HubMessage, to: NodeName)

    // MARK: To instances of this node

    /// Create and activate instances concurrently; each is answered by `instancesStarted` or `instanceFailed`.
    case startInstances([StartOrder])
    /// Put hidden instances into service; each is answered by `instancesStarted`.
    case openInstances([OpenOrder])
    /// Give a hidden instance its predecessor's state, or an active one a duplicate's; each is answered by `stateTaken`
    /// or `instanceFailed`.
    case handOver([HandoverOrder])
    /// Park new calls, finish running turns, end the bodies and capture the states; each is answered by
    /// `instanceSealed` or `instanceNotSealed`. Perform this after all messages.
    case sealInstances([SealOrder])
    /// Undo a seal: restart the bodies and run the parked calls.
    case unsealInstances([InstanceID])
    /// Quorum is lost: start no more turns, refuse queued and new calls, and end the bodies. Not answered.
    case suspendInstances([InstanceID])
    /// Undo a suspension: restart the bodies and admit calls.
    case resumeInstances([InstanceID])
    /// Enough members know of these new processes: begin the bodies and run the calls that wait. Not answered.
    case acknowledgeInstances([InstanceID])
    /// Tell parents how far the end of their children has come. Not answered.
    case tellParents([ParentOrder])
    /// Report the number of finished turns; each is answered by `turnsCounted`.
    case countTurns([InstanceID])
    /// Close the mailboxes of the instances that are idle and saved; all are answered by one `instancesPassivated`.
    case passivateInstances([InstanceID])
    /// End passivating instances; each is answered by `instanceSlept`.
    case sleepInstances([InstanceID])
    /// Stop instances concurrently; each is answered by `instanceEnded`. A starting instance stops after its
    /// initializer. Perform this after all messages, so that the new host expects the redirected calls.
    case stopInstances([StopOrder])
    /// Give running instances a higher epoch and start a new state history. Immediate, so not answered.
    case renewInstances([RenewOrder])

    // MARK: To readers and callers of this node

    /// Update the rows that lookups, lists and calls on this node read.
    case publish([ReadRow])
    /// Results for some children of an operation. Each child is reported once.
    case answer(OperationID, [ChildAnswer])
    /// Every child of the operation has been answered. `isRolledBack`: its starts were undone.
    case finished(OperationID, isRolledBack: Bool)
    /// The operation has ended without an answer for any child. No `finished` follows.
    case failed(OperationID, OperationFault)

    // MARK: To others

    /// Persist the records if a store is configured. Later answers wait until they are stored.
    case record(DesiredRecords)
    /// Claim or release children at the authority, the external service that grants each child to one node.
    case ask(AuthorityAction)
    /// Run the strategy without blocking the machine; answered by `placed`.
    case place(PlacementQuestion)
    /// Find the children that are asleep in the stores; answered by `lookedUp`. Unless it is for a start, first wait a
    /// while for the start of a declared child.
    indirect case lookUp(SleeperLookup)
    /// The drain has ended. `failed` lists the children that could not be moved.
    case drained(moved: Int, failed: [ChildID])
    /// Send ``HubEvent/workContinued`` after the pending events have been handled.
    case continueWork
    case tell(HubNote)
}

extension HubEffect {
    package var instanceOrders: [(InstanceID, InstanceEvent)] {
        switch self {
        case .openInstances(let orders): orders.map { ($0.instance, .open($0)) }
        case .handOver(let orders): orders.map { ($0.instance, .handOver($0)) }
        case .sealInstances(let orders): orders.map { ($0.instance, .seal($0)) }
        case .stopInstances(let orders): orders.map { ($0.instance, .stop($0)) }
        case .renewInstances(let orders): orders.map { ($0.instance, .renew($0.epoch)) }
        case .sleepInstances(let instances): instances.map { ($0, .idled) }
        case .unsealInstances(let instances): instances.map { ($0, .unseal) }
        case .suspendInstances(let instances): instances.map { ($0, .suspend) }
        case .resumeInstances(let instances): instances.map { ($0, .resume) }
        case .acknowledgeInstances(let instances): instances.map { ($0, .acknowledged) }
        case .tellParents(let orders): orders.map { ($0.instance, .children($0.children)) }
        default: []
        }
    }
}
