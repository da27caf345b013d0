// SPDX-License-Identifier: Apache-2.0

// Hooks for starts, in addition to `preChildrenStart` and `activated`.

extension HookKey where Payload == Child {
    /// Reports a child on this node after all ``Hook/alter(id:priority:_:)`` hooks have changed it. Also use this key
    /// to list and remove those hooks.
    public static var childDataAlter: Self { Self(Hook.alterKey) }
}

extension HookKey where Payload == ChildrenStarted {
    /// Children started or failed to start on this node. Lookups do not show them yet.
    public static var postChildrenStart: Self { Self("postChildrenStart") }
}

/// The results of starting children on this node.
public struct ChildrenStarted: Hashable, Sendable {
    /// The children whose initializers returned.
    public var started: [ChildID]
    /// The children whose instances could not be created, with the reasons.
    public var failed: [Failure]

    /// Creates a payload, for example to test a hook.
    public init(started: [ChildID], failed: [Failure] = []) {
        self.started = started
        self.failed = failed
    }

    /// A child whose instance could not be created. The hub retries, unless the failure rolls back the start.
    public struct Failure: Hashable, Sendable {
        /// The child that has no instance.
        public var child: ChildID
        /// The message of the start's error, for a person to read.
        public var why: String

        /// Creates a payload, for example to test a hook.
        public init(child: ChildID, why: String) {
            self.child = child
            self.why = why
        }
    }
}

extension HookKey where Payload == [ActivatedChild] {
    /// Children run on this node, and lookups show them here.
    public static var processStartups: Self { Self("processStartups") }
}

extension HookKey where Payload == ForwardedStart {
    /// This node forwarded a start request for children that another node owns.
    public static var forwardedMigration: Self { Self("forwardedMigration") }
}

/// Children whose start was forwarded.
public struct ForwardedStart: Hashable, Sendable {
    /// The children that were forwarded in one request.
    public var children: [ChildID]
    /// The node that this node takes for their owner.
    public var to: NodeName

    /// Creates a payload, for example to test a hook.
    public init(children: [ChildID], to: NodeName) {
        self.children = children
        self.to = to
    }
}
