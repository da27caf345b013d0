// SPDX-License-Identifier: Apache-2.0

public import HubCore

extension Node {
    /// Stops placing new processes on this node until ``uncordon()``. Existing processes stay, and restart here if they
    /// fail. Use it while you investigate a problem, or before ``drain(deadline:)``.
    ///
    /// Before the node runs this does nothing.
    public func cordon() {
        setCordon { $0.asked = .closed }
    }

    /// Moves every process off this node, which stays a member: for maintenance, or before it is stopped by other
    /// means.
    ///
    /// The node accepts no new processes until ``uncordon()``. It stays connected and can still make calls. Processes
    /// move as when a node leaves: no calls are lost, and ``Handover`` processes keep their state.
    ///
    /// - Parameter deadline: processes that have not moved within this time keep running here.
    /// - Returns: the children that moved, and those that did not with the reasons.
    /// - Throws: ``HubError`` with ``HubError/Code/nodeNotRunning`` if the node does not run.
    public func drain(deadline: Duration = .seconds(25)) async throws(HubError) -> DrainReceipt {
        guard setCordon({ $0.asked = .emptied }) else {
            throw HubError(.nodeNotRunning, "node \(name) is not running", outcome: .notExecuted)
        }
        return await components.empty(within: deadline)
    }

    /// Lets the node take processes again after ``cordon()`` or ``drain(deadline:)``.
    public func uncordon() {
        setCordon { $0.asked = .open }
    }
}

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

    /// A child that could not be moved and stays on the node.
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
    /// The children that are still on the node, with the reasons.
    public internal(set) var failed: [Failed] = []

    /// Whether the node is empty.
    public var isComplete: Bool { failed.isEmpty }
}
