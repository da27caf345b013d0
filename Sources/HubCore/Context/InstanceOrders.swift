// SPDX-License-Identifier: Apache-2.0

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
