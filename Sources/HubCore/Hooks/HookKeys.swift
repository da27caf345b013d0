// SPDX-License-Identifier: Apache-2.0

// Hook keys and their payloads.

extension HookKey where Payload == Member {
    /// A node joined the hub, and redistribution has not started yet.
    public static var preClusterJoin: Self { Self("preClusterJoin") }
    /// The node that joined is in the settled view, and children move to it.
    public static var postClusterJoin: Self { Self("postClusterJoin") }
    /// A node left the settled view, and redistribution has not started yet.
    public static var preClusterLeave: Self { Self("preClusterLeave") }
    /// The children of the node that left have been placed elsewhere.
    public static var postClusterLeave: Self { Self("postClusterLeave") }
}

extension HookKey where Payload == ChildrenStart {
    /// Children are about to be started here; the batch waits for the hooks.
    public static var preChildrenStart: Self { Self("preChildrenStart") }
}

/// Children that are started together on this node.
public struct ChildrenStart: Hashable, Sendable {
    public var children: [Child]
    public var cause: ActivationCause

    public init(children: [Child], cause: ActivationCause) {
        self.children = children
        self.cause = cause
    }
}

extension HookKey where Payload == ChildrenMigrated {
    /// Children moved away from this node and run elsewhere.
    public static var childrenMigrated: Self { Self("childrenMigrated") }
}

/// Children that moved.
public struct ChildrenMigrated: Hashable, Sendable {
    public var children: [ChildID]
    public var from: NodeName
    public var to: NodeName

    public init(children: [ChildID], from: NodeName, to: NodeName) {
        self.children = children
        self.from = from
        self.to = to
    }
}

extension HookKey where Payload == ActivatedChild {
    /// An instance on this node started serving calls (once per activation).
    public static var activated: Self { Self("activated") }
}

public struct ActivatedChild: Hashable, Sendable {
    public var child: ChildID
    public var epoch: Epoch
    public var activation: Activation
    public var cause: ActivationCause

    public init(child: ChildID, epoch: Epoch, activation: Activation, cause: ActivationCause) {
        self.child = child
        self.epoch = epoch
        self.activation = activation
        self.cause = cause
    }
}

extension HookKey where Payload == DeactivatedChild {
    /// An instance of this node ended (once per activation, unless the node crashed).
    public static var deactivated: Self { Self("deactivated") }
}

public struct DeactivatedChild: Hashable, Sendable {
    public var child: ChildID
    public var epoch: Epoch
    public var reason: ExitReason

    public init(child: ChildID, epoch: Epoch, reason: ExitReason) {
        self.child = child
        self.epoch = epoch
        self.reason = reason
    }
}

extension HookKey where Payload == ResolvedConflict {
    /// Two activations of a child conflicted, for example after a partition, and one of them was kept.
    public static var conflictResolved: Self { Self("conflictResolved") }
}

public struct ResolvedConflict: Hashable, Sendable {
    public var child: ChildID
    /// The epoch of the activation that continues. `ended` is the epoch of the other one.
    public var kept: Epoch
    public var ended: Epoch

    public init(child: ChildID, kept: Epoch, ended: Epoch) {
        self.child = child
        self.kept = kept
        self.ended = ended
    }
}

extension HookKey where Payload == QuarantinedChild {
    /// A child failed ``RestartSettings/failingAfter`` times in a row. The hub keeps restarting it with backoff.
    public static var childQuarantined: Self { Self("childQuarantined") }
}

public struct QuarantinedChild: Hashable, Sendable {
    public var child: ChildID
    public var failures: Int

    public init(child: ChildID, failures: Int) {
        self.child = child
        self.failures = failures
    }
}

extension HookKey where Payload == ChildID {
    /// A declared child on this node is no longer in any member's configuration.
    public static var childUndeclared: Self { Self("childUndeclared") }
    /// A returning member still had a child that was stopped long ago, and the hub dropped that child.
    public static var droppedAsStopped: Self { Self("droppedAsStopped") }
}
