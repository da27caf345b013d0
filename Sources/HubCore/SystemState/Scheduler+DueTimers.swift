// SPDX-License-Identifier: Apache-2.0

// The timers that are due when a call arrives run before it. Otherwise a bid that follows an outage would count although
// its auction has ended.
//
// 1. Before a call enters the mailbox, its host asks for `dueTimers(at:)`, and queues a turn for them.
// 2. That turn takes the earliest with `takeTimer(of:)`, and fires it without a permit from the `TimerBacklog`.
// 3. If more are due, it queues another turn at the front of the mailbox.
//
// A timer that has failed is left to its back-off, so that it cannot hold calls back.

extension Scheduler {
    /// Returns what must run before a call that arrives now; `nil` if no timer is due.
    package func dueTimers(at wall: @autoclosure () -> WallTime) -> DueTimers? {
        guard !state.timers.isEmpty, settings.kind?.isSystem != true, case let wall = wall() else { return nil }
        return timers(dueAt: wall).first(where: mayPrecedeCall).map { DueTimers(arrival: wall, latest: $0.due) }
    }

    /// The earliest of these timers that has yet to run.
    package func nextTimer(of due: DueTimers) -> SavedTimer? {
        guard due.taken.count < Limits.timers else { return nil }
        return timers(dueAt: due.arrival).last { mayPrecedeCall($0) && !due.taken.contains($0.name) }
    }

    /// Admits the next of these timers, in place of any turn that waits to fire it. Call
    /// ``fired(_:error:began:next:at:)`` after its method.
    package mutating func takeTimer(of due: inout DueTimers) -> SavedTimer? {
        guard let timer = nextTimer(of: due) else { return nil }
        due.taken.insert(timer.name)
        disown(timer: timer.name)
        firing[timer.name] = true
        return timer
    }

    /// The latest first.
    private func timers(dueAt wall: WallTime) -> some BidirectionalCollection<SavedTimer> {
        state.timerNames(dueAt: wall).lazy.compactMap { [timers = state.timers] in timers[$0] }
    }

    private func mayPrecedeCall(_ timer: SavedTimer) -> Bool {
        timer.failures.count == 0 && firing[timer.name] == nil && !state.isStopAsked && !isOrphan
    }
}
