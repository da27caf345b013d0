// SPDX-License-Identifier: Apache-2.0

public import HubCore

/// The result of draining a node.
public struct DrainReceipt: Hashable, Sendable {
    /// A child that has left the node and runs on another member.
    public struct Moved: Hashable, Sendable {
        /// The child's hub; a drain covers all hubs of the node.
        public let hub: HubID
        /// The child's id within `hub`.
        public let child: ChildID
        /// The member that took the child over.
        public let to: NodeName
    }

    /// A child that could not be moved and stays on the node, or whose activity still runs there.
    public struct Failed: Hashable, Sendable {
        /// The child's hub; a drain covers all hubs of the node.
        public let hub: HubID
        /// The child's id within `hub`.
        public let child: ChildID
        /// The reason, for a person to read, such as "no member accepted it".
        public let why: String
    }

    /// The moved children, in the order they arrived at their targets.
    public internal(set) var moved: [Moved] = []
    /// The children that are still on the node or have an activity running there, with the reasons.
    public internal(set) var failed: [Failed] = []
    /// The processes that had deferred their moves for longer than the drain could wait.
    public internal(set) var overruled: [ProcessID] = []

    /// Whether the node is empty.
    public var isComplete: Bool { failed.isEmpty }
}
