// SPDX-License-Identifier: Apache-2.0

// A new child's instance takes no call, and does not begin its `run()`, until enough members hold its desired entry.
// Before that the others may conclude that the child does not exist (``Searches``), and a crash may make that true. The
// initializer runs meanwhile, so the start takes no longer.
//
// A `position` is that of the entry in this node's log of registry changes, and a *holder* is a member that has
// acknowledged the log up to there.

/// The children that this node has started or taken over, and whose instances wait for enough holders.
struct UnacknowledgedStarts: Equatable, Sendable {
    fileprivate struct Start: Equatable, Sendable {
        var slot: Slot
        var position: UInt64
    }

    /// In the order of their positions.
    fileprivate var queue = ChunkedQueue<Start>()
    /// The position is 0 once there are enough holders, and only the initializer has yet to return.
    fileprivate var positions: [Slot: UInt64] = [:]

    var awaitsHolders: Bool { queue.count > 0 }

    func contains(_ slot: Slot) -> Bool { !positions.isEmpty && positions[slot] != nil }

    mutating func insert(_ slot: Slot, at position: LogPosition) {
        positions[slot] = position.number
        queue.append(Start(slot: slot, position: position.number))
    }

    mutating func remove(_ slot: Slot) {
        if !positions.isEmpty { positions[slot] = nil }
    }
}

extension Hosting {
    /// Makes a child that this node takes over wait too, because its former host may have ended before there were enough
    /// holders. An older entry has spread with the periodic exchanges, and sending it again would only slow the failover.
    mutating func awaitHolders(ifStartIsRecent slot: Slot, at present: Stamp, _ hub: inout HubContext) {
        guard hub.registry.isRegistered(slot), hub.neededHolders > 1,
            !present.isLate(for: hub.registry.since(of: slot), by: hub.settings.registry.antiEntropy * 4)
        else { return }
        unacknowledged.insert(slot, at: hub.registry.replicateAgain(slot))
    }

    /// Whether the oldest start has enough holders. Without a quorum the view is too small to say so.
    mutating func canAcknowledge(_ hub: inout HubContext) -> Bool {
        guard let first = unacknowledged.queue.first, !hub.isPartitioned else { return false }
        return hub.registry.holders(of: LogPosition(first.position)) >= hub.neededHolders
    }

    /// Tells the instances whose starts have enough holders. Returns whether there were any.
    mutating func acknowledgeStarts(_ hub: inout HubContext) -> Bool {
        let before = unacknowledged.queue.count
        while hub.budget > 0, canAcknowledge(&hub), let start = unacknowledged.queue.popFirst() {
            hub.budget -= 1
            guard unacknowledged.positions[start.slot] == start.position else { continue }
            unacknowledged.positions[start.slot] = 0
            acknowledgeIfHeld(start.slot, &hub)
        }
        return unacknowledged.queue.count < before
    }

    /// Tells the child's instance that its start has enough holders, if it has, and the initializer has returned.
    mutating func acknowledgeIfHeld(_ slot: Slot, _ hub: inout HubContext) {
        guard !unacknowledged.positions.isEmpty, unacknowledged.positions[slot] == 0 else { return }
        let index = children.index(of: slot)
        let phase = index.flatMap { self.phase($0) }
        if phase == .starting { return }
        unacknowledged.remove(slot)
        if phase == .active, let index, let instance = instance(index, &hub) { hub.step.acknowledge(instance) }
    }
}
