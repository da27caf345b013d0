// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Delivery of incoming calls to gates, modelled on the runtime.

/// A call that arrived while turns are paused.
struct HeldCall {
    let hub: HubID
    let child: ChildID
    let waiter: CallWaiter
    let mode: CallMode
    let deadline: Instant
}

extension HostedHub {
    /// Handles a remote call, or a local call whose process has moved here.
    func arrive(_ call: HeldCall) {
        if resident.isHolding { return resident.hold(call) }
        guard let number = open[call.child] else {
            return answer(call.waiter, .refusal(whereabouts(of: call.child)))
        }
        let turn = resident.mintTurn()
        guard let admission = admit(turn, call, number), let epoch = instances[number]?.gate.epoch else { return }
        world.note(call: call.waiter.number, self, "to \(call.child) arrives at \(epoch): \(admission)")
        if durability != nil { errands.add(.answerExpires(number, call.waiter), at: call.deadline.nanoseconds) }
        switch admission {
        case .run: run(turn, call.waiter, number)
        case .waiting: break
        case .joined: world.marks.reach(.call(.joined))
        case .answer: return reply(call.waiter, epoch, of: number)
        case .redirectHere:
            return answer(call.waiter, .refusal(.redirect(Route(node: name, epoch: epoch))), epoch)
        case .refuse(.stopped): return answer(call.waiter, .refusal(.notHere), epoch)
        case .refuse(let refusal): return answer(call.waiter, .refusal(refusal), epoch)
        }
        instances[number]?.waiters[turn] = call.waiter
        errands.add(.expires(number, turn, call.waiter.request), at: call.deadline.nanoseconds)
    }

    private func admit(_ turn: TurnID, _ call: HeldCall, _ number: UInt64) -> Admission? {
        guard let request = call.waiter.request else {
            switch instances[number]?.gate.admitLocal(turn: turn, chain: []) {
            case .run?: return .run
            case .refuse(let refusal)?: return .refuse(refusal)
            case .wait?, nil: break
            }
            return instances[number]?.gate.arrive(
                turn, from: .local(hint: .none), chain: [], deadline: call.deadline, at: now)
        }
        return instances[number]?.gate.arrive(
            turn, from: .wire(request, call.mode), chain: [], deadline: call.deadline, at: now)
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
        }
    }

    private func run(_ turn: TurnID, _ waiter: CallWaiter, _ number: UInt64) {
        let longest: Time = .milliseconds(
            callChance.pick([20, 20, 20, 20, 200, callChance.below(20) == 0 ? 2_000 : 20]))
        let time = callChance.within(0...longest)
        if let child = instances[number]?.id.child {
            world.calls.turnTimes[HubChild(hub: id, child: child), default: 0] += time
        }
        later(.turnEnds(number, turn, waiter), after: time)
    }

    func endTurn(_ number: UInt64, _ turn: TurnID, _ caller: CallWaiter) {
        // The turn was cancelled with its instance.
        guard let instance = instances[number], instance.gate.runs(turn) else { return }
        // After a pause, turns resume only once the node has confirmed its membership.
        if resident.isHolding { return heldTurns.append(.turnEnds(number, turn, caller)) }
        let child = instance.id.child
        if instance.record == nil {
            instances[number]?.state = world.calls.execute(caller.number, on: instance.state, of: child, on: self)
        } else {
            execute(caller, in: number)
        }
        let commit = instances[number]?.record?.writer.agenda.turnEnds(at: now).commit
        world.executedOn.append(seat)
        // The instance is ending, so its successor will not see this call.
        if instance.phase == .ending { world.calls.beginsAnew(child, on: self) }
        let stored = caller.request.map { _ in StoredReply(bytes: [], isFailure: false) }
        let ended = instances[number]?.gate.finish(turn, reply: stored)
        if let request = caller.request {
            instances[number]?.gate.settle(below: caller.oldestOpen, of: request.caller)
            later(.forgets(number, request), after: Time(Limits.windowTime))
        }
        if instance.flow != nil, storeChance.below(8) == 0 {
            later(.looks(number), after: storeChance.within(0...(.milliseconds(20))))
        }
        let answered = instances[number]?.take([turn] + (ended?.answered ?? [])) ?? []
        instances[number]?.flow?.changed = instance.gate.version + 1
        if instance.flow != nil { tell(.changed(number, instance.gate.version + 1)) }
        turnEnded(number, commit)
        for waiter in answered { reply(waiter, instance.gate.epoch, of: number) }
        begin(ended?.starts ?? [], number)
        if ended?.isSealed ?? false { turnsEnded(number) }
        if instance.flow?.isTaking ?? false { takeCopy(number) }
    }

    /// Runs a turn at once, if the gate allows it.
    @discardableResult
    func looks(_ number: UInt64, _ body: () -> Void = {}) -> Bool {
        guard let gate = instances[number]?.gate, gate.isOpen, gate.runningCount == 0, !resident.isHolding else {
            return false
        }
        let turn = resident.mintTurn()
        _ = instances[number]?.gate.admitLocal(turn: turn, chain: [])
        body()
        let commit = instances[number]?.record?.writer.agenda.turnEnds(at: now).commit
        _ = instances[number]?.gate.finish(turn)
        instances[number]?.flow?.changed = gate.version + 1
        tell(.changed(number, gate.version + 1))
        turnEnded(number, commit)
        return true
    }

    /// Expires an attempt. A waiting call was not executed; a running call has an unknown outcome.
    func expire(_ number: UInt64, _ turn: TurnID, _ request: RequestID?) {
        withdraw(turn, of: request, number, .deadlinePassed)
        guard let waiter = instances[number]?.waiters.removeValue(forKey: turn) else { return }
        world.marks.reach(.call(.overdue))
        let failure = HubFailure(HubError(.deadlineExceeded, "overdue", outcome: .unknown))
        answer(waiter, .hub(failure), instances[number]?.gate.epoch ?? .none)
    }

    private func withdraw(_ turn: TurnID, of request: RequestID?, _ number: UInt64, _ reason: Refusal) {
        guard let withdrawn = instances[number]?.gate.withdraw(turn, of: request) else { return }
        for waiter in instances[number]?.take(withdrawn.refused) ?? [] {
            answer(waiter, .refusal(reason), instances[number]?.gate.epoch ?? .none)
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

    /// Closes an instance to calls and refuses the waiting ones.
    ///
    /// - Parameter isFirm: whether the turns that run are cancelled.
    func close(_ number: UInt64, _ refusal: Refusal, isFirm: Bool) {
        guard let instance = instances[number], let stop = instances[number]?.gate.stop() else { return }
        let (child, epoch) = (instance.id.child, instance.gate.epoch)
        if case .redirect(let route) = refusal {
            routes.close(child, epoch, successor: route)
        } else {
            routes.close(child, epoch, successor: nil)
        }
        for waiter in instances[number]?.take(stop.refused) ?? [] { answer(waiter, .refusal(refusal), epoch) }
        if isFirm {
            // Cancellation is cooperative, so some turns run to completion.
            for turn in stop.cancelled where callChance.below(2) == 0 {
                _ = instances[number]?.gate.finish(turn)
                let failure = HubFailure(HubError(.processStopped, "cancelled", outcome: .unknown))
                for waiter in instances[number]?.take([turn]) ?? [] { answer(waiter, .hub(failure), epoch) }
            }
        }
        routeChanged(of: child)
    }

    // MARK: - Answers

    func replyNow(_ waiter: CallWaiter, _ epoch: Epoch, of number: UInt64) {
        if world.losesNothing, let state = instances[number]?.state {
            world.calls.answers(waiter.number, from: state, on: self)
        }
        if waiter.peer == name { return replied(waiter.stream, epoch, from: nil) }
        resident.send(.reply, waiter.stream, ReplyEnvelope(epoch: epoch), to: waiter.peer, over: waiter.link)
    }

    func answer(_ waiter: CallWaiter, _ failure: ErrorEnvelope.Failure, _ epoch: Epoch = .none) {
        let error = ErrorEnvelope(failure, epoch: epoch)
        if waiter.peer == name { return failed(waiter.stream, error, from: nil) }
        resident.send(.error, waiter.stream, error, to: waiter.peer, over: waiter.link)
    }
}
