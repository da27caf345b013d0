// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Runs the hub's `DurabilityMachine`, and makes simulated instances obey it.

/// What an instance's driver keeps for the machine.
struct SimulatedFlow {
    /// The turns that had finished when the state changed last.
    var changed: UInt64 = 0
    /// The replies that wait for the machine.
    var answers: [(ticket: Ticket, waiter: CallWaiter, epoch: Epoch)] = []
    /// The gate is sealed; the state is captured when the current turn ends.
    var isTaking = false
    var idleness: Idleness?
}

/// What waits for an answer of the machine.
enum DurabilityQuestion {
    case recovery(UInt64)
    case label(UInt64, SealOrder)
    /// The last state of an ending instance is being saved.
    case lastState(UInt64)
    case lookup(ChildID)
    case evacuation
    case commit(UInt64, Agenda.Commit)
    case dueLookup(WakeHint, stored: FoundCopy)
    case events(ChildID, request: UInt64)
}

extension HostedHub {
    func makeDurability() {
        // The simulation has one thread, and the hub outlives its machines.
        nonisolated(unsafe) unowned(unsafe) let hub = self
        wakes = WakeMachine { hub.rows[$0] != nil }
        guard var made = world.plan.conditions.hubs.durability(of: seat, settings) else { return }
        world.meddler?.change(&made)
        durability = DurabilityMachine(node: name, seed: storeChance.next(), settings: made) { child in
            guard case .desired(let kind, _, _, _)? = hub.rows[child] else { return nil }
            return ListedChild(kind: kind, route: hub.routes[child]?.route)
        }
        if world.plan.conditions.hubs.hasRecords, world.plan.conditions.hubs.idle != nil {
            later(.readsIndex, after: 0)
        }
    }

    func tell(_ event: DurabilityEvent) { if durability != nil { durabilityInbox.append(event) } }

    func ask(_ question: DurabilityQuestion, _ event: (Ticket) -> DurabilityEvent) {
        let ticket = resident.mint()
        questions[ticket] = question
        tell(event(ticket))
    }

    /// - Returns: whether there was anything to do.
    func driveDurability() -> Bool {
        var (events, hasTicked) = ([DurabilityEvent](), false)
        swap(&events, &durabilityInbox)
        Batch.run(events) { slice in
            var effects: [DurabilityEffect] = []
            slice.forEach { event, _ in handle(event, into: &effects) }
            return effects
        } perform: {
            $0.forEach(perform)
        } passTime: {
            guard let due = durability?.nextTick, due <= now else { return }
            var effects: [DurabilityEffect] = []
            handle(.timePassed, into: &effects)
            effects.forEach(perform)
            hasTicked = true
        }
        return hasTicked || !events.isEmpty
    }

    private func handle(_ event: DurabilityEvent, into effects: inout [DurabilityEffect]) {
        world.note(event, self)
        durability?.handle(world.meddler?.change(event) ?? event, at: now, into: &effects)
    }

    private func perform(_ effect: DurabilityEffect) {
        world.note(effect, self)
        switch effect {
        case .send(let message, let peer): send(message, to: peer)
        case .sendStates(let states, let request, let peer):
            var writer = ByteWriter()
            if (try? writer.storedStates(states)) != nil {
                send(.store(.states(request: request, writer.bytes)), to: peer)
            }
        case .store(let ticket, let request): askStore(request, for: ticket)
        case .continueWork: later(.durability(.workContinued), after: storeChance.within(0...100_000))
        case .snapshot(let number): later(.takesCopy(number), after: 0)
        case .expectSnapshots: break
        case .describe(let children): describe(children)
        case .startStandbys(let orders): for order in orders { startStandby(order) }
        case .giveStandby(let standby, let state): give(state, to: standby)
        case .endStandby(let standby, _): standbys[standby] = nil
        case .promoted(let ticket, let standby): promoted(standby, for: ticket)
        case .release(let number, let tickets, let loss): for ticket in tickets { release(ticket, of: number, loss) }
        case .merge(let number, _, let mine, let theirs):
            var merged: HandedState?
            if world.plan.conditions.hubs.merges {
                let state = world.calls.merge(theirs.map(CallBook.state(of:)), into: CallBook.state(of: mine))
                for fork in [mine] + theirs where fork.line?.id.copies == 1 {
                    let timers = (try? RecordContents(fork))?.library.allTimers ?? []
                    world.once.forkedTimers.formUnion(timers.map { CallBook.state(in: $0.call.arguments) })
                }
                merged = try? RecordWriter.merge([mine] + theirs, as: (1, CallBook.bytes(of: state)), with: mine.gate)
            }
            later(.durability(.merged(number, merged)), after: storeChance.within(0...(.milliseconds(2))))
        case .fenced(let instance, let isEmpty): post(.instanceFenced(instance, isEmpty: isEmpty))
        case .outranked(let instance, let epoch): post(.instanceOutranked(instance, by: epoch))
        case .outdated(let instance): post(.instanceOutdated(instance))
        case .wake(let child): lookUp(child)
        case .recovered(let ticket, let recovery): recovered(questions.removeValue(forKey: ticket), recovery)
        case .labelled(let ticket, let state):
            if case .label(let number, let order)? = questions.removeValue(forKey: ticket) {
                labelled(number, order, state)
            }
        case .finished(let ticket, _):
            if case .evacuation? = questions.removeValue(forKey: ticket) { hasDrained = true }
        case .tell(.setAside(let entry)) where world.plan.profile == .overlaps:
            complain(.fork, "a state of \(entry.child) is set aside")
        case .tell: break
        }
    }

    private func send(_ message: CopyMessage, to peer: NodeName) { send(inOrder: .copy(message), to: peer) }

    func send(inOrder message: HubMessage, to peer: NodeName) {
        guard peer != name else { return complain(.contract, "a copy message to itself") }
        guard let bytes = encode(message) else { return }
        world.trace.bytes.raw(bytes)
        resident.frames.append(.send(bytes, to: peer))
    }

    /// Passes on what the hub's machine is given, before it handles it.
    func showDurability(_ event: HubEvent) {
        switch event {
        case .viewChanged(let view): tell(.viewChanged(view))
        case .linkUp(let peer, _):
            tell(.linkUp(peer))
            for child in feeds.keys.sorted() { change(feedOf: child) { [now] in $0.linked(peer, at: now) } }
        case .received(.record(let message), let peer, _): received(message, from: peer)
        case .received(.copy(let message), let peer, _): tell(.received(message, from: peer))
        case .clusterSizeReset: tell(.missingGivenUp)
        default: break
        }
    }

    /// Call this before the rows are published.
    func showDurability(_ changed: [ReadRow]) {
        let stops = changed.compactMap { row -> StoppedChild? in
            guard case .stopped(var stop?)? = row.end else { return nil }
            if stop.kind == nil, case .desired(let kind, _, _, _)? = rows[row.child] { stop.kind = kind }
            return stop
        }
        if !stops.isEmpty { tell(.stopped(stops, isAwaited: !operations.isEmpty)) }
        tell(.published(changed))
    }
}

// MARK: - Which state an instance starts from

extension HostedHub {
    /// - Returns: whether the machine is asked.
    func recover(_ number: UInt64) -> Bool {
        guard durability != nil, let instance = instances[number], instance.behaviour.handsOver else { return false }
        ask(.recovery(number)) { .recoveryAsked($0, instance.activating) }
        return true
    }

    private func recovered(_ question: DurabilityQuestion?, _ recovery: Recovery) {
        if case .lookup(let child)? = question { return lookedUp(child, recovery) }
        if case .dueLookup(let hint, let stored)? = question { return lookedUp(hint, stored, recovery) }
        if case .events(let child, let request)? = question { return foundEvents(of: child, request, recovery) }
        guard case .recovery(let number)? = question, let instance = instances[number] else { return }
        if let order = instance.opening { return recovered(hidden: number, order, recovery) }
        switch recovery {
        case .run(let copy, let isUnbroken, let fenced):
            instances[number]?.take(copy?.state)
            instances[number]?.line = isUnbroken && instance.order.state == nil ? .unbroken : .newLine
            instances[number]?.fenced = fenced
        case .keepOwn(let fenced): instances[number]?.fenced = fenced
        case .found: break
        case .retry(let epoch):
            post(.authorityAnswered(.outdated([instance.id], by: epoch)))
            return later(.failed(number, .initializerThrew("a later epoch was promised")), after: 0)
        case .unreachable(let why): return later(.failed(number, .initializerThrew(why)), after: 0)
        }
        promoteStandby(for: number)
        initialize(number)
    }

    private func recovered(hidden number: UInt64, _ order: OpenOrder, _ recovery: Recovery) {
        guard let instance = instances[number], instance.phase == .hidden else { return }
        switch recovery {
        case .keepOwn(let fenced): instances[number]?.fenced = fenced
        case .run(nil, _, _) where instance.handed != nil: return failHidden(number)
        case .run(let copy, _, let fenced):
            instances[number]?.fenced = fenced
            return reveal(number, order, with: copy?.state)
        case .retry(let epoch) where instance.handed == nil:
            post(.authorityAnswered(.outdated([instance.id], by: epoch)))
            return failHidden(number)
        case .unreachable where order.mayBeStale: return later(.recovers(number), after: Time(Limits.settleTime))
        case .found, .retry, .unreachable: break
        }
        reveal(number, order, with: nil)
    }
}

// MARK: - Children that run here

extension HostedHub {
    func beginFlow(_ number: UInt64) {
        guard durability != nil, let instance = instances[number], instance.behaviour.handsOver else { return }
        var flow = SimulatedFlow()
        flow.idleness = instance.order.child.idle.map { Idleness($0, turns: instance.gate.version, at: now) }
        if let next = flow.idleness?.next { errands.add(.idles(number), at: next.nanoseconds) }
        instances[number]?.flow = flow
        tell(.began(BegunInstance(number, instance.activating, turns: instance.gate.version, fenced: instance.fenced)))
    }

    /// Takes the state as soon as no turn runs.
    func takeCopy(_ number: UInt64) {
        guard let changed = instances[number]?.flow?.changed else { return }
        instances[number]?.flow?.isTaking = false
        guard instances[number]?.phase == .running else {
            return tell(.took(number, nil, changed: changed, isLast: false))
        }
        _ = instances[number]?.gate.seal()
        guard let state = instances[number]?.snapshot(at: now) else {
            instances[number]?.flow?.isTaking = true
            return
        }
        tell(.took(number, state, changed: changed, isLast: false))
        begin(instances[number]?.gate.unseal() ?? [], number)
    }

    /// Replies once the machine allows it.
    func reply(_ waiter: CallWaiter, _ epoch: Epoch, of number: UInt64) {
        guard let changed = instances[number]?.flow?.changed, world.meddler?.answersBeforeCopies != true else {
            return replyNow(waiter, epoch, of: number)
        }
        let ticket = resident.mint()
        instances[number]?.flow?.answers.append((ticket, waiter, epoch))
        tell(.replyWaits(number, ticket, changed: changed))
    }

    private func release(_ ticket: Ticket, of number: UInt64, _ loss: CopyLoss?) {
        switch questions.removeValue(forKey: ticket) {
        case .lastState?: return lastStateSaved(number, isSaved: loss == nil)
        case .commit(_, let commit)?: return committed(commit, of: number, isHeld: loss == nil)
        default: break
        }
        if instances[number]?.moveTicket == ticket { instances[number]?.moveTicket = nil }
        let place = instances[number]?.flow?.answers.firstIndex { $0.ticket == ticket }
        guard let place, let held = instances[number]?.flow?.answers.remove(at: place) else { return }
        if loss == nil { return replyNow(held.waiter, held.epoch, of: number) }
        answer(held.waiter, .hub(HubFailure(HubError(.notStored, "not copied", outcome: .unknown))), held.epoch)
    }

    /// Expires a call whose answer may be waiting for replicas.
    func answerExpires(_ number: UInt64, _ waiter: CallWaiter) {
        let place = instances[number]?.flow?.answers.firstIndex { $0.waiter == waiter }
        guard let place, let late = instances[number]?.flow?.answers.remove(at: place) else { return }
        answer(waiter, .hub(HubFailure(HubError(.deadlineExceeded, "not copied", outcome: .unknown))), late.epoch)
    }

    /// Saves the state of an instance whose turns have ended, unless it failed, was stopped or has moved.
    ///
    /// - Returns: whether its end must wait for that.
    func savesLastState(_ number: UInt64, _ reason: ExitReason) -> Bool {
        guard let instance = instances[number], let flow = instance.flow, instance.isLastStateSaved == nil else {
            return false
        }
        switch (reason, instance.end?.cause) {
        case (.failed, _), (_, .stopped): return false
        case (_, .superseded(_?)) where instance.end?.savesState == false && instance.end?.leavesState == false:
            return false
        default: break
        }
        instances[number]?.exit = reason
        tell(.took(number, instances[number]?.snapshot(at: now), changed: flow.changed, isLast: true))
        ask(.lastState(number)) { .replyWaits(number, $0, changed: flow.changed) }
        later(.lastStateIsLate(number), after: Time(flow.answers.isEmpty ? Limits.pauseLimit : Limits.childShutdown))
        return true
    }

    func lastStateSaved(_ number: UInt64, isSaved: Bool) {
        guard let reason = instances[number]?.exit, instances[number]?.isLastStateSaved == nil else { return }
        instances[number]?.isLastStateSaved = isSaved
        later(.ended(number, reason), after: 0)
    }

    func endFlow(_ number: UInt64) {
        guard let instance = instances[number], let flow = instance.flow else { return }
        let isStopped = instance.end?.cause == .stopped && instance.end?.isScoped == false
        for held in flow.answers { release(held.ticket, of: number, isStopped ? nil : .ended) }
        tell(.ended(number, isStopped ? .stopped : .other))
    }
}
