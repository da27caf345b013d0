// SPDX-License-Identifier: Apache-2.0

// The general hook keys and their payloads: membership, activations, moves, conflicts and failing children. `Hook`
// explains how hooks run.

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
    /// The specifications of the children, whose instances do not exist yet.
    public var children: [Child]
    /// Why they are activated, which is the same for the whole batch.
    public var cause: ActivationCause

    /// Creates a payload, for example to test a hook.
    public init(children: [Child], cause: ActivationCause) {
        self.children = children
        self.cause = cause
    }
}

extension HookKey where Payload == ChildrenMigrated {
    /// Children moved away from this node and run elsewhere.
    public static var childrenMigrated: Self { Self("childrenMigrated") }
}

extension HookKey where Payload == DeferredMove {
    /// A child on this node should move, and waits because its process has called `deferMoves(atMost:)`.
    public static var moveDeferred: Self { Self("moveDeferred") }
}

/// A move that waits until its process is ready.
public struct DeferredMove: Hashable, Sendable {
    /// The child that stays for now.
    public let child: ChildID
    /// The node that it belongs on.
    public let target: NodeName
    /// How long the move waits at most.
    public let limit: Duration

    package init(child: ChildID, target: NodeName, limit: Duration) {
        self.child = child
        self.target = target
        self.limit = limit
    }
}

/// Children that moved.
public struct ChildrenMigrated: Hashable, Sendable {
    /// The children that took the same route; other routes get events of their own.
    public var children: [ChildID]
    /// The node that ran them before.
    public var from: NodeName
    /// The node that runs them now.
    public var to: NodeName

    /// Creates a payload, for example to test a hook.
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

/// An instance that has started serving calls on this node.
public struct ActivatedChild: Hashable, Sendable {
    /// The child that the instance runs.
    public var child: ChildID
    /// The epoch of the new activation.
    public var epoch: Epoch
    /// Whether the instance started fresh, from a handover or from a copy.
    public var activation: Activation
    /// Whether a start, a move, a failover or a restart led to it.
    public var cause: ActivationCause

    /// Creates a payload, for example to test a hook.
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

/// An instance that has ended on this node.
public struct DeactivatedChild: Hashable, Sendable {
    /// The child that the instance ran, which may continue in another instance.
    public var child: ChildID
    /// The epoch of the activation that ended.
    public var epoch: Epoch
    /// Whether the instance stopped itself, failed or was stopped.
    public var reason: ExitReason

    /// Creates a payload, for example to test a hook.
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

/// The outcome of a conflict between two activations of one child.
public struct ResolvedConflict: Hashable, Sendable {
    /// The child that had two activations.
    public var child: ChildID
    /// The epoch of the activation that continues.
    public var kept: Epoch
    /// The epoch of the activation that gave way.
    public var ended: Epoch

    /// Creates a payload, for example to test a hook.
    public init(child: ChildID, kept: Epoch, ended: Epoch) {
        self.child = child
        self.kept = kept
        self.ended = ended
    }
}

extension HookKey where Payload == FailingChild {
    /// A child's failure count has reached ``RestartSettings/failingAfter``. The hub keeps restarting it with backoff.
    public static var childKeepsFailing: Self { Self("childKeepsFailing") }
    /// A child has failed ``RestartSettings/giveUpAfter`` times, and does not run until it is restarted.
    public static var childGaveUp: Self { Self("childGaveUp") }
}

/// A child that keeps failing.
public struct FailingChild: Hashable, Sendable {
    /// The failing child, which is hosted on this node.
    public var child: ChildID
    /// The number of consecutive failures, which has just reached `RestartSettings.failingAfter`.
    public var failures: Int

    /// Creates a payload, for example to test a hook.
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
