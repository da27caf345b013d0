// SPDX-License-Identifier: Apache-2.0

// The target's side of a move: performs the actions of ``MoveTarget``. `Hosting+Leaving.swift` lists all steps.
//
// The target accepts the source's offer of a child, and makes a hidden instance. That instance loads the source's
// state. It is *opened* for calls once the registry shows that the source has committed the move. In a cold move
// (`makesFirst` is false), the target only reserves an *arrival*, and starts the child after it has ended at the
// source.
//
// The epoch in an offer also identifies the move.
//
// `show` publishes a child's status in the registry, `wake` sets a timer to recheck it, and `drop` removes its entry.
// `ownsState` says that a rollback of the child's start must erase its state.

extension Hosting {
    /// Handles a move offer.
    ///
    /// - Returns: the response; `nil` if there is none yet, for example while the instance is being created.
    mutating func answer(to offer: WaitingOffer, _ hub: inout HubContext) -> MoveMessage? {
        let child = offer.child
        let epoch = offer.epoch
        let makesFirst = offer.makesFirst
        // The source is not in the view yet and will retry.
        if makesFirst, !hub.memberIncarnations.contains(offer.incarnation) { return nil }
        if let slot = hub.registry.slot(of: child), let position = children.index(of: slot),
            let arriving = children[position]?.arriving
        {
            if arriving.id == epoch {
                if offer.ownsState == true { children.change(position) { $0.ownsState = true } }
                return arriving.offered() == .accept ? .accepted(child, epoch, isMade: true) : nil
            }
            // A newer offer replaces the old one only if it is from the same source. Another source has its own
            // instance.
            if arriving.id < epoch, arriving.source == offer.source { discard(position, &hub) }
            return .declined(child, epoch)
        }
        if isOutdated(offer, &hub) { return nil }  // the source will learn this soon
        switch reserveArrival(child, epoch, &hub) {
        case .yes: break
        case .later where !waitingMoves.contains(epoch) && waitingMoves.count < Limits.waitingOffers:
            waitingMoves.insert(epoch)
            waitingOffers.append(offer)
            return nil
        case .later where waitingMoves.contains(epoch): return nil
        case .later, .no: return .declined(child, epoch)
        }
        guard makesFirst, let slot = hub.registry.slot(of: child), children.index(of: slot) == nil else {
            if let index = arrivals.firstIndex(where: { $0.epoch == epoch }) {
                if arrivals[index].ownsState != true { arrivals[index].ownsState = offer.ownsState }
                arrivals[index].stop = offer.stop
            }
            return .accepted(child, epoch, isMade: false)
        }
        let own = isAboveAllEnded(epoch, &hub) ? epoch : hub.registry.mintEpoch(at: hub.now)
        var hosted = HostedChild(slot: hub.registry.reference(to: slot), epoch: own, cause: .move)
        hosted.move = .arriving(MoveTarget(epoch, from: offer.source, offer.incarnation))
        arrivals.removeAll { $0.epoch == epoch }
        host(hosted, slot, ownsState: offer.ownsState, &hub)
        hub.registry.noteArrival(of: slot, under: epoch)
        return nil
    }

    private enum OfferVerdict { case yes, later, no }

    private var canArrive: Bool { arrivals.count + children.arriving < parallelMoves }

    var canAnswerQueuedOffer: Bool { waitingOffers.count > 0 && canArrive }

    mutating func nextOffer(_ hub: inout HubContext) -> WaitingOffer? {
        guard hub.budget > 0, canArrive, let offer = waitingOffers.popFirst() else { return nil }
        hub.budget -= 1
        waitingMoves.remove(offer.epoch)
        return offer
    }

    /// Decides whether this node accepts an offer, and if so reserves an arrival. The child must be meant to run, and
    /// this node must be serving, fit, and know its kind. Returns `later` if too many moves are under way.
    private mutating func reserveArrival(_ child: ChildID, _ epoch: Epoch, _ hub: inout HubContext) -> OfferVerdict {
        // Never decline a repeated offer: the source would take back a child that may have answered calls here.
        if hasArrived(child, epoch, &hub) { return .yes }
        if hub.drain != nil, hub.acceptsMoves, arrivals.contains(where: { $0.epoch == epoch }) { return .yes }
        guard hub.serves, hub.drain == nil, let slot = hub.registry.slot(of: child),
            hub.registry.desired(of: slot) == .running,
            let kind = hub.registry.kind(of: slot), hub.settings.kinds?.contains(kind) ?? true,
            !hub.candidates.lacks(kind, hub.node), !hub.isUnfit(for: slot)
        else { return .no }
        if let position = children.index(of: slot) {
            guard let move = children[position]?.leaving, move.stage == .arrived, phase(position) == .given else {
                return .no
            }
            drop(position, &hub)  // the child is moving back
        }
        if arrivals.contains(where: { $0.epoch == epoch }) { return .yes }
        if isCommitted(epoch, slot, &hub) { return .no }  // a late duplicate; its epoch may be used already
        dropArrivals(&hub)
        guard canArrive else { return .later }
        let until = hub.now.advanced(by: Limits.arrival)
        arrivals.append(ExpectedChild(child: child, epoch: epoch, until: until))
        hub.due.add(.arrivals, at: until)
        return .yes
    }

    private mutating func hasArrived(_ child: ChildID, _ epoch: Epoch, _ hub: inout HubContext) -> Bool {
        guard let slot = hub.registry.slot(of: child), let hosted = children[slot] else { return false }
        return hosted.epoch >= epoch && isCommitted(epoch, slot, &hub)
    }

    /// Whether another node runs the child under a higher epoch, or the source's instance is of a start that has ended.
    private mutating func isOutdated(_ offer: WaitingOffer, _ hub: inout HubContext) -> Bool {
        guard let slot = hub.registry.slot(of: offer.child) else { return false }
        return hub.registry.copies(of: slot).contains { known in
            (known.node != hub.node && known.copy.status == .active && known.copy.epoch > offer.epoch)
                || (known.node == offer.source && hub.registry.hasSuccessor(known.copy.start, of: slot))
        }
    }

    private mutating func isCommitted(_ epoch: Epoch, _ slot: Slot, _ hub: inout HubContext) -> Bool {
        var isCommitted = false
        hub.registry.forEachCopy(of: slot) { known in
            if case .moved(_, epoch) = known.copy.status { isCommitted = true }
        }
        return isCommitted
    }

    mutating func made(_ instance: InstanceID, _ hub: inout HubContext) {
        hub.budget -= 1
        guard let (position, _) = find(instance, &hub), var move = children[position]?.arriving,
            phase(position) == .starting
        else {
            return
        }
        let action = move.made()
        move.madeAt = hub.now
        children.change(position) { child in
            child.phase = .hidden
            child.move = .arriving(move)
        }
        scheduleSourceCheck(position, &hub)
        if action == .accept {
            hub.step.send(.move(.accepted(instance.child, move.id, isMade: true)), to: move.source)
        }
    }

    private mutating func scheduleSourceCheck(_ position: UInt32, _ hub: inout HubContext) {
        wake(position, at: hub.now.advanced(by: Limits.hiddenAsks), &hub)
    }

    /// Repeats the acceptance while the hidden instance waits. A source that has given the move up declines it.
    mutating func stillWaits(_ position: UInt32, _ move: MoveTarget, _ hub: inout HubContext) {
        guard phase(position) == .hidden, let instance = instance(position, &hub) else { return }
        scheduleSourceCheck(position, &hub)
        hub.step.send(.move(.accepted(instance.child, move.id, isMade: true)), to: move.source)
    }

    mutating func received(_ state: HandedState, for child: ChildID, _ epoch: Epoch, _ hub: inout HubContext) {
        guard let slot = hub.registry.slot(of: child), let position = children.index(of: slot),
            var move = children[position]?.arriving, move.id == epoch, phase(position) == .hidden,
            let instance = instance(position, &hub)
        else { return }
        let action = move.received(state, at: hub.now)
        children.change(position) { $0.move = .arriving(move) }
        if case .take(let state) = action { hub.step.hand(HandoverOrder(instance: instance, state: state)) }
    }

    /// Publishes that the hidden instance has applied the state. The source commits when it sees that.
    mutating func took(_ instance: InstanceID, _ hub: inout HubContext) {
        // An instance that was discarded meanwhile must not make the source commit.
        guard let (position, _) = find(instance, &hub), phase(position) == .hidden,
            var move = children[position]?.arriving,
            move.took()
        else { return }
        children.change(position) { $0.move = .arriving(move) }
        hub.hasUrgentNews = true
        hub.registry.sendChangesDirectly(move.source, at: hub.now)
        show(position, &hub)
    }

    /// Opens the hidden instance. With an authority (the service that grants each child to one node), claims it first.
    mutating func activate(_ slot: Slot, isRestored: Bool, _ hub: inout HubContext) {
        guard let position = children.index(of: slot), phase(position) == .hidden,
            var move = children[position]?.arriving,
            let instance = instance(position, &hub)
        else { return }
        move.isRestored = isRestored
        children.change(position) { child in
            child.phase = .opening
            child.move = .arriving(move)
        }
        guard hub.settings.authority == .asked else { return open(position, &hub) }
        let epoch = isAboveAllEnded(instance.epoch, &hub) ? instance.epoch : hub.registry.mintEpoch(at: hub.now)
        claimOpening(position, slot, under: epoch, &hub)
    }

    mutating func open(_ position: UInt32, _ hub: inout HubContext) {
        guard let old = instance(position, &hub), let child = children[position] else { return }
        // After an interruption, the child may have run under a higher epoch than that of this move.
        let isUsable = isAboveAllEnded(old.epoch, &hub) && child.arriving?.wasInterrupted != true
        let own = isUsable ? old.epoch : hub.registry.mintEpoch(at: hub.now)
        let epoch = child.claimed == .none ? own : child.claimed
        children.change(position) { child in
            child.epoch = epoch
            child.claimed = .none
        }
        var order = OpenOrder(instance: old, epoch: epoch, activation: child.activation(at: hub.now))
        let granted = hub.settings.authority == .asked ? epoch : nil
        order.mayBeStale = child.arriving?.mayBeStale(granted: granted, at: hub.now) ?? true
        hub.step.open(order)
    }

    /// Declines the move after the hidden instance failed to start or to apply the state. The source keeps the child.
    mutating func declineAfterFailure(_ position: UInt32, _ child: HostedChild, _ hub: inout HubContext) {
        if let instance = instance(position, &hub), let move = child.arriving {
            hub.step.send(.move(.declined(instance.child, move.id)), to: move.source)
        }
        drop(position, &hub)
    }

    mutating func discard(_ position: UInt32, _ hub: inout HubContext) {
        switch phase(position) {
        case .queued, .claiming: drop(position, &hub)
        case .starting, .hidden, .opening: order(position, .superseded(nil), &hub)
        default: break
        }
    }

    /// Removes the child's reservations, and returns the one with this epoch. A move's epoch may be used only once, by
    /// the node that accepted the offer, and only if the child has not run here under another epoch since. Any other
    /// instance gets a new epoch, so that no two instances share one.
    mutating func takeArrival(of slot: Slot, under epoch: Epoch?, _ hub: inout HubContext) -> ExpectedChild? {
        guard !arrivals.isEmpty else { return nil }
        let child = hub.registry.id(of: slot)
        var taken: ExpectedChild?
        arrivals.removeAll { arrival in
            guard arrival.child == child else { return false }
            if arrival.epoch == epoch { taken = arrival }
            return true
        }
        return taken
    }

    mutating func dropArrivals(_ hub: inout HubContext) { arrivals.removeAll { $0.until <= hub.now } }
}
