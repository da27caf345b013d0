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
        var child: ChildID
        var kind: ProcessKind
        var host: NodeName
        /// The stamp of the child's entry when the start was forwarded.
        var entry: Stamp
        var until: Instant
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

    mutating func note(_ child: Child, to host: NodeName, over entry: Stamp, at now: Instant) {
        forgetOld(at: now)
        let start = Start(
            child: child.id, kind: child.kind, host: host, entry: entry,
            until: now.advanced(by: Limits.passedStartTime))
        starts[child.id] = start
        order.append(start)
    }
}
