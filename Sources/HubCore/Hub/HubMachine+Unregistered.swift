// SPDX-License-Identifier: Apache-2.0

// Children that only their host knows of. There may be millions of entities on a shared store, so they stay out of the
// other nodes' registries.
//
// A call wakes a child by a speculative start. An entity then stays unregistered for as long as it simply runs on its
// owner. Before anything but a sleep happens to it, it is registered with all members, so that moves, failures and
// operations need no second code path.
//
// Members exchange their ``HashRanges``, so that an entity does not wake twice while their views of the members differ.
//
// A *sweep* rechecks all children. A child's ``Exposure`` says whether it is registered, and whether its start is still
// speculative. To *passivate* is to fall asleep instead of moving. *Followers* are nodes that read a child's events.

struct UnregisteredChildren: Equatable, Sendable {
    var follows = Follows()
    var passivations = Passivations()
    /// The operations that wait until a speculative start is decided, or a stop is over.
    var parked: [Slot: [OperationRequest]] = [:]
    /// The exchange of hash ranges is unfinished.
    var isExchanging = false
    var isRepeatScheduled = false
    var hasToldOfHashRanges = false

    var hasWork: Bool { isExchanging || follows.hasWork }
}

extension HubMachine {
    /// Registers an unregistered child, unless it may stay so. Drops a speculative start that cannot go ahead here.
    mutating func registerIfNeeded(_ slot: Slot) {
        guard hub.registry.desired(of: slot) == .running, let kind = hub.registry.kind(of: slot) else { return }
        let child = hosting.children[slot]
        let isOwner = hub.owner(of: slot) == hub.node
        let isTroubled =
            child.map { $0.history.failures > 0 || $0.isStateOnly } ?? false || hub.penalty(of: slot) != nil
        if hub.registry.exposure(of: slot).isSpeculative, child?.hasNoInstance ?? true {
            // The requesters retry at the new owner.
            if !isOwner { return hub.stopDesiring(of: slot, because: .sleep) }
            if isTroubled || hub.hashRangeVerdict(on: slot) == .foreign { return refuteSpeculation(slot) }
        } else if hub.isPartitioned, child?.hasNoInstance ?? true {
            // It would be registered when the quorum returns, and may be stopped by then. Its next wake asks the store.
            return refuteSpeculation(slot)
        }
        // A healthy child may stay unregistered on its owner, if no other node reports it or may wake it.
        let mayStay =
            isOwner && !isTroubled && hub.settings.unregisteredKinds.contains(kind)
            && !hub.registry.hasForeignCopy(slot)
            && hub.hashRanges.mayKeep(hub.registry.hash(of: slot)) { !hub.candidates.lacks(kind, $0) }
        if !mayStay { hub.registry.register(slot, at: hub.now, into: &hub.step.actions) }
    }

    /// Whether a sweep may skip an unregistered child: it passivates, or simply goes on running here.
    mutating func sweepSkips(_ slot: Slot) -> Bool {
        guard hub.registry.exposure(of: slot) == .unregistered, let child = hosting.children[slot] else { return false }
        if child.mayPassivate || askToPassivate(slot) { return true }
        guard child.phase == .active, !child.isSuspended, !hub.isHalted, hub.traps.isEmpty,
            !hub.decided.isWatched(slot),
            hub.stops.isEmpty || hub.stops[hub.registry.id(of: slot)] == nil
        else { return false }
        registerIfNeeded(slot)
        var owner = CachedOwner.notAsked
        return !hub.registry.isRegistered(slot) && hosting.isAtRest(slot, &owner, &hub)
    }

    /// Whether a speculative start must be refused, so that its caller looks up the stored specification. For example,
    /// peers that know of a child's stop must also hear of its next start.
    mutating func needsSearch(_ found: Registry.Found) -> Bool {
        guard hub.settings.registry.isRecorded, !hub.candidates.places else { return true }
        guard let slot = found.slot, !hub.isRunning(found) else { return false }
        return hosting.children.index(of: slot) != nil
            || (hub.registry.desired(of: slot) != nil && !hub.registry.hasLocalTombstone(slot))
    }

    /// Puts a child that has no instance to sleep. Its requesters look up the stored specification, and
    /// start that.
    mutating func refuteSpeculation(_ slot: Slot) {
        for item in hub.decided.watchers(of: slot) {
            hub.decided.unwatch(slot, item)
            acknowledgements.say(.decided(.failed(.unknown), stamp: .zero), item, &hub)
        }
        if let index = hosting.children.index(of: slot) { hosting.drop(index, &hub) }
        hub.stopDesiring(of: slot, because: .sleep)
    }

    /// Registers a child for an operation.
    ///
    /// - Returns: `false` if the operation waits for a speculative start.
    mutating func register(_ slot: Slot, for work: OperationRequest.Work, of request: OperationRequest) -> Bool {
        hub.registry.register(slot, at: hub.now, into: &hub.step.actions)
        guard hub.registry.exposure(of: slot).isSpeculative else { return true }
        park(work, of: request, at: slot)
        return false
    }

    /// Keeps a request until the child's speculative start or stop is over. Beyond a limit it is dropped, and retried.
    mutating func park(_ work: OperationRequest.Work, of request: OperationRequest, at slot: Slot) {
        var request = request
        request.work = work
        if unregistered.parked[slot]?.count ?? 0 < Limits.parkedRequests {
            unregistered.parked[slot, default: []].append(request)
        }
    }

    /// Submits the child's parked requests again, unless they still have to wait.
    mutating func resumeParkedRequests(for slot: Slot) {
        guard !hub.registry.exposure(of: slot).isSpeculative, hub.stops[hub.registry.id(of: slot)] == nil else {
            return
        }
        for request in unregistered.parked.removeValue(forKey: slot) ?? [] { hub.send(.asked(request), to: hub.node) }
    }

    mutating func followsDue() { unregistered.follows.timePassed(&hub) }
}

// MARK: - Hash ranges

extension HubMachine {
    /// Recomputes this node's hash range. A sweep must follow.
    mutating func updateHashRange() {
        guard !hub.settings.unregisteredKinds.isEmpty, let view = hub.view else { return }
        var others: [NodeName: Incarnation] = [:]
        for member in view.members
        where member.name != hub.node && hub.registry.hasHashRange(member.incarnation) != false {
            others[member.name] = member.incarnation
        }
        let hashRange = hub.hashRange
        hub.hashRanges.see(
            hashRange, members: Set(view.members.map(\.name)), others: others, fresh: hub.registry.mint(at: hub.now))
        unregistered.isExchanging = true
    }

    /// Updates the hash ranges after a registry exchange with a member, which shows whether that member has one.
    mutating func exchangedHashRanges(with peer: NodeName) {
        if !unregistered.hasToldOfHashRanges, hub.registry.hasPeersWithHashRanges {
            unregistered.hasToldOfHashRanges = true
            hub.step.announce(.unregisteredExpected)
        }
        guard let member = hub.view?[peer],
            hub.registry.hasHashRange(member.incarnation) != true || !hub.hashRanges.has(peer)
        else { return }
        let before = hub.hashRanges
        updateHashRange()
        if hub.hashRanges != before { beginSweep() }
    }

    mutating func heard(_ news: HashRangeNews, from peer: NodeName, _ incarnation: Incarnation) {
        guard hub.registry.observe(news.stamp, from: peer, at: hub.now, into: &hub.step.actions) else { return }
        hub.hashRanges.hear(news, from: peer, incarnation)
        unregistered.isExchanging = true
    }

    mutating func hashRangeDue() {
        unregistered.isRepeatScheduled = false
        hub.hashRanges.askAgain(hasQuorum: !hub.isPartitioned)
    }

    /// Continues the work for followers, and the exchange of hash ranges.
    ///
    /// - Returns: whether there may be more to do.
    mutating func workOnUnregistered() -> Bool {
        guard hasFirstView else { return false }
        let hasFollows = unregistered.follows.hasWork
        if hasFollows { unregistered.follows.work(&hub) }
        return (unregistered.isExchanging && exchangeHashRanges()) || hasFollows
    }

    /// How often to repeat a request before giving up on a member's answer. A member with a large registry needs longer
    /// to register the children that it no longer owns. This node's own registry serves to estimate that size.
    private var awaitedRangeRepeats: Int {
        mutating get {
            Int(Double(Limits.hashRangeRepeats) * max(1, hub.settings.distance))
                + hub.registry.slotCapacity / Limits.rowsPerRangeRepeat
        }
    }

    /// Applies the members' hash ranges, and announces this node's once the sweep has registered or passivated every
    /// child outside it.
    ///
    /// - Returns: whether a new sweep has begun.
    private mutating func exchangeHashRanges() -> Bool {
        var hashRanges = exchange(&hub.hashRanges, with: HashRanges(node: hub.node))
        let hasChanged = hashRanges.takeNews { hub.registry.hasSlice(of: $0, upTo: $1) }
        // A member that vanished may still run its entities, until the margin for noticing its lost quorum has passed.
        let hasSettled = !hub.registry.isViewPartial && hub.isPastTakeoverMargin() && hashRanges.settle()
        let hasGivenUp = hub.isPastTakeoverMargin() && hashRanges.stopWaiting(after: awaitedRangeRepeats)
        if hasGivenUp { hub.step.tell(.hashRangesUnanswered(by: hashRanges.unanswered)) }
        hub.hashRanges = hashRanges
        if hasChanged || hasSettled || hasGivenUp {
            beginSweep()
            unregistered.follows.tellAll()
            return true
        }
        guard sweep.stepsLeft == 0, unregistered.passivations.unanswered == 0, !hub.registry.hasDirty else {
            return false
        }
        for (news, peer) in hub.hashRanges.tell(slice: hub.registry.ownSliceNumber) {
            hub.registry.sendChangesDirectly(peer, at: hub.now)
            hub.step.send(.hashRange(news), to: peer)
        }
        unregistered.isExchanging = !hub.hashRanges.isAtRest
        if unregistered.isExchanging, !exchange(&unregistered.isRepeatScheduled, with: true) {
            hub.due.add(.hashRange, at: hub.now.advanced(by: Limits.hashRangeRepeat))
        }
        return false
    }
}
