// SPDX-License-Identifier: Apache-2.0

// Hosting a child under a penalty: a back-off or quarantine of code that has trapped.
//
// While the penalty forbids making the child's actor, a state-only instance keeps its state replicated and movable. A
// child without a state just waits.

extension Hosting {
    /// Keeps a queued child from starting if its penalty forbids an instance, and it has no state for a state-only one.
    ///
    /// - Returns: whether the child was kept from starting.
    mutating func deferPenalized(_ index: UInt32, _ slot: Slot, _ hub: inout HubContext) -> Bool {
        guard let penalty = hub.penalty(of: slot), penalty.barsInstances,
            !hub.settings.handovers.contains(penalty.last.kind),
            let child = children[index], hub.stops[hub.registry.id(of: slot)] == nil
        else { return false }
        if child.arriving == nil { waitOutPenalty(index, &hub) } else { declineAfterFailure(index, child, &hub) }
        return true
    }

    /// Leaves the child without an instance. When the penalty ends, all children are rechecked, which restarts it.
    mutating func waitOutPenalty(_ index: UInt32, _ hub: inout HubContext) {
        let now = hub.now
        let settings = hub.settings.restarts
        children.change(index) { child in
            child.isStateOnly = true
            // Record a failure. A waiting child without one would count as a takeover that is still under way.
            if child.history.failures == 0 { _ = child.history.failed(at: now, settings) }
        }
        rest(index, until: now, &hub)  // enters the phase `waiting`
    }

    /// Whether the child is waiting without an instance, and its penalty still forbids one.
    mutating func isPenalized(_ index: UInt32, _ hub: inout HubContext) -> Bool {
        guard !hub.traps.penalties.isEmpty, let child = children[index], child.phase == .waiting, child.isStateOnly
        else {
            return false
        }
        return hub.barsInstances(of: child.slot.slot)
    }

    /// Whether the child has a state-only instance and may have an instance again.
    mutating func isPenaltyLifted(_ slot: Slot, _ hub: inout HubContext) -> Bool {
        guard !hub.traps.isEmpty, hub.drain == nil, let index = children.index(of: slot), let child = children[index]
        else { return false }
        return child.isStateOnly && child.phase == .active && child.move == nil && !hub.barsInstances(of: slot)
    }
}
