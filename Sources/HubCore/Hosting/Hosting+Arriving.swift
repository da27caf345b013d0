// SPDX-License-Identifier: Apache-2.0

// The target of a move. ``MoveTarget`` decides what comes next; here it is done.

extension Hosting {
    /// Somebody offers a child.
    ///
    /// - Returns: what is said to that; `nil` while its instance is being made.
    mutating func answer(to offer: WaitingOffer, _ hub: inout HubContext) -> MoveMessage? {
        let (child, epoch, makesFirst) = (offer.child, offer.epoch, offer.makesFirst)
        // Who is not seen yet asks again in a moment.
        if makesFirst, !hub.memberLives.contains(offer.life) { return nil }
        if let slot = hub.registry.slot(of: child), let place = children.place(of: slot),
            let arriving = children[place]?.arriving
        {
            if arriving.id == epoch {
                return arriving.offered() == .accept ? .accepted(child, epoch, isMade: true) : nil
            }
            // Its source gave it up and asks anew. Another source has another instance, and says nothing of this one.
            if arriving.id < epoch, arriving.source == offer.source { discard(place, &hub) }
            return .declined(child, epoch)
        }
        if isElsewhere(child, above: epoch, &hub) { return nil }  // its source is about to hear of that
        switch takes(child, epoch, &hub) {
        case .yes: break
        case .later where !waitingMoves.contains(epoch) && waitingMoves.count < Limits.waitingOffers:
            waitingMoves.insert(epoch)
            waitingOffers.append(offer)
            return nil
        case .later where waitingMoves.contains(epoch): return nil
        case .later, .no: return .declined(child, epoch)
        }
        guard makesFirst, let slot = hub.registry.slot(of: child), children.place(of: slot) == nil else {
            return .accepted(child, epoch, isMade: false)
        }
        let own = isAboveAllEnded(epoch, &hub) ? epoch : hub.registry.mintEpoch(at: hub.now)
        var hosted = HostedChild(slot: hub.registry.reference(to: slot), epoch: own, cause: .move)
        hosted.move = .arriving(MoveTarget(epoch, from: offer.source, offer.life))
        arrivals.removeAll { $0.epoch == epoch }
        host(hosted, slot, &hub)
        return nil
    }

    private enum Taking { case yes, later, no }

    private var canArrive: Bool { arrivals.count + children.arriving < parallelMoves }

    /// Whether there is a place for a child whose offer waits for one.
    var canTakeMore: Bool { waitingOffers.count > 0 && canArrive }

    /// The next offer that waited for a place, while there is one.
    mutating func nextOffer(_ hub: inout HubContext) -> WaitingOffer? {
        guard hub.budget > 0, canArrive, let offer = waitingOffers.popFirst() else { return nil }
        hub.budget -= 1
        waitingMoves.remove(offer.epoch)
        return offer
    }

    /// Whether this node takes the child: it serves and knows the wish and the kind. Later, if it only has no place yet.
    private mutating func takes(_ child: ChildID, _ epoch: Epoch, _ hub: inout HubContext) -> Taking {
        guard hub.serves, hub.drain == nil, let slot = hub.registry.slot(of: child),
            hub.registry.desired(of: slot) == .running,
            let kind = hub.registry.kind(of: slot), hub.settings.kinds?.contains(kind) ?? true,
            !hub.candidates.lacks(kind, hub.node)
        else { return .no }
        if let place = children.place(of: slot) {
            guard let move = children[place]?.leaving, move.stage == .arrived, phase(place) == .given else {
                return (children[place]?.epoch ?? .none) >= epoch && isCommitted(epoch, slot, &hub) ? .yes : .no
            }
            drop(place, &hub)  // it comes back
        }
        if arrivals.contains(where: { $0.epoch == epoch }) { return .yes }
        if isCommitted(epoch, slot, &hub) { return .no }  // a late copy of an offer that was taken, and perhaps used up
        dropArrivals(&hub)
        guard canArrive else { return .later }
        let until = hub.now.advanced(by: Limits.arrival)
        arrivals.append(ExpectedChild(child: child, epoch: epoch, until: until))
        hub.due.add(.arrivals, at: until)
        return .yes
    }

    /// Whether another node runs the child since.
    private mutating func isElsewhere(_ child: ChildID, above epoch: Epoch, _ hub: inout HubContext) -> Bool {
        guard let slot = hub.registry.slot(of: child) else { return false }
        var isElsewhere = false
        hub.registry.forEachCopy(of: slot) { known in
            if known.node != hub.node, known.copy.status == .active, known.copy.epoch > epoch { isElsewhere = true }
        }
        return isElsewhere
    }

    private mutating func isCommitted(_ epoch: Epoch, _ slot: Slot, _ hub: inout HubContext) -> Bool {
        var isCommitted = false
        hub.registry.forEachCopy(of: slot) { known in
            if case .moved(_, epoch) = known.copy.status { isCommitted = true }
        }
        return isCommitted
    }

    /// The hidden instance is there.
    mutating func made(_ instance: InstanceID, _ hub: inout HubContext) {
        hub.budget -= 1
        guard let (place, _) = find(instance, &hub), var move = children[place]?.arriving, phase(place) == .starting
        else {
            return
        }
        let action = move.made()
        move.madeAt = hub.now
        children.change(place) { child in
            child.phase = .hidden
            child.move = .arriving(move)
        }
        askSource(place, &hub)
        if action == .accept {
            hub.step.send(.move(.accepted(instance.child, move.id, isMade: true)), to: move.source)
        }
    }

    /// A hidden instance whose source says nothing asks in a while whether it is still wanted.
    private mutating func askSource(_ place: UInt32, _ hub: inout HubContext) {
        wake(place, at: hub.now.advanced(by: Limits.hiddenAsks), &hub)
    }

    mutating func stillWaits(_ place: UInt32, _ move: MoveTarget, _ hub: inout HubContext) {
        guard phase(place) == .hidden, let instance = instance(place, &hub) else { return }
        askSource(place, &hub)
        hub.step.send(.move(.accepted(instance.child, move.id, isMade: true)), to: move.source)
    }

    mutating func received(_ state: HandedState, for child: ChildID, _ epoch: Epoch, _ hub: inout HubContext) {
        guard let slot = hub.registry.slot(of: child), let place = children.place(of: slot),
            var move = children[place]?.arriving, move.id == epoch, phase(place) == .hidden,
            let instance = instance(place, &hub)
        else { return }
        let action = move.received(state, at: hub.now)
        children.change(place) { $0.move = .arriving(move) }
        if case .take(let state) = action { hub.step.hand(HandoverOrder(instance: instance, state: state)) }
    }

    /// The hidden instance took the state in: that is shown, and the source commits when it sees it.
    mutating func took(_ instance: InstanceID, _ hub: inout HubContext) {
        guard let (place, _) = find(instance, &hub), var move = children[place]?.arriving, move.took() else { return }
        children.change(place) { $0.move = .arriving(move) }
        hub.hasUrgentNews = true
        hub.registry.tellDirectly(move.source, at: hub.now)
        show(place, &hub)
    }

    /// It is this node's now.
    mutating func activate(_ slot: Slot, isRestored: Bool, _ hub: inout HubContext) {
        guard let place = children.place(of: slot), phase(place) == .hidden, var move = children[place]?.arriving,
            let instance = instance(place, &hub)
        else { return }
        move.isRestored = isRestored
        children.change(place) { child in
            child.phase = .opening
            child.move = .arriving(move)
        }
        guard hub.settings.authority == .asked else { return open(place, &hub) }
        let epoch = isAboveAllEnded(instance.epoch, &hub) ? instance.epoch : hub.registry.mintEpoch(at: hub.now)
        claimOpening(place, slot, under: epoch, &hub)
    }

    /// The hidden instance goes into service.
    mutating func open(_ place: UInt32, _ hub: inout HubContext) {
        guard let old = instance(place, &hub), let child = children[place] else { return }
        let own = isAboveAllEnded(old.epoch, &hub) ? old.epoch : hub.registry.mintEpoch(at: hub.now)
        let epoch = child.claimed == .none ? own : child.claimed
        children.change(place) { child in
            child.epoch = epoch
            child.claimed = .none
        }
        hub.step.open(OpenOrder(instance: old, epoch: epoch, activation: child.activation(at: hub.now)))
    }

    /// The hidden instance could not be made, or could not take the state in: its source is told, and goes on.
    mutating func failedInSecret(_ place: UInt32, _ child: HostedChild, _ hub: inout HubContext) {
        if let instance = instance(place, &hub), let move = child.arriving {
            hub.step.send(.move(.declined(instance.child, move.id)), to: move.source)
        }
        drop(place, &hub)
    }

    /// A hidden instance is not needed.
    mutating func discard(_ place: UInt32, _ hub: inout HubContext) {
        switch phase(place) {
        case .queued, .claiming: drop(place, &hub)
        case .starting, .hidden, .opening: order(place, .superseded(nil), &hub)
        default: break
        }
    }

    /// The epoch of a move is used once, by the life that took the offer: another one, or a second activation, mints its
    /// own. So does this one, if it ran the child under another epoch since it took the offer (S2).
    mutating func takeArrival(of slot: Slot, under epoch: Epoch?, _ hub: inout HubContext) -> Epoch? {
        guard !arrivals.isEmpty else { return nil }
        let child = hub.registry.id(of: slot)
        var taken: Epoch?
        arrivals.removeAll { arrival in
            guard arrival.child == child else { return false }
            if arrival.epoch == epoch { taken = epoch }
            return true
        }
        return taken
    }

    /// Places kept for children that never came are free again.
    mutating func dropArrivals(_ hub: inout HubContext) { arrivals.removeAll { $0.until <= hub.now } }
}
