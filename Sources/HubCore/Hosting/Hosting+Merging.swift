// SPDX-License-Identifier: Apache-2.0

// Two instances of a child met, as after a split: the one that ends leaves its state to the one that goes on, which may
// merge the two. That is tried once, and binds nobody: what does not arrive is lost with its instance.

extension Hosting {
    /// It goes on in place under a new epoch, which fences the old one.
    mutating func renew(_ slot: Slot, met: Epoch?, _ hub: inout HubContext) {
        guard let place = children.place(of: slot), let old = instance(place, &hub), let child = children[place] else {
            return
        }
        let epoch = hub.registry.mintEpoch(at: hub.now)
        abandonMove(of: place, child, reopens: true, &hub)
        children.change(place) { child in
            if child.begun == .none { child.begun = old.epoch }
            child.epoch = epoch
            child.phase = .active
            child.turns = 0
            child.countedUntil = nil
            if let met { child.met = met }
        }
        show(place, &hub)
        hub.step.renew(RenewOrder(instance: old, epoch: epoch))
        resume(sealed: place, &hub)
        hub.step.tell(.deactivated(old, .stopped))
        let new = InstanceID(child: old.child, epoch: epoch)
        hub.step.tell(.activated(new, .restored(version: max(child.turns, 1) - 1, age: .zero), .failover))
        if let met { hub.step.tell(.conflictResolved(old.child, kept: epoch, ended: met)) }
    }

    /// It met another instance: how far each came decides.
    mutating func count(_ slot: Slot, _ hub: inout HubContext) {
        guard let place = children.place(of: slot), let instance = instance(place, &hub),
            children[place]?.countedUntil == nil
        else { return }
        let until = hub.now.advanced(by: Limits.countPatience)
        let rival = hub.rival(of: slot) ?? Epoch.none
        children.change(place) { ($0.countedUntil, $0.rival) = (until, rival) }
        wake(place, at: until, &hub)
        hub.step.count(instance)
    }

    /// So many turns an instance has finished.
    mutating func counted(_ instance: InstanceID, _ turns: UInt64, _ hub: inout HubContext) {
        guard let (place, _) = find(instance, &hub), phase(place) == .active, children[place]?.countedUntil != nil
        else { return }
        children.change(place) { $0.turns = turns &+ 1 }
        show(place, &hub)
    }

    /// The instance that this one met is gone. If it gave way before its count was seen here, its epoch has yet to be fenced;
    /// and the next meeting is decided by a new count.
    mutating func endMeeting(_ slot: Slot, _ hub: inout HubContext) {
        guard let place = children.place(of: slot), children[place]?.countedUntil != nil, let child = children[place],
            child.phase == .active, hub.rival(of: slot) == nil, hub.mayGoOn()
        else { return }
        if child.rival > child.epoch { return renew(slot, met: child.rival, &hub) }
        children.change(place) { ($0.countedUntil, $0.turns) = (nil, 0) }
        show(place, &hub)
    }

    /// An instance of this node or of another one left its state to the one that it met.
    mutating func left(_ child: ChildID, under epoch: Epoch, _ state: HandedState, _ hub: inout HubContext) {
        guard !mergedRivals.contains(epoch) else { return }
        rivals.removeAll { $0.until <= hub.now }
        let until = hub.now.advanced(by: Limits.rivalWaits)
        let rival = RivalState(child: child, epoch: epoch, state: state, until: until)
        if !pass(on: rival, &hub), rivals.count < Limits.waitingRivals { rivals.append(rival) }
    }

    /// Passes on what waits for an instance of the child.
    mutating func mergeWaiting(_ slot: Slot, _ hub: inout HubContext) {
        let child = hub.registry.id(of: slot)
        for rival in rivals where rival.child == child {
            guard pass(on: rival, &hub) else { continue }
            rivals.removeAll { $0 == rival }
        }
    }

    /// - Returns: whether nothing is left to do about it here.
    private mutating func pass(on rival: RivalState, _ hub: inout HubContext) -> Bool {
        guard rival.until > hub.now, let slot = hub.registry.slot(of: rival.child),
            hub.registry.desired(of: slot) == .running
        else { return true }
        if let place = children.place(of: slot), let child = children[place], child.phase == .active {
            // What moves takes it in where it arrives.
            guard child.move == nil, !child.isMerging, !child.isSuspended, let instance = instance(place, &hub) else {
                return false
            }
            children.change(place) { $0.isMerging = true }
            if mergedRivals.count >= Limits.waitingRivals { mergedRivals.removeFirst() }
            mergedRivals.append(rival.epoch)
            hub.step.hand(HandoverOrder(instance: instance, state: rival.state))
            return true
        }
        guard let host = hub.activation(of: slot)?.node, host != hub.node else { return false }
        hub.step.send(.move(.state(rival.child, rival.epoch, rival.state)), to: host)
        return true
    }

    /// - Returns: the child, if its instance was taking in what another one had left.
    mutating func endMerging(_ child: ChildID, _ hub: inout HubContext) -> Slot? {
        guard let slot = hub.registry.slot(of: child), let place = children.place(of: slot),
            children[place].map(\.isMerging) ?? false
        else { return nil }
        children.change(place) { $0.isMerging = false }
        return slot
    }
}

/// The state of an instance that ended because it met another one.
struct RivalState: Hashable, Sendable {
    let child: ChildID
    /// Of the instance that left it.
    let epoch: Epoch
    let state: HandedState
    /// How long it waits for an instance that can take it.
    let until: Instant
}
