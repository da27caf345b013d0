// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

/// Recent starts that this node, as the *hash owner* (the node that the child's id hashes to), has forwarded: to the
/// member chosen by a placement strategy, or to a member that runs a kind which this node lacks, or has the required labels.
///
/// Concurrent starts of one child may belong to different members. Until the first start has been replicated, later
/// ones are therefore forwarded to the same member, or wait.
struct PassedStarts: Equatable, Sendable {
    private var starts: [ChildID: Start] = [:]
    /// The oldest first.
    private var order: Deque<Start> = []

    struct Start: Equatable, Sendable {
        var item: StartItem
        var operation: RequestID
        var host: NodeName
        /// The stamp of the child's entry when the start was forwarded.
        var entry: Stamp
        var until: Instant

        var child: ChildID { item.child.id }
        var kind: ProcessKind { item.child.kind }

        /// Whether a strategy has placed both starts, and nothing else would give them different owners.
        func differsOnlyInNodes(from other: StartItem) -> Bool {
            [item, other].allSatisfy { !$0.placedOn.isEmpty && $0.child.link == nil } && kind == other.child.kind
                && item.child.requires == other.child.requires
        }
    }

    var isEmpty: Bool { order.isEmpty }

    mutating func recent(of child: ChildID, at now: Instant) -> Start? {
        forgetOld(at: now)
        return starts.isEmpty ? nil : starts[child]
    }

    private mutating func forgetOld(at now: Instant) {
        while let first = order.first, first.until <= now || order.count >= Limits.passedStarts {
            order.removeFirst()
            if starts[first.child] == first { starts[first.child] = nil }
        }
    }

    mutating func note(
        _ item: StartItem, of operation: RequestID, to host: NodeName, over entry: Stamp, at now: Instant
    ) {
        forgetOld(at: now)
        var item = item
        item.child.arguments = []  // They may be large.
        let until = now.advanced(by: Limits.passedStartTime)
        let start = Start(item: item, operation: operation, host: host, entry: entry, until: until)
        starts[start.child] = start
        order.append(start)
    }
}
