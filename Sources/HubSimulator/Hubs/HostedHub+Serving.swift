// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// The host's side of simulated calls, modelled on the runtime: a call enters the production `Mailbox`, runs as a turn,
// and is answered. `HostedHub+Calling.swift` has the caller's side.
//
// A parameter `number` identifies one of a child's instances on this hub. `open` has the number of each child's serving
// instance. An instance's `stream` exists if its states are copied, while a waiter's `stream` identifies one attempt of
// a call. S4 names a rule in `PROMISES.md`.

/// A call that has reached its host, and not yet its mailbox. It is held while the node is unsure of its membership.
struct HeldCall {
    let hub: HubID
    let child: ChildID
    var waiter: CallWaiter
    let mode: CallMode
    let deadline: Instant
    var urgency = Urgency.new
    var isSentAgain = false

    func priority(at now: Instant) -> CallPriority {
        CallPriority(urgency.ofAttempt(mode), since: now, until: deadline, place: isSentAgain ? .byDeadline : .last)
    }
}

enum TurnResult: Equatable {
    case returned, refused
    /// The call is a step of a transaction that has committed, so its reply waits for no save.
    case committed(StoredReply)
    /// The call is a step of a transaction, and is answered with this reply instead.
    case step(StoredReply)
}

extension ErrorEnvelope.Failure {
    fileprivate static func failed(_ outcome: Outcome) -> Self {
        .hub(HubFailure(HubError(.processStopped, "cancelled", outcome: outcome)))
    }
}

extension HostedHub {
    func enter(_ call: HeldCall) {
        if resident.isHolding { return resident.hold(call) }
        guard let number = open[call.child] else {
            return answer(call.waiter, .refusal(whereabouts(of: call.child)))
        }
        guard isOwned, !isClosed(call.child) else { return answer(call.waiter, .refusal(.partitioned)) }
        var call = call
        call.waiter.deadline = call.deadline
        if let due = instances[number]?.systemState?.writer.scheduler.dueTimers(at: wall) { admit(due, to: number) }
        let turn = resident.mintTurn()
        guard let admission = admit(turn, call, number), let epoch = instances[number]?.mailbox.epoch else { return }
        world.note(call: call.waiter.number, self, "to \(call.child) arrives at \(epoch): \(admission)")
        if hasCopies { errands.add(.answerExpires(number, call.waiter), at: call.deadline.nanoseconds) }
        switch admission {
        case .run: run(turn, call.waiter, number)
        case .waiting: break
        case .joined: world.coverage.reach(.call(.joined))
        case .answer(let stored) where !stored.bytes.isEmpty:
            return answer(step: call.waiter, with: stored, epoch, of: number)
        case .answer(let stored) where stored.isFailure: return answer(call.waiter, .failed(.notExecuted), epoch)
        case .answer: return reply(call.waiter, epoch, of: number)
        case .redirectHere:
            return answer(call.waiter, .refusal(.redirect(Route(node: name, epoch: epoch))), epoch)
        case .refuse(.stopped): return answer(call.waiter, .refusal(.notHere), epoch)
        case .refuse(let refusal): return answer(call.waiter, .refusal(refusal), epoch)
        }
        instances[number]?.waiters[turn] = call.waiter
        errands.add(.expires(number, turn, call.waiter.request), at: call.deadline.nanoseconds)
        if admission != .run, let request = call.waiter.request, carriesRows(call.waiter) {
            refuseSteps(in: number) { $0.noteRows(of: request) }
        }
        if instances[number]?.life.isPassivating == true { post(.idled, to: number) }
    }

    /// Offers a call to the mailbox, and returns its decision; `nil` if the instance is gone.
    private func admit(_ turn: TurnID, _ call: HeldCall, _ number: UInt64) -> Admission? {
        guard let request = call.waiter.request else {
            switch instances[number]?.mailbox.admitLocal(turn: turn, chain: []) {
            case .run?: return .run
            case .refuse(let refusal)?: return .refuse(refusal)
            case .wait?, nil: break
            }
            return instances[number]?.mailbox.arrive(
                turn, from: .local(expected: .none), chain: [], priority: priorityAtMailbox(of: call), at: now)
        }
        return instances[number]?.mailbox.arrive(
            turn, from: .wire(request, call.mode), chain: [], priority: priorityAtMailbox(of: call), at: now)
    }

    /// The refusal for a process that is not on this node.
    private func whereabouts(of child: ChildID) -> Refusal {
        guard let route = routes[child]?.route, route.node != name else { return .notHere }
        return .redirect(route)
    }

    // MARK: - Turns

    func begin(_ turns: [Turn], _ number: UInt64) {
        for turn in turns {
            if let waiter = instances[number]?.waiters[turn.id] { run(turn.id, waiter, number) }
            if instances[number]?.systemState.map({ $0.waitingTimers[turn.id] != nil || $0.dueTimers[turn.id] != nil })
                == true
            {
                later(.resumes { $0.fireWaitingTimer(turn.id, in: number) }, after: 0)
            }
        }
    }

    private func priorityAtMailbox(of call: HeldCall) -> CallPriority {
        var call = call
        if world.meddler?.queuesResentCallsLast == true { call.isSentAgain = false }
        return call.priority(at: now)
    }

    /// Schedules the end of a turn after a random time. The method takes effect only then.
    private func run(_ turn: TurnID, _ waiter: CallWaiter, _ number: UInt64) {
        let longest: Time = .milliseconds(
            callChance.pick([20, 20, 20, 20, 200, callChance.below(20) == 0 ? 2_000 : 20]))
        // Where response times are checked, methods are kept short, so that they do not use up the limit.
        let drawn = callChance.within(0...(world.liveness == nil ? longest : longest / 20))
        let time = world.plan.conditions.hubs.turnTime ?? drawn
        if let child = instances[number]?.id.child {
            world.calls.turnTimes[HubChild(hub: id, child: child), default: 0] += time
        }
        later(.turnEnds(number, turn, waiter), after: time + poolWait)
    }

    /// Applies a method's effect when its time is up, and finishes its turn.
    func endTurn(_ number: UInt64, _ turn: TurnID, _ caller: CallWaiter) {
        // The turn was cancelled with its instance.
        guard let instance = instances[number], instance.mailbox.runs(turn) else { return }
        // After a pause, turns resume only once the node has confirmed its membership.
        if resident.isHolding { return heldTurns.append(.turnEnds(number, turn, caller)) }
        let child = instance.id.child
        if instance.systemState == nil {
            let state = world.calls.execute(caller.number, in: number, on: self)
            instances[number]?.state = state
        } else if caller.once != nil, world.hasStops, instance.systemState?.writer.scheduler.mayInherit == true {
            return inherit(number, turn, caller)
        } else if world.transactions.steps[caller.number] != nil {
            return takePart(number, turn, caller)
        } else if !execute(caller, in: number) {
            return finish(turn, of: number, for: caller, as: .refused)
        }
        world.executedOn.append(seat)
        // The instance is stopping, or has failed and hands nothing over, so its successor may lack this call.
        let hasFailed = instance.life.body == .over && instance.life.isPaused
        if instance.checker.isStopping || (hasFailed && !instance.behaviour.handsOver) {
            world.calls.beginsAnew(child, on: self)
        }
        if instance.stream != nil, storeChance.below(8) == 0 {
            later(.runOwnTurn(number), after: storeChance.within(0...(.milliseconds(20))))
        }
        finish(turn, of: number, for: caller)
    }

    /// Ends a turn in the mailbox, answers its callers now or after the save, and starts the next turns.
    ///
    /// - Parameter caller: `nil` if no caller gets a result.
    func finish(_ turn: TurnID, of number: UInt64, for caller: CallWaiter?, as result: TurnResult = .returned) {
        let isRefused = result == .refused
        let commit = instances[number]?.systemState?.writer.scheduler.turnEnds(at: now).commit
        var stored = caller?.request.map { _ in StoredReply(bytes: [], isFailure: isRefused) }
        var isCommitted = false
        if case .step(let reply) = result { stored = reply }
        if case .committed(let reply) = result {
            stored = reply
            isCommitted = true
        }
        let needsSnapshot = caller != nil && !isCommitted && instances[number]?.stream?.expectsSnapshots == true
        guard let (ended, takes) = instances[number]?.life.endTurn(turn, reply: stored, needsSnapshot: needsSnapshot),
            let (version, epoch) = instances[number].map({ ($0.mailbox.version, $0.mailbox.epoch) })
        else { return }
        if let caller, let request = caller.request {
            instances[number]?.mailbox.settle(below: caller.oldestOpen, of: request.caller)
            later(.forgets(number, request), after: Time(Limits.windowTime))
        }
        instances[number]?.stream?.changed = version
        instances[number]?.usedAt = world.now
        if instances[number]?.stream != nil, !takes { tell(.changed(number, version)) }
        // After a transaction's commit, skip `turnEnded`: it would force the save that the entity may put off.
        if isCommitted, commit == nil { wakeScheduler(number, after: 0) } else { turnEnded(number, commit) }
        for waiter in instances[number]?.take([turn] + (ended?.answered ?? [])) ?? [] {
            if caller == nil || isRefused {
                answer(waiter, .failed(isRefused ? .notExecuted : .unknown), epoch)
            } else if case .committed(let reply) = result {
                var waiter = waiter
                waiter.reply = reply.bytes
                replyNow(waiter, epoch, of: number)
            } else if case .step(let reply) = result {
                answer(step: waiter, with: reply, epoch, of: number)
            } else {
                reply(waiter, epoch, of: number)
            }
        }
        begin(ended?.starts ?? [], number)
        if instances[number]?.life.isPaused == true { post(.changed, to: number) }
    }

    /// Runs a turn at once, if the mailbox allows it.
    @discardableResult
    func runOwnTurn(_ number: UInt64, _ body: () -> Void = {}) -> Bool {
        let turn = resident.mintTurn()
        guard !resident.isHolding, isOwned, instances[number]?.mailbox.admitOwn(turn: turn) == true else {
            return false
        }
        body()
        finish(turn, of: number, for: nil)
        return true
    }

    /// Expires an attempt. A waiting call was not executed; a running call has an unknown outcome.
    func expire(_ number: UInt64, _ turn: TurnID, _ request: RequestID?) {
        // A step of a transaction has time limits of its own.
        if transactions.turns.contains(turn) { return }
        withdraw(turn, of: request, number, .deadlinePassed)
        guard let waiter = instances[number]?.waiters.removeValue(forKey: turn) else { return }
        world.coverage.reach(.call(.overdue))
        let failure = HubFailure(HubError(.deadlineExceeded, "overdue", outcome: .unknown))
        answer(waiter, .hub(failure), instances[number]?.mailbox.epoch ?? .none)
    }

    /// Removes a call that has not begun from the mailbox, and refuses its callers.
    private func withdraw(_ turn: TurnID, of request: RequestID?, _ number: UInt64, _ reason: Refusal) {
        guard let withdrawn = instances[number]?.mailbox.withdraw(turn, of: request) else { return }
        for waiter in instances[number]?.take(withdrawn.refused) ?? [] {
            answer(waiter, .refusal(reason), instances[number]?.mailbox.epoch ?? .none)
        }
    }

    /// Handles a caller's cancellation.
    ///
    /// - Returns: whether the attempt was found.
    func cancel(_ stream: UInt64, from peer: NodeName) -> Bool {
        for number in instances.keys.sorted() {
            guard
                let found = instances[number]?.waiters.first(where: {
                    $0.value.stream == stream && $0.value.peer == peer
                })
            else { continue }
            withdraw(found.key, of: found.value.request, number, .cancelled)
            return true
        }
        return false
    }

    /// Cancellation is cooperative: some turns of an ending instance stop, and the others run to completion.
    func cancel(_ turns: [TurnID], of number: UInt64) {
        guard instances[number]?.life.phase == .ending else { return }
        for turn in turns where !transactions.turns.contains(turn) && callChance.below(2) == 0 {
            finish(turn, of: number, for: nil)
        }
    }

    // MARK: - Answers

    func replyNow(_ waiter: CallWaiter, _ epoch: Epoch, of number: UInt64) {
        if world.losesNothing, let instance = instances[number] { checkAnswer(to: waiter.number, of: instance) }
        if waiter.hasThrown { return answer(waiter, .thrown(type: "refusal"), epoch) }
        world.transactions.checkResult(of: waiter, on: self)
        if waiter.peer == name { return replied(waiter.stream, epoch, from: nil) }
        resident.send(.reply, waiter.stream, ReplyEnvelope(epoch: epoch), to: waiter.peer, over: waiter.link)
    }

    /// Checks that the state from which a call is answered includes every call that was answered before.
    func checkAnswer(to call: Int, of instance: SimulatedInstance) {
        let child = instance.id.child
        if let seen = world.idleCalls[call]?.seen, !world.lives.dominates(instance.state, seen, of: child, in: world) {
            complain(.lost, "call \(call) to \(child) reads state \(instance.state), and \(seen) had answered (S4)")
        }
        if world.mayBeStopped(child) { return world.lives.answers(call, from: instance.state, of: child, on: self) }
        world.calls.answers(call, from: instance.state, on: self)
        if speculates { checkArguments(of: instance.order) }
    }

    func answer(_ waiter: CallWaiter, _ failure: ErrorEnvelope.Failure, _ epoch: Epoch = .none) {
        let error = ErrorEnvelope(failure, epoch: epoch)
        if waiter.peer == name { return failed(waiter.stream, error, from: nil) }
        resident.send(.error, waiter.stream, error, to: waiter.peer, over: waiter.link)
    }
}
