// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Simulates what happens to a stopping process's sends and idempotency keys. The process hands both to its outbox
// drainer. Sends that cannot be delivered go to the dead letters, a system process.
//
// A parameter `number` identifies an instance on this hub. Here a *call-back* is the call of a send's answer method.
// `estate` is the saved system state of a process's drainer.

/// The system state of a stopped instance, whose sends go on from memory.
struct SimulatedOrphan {
    let child: ChildID
    var scheduler: Scheduler
    var wake: Instant?
}

extension HostedHub {
    /// Makes a call with a new idempotency key, or repeats a recent key of any node.
    func callWithKey(_ child: ChildID) {
        let repeats = !world.stops.keys.isEmpty && callChance.below(3) == 0
        if !repeats { world.stops.keys.append((child, world.calls.begin(child, of: self), wall)) }
        let key = callChance.pick(Array(world.stops.keys.suffix(repeats ? 40 : 1)))
        call(key.child, key.call, for: .key(attempts: 1, born: key.born), mayStart: true)
    }

    /// Makes the running method add one to three sends to its outbox, some with a call-back.
    func makeSends(from number: UInt64, to receiver: ChildID) {
        guard let instance = instances[number], let scheduler = instance.systemState?.writer.scheduler,
            !instance.life.isStopAsked, !scheduler.state.isStopAsked
        else { return }
        let child = instance.id.child
        let start = world.isRecommended || storeChance.below(2) == 0 ? spec(of: receiver) : nil
        for _ in 0...storeChance.below(3) {
            let then = storeChance.below(3) == 0 ? world.calls.begin(child, of: self) : nil
            // Without its call-back, as after its sender's stop, a send that throws is repeated for a minute.
            let isRefused =
                world.isRecommended && then != nil && !world.mayBeStopped(child) && storeChance.below(3) == 0
            let owed = isRefused ? beginIdleCall(receiver, isUndone: true) : world.calls.begin(receiver, of: self)
            var message = OnceChecker.PendingMessage(
                hub: id, sender: child, increment: instance.state, receiver: receiver, madeAt: world.now)
            message.isGivenUp = isRefused
            world.once.add(message, as: owed)
            world.stops.sends.append((owed, then))
            world.liveness?.openSends.append((owed, then))
            world.note(call: owed, self, "to \(receiver) is owed by state \(instance.state) of \(child)")
            change(schedulerOf: number) { scheduler in
                try? scheduler.send(
                    SavedCall("owed", CallChecker.bytes(of: owed)), to: Receiver(receiver, of: id, kind: "any"),
                    start: start,
                    then: then.map { CallBack(SavedCall("then", CallChecker.bytes(of: $0)), answerAt: .max) })
            }
        }
    }

    /// At random, makes the running method ask to stop its own process, as `context.stop()` does.
    func mayStop(_ number: UInt64) {
        guard let instance = instances[number], case let child = instance.id.child, world.mayBeStopped(child),
            !child.isSystem, !world.isClosing,
            // Ids that begin with `e` are the ones meant to stop themselves.
            storeChance.below(child.begins(with: "e") ? (world.isRecommended ? 2 : 5) : 20) == 0
        else { return }
        world.coverage.reach(.systemState(.ownStop))
        world.note(call: world.calls.step(to: instance.state).call, self, "leaves \(child) asking for its stop")
        world.lives.asksToStop(in: instance.state, world.calls)
        if settings.entities.contains(instance.order.child.kind) {
            change(schedulerOf: number) { $0.saveStopRequest() }
        }
        askToStop(number)
    }

    /// Keeps an ended instance's scheduler in `orphans`, if its sends must still be delivered from memory.
    func leaveSystemState(of number: UInt64, _ remains: InstanceEnd.Remains) {
        guard let child = instances[number]?.id.child, let (isStopped, sends) = remains.systemState else { return }
        if isStopped { world.desiredEntries.slept(child, on: self) }
        guard sends != .stay, let systemState = instances[number]?.systemState.take() else { return }
        var scheduler = systemState.writer.scheduler
        if sends == .inDoubt {
            guard world.hasStops else { return }
            _ = scheduler.endInDoubt(keptBy: SystemTarget(spec(of: .deadLetters), of: id, for: child))
        } else {
            scheduler.orphan(isAlone: isStopped)
        }
        if isStopped { keepLastEvents(of: child, systemState.publisher, scheduler, in: number) }
        if scheduler.state.sendCount > 0 { world.coverage.reach(.systemState(.orphan)) }
        orphans[number] = SimulatedOrphan(child: child, scheduler: scheduler)
        wakeScheduler(number, after: 0)
    }

    /// Reports the end of a delivery attempt to the sender. Outside the recommended setup, a quarter of the
    /// acknowledgements are dropped, so that retries overlap with stops.
    func ended(_ send: SavedSend, of number: UInt64, _ call: OngoingCall, _ end: CallChecker.End) {
        let purpose = OncePurpose.send(send, of: number)
        let lost = Delivery.missed("lost", .unknown)
        var done: Delivery = send.then == nil ? .committed : .answered([0])
        if world.idleCalls[call.number] != nil { done = .refused([0], "undone") }
        guard case .failed(let outcome) = end else {
            world.stops.confirmed.insert(call.number)
            if world.isClosing || world.isRecommended || callChance.below(4) > 0 { return report(done, for: purpose) }
            return later(.resumes { $0.report(lost, for: purpose) }, after: callChance.within(0...(.seconds(1))))
        }
        guard call.isReceiverUnknown else { return report(.missed("failed", outcome), for: purpose) }
        readSystemState(of: call.child.drainer, by: call.deadline) { hub, estate, _ in
            guard estate?.verdict(on: send.once, at: hub.wall) != nil else {
                return hub.report(estate != nil && outcome == .notExecuted ? .unknown("unknown") : lost, for: purpose)
            }
            hub.world.coverage.reach(.systemState(.recalledSend))
            hub.world.stops.confirmed.insert(call.number)
            hub.report(done, for: purpose)
        }
    }

    /// Reads a child's saved system state from its replicas or the store, without waking it.
    ///
    /// - Parameter step: gets `nil` if the copies cannot be read in time.
    func readSystemState(
        of child: ChildID, by end: Instant, _ step: @escaping (HostedHub, SystemState?, FoundCopy?) -> Void
    ) {
        let ticket = resident.mint()
        questions[ticket] = .savedSystemState { hub, recovery in
            guard case .found(let copy) = recovery else { return step(hub, nil, nil) }
            step(hub, copy.flatMap { try? $0.state.systemState() } ?? SystemState(), copy)
        }
        tell(.lookupAsked(ticket, child))
        let timeOut = Errand.resumes { if $0.questions.removeValue(forKey: ticket) != nil { step($0, nil, nil) } }
        later(timeOut, after: Time(now.duration(to: end)))
    }

    /// Gives a new instance the idempotency keys and the record of received sends that a stopped predecessor left with
    /// its drainer. Then continues the turn, or refuses the call if they cannot be read in time.
    func inherit(_ number: UInt64, _ turn: TurnID, _ caller: CallWaiter) {
        guard let child = instances[number]?.id.child else { return }
        let goOn: (HostedHub, SystemState?, FoundCopy?) -> Void = { hub, estate, _ in
            guard hub.instances[number]?.mailbox.runs(turn) == true else { return }
            guard let memory = estate?.memory(withKeys: true, at: hub.wall) else {
                return hub.finish(turn, of: number, for: caller, as: .refused)
            }
            if !memory.isEmpty { hub.world.coverage.reach(.systemState(.inheritedMemory)) }
            hub.change(schedulerOf: number) { $0.inherit(memory, at: hub.wall) }
            hub.endTurn(number, turn, caller)
        }
        // Whether a drainer may hold anything for this process: `nil` while that is not known yet.
        switch child.isSystem ? false : rows[child.drainer] != nil ? true : durability?.followsStop(number) {
        case true?: readSystemState(of: child.drainer, by: caller.deadline, goOn)
        case false?: goOn(self, SystemState(), nil)
        case nil where now < caller.deadline: later(.turnEnds(number, turn, caller), after: .milliseconds(20))
        case nil: goOn(self, nil, nil)
        }
    }
}

// MARK: - System processes

extension HostedHub {
    func drainer(of child: ChildID) -> SystemTarget? {
        world.hasStops && !child.isSystem ? SystemTarget(spec(of: child.drainer), of: id, for: child) : nil
    }

    /// Registers a call that carries pending messages to a system process, and returns the call's number.
    func pack(_ handoff: SavedCall, for target: ChildID) -> Int {
        let call = world.calls.begin(target, of: self)
        world.stops.handoffs[call] = handoff
        return call
    }

    /// Handles such a call in a drainer or the dead letters. The dead letters only record what they were given.
    func takeHandoff(_ call: Int, in number: UInt64) {
        guard let child = instances[number]?.id.child, let bytes = world.stops.handoffs[call]?.arguments,
            var handoff = try? ValueDecoder().decode([OutboxHandoff].self, from: bytes).first,
            let pendingMessages = try? OutboxHandoff.changes(in: handoff.bytes)
        else { return complain(.wire, "a parcel cannot be read") }
        for case .send(let send) in pendingMessages where !send.receiver.kind.isSystem {
            let owed = CallChecker.state(in: send.call.arguments)
            world.note(call: owed, self, "is taken by \(child)")
            world.coverage.reach(.systemState(child == .deadLetters ? .deadLetter : .inheritedSend))
            if child == .deadLetters, world.stops.deadLetters[owed] != .notExecuted {
                world.stops.deadLetters[owed] = send.abandoned
            }
        }
        if child == .deadLetters { return }
        if let meddler = world.meddler {
            handoff.bytes = pendingMessages.filter { !meddler.drops($0) }.flatMap(OutboxHandoff.bytes(of:))
        }
        change(schedulerOf: number) { world.meddler?.change(drainer: &$0) }
        change(schedulerOf: number) { try? $0.take(handoff, at: wall) }
        world.stops.inherited[child] = wall
        let next = nextReview(of: number) ?? wall.later(by: Limits.drainerReview)
        change(schedulerOf: number) { $0.scheduleReview(at: next) }
    }

    /// Handles a drainer's periodic timer: stops the drainer if it has nothing left to keep, or sets the timer again.
    func review(_ number: UInt64) {
        guard let next = nextReview(of: number) else {
            world.coverage.reach(.systemState(.drainerEnds))
            return askToStop(number)
        }
        change(schedulerOf: number) { $0.scheduleReview(at: next) }
    }

    private func nextReview(of number: UInt64) -> WallTime? {
        guard let drainer = instances[number] else { return nil }
        var since = world.stops.inherited[drainer.id.child] ?? 0
        defer { world.stops.inherited[drainer.id.child] = since }
        return drainer.systemState?.writer.scheduler.nextReview(
            since: &since, sleeps: drainer.order.child.idle != nil, at: wall)
    }
}

extension Scheduler {
    mutating func scheduleReview(at time: WallTime) {
        try? schedule(SavedTimer("review", SavedCall("review", []), at: time))
    }
}
