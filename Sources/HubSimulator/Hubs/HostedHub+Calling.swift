// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// The caller's side of simulated calls: routing, sending, retries and deadlines. The production `OutgoingCall` decides
// each step, and this file drives it as the runtime does. `HostedHub+Serving.swift` has the host's side.
//
// Three numbers identify things here: a `key` names a call in `calls`, a `stream` names one attempt of it in
// `sendings`, and a call's `number` names it for the checkers. `open` has the instances that take calls here, and
// `rows` the registry as this node sees it. The node is *informed* once that reflects the members' registries. L4 names
// a rule in `PROMISES.md`.

struct OngoingCall {
    let child: ChildID
    /// The index in the `CallChecker`.
    let number: Int
    let deadline: Instant
    let hasFullDeadline: Bool
    /// The total length of the child's turns when the call began.
    var earlierTurns: Time = 0
    /// `nil` while the call has only waited in a local mailbox.
    var machine: OutgoingCall?
    var opened: UInt64?
    /// The sequence of the oldest open request to this process. The host may forget its cached replies below that.
    var oldestOpen: UInt64 = 0
    /// Why the call is made; `nil` for a user's call without an idempotency key.
    var purpose: OncePurpose?
    var mayStart = false
    var missedAt: Instant?
    /// When a user made it; `nil` for a call of the library, or on a node that was not ready for users.
    var madeAt: Time?
    /// Whether the child had answered a call by then, and is never stopped.
    var doesExist = false
    /// Whether the members have said that it does not exist.
    var isReceiverUnknown = false
    /// Set when it is routed.
    var priority: CallPriority?
    /// Whether the method threw, and the error's code. Both matter only for a step of a transaction.
    var hasThrown = false
    var code = HubError.Code.connectionLost
}

struct CallSending {
    let key: UInt64
    var number: UInt32 = 0
    /// `nil` for a local attempt.
    var peer: NodeName?
    var link: UInt64 = 0
    var expected = Epoch.none
}

extension HostedHub {
    /// Makes this node's next user calls, of the sort that the scenario's profile tests, and schedules the following
    /// ones.
    func makeCalls() {
        guard !world.isClosing, !world.isScripted, !isLeaving else { return nextCalls = nil }
        let overdue = nextCalls?.duration(to: now) ?? .zero
        nextCalls = now.advanced(by: .nanoseconds(callChance.within(.milliseconds(20)...(.milliseconds(1_000)))))
        if world.isRecommended { return callEntities(overdue: overdue) }
        guard isInformed, calls.count < 64 else { return }
        for _ in 0..<world.plan.conditions.callers {
            guard let child = world.someChild(of: id, &callChance) else { continue }
            if world.plan.conditions.hubs.hasSystemState { subscribe(to: child) }
            if world.hasStops {
                callWithKey(child)
            } else if speculates, world.plan.conditions.hubs.hasSystemState, callChance.below(4) == 0 {
                call(child, world.calls.begin(child, of: self), for: .key(attempts: 3), mayStart: true)
            } else if speculates {
                call(child, mayStart: callChance.below(30) > 0 || !world.calls.hasAnswered(child, of: self))
            } else if world.plan.profile == .overlaps, rows[child] == nil {
                call(child, mayStart: true)
            } else if world.plan.conditions.hubs.idle != nil, rows[child] == nil {
                lookUp(child)
            } else if world.plan.conditions.hubs.hasSystemState, callChance.below(3) == 0 {
                call(child, world.calls.begin(child, of: self), for: .key(attempts: 3))
            } else {
                call(child)
            }
        }
    }

    /// Makes one attempt of a call that may be repeated, also from another node. All attempts share the call's number.
    func call(_ child: ChildID, _ number: Int, for purpose: OncePurpose, mayStart: Bool = false) {
        let key = resident.mint()
        let deadline = now.advanced(by: Limits.callDeadline)
        calls[key] = OngoingCall(
            child: child, number: number, deadline: deadline, hasFullDeadline: false, purpose: purpose,
            mayStart: mayStart)
        if case .key = purpose, isReady { calls[key]?.madeAt = world.now }
        later(.wakes(key), after: Time(Limits.callDeadline))
        goOut(key)
    }

    private func call(_ child: ChildID, mayStart: Bool = false) {
        let time = Duration.milliseconds(callChance.pick([200, 1_000, 5_000, 5_000]))
        call(child, world.calls.begin(child, of: self), within: time, mayStart: mayStart)
    }

    func call(_ child: ChildID, _ number: Int, within time: Duration, mayStart: Bool) {
        let key = resident.mint()
        let deadline = now.advanced(by: time)
        calls[key] = OngoingCall(
            child: child, number: number, deadline: deadline, hasFullDeadline: time >= Limits.callDeadline,
            earlierTurns: turnTime(of: child), mayStart: mayStart, madeAt: isReady ? world.now : nil)
        later(.wakes(key), after: Time(now.duration(to: deadline)))
        if calls[key].map(isPaused) == true { return end(key, .failed(.notExecuted)) }
        guard open[child] != nil else { return goOut(key) }
        let stream = resident.mint()
        sendings[stream] = CallSending(key: key)
        guard let call = calls[key] else { return }
        let waiter = CallWaiter(number: call.number, stream: stream, peer: name, link: 0)
        arrive(HeldCall(hub: id, child: child, waiter: waiter, mode: .first(expected: .none), deadline: deadline))
    }

    /// Routes a call whose process is not on this node.
    func goOut(_ key: UInt64) {
        guard let call = calls[key] else { return }
        calls[key]?.doesExist =
            world.losesNothing && !world.isNew(call.child) && world.calls.hasAnswered(call.child, of: self)
        let request = RequestID(caller: node.incarnation, sequence: resident.mint())
        let process = UInt(truncatingIfNeeded: SlotTable.hash(call.child.rawValue))
        calls[key]?.oldestOpen = openRequests.open(request.sequence, to: process)
        calls[key]?.opened = request.sequence
        let urgency = call.purpose.map { $0.once(call.number)?.urgency ?? .begun } ?? .new
        calls[key]?.priority = CallPriority(urgency, since: now, until: call.deadline)
        let seen = routes[call.child]?.route?.epoch ?? .none
        var isIdempotent = call.purpose != nil
        var machine: OutgoingCall?
        if case .step(let once, let priority, let participant, _) = call.purpose {
            calls[key]?.priority = priority
            isIdempotent = once != nil
            machine = participant?.outgoingCall(request, seen: seen)
        }
        calls[key]?.machine =
            machine ?? OutgoingCall(request: request, deadline: call.deadline, isIdempotent: isIdempotent, seen: seen)
        tell(key) { $0.begin(routing(of: key, $0), at: now) }
    }

    /// Returns where a call should go now. If no route is known, also asks to wake the process.
    private func routing(of key: UInt64, _ outgoing: OutgoingCall) -> Routing {
        guard let call = calls[key], feeds[call.child]?.subscription.awaitsStore != true else { return .noHost }
        if let known = routes[call.child] {
            return known == .noHost && isRefusedByDowntime(call) ? .unknownProcess : known
        }
        let missed = MissedCall(
            outgoing, to: call.child, once: call.purpose?.once(call.number), isCast: false,
            calledAt: call.missedAt ?? now)
        calls[key]?.missedAt = missed.calledAt
        if let known = wakes?.routing(for: missed, routingFacts) { return known }
        if recentRoute(of: call.child) != nil { world.coverage.reach(.systemState(.staleRoute)) }
        let mayStart = call.mayStart && missed.mayCreate
        switch askToWake(call.child, mayStart: mayStart, calledAt: missed.calledAt, priority: call.priority) {
        case .wakes, .waits: return .noHost
        case .unknown:
            if call.doesExist { complain(.lookup, "\(call.child) has answered, and is said not to exist") }
            calls[key]?.isReceiverUnknown = true
        case .unsure, .failed, .invalidID, .restoring, .hubEnded, .shortOfMemory: break
        }
        return .unknownProcess
    }

    private func reroute(_ key: UInt64) -> CallAction {
        ask(key) { $0.needsRoute ? $0.routeChanged(routing(of: key, $0), at: now) : .none }
    }

    /// Applies an event to a call's state machine, and performs the resulting action.
    private func tell(_ key: UInt64, _ body: (inout OutgoingCall) -> CallAction) {
        perform(ask(key, body), of: key)
    }

    /// Applies an event to a call's state machine, and returns the resulting action without performing it.
    private func ask(_ key: UInt64, _ body: (inout OutgoingCall) -> CallAction) -> CallAction {
        guard var machine = calls[key]?.machine else { return .none }
        let action = body(&machine)
        calls[key]?.machine = machine
        return action
    }

    private func perform(_ first: CallAction, of key: UInt64) {
        var action = first
        while calls[key] != nil {
            switch action {
            case .none: return
            case .repeatRequest:
                let request = RequestID(caller: node.incarnation, sequence: resident.mint())
                action = ask(key) { $0.repeated(as: request, at: now) }
            case .send(let node, let mode, let sending): action = transmit(key, to: node, mode, sending)
            case .waitForRoute:
                rearm(key)
                action = reroute(key)
            case .waitForLink(let node):
                rearm(key)
                action = reroute(key)
                guard action == .none, node == name || resident.connection(to: node) != nil else { continue }
                action = ask(key) { $0.linkUp(node, at: now) }
            case .deliver: return end(key, .answered)
            case .deliverFailure(let outcome): return end(key, .failed(outcome))
            case .fail(let code, let outcome, let cancelled):
                calls[key]?.code = code
                if let cancelled { sendCancel(key, to: cancelled) }
                return end(key, .failed(outcome))
            }
        }
    }

    /// Sets a timer if the call needs one before its deadline.
    private func rearm(_ key: UInt64) {
        guard let call = calls[key], let wake = call.machine?.wakeAt, wake < call.deadline else { return }
        later(.wakes(key), after: Time(now.duration(to: wake)))
    }

    /// Handles a call's timer, for a retry or for its deadline.
    func wake(_ key: UInt64) {
        guard calls[key]?.machine != nil else {
            // A call that reached a local mailbox expires there.
            if let stream = sendings.first(where: { $0.value.key == key })?.key { resident.stopHolding(stream) }
            return
        }
        tell(key) { $0.timePassed(at: now) }
        guard let wake = calls[key]?.machine?.wakeAt else { return }
        later(.wakes(key), after: max(1_000, Time(now.duration(to: wake))))
    }

    private func end(_ key: UInt64, _ end: CallChecker.End) {
        guard let call = calls.removeValue(forKey: key) else { return }
        if let sequence = call.opened { openRequests.close(sequence) }
        for (stream, sending) in sendings where sending.key == key { sendings[stream] = nil }
        switch end {
        case .answered: world.coverage.reach(.call(.answered))
        case .failed(.notExecuted): world.coverage.reach(.call(.notExecuted))
        case .failed(.unknown): world.coverage.reach(.call(.unknown))
        default: break
        }
        if isLate(call) { complain(.endless, "call \(call.number) to \(call.child) ended a second late (L4)") }
        checkLiveness(of: call, end)
        if let purpose = call.purpose { return ended(call, purpose, end) }
        if end != .answered, isOwedAnAnswer(call), end != .failed(.unknown) || !isRolledBack(call.child) {
            let failure = now < call.deadline ? "fails" : "passes its deadline"
            complain(.unserved, "call \(call.number) to \(call.child) \(failure), and processes only moved")
        }
        world.calls.end(call.number, end, on: self)
    }

    /// Whether the call must succeed: it had the default deadline, and only moves could delay it.
    private func isOwedAnAnswer(_ call: OngoingCall) -> Bool {
        guard world.liveness == nil, world.isSmooth, !isLeaving, call.hasFullDeadline else { return false }
        let isOverloaded = turnTime(of: call.child) - call.earlierTurns > Time(Limits.callDeadline) * 4 / 5
        // A node starts nothing before it has found a quorum, and nothing registered once it has drained for good.
        let isJoining = isPartitioned && (servesSince ?? world.now) > world.now - .seconds(3)
        if speculates { return !isOverloaded && !isDraining && !isJoining }
        guard world.calls.knows(call.child, of: self), case .desired(let kind, _, _, _)? = rows[call.child] else {
            return false
        }
        // A rare kind may have no eligible host, and a tired one may be in its backoff.
        return Behaviour(kind) != .rare && Behaviour(kind) != .tired && !isOverloaded
    }

    /// Whether a start of the child was taken back. That stops its instance from outside, also in the middle of a call.
    private func isRolledBack(_ child: ChildID) -> Bool {
        world.hubs(of: id).contains { hub in
            let reason = hub.inspect { machine in machine.registry.peek(child).flatMap(machine.registry.stopReason) }
            return if case .takenBack? = reason { true } else { false }
        }
    }

    private func turnTime(of child: ChildID) -> Time { world.calls.turnTimes[HubChild(hub: id, child: child)] ?? 0 }

    /// Whether a call is long overdue although its process was not paused.
    private func isLate(_ call: OngoingCall) -> Bool {
        var end = call.deadline
        if case .step(_, _, _?, _) = call.purpose { end = end.advanced(by: Limits.transactionTimeout) }
        return end.advanced(by: .seconds(1)) < now && resident.runsSince < end
    }

    /// At the end of a run, reports calls that never completed.
    func checkCalls() {
        for key in calls.keys.sorted() {
            guard let call = calls[key], isLate(call) else { continue }
            return complain(.endless, "call \(call.number) to \(call.child) waits beyond its deadline (L4)")
        }
    }
}

// MARK: - Attempts

extension HostedHub {
    /// Sends attempt `number` of a call, or delivers it directly if `node` is this one. Returns the next action.
    private func transmit(_ key: UInt64, to node: NodeName, _ mode: CallMode, _ number: UInt32) -> CallAction {
        guard let call = calls[key], let request = call.machine?.request else { return .none }
        if case .again = mode { world.coverage.reach(.call(.sentAgain)) }
        world.note(call: call.number, self, "to \(call.child), \(request), goes to \(node): \(mode)")
        let stream = resident.mint()
        for (old, sending) in sendings where sending.key == key { sendings[old] = nil }
        let urgency = call.priority?.urgency(at: now) ?? .begun
        let isQueuedByDeadline = number > 1 || call.priority?.place == .byDeadline
        var sending = CallSending(key: key, number: number, expected: mode.expected)
        if node == name {
            if open[call.child] == nil { return ask(key) { $0.refused(.notHere, sending: number, at: now) } }
            sendings[stream] = sending
            let waiter = CallWaiter(
                number: call.number, request: request, stream: stream, peer: name, link: 0, oldestOpen: call.oldestOpen,
                once: call.purpose?.once(call.number))
            arrive(
                HeldCall(
                    hub: id, child: call.child, waiter: waiter, mode: mode, deadline: call.deadline, urgency: urgency,
                    isSentAgain: isQueuedByDeadline))
            return .none
        }
        guard let link = resident.connection(to: node) else { return ask(key) { $0.notSent(.noLink, sending: number) } }
        sending.peer = node
        sending.link = link
        sendings[stream] = sending
        var envelope = CallEnvelope(to: call.child, of: id, method: 0, request: request, mode: mode)
        envelope.remainingNanoseconds = now.duration(to: call.deadline).wholeNanoseconds
        envelope.oldestOpen = call.oldestOpen
        envelope.urgency = urgency
        envelope.isSentAgain = isQueuedByDeadline
        envelope.once = call.purpose?.once(call.number)
        var payload = ByteWriter(capacity: 8)
        payload.u64(UInt64(call.number))
        resident.send(.call, stream, envelope, payload.bytes, to: node, over: link)
        return .none
    }

    private func sendCancel(_ key: UInt64, to node: NodeName) {
        guard let request = calls[key]?.machine?.request else { return }
        for stream in sendings.keys.sorted() {
            guard let sending = sendings[stream], sending.key == key else { continue }
            if sending.peer == nil {
                _ = cancel(stream, from: name)
            } else {
                resident.send(.cancel, stream, CancelEnvelope(request), to: node, over: sending.link)
            }
        }
    }

    func replied(_ stream: UInt64, _ epoch: Epoch, from peer: NodeName?) {
        guard let sending = take(stream, from: peer) else { return }
        if calls[sending.key]?.machine == nil { return end(sending.key, .answered) }
        let child = calls[sending.key]?.child
        tell(sending.key) { $0.replied(epoch, sending: sending.number, at: now) }
        learn(child, epoch, from: peer, sending)
    }

    func failed(_ stream: UInt64, _ error: ErrorEnvelope, from peer: NodeName?) {
        guard let sending = take(stream, from: peer), let call = calls[sending.key] else { return }
        switch error.failure {
        case .refusal(let refusal):
            var isRedirect = false
            if case .redirect(let route) = refusal {
                isRedirect = true
                raise(call.child, to: route, isComing: true)
            }
            world.coverage.reach(.call(isRedirect ? .redirected : .refused))
            if call.machine == nil {
                if isRedirect || refusal == .notHere { return goOut(sending.key) }
                return end(sending.key, .failed(.notExecuted))
            }
            tell(sending.key) { $0.refused(refusal, sending: sending.number, at: now) }
        case .hub(let failure):
            calls[sending.key]?.code = failure.error.code
            noteRefusal(failure, of: call, by: peer ?? name)
            if call.machine == nil { return end(sending.key, .failed(failure.outcome)) }
            tell(sending.key) { $0.failed(failure.outcome, epoch: error.epoch, sending: sending.number, at: now) }
        case .thrown:
            calls[sending.key]?.hasThrown = true
            tell(sending.key) { $0.replied(error.epoch, sending: sending.number, at: now) }
            calls[sending.key]?.hasThrown = false
        case .described: complain(.wire, "an error that no simulated process throws")
        }
        learn(call.child, error.epoch, from: peer, sending)
    }

    /// Updates the route from the epoch in an answer.
    private func learn(_ child: ChildID?, _ epoch: Epoch, from peer: NodeName?, _ sending: CallSending) {
        guard let child, let peer, epoch > sending.expected else { return }
        raise(child, to: Route(node: peer, epoch: epoch), isComing: false)
    }

    /// Removes and returns the attempt that an answer belongs to, if it was sent to that peer.
    private func take(_ stream: UInt64, from peer: NodeName?) -> CallSending? {
        guard let sending = sendings[stream], sending.peer == peer else { return nil }
        sendings[stream] = nil
        return sending
    }

    // MARK: - Routes

    /// Records a newer route, and reroutes the calls that wait for it. `isComing` means that the instance may not take
    /// calls yet.
    private func raise(_ child: ChildID, to route: Route, isComing: Bool) {
        if routes.raise(child, to: route, isComing: isComing) {
            routeChanged(of: child)
        } else if routes[child] == nil {
            wakeInbox.append(.redirected(child, route))
        }
    }

    func routeChanged(of child: ChildID) {
        for key in calls.compactMap({ $1.child == child ? $0 : nil }).sorted() { perform(reroute(key), of: key) }
    }

    func informed(_ isInformed: Bool) {
        self.isInformed = isInformed
        for child in feeds.keys.sorted() { pollFeed(of: child) }
        guard isInformed else { return }
        for key in calls.keys.sorted() { perform(reroute(key), of: key) }
    }

    func linked(_ peer: NodeName) {
        for key in calls.keys.sorted() { tell(key) { $0.linkUp(peer, at: now) } }
    }

    func lost(_ link: UInt64) {
        for stream in sendings.keys.sorted() {
            guard let sending = sendings[stream], sending.link == link else { continue }
            sendings[stream] = nil
            world.coverage.reach(.call(.cutOff))
            tell(sending.key) { $0.connectionLost(sending: sending.number, at: now) }
        }
    }
}
