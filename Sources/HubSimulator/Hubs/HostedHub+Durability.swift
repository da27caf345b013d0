// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Drives the production `DurabilityMachine`, which decides which state an instance starts from, where its snapshots are
// copied, and when a reply is safe. Its effects are performed here on simulated instances and stores.
//
// `number` identifies one of a child's instances on this hub. An instance's *snapshot stream* is the series of its
// states that go to the copies. `tell` queues an event for the `DurabilityMachine`. `post` gives one to the
// `HubMachine` or, with `to:`, to an instance. `isOwned` is false while the node lacks a lease that it needs.

/// An instance's side of saving: when its state last changed, and the replies that wait for a save.
struct SimulatedSnapshotStream {
    /// How many turns had finished when the state last changed.
    var changed: UInt64 = 0
    /// The replies that wait for the machine.
    var answers: [(ticket: Ticket, waiter: CallWaiter, epoch: Epoch)] = []
    var expectsSnapshots = false
    var idleness: Idleness?
}

/// The purpose of a pending request to the `DurabilityMachine`, which says how to go on with the answer.
enum DurabilityQuestion {
    /// The state for an instance. The `WorkID` is `nil` if the instance has not been made yet.
    case recovery(UInt64, WorkID?)
    case label(UInt64, WorkID)
    case copies(WorkID)
    case lookup(ChildID)
    case evacuation
    case commit(UInt64, Scheduler.Commit)
    case dueLookup(TimerIndexEntry, stored: FoundCopy)
    case events(ChildID, request: UInt64)
    case savedSystemState((HostedHub, Recovery) -> Void)
    /// A save that is awaited only to tell the ``StopChecker`` of it.
    case save(CallChecker.State, of: ChildID)
}

extension Machine {
    /// Handles an event and reads the next tick in one access, because reading a machine that is stored as an optional
    /// would copy it.
    ///
    /// - Returns: the next tick.
    mutating func step(_ event: Event, at now: Instant, into effects: inout [Effect]) -> Instant? {
        handle(event, at: now, into: &effects)
        return nextTick
    }
}

extension HostedHub {
    func makeDurability() {
        // The simulation has one thread, and the hub outlives its machines.
        nonisolated(unsafe) unowned(unsafe) let hub = self
        wakes = WakeMachine { hub.rows[$0] != nil }
        guard hasCopies else { return }
        durability = DurabilityMachine(node: name, seed: storeChance.next(), settings: copying) { child in
            guard case .desired(let kind, _, _, _)? = hub.rows[child] else { return nil }
            return ChildRegistration(kind: kind, route: hub.routes[child]?.route)
        }
        if world.plan.conditions.hubs.hasSystemState, world.plan.conditions.hubs.idle != nil {
            later(.resumes { $0.pollIndex() }, after: 0)
            later(.resumes { $0.sweepIndex() }, after: 0)
        }
        if hasUpkeep { later(.resumes { $0.beginUpkeep() }, after: 0) }
        if world.plan.conditions.losesHints != nil { later(.resumes { $0.followList() }, after: 0) }
    }

    func tell(_ event: DurabilityEvent) { if hasCopies { durabilityInbox.append(event) } }

    /// Queues a request for the machine under a new ticket, and remembers what to do with the answer.
    func ask(_ question: DurabilityQuestion, _ event: (Ticket) -> DurabilityEvent) {
        let ticket = resident.mint()
        questions[ticket] = question
        tell(event(ticket))
    }

    /// Handles the machine's queued events and its timer.
    ///
    /// - Returns: whether there was anything to do.
    func driveDurability() -> Bool {
        var events = [DurabilityEvent]()
        var hasTicked = false
        swap(&events, &durabilityInbox)
        Batch.run(events) { slice in
            var effects: [DurabilityEffect] = []
            slice.forEach { event, _ in handle(event, into: &effects) }
            return effects
        } perform: {
            $0.forEach(perform)
        } passTime: {
            guard let due = durabilityTick, due <= now else { return }
            var effects: [DurabilityEffect] = []
            handle(.timePassed, into: &effects)
            effects.forEach(perform)
            hasTicked = true
        }
        return hasTicked || !events.isEmpty
    }

    private func handle(_ event: DurabilityEvent, into effects: inout [DurabilityEffect]) {
        world.note(event, self)
        durabilityTick = durability?.step(world.meddler?.change(event) ?? event, at: now, into: &effects)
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
        case .snapshot(let number): post(.snapshotAsked(reader: nil), to: number)
        case .judged: break
        case .expectSnapshots(let number, let expects): instances[number]?.stream?.expectsSnapshots = expects
        case .describe(let children): describe(children)
        case .startStandbys(let orders): for order in orders { startStandby(order) }
        case .giveStandby(let standby, let state): give(state, to: standby)
        case .endStandby(let standby, _): standbys[standby] = nil
        case .promoted(let ticket, let standby): promoted(standby, for: ticket)
        case .release(let number, let tickets, let loss): for ticket in tickets { release(ticket, of: number, loss) }
        case .merge(let number, let child, let mine, let theirs):
            var merged: HandedState?
            if world.plan.conditions.hubs.merges {
                let state = world.calls.merge(
                    theirs.map(CallChecker.state(of:)), into: CallChecker.state(of: mine), at: world.now)
                let fork = SystemState.Fork(of: Receiver(child.id, of: id, kind: child.kind), at: wall)
                merged = try? FramedStateWriter.merge(
                    [mine] + theirs, as: (1, CallChecker.bytes(of: state)), after: fork, with: mine.mailbox)
            }
            later(.durability(.merged(number, merged)), after: storeChance.within(0...(.milliseconds(2))))
        case .fenced(let instance, let isEmpty): post(.instanceFenced(instance, isEmpty: isEmpty))
        case .outranked(let instance, let epoch):
            world.cutShort.insert(instance.epoch)
            post(.instanceOutranked(instance, by: epoch))
        case .outdated(let instance, let isErased): post(.instanceOutdated(instance, isErased: isErased))
        case .wake(let child): if rows[child] == nil { askToWake(child, mayStart: false, calledAt: now) }
        case .recovered(let ticket, let recovery): recovered(questions.removeValue(forKey: ticket), recovery)
        case .labelled(let ticket, let state):
            if case .label(let number, let work)? = questions.removeValue(forKey: ticket) {
                post(.stateLabelled(work, state), to: number)
            }
        case .finished(let ticket, _):
            if case .evacuation? = questions.removeValue(forKey: ticket) { hasDrained = true }
        case .tell(.setAside(let entry)) where world.plan.profile == .overlaps || world.isRecommended:
            complain(.fork, "a state of \(entry.child) is set aside")
        case .tell(.storeDoubted): post(.saving(.doubted))
        case .tell(.storeWentBack): post(.fitness(.storeWentBack))
        case .tell: break
        }
    }

    private func send(_ message: CopyMessage, to peer: NodeName) { send(inOrder: .copy(message), to: peer) }

    func send(inOrder message: HubMessage, to peer: NodeName) {
        guard peer != name else { return complain(.contract, "a copy message to itself") }
        guard let bytes = encode(message) else { return }
        world.trace.add(bytes)
        resident.frames.append(.send(bytes, to: peer))
    }

    /// Forwards an event of the `HubMachine` to the other machines that need it, before the `HubMachine` handles it.
    func showDurability(_ event: HubEvent) {
        switch event {
        case .viewChanged(let view):
            tell(.viewChanged(view))
            changeLists { [now] in $0.see(view.members.map(\.name), at: now) }
            wakeInbox.append(.membersChanged(view.members.incarnations))
        case .linkUp(let peer, _):
            tell(.linkUp(peer))
            changeLists { $0.linked(peer) }
            for child in feeds.keys.sorted() { change(feedOf: child) { [now] in $0.linked(peer, at: now) } }
        case .received(.systemState(let message), let peer, _): received(message, from: peer)
        case .received(.copy(let message), let peer, _): tell(.received(message, from: peer))
        case .clusterSizeReset: tell(.missingGivenUp)
        default: break
        }
    }

    /// Tells the `DurabilityMachine` of changed registry rows. Call this before `rows` is updated, since a stopped
    /// child's kind is read from the old row.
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

    /// Handles the result of a search for a saved state, according to why it was asked for. For a starting instance,
    /// either fails the start or goes on to initialize it.
    private func recovered(_ question: DurabilityQuestion?, _ recovery: Recovery) {
        if case .lookup(let child)? = question { return lookedUp(child, recovery) }
        if case .savedSystemState(let step)? = question { return step(self, recovery) }
        if case .dueLookup(let timerEntry, let stored)? = question { return lookedUp(timerEntry, stored, recovery) }
        if case .events(let child, let request)? = question { return foundEvents(of: child, request, recovery) }
        guard case .recovery(let number, let work)? = question, let id = instances[number]?.id else { return }
        if let work { return post(.recovered(work, recovery), to: number) }
        guard checkSpeculation(of: number, recovery) else { return }
        if let (why, epoch) = instances[number]?.start.take(recovery) {
            if let epoch { report(.outdated(id, by: epoch)) }
            return post(.startFailed(StartFault(.startFailed, why)), to: number)
        }
        if let order = instances[number]?.order { instances[number]?.start.lookForStop(order) }
        if let start = instances[number]?.start, start.isStopped {
            instances[number]?.take(start.state)
            return post(.made(start), to: number)
        }
        if instances[number]?.order.speculation == .exact {
            world.coverage.reach(.systemState(.rightSpeculation))
            report(.confirmed(id))
        }
        promoteStandby(for: number)
        followEarlierHistory(number) { $0.initialize(number) }
    }
}

// MARK: - Children that run here

extension HostedHub {
    func beginSnapshotStream(_ number: UInt64, from start: StartingState) {
        for reply in start.state?.mailbox.replies ?? [] {
            later(.forgets(number, reply.request), after: Time(Limits.windowTime))
        }
        guard hasCopies, let instance = instances[number], instance.behaviour.handsOver else { return }
        var stream = SimulatedSnapshotStream()
        stream.idleness = instance.order.child.idle.map { Idleness($0, turns: instance.mailbox.version, at: now) }
        if let next = stream.idleness?.next { errands.add(.idles(number), at: next.nanoseconds) }
        let activating = start.activating(instance.order.child)
        let begun = BegunInstance(number, activating, turns: instance.mailbox.version, fenced: start.fenced)
        let isSynchronous = durability?.settings.kinds[activating.child.kind]?.isSynchronous == true
        stream.expectsSnapshots = begun.expectsSnapshots(isSynchronous: isSynchronous)
        instances[number]?.stream = stream
        tell(.began(begun))
    }

    /// Returns the time until the last deadline among the replies that wait for a save.
    func callersWait(of number: UInt64) -> Duration {
        instances[number]?.stream?.answers.map { now.duration(to: $0.waiter.deadline) }.max() ?? .zero
    }

    func reply(_ waiter: CallWaiter, _ epoch: Epoch, of number: UInt64) {
        guard let changed = instances[number]?.stream?.changed, world.meddler?.answersBeforeCopies != true else {
            return replyNow(waiter, epoch, of: number)
        }
        let ticket = resident.mint()
        instances[number]?.stream?.answers.append((ticket, waiter, epoch))
        tell(.replyWaits(number, ticket, changed: changed))
    }

    /// Continues whatever waited for a save under this ticket. `loss` is `nil` if the save succeeded.
    private func release(_ ticket: Ticket, of number: UInt64, _ loss: CopyLoss?) {
        switch questions.removeValue(forKey: ticket) {
        case .copies(let work)?:
            return post(.stateCopied(work, loss == nil, callersWait: callersWait(of: number)), to: number)
        case .save(let state, let child)?:
            if loss == nil { world.stops.save(state, of: child, on: self) }
        case .commit(_, let commit)?: return committed(commit, of: number, isCopied: loss == nil && isOwned)
        default: break
        }
        let index = instances[number]?.stream?.answers.firstIndex { $0.ticket == ticket }
        guard let index, let held = instances[number]?.stream?.answers.remove(at: index) else { return }
        if loss == nil, isOwned { return replyNow(held.waiter, held.epoch, of: number) }
        answer(held.waiter, .hub(HubFailure(HubError(.notStored, "not copied", outcome: .unknown))), held.epoch)
    }

    /// Expires a call whose answer may be waiting for replicas.
    func answerExpires(_ number: UInt64, _ waiter: CallWaiter) {
        let index = instances[number]?.stream?.answers.firstIndex { $0.waiter == waiter }
        guard let index, let late = instances[number]?.stream?.answers.remove(at: index) else { return }
        answer(waiter, .hub(HubFailure(HubError(.deadlineExceeded, "not copied", outcome: .unknown))), late.epoch)
    }

    func endSnapshotStream(_ number: UInt64, _ remains: InstanceEnd.Remains) {
        guard let stream = instances[number]?.stream else { return }
        for held in stream.answers { release(held.ticket, of: number, remains.releasesReplies ? nil : .ended) }
        tell(.ended(number, remains.state))
    }
}
