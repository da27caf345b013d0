// SPDX-License-Identifier: Apache-2.0

// Reports the restart history of the hosted children.

extension HubMachine {
    /// The failure count of a child of this node, and the time of its restart if it waits for one.
    ///
    /// - Returns: `nil` if this node does not host the child.
    package func restarts(of child: ChildID) -> (failures: Int, next: Instant?)? {
        guard let hosted = hosted(child), hosted.phase != .given else { return nil }
        return (hosted.history.failures, hosted.phase == .waiting ? hosted.restartAt : nil)
    }

    /// How long a child of this node is down after its own failure; `nil` if it may run sooner, as after a move.
    package func downtime(of child: ChildID) -> Downtime? {
        guard let hosted = hosted(child), hosted.isDown, hosted.move == nil, !hosted.waitsToLeave else { return nil }
        return hosted.history.hasGivenUp ? .gaveUp : .until(hosted.restartAt)
    }

    /// When the backoffs after the children's own failures end. It reads all children, and serves a test's clock.
    package var nextTries: [Instant] {
        (0..<UInt32(hosting.children.capacity)).compactMap { index in
            hosting.children[index].flatMap { $0.isDown && !$0.history.hasGivenUp ? $0.restartAt : nil }
        }
    }

    private func hosted(_ child: ChildID) -> HostedChild? { hub.registry.peek(child).flatMap { hosting.children[$0] } }
}
