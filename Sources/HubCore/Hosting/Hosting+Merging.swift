// SPDX-License-Identifier: Apache-2.0

// Two instances of a child met, as after a split: the one that ends leaves its state to the one that goes on, which may
// merge the two. What does not arrive within ``Limits/rivalWaits`` is lost.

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
        let rival = hub.rival(of: slot, against: instance.epoch) ?? Epoch.none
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
            child.phase == .active, hub.rival(of: slot, against: child.epoch) == nil, hub.mayGoOn()
        else { return }
        if child.rival > child.epoch { return renew(slot, met: child.rival, &hub) }
        children.change(place) { ($0.countedUntil, $0.turns) = (nil, 0) }
        show(place, &hub)
    }

    /// An instance left its state to the one that it met.
    mutating func left(_ child: ChildID, under epoch: Epoch, _ state: HandedState, _ hub: inout HubContext) {
        rivals.removeAll { $0.until <= hub.now || $0.epoch == epoch }
        var rival = RivalState(child: child, epoch: epoch, state: state, until: hub.now.advanced(by: Limits.rivalWaits))
        if !pass(on: &rival, &hub), rivals.count < Limits.waitingRivals { rivals.append(rival) }
    }

    /// Another node sends such a state, and does so again until it is accepted.
    mutating func received(
        rival state: HandedState, of child: ChildID, _ epoch: Epoch, from peer: NodeName, _ hub: inout HubContext
    ) {
        hub.step.send(.move(.accepted(child, epoch, isMade: false)), to: peer)
        let origin = Route(node: peer, epoch: epoch)
        if receivedRivals.contains(origin) { return }
        if receivedRivals.count >= Limits.waitingRivals { receivedRivals.removeFirst() }
        receivedRivals.append(origin)
        left(child, under: epoch, state, &hub)
    }

    /// The state is that node's from now on. It is news if it comes back, after a child that moves.
    mutating func rivalAccepted(_ epoch: Epoch, by peer: NodeName) {
        guard let place = rivals.firstIndex(where: { $0.epoch == epoch && $0.receiver == peer }) else { return }
        rivals.remove(at: place)
        receivedRivals.removeAll { $0 == Route(node: peer, epoch: epoch) }
    }

    /// Passes on what waits for an instance of the child.
    mutating func mergeWaiting(_ slot: Slot, _ hub: inout HubContext) {
        if rivals.isEmpty { return }
        let child = hub.registry.id(of: slot)
        for place in rivals.indices.reversed() where rivals[place].child == child {
            var rival = rivals[place]
            if pass(on: &rival, &hub) { rivals.remove(at: place) } else { rivals[place] = rival }
        }
    }

    /// - Returns: whether nothing is left to do about it here.
    private mutating func pass(on rival: inout RivalState, _ hub: inout HubContext) -> Bool {
        guard rival.until > hub.now, let slot = hub.registry.slot(of: rival.child),
            hub.registry.desired(of: slot) == .running
        else { return true }
        if rival.receiver == nil, let place = children.place(of: slot), let child = children[place],
            child.phase == .active
        {
            // What moves takes it in where it arrives.
            guard child.move == nil, !child.isMerging, !child.isSuspended, let instance = instance(place, &hub) else {
                return false
            }
            children.change(place) { $0.isMerging = true }
            hub.step.hand(HandoverOrder(instance: instance, state: rival.state))
            return true
        }
        guard rival.resendAt <= hub.now, let host = rival.receiver ?? hub.activation(of: slot)?.node, host != hub.node
        else { return false }
        let travel = Duration.milliseconds(rival.state.bytes.count * 1_000 / Limits.stateBytesPerSecond)
        (rival.receiver, rival.resendAt) = (host, hub.now.advanced(by: Limits.pauseLimit + travel))
        hub.due.add(.child(hub.registry.reference(to: slot)), at: rival.resendAt)
        hub.step.send(.move(.state(rival.child, rival.epoch, rival.state)), to: host)
        return false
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
    /// Where it was sent. It goes nowhere else, for only that node knows whether it was merged.
    var receiver: NodeName?
    var resendAt = Instant(nanoseconds: .min)
}
