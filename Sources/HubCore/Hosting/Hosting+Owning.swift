// SPDX-License-Identifier: Apache-2.0

// Who owns a child, where somebody outside the machine grants that.

extension Hosting {
    /// What is asked before an activation of this node begins.
    mutating func claim(_ slot: Slot, under epoch: Epoch, _ hub: inout HubContext) -> OwnershipClaim {
        var claim = OwnershipClaim(child: hub.registry.id(of: slot), epoch: epoch)
        guard hub.isGivenToThisNode(slot) else { return claim }
        var walk = hub.registry.walk(slot)
        while let known = hub.registry.next(&walk) {
            guard case .moved(hub.node, _) = known.copy.status else { continue }
            claim.predecessor = max(claim.predecessor ?? Epoch.none, known.copy.epoch)
        }
        return claim
    }

    /// This node does nothing more for the child under this epoch.
    mutating func release(_ child: ChildID, under epoch: Epoch, _ hub: inout HubContext) {
        guard hub.settings.authority == .asked else { return }
        hub.step.ask(.release([OwnershipClaim(child: child, epoch: epoch)]))
    }

    mutating func granted(_ instance: InstanceID, _ hub: inout HubContext) {
        guard let (place, slot) = findClaim(instance, &hub) else { return }
        switch phase(place) {
        case .claiming: orderStart(of: place, slot, instance, &hub)
        case .opening: open(place, &hub)
        default: return
        }
    }

    /// The record of an instance whose claim is answered. One that was made in secret may have claimed its child under another
    /// epoch than it was made under.
    private mutating func findClaim(_ instance: InstanceID, _ hub: inout HubContext) -> (place: UInt32, slot: Slot)? {
        guard let slot = hub.registry.slot(of: instance.child), let place = children.place(of: slot),
            let child = children[place], instance.epoch == (child.claimed == .none ? child.epoch : child.claimed)
        else { return nil }
        return (place, slot)
    }

    /// Cuts short the wait of a refused claim.
    mutating func freed(_ instance: InstanceID, _ hub: inout HubContext) {
        guard let (place, _) = findClaim(instance, &hub), let phase = phase(place) else { return }
        if phase == .waiting { rest(place, until: hub.now, &hub) }
        if phase == .hidden { wake(place, at: hub.now, &hub) }
    }

    mutating func refused(_ instance: InstanceID, _ wait: Duration, _ hub: inout HubContext) {
        if putOff(instance, wait, &hub) { return }
        guard let (place, slot) = find(instance, &hub), let child = children[place], child.phase != .ending else {
            return
        }
        // It was granted, and somebody else owns the child since.
        abandonMove(of: place, child, &hub)
        if child.hasNoInstance { return drop(place, &hub) }
        let hasState =
            child.phase == .active && hub.registry.kind(of: slot).map(hub.settings.handovers.contains) ?? false
        order(place, .superseded(nil), leavesState: hasState, &hub)
    }

    /// Lets a claim rest that was not granted, until a time that is not the same for all.
    ///
    /// - Returns: whether it waited for its answer.
    mutating func putOff(_ instance: InstanceID, _ wait: Duration, _ hub: inout HubContext) -> Bool {
        guard let (place, slot) = findClaim(instance, &hub) else { return false }
        // Whoever gave it to this node is about to let go of it.
        let least = hub.isGivenToThisNode(slot) ? .zero : wait
        let until = hub.now.advanced(by: least + Limits.moveBackoffMinimum * Int(1 + hub.random.next() % 4))
        switch phase(place) {
        case .claiming: rest(place, until: until, &hub)
        case .opening:
            children.change(place) { $0.phase = .hidden }
            wake(place, at: until, &hub)
        default: return false
        }
        return true
    }

    /// A node whose clock was ahead ran them, as an authority or a copy shows: the next epochs are above its own.
    mutating func outdated(_ instances: [InstanceID], by epoch: Epoch, _ hub: inout HubContext) {
        guard hub.registry.observe(epoch.stamp, from: hub.node, at: hub.now, into: &hub.step.actions) else {
            for instance in instances { _ = putOff(instance, .zero, &hub) }
            return
        }
        for instance in instances {
            guard let (place, slot) = findClaim(instance, &hub), let child = children[place] else { continue }
            switch child.phase {
            case .claiming, .starting: restart(place, because: child.cause, &hub)
            case .opening: claimOpening(place, slot, under: hub.registry.mintEpoch(at: hub.now), &hub)
            default: break
            }
        }
    }

    /// What was made in secret claims its child once it was given that.
    mutating func claimOpening(_ place: UInt32, _ slot: Slot, under epoch: Epoch, _ hub: inout HubContext) {
        children.change(place) { $0.claimed = epoch }
        hub.step.ask(.claim([claim(slot, under: epoch, &hub)]))
    }
}
