// SPDX-License-Identifier: Apache-2.0

// While no instance of a child may be made, a husk keeps its state copied and movable. A child without a state waits.

extension Hosting {
    /// Makes a queued child wait if it may have no instance, and has no state for a husk.
    ///
    /// - Returns: whether it waits.
    mutating func holdBack(_ place: UInt32, _ slot: Slot, _ hub: inout HubContext) -> Bool {
        guard let hold = hub.hold(of: slot), hold.barsInstances, !hub.settings.handovers.contains(hold.last.kind),
            let child = children[place], hub.stops[hub.registry.id(of: slot)] == nil
        else { return false }
        if child.arriving == nil { waitForHold(place, &hub) } else { declineAfterFailure(place, child, &hub) }
        return true
    }

    /// The sweep at the end of the hold restarts the child.
    mutating func waitForHold(_ place: UInt32, _ hub: inout HubContext) {
        let (now, settings) = (hub.now, hub.settings.restarts)
        children.change(place) { child in
            child.isHusk = true
            // Without a failure, it would count as a takeover that is still under way.
            if child.history.failures == 0 { _ = child.history.failed(at: now, settings) }
        }
        rest(place, until: now, &hub)
    }

    mutating func isHeldBack(_ place: UInt32, _ hub: inout HubContext) -> Bool {
        guard !hub.traps.holds.isEmpty, let child = children[place], child.phase == .waiting, child.isHusk else {
            return false
        }
        return hub.barsInstances(of: child.slot.slot)
    }

    /// Whether the child has a husk and may have an instance again.
    mutating func isThawed(_ slot: Slot, _ hub: inout HubContext) -> Bool {
        guard !hub.traps.isEmpty, hub.drain == nil, let place = children.place(of: slot), let child = children[place]
        else { return false }
        return child.isHusk && child.phase == .active && child.move == nil && !hub.barsInstances(of: slot)
    }

    /// Keeps the state of a husk that ends for the next instance.
    ///
    /// - Returns: whether the state is that of such a husk.
    mutating func keep(_ state: HandedState, ofHusk instance: InstanceID, _ hub: inout HubContext) -> Bool {
        guard let (place, _) = find(instance, &hub), let child = children[place], child.isHusk, child.isToRestart else {
            return false
        }
        children.change(place) { [now = hub.now] in $0.state = KeptState(state, since: now) }
        return true
    }
}
