// SPDX-License-Identifier: Apache-2.0

// Reconciling a child: compares desired and actual state, publishes it to readers, and answers waiting operations.

extension HubMachine {
    mutating func look(at slot: Slot) {
        hub.budget -= 1
        if endIfDozing(slot) { return }
        endReunionIfAlive(slot)
        if hub.stops.isEmpty || !advanceStop(of: slot) {
            if !hub.registry.isListed(slot) { listIfNeeded(slot) }
            if !listing.parked.isEmpty { unpark(slot) }
            reconcile(slot)
        }
        if listing.follows.hasFollowers { listing.follows.signal(slot, &hub) }
        if !hub.traps.bans.isEmpty { failStarts(ifBanned: slot) }
        // A child that is withheld from peers, or speculative, is hidden from local readers.
        if !hub.registry.isWithheld(slot) {
            note(slot, isUnstarted: hub.registry.exposure(of: slot).isSpeculative || hub.publish(slot))
        }
        acknowledgements.settle(slot, hosting.children, &hub)
        if !requests.awaited.isEmpty { requests.seeAgain(hub.registry.id(of: slot)) }
        hosting.mergeWaiting(slot, &hub)
        hub.registry.free(slot)
    }

    private mutating func reconcile(_ slot: Slot) {
        var owner: NodeName??
        if hub.candidates.isAsked { placer.noteUnplaced(slot, hosting.children, &hub) }
        if hosting.children.place(of: slot) == nil {
            // Most children of other nodes return early here.
            guard hub.view?.standing == .serving || hub.takesIn, hub.registry.desired(of: slot) == .running else {
                return
            }
            if isRefused(slot) { return hub.takeBackStart(of: slot) }
            let named = hub.supervisor(of: slot)
            guard named == hub.node || hub.isGivenToThisNode(slot) else { return }
            owner = named
        }
        if hosting.isOutdated(slot, &hub) || hosting.isThawed(slot, &hub) { return hosting.endToRestart(slot, &hub) }
        if hub.drain != nil {
            let named = owner ?? hub.owner(of: slot)
            owner = named
            // Do not stop a child that the strategy has yet to place.
            let isPlacedSoon = named == nil && hub.drain?.isStopping == false && hub.isPlacedLater(slot)
            if !isPlacedSoon, hosting.stopLeft(slot, owner: named, &hub) { return }
        }
        if hosting.staysSealed(slot, &hub) { return }
        hosting.tellYielded(slot, &hub)
        hosting.endMeeting(slot, &hub)
        if hosting.isAtRest(slot, &owner, &hub) { return }
        let order = Reconciler.order(for: hosting.facts(of: slot, owner: owner ?? hub.owner(of: slot), &hub))
        switch order {
        case .nothing: hosting.resume(slot, &hub)
        case .begin(let cause, let epoch):
            if cause == .failover, hub.registry.asksLastHost(of: slot) || hub.awaitsStranger(with: slot) {
                return
            }
            // The drain would stop the instance at once.
            if hub.drain != nil, hub.isLeft(owner: owner ?? hub.owner(of: slot)) { return }
            beginIfAble(slot, cause, epoch: epoch)
        case .end(let cause): hosting.end(slot, cause, &hub)
        case .withdraw: hosting.withdraw(slot, &hub)
        case .renew(let met): hosting.renew(slot, met: met, &hub)
        case .move(let target): if !hosting.owesRenewal(slot) { hosting.considerMove(slot, to: target, &hub) }
        case .commit: hosting.targetPrepared(slot, &hub)
        case .arrived: hosting.arrived(slot, &hub)
        case .activate(let isRestored): hosting.activate(slot, isRestored: isRestored, &hub)
        case .count: hosting.count(slot, &hub)
        case .stopDesiring: if searches.mayAbandon(&hub) { hub.giveUp(slot, .abandoned, or: .abandoned) }
        }
    }

    /// Whether the start that desired the child failed here, because no member can run it.
    private mutating func isRefused(_ slot: Slot) -> Bool {
        guard !refusals.isEmpty, hub.registry.routes(of: slot).isEmpty else { return false }
        return refusals.contains(hub.registry.id(of: slot), of: hub.registry.origin(of: slot))
    }

    /// Starts a full pass from the current position. The extra step is for the wraparound.
    mutating func beginSweep() {
        seeShare()
        sweep.slots = hub.registry.slotCapacity
        sweep.left = sweep.slots + 1
    }

    /// Reconciles the next children that may concern this node in the new view.
    mutating func sweepOn() -> Bool {
        guard sweep.left > 0, hub.budget > 0 else { return false }
        // Slots added since the last call extend the pass.
        let slots = hub.registry.slotCapacity
        sweep.left += slots - sweep.slots
        sweep.slots = slots
        var steps = min(hub.budget, sweep.left, Limits.operationChunk)
        let given = steps
        while steps > 0 {
            let before = steps
            guard let slot = hub.registry.nextSlot(from: &sweep.index, steps: &steps) else {
                if steps > 0 { (sweep.index, steps) = (0, min(steps, before - 1)) }
                continue
            }
            if sweep.recordsAll, hub.registry.isListed(slot) { hub.registry.noteUnrecorded(slot) }
            if !needsNoLook(slot), concerns(slot) { look(at: slot) }
        }
        sweep.left -= given
        hub.budget -= given
        guard sweep.left == 0 else { return true }
        (sweep.newcomers, placer.rebalances) = ([], false)
        if !hub.registry.hasUnrecorded { sweep.recordsAll = false }
        return true
    }

    mutating func concerns(_ slot: Slot) -> Bool {
        if hosting.children.place(of: slot) != nil || hub.decided.isWatched(slot) || isOnNewcomer(slot) { return true }
        guard hub.registry.desired(of: slot) == .running else { return false }
        return !hub.registry.isListed(slot) || hub.supervisor(of: slot) == hub.node || hub.isGivenToThisNode(slot)
            || (hub.candidates.isAsked && placer.isToPlace(slot, hosting.children, &hub))
    }

    /// Whether a new member reported a copy of the child before it joined.
    private mutating func isOnNewcomer(_ slot: Slot) -> Bool {
        if sweep.newcomers.isEmpty { return false }
        var isThere = false
        var walk = hub.registry.walk(slot)
        while let known = hub.registry.next(&walk) {
            if sweep.newcomers.contains(known.incarnation) { isThere = true }
        }
        return isThere
    }

    mutating func placed(_ reason: PlacementQuestion.Reason, _ answer: PlacementAnswer) {
        switch reason {
        case .start(let id): requests.placedStart(id.number, answer, &hub)
        case .startElsewhere(let id, let places): requests.placedElsewhere(id.number, places, answer, &hub)
        case .lost(let children): placer.recordPlaces(answer, for: children, hosting.children, &hub)
        case .owners(let children, let change): note(answer, of: children, in: change)
        }
    }

    /// Caches the strategy's owners and reconciles the affected children.
    mutating func note(_ answer: PlacementAnswer, of children: [SlotReference], in change: UInt64) {
        placer.areOwnersAsked = false
        let rows = answer.rows
        for (place, child) in children.enumerated() {
            hub.budget -= 1
            guard let slot = hub.registry.slot(of: child) else { continue }
            let owner =
                rows.count == children.count
                ? rows[place].first : hub.candidates.owner(ofHash: hub.registry.hash(of: slot))
            hub.namedOwners.set(owner, of: child, in: change)
            if concerns(slot) { look(at: slot) }
        }
    }
}

/// An incremental, circular scan of all children after a view change. A new view does not reset its position.
struct Sweep: Equatable, Sendable {
    var index: UInt32 = 0
    var left = 0
    /// The number of slots when the sweep last advanced.
    var slots = 0
    /// Incarnations that joined since the last sweep and had already reported copies, which readers must now see.
    var newcomers: Set<Incarnation> = []
    /// The store may lack any desired record.
    var recordsAll = false
}
