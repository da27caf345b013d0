// SPDX-License-Identifier: Apache-2.0

// From nothing to an instance that serves.

extension Hosting {
    mutating func begin(_ slot: Slot, _ cause: ActivationCause, epoch: Epoch?, _ hub: inout HubContext) {
        let own = hub.registry.mintEpoch(at: hub.now)
        let agreed = takeArrival(of: slot, under: epoch, &hub).flatMap { isAboveAllEnded($0, &hub) ? $0 : nil }
        let child = HostedChild(slot: hub.registry.reference(to: slot), epoch: agreed ?? own, cause: cause)
        if cause == .start { withhold(slot, &hub) }
        if cause == .failover { hub.step.announce(.redistributed(hub.registry.id(of: slot), to: hub.node)) }
        host(child, slot, &hub)
    }

    /// Takes a child in, whose instance is to be made.
    mutating func host(_ child: HostedChild, _ slot: Slot, _ hub: inout HubContext) {
        let place = children.insert(child, slots: hub.registry.slotCapacity)
        hub.registry.pin(slot)
        queue(place, &hub)
    }

    /// Whether no activation that ended here can have had a later epoch: a node that ran the child by itself, and ended it,
    /// may be asked after that to take it under one that was minted before (S2).
    func isAboveAllEnded(_ epoch: Epoch, _ hub: inout HubContext) -> Bool {
        epoch > children.highestEnded && epoch.stamp > hub.registry.life.birth
    }

    /// Others hear of the wish when its instance runs, or soon.
    private mutating func withhold(_ slot: Slot, _ hub: inout HubContext) {
        guard hub.registry.withhold(slot) else { return }
        let until = hub.now.advanced(by: isStartingMany ? Limits.startsWithheld : Limits.startWithheld)
        withheld.append(Withheld(slot: hub.registry.reference(to: slot), until: until))
    }

    mutating func queue(_ place: UInt32, _ hub: inout HubContext) {
        guard let slot = children[place]?.slot else { return }
        set(.queued, place)
        if !hub.registry.isWithheld(slot.slot) { show(place, &hub) }
        startQueue.append(slot)
        _ = startMore(&hub)
    }

    mutating func canStart(_ hub: inout HubContext) -> Bool {
        startQueue.count > 0 && children.starting < hub.settings.parallelStarts && !hub.isHalted
    }

    /// Begins as many activations as may be made at a time.
    mutating func startMore(_ hub: inout HubContext) -> Bool {
        guard canStart(&hub), hub.budget > 0 else { return false }
        var claims: [OwnershipClaim] = []
        while canStart(&hub), hub.budget > 0, let reference = startQueue.popFirst() {
            guard let slot = hub.registry.slot(of: reference), let place = children.place(of: slot),
                phase(place) == .queued,
                let instance = instance(place, &hub)
            else { continue }
            hub.budget -= 1
            // What is made in secret is claimed when it is to go into service.
            if hub.settings.authority == .local || children[place]?.arriving != nil {
                orderStart(of: place, slot, instance, &hub)
            } else {
                set(.claiming, place)
                claims.append(claim(slot, under: instance.epoch, &hub))
            }
        }
        if !claims.isEmpty { hub.step.ask(.claim(claims)) }
        return true
    }

    /// It is made now.
    mutating func orderStart(of place: UInt32, _ slot: Slot, _ instance: InstanceID, _ hub: inout HubContext) {
        guard let child = hub.registry.child(of: slot), let hosted = children[place] else { return drop(place, &hub) }
        set(.starting, place)
        if child.revision != hosted.revision { children.change(place) { $0.revision = child.revision } }
        let kept = hosted.state
        var order = StartOrder(
            child: child, epoch: instance.epoch, activation: kept?.activation(at: hub.now) ?? .fresh,
            cause: hosted.cause, deadline: startDeadline(of: child.kind, slot, &hub))
        order.place = place
        order.isHidden = hosted.arriving != nil
        order.state = kept?.state
        order.since = hub.registry.since(of: slot)
        hub.step.start(order)
    }

    /// How long the initializer may take: what its kind says, or what whoever asked for it has left, if that is more.
    private mutating func startDeadline(of kind: ProcessKind, _ slot: Slot, _ hub: inout HubContext) -> Duration {
        let usual = hub.settings.startDeadline(of: kind)
        guard hub.decided.isWatched(slot) else { return usual }
        return max(usual, hub.decided.longestWait(for: slot, at: hub.now))
    }

    /// Its next instance is made then.
    mutating func rest(_ place: UInt32, until instant: Instant, _ hub: inout HubContext) {
        children.change(place) { child in
            child.phase = .waiting
            child.restartAt = instant
        }
        wake(place, at: instant, &hub)
        show(place, &hub)
    }

    // MARK: - Active

    mutating func started(_ instance: InstanceID, _ hub: inout HubContext) {
        hub.budget -= 1
        guard let (place, _) = find(instance, &hub), let child = children[place] else {
            // Nobody knows of it, so nobody would ever end it.
            return hub.step.stop(StopOrder(instance: instance, shutdown: Limits.childShutdown, cause: .superseded(nil)))
        }
        switch child.phase {
        case .starting, .opening:
            becameActive(place, child, &hub)
            forgetPlace(of: child.slot.slot, &hub)
        case .ending where !child.isActivated:
            // It was being made when its end was ordered, which comes now.
            children.change(place) { $0.isActivated = true }
        default: return
        }
        hub.step.tell(.activated(instance, child.activation(at: hub.now), child.cause))
    }

    private mutating func becameActive(_ place: UInt32, _ child: HostedChild, _ hub: inout HubContext) {
        children.change(place) { hosted in
            hosted.phase = .active
            hosted.isActivated = true
            hosted.isSuspended = false
            if child.move != nil { hosted.move = nil }
            if child.state != nil { hosted.state = nil }
            if child.waitsForHub { hosted.waitsForHub = false }
            if child.history.failures > 0 { hosted.history.began(at: hub.now) }
        }
        if child.history.failures > 0, child.history.wasUnmade { recover(hub.registry.kind(of: child.slot.slot), &hub) }
        if let move = child.arriving { serveFirst(place, since: move.madeAt, &hub) }
        show(place, &hub)
    }

    /// A child whose callers waited long while it moved serves them for as long before it moves on: else whoever sends it from
    /// node to node keeps them waiting for ever.
    private mutating func serveFirst(_ place: UInt32, since began: Instant, _ hub: inout HubContext) {
        let pause = min(began.duration(to: hub.now), Limits.pauseLimit)
        guard pause >= Limits.longPause else { return }
        let until = hub.now.advanced(by: pause)
        children.change(place) { $0.staysUntil = until }
        wake(place, at: until, &hub)
    }

    /// Where it was placed by hand counts until that node leaves, and no longer when it comes back.
    private mutating func forgetPlace(of slot: Slot, _ hub: inout HubContext) {
        guard hub.isPlacedByHand(slot), let host = hub.registry.placedOn(slot).first, host != hub.node,
            hub.view?.contains(host) == false,
            let child = hub.registry.child(of: slot)
        else { return }
        let origin = RequestID(caller: hub.incarnation, sequence: 0)
        _ = hub.registry.wish(
            .running(child, placedOn: []), since: hub.registry.since(of: slot), for: child.id, origin: origin,
            at: hub.now,
            into: &hub.step.actions)
    }

    /// Its initializer waits for the hub: whom it waits for may need the place.
    mutating func startWaits(_ instance: InstanceID, _ hub: inout HubContext) {
        guard let (place, _) = find(instance, &hub), phase(place) == .starting,
            children.waitingForHub < Limits.waitingStarts
        else { return }
        children.change(place) { $0.waitsForHub = true }
    }

    /// - Returns: whether the instance was still wanted here, so that its failure counts.
    mutating func startFailed(_ place: UInt32, _ hub: inout HubContext) -> Bool {
        guard let child = children[place] else { return false }
        if child.arriving != nil {
            failedInSecret(place, child, &hub)
            return false
        }
        if child.phase == .ending {
            if child.leaving == nil { drop(place, &hub) } else { endedForMove(place, &hub) }
        }
        return child.phase == .starting
    }

    /// So many instances are being made that it pays to tell of each only when it runs.
    var isStartingMany: Bool { mutating get { children.starting > Limits.fewStarts } }

    /// Shows what took too long to be made, and forgets what runs.
    mutating func tellWithheld(_ hub: inout HubContext) {
        while let first = withheld.first {
            let slot = hub.registry.slot(of: first.slot)
            if let slot, hub.registry.isWithheld(slot) {
                guard first.until <= hub.now else { return }
                hub.budget -= 1
                if let place = children.place(of: slot) { show(place, &hub) } else { hub.registry.release(slot) }
            }
            _ = withheld.popFirst()
        }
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
