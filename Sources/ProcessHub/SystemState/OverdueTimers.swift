// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// Limits how many overdue timers of a hub fire at once, as after an outage. ``TimerBacklog`` hands out the permits. A
/// timer that waits has no task, and does not block its process: a call fires it first (``DueTimers``).
final class OverdueTimers: Sendable {
    /// Begins to fire a timer, and calls its argument when that has ended.
    typealias Firing = @Sendable (_ done: @escaping @Sendable () -> Void) -> Void

    private struct Waiter {
        /// A method that ignores its cancellation keeps its permit no longer than this.
        let limit: Duration
        let fire: Firing
    }

    /// `nil` once the hub has ended.
    private let backlog: Mutex<TimerBacklog<Waiter>?>
    private let deadlines: Deadlines

    init(permits: Int, _ deadlines: Deadlines) {
        backlog = Mutex(TimerBacklog(permits: permits))
        self.deadlines = deadlines
    }

    /// Calls `fire` as soon as a permit of this kind is free.
    func add(of kind: ProcessKind, due: WallTime, limit: Duration, _ fire: @escaping Firing) {
        let waiter = Waiter(limit: limit, fire: fire)
        if let next = backlog.withLock({ $0?.add(waiter, of: kind, due: due) }) { begin(next, of: kind) }
    }

    func end() { backlog.withLock { $0 = nil } }

    /// Waits, with a timeout, until few timers are queued, so that a backlog stays in the store instead of filling the
    /// memory.
    func waitUntilFewQueued() async throws {
        let end = Clock.elapsed().advanced(by: Limits.backlogTimeout)
        while backlog.withLock({ $0?.count ?? 0 }) > Limits.sweptSleepers, Clock.elapsed() < end {
            try await Task.sleep(for: Limits.backlogPollInterval)
        }
    }

    /// Fires a timer, and passes its permit on when the timer ends or exceeds its limit.
    private func begin(_ waiter: Waiter, of kind: ProcessKind) {
        let ended = Promise<Void>()
        let leave: @Sendable () -> Void = {
            guard ended.fulfill(()), let next = self.backlog.withLock({ $0?.fired(of: kind) }) else { return }
            self.begin(next, of: kind)
        }
        let timer = deadlines.add(.action(leave), at: Clock.elapsed().advanced(by: waiter.limit))
        waiter.fire { [deadlines] in
            deadlines.cancel(timer)
            leave()
        }
    }
}
