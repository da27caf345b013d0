// SPDX-License-Identifier: Apache-2.0

/// The input of the ``Reconciler``: what this node knows about one child, from its registry and its own instance. A
/// ``Copy`` is the registry's record of one instance.
package struct ChildFacts: Equatable, Sendable {
    package var node: NodeName
    package var desiredEntry: DesiredFact
    /// The owner in the settled view; `nil` if no member accepts the child.
    package var owner: NodeName?
    package var own: OwnFact
    /// The copies on other members. Not all are conflicts: the other side of a move has one too.
    package var duplicates: [DuplicateActivation]
    /// A node outside the view (joining or gone) has a copy.
    package var isOnNonMember = false
    /// This node is in service and not draining, and no other member can be running the child unregistered.
    package var serves: Bool
    /// This node completes accepted moves: it is serving, or leaving with time left to move the child on.
    package var acceptsMoves: Bool
    /// This node may take over a child that has no host: it is in service, and knows the other members' copies.
    package var mayStart: Bool
    /// This node may resume an interrupted instance: it is serving or leaving, and knows the other members' copies.
    package var mayResume: Bool
    /// `false` for a while after the members change, when news of another node's copy may still be on its way.
    package var mayFailOver = true
    /// This node hands the child over if another node owns it.
    package var movesToOwner: Bool
    /// Whether this node is still waiting for the turn count of a conflicting instance.
    package var awaitsCount = false
    /// Whether an authority grants ownership. If so, the higher epoch wins a conflict.
    package var isGranted = false
    /// A member's copy is of a later start, whose entry has not arrived here.
    package var isBehind = false
}

package enum DesiredFact: Equatable, Sendable {
    /// The child is unknown or stopped.
    case notRunning
    /// `isNew`: this node has just decided the start, so no other node can have started the child.
    case running(RestartPolicy, isNew: Bool)
}

package enum OwnFact: Equatable, Sendable {
    case nothing
    /// The instance ended, and the child is waiting to restart.
    case idle(Epoch)
    /// An instance is being made, or is about to be.
    case starting(Epoch)
    /// An instance runs. `version`: its finished turns plus one, or 0 if not counted. `met`: the highest epoch of a
    /// duplicate that it has already won against.
    case running(Epoch, version: UInt64, met: Epoch)
    case ending(Epoch)
    /// The instance dates from before this node was declared dead, so another node may have replaced it.
    case held(Epoch, version: UInt64, met: Epoch)
    /// The instance takes no more calls, and the child is moving to that node under this epoch.
    case moving(to: NodeName, Epoch)
    /// The move to that node under this epoch is committed.
    case moved(to: NodeName, Epoch)
    /// The instance is the target of the move with this epoch, and is hidden from calls until the source commits.
    /// `isPrepared`: it has the complete state.
    case arriving(Epoch, isSourceThere: Bool, isPrepared: Bool)
}

/// A copy on another member.
package struct DuplicateActivation: Hashable, Sendable {
    package var node: NodeName
    package var copy: Copy
}

package enum ReconcileOrder: Equatable, Sendable {
    case nothing
    /// Start an activation, under this epoch if the source of a move minted one.
    case begin(ActivationCause, epoch: Epoch?)
    case end(StopCause)
    /// Cancel a pending start, or remove an entry.
    case withdraw
    /// Continue under a new epoch. After a conflict, `met` is the highest conflicting epoch.
    case renew(met: Epoch?)
    case move(to: NodeName)
    /// Commit the move, because the target has the state.
    case commit
    /// Complete the move, because the child has arrived.
    case arrived
    /// Put the hidden instance into service. `isRestored`: the source was lost before it committed.
    case activate(isRestored: Bool)
    /// Count the instance's turns to resolve a conflict. State that has served calls beats fresh state.
    case count
    /// Stop a lost temporary child cluster-wide.
    case stopDesiring

    package enum StopCause: Equatable, Sendable {
        case stopped
        case superseded(Route)
    }
}
