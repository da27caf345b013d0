// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

/// Recent starts that this node, as the hash owner, forwarded to the member chosen by a strategy.
///
/// Concurrent starts of one child may be placed on different members. Until the first start has been replicated, later
/// ones are therefore forwarded to the same member.
package struct PassedStarts: Equatable, Sendable {
    private var starts: [ChildID: Start] = [:]
    /// The oldest first.
    private var order: Deque<Start> = []

    private struct Start: Equatable, Sendable {
        var child: ChildID
        var operation: RequestID
        var host: NodeName
        var until: Instant
    }

    package init() {}

    /// Records a start that goes to `host`, unless another start of this child was just forwarded.
    ///
    /// - Returns: the node to forward the start to.
    package mutating func pass(
        _ child: ChildID, of operation: RequestID, to host: NodeName, at now: Instant
    ) -> NodeName {
        while let first = order.first, first.until <= now || order.count >= Limits.passedStarts {
            order.removeFirst()
            if starts[first.child] == first { starts[first.child] = nil }
        }
        if let earlier = starts[child], earlier.operation != operation { return earlier.host }
        let start = Start(
            child: child, operation: operation, host: host, until: now.advanced(by: Limits.passedStartTime))
        starts[child] = start
        order.append(start)
        return host
    }
}
