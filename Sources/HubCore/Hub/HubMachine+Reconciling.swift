// SPDX-License-Identifier: Apache-2.0

// Reconciling a child: compares what the registry says should run with what does, and takes the next step on this node.
// `Reconciler.swift` has the rules. This file handles what takes precedence over them, such as a stop or a drain, and
// carries out their orders. *Readers* are this node's lookups, lists and calls.

extension HubMachine {
    /// Call this whenever something about a child may have changed.
    ///
    /// The steps that can end the child come before those that would start or move it, and those that tell others come
    /// last, so that they show this step's result.
    mutating func reconcile(_ slot: Slot) {
        hub.budget -= 1
        // All other steps take the instance for one of the entry's start.
        hosting.followStart(of: slot, &hub)
        // An update that has ended must not keep the instance from moving or from a later update.
        if !hosting.updates.isEmpty { answerUpdate(of: slot) }
        // An instance that has closed its mailbox can only go to sleep.
        if endIfPassivating(slot) { return }
        // These two end waits that would hold back a start further down.
        stopAwaitingFormerMembers(ifRunningElsewhere: slot)
        if !hub.gracePeriods.isEmpty { hub.endGracePeriodIfMoot(for: slot) }
        // An orphan's stop begins here, and is advanced in the next step, before the child could start.
        let hasFamily = !hub.registry.families.isEmpty || !hub.treeEnds.isEmpty
        if hasFamily { reconcileFamily(of: slot) }
        // A stop that is being saved has no tombstone yet, so the reconciler would keep the child running.
        let isStopping = !hub.stops.isEmpty && advanceStop(of: slot)
        if !isStopping {
            if !hub.registry.isRegistered(slot) { registerIfNeeded(slot) }
            if !unregistered.parked.isEmpty { resumeParkedRequests(for: slot) }
            reconcileInstance(slot)
        }
        if hasFamily { informFamily(of: slot) }
        informReadersAndOperations(of: slot)
        hosting.mergeDuplicateStates(slot, &hub)
        hub.registry.free(slot)  // Only if nothing uses the slot any more.
    }

    private mutating func informReadersAndOperations(of slot: Slot) {
        if unregistered.follows.hasFollowers { unregistered.follows.signal(slot, &hub) }
        if !watches.isEmpty { watches.check(hub.registry.id(of: slot), &searches, &hub) }
        if !hub.traps.penalties.isEmpty { failStarts(ifPenalized: slot) }
        // Readers do not see a new child that is still withheld from peers, nor a speculative start, whose
        // specification is only the caller's guess.
        if !hub.registry.isWithheld(slot) {
            var isUnstarted = true
            if !hub.registry.exposure(of: slot).isSpeculative { isUnstarted = hub.publish(slot) }
            watchForStall(slot, isUnstarted: isUnstarted)
        }
        // Readers now know of new arguments. Only an instance on this node has yet to get them.
        if hub.registry.hasNewArguments(slot), hosting.children.index(of: slot) == nil {
            hub.registry.noteNewArguments(false, slot)
        }
        acknowledgements.settle(slot, hosting.children, &hub)
        if !requests.awaited.isEmpty { requests.recheckAnswers(for: hub.registry.id(of: slot)) }
    }

    /// Starts, moves or ends the child's instance on this node, if any of that is due.
    private mutating func reconcileInstance(_ slot: Slot) {
        var owner = CachedOwner.notAsked
        if hub.candidates.isAsked { placer.noteUnplaced(slot, hosting.children, &hub) }
        let isHostedHere = hosting.children.index(of: slot) != nil
        if !hub.treeEnds.isEmpty, hub.drain?.isStopping != true, hosting.endWithAncestor(slot, &hub) { return }
        if !isHostedHere {
            // Most children of other nodes return early here.
            guard hub.view?.status == .serving || hub.acceptsMoves else { return }
            guard hub.registry.desired(of: slot) == .running else { return }
            if isRefused(slot) { return hub.rollBackStart(of: slot) }
            let supervisor = hub.supervisor(of: slot)
            guard (supervisor == hub.node && hub.gracePeriod(of: slot) == nil) || hub.isMovedToThisNode(slot) else {
                return
            }
            owner = .known(supervisor)
        } else if hosting.endIfUnfit(slot, &hub) {
            return
        }
        // A restart would yield to a duplicate without comparing their states, so that conflict is resolved first.
        let isOutdated = hosting.isOutdated(slot, &hub) && !hosting.mayHaveDuplicate(slot, &hub)
        if isOutdated || hosting.isPenaltyLifted(slot, &hub) {
            if !hosting.endWait(of: slot, &hub) { hosting.endToRestart(slot, &hub) }
            return
        }
        if hub.drain != nil {
            let nextHost = owner.node(of: slot, &hub)
            owner = .known(nextHost)
            // Do not stop a child that the strategy has yet to place.
            let isPlacedSoon = nextHost == nil && hub.drain?.isStopping == false && hub.isPlacedLater(slot)
            if !isPlacedSoon, hosting.stopForDrain(slot, owner: nextHost, &hub) { return }
        }
        let mustWait = hosting.suspendOrResume(slot, &hub)
        if mustWait { return }
        hosting.reportYieldedDuplicate(slot, &hub)
        hosting.endConflictIfDuplicateIsGone(slot, &hub)
        // The usual case skips gathering the facts.
        if hosting.isAtRest(slot, &owner, &hub) { return }
        hub.registry.exchangeOverStarts(of: slot, at: hub.now)
        let facts = hosting.facts(of: slot, owner: owner.node(of: slot, &hub), &hub)
        carryOut(Reconciler.order(for: facts), for: slot, owner: owner)
    }

    private mutating func carryOut(_ order: ReconcileOrder, for slot: Slot, owner: CachedOwner) {
        switch order {
        case .nothing: hosting.resume(slot, &hub)
        case .begin(let cause, let epoch):
            if cause == .failover, hosting.awaitsAbsentParent(slot, &hub) || hub.awaitsUnseenHost(of: slot) { return }
            if hub.drain != nil, hub.mustStopForDrain(owner: owner.node(of: slot, &hub)) { return }
            beginIfAble(slot, cause, epoch: epoch)
        case .end(let cause):
            if cause != .stopped || !hosting.awaitsDescendants(of: slot, .shared, &hub) {
                hosting.end(slot, cause, &hub)
            }
        case .withdraw: hosting.withdraw(slot, &hub)
        case .renew(let met): hosting.renew(slot, met: met, &hub)
        case .move(let target):
            // An update would take the move's seal for its own.
            if case .sealing? = hosting.updates[slot]?.stage { return }
            if !hosting.mustFenceDuplicate(slot) { hosting.considerMove(slot, to: target, &hub) }
        case .commit: hosting.targetPrepared(slot, &hub)
        case .arrived: hosting.arrived(slot, &hub)
        case .activate(let isRestored): hosting.activate(slot, isRestored: isRestored, &hub)
        case .count: hosting.count(slot, &hub)
        case .stopDesiring:
            // A stop cannot be undone, and the child may still run on the other side of a partition.
            if hub.isOnSmallerSide { return hub.lostMembers.hasPostponedStop = true }
            if let end = hub.endOfWaitForLost { return hub.due.add(.child(hub.registry.reference(to: slot)), at: end) }
            if !hub.awaitsUnseenHost(of: slot) { hub.giveUp(slot, .abandoned, or: .abandoned, for: .nodeLost) }
        }
    }

    /// Whether this node has already rejected the operation that started the child, because no member can run its kind.
    private mutating func isRefused(_ slot: Slot) -> Bool {
        guard !refusals.isEmpty, hub.registry.routes(of: slot).isEmpty else { return false }
        return refusals.contains(hub.registry.id(of: slot), of: hub.registry.operationID(of: slot))
    }
}

// MARK: - Answers of the distribution strategy

extension HubMachine {
    mutating func placed(_ reason: PlacementQuestion.Reason, _ answer: PlacementAnswer) {
        switch reason {
        case .start(let id): requests.placedStart(id.number, answer, &hub)
        case .startElsewhere(let id, let places): requests.placedElsewhere(id.number, places, answer, &hub)
        case .lost(let children): placer.recordPlaces(answer, for: children, hosting.children, &hub)
        case .owners(let children, let change): cacheOwners(answer, of: children, in: change)
        }
    }

    private mutating func cacheOwners(_ answer: PlacementAnswer, of children: [SlotReference], in change: UInt64) {
        placer.areOwnersAsked = false
        let rows = answer.rows
        for (index, child) in children.enumerated() {
            hub.budget -= 1
            guard let slot = hub.registry.slot(of: child) else { continue }
            // If the strategy has not answered for every child, hashing decides.
            let owner =
                rows.count == children.count
                ? rows[index].first : hub.candidates.owner(ofHash: hub.registry.hash(of: slot))
            hub.namedOwners.set(owner, of: child, in: change)
            if concernsThisNode(slot) { reconcile(slot) }
        }
    }
}
