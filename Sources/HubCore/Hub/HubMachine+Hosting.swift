// SPDX-License-Identifier: Apache-2.0

// The instances of this node: begun, active, ended, begun again.

extension HubMachine {
    /// Shows in this node's slice what it does with the child.
    mutating func show(_ place: UInt32) {
        guard let child = hosting[place] else { return }
        if let copy = child.copy { registry.set(copy, of: child.slot.slot) }
    }

    /// Read in one piece: see ``Pool/update(_:_:)``.
    @inline(__always)
    mutating func phase(_ place: UInt32) -> HostedChild.Phase? { hosting[place]?.phase }

    @inline(__always)
    private mutating func set(_ phase: HostedChild.Phase, _ place: UInt32) {
        hosting.change(place) { $0.phase = phase }
    }

    mutating func instance(_ place: UInt32) -> InstanceID? {
        hosting[place].map { child in
            var instance = InstanceID(child: registry.id(of: child.slot.slot), epoch: child.epoch)
            instance.place = place
            return instance
        }
    }

    /// The record of an instance, unless it is of an earlier activation.
    mutating func find(_ instance: InstanceID) -> (place: UInt32, slot: Slot)? {
        // No two activations have one epoch, so the hint is right or of no use.
        if instance.place < hosting.capacity, let child = hosting[instance.place], child.epoch == instance.epoch {
            return (instance.place, child.slot.slot)
        }
        guard let slot = registry.slot(of: instance.child), let place = hosting.place(of: slot),
            hosting[place]?.epoch == instance.epoch
        else { return nil }
        return (place, slot)
    }

    mutating func wake(_ place: UInt32, at instant: Instant) {
        if let reference = hosting[place]?.slot { due.add(.child(reference), at: instant) }
    }

    // MARK: - Beginning

    mutating func begin(_ slot: Slot, _ cause: ActivationCause, epoch: Epoch?, _ step: inout HubStep) {
        if let kind = registry.kind(of: slot) {
            if let kinds = settings.kinds, !kinds.contains(kind) {
                lack(kind, &step)
                return failAsked(slot, .unknownKind, isElsewhere: isElsewhere(slot), &step)
            }
            if candidates.lacks(kind, node) { return }  // whoever gave it here hears of that
        }
        let own = registry.mintEpoch(at: step.now)
        let agreed = takeArrival(of: slot, under: epoch).flatMap { isAboveAllEnded($0) ? $0 : nil }
        let child = HostedChild(slot: registry.reference(to: slot), epoch: agreed ?? own, cause: cause)
        if cause == .start { withhold(slot, at: step.now) }
        if cause == .failover { step.announce(.redistributed(registry.id(of: slot), to: node)) }
        host(child, slot, &step)
    }

    /// Takes a child in, whose instance is to be made.
    mutating func host(_ child: HostedChild, _ slot: Slot, _ step: inout HubStep) {
        let place = hosting.insert(child, slots: registry.slotCapacity)
        registry.pin(slot)
        queue(place, &step)
    }

    /// Whether no activation that ended here can have had a later epoch: a node that ran the child by itself, and ended it,
    /// may be asked after that to take it under one that was minted before (S2).
    func isAboveAllEnded(_ epoch: Epoch) -> Bool {
        epoch > hosting.highestEnded && epoch.stamp > registry.life.birth
    }

    /// Others hear of the wish when its instance runs, or soon.
    private mutating func withhold(_ slot: Slot, at now: Instant) {
        guard registry.withhold(slot) else { return }
        let until = now.advanced(by: isStartingMany ? Limits.startsWithheld : Limits.startWithheld)
        withheld.append(Withheld(slot: registry.reference(to: slot), until: until))
    }

    private mutating func queue(_ place: UInt32, _ step: inout HubStep) {
        guard let slot = hosting[place]?.slot else { return }
        set(.queued, place)
        if !registry.isWithheld(slot.slot) { show(place) }
        hosting.startQueue.append(slot)
        _ = startMore(&step)
    }

    var canStart: Bool {
        mutating get {
            hosting.startQueue.count > 0 && hosting.starting < settings.parallelStarts && !isHalted
        }
    }

    /// Begins as many activations as may be made at a time.
    mutating func startMore(_ step: inout HubStep) -> Bool {
        guard canStart, budget > 0 else { return false }
        var claims: [OwnershipClaim] = []
        while canStart, budget > 0, let reference = hosting.startQueue.popFirst() {
            guard let slot = registry.slot(of: reference), let place = hosting.place(of: slot), phase(place) == .queued,
                let instance = instance(place)
            else { continue }
            budget -= 1
            // What is made in secret is claimed when it is to go into service.
            if settings.authority == .local || hosting[place]?.arriving != nil {
                orderStart(of: place, slot, instance, &step)
            } else {
                set(.claiming, place)
                claims.append(claim(slot, under: instance.epoch))
            }
        }
        if !claims.isEmpty { step.ask(.claim(claims)) }
        return true
    }

    /// It is made now.
    mutating func orderStart(
        of place: UInt32, _ slot: Slot, _ instance: InstanceID, _ step: inout HubStep
    ) {
        guard let child = registry.child(of: slot), let hosted = hosting[place] else { return drop(place, &step) }
        set(.starting, place)
        if child.revision != hosted.revision { hosting.change(place) { $0.revision = child.revision } }
        let kept = hosted.state
        var order = StartOrder(
            child: child, epoch: instance.epoch, activation: kept?.activation(at: step.now) ?? .fresh,
            cause: hosted.cause, deadline: startDeadline(of: child.kind, slot, at: step.now))
        order.place = place
        order.isHidden = hosted.arriving != nil
        order.state = kept?.state
        order.since = registry.since(of: slot)
        step.start(order)
    }

    /// How long the initializer may take: what its kind says, or what whoever asked for it has left, if that is more.
    private mutating func startDeadline(of kind: ProcessKind, _ slot: Slot, at now: Instant) -> Duration {
        let usual = settings.startDeadline(of: kind)
        guard decided.isWatched(slot) else { return usual }
        return max(usual, decided.longestWait(for: slot, at: now))
    }

    /// Its next instance is made then.
    mutating func rest(_ place: UInt32, until instant: Instant) {
        hosting.change(place) { child in
            child.phase = .waiting
            child.restartAt = instant
        }
        wake(place, at: instant)
        show(place)
    }

    // MARK: - Active

    mutating func started(_ instance: InstanceID, _ step: inout HubStep) {
        budget -= 1
        guard let (place, _) = find(instance), let child = hosting[place] else {
            // Nobody knows of it, so nobody would ever end it.
            return step.stop(StopOrder(instance: instance, shutdown: Limits.childShutdown, cause: .superseded(nil)))
        }
        switch child.phase {
        case .starting, .opening:
            becameActive(place, child, at: step.now)
            forgetPlace(of: child.slot.slot, &step)
        case .ending where !child.isActivated:
            // It was being made when its end was ordered, which comes now.
            hosting.change(place) { $0.isActivated = true }
        default: return
        }
        step.tell(.activated(instance, child.activation(at: step.now), child.cause))
    }

    private mutating func becameActive(_ place: UInt32, _ child: HostedChild, at now: Instant) {
        hosting.change(place) { hosted in
            hosted.phase = .active
            hosted.isActivated = true
            hosted.isSuspended = false
            if child.move != nil { hosted.move = nil }
            if child.state != nil { hosted.state = nil }
            if child.waitsForHub { hosted.waitsForHub = false }
            if child.history.failures > 0 { hosted.history.began(at: now) }
        }
        if child.history.failures > 0, child.history.wasUnmade { recover(registry.kind(of: child.slot.slot), at: now) }
        if let move = child.arriving { serveFirst(place, since: move.madeAt, at: now) }
        show(place)
    }

    /// A child whose callers waited long while it moved serves them for as long before it moves on: else whoever sends it from
    /// node to node keeps them waiting for ever.
    private mutating func serveFirst(_ place: UInt32, since began: Instant, at now: Instant) {
        let pause = min(began.duration(to: now), Limits.pauseLimit)
        guard pause >= Limits.longPause else { return }
        let until = now.advanced(by: pause)
        hosting.change(place) { $0.staysUntil = until }
        wake(place, at: until)
    }

    /// Where it was placed by hand counts until that node leaves, and no longer when it comes back.
    private mutating func forgetPlace(of slot: Slot, _ step: inout HubStep) {
        guard isPlacedByHand(slot), let host = registry.placedOn(slot).first, host != node,
            view?.contains(host) == false,
            let child = registry.child(of: slot)
        else { return }
        let origin = RequestID(caller: incarnation, sequence: 0)
        _ = registry.wish(
            .running(child, placedOn: []), since: registry.since(of: slot), for: child.id, origin: origin, at: step.now,
            into: &step.actions)
    }

    /// Its initializer waits for the hub: whom it waits for may need the place.
    mutating func startWaits(_ instance: InstanceID, _ step: inout HubStep) {
        guard let (place, _) = find(instance), phase(place) == .starting,
            hosting.waitingForHub < Limits.waitingStarts
        else { return }
        hosting.change(place) { $0.waitsForHub = true }
    }

    /// It goes on in place under a new epoch, which fences the old one.
    mutating func renew(_ slot: Slot, met: Epoch?, _ step: inout HubStep) {
        guard let place = hosting.place(of: slot), let old = instance(place), let child = hosting[place] else { return }
        let epoch = registry.mintEpoch(at: step.now)
        abandonMove(of: place, child, reopens: true, &step)
        hosting.change(place) { child in
            if child.begun == .none { child.begun = old.epoch }
            child.epoch = epoch
            child.phase = .active
            child.turns = 0
            child.countedUntil = nil
            if let met { child.met = met }
        }
        show(place)
        step.renew(RenewOrder(instance: old, epoch: epoch))
        resume(sealed: place, &step)
        step.tell(.deactivated(old, .stopped))
        let new = InstanceID(child: old.child, epoch: epoch)
        step.tell(.activated(new, .restored(version: max(child.turns, 1) - 1, age: .zero), .failover))
        if let met { step.tell(.conflictResolved(old.child, kept: epoch, ended: met)) }
    }

    /// It met another instance: how far each came decides.
    mutating func count(_ slot: Slot, _ step: inout HubStep) {
        guard let place = hosting.place(of: slot), let instance = instance(place), hosting[place]?.countedUntil == nil
        else { return }
        let until = step.now.advanced(by: Limits.countPatience)
        hosting.change(place) { $0.countedUntil = until }
        wake(place, at: until)
        step.count(instance)
    }

    /// So many turns an instance has finished.
    mutating func counted(_ instance: InstanceID, _ turns: UInt64, _ step: inout HubStep) {
        guard let (place, _) = find(instance), phase(place) == .active else { return }
        hosting.change(place) { $0.turns = turns &+ 1 }
        show(place)
    }

    // MARK: - Ending

    mutating func end(_ slot: Slot, _ cause: ReconcileOrder.StopCause, _ step: inout HubStep) {
        guard let place = hosting.place(of: slot), let child = hosting[place] else { return }
        if child.phase == .ending { return }
        abandonMove(of: place, child, &step)
        if child.hasNoInstance { return drop(place, &step) }
        switch cause {
        case .stopped: order(place, .stopped, &step)
        case .superseded(let route):
            let isMet = child.phase == .active && registry.kind(of: slot).map(settings.handovers.contains) ?? false
            order(place, .superseded(route), leavesState: isMet, &step)
        }
    }

    /// Orders the end of an instance. What comes after it is up to the child's move.
    ///
    /// - Parameter leavesState: whether it met another instance that may merge its state.
    mutating func order(
        _ place: UInt32, _ cause: StopOrder.Cause, leavesState: Bool = false, _ step: inout HubStep
    ) {
        guard let instance = instance(place), let slot = hosting[place]?.slot.slot else { return }
        set(.ending, place)
        show(place)
        var order = StopOrder(instance: instance, shutdown: registry.shutdown(of: slot), cause: cause)
        order.chain = waitingTurns
        order.leavesState = leavesState
        step.stop(order)
    }

    /// Whoever stops it is not to wait for its end, which waits for him.
    mutating func letGo(_ instance: InstanceID, _ step: inout HubStep) {
        guard let (place, slot) = find(instance), phase(place) == .ending else { return }
        hosting.change(place) { $0.isLetGo = true }
        settle(slot, &step)
    }

    /// What had not begun, was made in secret or is only a record goes.
    mutating func withdraw(_ slot: Slot, _ step: inout HubStep) {
        guard let place = hosting.place(of: slot), let child = hosting[place] else { return }
        switch child.phase {
        case .queued, .claiming, .waiting, .given: break
        case .starting, .hidden, .opening:
            if child.arriving != nil { discard(place, &step) }
            return
        case .active, .ending: return
        }
        drop(place, &step)
    }

    /// Forgets what this node did with the child.
    mutating func drop(_ place: UInt32, _ step: inout HubStep) {
        guard let child = hosting.remove(place) else { return }
        let slot = child.slot.slot
        registry.removeCopy(of: slot)
        registry.unpin(slot)
        release(registry.id(of: slot), under: child.epoch, &step)
    }

    /// - Parameter sleeps: whether the child ended because nobody called it.
    mutating func ended(
        _ instance: InstanceID, _ reason: ExitReason, sleeps: Bool = false, _ step: inout HubStep
    ) {
        budget -= 1
        guard let slot = registry.slot(of: instance.child), let place = hosting.place(of: slot),
            let child = hosting[place], child.runs(instance.epoch)
        else { return }
        if child.isActivated {
            // Before what follows it is begun.
            step.announce(.deactivated(InstanceID(child: instance.child, epoch: child.epoch), reason))
            hosting.change(place) { $0.isActivated = false }
        }
        switch child.phase {
        case .ending where reason == .normal && registry.desired(of: slot) == .running:
            // It asked to be stopped while it was to move, or its node to leave.
            abandonMove(of: place, child, &step)
            drop(place, &step)
            stopDesiring(of: slot, sleeps: sleeps, &step)
        case .ending:
            if child.leaving != nil { return endedForMove(place, &step) }
            let isToRestart = child.isToRestart && drain == nil && registry.desired(of: slot) == .running
            if isToRestart { restart(place, &step) } else { drop(place, &step) }
        case .starting, .hidden, .opening, .active:
            abandonMove(of: place, child, &step)
            endedByItself(place, slot, reason, isMade: true, sleeps: sleeps, &step)
        case .queued, .claiming, .waiting, .given: return
        }
    }

    private mutating func endedByItself(
        _ place: UInt32, _ slot: Slot, _ reason: ExitReason, isMade: Bool, sleeps: Bool = false,
        _ step: inout HubStep
    ) {
        guard registry.desired(of: slot) == .running else { return drop(place, &step) }
        switch ExitVerdict(registry.restart(of: slot), after: reason) {
        case .stopDesiring:
            drop(place, &step)
            stopDesiring(of: slot, sleeps: sleeps, &step)
        case .restart: supervise(place, isMade: isMade, &step)
        }
    }

    // MARK: - Beginning again

    /// It is started again, for ever: after a while that grows with its failures, and that no other child pays for.
    private mutating func supervise(_ place: UInt32, isMade: Bool, _ step: inout HubStep) {
        guard let child = instance(place)?.child else { return }
        let limits = settings.restarts
        var wait = Duration.zero
        hosting.change(place) { wait = $0.history.failed(at: step.now, isMade: isMade, limits) }
        if let failures = hosting[place]?.history.failures, failures == limits.failingAfter {
            step.tell(.quarantined(child, failures: failures))
        }
        // What failed together is not tried together.
        wait = wait - wait / 512 * Int(random.next() % 256)
        if wait > .zero { rest(place, until: step.now.advanced(by: wait)) } else { restart(place, &step) }
    }

    mutating func restart(_ place: UInt32, because cause: ActivationCause = .restart, _ step: inout HubStep) {
        let epoch = registry.mintEpoch(at: step.now)
        hosting.change(place) { child in
            child.epoch = epoch
            child.cause = cause
            child.met = .none
            child.begun = .none
            child.turns = 0
            child.countedUntil = nil
            child.waitsForHub = false
            child.isToRestart = false
            child.isMerging = false
        }
        queue(place, &step)
    }

    /// Somebody asks for the child: it waits no longer.
    ///
    /// - Returns: whether it waited.
    mutating func endWait(of slot: Slot, _ step: inout HubStep) -> Bool {
        guard let place = hosting.place(of: slot), phase(place) == .waiting, hosting[place]?.move == nil else {
            return false
        }
        restart(place, &step)
        return true
    }

    /// Its instance ends, and the next one is made after it.
    mutating func endToRestart(_ slot: Slot, _ step: inout HubStep) {
        guard let place = hosting.place(of: slot), phase(place) == .active, hosting[place]?.move == nil else { return }
        hosting.change(place) { $0.isToRestart = true }
        order(place, .superseded(nil), &step)
    }

    /// Whether a newer revision of the child is declared than its instance was made from.
    mutating func isOutdated(_ slot: Slot) -> Bool {
        let revision = registry.revision(of: slot)
        guard revision > 0, drain == nil, let place = hosting.place(of: slot), let child = hosting[place] else {
            return false
        }
        return child.phase == .active && child.move == nil && child.revision < revision
    }

    mutating func failed(_ instance: InstanceID, _ fault: StartFault, _ step: inout HubStep) {
        budget -= 1
        guard let (place, slot) = find(instance), let child = hosting[place] else { return }
        if fault == .unknownKind, let kind = registry.kind(of: slot) { lack(kind, &step) }
        if child.arriving != nil { return failedInSecret(place, child, &step) }
        switch child.phase {
        case .starting: break
        case .ending:
            return child.leaving == nil ? drop(place, &step) : endedForMove(place, &step)
        default: return
        }
        if fault == .unknownKind {
            drop(place, &step)
            return failAsked(slot, fault, isElsewhere: isElsewhere(slot), &step)
        }
        if decided.isWatched(slot) {
            failAsked(slot, fault, isElsewhere: false, &step)
            if registry.desired(of: slot) != .running || hosting.place(of: slot) == nil { return }
        }
        endedByItself(place, slot, .failed(""), isMade: false, &step)
    }

    private mutating func isElsewhere(_ slot: Slot) -> Bool { owner(of: slot).map { $0 != node } ?? false }

    /// The first instance of a child could not be made: whoever asked for it is told, and the wish falls with it.
    private mutating func failAsked(_ slot: Slot, _ fault: StartFault, isElsewhere: Bool, _ step: inout HubStep) {
        var falls = false
        for item in decided.watchers(of: slot) {
            guard case .starting(let stamp, _, let isOurs) = decided.state(of: item) else { continue }
            decided.unwatch(slot, item)
            if isElsewhere {
                decided.passOn(item)  // the asking node asks again, and the next owner makes it
            } else {
                falls = falls || isOurs
                say(.decided(.failed(.startFailed(fault, on: node)), stamp: stamp), item, &step)
            }
        }
        guard falls else { return }
        if let place = hosting.place(of: slot) { drop(place, &step) }
        stopDesiring(of: slot, &step)
    }
}

extension HostedChild {
    /// What its instance begins with.
    func activation(at now: Instant) -> Activation {
        if let state { return state.activation(at: now) }
        guard let arriving, arriving.stage == .prepared else { return .fresh }
        guard arriving.isRestored else { return .handedOver }
        return .restored(version: arriving.heldVersion - 1, age: arriving.heldSince.duration(to: now))
    }
}

extension KeptState {
    fileprivate func activation(at now: Instant) -> Activation {
        .restored(version: state.gate.version, age: since.duration(to: now))
    }
}
