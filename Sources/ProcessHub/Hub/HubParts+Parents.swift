// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// Reads trees of processes from the registry. `HubContext+Parents.swift` has their rules.
extension HubPart {
    /// The children of these parents, then their children, and so on: one array for each generation.
    func descendants(of parents: [ChildID]) -> [[ChildID]] { driver.inspect { $0.registry.descendants(of: parents) } }

    /// The child's parent first, and its root last.
    func ancestors(of child: ChildID) -> [ChildID] { driver.inspect { $0.registry.ancestors(of: child) } }

    /// Avoids a deadlock when a process awaits the stop of an ancestor, which in turn waits for that process. The
    /// ancestor counts as stopped once its stop has reached the caller.
    func allowStopsByDescendants(of parents: [ChildID], before tracker: OperationTracker) {
        guard calls.server.isInsideProcess else { return }
        for process in calls.server.occupied(among: Array(descendants(of: parents).joined()), of: id) {
            let stopped = ancestors(of: process.id.child).filter(parents.contains)
            process.awaitsOwnStop { [weak tracker, count = parents.count] in
                for ancestor in stopped { tracker?.stopArrived(at: ancestor, on: self.calls.name, of: count) }
            }
            // An instance that serves tells its hub when it is ordered to end, but `init` and `terminate` get no order.
            if process.phase != .serving { process.owner.report(.letGo(process.activation)) }
        }
    }

    /// Whether a backup includes this process. It leaves out the descendants of a process that it leaves out.
    func isBackedUp(_ child: Child) -> Bool {
        child.isBackedUp
            && (child.parent == nil || ancestors(of: child.id).allSatisfy { self.child($0)?.isBackedUp != false })
    }
}
