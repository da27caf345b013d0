// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// Passes the `HubMachine`'s orders (start, open, stop and others) to simulated instances, and records each with the
// checkers. It also runs the hub's scheduled events, and simulates the slow ownership authority.
//
// `number` identifies one of a child's instances on this hub. The target of a move is hidden until it is *opened*. The
// source is *sealed*: its mailbox is closed and its state taken. `places` has the number of each instance that has not
// ended, and `open` of each that takes calls. `calls.beginsAnew` tells the checker that a state may be lost, and
// `world.stir` that a child may run nowhere for a moment.

extension HostedHub {
    func happen(_ errand: Errand) {
        switch errand {
        case .instance(let number, let event): post(event, to: number)
        case .ends(let number, let reason): ends(number, reason)
        case .works(let number, let work, let id): finish(work, id, of: number)
        case .timer(let number, let due):
            if instances[number]?.checker.timer == due {
                post(.timePassed(callersWait: callersWait(of: number)), to: number)
            }
        case .turnEnds(let number, let turn, let caller): endTurn(number, turn, caller)
        case .expires(let number, let turn, let request): expire(number, turn, request)
        case .forgets(let number, let request): _ = instances[number]?.mailbox.forget(request)
        case .durability(let event): tell(event)
        case .store(let request, let ticket, let unwritten): readStore(request, for: ticket, unwritten)
        case .takesBatch(let lane): takeBatch(in: lane)
        case .writes(let batch, let lane, let isKept, let isAcknowledged):
            write(batch, in: lane, isKept, isAcknowledged)
        case .standby(let id, let report): standby(id, report)
        case .runOwnTurn(let number): runOwnTurn(number)
        case .answerExpires(let number, let waiter): answerExpires(number, waiter)
        case .idles(let number): idles(number)
        case .scheduler(let number): schedulerIsDue(number)
        case .feed(let child): change(feedOf: child) { [now] in $0.timePassed(at: now) }
        case .resumes(let step): step(self)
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

    /// Creates an instance for a start order, checks that the order is allowed, and begins to initialize it.
    func make(_ order: StartOrder) {
        let id = order.instance
        if !order.isHidden { world.epochs.ordered(id, on: self) }
        // The instance that saves another stop runs none of the process's code.
        if !order.finishesStop { world.desiredEntries.ordered(id, on: self) }
        if speculates || world.isRecommended { checkAlone(order) }
        if order.cause == .failover { checkAfresh(id.child) }
        if order.cause == .start, !hasCopies { world.checkForDivision(startOf: id.child, on: self) }
        if order.cause == .start || !Behaviour(order.child.kind).handsOver {
            world.calls.beginsAnew(id.child, on: self)
        }
        guard !isLeaving else { return report(.failed(id, .nodeLeaves)) }
        if places[id] != nil { complain(.contract, "\(id.child) is ordered twice under \(id.epoch)") }
        let behaviour = Behaviour(order.child.kind)
        lastInstance += 1
        let number = lastInstance
        instances[number] = SimulatedInstance(order, systemState: makeSystemState(for: order.child, under: order.epoch))
        instances[number]?.isUntouched = world.isRecommended && !id.child.isSystem
        places[id] = number
        if !order.isStateOnly, !order.finishesStop { world.recorder?.began(order.child, as: number, on: self) }
        post(.initializing(within: order.deadline), to: number)
        guard behaviour.canRun(on: seat) else {
            return later(.instance(number, .startFailed(.unknownKind)), after: 20_000)
        }
        guard let priority = order.priority else { return recover(number, order) }
        admit(priority, in: .wakes) { hub, refusal in
            guard hub.instances[number] != nil else { return }
            if let refusal {
                hub.post(.startFailed(StartFault(refusal)), to: number)
            } else {
                hub.recover(number, order)
            }
        }
    }

    /// Looks for the process's saved state if the instance needs one, and initializes it at once otherwise.
    private func recover(_ number: UInt64, _ order: StartOrder) {
        guard order.recovers, hasCopies, Behaviour(order.child.kind).handsOver else { return initialize(number) }
        ask(.recovery(number, nil)) { .recoveryAsked($0, StartingState(order).activating(order.child)) }
    }

    /// Checks that no member in the view already runs the child, once both had time to synchronize.
    private func checkAfresh(_ child: ChildID) {
        guard world.now - .seconds(20) > world.disruptedUntil, world.areExchangesQuick else { return }
        for other in world.hubs(of: id) where other !== self {
            guard view?[other.name]?.incarnation == other.node.incarnation, let number = other.open[child],
                let instance = other.instances[number], instance.openSince < world.now - .seconds(3)
            else { continue }
            complain(.afresh, "\(child) is started afresh, and \(other.name) runs it under \(instance.id.epoch)")
        }
    }

    // MARK: - Orders

    /// Passes an order to an instance, and tells the checkers how it affects the process's state.
    func give(_ order: InstanceEvent, to id: InstanceID) {
        let child = id.child
        switch order {
        case .stop(let order):
            world.stir(child, of: self.id)
            if order.cause == .shutdown { world.cutShort.insert(id.epoch) }
        case .renew(let epoch): world.epochs.ordered(InstanceID(child: child, epoch: epoch), on: self)
        case .open(let order):
            let opened = InstanceID(child: child, epoch: order.epoch)
            world.epochs.ordered(opened, on: self)
            if opened != id { world.desiredEntries.ordered(opened, on: self) }
        default: break
        }
        guard let number = places[id], let instance = instances[number] else { return order.refusal.map(report) ?? () }
        switch (order, instance.life.phase) {
        case (.stop(let order), .hidden) where order.cause == .shutdown: leaveBehind(child)
        // During a move or a restart, a stop ends the instance that is to get the state.
        case (.stop, let phase) where phase != .serving && isStopped(child): world.calls.beginsAnew(child, on: self)
        case (.stop(let order), .serving):
            if isForgotten(by: order, instance) { world.calls.beginsAnew(child, on: self) }
            if instance.checker.isSealed, case .superseded(_?) = order.cause { world.calls.dropped(child, on: self) }
            if order.cause == .shutdown { leaveBehind(child) }
        case (.unseal, .serving), (.resume, .serving), (.renew, .serving):
            world.calls.goesOn(child, with: instance.state, on: self)
        default: break
        }
        post(order, to: number)
    }

    func isStopped(_ child: ChildID) -> Bool {
        machine.registry.peek(child).flatMap { machine.registry.desired(of: $0) } == .stopped
    }

    /// Excuses the loss of a process's state, because its node is leaving and no other node took it in time.
    private func leaveBehind(_ child: ChildID) {
        world.calls.beginsAnew(child, on: self)
        world.troubled(until: world.now)
    }

    /// Excuses the loss of a state that the hub kept between two instances, if a running instance would lose it too.
    func excuseDroppedState(of child: ChildID) {
        // The id may have been started again while its stop waits for the instance.
        let isStopped = isStopped(child) || world.recorder?.isBeingStopped(child, at: world.now) == true
        if isStopped || settings.migration is ColdSwap || world.freshlyRestarted.contains(child) {
            world.calls.beginsAnew(child, on: self)
        }
        if isDraining || isLeaving { leaveBehind(child) }
    }

    private func isForgotten(by order: StopOrder, _ instance: SimulatedInstance) -> Bool {
        switch order.cause {
        case .stopped: true
        // State is handed over, except with a stateless kind, a cold swap or a lost conflict.
        case .superseded(_?):
            world.isDivided(instance.id.child, of: id)
                || !instance.checker.isSealed
                    && (settings.migration is ColdSwap || !settings.handovers.contains(instance.behaviour.kind))
        case .superseded(nil), .shutdown, .withAncestor: order.dropsState
        }
    }

    /// Ends all instances because the node leaves. Those still initializing end afterwards.
    func stopAll() {
        isLeaving = true
        for number in instances.keys.sorted() {
            if let instance = instances[number], [.hidden, .serving].contains(instance.life.phase) {
                leaveBehind(instance.id.child)
            }
            post(.nodeLeaves, to: number)
        }
    }

    /// Reports to the `HubMachine` how many turns an instance has completed.
    func count(_ id: InstanceID) {
        guard let number = places[id], let instance = instances[number] else { return }
        post(.turnsCounted(id, durability?.acknowledgedTurns(of: number) ?? instance.mailbox.version))
    }

    // MARK: - The slow authority

    /// Handles a request to the ownership authority, which must grant a process to this node before it runs here.
    func asked(_ action: AuthorityAction) {
        world.coverage.reach(.authority(action.kind))
        if claimant != nil { return queue(action) }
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
            } else if chance.below(8) == 0, world.longWaits.isEmpty {  // Each refusal would add a turn of a long queue.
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
