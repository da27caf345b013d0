// SPDX-License-Identifier: Apache-2.0

// Hooks for changes to a child's location, as this node's lookups show it. An unchanged row fires no hook.

extension HookKey where Payload == RegisteredChild {
    /// Lookups now show a child on a node where they did not before.
    public static var registryInserted: Self { Self("registryInserted") }
    /// A child no longer runs on a node, because it was stopped, it moved, or the node was lost.
    public static var registryRemoved: Self { Self("registryRemoved") }
    /// A child restarted on the same node, or continues there under a new epoch.
    public static var registryUpdated: Self { Self("registryUpdated") }
}

/// An activation of a child, as lookups show it.
public struct RegisteredChild: Hashable, Sendable {
    /// The child whose location changed.
    public var child: ChildID
    /// The node of the activation; for a removal, the node that no longer runs it.
    public var node: NodeName
    /// The epoch of the activation; for an update, the new one.
    public var epoch: Epoch

    /// Creates a payload, for example to test a hook.
    public init(child: ChildID, node: NodeName, epoch: Epoch) {
        self.child = child
        self.node = node
        self.epoch = epoch
    }
}
