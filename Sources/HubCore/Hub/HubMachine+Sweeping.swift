// SPDX-License-Identifier: Apache-2.0

// After the members or the owners have changed, a *sweep* reconciles every child that may concern this node: it
// compares what should run with what does. It visits a few registry slots in each step, so that other events are not
// held up.

/// An incremental, circular scan of all children after a view change. A new view does not reset its position.
struct Sweep: Equatable, Sendable {
    var index: UInt32 = 0
    /// The number of slots that remain to be visited; 0 if no sweep is running.
    var stepsLeft = 0
    /// The number of slots when the sweep last advanced.
    var slots = 0
    /// The nodes that joined since the last sweep, and had reported their children before. Local lookups must now see
    /// those children.
    var newcomers: Set<Incarnation> = []
    /// The sweep also saves every child's registry entry again, because the store may have lost some.
    var recordsAll = false
}

extension HubMachine {
    /// Starts a full pass from the current position. The extra step is for the wraparound.
    mutating func beginSweep() {
        // Recompute which ids this node owns. The sweep then registers the other children, or puts them to sleep.
        updateHashRange()
        sweep.slots = hub.registry.slotCapacity
        sweep.stepsLeft = sweep.slots + 1
    }

    /// Visits the next slots, as far as the batch's budget of work allows.
    ///
    /// - Returns: whether the sweep has advanced.
    mutating func continueSweep() -> Bool {
        guard sweep.stepsLeft > 0, hub.budget > 0 else { return false }
        // Slots added since the last call extend the pass.
        let slots = hub.registry.slotCapacity
        sweep.stepsLeft += slots - sweep.slots
        sweep.slots = slots

        let steps = min(hub.budget, sweep.stepsLeft, Limits.operationChunk)
        sweepSlots(steps)
        sweep.stepsLeft -= steps
        hub.budget -= steps
        if sweep.stepsLeft == 0 {
            sweep.newcomers = []
            placer.rebalances = false
            if !hub.registry.hasUnrecorded { sweep.recordsAll = false }
        }
        return true
    }

    private mutating func sweepSlots(_ count: Int) {
        var steps = count
        while steps > 0 {
            let before = steps
            if let slot = hub.registry.nextSlot(from: &sweep.index, steps: &steps) {
                if sweep.recordsAll, hub.registry.isRegistered(slot) { hub.registry.noteUnrecorded(slot) }
                if !sweepSkips(slot), concernsThisNode(slot) { reconcile(slot) }
            } else if steps > 0 {
                // The table has ended. Wrapping around takes at least one step, so that an empty table ends the loop.
                sweep.index = 0
                steps = min(steps, before - 1)
            }
        }
    }

    /// Whether this node hosts the child, owes an answer about it, must publish it anew, or has to start or place it.
    /// A parent concerns every node, because any may host its children.
    mutating func concernsThisNode(_ slot: Slot) -> Bool {
        if hosting.children.index(of: slot) != nil || hub.decided.isWatched(slot) || isOnNewcomer(slot) { return true }
        if hub.registry.hasChildren(slot) { return true }
        guard hub.registry.desired(of: slot) == .running else { return false }
        return !hub.registry.isRegistered(slot) || hub.supervisor(of: slot) == hub.node || hub.isMovedToThisNode(slot)
            || (hub.candidates.isAsked && placer.isToPlace(slot, hosting.children, &hub))
    }

    /// Whether a new member reported that it hosts the child before it joined.
    private mutating func isOnNewcomer(_ slot: Slot) -> Bool {
        if sweep.newcomers.isEmpty { return false }
        var isThere = false
        var walk = hub.registry.walk(slot)
        while let known = hub.registry.next(&walk) {
            if sweep.newcomers.contains(known.incarnation) { isThere = true }
        }
        return isThere
    }
}
