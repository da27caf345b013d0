// SPDX-License-Identifier: Apache-2.0

/// Lets the overdue timers of a hub's instances fire a few at a time, the oldest first.
///
/// After an outage, they would all ask for the same connections or services at once, and time out together. Each kind
/// has its own permits, so that slow timers delay only those of their kind.
package struct TimerBacklog<Waiter: Sendable>: Sendable {
    private struct Lane: Sendable {
        var firing = 0
        /// Ordered by ``WallTime``.
        var waiting = DueQueue<Waiter>()
    }

    private let permits: Int
    private var lanes: [ProcessKind: Lane] = [:]
    package private(set) var count = 0

    package init(permits: Int) { self.permits = permits }

    /// Asks for a permit to fire a timer, and queues the waiter if none is free.
    ///
    /// - Returns: the waiter, if it has a permit at once.
    package mutating func add(_ waiter: Waiter, of kind: ProcessKind, due: WallTime) -> Waiter? {
        guard lanes[kind]?.firing ?? 0 >= permits else {
            lanes[kind, default: Lane()].firing += 1
            return waiter
        }
        lanes[kind]?.waiting.add(waiter, at: Instant(nanoseconds: due))
        count += 1
        return nil
    }

    /// Takes back the permit of a timer that has finished.
    ///
    /// - Returns: the waiter that takes it.
    package mutating func fired(of kind: ProcessKind) -> Waiter? {
        guard let next = lanes[kind]?.waiting.popDue(at: Instant(nanoseconds: .max)) else {
            lanes[kind]?.firing -= 1
            return nil
        }
        count -= 1
        return next
    }
}

extension SavedTimer {
    /// Whether the timer needs a permit from the ``TimerBacklog``. A timer that has failed does, because overload may
    /// have been the cause. An expiry never does, because it runs none of the process's code.
    package func isOverdue(at wall: WallTime) -> Bool {
        name != Self.expiryName && (failures.count > 0 || due.later(by: Limits.overdue) < wall)
    }
}
