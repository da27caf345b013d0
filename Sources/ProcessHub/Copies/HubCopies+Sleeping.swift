// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

// Children that end when nobody calls them, and begin again when somebody does.

extension HubCopies {
    struct Sleeper {
        let idle: Duration
        /// The turns that had finished when it was looked at last.
        var turns: UInt64
        /// It was called last before then.
        var since: Instant
        /// When it is looked at next.
        var next: Instant
    }

    /// Ends an instance of this node once nobody has called it for so long.
    func watch(_ child: ChildID, _ idle: Duration) {
        let now = Clock.elapsed()
        let next = now.advanced(by: idle)
        state.withLock { $0.sleepers[child] = Sleeper(idle: idle, turns: 0, since: now, next: next) }
        look(at: child, on: next)
    }

    private func look(at child: ChildID, on instant: Instant) {
        _ = calls.deadlines.add(.action { [weak self] in self?.looked(at: child, on: instant) }, at: instant)
    }

    private func looked(at child: ChildID, on instant: Instant) {
        guard let instance = calls.table.instance(ProcessID(hub: hub, child: child)) else { return }
        let now = Clock.elapsed()
        let (turns, isBusy) = instance.gate.withLock { ($0.version, $0.runningCount > 0) }
        // While the store lacks its state, it could not end.
        let isStored = instance.copies?.isHeld ?? true
        let next = state.withLock { state -> Instant? in
            // Of an earlier instance nobody asks any more.
            guard var sleeper = state.sleepers[child], sleeper.next == instant else { return nil }
            if isBusy || turns != sleeper.turns {
                (sleeper.turns, sleeper.since) = (turns, now)
                sleeper.next = now.advanced(by: sleeper.idle / 4)  // it may have been called long before now
            } else if !isStored {
                sleeper.next = now.advanced(by: Limits.wakingPause)
            } else {
                sleeper.next = sleeper.since.advanced(by: sleeper.idle)
            }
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
            guard case .wished(_, let metadata, let tags, _) = row.content else { continue }
            state.withLock { $0.flows[row.child] }?.revise(metadata: metadata, tags: tags)
        }
    }

    /// What a child is made from that sleeps somewhere; `nil` if there is none.
    ///
    /// - Throws: ``HubError`` if the store cannot say.
    func sleeping(_ child: ChildID) async throws(HubError) -> Child? {
        guard storage != nil else { return nil }
        let found = await search(child, since: .zero)
        if let fault = found.fault { throw HubError(.notStored, "\(child): \(fault)", outcome: .notExecuted) }
        return found.best?.child
    }
}
