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
    public var started: [ChildID]
    public var failed: [Failure]

    public init(started: [ChildID], failed: [Failure] = []) {
        self.started = started
        self.failed = failed
    }

    /// A child whose instance could not be created. The hub retries, unless the failure rolls back the start.
    public struct Failure: Hashable, Sendable {
        public var child: ChildID
        public var why: String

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
    public var children: [ChildID]
    public var to: NodeName

    public init(children: [ChildID], to: NodeName) {
        self.children = children
        self.to = to
    }
}
