// SPDX-License-Identifier: Apache-2.0

// Starts instances of children on this node. A child is queued, claims ownership if there is an authority, and then
// gets a start order. The number of parallel initializers is limited, which protects memory and the store.
//
// A new child is briefly *withheld* from peers, so that its desired entry and its first status leave in one message.
//
// `show` publishes a child's status in the registry, and `wake` sets a timer to recheck it.

extension Hosting {
    /// Begins hosting a child. It runs under the epoch that its move has agreed on, if that is usable, or else a new
    /// one.
    mutating func begin(_ slot: Slot, _ cause: ActivationCause, epoch: Epoch?, _ hub: inout HubContext) {
        let own = hub.registry.mintEpoch(at: hub.now)
        let arrival = takeArrival(of: slot, under: epoch, &hub)
        let agreed = arrival.flatMap { isAboveAllEnded($0.epoch, &hub) ? $0.epoch : nil }
        var child = HostedChild(slot: hub.registry.reference(to: slot), epoch: agreed ?? own, cause: cause)
        child.isUnfenced = cause != .move
        if cause == .start, hub.step.recordedStart == slot { withhold(slot, &hub) }
        if cause == .failover {
            hub.step.announce(.redistributed(hub.registry.id(of: slot), to: hub.node))
            awaitHolders(ifStartIsRecent: slot, at: own.stamp, &hub)
        }
        if let stop = arrival?.stop {
            let starter = hub.registry.starter(of: slot)
            hub.stops.adopt(
                stop, of: hub.registry.id(of: slot), startedBy: starter, since: hub.registry.since(of: slot))
        }
        host(child, slot, ownsState: arrival?.ownsState, &hub)
    }

    /// Adds a child's entry and queues its start.
    ///
    /// - Parameter ownsState: the source's ``HostedChild/ownsState``, if the child comes by a move.
    mutating func host(_ child: HostedChild, _ slot: Slot, ownsState: Bool?, _ hub: inout HubContext) {
        var child = child
        // A first instance learns only from its fence whether a state existed before. A child that sleeps when idle may
        // have a state that is older than this start.
        child.ownsState = ownsState ?? (child.cause != .start && !hub.registry.isOnDemand(slot))
        child.start = hub.registry.start(of: slot)
        let index = children.insert(child, slots: hub.registry.slotCapacity)
        hub.registry.pin(slot)
        queue(index, &hub)
    }

    /// Whether the epoch is above those of all instances that ended here, so that using it repeats none. A node that
    /// ran and ended a child may later be offered it under an older epoch.
    func isAboveAllEnded(_ epoch: Epoch, _ hub: inout HubContext) -> Bool {
        epoch > children.highestEnded && epoch.stamp > hub.registry.hubBoot.birth  // when the hub began here
    }

    /// Delays replicating the desired entry until the instance runs or a short timeout passes.
    private mutating func withhold(_ slot: Slot, _ hub: inout HubContext) {
        guard hub.registry.withhold(slot) else { return }
        let until = hub.now.advanced(by: isStartingMany ? Limits.startsWithheld : Limits.startWithheld)
        withheld.append(Withheld(slot: hub.registry.reference(to: slot), until: until))
    }

    /// Queues the child's start, and starts it at once if the limit allows.
    mutating func queue(_ index: UInt32, _ hub: inout HubContext) {
        guard let slot = children[index]?.slot else { return }
        set(.queued, index)
        if !hub.registry.isWithheld(slot.slot) { show(index, &hub) }
        hub.registry.noteQueued(true, slot.slot)
        starts.append(slot, for: priority(for: index, &hub))
        _ = startMore(&hub)
    }

    /// The priority of the calls that wake the child; `nil` if this is no wake, or if more than calls wait for it.
    func priority(for index: UInt32, _ hub: inout HubContext) -> CallPriority? {
        guard let child = children[index], child.cause == .start,
            let priority = hub.decided.priority(for: child.slot.slot)
        else { return nil }
        return hub.decided.awaitsFirstInstance(of: child.slot.slot) ? priority : nil
    }

    /// Notes that another operation waits for a child's start. If that operation cannot be refused, a queued child is
    /// also added to the queue that goes before the wakes. Its entry among the wakes is skipped later.
    mutating func joinStart(of slot: Slot, _ priority: CallPriority?) {
        guard let child = children[slot] else { return }
        if child.phase == .starting { starts.joined.insert(child.slot) }
        if child.phase == .queued, starts.hasWakes, priority?.isRefusable != true { starts.append(child.slot) }
    }

    mutating func canStart(_ hub: inout HubContext) -> Bool {
        starts.count > 0 && children.starting < hub.settings.parallelStarts && !hub.isHalted
    }

    mutating func startMore(_ hub: inout HubContext) -> Bool {
        guard canStart(&hub), hub.budget > 0 else { return false }
        var claims: [OwnershipClaim] = []
        while canStart(&hub), hub.budget > 0, let reference = starts.popFirst() {
            guard let slot = hub.registry.slot(of: reference), let index = children.index(of: slot),
                phase(index) == .queued,
                let instance = instance(index, &hub)
            else { continue }
            hub.budget -= 1
            if holdBack(index, &hub) || deferPenalized(index, slot, &hub) { continue }
            // A hidden instance claims ownership only when it enters service.
            if hub.settings.authority == .local || children[index]?.arriving != nil {
                orderStart(of: index, slot, instance, &hub)
            } else {
                set(.claiming, index)
                claims.append(claim(slot, under: instance.epoch, &hub))
            }
        }
        if !claims.isEmpty { hub.step.ask(.claim(claims)) }
        return true
    }

    mutating func orderStart(of index: UInt32, _ slot: Slot, _ instance: InstanceID, _ hub: inout HubContext) {
        guard var child = hub.registry.child(of: slot), let hosted = children[index], !hub.hasSuccessor(hosted) else {
            return drop(index, &hub)
        }
        // The recorded nodes hold the child's replicas. They are saved with its state, so that the strategy can use
        // them at the next wake.
        if hub.candidates.places { child.nodes = hub.registry.placedOn(slot).withoutRepeat }
        let stop = hosted.arriving == nil ? hub.stops[child.id] : nil
        // Saving a stop runs none of the child's code, so a stand-in serves for a kind that this node does not know.
        if stop != nil, hub.settings.kinds?.contains(child.kind) == false || hub.candidates.lacks(child.kind, hub.node)
        {
            let idle = child.idle
            child = Child(id: child.id, kind: .standIn)
            child.idle = idle
        }
        set(.starting, index)
        hub.registry.noteQueued(false, slot)
        if child.revision != hosted.revision { children.change(index) { $0.revision = child.revision } }
        if hosted.deferral != nil { children.change(index) { $0.deferral = nil } }
        if hosted.restartsWithParent { children.change(index) { $0.restartsWithParent = false } }
        if !awaitedByInitializers.isEmpty { awaitedByInitializers[slot] = nil }
        let kept = hosted.state
        var order = StartOrder(
            child: child, epoch: instance.epoch, activation: kept?.activation(at: hub.now) ?? .fresh,
            cause: hosted.cause, deadline: startDeadline(of: child.kind, slot, &hub))
        order.place = index
        order.finishesStop = stop != nil
        order.leavesKeys = stop?.leavesKeys == true

        if hub.registry.exposure(of: slot).isSpeculative, stop == nil {
            order.speculation = hub.settings.unregisteredKinds.contains(child.kind) ? .butForIdleTime : .exact
        }
        if hub.settings.sharesStore, hosted.cause != .start || order.speculation != nil {
            order.since = hub.registry.since(of: slot)
        }
        if stop == nil, let priority = priority(for: index, &hub) {
            order.priority = starts.leave(with: priority, at: hub.now)
        }
        order.isHidden = hosted.arriving != nil
        if hosted.cause == .move { order.formerNode = hosted.arriving?.source ?? hub.source(ofMoveHere: slot) }
        order.isUnacknowledged = !order.isHidden && unacknowledged.contains(slot)
        order.isStateOnly = stop != nil || hub.barsInstances(of: slot)
        if order.isStateOnly != hosted.isStateOnly { children.change(index) { $0.isStateOnly = order.isStateOnly } }
        order.state = kept?.state
        order.isFresh = hosted.isFresh
        hub.registry.noteNewArguments(false, slot)
        if !updates.isEmpty { tryUpdate(index, slot, in: &order, &hub) }
        hub.step.start(order)
    }

    /// The initializer's timeout: that of its kind, or the requester's remaining time if that is longer.
    private mutating func startDeadline(of kind: ProcessKind, _ slot: Slot, _ hub: inout HubContext) -> Duration {
        let usual = hub.settings.startDeadline(of: kind)
        guard hub.decided.isWatched(slot) else { return usual }
        return max(usual, hub.decided.longestWait(for: slot, at: hub.now))
    }

    /// Leaves the child without an instance, and schedules its restart.
    mutating func rest(_ index: UInt32, until instant: Instant, _ hub: inout HubContext) {
        children.change(index) { child in
            child.phase = .waiting
            child.restartAt = instant
            child.isSuspended = false
        }
        if instant < .distantFuture { wake(index, at: instant, &hub) }
        show(index, &hub)
    }

    // MARK: - Active

    /// Handles an instance that has started: marks it active, and tells the hooks.
    ///
    /// - Parameter recovered: how the instance got a saved state, if it loaded one itself.
    mutating func started(_ instance: InstanceID, recovered: Activation?, _ hub: inout HubContext) {
        hub.budget -= 1
        starts.noteStarted(at: hub.now)
        if starts.joined.count > 2 * children.starting {
            starts.joined = starts.joined.filter { children[$0.slot]?.phase == .starting }
        }
        guard let (index, slot) = find(instance, &hub), let child = children[index] else {
            // The instance has no entry, so nothing else would stop it.
            return hub.step.stop(StopOrder(instance: instance, shutdown: Limits.childShutdown, cause: .superseded(nil)))
        }
        if child.isStartPutOff { children.change(index) { $0.isStartPutOff = false } }
        // A started instance has completed its fence. The exception is the first instance of a child that never sleeps,
        // which reports its fence later. This matters because a stop erases only the states of fenced epochs.
        let isFencedLater = child.cause == .start && !hub.registry.isOnDemand(slot)
        if child.isUnfenced, !isFencedLater { children.change(index) { $0.noteFenced(instance.epoch) } }
        switch child.phase {
        case .starting, .opening:
            hub.registry.confirmSpeculation(child.slot.slot, at: hub.now, into: &hub.step.actions)
            becameActive(index, child, &hub)
            clearStalePlacement(of: child.slot.slot, &hub)
        case .ending where !child.isActivated:
            // The stop was ordered during initialization and takes effect now. The instance has taken the state over.
            children.change(index) { child in
                child.isActivated = true
                child.state = nil
            }
        default: return
        }
        let ordered = child.activation(at: hub.now)
        hub.step.tell(.activated(instance, ordered == .fresh ? recovered ?? .fresh : ordered, child.cause))
    }

    private mutating func becameActive(_ index: UInt32, _ child: HostedChild, _ hub: inout HubContext) {
        children.change(index) { hosted in
            hosted.phase = .active
            hosted.isActivated = true
            hosted.isSuspended = false
            hosted.passivation = .awake
            if child.move != nil { hosted.move = nil }
            if child.state != nil { hosted.state = nil }
            if child.isFresh { hosted.isFresh = false }
            if child.isLetGo { hosted.isLetGo = false }
            if child.waitsForHub { hosted.waitsForHub = false }
            if child.history.failures > 0 { hosted.history.began(at: hub.now) }
        }
        if child.history.failures > 0, child.history.wasStartFailure {
            recover(hub.registry.kind(of: child.slot.slot), &hub)
        }
        if let move = child.arriving { delayNextMove(index, since: move.madeAt, &hub) }
        if !awaitedByInitializers.isEmpty { awaitedByInitializers[child.slot.slot] = nil }
        if !updates.isEmpty { recordUpdate(child.slot.slot, &hub) }
        acknowledgeIfHeld(child.slot.slot, &hub)
        show(index, &hub)
    }

    /// After a long pause for a move, keeps the child here for a while. Otherwise repeated moves could starve its callers.
    private mutating func delayNextMove(_ index: UInt32, since began: Instant, _ hub: inout HubContext) {
        let pause = min(began.duration(to: hub.now), Limits.pauseLimit)
        guard pause >= Limits.longPause else { return }
        let until = hub.now.advanced(by: pause * Limits.servingPerPause)
        children.change(index) { $0.staysUntil = until }
        wake(index, at: until, &hub)
    }

    /// Clears a manual placement once its node has left, so it does not apply if that node returns.
    private mutating func clearStalePlacement(of slot: Slot, _ hub: inout HubContext) {
        guard hub.isPlacedByHand(slot), let host = hub.registry.placedOn(slot).first, host != hub.node,
            hub.view?.contains(host) == false,
            let child = hub.registry.child(of: slot)
        else { return }
        // The entry keeps its operation, whose answer may still be waiting for holders.
        let operationID = hub.registry.operationID(of: slot)
        _ = hub.registry.setDesired(
            .running(child, placedOn: []), since: hub.registry.since(of: slot), for: child.id, operationID: operationID,
            at: hub.now,
            into: &hub.step.actions)
    }

    /// Handles the news that a speculative start's specification matches the stored one.
    mutating func confirmed(_ instance: InstanceID, _ hub: inout HubContext) {
        if let (_, slot) = find(instance, &hub) {
            hub.registry.confirmSpeculation(slot, at: hub.now, into: &hub.step.actions)
        }
    }

    /// Exempts an initializer that waits for the hub from the start limit, because it may depend on a queued child.
    mutating func startWaits(_ instance: InstanceID, _ hub: inout HubContext) {
        guard let (index, _) = find(instance, &hub), phase(index) == .starting,
            children.waitingForHub < Limits.waitingStarts
        else { return }
        children.change(index) { $0.waitsForHub = true }
    }

    /// Cleans up after a failed start that belongs to a move, or was already being ended.
    ///
    /// - Returns: whether the instance was still wanted here, so that its failure counts.
    mutating func startFailed(_ index: UInt32, _ hub: inout HubContext) -> Bool {
        guard let child = children[index], !dropIfSucceeded(index, &hub) else { return false }
        if child.arriving != nil {
            declineAfterFailure(index, child, &hub)
            return false
        }
        if child.phase == .ending {
            if child.leaving == nil { drop(index, &hub) } else { endedForMove(index, &hub) }
        }
        return child.phase == .starting
    }

    /// Whether enough instances are starting that it is cheaper to publish each only once it runs.
    var isStartingMany: Bool { mutating get { children.starting > Limits.fewStarts } }

    /// Publishes withheld children that timed out, and dequeues those already published.
    mutating func publishWithheld(_ hub: inout HubContext) {
        while let first = withheld.first {
            let slot = hub.registry.slot(of: first.slot)
            if let slot, hub.registry.isWithheld(slot) {
                guard first.until <= hub.now else { return }
                hub.budget -= 1
                if let index = children.index(of: slot) { show(index, &hub) } else { hub.registry.release(slot) }
            }
            _ = withheld.popFirst()
        }
    }
}

extension HostedChild {
    /// Where the instance's initial state comes from.
    func activation(at now: Instant) -> Activation {
        if let state { return state.activation(at: now) }
        guard let arriving, arriving.stage == .prepared else { return .fresh }
        guard arriving.isRestored else { return .handedOver }
        return .restored(version: arriving.heldVersion - 1, age: arriving.heldSince.duration(to: now))
    }
}

extension RetainedState {
    fileprivate func activation(at now: Instant) -> Activation {
        .restored(version: state.mailbox.version, age: since.duration(to: now))
    }
}
