// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

// Children that sleep when idle and wake on the next call.

/// A child that exists only in a store.
struct SleepingChild {
    var child: Child
    /// The epoch of its stored state.
    var epoch: Epoch
}

extension HubCopies {
    struct Sleeper {
        let idle: Duration
        /// The number of finished turns at the last check.
        var turns: UInt64
        /// An upper bound for the time of the last call.
        var since: Instant
        /// The time of the next check.
        var next: Instant
    }

    /// Puts a local instance to sleep after `idle` without calls.
    func watch(_ child: ChildID, _ idle: Duration, turns: UInt64) {
        let now = Clock.elapsed()
        let next = now.advanced(by: idle / 4)
        state.withLock { $0.sleepers[child] = Sleeper(idle: idle, turns: turns, since: now, next: next) }
        look(at: child, on: next)
    }

    private func look(at child: ChildID, on instant: Instant) {
        _ = calls.deadlines.add(.action { [weak self] in self?.looked(at: child, on: instant) }, at: instant)
    }

    private func looked(at child: ChildID, on instant: Instant) {
        guard let instance = calls.table.instance(ProcessID(hub: hub, child: child)) else { return }
        let now = Clock.elapsed()
        let (turns, isBusy) = instance.gate.withLock { ($0.version, $0.runningCount > 0) }
        // An instance cannot sleep until its state is stored.
        let isStored = instance.copies.map { $0.isHeld && $0.holdsAllChanges } ?? true
        let next = state.withLock { state -> Instant? in
            // Ignore timers of an earlier instance.
            guard var sleeper = state.sleepers[child], sleeper.next == instant else { return nil }
            if isBusy || turns != sleeper.turns { (sleeper.turns, sleeper.since) = (turns, now) }
            // Calls record no time, so the last one is known only to within the interval of these checks.
            sleeper.next = min(sleeper.since.advanced(by: sleeper.idle), now.advanced(by: sleeper.idle / 4))
            if sleeper.next <= now, isBusy || !isStored { sleeper.next = now.advanced(by: Limits.wakingPause) }
            state.sleepers[child] = sleeper
            return sleeper.next
        }
        guard let next else { return }
        if next <= now { instances.sleep(instance) } else { look(at: child, on: next) }
    }

    func mentionSleepers(to peer: NodeName) { if storage?.hasSleepers == true { send(.store(.hasSleepers), to: peer) } }

    /// Saves changed metadata and tags with the state, which is all that is stored of a sleeping child.
    func updateSleepers(_ rows: [ReadRow]) {
        guard storage?.hasSleepers == true else { return }
        for row in rows {
            guard case .desired(_, let metadata, let tags, _) = row.content else { continue }
            state.withLock { $0.flows[row.child] }?.revise(metadata: metadata, tags: tags)
        }
    }

    /// - Returns: `nil` if the child is not asleep.
    /// - Throws: ``HubError`` if the store cannot be read or members do not respond.
    func sleeping(_ child: ChildID) async throws(HubError) -> SleepingChild? {
        guard storage != nil else { return nil }
        let found = await search(child, since: .zero, isWaking: true)
        if let fault = found.fault { throw HubError(.notStored, "\(child): \(fault)", outcome: .notExecuted) }
        guard let copy = found.best, let child = copy.child else { return nil }
        return SleepingChild(child: child, epoch: copy.state.gate.epoch)
    }
}
