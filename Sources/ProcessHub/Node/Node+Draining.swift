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
    /// move as when a node leaves: no calls are lost, and ``Handover`` processes keep their state. The drain then waits for
    /// the activities that are running here.
    ///
    /// - Parameter deadline: processes that have not moved within this time keep running here, and so do activities.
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
