// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import HubWire
internal import Logging
internal import Synchronization

// Delivers the *sends* in a process's outbox: calls that were saved with its state, and are retried until the receiver
// has saved their effect. A send that is given up is reported to a hook and becomes a dead letter. The receiver
// remembers sends to recognize duplicates, until the sender tells it to forget them.

extension SystemStateDriver {
    /// Makes one attempt to deliver a send or a pipeline of them, and gives the outcomes to the scheduler.
    func deliver(_ sends: [SavedSend], of child: ChildID, since now: Instant, for systemState: SystemStateCell) async {
        let send = sends[0]
        let end = now.advanced(by: send.deadline ?? calls.callDeadline)
        let receiver = ProcessID(hub: send.receiver.hub, child: send.receiver.child)
        let ended = sends.compactMap {
            calls.testHooks?.keptCalls.begin($0.call.method, of: receiver, deadline: $0.deadline)
        }
        defer { for end in ended { end() } }
        var outcomes: [Delivery] = []
        let delivery = await deliveries.attempt(from: child, toDrainer: send.receiver.kind == .drainer) {
            if send.isActivity { return miss(send, of: child, systemState) }
            if sends.count > 1 {
                outcomes = await calls.sender.deliver(pipeline: sends, of: child, since: now)
                return outcomes[0]
            }
            return await withOrigin(calls.kinds.origin(.sender, named: (send.sender ?? child).rawValue)) {
                await calls.sender.deliver(send.call, to: send.receiver, start: send.start, send.once, by: end)
            }
        }
        if case .missed(_, .unknown) = delivery, Clock.elapsed() >= end { log(cutOff: send, of: child) }
        let wall = wall
        let key = ObjectIdentifier(systemState)
        systemState.change { state in
            for (send, outcome) in zip(sends, outcomes.isEmpty ? sends.map { _ in delivery } : outcomes) {
                state.scheduler.delivered(send, outcome, at: Clock.elapsed(), wall: wall)
            }
        }
        let isClosed = systemState.state.withLock { $0.isClosed }
        // A receiver that has answered is awake, so it can now be told of the earlier sends that it may forget.
        let untold = state.withLock { state -> [EndedSend] in
            switch delivery {
            case .committed, .answered, .refused: return state.untold.take(for: send.receiver)
            case .missed, .absentMethod: if !isClosed { state.missing[key] = child }
            case .threw, .failedHalfway, .unknown, .impossible: break
            }
            return []
        }
        await tellToForget(untold, of: child)
    }

    /// Logs sends that were given up, reports them to the hook, and has them kept as dead letters.
    ///
    /// - Parameter instance: `nil` if it had already ended.
    func report(_ sends: [SavedSend], of child: ChildID, in instance: Instance?, for systemState: SystemStateCell) async
    {
        let id = sends[0].id.text
        let wasTold = await awaitAnnouncedReport(of: id)
        let isHandingOver = instance?.isHandingOver == true
        guard
            systemState.change({
                $0.scheduler.tryBeginReport(of: sends, isHandingOver: isHandingOver, at: Clock.elapsed())
            })
        else { return }
        // The hook is not told about the retry of a dead letter, which it has heard of before, or about a send whose
        // answer method tells the sender.
        let hasHook = hooks.hears(.sendFailed)
        let box = box(for: child)
        for (index, send) in sends.enumerated() where send.then == nil && !wasTold {
            let sender = send.sender ?? child
            log(givenUp: send, of: child, isRateLimited: hasHook)
            guard hasHook, child != .deadLetters, !send.receiver.kind.isSystem else { continue }
            hooks.tell(.sendFailed, FailedSend(send, from: ProcessID(hub: hub, child: sender), calls.codec))
            // The queue of hook calls is bounded.
            if (index + 1).isMultiple(of: Limits.sendsUnderWay) { await hooks.settled(atMost: Limits.hookTime) }
        }
        if hasHook, !wasTold { await hooks.settled(atMost: Limits.hookTime) }
        let wall = wall
        systemState.change { $0.scheduler.reported(sends, toHook: hasHook || wasTold, keptBy: box, at: wall) }
        if !wasTold, state.withLock({ $0.announced[id] != nil }) { broadcast(.reporting(send: id, isDone: true)) }
    }

    /// The successor or the outbox drainer may run on any member.
    func announce(reports: [SendID]) {
        guard hooks.hears(.sendFailed) else { return }
        for id in reports { broadcast(.reporting(send: id.text, isDone: false)) }
    }

    private func broadcast(_ message: SystemStateMessage) {
        for node in Set(members?.map(\.name) ?? []).union([calls.name]) { send(message, to: node) }
    }

    func heard(reportOf id: String, isDone: Bool, from node: NodeName) {
        let (latch, isNew) = state.withLock { state in
            let isNew = state.announced[id] == nil && state.announced.count < Limits.deadLetters
            if isNew { state.announced[id] = (node, Latch()) }
            return (state.announced[id]?.isDone, isNew)
        }
        if isDone { latch?.open() }
        guard isNew else { return }
        LoopTimer.after(Limits.leaving) { [weak self] in self?.state.withLock { $0.announced[id] = nil } }
    }

    /// - Returns: whether the hook has returned on a predecessor's node. If that is unknown, it must fire again.
    private func awaitAnnouncedReport(of id: String) async -> Bool {
        guard let (node, isDone) = state.withLock({ $0.announced[id] }) else { return false }
        let end = Clock.elapsed().advanced(by: Limits.hookTime + Limits.pauseLimit)
        while !isDone.isOpen, Clock.elapsed() < end, members?.map(\.name).contains(node) == true {
            _ = await isDone.wait(atMost: Limits.drainPollInterval)
        }
        return isDone.isOpen
    }

    /// Returns the address of the hub's dead letter box; `nil` for a user's process once the hub has ended.
    private func box(for child: ChildID) -> SystemTarget? {
        child.isSystem || callbacks != nil ? deadLetters(for: child) : nil
    }

    private func log(cutOff send: SavedSend, of child: ChildID) {
        guard !send.receiver.kind.isSystem, cutSends.admits(at: Clock.elapsed()) else { return }
        let facts = [
            "child": (send.sender ?? child).rawValue, "receiver": send.receiver.child.rawValue,
            "method": send.call.method.rawValue, "deadline": "\(send.deadline ?? calls.callDeadline)",
            "mend": "if the method is slow, give send a longer deadline:, or move outside work into an Activity",
        ]
        logger.warning(
            "a send had no answer by its deadline, and is repeated", metadata: facts.mapValues { "\(Escaped($0))" })
    }

    func log(givenUp send: SavedSend, of child: ChildID, isRateLimited: Bool) {
        let facts = [
            "send": send.id.text, "receiver": send.receiver.child.rawValue, "method": send.call.method.rawValue,
            "why": send.failures.last,
        ]
        log(
            send.isActivity ? "an activity was given up" : "a send was given up", send.sender ?? child, facts,
            isRateLimited: isRateLimited && !send.isActivity)
    }

    /// Answers an operator's request for the sends whose receivers have been unreachable for at least `time`.
    func stuckSends(atLeast time: Duration, _ request: UInt64) -> SystemStateMessage {
        var sends = [SavedSend]()
        var times = [Duration]()
        for (key, child) in state.withLock({ $0.missing }) where sends.count < Limits.stuckSends {
            let stuck = instance(of: child)?.info.systemState?.state.withLock {
                $0.scheduler.stuckSends(at: Clock.elapsed())
            }
            if stuck?.isEmpty != false { state.withLock { $0.missing[key] = nil } }
            for var one in stuck ?? [] where one.time >= time && sends.count < Limits.stuckSends {
                one.send.call.arguments = []
                one.send.call.checkpoint = []
                one.send.start = nil
                one.send.sender = nil
                sends.append(one.send.passedOn(by: child))
                times.append(one.time)
            }
        }
        return .stuck(request: request, sends, times: times)
    }
}

// MARK: - Telling receivers to forget

extension SystemStateDriver {
    /// Tells a receiver that it may forget a send, and gives the outcome to the scheduler.
    func tellToForget(_ send: EndedSend, for systemState: SystemStateCell) async {
        let delivery = await tellToForget(send, of: systemState.child)
        let wall = wall
        systemState.change { $0.scheduler.noteForgetSent(send, delivery, at: wall) }
    }

    /// Tells a receiver that it may forget a send. A sleeping receiver is not woken, but is told after this node's next
    /// send to it.
    private func tellToForget(_ send: EndedSend, of sender: ChildID?) async -> Delivery {
        await deliveries.attempt(from: sender) { await tellIfAwake(send) }
    }

    /// Tells receivers that they may forget these sends. Stops early if the restore status changes, because a restore
    /// may bring these sends back.
    private func tellToForget(_ sends: [EndedSend], of sender: ChildID) async {
        let status = deliveries.restoreStatus
        for send in sends where deliveries.restoreStatus == status { _ = await tellToForget(send, of: sender) }
    }

    /// Sends the notice to the receiver, and to the outbox drainer that remembers its sends if it was stopped, but only
    /// where they are running. Otherwise the notice is kept for later.
    private func tellIfAwake(_ send: EndedSend) async -> Delivery {
        func tell(_ receiver: Receiver, _ method: MethodName) async -> Delivery? {
            let id = ProcessID(hub: receiver.hub, child: receiver.child)
            guard calls.table[id] != nil || calls.home?.recentRoute(of: id, calledAt: Clock.elapsed()) != nil else {
                return nil
            }
            let end = Clock.elapsed().advanced(by: calls.callDeadline)
            return await calls.sender.deliver(
                SavedCall(method, []), to: receiver, start: nil, .forget(send.id), by: end)
        }
        _ = await tell(
            Receiver(send.receiver.child.drainer, of: send.receiver.hub, kind: .drainer), OutboxHandoff.method)
        if let delivery = await tell(send.receiver, send.method) { return delivery }
        state.withLock { $0.untold.add(send) }
        return .committed
    }

    /// Tells the receivers of a process that has gone to sleep to forget its ended sends. This reads the saved state,
    /// because only that proves that no later instance will repeat a send.
    func slept(_ systemState: SystemStateCell, of child: ChildID) {
        guard systemState.state.withLock({ $0.scheduler.tellsToForget }),
            let due = systemState.state.withLock({ $0.scheduler.state.endedSends.values.map(\.due).max() })
        else { return }
        LoopTimer.after(max(Limits.sendMargin, .nanoseconds(due - wall))) { [weak self] in
            guard let self, calls.table[ProcessID(hub: hub, child: child)] == nil else { return }
            // The task ends by the deadlines of its calls.
            Task.detached {
                let saved = try? await self.savedSystemState(of: child, within: self.calls.callDeadline)
                await self.tellToForget(saved?.endedSends.values.filter { $0.due <= due } ?? [], of: child)
            }
        }
    }
}
