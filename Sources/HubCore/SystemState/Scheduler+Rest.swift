// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

// Lets a test cluster tell whether a process has settled, which means that its timers and sends have no work left, and
// speed up its retries.
//
// `relay.lanes` has the delivery progress for each receiver, and a *miss* is an attempt that it did not answer. An
// *orphan* is an instance that has ended while its sends go on. `activities.unseen` have changed since the last poll.
extension Scheduler {
    /// Returns whether work is in flight, or will begin even if the process's clock stands still.
    package func hasUnsettledWork(at wall: WallTime) -> Bool {
        if isWorking || !activities.unseen.isEmpty || watching.isWorking { return true }
        if !isOrphan {
            let timer = state.timerOrder.last.flatMap { state.timers[$0] }
            if isChanged || wantsCommit { return true }
            if !state.isStopAsked, let timer, timer.next <= wall { return true }
        }
        // A send that cannot reach its receiver counts as work only during its first few retries.
        return relay.lanes.contains { receiver, lane in
            receiver.kind != .activity && lane.missingSince != nil && lane.misses < Limits.awaitedMisses
        }
    }

    /// Retries at once the sends that could not reach their receivers, and resets their back-off.
    ///
    /// - Returns: whether there are any.
    package mutating func repeatMissedSends() -> Bool {
        let missed = relay.lanes.filter { $0.key.kind != .activity && $0.value.missingSince != nil }.keys
        if missed.isEmpty { return false }
        for receiver in missed { relay.lanes[receiver]?.misses = 0 }
        while let receiver = relay.paused.popDue(at: .distantFuture) { relay.ready.append(receiver) }
        return true
    }
}
