// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import HubWire

/// The caller's side of remote calls: routes each encoded call, sends it, retries it and delivers its reply.
///
/// Each call has an ``OutgoingCall`` state machine, which decides when to send, resend, redirect or fail it. This class
/// performs those actions, and feeds replies, route changes, lost connections and timeouts back to the machine.
///
/// A *route* is the node and the epoch of a process's current instance. `sending` numbers a call's attempts, and `once`
/// is the tag by which the receiver deduplicates it, such as an idempotency key. `home` is this node.
final class CallSender: NodePart, Sendable {
    let context: NodeContext
    let pending = Pending()
    let waiting = WaitingCallers()
    let openCalls = OpenCalls()
    private let outbound = OutboundQuotas()
    private let underWay = Budget(limit: Limits.callsUnderWay)

    init(_ context: NodeContext) { self.context = context }

    @inline(never)
    func encode(_ arguments: Arguments, for id: ProcessID, _ method: MethodPlan) throws -> [UInt8] {
        let bytes: [UInt8]
        do {
            bytes = try arguments.encoded(with: codec)
        } catch {
            throw HubError(
                .unencodableArguments, "\(id).\(method.name): \(error)", outcome: .notExecuted, cause: error)
        }
        guard bytes.count <= Limits.argumentBytes else {
            throw HubError(
                .tooLarge,
                "\(id).\(method.name): the arguments have \(bytes.count) bytes, more than \(Limits.argumentBytes)",
                outcome: .notExecuted)
        }
        return bytes
    }

    /// Calls a process on another node, or over loopback if the process moves to this node.
    ///
    /// - Returns: the encoded result; empty for a cast, once it is queued.
    // Inlined: each async frame is exited and re-entered, which causes cache misses for an isolated call.
    @inline(__always)
    func callRemotely(
        _ id: ProcessID, _ method: MethodPlan, _ arguments: [UInt8], _ frame: CallFrame, isCast: Bool = false,
        to node: NodeName? = nil, once: Once? = nil
    ) async throws -> [UInt8] {
        let flight = try launch(id, method, arguments, frame, (isCast, node, once))
        do {
            defer { release(flight) }
            return try await result(of: flight.call)
        } catch  where node == nil {
            return try await repeatIfMethodIsMissing(flight.call, after: error, frame)
        }
    }

    /// Repeats a call that failed because its host lacks the method, as during a deploy, after moving the entity to a
    /// node that has the method. Rethrows any other error.
    @inline(never)
    private func repeatIfMethodIsMissing(_ call: RemoteCall, after first: any Error, _ frame: CallFrame) async throws
        -> [UInt8]
    {
        var failure = first
        var retries = MethodRetries()
        while !call.method.isStep, let pause = retries.pause(after: failure) {
            try? await Task.sleep(for: pause)
            let method = call.method
            guard try await home?.move(call.id, toRun: method.name, of: method.kind, by: call.deadline) == true
            else { break }
            var frame = frame
            frame.bound(at: call.deadline)
            let flight = try launch(call.id, call.method, call.arguments, frame, (false, nil, call.once))
            defer { release(flight) }
            do { return try await result(of: flight.call) } catch { failure = error }
        }
        throw failure
    }

    /// A call in flight, with the registrations that are released when its caller resumes.
    struct Flight {
        let call: RemoteCall
        let open: OpenCalls.Call
        let ticket: Waits.Ticket?
    }

    /// Checks the limits, and sends the first attempt. Inlining would add kilobytes to the async frame of every caller.
    @inline(never)
    func launch(
        _ id: ProcessID, _ method: MethodPlan, _ arguments: [UInt8], _ frame: CallFrame,
        _ terms: (isCast: Bool, node: NodeName?, once: Once?)
    ) throws -> Flight {
        let (isCast, node, once) = terms
        if isOver { throw HubError(.nodeStopped, "\(id).\(method.name): \(name) has left", outcome: .notExecuted) }
        try refuseBeforeStart("\(id).\(method.name)")
        if !isCast, Task.isCancelled {
            throw HubError(refused: .cancelled, "\(id).\(method.name)", outcome: .notExecuted)
        }
        let caller = isCast ? nil : frame.turn
        let chain = caller?.chain ?? []
        guard chain.count < Limits.chainTurns else { throw chainTooLong(id) }
        let entry = table[id]
        if let entry, entry.kind != method.kind {
            throw HubError(.wrongKind, "\(id) is a \(entry.kind), not a \(method.kind)", outcome: .notExecuted)
        }
        // This node has no quorum, so the process can run only on the other side of the partition.
        if let entry, entry.route == nil, isPartitioned(id.hub) {
            throw HubError(refused: .partitioned, "\(id).\(method.name)", outcome: .notExecuted)
        }
        guard underWay.claim(1) else {
            throw HubError(
                .overloaded, "\(id).\(method.name): too many calls are in flight", outcome: .notExecuted)
        }
        guard outbound.claim(arguments.count, for: id) else {
            underWay.release(1)
            throw flooded(id, method)
        }
        if !isCast { Placement.waitsForHub() }
        let now = Clock.elapsed()
        let open = openCalls.open(to: id.child, mint: mintRequest)
        let machine = OutgoingCall(
            request: open.request, deadline: frame.limit ?? now.advanced(by: callDeadline),
            // A call that the receiver deduplicates is as safe to resend as an idempotent one.
            isIdempotent: method.isIdempotent || once?.isDeduplicated == true, seen: entry?.route?.epoch ?? .none)
        let call = RemoteCall(
            id, method, arguments, isCast ? .cast(.current) : .call(chain: chain), machine: machine,
            oldestOpen: open.oldest, once: once,
            priority: CallPriority(max(frame.urgency, once?.urgency ?? .new), since: now, until: machine.deadline),
            stopwatch: frame.stopwatch)
        let known = node.map { Routing.route(Route(node: $0, epoch: .lowest)) }
        begin(call, known ?? routing(entry, for: call, machine), at: now)
        return Flight(call: call, open: open, ticket: caller.map { note(.remote(call), in: $0) })
    }

    @inline(never)
    func release(_ flight: Flight) {
        flight.call.stopwatch?.stop()
        waits.remove(flight.ticket)
        openCalls.close(flight.open)
        outbound.release(flight.call.arguments.count, for: flight.call.id)
        underWay.release(1)
    }

    func begin(_ call: RemoteCall, _ routing: Routing, at now: Instant) {
        perform(call.tell { $0.begin(routing, at: now) }, for: call)
    }

    /// Waits for the result of a call that has begun, until its deadline or the task's cancellation.
    @inline(__always)
    func result(of call: RemoteCall) async throws -> [UInt8] {
        // Armed after sending, to overlap with the event loop's wake-up.
        let timer = deadlines.add(.remote(call), at: call.deadline)
        if !call.armDeadline(timer) { deadlines.cancel(timer) }
        let end = await withTaskCancellationHandler {
            await call.ending()
        } onCancel: {
            perform(call.tell { $0.cancelled() }, for: call)
        }
        switch end {
        case .result(let bytes): return bytes
        case .failure(let error): throw explained(error, in: call.id.hub)
        }
    }

    func reroute(_ call: RemoteCall) -> CallAction {
        call.tell { machine in
            guard machine.needsRoute else { return .none }
            return machine.routeChanged(routing(for: call, machine), at: Clock.elapsed())
        }
    }

    /// What this node knows about where a call's process is.
    func routing(for call: RemoteCall, _ machine: OutgoingCall) -> Routing {
        routing(table[call.id], for: call, machine)
    }

    /// The id of a call's process, with the specification from which to start the process if it does not run.
    private func startable(_ call: RemoteCall) -> ProcessID {
        return kinds.spec(of: call.id, call.method.kind).map { ProcessID(call.id, spec: StartSpec($0)) }
            ?? call.id
    }

    /// Decides where a call goes, given its process's entry in the read table, and wakes a process that has no entry.
    ///
    /// If the call must fail, the reason is stored in `call.absence`, since it may be unknown by the time that the call
    /// fails.
    private func routing(_ entry: ReadEntry?, for call: RemoteCall, _ machine: OutgoingCall) -> Routing {
        func absent(_ reason: HubError?) -> Routing {
            call.absence = reason
            return .unknownProcess
        }
        if waiting.isDelayed(call.id) { return .noHost }
        guard let entry else {
            let missed = MissedCall(
                machine, to: call.id.child, once: call.once, isCast: call.isCast, calledAt: call.missedAt())
            if let known = home?.routing(for: missed, in: call.id.hub) {
                return known == .unknownProcess ? absent(nil) : known
            }
            let id = missed.mayCreate ? startable(call) : call.id
            switch home?.wakeIfPossible(id, calledAt: missed.calledAt, priority: call.priority) ?? .unknown {
            case .underWay: return .noHost
            case .unknown: return absent(nil)
            case .unsure(let doubt): return absent(HubError(unsureOf: call.place, doubt))
            case .failed(let fault):
                let why = "\(call.place): the process could not start: \(fault.message)"
                return absent(HubError(fault.code, why, outcome: .notExecuted, cause: fault.cause))
            }
        }
        guard let route = entry.route else {
            // The process has no host. Fail at once if it will not get one in time: it has trapped or failed, its state
            // cannot be read, or no node is left to take it.
            if let penalty = penalties.penaltyOnInstances(of: call.id, entry.kind) {
                return absent(HubError(penalty, call.place, outcome: .notExecuted))
            }
            let plain = ProcessID(hub: call.id.hub, child: call.id.child)
            if let known = table.registryEntry(plain), let refusal = home?.refusal(of: call, toFailed: known) {
                return absent(refusal)
            }
            return home?.hasNoSuccessor(call.id) == true ? absent(nobodyTakes(call)) : .noHost
        }
        return entry.isComing ? .coming(route) : .route(route)
    }
}

// MARK: - State machine actions

extension CallSender {
    func perform(_ first: CallAction, for call: RemoteCall) {
        var action = first
        while true {
            switch action {
            case .none:
                return
            case .send(let node, let mode, let sending):
                action = transmit(call, to: node, mode, sending)
            case .waitForRoute:
                call.stopwatch?.begin(.waking)
                waiting.wait(call, forRouteTo: call.id)
                guard stillWaits(call) else { return }
                // Check again: a route change before the call registered sent no notification.
                action = reroute(call)
            case .waitForLink(let node):
                waiting.wait(call, forLinkTo: node)
                waiting.wait(call, forRouteTo: call.id)
                guard stillWaits(call) else { return }
                action = reroute(call)
                // If the connection has opened before the call registered, deliver the missed `linkUp` here.
                guard action == .none, node == name || switchboard?.connection(to: node)?.isOpen == true else {
                    continue
                }
                action = call.tell { $0.linkUp(node, at: Clock.elapsed()) }
            case .repeatRequest:
                action = call.tell { $0.repeated(as: mintRequest(), at: Clock.elapsed()) }
            case .deliver, .deliverFailure:
                return  // The code that received the reply completes the call.
            case .fail(let code, let outcome, let cancel):
                if let cancel { sendCancel(of: call, to: cancel) }
                return end(call, .failure(failure(code, outcome, of: call)))
            }
        }
    }

    /// Whether a newly registered call should keep waiting. The call or the node may have ended meanwhile.
    private func stillWaits(_ call: RemoteCall) -> Bool {
        if call.waits(), !call.chain.isEmpty { watchSuccessor(for: call) }
        if call.isEnded {
            waiting.drop(call)
            return false
        }
        if isOver {
            abandon(call)
            return false
        }
        rearm(call)
        return true
    }

    /// Sends one attempt of a call to a node.
    ///
    /// - Returns: the state machine's next action if sending fails.
    private func transmit(
        _ call: RemoteCall, to node: NodeName, _ mode: CallMode, _ sending: UInt32
    ) -> CallAction {
        call.stopwatch?.stop()
        let stream = pending.mintStream()
        if let old = call.carries(stream, expecting: mode.expected) { pending.remove(old) }
        if node == name { return deliverHere(call, mode, sending, stream) }
        guard let connection = switchboard?.connection(to: node) else {
            return call.tell { $0.notSent(.noLink, sending: sending) }
        }
        if !call.isCast {
            pending.insert(Pending.Sending(call: call, number: sending, carrier: connection), as: stream)
        }
        switch write(call, mode, sending, stream, to: connection) {
        case .queued:
            if call.isCast { concludeCast(call, mode, sending) } else { checkSent(call, stream, connection) }
            return .none
        case .overloaded:
            pending.remove(stream)
            return call.tell { $0.notSent(.overloaded, sending: sending) }
        case .closed:
            pending.remove(stream)
            return call.tell { $0.notSent(.noLink, sending: sending) }
        case .abandoned:
            pending.remove(stream)
            return call.tell { $0.notSent(.tooLarge, sending: sending) }
        }
    }

    /// Completes a cast once it is queued.
    private func concludeCast(_ call: RemoteCall, _ mode: CallMode, _ sending: UInt32) {
        _ = call.tell { $0.replied(mode.expected, sending: sending, at: Clock.elapsed()) }
        end(call, .result([]))
    }

    /// Cancels a call that ended while it was being sent, when there was no stream to cancel yet.
    private func checkSent(_ call: RemoteCall, _ stream: UInt64, _ connection: PeerConnection) {
        guard call.isEnded else { return }
        pending.remove(stream)
        sendCancel(of: call, stream, over: connection)
    }

    private func write(
        _ call: RemoteCall, _ mode: CallMode, _ sending: UInt32, _ stream: UInt64, to connection: PeerConnection
    ) -> SendResult {
        let now = Clock.elapsed()
        let request = call.request
        let remaining = now.duration(to: call.deadline)
        return connection.send(.calls) { writer, methods in
            let method = call.method
            // A method has a number for each prefix with which it is called.
            let form = call.once.map { $0.isPipelined ? 2 : 1 } ?? 0
            let number = methods.number(
                of: MethodName(
                    ["", CallEnvelope.oncePrefix, CallEnvelope.pipelinePrefix][form] + method.name.rawValue),
                kind: method.kind, ordinal: 3 * method.ordinal + form, definingIn: &writer)
            guard let number else { return false }
            var envelope = CallEnvelope(
                to: call.id.child, of: call.id.hub.shown, method: number, request: request, mode: mode)
            if call.id.hub.isOfCopies { envelope.flags = CallEnvelope.forCopy }
            envelope.remainingNanoseconds = remaining.wholeNanoseconds
            envelope.chain = call.chain
            envelope.urgency = call.priority?.urgency(at: now) ?? .begun
            envelope.once = call.once
            envelope.isTimed = call.stopwatch != nil
            envelope.isSentAgain = call.isQueuedByDeadline(sending)
            envelope.oldestOpen = call.oldestOpen
            envelope.trace = call.trace.bytes
            do {
                try writer.frame(
                    call.isCast ? .cast : .call, stream: stream, envelope, payload: call.arguments)
                return true
            } catch {
                return false
            }
        }
    }

    /// Delivers a call to a process that has moved to the caller's node. It still goes through the mailbox's cache of
    /// replies, because an earlier attempt may have been executed elsewhere.
    private func deliverHere(
        _ call: RemoteCall, _ mode: CallMode, _ sending: UInt32, _ stream: UInt64
    ) -> CallAction {
        let now = Clock.elapsed()
        guard let instance = table.instance(call.id) else {
            return call.tell { $0.refused(.notHere, sending: sending, at: now) }
        }
        // The id was started again as another kind.
        guard instance.kind.kind == call.method.kind else {
            return call.tell { $0.refused(.stopped, sending: sending, at: now) }
        }
        let order = CallOrder(
            request: call.request, mode: mode, chain: call.chain, deadline: call.deadline, arguments: call.arguments,
            trace: call.trace, oldestOpen: call.oldestOpen, once: call.once,
            urgency: call.priority?.urgency(at: now) ?? .begun, arrival: now,
            isSentAgain: call.isQueuedByDeadline(sending),
            isTimed: call.stopwatch != nil)
        let arrival = WireCall(
            replyPath: .loopback, stream: stream, wantsAnswer: !call.isCast, instance: instance, method: call.method,
            order: order, turn: mintTurn())
        if !call.isCast {
            pending.insert(Pending.Sending(call: call, number: sending, carrier: nil), as: stream)
            call.arrives(as: arrival)
        }
        home?.calls.server.arrive(arrival, mode, at: now)
        if call.isCast { concludeCast(call, mode, sending) }
        return .none
    }

    private func sendCancel(of call: RemoteCall, to node: NodeName) {
        if node == name, let arrival = call.arrival { return home?.calls.server.cancel(arrival) ?? () }
        guard let stream = call.stream, let connection = switchboard?.connection(to: node) else { return }
        sendCancel(of: call, stream, over: connection)
    }

    private func sendCancel(of call: RemoteCall, _ stream: UInt64, over connection: PeerConnection) {
        // Use the call's lane, so the cancellation cannot overtake the call.
        connection.send(.calls) { writer, _ in
            (try? writer.frame(.cancel, stream: stream, CancelEnvelope(call.request))) != nil
        }
    }

    /// Reschedules the timer if the state machine needs to wake before the deadline.
    private func rearm(_ call: RemoteCall) {
        let wake = call.machine.wakeAt
        guard wake < call.deadline else { return }
        if let old = call.arm(deadlines.add(.remote(call), at: wake)) { deadlines.cancel(old) }
    }

    /// Completes a call, then cleans up while the caller resumes.
    func end(_ call: RemoteCall, _ end: RemoteCall.End) {
        call.ends(end)
        let (stream, timer, hasWaited) = call.leftovers()
        if let stream { pending.remove(stream) }
        if let timer { deadlines.cancel(timer) }
        if hasWaited { waiting.drop(call) }
    }

    private func failure(_ code: HubError.Code, _ outcome: Outcome, of call: RemoteCall) -> HubError {
        if code == .unknownProcess, var reason = call.absence {
            reason.outcome = outcome
            return reason
        }
        let entry = table[call.id]
        if code == .processStopped, call.id.spec != nil, let entry, entry.kind != call.method.kind {
            return HubError(.wrongKind, "\(call.id) is a \(entry.kind), not a \(call.method.kind)", outcome: outcome)
        }
        var text = "\(call.place): \(code.words)"
        if entry == nil, isSyncPending(call.id.hub) {
            text += ", before \(name) had " + (switchboard == nil ? "started" : "synchronized with the hub")
        }
        if let route = entry?.route {
            text += " on \(route.node)"
            let failures = failures(of: route.node)
            if !failures.isEmpty { text += "; not connected: \(failures.joined(separator: ", "))" }
        }
        return HubError(code, text, outcome: outcome)
    }

    /// The known reasons why a node is not connected. Falls back to peers that were refused before they identified
    /// themselves, since any of them could be that node.
    private func failures(of node: NodeName) -> [String] {
        guard let switchboard, node != name, switchboard.connection(to: node) == nil else { return [] }
        if let failure = switchboard.lastFailure(of: node) { return ["\(failure)"] }
        return switchboard.failuresOfUnknown.map(String.init(describing:))
    }
}

// MARK: - State machine events

extension CallSender {
    /// Handles the reply to an attempt.
    ///
    /// - Parameter connection: the reply's connection, or `nil` for loopback.
    func answered(
        _ stream: UInt64, _ answer: Answer, _ epoch: Epoch, from connection: PeerConnection?, times: CallTimes? = nil
    ) {
        guard let sending = pending.take(stream, from: connection) else { return }
        let call = sending.call
        let number = sending.number
        let now = Clock.elapsed()
        if let times { call.stopwatch?.add(times) }
        switch answer {
        case .result(let bytes):
            let action = call.tell { $0.replied(epoch, sending: number, at: now) }
            conclude(call, action, .result(bytes))
        case .failure(.refusal(let received), _):
            let refusal = plausible(received)
            if case .redirect(let route) = refusal { raise(call.id, to: route) }
            perform(call.tell { $0.refused(refusal, sending: number, at: now) }, for: call)
        case .failure(.hub(let failure), let payload):
            if let bottleneck = payload.first.flatMap(Bottleneck.init), let priority = call.priority {
                admissions.refused(priority, by: connection?.peer ?? name, for: bottleneck)
            }
            let action = call.tell { $0.failed(failure.outcome, epoch: epoch, sending: number, at: now) }
            conclude(call, action, .failure(failure.error))
        case .failure(.thrown(let type), let payload):
            let action = call.tell { $0.replied(epoch, sending: number, at: now) }
            let error = EncodedError(kind: call.method.kind.rawValue, type: type, bytes: payload)
            // A send with an answer method passes the error on still encoded.
            if case .send(_, wantsAnswer: true, _, _) = call.once {
                conclude(call, action, .failure(error))
            } else {
                conclude(call, action, .failure(decoded(error)))
            }
        case .failure(.described(let type, let text), _):
            let action = call.tell { $0.replied(epoch, sending: number, at: now) }
            conclude(call, action, .failure(RemoteError(typeName: type, message: text)))
        }
        if let connection, epoch > call.expected {
            raise(call.id, to: Route(node: connection.peer, epoch: epoch), isComing: false)
        }
    }

    /// Turns a redirect whose epoch is too far in the future into `notHere`.
    private func plausible(_ refusal: Refusal) -> Refusal {
        guard case .redirect(let route) = refusal, !observe(route.epoch) else { return refusal }
        return .notHere
    }

    /// Completes the call with a reply if the state machine accepts it, and otherwise performs the machine's action.
    private func conclude(_ call: RemoteCall, _ action: CallAction, _ end: RemoteCall.End) {
        switch (action, end) {
        case (.deliver, _): self.end(call, end)
        case (.deliverFailure(let outcome), .failure(var error as HubError)):
            error.outcome = outcome
            self.end(call, .failure(error))
        case (.deliverFailure, _): self.end(call, end)
        default: perform(action, for: call)
        }
    }

    func decoded(_ error: EncodedError) -> any Error {
        kinds.errors(of: error.kind)?.decoded(error.type, error.bytes, with: codec)
            ?? RemoteError(typeName: error.type, message: "an error that is not registered here, or does not decode")
    }

    func linked(_ node: NodeName) {
        for call in waiting.takeCallers(of: node) {
            perform(call.tell { $0.linkUp(node, at: Clock.elapsed()) }, for: call)
        }
    }

    /// Notifies the calls that were awaiting replies on a lost connection.
    func lost(_ connection: PeerConnection) {
        for sending in pending.removeAll(carriedBy: connection) {
            let action = sending.call.tell { $0.connectionLost(sending: sending.number, at: Clock.elapsed()) }
            perform(action, for: sending.call)
        }
    }

    /// Handles a call's timer: lets the state machine retry or time out, and sets the next timer.
    func wake(_ call: RemoteCall) {
        perform(call.tell { $0.timePassed(at: Clock.elapsed()) }, for: call)
        let machine = call.machine
        guard !machine.isEnded else { return }
        if let old = call.arm(deadlines.add(.remote(call), at: machine.wakeAt)) { deadlines.cancel(old) }
    }

    /// Fails a call because the node is leaving, with the outcome known so far.
    func abandon(_ call: RemoteCall) {
        guard case .fail(_, let outcome, _) = call.tell({ $0.cancelled() }) else { return }
        end(call, .failure(HubError(.nodeStopped, "\(call.place): \(name) leaves", outcome: outcome)))
    }
}
