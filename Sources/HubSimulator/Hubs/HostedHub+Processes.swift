// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Drives each instance's production `InstanceState`, the state machine of its lifecycle, and performs the effects. The
// user's code (initializer, body and `terminate`) is simulated by the delays and failures of a ``Behaviour``.
//
// `post(_:to:)` gives an event to an instance, and `tell` to the `DurabilityMachine`. An instance has a `stream` if its
// states are copied. `calls.beginsAnew` tells the checker that a state may be lost. A *new* child is one
// that both sides of a split may start.
extension HostedHub {
    /// Gives an event to instance `number`, checks the transition, and performs the effects in order. An event that is
    /// posted during an effect only queues its own effects.
    func post(_ event: InstanceEvent, to number: UInt64) {
        guard var instance = instances.removeValue(forKey: number) else { return }
        var facts = InstanceFacts(child: instance.id.child, shutdown: instance.order.child.shutdown)
        facts.kind = instance.order.child.kind
        facts.handsOver = instance.behaviour.handsOver
        facts.keepsStateAfterFailure = facts.handsOver
        facts.hasSystemState = instance.systemState != nil
        if facts.handsOver, hasCopies { facts.copies = .synchronous }
        let hasCode = !world.isRecommended && !instance.start.isStopped
        facts.isOwned = isOwned
        facts.hasBody = hasCode
        facts.terminates = hasCode
        facts.hearsRole = hasCode && copying.hasReplicas
        if case .made = event { world.recorder?.change(number, on: self) { $0.made = world.now } }
        let old = instance.id
        let wasHidden = instance.life.phase == .hidden
        let isPerforming = !instance.effects.isEmpty
        let effects = instance.life.handle(event, facts, at: now)
        instance.checker.check(event, effects, instance.life)
        instance.effects += effects
        instance.id.epoch = instance.mailbox.epoch
        instances[number] = instance
        if let fault = instance.checker.faults.first, world.meddler == nil {
            complain(.contract, "\(old.child): \(fault)")
        }
        if instance.id != old {
            places[old] = nil
            places[instance.id] = number
            if open[old.child] == number {
                routes.renew(old.child, from: old.epoch, at: Route(node: name, epoch: instance.id.epoch))
            }
        }
        if wasHidden, instance.life.phase >= .ending {
            // If all nodes leave at once, none takes the child.
            let isLeft = world.hubs(of: id).allSatisfy { $0.view?.status == .leaving }
            if isLeft { world.calls.beginsAnew(old.child, on: self) }
            world.calls.dropped(old.child, on: self)
        }
        while !isPerforming, let instance = instances[number], let effect = instance.effects.first {
            perform(effect, instance, number)
            instances[number]?.effects.removeFirst()
        }
    }

    /// Passes an instance's report to the `HubMachine`. Consecutive reports of starts are merged into one event.
    func report(_ report: InstanceReport) {
        switch report {
        case .failed(_, let fault): world.coverage.reach(.startFault(fault.kind))
        case .ended(_, let reason), .stopEnded(_, let reason, _): world.coverage.reach(.exit(reason.kind))
        default: break
        }
        guard case .started(let new, _) = report, case .instancesStarted(let others, _) = inbox.last else {
            return post(HubEvent(report))
        }
        inbox[inbox.count - 1] = .instancesStarted(others + new)
    }

    private func perform(_ effect: InstanceEffect, _ instance: SimulatedInstance, _ number: UInt64) {
        let child = instance.id.child
        let changed = instance.stream?.changed ?? 0
        switch effect {
        case .report(.sealed(let id, var state)):
            world.meddler?.change(&state)
            report(.sealed(id, state))
            if world.meddler?.servesAfterSealing == true { begin(instances[number]?.mailbox.open() ?? [], number) }
        case .report(let news): report(news)
        case .reportStart:
            report(.started([instance.id]))
            later(.instance(number, .startReported), after: 0)
        case .setTimer(let due?): errands.add(.timer(number, due), at: due.nanoseconds)
        case .enter(let start): beginSnapshotStream(number, from: start ?? instance.start)
        case .publish: publish(instance, number)
        case .withdraw(let end, _):
            if end.leavesState, instance.stream != nil { tell(.lostConflict(number)) }
            if open[child] == number { open[child] = nil }
            routes.close(child, instance.id.epoch, successor: end.successor)
            routeChanged(of: child)
        case .leave(let remains):
            giveBackClaims(of: number)
            if !world.watches.all.isEmpty { pass(change(schedulerOf: number) { $0.closeWatches() }) }
            endSnapshotStream(number, remains)
            if world.mayBeStopped(child) { leaveSystemState(of: number, remains) }
            guard instance.life.isStopAsked, world.isNew(child) else { break }
            world.calls.givesUp(instance.state, of: child, on: self)
            world.desiredEntries.slept(child, on: self)
        case .forget:
            if instance.mailbox.runningCount == 0, !instance.waiters.isEmpty {
                complain(.contract, "\(child) leaves a call")
            }
            instances[number] = nil
            world.recorder?.change(number, on: self) { $0.ended = world.now }
            if places[instance.id] == number { places[instance.id] = nil }
        case .runTurns(let turns): begin(turns, number)
        case .refuse(let turns, let refusal):
            refuseTimers(turns, of: number)
            for waiter in instances[number]?.take(turns) ?? [] { answer(waiter, .refusal(refusal), instance.id.epoch) }
        case .cancelTurns(let turns): cancel(turns, of: number)
        case .cancelBody:
            // The slowest bodies take longer than a move holds calls for them.
            let time = time(of: instance)
            let isOverdue = time > .milliseconds(450) && instance.checker.isSealed && !instance.checker.isStopping
            later(.instance(number, .bodyEnded(failure: nil)), after: isOverdue ? 3 * time : time)
        case .holdReports(let areHeld):
            change(schedulerOf: number) { $0.holdReports(areHeld) }
            wakeScheduler(number, after: 0)
        case .postponeStop: askToStop(number)
        case .renewed(let epoch):
            if instance.stream != nil { tell(.renewed(number, epoch)) }
            routeChanged(of: child)
        case .suspended: if instance.stream != nil { tell(.suspended(number)) }
        case .snapshot(let result, _): tell(.took(number, try? result.get(), changed: changed, isLast: false))
        case .stopping:
            if !world.mayBeStopped(child) { world.calls.beginsAnew(child, on: self) }
            tell(.stopping(number))
        case .failing: tell(.failing(number, changed: changed))
        case .copyLast(let state): tell(.took(number, state, changed: changed, isLast: true))
        case .begin(.label(let state), let id): ask(.label(number, id)) { .sealed(number, $0, state) }
        case .begin(.awaitCopies, let id):
            if instance.life.end?.savesStop == true { noteSave(of: number) }
            ask(.copies(id)) { .replyWaits(number, $0, changed: changed) }
        case .begin(.recover(let start), let id):
            ask(.recovery(number, id)) { .recoveryAsked($0, start.activating(instance.order.child)) }
        case .begin(.terminate, let id):
            world.recorder?.change(number, on: self) { $0.terminated = world.now }
            later(.instance(number, .done(id)), after: time(of: instance))
        case .begin(let work, let id): later(.works(number, work, id), after: chance.within(0...100_000))
        case .startBody: world.recorder?.change(number, on: self) { $0.ran = $0.ran ?? world.now }
        case .setTimer(nil), .warn, .hide, .releaseOwnStop, .changedOutsideTurn, .cancelTaking: break
        }
    }

    /// Makes an instance reachable by calls, unless a newer one already is, and schedules the end that its behaviour
    /// prescribes.
    private func publish(_ instance: SimulatedInstance, _ number: UInt64) {
        let child = instance.id.child
        instances[number]?.openSince = world.now
        if let other = open[child].flatMap({ instances[$0] }), other.id.epoch > instance.id.epoch {
            return post(.replaced(.stopped), to: number)
        }
        let displaced = open.updateValue(number, forKey: child)
        world.calls.goesOn(child, with: instance.state, on: self)
        routes.open(child, at: Route(node: name, epoch: instance.id.epoch))
        if let displaced { post(.replaced(.stopped), to: displaced) }
        beginSystemState(number)
        routeChanged(of: child)
        switch instance.behaviour {
        case .exit: later(.ends(number, .normal), after: chance.within(0...(.seconds(3))))
        case .crash: later(.ends(number, .failed("crash")), after: chance.within(0...100_000))
        case .tired: later(.ends(number, .failed("tired")), after: chance.within(.milliseconds(50)...(.seconds(5))))
        case .picky: if seat == 2 { later(.ends(number, .failed("picky")), after: chance.within(0...100_000)) }
        case .trap where child.begins(with: "t") && world.trapped.insert(child).inserted:
            let trap = TrapEvent.trapped(child, instance.behaviour.kind, TrapSite(.starting, "roleChanged(to:)"))
            later(.resumes { $0.post(.traps(trap)) }, after: .milliseconds(500))
            later(.ends(number, .failed("trap")), after: .milliseconds(501))
        case .ok, .slow, .lazy, .fail, .flaky, .hang, .rare, .trap: break
        }
        if world.isNew(child), !world.isClosing, chance.below(3) == 0 {
            later(.ends(number, .normal), after: chance.within(0...(chance.below(4) == 0 ? 1_000_000 : .seconds(12))))
        }
    }

    // MARK: - The process's code

    /// How long an instance takes to end its cancelled body, or to run `terminate`.
    private func time(of instance: SimulatedInstance) -> Time {
        chance.within(0...(instance.behaviour == .lazy ? .milliseconds(500) : 100_000))
    }

    /// Simulates the initializer, which succeeds, throws or hangs according to the instance's behaviour.
    func initialize(_ number: UInt64) {
        guard let instance = instances[number] else { return }
        instances[number]?.take(instance.start.state)
        var event = InstanceEvent.made(instance.start)
        var span = 0...Time(200_000)
        switch instance.behaviour {
        case _ where instance.order.child.arguments == SimulatedInstance.arguments(ofUpdate: 0):
            event = .startFailed(.initializerThrew("arguments"))
        case .tired where instance.order.cause == .restart && instance.start.state != nil && number % 8 == 0:
            if !hasCopies { world.calls.beginsAnew(instance.id.child, on: self) }
            event = .stateRefused("tired")
        case .ok, .lazy, .exit, .crash, .tired, .rare, .picky, .trap: break
        case .slow: span = .milliseconds(100)...(.milliseconds(1_500))
        case .fail, .flaky:
            span = 0...(.milliseconds(5))
            if instance.behaviour == .fail || chance.below(10) < 3 { event = .startFailed(.initializerThrew("fail")) }
        case .hang:
            if world.plan.profile == nil, number % 4 == 0 { report(.waits(instance.id)) }
            return
        }
        later(.instance(number, event), after: chance.within(span))
    }

    /// Makes a serving instance end by itself: it asks to stop, or its body throws.
    func ends(_ number: UInt64, _ reason: ExitReason) {
        guard let instance = instances[number], open[instance.id.child] == number else { return }
        if reason != .normal, instance.life.body != .runs { return later(.ends(number, reason), after: .seconds(1)) }
        if reason == .normal || !instance.behaviour.handsOver { world.calls.beginsAnew(instance.id.child, on: self) }
        if reason != .normal { world.recorder?.change(number, on: self) { $0.hasFailed = true } }
        if case .failed(let why) = reason { post(.bodyEnded(failure: why), to: number) } else { askToStop(number) }
    }

    /// Completes work that the lifecycle asked of the process, such as giving or taking a state. Some of it fails on
    /// purpose.
    func finish(_ work: InstanceEffect.Work, _ id: WorkID, of number: UInt64) {
        guard let instance = instances[number] else { return }
        switch work {
        case .takeState where instance.checker.isSealed && !instance.checker.isStopping && chance.below(20) == 0:
            world.recorder?.change(number, on: self) { $0.hasWithheldState = true }
            post(.stateTaken(id, .failure(.noState("it threw"))), to: number)
        case .takeState:
            guard let state = takeState(of: number) else { break }
            if state.isBlank { world.coverage.reach(.systemState(.blankState)) }
            post(.stateTaken(id, .success(state)), to: number)
        case .takeStoppedState(let leavesKeys):
            post(.stateTaken(id, takeStoppedState(of: number, leavesKeys: leavesKeys)), to: number)
        case .passOnPendingMessages: passOnPendingMessages(of: number, as: id)
        case .takeDuplicateState: post(.stateTaken(id, .failure(.busy)), to: number)
        // A process of another release may be unable to read the state.
        case .give where !world.canRead(instance.id.child, on: seat):
            post(.done(id, failure: "it cannot use the state"), to: number)
        case .give(let state) where instance.life.phase == .hidden:
            instances[number]?.take(state)
            world.calls.took(CallChecker.state(of: state), of: instance.id.child, on: self)
            post(.done(id), to: number)
        default: post(.done(id), to: number)
        }
    }
}
