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

/// One activation to begin on this node.
package struct StartOrder: Hashable, Sendable {
    package var child: Child
    package var epoch: Epoch
    package var activation: Activation
    package var cause: ActivationCause
    /// How long its initializer may take.
    package var deadline: Duration
    /// Where the machine keeps it.
    package var place = UInt32.none
    /// Nobody is to reach it before it is opened.
    package var isHidden = false
    /// What it begins with, beside its arguments.
    package var state: HandedState?
    /// When the start came that the child goes back to: copies of before are of another life.
    package var since = Stamp.zero
    package var role = Role.active

    /// What is begun, as it is to be reported.
    package var instance: InstanceID {
        var instance = InstanceID(child: child.id, epoch: epoch)
        instance.place = place
        return instance
    }

    package init(child: Child, epoch: Epoch, activation: Activation, cause: ActivationCause, deadline: Duration) {
        self.child = child
        self.epoch = epoch
        self.activation = activation
        self.cause = cause
        self.deadline = deadline
    }
}

/// One activation of this node that goes on under another epoch, because two had met or its node was declared dead.
package struct RenewOrder: Hashable, Sendable {
    package var instance: InstanceID
    package var epoch: Epoch

    package init(instance: InstanceID, epoch: Epoch) {
        self.instance = instance
        self.epoch = epoch
    }
}

/// A hidden instance that goes into service.
package struct OpenOrder: Hashable, Sendable {
    package var instance: InstanceID
    /// Under which it serves: mostly the one that it was made under.
    package var epoch: Epoch
    package var activation: Activation

    package init(instance: InstanceID, epoch: Epoch, activation: Activation) {
        self.instance = instance
        self.epoch = epoch
        self.activation = activation
    }
}

/// A hidden instance that takes over from another one.
package struct HandoverOrder: Hashable, Sendable {
    package var instance: InstanceID
    package var state: HandedState

    package init(instance: InstanceID, state: HandedState) {
        self.instance = instance
        self.state = state
    }
}

/// An instance that is to give its state away.
package struct SealOrder: Hashable, Sendable {
    package var instance: InstanceID
    /// How long the turns that run may take to end.
    package var retention: Duration

    package init(instance: InstanceID, retention: Duration) {
        self.instance = instance
        self.retention = retention
    }
}

/// Why an instance stays where it is.
package enum SealFault: Error, Hashable, Sendable {
    /// A turn ran for longer than the retention.
    case busy
    /// The body did not end in time after it was cancelled.
    case bodyRuns
    /// The process gave no state; the text describes the error.
    case noState(String)
    /// So many bytes, more than a process may take along.
    case tooLarge(Int)
}

/// One activation to end on this node.
package struct StopOrder: Hashable, Sendable {
    package var instance: InstanceID
    package var shutdown: Duration
    package var cause: Cause
    /// Turns that wait for the stop.
    package var chain: [TurnID] = []
    /// It met another instance, which may merge its state: told by `instanceSealed` before it has ended.
    package var leavesState = false

    package init(instance: InstanceID, shutdown: Duration, cause: Cause) {
        self.instance = instance
        self.shutdown = shutdown
        self.cause = cause
    }

    package enum Cause: Hashable, Sendable {
        /// Somebody asked for it.
        case stopped
        /// The node or its hub leaves.
        case shutdown
        /// It moves, or runs elsewhere under a higher epoch: callers are sent there.
        case superseded(Route?)
    }
}

/// What readers of this node know about a child.
package struct ReadRow: Hashable, Sendable {
    package var child: ChildID
    package var content: Content
    /// How often in a row the child failed, while nobody runs it.
    package var failures: Int
    /// Its host is where it is on its way to: nobody says yet that it runs there.
    package var isComing: Bool
    /// Why it is gone; `nil` also for a child of which only copies are known yet.
    package var end: End?

    package init(child: ChildID, content: Content, isComing: Bool = false, failures: Int = 0) {
        self.child = child
        self.content = content
        self.failures = failures
        self.isComing = isComing
    }

    package enum End: Hashable, Sendable {
        /// Under this stamp: whatever began after it is another life.
        case stopped(Stamp)
        /// Nobody called it; the next call wakes it.
        case sleeps
    }

    package enum Content: Hashable, Sendable {
        /// Wished for; `hosts` are its activations, the one to call first.
        case wished(ProcessKind, metadata: [String: MetadataValue], tags: Set<String>, hosts: [Route])
        /// No longer desired: calls fail at once.
        case gone
    }
}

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
