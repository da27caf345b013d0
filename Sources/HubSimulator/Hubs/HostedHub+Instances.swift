// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// The instance lifecycle, modelled on the runtime.

extension HostedHub {
    func happen(_ errand: Errand) {
        switch errand {
        case .made(let number): made(number)
        case .failed(let number, let fault): failed(number, fault)
        case .gaveUp(let number): failed(number, .timedOut)
        case .ends(let number, let reason):
            guard let instance = instances[number], open[instance.id.child] == number else { return }
            world.calls.beginsAnew(instance.id.child, on: self)
            begin(ending: number, reason)
        case .ended(let number, let reason): ended(number, reason)
        case .sealed(let number, let order): sealed(number, order)
        case .copied(let number, let order, let state, let began): copied(number, order, state, since: began)
        case .sealingEnds(let number, let order): sealingEnds(number, order)
        case .takes(let number, let order): takes(number, order)
        case .turnEnds(let number, let turn, let caller): endTurn(number, turn, caller)
        case .expires(let number, let turn, let request): expire(number, turn, request)
        case .forgets(let number, let request): _ = instances[number]?.gate.forget(request)
        case .durability(let event): tell(event)
        case .store(let request, let ticket, let unwritten): readStore(request, for: ticket, unwritten)
        case .takesBatch(let lane): takeBatch(in: lane)
        case .writes(let batch, let lane, let isKept, let isAcknowledged):
            write(batch, in: lane, isKept, isAcknowledged)
        case .standby(let id, let report): standby(id, report)
        case .looks(let number): looks(number)
        case .takesCopy(let number): takeCopy(number)
        case .answerExpires(let number, let waiter): answerExpires(number, waiter)
        case .recovers(let number): if instances[number]?.phase == .hidden { _ = recover(number) }
        case .lastStateIsLate(let number): lastStateSaved(number, isSaved: false)
        case .idles(let number): idles(number)
        case .agenda(let number): agendaIsDue(number)
        case .feed(let child): change(feedOf: child) { [now] in $0.timePassed(at: now) }
        case .readsIndex: readIndex()
        case .wakes(let key): wake(key)
        case .drains:
            isDraining = true
            post(.drainAsked(deadline: world.plan.conditions.hubs.drainDeadline))
        case .empties: post(.emptyAsked(deadline: world.plan.conditions.hubs.drainDeadline))
        case .authorityAnswers: authorityAnswers()
        case .overdue(let number): checkOverdue(number)
        case .places(let question):
            let answer = try? question.answer(of: settings.distribution)
            post(.placed(question.reason, answer ?? .refused))
        case .authorityRegained:
            isAuthorityLost = false
            post(.authorityAnswered(.regained))
        }
    }

    // MARK: - Starting

    func make(_ order: StartOrder) {
        let id = order.instance
        if !order.isHidden { world.epochs.ordered(id, on: self) }
        world.desiredEntries.ordered(id, on: self)
        if order.cause == .failover { checkAfresh(id.child) }
        if order.cause == .start || !Behaviour(order.child.kind).handsOver {
            world.calls.beginsAnew(id.child, on: self)
        }
        guard !isLeaving else { return tellLeaving(id) }
        if places[id] != nil { complain(.contract, "\(id.child) is ordered twice under \(id.epoch)") }
        let behaviour = Behaviour(order.child.kind)
        lastInstance += 1
        let number = lastInstance
        instances[number] = SimulatedInstance(order, record: makeRecord(for: behaviour))
        places[id] = number
        later(.gaveUp(number), after: Time(order.deadline))
        guard behaviour.canRun(on: seat) else { return later(.failed(number, .unknownKind), after: 20_000) }
        if (order.cause == .start && order.child.idle == nil) || order.isHidden || !recover(number) {
            initialize(number)
        }
    }

    func initialize(_ number: UInt64) {
        guard let behaviour = instances[number]?.behaviour else { return }
        switch behaviour {
        case .ok, .lazy, .exit, .crash, .tired, .rare: later(.made(number), after: chance.within(0...200_000))
        case .slow:
            later(.made(number), after: chance.within(.milliseconds(100)...(.milliseconds(1_500))))
        case .fail: later(.failed(number, .initializerThrew("fail")), after: chance.within(0...(.milliseconds(5))))
        case .flaky:
            let throwsNow = chance.below(10) < 3
            let span = chance.within(0...(.milliseconds(5)))
            later(throwsNow ? .failed(number, .initializerThrew("flaky")) : .made(number), after: span)
        case .hang:
            if world.plan.profile == nil, number % 4 == 0, let id = instances[number]?.id { post(.instanceWaits(id)) }
        }
    }

    private func made(_ number: UInt64) {
        guard let instance = instances[number], instance.phase == .making else { return }
        if isLeaving, instance.stop == nil {
            instances[number]?.isReported = false
            begin(ending: number, .stopped)
            return tellLeaving(instance.id)
        }
        if instance.isHidden {
            if instance.stop != nil { return begin(ending: number, .stopped) }
            instances[number]?.phase = .hidden
            return post(.instancesMade([instance.id]))
        }
        if case .instancesStarted(let others) = inbox.last {
            inbox[inbox.count - 1] = .instancesStarted(others + [instance.id])
        } else {
            post(.instancesStarted([instance.id]))
        }
        if instance.stop != nil { return begin(ending: number, .stopped) }
        if let kept = instance.handed {
            instances[number]?.gate = Gate(continuing: kept, under: instance.id.epoch, as: instance.line)
        }
        run(number)
    }

    /// Opens the instance to calls.
    func run(_ number: UInt64) {
        guard let instance = instances[number] else { return }
        let child = instance.id.child
        instances[number]?.phase = .running
        instances[number]?.openSince = world.now
        if let other = open[child].flatMap({ instances[$0] }), other.id.epoch > instance.id.epoch {
            return begin(ending: number, .stopped)
        }
        let displaced = open.updateValue(number, forKey: child)
        world.calls.goesOn(child, with: instance.state, on: self)
        routes.open(child, at: Route(node: name, epoch: instance.id.epoch))
        if let displaced { begin(ending: displaced, .stopped) }
        adopt(instance.handed, number)
        beginFlow(number)
        beginRecord(number)
        begin(instances[number]?.gate.open() ?? [], number)
        routeChanged(of: child)
        live(number, instance.behaviour)
        if world.isNew(child), !world.isClosing, chance.below(3) == 0 {
            later(.ends(number, .normal), after: chance.within(0...(chance.below(4) == 0 ? 1_000_000 : .seconds(12))))
        }
    }

    /// Checks that no member in the view already runs the child, once both had time to synchronize.
    private func checkAfresh(_ child: ChildID) {
        guard world.now - .seconds(20) > world.roughUntil, world.areExchangesQuick else { return }
        for other in world.hubs(of: id) where other !== self {
            guard view?[other.name]?.incarnation == other.node.incarnation, let number = other.open[child],
                let instance = other.instances[number], instance.openSince < world.now - .seconds(3)
            else { continue }
            complain(.afresh, "\(child) is started afresh, and \(other.name) runs it under \(instance.id.epoch)")
        }
    }

    private func tellLeaving(_ id: InstanceID) {
        world.marks.reach(.startFault(.nodeLeaves))
        post(.instanceFailed(id, .nodeLeaves))
    }

    private func live(_ number: UInt64, _ behaviour: Behaviour) {
        switch behaviour {
        case .exit: later(.ends(number, .normal), after: chance.within(0...(.seconds(3))))
        case .crash: later(.ends(number, .failed("crash")), after: chance.within(0...100_000))
        case .tired: later(.ends(number, .failed("tired")), after: chance.within(.milliseconds(50)...(.seconds(5))))
        case .ok, .slow, .lazy, .fail, .flaky, .hang, .rare: break
        }
    }

    private func failed(_ number: UInt64, _ fault: StartFault) {
        guard let instance = instances[number], instance.phase == .making else { return }
        remove(number)
        world.marks.reach(.startFault(fault.kind))
        post(.instanceFailed(instance.id, fault))
        if instance.stop != nil { post(.instanceEnded(instance.id, .stopped)) }
    }

    // MARK: - Ending

    func end(_ order: StopOrder) {
        let child = order.instance.child
        world.stir(child, of: id)
        guard let number = places[order.instance], let instance = instances[number] else {
            return post(.instanceEnded(order.instance, .stopped))
        }
        switch instance.phase {
        case .making: instances[number]?.stop = order
        case .hidden:
            if order.cause == .shutdown { leaveBehind(child) }
            begin(ending: number, .stopped)
        case .running, .sealed:
            instances[number]?.end = order
            if order.leavesState, instance.flow != nil { tell(.lostConflict(number)) }
            if isForgotten(by: order, instance) { world.calls.beginsAnew(child, on: self) }
            if instance.phase == .sealed, case .superseded(_?) = order.cause { world.calls.dropped(child, on: self) }
            if order.cause == .shutdown { leaveBehind(child) }
            begin(ending: number, .stopped, Refusal(order.cause), isFirm: order.cause.isFirm)
        case .ending: break
        }
    }

    /// The node is leaving, and no other node took the child in time.
    private func leaveBehind(_ child: ChildID) {
        world.calls.beginsAnew(child, on: self)
        world.troubled(until: world.now)
    }

    /// Whether this stop may discard a serving instance's state.
    private func isForgotten(by order: StopOrder, _ instance: SimulatedInstance) -> Bool {
        switch order.cause {
        case .stopped: true
        // State is handed over, except with a stateless kind, a cold swap or a lost conflict.
        case .superseded(_?):
            world.isDivided(id)
                || instance.phase == .running
                    && (settings.migration is ColdSwap || !settings.handovers.contains(instance.behaviour.kind))
        case .superseded(nil), .shutdown: false
        }
    }

    /// - Parameters:
    ///   - refusal: the answer for waiting calls.
    ///   - isFirm: whether its turns are cancelled.
    func begin(
        ending number: UInt64, _ reason: ExitReason, _ refusal: Refusal = .notHere, isFirm: Bool = false
    ) {
        guard let instance = instances[number] else { return }
        if instance.phase == .hidden {
            // If all nodes leave at once, none takes the child.
            let isLeft = world.hubs(of: id).allSatisfy { $0.view?.standing == .leaving }
            if isLeft { world.calls.beginsAnew(instance.id.child, on: self) }
            world.calls.dropped(instance.id.child, on: self)
        }
        instances[number]?.phase = .ending
        if open[instance.id.child] == number { open[instance.id.child] = nil }
        close(number, refusal, isFirm: isFirm)
        let longest: Time = instance.behaviour == .lazy ? .seconds(1) : 100_000
        later(.ended(number, reason), after: chance.within(0...longest))
    }

    private func ended(_ number: UInt64, _ reason: ExitReason) {
        guard let instance = instances[number] else { return }
        // Its turns end first.
        if instance.gate.runningCount > 0 { return later(.ended(number, reason), after: .milliseconds(20)) }
        if savesLastState(number, reason) { return }
        endFlow(number)
        if reason == .normal, !instance.sleeps, world.isNew(instance.id.child) {
            world.calls.givesUp(instance.state, of: instance.id.child, on: self)
            world.desiredEntries.slept(instance.id.child, on: self)
        }
        remove(number)
        guard instance.isReported else { return }
        world.marks.reach(.exit(reason.kind))
        guard instance.sleeps else { return post(.instanceEnded(instance.id, reason)) }
        post(
            instance.isLastStateSaved == true
                ? .instanceSlept(instance.id) : .instanceEnded(instance.id, .failed("unsaved")))
    }

    private func remove(_ number: UInt64) {
        guard let instance = instances.removeValue(forKey: number) else { return }
        if places[instance.id] == number { places[instance.id] = nil }
        if open[instance.id.child] == number { open[instance.id.child] = nil }
    }

    /// Ends all instances because the node leaves. Those still initializing end afterwards.
    func stopAll() {
        isLeaving = true
        for number in instances.keys.sorted() {
            guard let phase = instances[number]?.phase, phase != .making, phase != .ending else { continue }
            if let child = instances[number]?.id.child { leaveBehind(child) }
            begin(ending: number, .stopped, isFirm: true)
        }
    }

    func renew(_ order: RenewOrder) {
        let renewed = InstanceID(child: order.instance.child, epoch: order.epoch)
        world.epochs.ordered(renewed, on: self)
        guard let number = places[order.instance], let instance = instances[number] else { return }
        guard instance.phase == .running || instance.phase == .sealed else { return }
        instances[number]?.gate.take(order.epoch, as: .newLine)
        world.calls.goesOn(renewed.child, with: instance.state, on: self)
        rename(number, as: renewed)
        if instance.flow != nil { tell(.renewed(number, order.epoch)) }
        routes.renew(renewed.child, from: order.instance.epoch, at: Route(node: name, epoch: order.epoch))
        routeChanged(of: renewed.child)
    }

    func rename(_ number: UInt64, as renamed: InstanceID) {
        if let old = instances[number]?.id { places[old] = nil }
        places[renamed] = number
        instances[number]?.id = renamed
    }

    func count(_ id: InstanceID) {
        guard let number = places[id], let instance = instances[number] else { return }
        post(.turnsCounted(id, durability?.acknowledgedTurns(of: number) ?? instance.gate.version))
    }

    // MARK: - The slow authority

    func asked(_ action: AuthorityAction) {
        world.marks.reach(.authority(action.kind))
        guard case .claim(let claims) = action else { return }
        self.claims += claims.map(\.instance)
        if isAuthorityAwaited { return }
        isAuthorityAwaited = true
        later(.authorityAnswers, after: chance.within(100_000...(.milliseconds(chance.below(10) == 0 ? 400 : 30))))
    }

    /// Answers all pending claims, and refuses some at random.
    private func authorityAnswers() {
        isAuthorityAwaited = false
        var granted: [InstanceID] = []
        var refused: [InstanceID] = []
        for claim in claims {
            let highest = world.granted[HubChild(hub: id, child: claim.child)] ?? Epoch.none
            if claim.epoch < highest {
                post(.authorityAnswered(.outdated([claim], by: highest)))
            } else if chance.below(8) == 0 {
                refused.append(claim)
            } else {
                granted.append(claim)
                world.granted[HubChild(hub: id, child: claim.child)] = claim.epoch
            }
        }
        claims = []
        if !refused.isEmpty { post(.authorityAnswered(.refused(refused, wait: .zero))) }
        if refused.count > 1 { post(.authorityAnswered(.freed([refused[0]]))) }
        if !granted.isEmpty { post(.authorityAnswered(.granted(granted))) }
        guard !world.isClosing, !isAuthorityLost, chance.below(60) == 0 else { return }
        isAuthorityLost = true
        post(.authorityAnswered(.lost))
        later(.authorityRegained, after: chance.within(.milliseconds(100)...(.seconds(2))))
    }
}

extension Refusal {
    /// The refusal for calls that wait on an ending instance.
    fileprivate init(_ cause: StopOrder.Cause) {
        switch cause {
        case .stopped: self = .stopped
        case .shutdown, .superseded(nil): self = .notHere
        case .superseded(let route?): self = .redirect(route)
        }
    }
}

extension StopOrder.Cause {
    /// Whether running turns are cancelled. They may finish if the process continues elsewhere.
    fileprivate var isFirm: Bool {
        switch self {
        case .stopped, .shutdown: true
        case .superseded: false
        }
    }
}
