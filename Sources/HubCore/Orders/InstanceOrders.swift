// SPDX-License-Identifier: Apache-2.0

// The orders that the hub's state machine gives to the instances on its node. `InstanceReport` has the answers. A
// hidden instance takes calls once it is opened.

package struct StartOrder: Equatable, Sendable {
    package var child: Child
    package var epoch: Epoch
    package var activation: Activation
    package var cause: ActivationCause
    package var deadline: Duration
    /// The index of the hub's entry for the child, which speeds up finding it when the instance reports.
    package var place = UInt32.none
    /// The instance is unreachable until it is opened.
    package var isHidden = false
    /// Calls and the body wait for ``InstanceEvent/acknowledged``.
    package var isUnacknowledged = false
    /// Make an instance that carries the child's state but runs none of its code: after that code crashed a node, or to
    /// save a stop.
    package var isStateOnly = false
    /// The instance only saves the child's stop. See ``StopMachine``.
    package var finishesStop = false
    /// See ``StopOptions/leavesKeys``.
    package var leavesKeys = false
    /// When the start was requested. Set if the shared store must be checked for a stop of the child since then.
    package var since: Stamp?
    package var state: HandedState?
    /// If the previous instance has failed, what it saved only at its end is not used.
    package var isFresh = false
    /// The arguments are new. If the instance cannot start, the child goes on with its state and its old ones.
    package var isForUpdate = false
    package var role = Role.active
    /// Set if `child` is a caller's guess, and the stored specification is not read yet. The start fails if they
    /// differ.
    package var speculation: Speculation?
    /// Set if only calls wait for the instance. It is then made only when the node's admission control lets it in.
    package var priority: CallPriority?
    /// The source of the move that has brought the child here.
    package var formerNode: NodeName?

    /// How closely the stored specification must match the caller's.
    package enum Speculation: Equatable, Sendable {
        case exact
        /// The idle time may differ, because the host uses that of the kind.
        case butForIdleTime
    }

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

/// An order to continue an instance under a new epoch, after a conflict or after its node was declared dead.
package struct RenewOrder: Equatable, Sendable {
    package var instance: InstanceID
    package var epoch: Epoch
}

/// News for a parent whose children end before it.
package struct ParentOrder: Equatable, Sendable {
    package enum Children: Equatable, Sendable {
        /// The parent's body is cancelled and its watches report nothing, but it goes on serving calls.
        case areEnding
        /// A parent that has asked to stop may end now.
        case haveEnded
        /// The stop was given up.
        case goOn
    }

    package var instance: InstanceID
    package var children: Children
}

package struct OpenOrder: Equatable, Sendable {
    package var instance: InstanceID
    /// The epoch to serve under, usually the one that the instance was created with.
    package var epoch: Epoch
    package var activation: Activation
    /// The instance must first look for a newer state in replicas and the store.
    package var mayBeStale = false
}

package struct HandoverOrder: Equatable, Sendable {
    package var instance: InstanceID
    package var state: HandedState
}

/// An order to seal an instance, so that it starts no more calls, and to capture its state for a move.
package struct SealOrder: Equatable, Sendable {
    package var instance: InstanceID
    /// How long running turns may take to finish.
    package var retention: Duration
}

/// Why an instance could not be sealed for a move.
package enum SealFault: Error, Equatable, Sendable {
    /// A turn ran for longer than the retention.
    case busy
    /// The process's `run()` did not end in time after it was cancelled.
    case bodyRuns
    /// The process gave no state; the text describes the error.
    case noState(String)
    /// The state exceeds the size limit. Carries its size in bytes.
    case tooLarge(Int)
    /// The state cannot be encoded; the text says why.
    case unencodable(String)
}

package struct StopOrder: Equatable, Sendable {
    package var instance: InstanceID
    /// How long the instance may take to end.
    package var shutdown: Duration
    package var cause: Cause
    /// Turns that wait for the stop.
    package var chain: [TurnID] = []
    /// The instance lost a conflict. Its state is reported by `instanceSealed` before it ends, for merging.
    package var leavesState = false
    /// The child moves without a handover, so its successor needs the final state from replicas or the store.
    package var savesState = false
    /// The child restarts on this node, from this instance's last state.
    package var keepsState = false
    /// The child restarts without what this instance has not saved.
    package var dropsState = false
    /// The stop has a ``StopScope``, which alone decides what is erased.
    package var isScoped = false
    /// The id has a later start, so the instance neither saves a state nor erases one.
    package var hasSuccessor = false
    /// Another node may have run the child from the saved state, so the stop may be meant for that instance.
    package var mayBeReplaced = false
    /// Another instance has read the shared store's state, and has finished the stop.
    package var isTakenOver = false
    /// The stop is not in the registry yet. The instance saves it with its state, and hands over its unsent messages.
    package var savesStop = false
    /// See ``StopOptions/leavesKeys``.
    package var leavesKeys = false

    package init(instance: InstanceID, shutdown: Duration, cause: Cause) {
        self.instance = instance
        self.shutdown = shutdown
        self.cause = cause
    }

    package enum Cause: Equatable, Sendable {
        case stopped
        /// An ancestor is about to stop. That is not certain yet, so the child keeps its state.
        case withAncestor
        case shutdown
        /// The child is moving, or runs elsewhere under a higher epoch. Callers are redirected.
        case superseded(Route?)
    }
}

extension SealFault {
    /// The instance has not confirmed that it has the newest saved state, and must not replace a newer one.
    static let mayBeOutdated = SealFault.noState("it may be outdated")
    /// The state could not be saved, and the instance is about to restart from its last saved one.
    static let reverts = SealFault.noState("it returns to its last saved state")

    static let hasEnded = SealFault.noState("it has ended")

    /// Whether the state itself is the cause, so that no attempt succeeds until it changes.
    package var isLasting: Bool {
        switch self {
        case .tooLarge, .unencodable: true
        case .busy, .bodyRuns, .noState: false
        }
    }

    package var text: String {
        switch self {
        case .unencodable(let reason): "its state cannot be encoded: \(reason)"
        case .busy: "a call to it ran, or waited for replicas or the store, for too long"
        case .bodyRuns: "its run() did not end in time after it was cancelled"
        case .noState(let reason): "its state could not be captured: \(reason)"
        case .tooLarge(let bytes): "its state has \(bytes) bytes, more than \(Limits.stateBytes)"
        }
    }
}
