// SPDX-License-Identifier: Apache-2.0

/// The inputs of ``HubMachine``, which decides what runs where. The outputs are in ``HubEffect``.
///
/// An instance's *body* is its `run()`. A *sealed* instance holds its calls, so that its state can be captured.
package enum HubEvent: Equatable, Sendable {
    // MARK: From the node

    /// The records and last members that an earlier incarnation of this node stored. Arrives before the first view,
    /// unless the store was unavailable. See ``StoredDurability/hasStates``.
    case recalled(DesiredRecords, members: [NodeName], hasStates: Bool = false)
    /// The settled view of the hub's members, including this node if it serves. The first view starts the hub. A view
    /// also reports this node's new incarnation.
    case viewChanged(MemberView)
    /// A connection to this member opened, so the two can synchronize.
    case linkUp(NodeName, Incarnation)
    /// A message from the hub's machine on another node. It may be lost, duplicated, delayed or reordered.
    case received(HubMessage, from: NodeName, Incarnation)
    /// The node is leaving: move or stop all children and accept no new ones. ``HubEffect/drained`` follows.
    case drainAsked(deadline: Duration)
    /// Drain the node without leaving, and report by the deadline. The remaining children keep running.
    case emptyAsked(deadline: Duration)
    indirect case restoreChanged(RestoreStatus)
    /// Treat the current members as the whole cluster.
    case clusterSizeReset
    case timePassed
    /// A test's clock is about to advance. Failures grow older and backoffs shorter by that time.
    case clockAdvances(by: Duration)
    /// The test's clock shows its new time, so the restarts that have become due may begin.
    case clockAdvanced
    /// Resume the work that ``HubEffect/continueWork`` deferred.
    case workContinued

    // MARK: From users

    case startAsked(OperationID, [Child], StartOptions)
    case stopAsked(OperationID, [ChildID], StopOptions)
    /// Move the child to a node. The placement is recorded until that node leaves.
    case moveAsked(OperationID, ChildID, to: NodeName, deadline: Duration)
    /// One move of a rebalancing. See ``ChangeItem/isRebalancing``.
    case rebalanceAsked(OperationID, ChildID, to: NodeName, deadline: Duration)
    /// Pin the child to a node during a deploy, or with `nil` remove that pin. See ``ChangeItem/isTemporary``.
    case temporaryPinAsked(OperationID, ChildID, to: NodeName?, deadline: Duration)
    /// Replace metadata and tags of a child: `nil` leaves them as they are.
    case changeAsked(OperationID, ChildID, metadata: [String: MetadataValue]?, tags: Set<String>?, deadline: Duration)
    /// Restart the child now, whether it is running, in backoff or has given up. `isFresh` discards its unsaved state.
    case restartAsked(OperationID, ChildID, isFresh: Bool = false, deadline: Duration)
    /// Ask the members for a child that this node's lookups do not find. Answered by ``HubNote/searched(_:_:)`` with
    /// this number. Without a child, it only asks whether a majority answers.
    case searchAsked(UInt64, ChildID?)
    /// The answer to ``HubEffect/lookUp(_:)``: those of its children that are asleep.
    indirect case lookedUp(SleeperLookup, Result<[ChildID: Sleeper], OperationFault>)
    /// This node has begun (`true`) or ceased to follow the events of a child that only its host may know of.
    case followed(ChildID, Bool)
    case watches(WatchEvent)

    // MARK: From instances; each order is answered once

    case instancesStarted([InstanceID], recovered: [InstanceID: Activation] = [:])
    /// Hidden instances were created and wait to be opened.
    case instancesMade([InstanceID])
    /// An instance could not be created, or a hidden one could not apply its state.
    case instanceFailed(InstanceID, StartFault)
    /// An initializer is waiting for the hub, possibly for other children to start.
    case instanceWaits(InstanceID)
    /// An instance that was started from a caller's specification has found that the stored one matches.
    /// `instancesStarted` implies this too.
    case speculationConfirmed(InstanceID)
    /// A turn is waiting for the stop of its own instance. The instance ends after that turn.
    case instanceLetGo(InstanceID)
    /// See ``InstanceReport/initializerAwaits(_:_:)``.
    indirect case initializerAwaits(ChildID, [ChildID])
    /// See ``InstanceReport/awaitsChildren(_:)``.
    case instanceAwaitsChildren(InstanceID)
    /// An instance asks that its moves wait, or with `nil` that they no longer do.
    case instanceDefersMoves(InstanceID, atMost: Duration?)
    /// No turn runs any more, the body has ended, and this is its state.
    case instanceSealed(InstanceID, HandedState)
    /// An instance could not be sealed or returned no state. It must still be unsealed.
    case instanceNotSealed(InstanceID, SealFault)
    /// See ``InstanceReport/kept(_:_:_:)``.
    indirect case stateKept(InstanceID, HandedState, ProcessKind)
    /// See ``InstanceReport/refusedState(_:)``.
    case stateRefused(InstanceID)
    case stateTaken(InstanceID)
    case turnsCounted(InstanceID, UInt64)
    /// An instance ended on order, by itself, or because its body threw. Always follows its start event.
    case instanceEnded(InstanceID, ExitReason)
    /// An instance has ended after trying to save its stop. See ``InstanceReport/stopEnded(_:_:isFinished:)``.
    case stopEnded(InstanceID, ExitReason, isFinished: Bool)
    /// An idle instance ended, and its state is kept.
    case instanceSlept(InstanceID)
    /// The instances that have closed their mailboxes for good, and those that are busy or have ended.
    case instancesPassivated([InstanceID], busy: [InstanceID])
    /// The replicas and the store now refuse epochs below this instance's. `isEmpty`: they had no earlier state.
    case instanceFenced(InstanceID, isEmpty: Bool)
    /// An instance cannot save, because this higher epoch was promised. Repeated until it ends or is renewed.
    case instanceOutranked(InstanceID, by: Epoch)
    /// A saved state was found that has updates which the instance lacks. Repeated until the instance ends.
    case instanceOutdated(InstanceID, isErased: Bool = false)
    indirect case traps(TrapEvent)
    case authorityAnswered(AuthorityAnswer)
    case saving(SavingEvent)
    indirect case fitness(FitnessEvent)
    indirect case votes(VoteEvent)

    // MARK: From the distribution strategy

    /// The answer to ``HubEffect/place(_:)``.
    case placed(PlacementQuestion.Reason, PlacementAnswer)
    /// This node's load, without the number of children.
    case loadMeasured(NodeLoad)
}

extension HubEvent {
    package init(_ report: InstanceReport) {
        switch report {
        case .started(let instances, let recovered): self = .instancesStarted(instances, recovered: recovered)
        case .waits(let instance): self = .instanceWaits(instance)
        case .confirmed(let instance): self = .speculationConfirmed(instance)
        case .letGo(let instance): self = .instanceLetGo(instance)
        case .initializerAwaits(let child, let others): self = .initializerAwaits(child, others)
        case .awaitsChildren(let instance): self = .instanceAwaitsChildren(instance)
        case .defersMoves(let instance, let limit): self = .instanceDefersMoves(instance, atMost: limit)
        case .made(let instance): self = .instancesMade([instance])
        case .took(let instance): self = .stateTaken(instance)
        case .sealed(let instance, let state): self = .instanceSealed(instance, state)
        case .notSealed(let instance, let why): self = .instanceNotSealed(instance, why)
        case .kept(let instance, let state, let kind): self = .stateKept(instance, state, kind)
        case .refusedState(let instance): self = .stateRefused(instance)
        case .failed(let instance, let fault): self = .instanceFailed(instance, fault)
        case .ended(let instance, let reason): self = .instanceEnded(instance, reason)
        case .stopEnded(let instance, let exit, let isFinished):
            self = .stopEnded(instance, exit, isFinished: isFinished)
        case .outdated(let instance, let epoch): self = .authorityAnswered(.outdated([instance], by: epoch))
        case .slept(let instance): self = .instanceSlept(instance)
        }
    }
}
