// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

// The registry's timers, such as resends and periodic exchanges with peers, and its background work, which is done in
// bounded steps. That work removes the rows of nodes that are gone, and garbage-collects tombstones.
//
// ``Registry`` explains exchanges and the horizon.

extension Registry {
    @inline(__always)
    package var nextTick: Instant? {
        var next = isCaughtUp ? tombstones.first?.due : nil
        Instant.lower(&next, to: vacancies.first?.since.advanced(by: Limits.vacancyTime))
        Instant.lower(&next, to: vacanciesDue)
        Instant.lower(&next, to: sleepers.first?.due)
        Instant.lower(&next, to: receiptsDue)
        // Iterate by index, because peers are expensive to copy.
        for index in peers.indices {
            if !peers[index].isSuperseded {
                Instant.lower(&next, to: peers[index].resendAt)
                Instant.lower(&next, to: peers[index].round?.retryAt ?? peers[index].roundDue)
            }
            if !peers[index].isMember { Instant.lower(&next, to: peers[index].nonMemberUntil) }
        }
        return next
    }

    package mutating func timePassed(at now: Instant, into actions: inout [RegistryAction]) {
        for index in peers.indices.reversed() where !peers[index].isMember && peers[index].nonMemberUntil <= now {
            let nonMember = peers.remove(at: index)
            loseSlices(of: nonMember.name) { $0 == nonMember.incarnation }
        }
        workOnVacancies(at: now)
        if let due = receiptsDue, due <= now { sendDelayedReceipts(into: &actions) }
        let workBefore = totalWork
        for index in peers.indices where !peers[index].isSuperseded {
            if let due = peers[index].resendAt, due <= now { resend(index, at: now, into: &actions) }
            if settings.relaysChanges { finishRound(index, at: now, into: &actions) }  // the rest may have been relayed
            if let round = peers[index].round {
                guard round.retryAt <= now else { continue }
                // Limit the work per event. A retry scans whole buckets, and after a pause all retries are due at once.
                if totalWork &- workBefore < Limits.batchWork {
                    retryRound(index, at: now, into: &actions)
                } else {
                    peers[index].round?.retryAt = now.advanced(by: .milliseconds(1))
                }
            } else if peers[index].roundDue <= now {
                beginRound(index, at: now, into: &actions)
            }
        }
        if isCollectable(at: now) || hasSleepersDue(at: now) { isCollecting = true }
        if hasWork { actions.append(.continueWork) }
    }

    /// Resends unacknowledged changes. From the third attempt on, also asks a responsive member to relay them.
    private mutating func resend(_ index: Int, at now: Instant, into actions: inout [RegistryAction]) {
        sendAgain(index)
        peers[index].attempts += 1
        let seemsUnreachable = peers[index].isMember && peers[index].attempts >= 3
        guard seemsUnreachable,
            let relayPeer = peers.firstIndex(where: { $0.isMember && $0.attempts == 0 && !$0.isSuperseded })
        else {
            return
        }
        actions.append(.send(message(.relayAsked(peers[index].name)), to: peers[relayPeer].name))
    }
}

// MARK: - Work in bounded steps

extension Registry {
    @inline(__always)
    package var hasWork: Bool {
        sweep != nil || isCollecting
            || slices.indices.contains { slices[$0].state == .lost || slices[$0].resync?.isClosing == true }
    }

    /// Continues the work left over from the previous batch.
    ///
    /// - Parameter budget: the number of rows that may be touched. Decremented by the call.
    package mutating func work(_ budget: inout Int, at now: Instant, into actions: inout [RegistryAction]) {
        for slice in slices.indices where budget > 0 {
            // Remove the rows of a hub that is gone, and those that a transfer of the whole slice has made stale.
            if slices[slice].state == .lost { bury(slice, budget: &budget, at: now) }
            if slices[slice].resync?.isClosing == true { close(slice, budget: &budget, at: now, into: &actions) }
        }
        collect(at: now, budget: &budget, into: &actions)
        forgetOldTombstones(budget: &budget, into: &actions)
        if hasWork { actions.append(.continueWork) }
    }
}

// MARK: - Tombstones

extension Registry {
    /// Adopts a peer's horizon after a completed exchange.
    mutating func raise(
        _ other: Stamp, from node: NodeName, at now: Instant, into actions: inout [RegistryAction]
    ) {
        guard other > horizon, observe(other, from: node, at: now, into: &actions) else { return }
        horizon = other
        if tombstones.count > 0 { sweep = 0 }
    }

    private mutating func collect(at now: Instant, budget: inout Int, into actions: inout [RegistryAction]) {
        while budget > 0, isCollectable(at: now), let tombstone = tombstones.popFirst() {
            if let index = sweep { sweep = max(0, index - 1) }
            budget -= 1
            guard isCurrent(tombstone) else { continue }
            horizon = max(horizon, since(of: Slot(tombstone.slot)))
            noteForgotten(Slot(tombstone.slot))
            erase(Slot(tombstone.slot))
            free(Slot(tombstone.slot))
        }
        forgetSleepers(budget: &budget, at: now)
        isCollecting = isCollectable(at: now) || hasSleepersDue(at: now)
    }

    /// Whether the oldest tombstone can be collected: it has expired, or there are too many and it has left the
    /// replication log, so that each member has received it or needs an exchange anyway. Before its first full
    /// exchange, a node collects only if it has `Limits.tombstones` more than the limit.
    func isCollectable(at now: Instant) -> Bool {
        guard isCaughtUp || tombstones.count > settings.tombstones + Limits.tombstones, let tombstone = tombstones.first
        else { return false }
        return tombstone.due <= now || (tombstones.count > settings.tombstones && tombstone.position <= log.trimmed)
    }

    /// Removes the tombstones up to a horizon that was adopted from a peer. `sweep` is how far that pass has come.
    private mutating func forgetOldTombstones(budget: inout Int, into actions: inout [RegistryAction]) {
        guard var index = sweep else { return }
        while budget > 0, index < tombstones.count {
            let tombstone = tombstones[index]
            index += 1
            budget -= 1
            guard isCurrent(tombstone), since(of: Slot(tombstone.slot)) <= horizon else { continue }
            noteForgotten(Slot(tombstone.slot))
            erase(Slot(tombstone.slot))
            free(Slot(tombstone.slot))
        }
        sweep = index < tombstones.count ? index : nil
    }

    private func isCurrent(_ tombstone: Tombstone) -> Bool {
        let row = desiredEntries[tombstone.slot]
        return row.state == .stopped && row.stamp == tombstone.stamp
    }
}
