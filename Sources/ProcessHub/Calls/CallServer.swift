// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Instrumentation
internal import Logging
internal import Synchronization

/// The host's side of calls: admits them to this node's instances, runs their methods and replies.
///
/// A call from the wire goes through `serve` (decoding), `arrive` (memory budget and admission), `goOn` (the
/// ``CallPause``), `enter` (the mailbox) and `execute`, which runs the method. `EndOfTurn.swift` ends each turn.
///
/// `mode` says which epoch the caller expects. A *step* is a call that carries a transaction's work for one entity.
/// `isTracked` says that `track` has already been called.
@usableFromInline
final class CallServer: NodePart, Sendable {
    let context: NodeContext
    /// Receives the replies to loopback calls, and forwards the casts whose process has moved.
    let sender: CallSender
    let memory: ReplyMemory
    let pause = CallPause()
    let watch: TurnWatch
    let hasInterceptors = Atomic(false)
    let overdueLog = LogRate()

    init(_ context: NodeContext, _ sender: CallSender) {
        self.context = context
        self.sender = sender
        memory = ReplyMemory(
            limit: MemoryLimits(available: context.availableMemory.load(ordering: .relaxed)).replyBytes)
        watch = TurnWatch(context.table, callDeadline: context.callDeadline)
        watch.onOverdue { place in self.overdue(place) }
    }

    var intercepts: Bool { hasInterceptors.load(ordering: .relaxed) }

    /// Handles an incoming call or cast. A peer can only invoke methods of registered kinds, on instances that this
    /// node started.
    ///
    /// - Throws: ``WireFault`` if the peer broke a rule of the protocol.
    func serve(
        stream: UInt64, payload: UnsafeRawBufferPointer, wantsAnswer: Bool, of session: PeerSession
    ) throws(WireFault) {
        var reader = ByteReader(payload)
        let envelope = try CallEnvelope(from: &reader)
        let arguments = Array(reader.rest())
        guard let named = session.method(envelope.method) else { throw reader.fault(.invalidField) }
        let isForCopy = envelope.flags & CallEnvelope.forCopy != 0
        let id = ProcessID(hub: isForCopy ? envelope.hub.ofCopies : envelope.hub, child: envelope.child)
        let now = Clock.elapsed()
        let order = CallOrder(
            request: envelope.request, mode: envelope.mode, chain: wantsAnswer ? envelope.chain : [],
            deadline: now.advanced(by: .nanoseconds(envelope.remainingNanoseconds)), arguments: arguments,
            trace: CallTrace(bytes: envelope.trace), oldestOpen: envelope.oldestOpen, once: envelope.once,
            urgency: envelope.urgency, arrival: now, isSentAgain: envelope.isSentAgain, isTimed: envelope.isTimed)
        switch find(id, named, envelope.once) {
        case .success(let (instance, method)):
            let call = WireCall(
                replyPath: .session(session), stream: stream, wantsAnswer: wantsAnswer, instance: instance,
                method: method,
                order: order, turn: mintTurn())
            arrive(call, order.mode, at: now)
        case .failure(let missing) where wantsAnswer:
            sender.turnAway(id, order.chain, with: missing.answer) { session.send($0, epoch: .none, stream: stream) }
        case .failure(let missing):
            guard case .failure(.refusal, _) = missing.answer,
                let method = kinds.plan(of: named.kind)?.methods[named.name]
            else { return meters.count(.droppedCast) }
            let cast = StrayCast(method, arguments, order.trace, order.once, until: order.deadline)
            sender.forward(cast, to: id, from: order.mode.expected)
        }
    }

    /// Why a call from the wire cannot reach a mailbox.
    private struct Missing: Error {
        let answer: Answer
    }

    private func find(_ id: ProcessID, _ named: PeerSession.Method, _ once: Once?)
        -> Result<(Instance, MethodPlan), Missing>
    {
        guard let instance = table.instance(id) else {
            return .failure(
                Missing(
                    answer: kinds.plan(of: named.kind) == nil
                        ? .error(
                            HubError(
                                .unknownKind, "\(name) does not know the kind \(named.kind)", outcome: .notExecuted))
                        : .refusal(whereabouts(of: id))))
        }
        guard instance.kind.kind == named.kind else {
            let error = HubError(
                .wrongKind, "\(id) is a \(instance.kind.kind), not a \(named.kind)", outcome: .notExecuted)
            return .failure(Missing(answer: .error(error)))
        }
        guard instance.admits(named.name) else {
            return .failure(Missing(answer: .error(HubError(passive: id, named.name))))
        }
        guard let method = named.plan ?? instance.kind.method(named.name) else {
            // The release that had the method may have run this call, and then the repeat must get its answer.
            let known = once.flatMap { once in
                instance.info.systemState?.state.withLock { $0.scheduler.state.verdict(on: once, at: wall) }
            }
            if known != nil { return .success((instance, sender.method(named.name, of: named.kind))) }
            let error = HubError(
                .unknownMethod, "\(named.kind) has no method \(named.name) on \(name)", outcome: .notExecuted)
            return .failure(Missing(answer: .error(error)))
        }
        return .success((instance, method))
    }

    private func whereabouts(of id: ProcessID) -> Refusal {
        guard let route = table[id]?.route, route.node != name else { return .notHere }
        return .redirect(route)
    }

    /// Accepts a call, subject to the memory budget, the node's admission and the call pause.
    func arrive(_ call: WireCall, _ mode: CallMode, at now: Instant) {
        if let error = penalties.refusal(by: call.instance) ?? charge(call) {
            call.waiveCharge()
            if error.code == .overloaded { meters.count(.refusedCall) }
            if !call.wantsAnswer { meters.count(.droppedCast) }
            return answer(call, .error(error), .none)
        }
        // A state-only instance holds a state but has no actor to call.
        guard call.instance.stateOnly == nil else { return refuse(call, .notHere, .none) }
        if passes(call, mode, at: now) { goOn(call, mode, isTracked: false, at: now) }
    }

    /// Submits an admitted call to the mailbox, unless the ``CallPause`` holds it back.
    func goOn(_ call: WireCall, _ mode: CallMode, isTracked: Bool, at now: Instant) {
        guard pause.isOn else { return enter(call, mode, isTracked: isTracked, at: now) }
        switch pause.keep(call, mode) {
        case .pass: enter(call, mode, isTracked: isTracked, at: now)
        case .kept: if !isTracked { track(call) }
        case .full:
            meters.count(.refusedCall)
            refuse(call, .overloaded, .none)
        }
    }

    func enter(_ call: WireCall, _ mode: CallMode, isTracked: Bool, at now: Instant) {
        guard call.instance.isOwned else { return refuse(call, .partitioned, .none) }
        admitDueTimers(of: call.instance)
        let (admission, epoch) = call.instance.arrive(
            call.turn, from: .wire(call.request, mode), chain: call.chain, priority: call.priority, waiter: .wire(call),
            at: now)
        switch admission {
        case .run:
            if !isTracked { track(call) }
            run(call)
        case .waiting, .joined:
            if !isTracked { track(call) }
            if !call.chain.isEmpty { home?.calls.watchWaits(at: call.instance) }
            if call.method.isStep { call.instance.owner.transactions?.queued(call) }
        case .answer(let stored):
            replyOnceCopied(call, Answer(stored), epoch)
        case .redirectHere:
            answer(call, .refusal(.redirect(Route(node: name, epoch: epoch))), epoch)
        case .refuse(.partitioned) where call.instance.owner.leaseExpiry == nil && isRejoining(at: now):
            // The node has just rejoined after a partition, so the process is about to resume under a new epoch, here
            // or elsewhere. `notHere` makes the caller wait for that.
            refuse(call, .notHere, epoch)
        case .refuse(let refusal):
            if refusal == .overloaded { admissions.watch.refused(by: call.instance.id) }
            // This instance has stopped, but the process may run again. With `notHere`, the caller looks it up anew.
            refuse(call, refusal == .stopped ? .notHere : refusal, epoch)
        }
    }

    private func refuse(_ call: WireCall, _ refusal: Refusal, _ epoch: Epoch) {
        answer(call, .refusal(refusal), epoch)
    }

    /// Registers the call for cancellation and its deadline. It may already have been answered.
    func track(_ call: WireCall) {
        if case .session(let session) = call.replyPath { session.insert(call) }
        let timer = deadlines.add(.wire(call), at: call.deadline)
        if !call.arm(timer) { untrack(call, timer) }
    }

    private func untrack(_ call: WireCall, _ timer: TimerID) {
        deadlines.cancel(timer)
        if case .session(let session) = call.replyPath { session.remove(call) }
    }
}

// MARK: - Turns from the wire

extension CallServer {
    /// Starts a wire call's turn in a task that the instance owns until the turn ends.
    @inline(never)
    func run(_ call: WireCall) {
        let train = TurnTrain(call)
        own(call, on: train)
        // Detached, so the call does not inherit task-locals from the task that ended the previous turn.
        train.runs(Task.detached { await self.drive(train, from: call) })
    }

    /// Registers the turn so that a stop can cancel it.
    @inline(never)
    private func own(_ call: WireCall, on train: TurnTrain) {
        call.instance.own(call, as: call.turn)
        call.rides(train)
    }

    /// Runs a turn, then the following turns in the same task. A ``TurnTrain`` is such a series of turns.
    private func drive(_ train: TurnTrain, from first: WireCall) async {
        defer { train.ends() }
        var call = first
        for _ in 1..<TurnTrain.length {
            guard let next = await execute(call) else { return }
            guard train.goOn(with: next) else { return run(next) }
            own(next, on: train)
            call = next
        }
        if let next = await execute(call) { run(next) }
    }

    /// Runs one turn. The parts that do not suspend are in functions that are never inlined, to keep this async frame
    /// small. Each call has a new task, which would allocate a frame of a kilobyte or more on malloc's slow path.
    ///
    /// - Returns: the next call that the mailbox admitted.
    private func execute(_ call: WireCall) async -> WireCall? {
        let scope = TurnScope(of: call)
        let answer: Answer
        var hasRun = false
        do {
            if pause.isOn { await pause.untilServing() }
            try begin(call, in: scope)
            hasRun = true
            answer = try await CallFrame.$current.withValue(CallFrame(in: scope)) {
                guard call.trace.bytes.isEmpty else { return try await self.tracedResult(of: call) }
                return try await self.result(of: call)
            }
        } catch {
            answer = failure(error, of: call)
        }
        let after = end(call, in: scope, with: answer, hasRun: hasRun)
        if let id = after.snapshot { await call.instance.owner.host.postState(of: call.instance, for: id) }
        return after.nextCall
    }

    /// Makes the last checks before the method runs, and throws if it must not.
    @inline(never)
    private func begin(_ call: WireCall, in scope: TurnScope) throws {
        guard call.instance.isOwned else { throw OwnershipLost() }
        if let refusal = penalties.refusal(by: call.instance) { throw CallRefused(error: refusal) }
        guard scope.begins(for: call.priority) else {
            admissions.watch.refused(by: call.instance.id)
            throw CallRefused(error: HubError(refused: .overloaded, call.place, outcome: .notExecuted))
        }
        guard call.claimBeginning() else {
            throw CallRefused(error: HubError(refused: .deadlinePassed, call.place, outcome: .notExecuted))
        }
        call.stopwatch?.begin(.method)
    }

    /// Ends the turn and sends its reply. If the node lost its quorum or lease meanwhile, the reply is an error.
    @inline(never)
    private func end(_ call: WireCall, in scope: TurnScope, with answer: Answer, hasRun: Bool) -> AfterTurn {
        call.stopwatch?.begin(.saving)
        var answer = answer
        let isInterrupted = hasRun && call.instance.isInterrupted(call.turn)
        if isInterrupted { answer = .error(HubError(interrupted: call.place)) }
        let isCommitted = call.isCommitted.load(ordering: .relaxed)
        var dependsOnState = !isInterrupted && !isCommitted
        // A failed step of a transaction reveals nothing of the state, so its reply need not wait for a save. The
        // transaction's other entities are blocked until the reply arrives.
        if call.method.isStep, case .failure(.hub(let failure), _) = answer,
            failure.code != HubError.Code.keyReused.number
        {
            dependsOnState = false
        }
        let reply = RemoteReply(call: call, answer: answer, dependsOnState: dependsOnState)
        return endTurn(scope, of: call.instance, isAwaited: call.wantsAnswer && !isCommitted, remote: reply)
    }

    @inline(never)
    private func tracedResult(of call: WireCall) async throws -> Answer {
        try await ServiceContext.$current.withValue(call.trace.context) { try await self.result(of: call) }
    }

    @inline(never)
    private func result(of call: WireCall) async throws -> Answer {
        if let once = call.once { return try await result(of: call, once) }
        return answer(with: try await invoke(call), to: call)
    }

    @inline(never)
    func answer(with result: [UInt8], to call: WireCall) -> Answer {
        result.count <= Limits.resultBytes ? .result(result) : .error(tooLarge(result.count, call))
    }

    private func tooLarge(_ bytes: Int, _ call: WireCall) -> HubError {
        HubError(
            .tooLarge, "\(call.place): the result has \(bytes) bytes, more than \(Limits.resultBytes)",
            outcome: .executed)
    }

    @inline(never)
    func failure(_ error: any Error, of call: WireCall) -> Answer {
        switch error {
        case is OwnershipLost:
            return .error(HubError(refused: .partitioned, call.place, outcome: .notExecuted))
        case let refused as CallRefused: return .error(refused.error)
        case let fault as ArgumentFault:
            return .error(HubError(.undecodableArguments, "\(call.place): \(fault.reason)", outcome: .notExecuted))
        case let fault as ResultFault:
            return .error(HubError(.unencodableResult, "\(call.place): \(fault.reason)", outcome: .executed))
        case is CancellationError where call.isCancelled:
            return .error(HubError(.processStopped, "\(call.place): the turn was cancelled", outcome: .unknown))
        case let remote as RemoteError:
            return .failure(.described(type: remote.typeName, text: remote.message))
        default:
            let form = call.instance.kind.errors.encoded(error, with: codec)
            if let form, form.bytes.count <= Limits.framedResultBytes {
                return .failure(.thrown(type: form.name), payload: form.bytes)
            }
            let remote = call.instance.kind.described(error, logger)
            return .failure(.described(type: remote.typeName, text: remote.message))
        }
    }

    /// Replies to a call. For a kind that saves synchronously, and for a delivered send, the reply first waits until
    /// the copies have the new state. A re-entrant call is part of the outer turn and does not wait.
    func replyOnceCopied(_ call: WireCall, _ answer: Answer, _ epoch: Epoch) {
        guard let copies = call.instance.copies,
            copies.isSynchronous || (copies.hasState && call.once?.awaitsCommit == true), call.wantsAnswer,
            !call.instance.runs(anyOf: call.chain)
        else { return self.answer(call, answer, epoch) }
        copies.afterCopied(by: call.deadline) { loss in
            self.answer(
                call, (loss ?? call.instance.lostLease).map { .error(HubError(uncopied: call.place, $0)) } ?? answer,
                epoch)
        }
    }

    /// Answers an attempt at most once; later answers are dropped.
    func answer(_ call: WireCall, _ answer: Answer) {
        self.answer(call, answer, call.instance.epoch)
    }

    func answer(_ call: WireCall, _ answer: Answer, _ epoch: Epoch) {
        let (isFirst, timer, charge) = call.claimAnswer()
        if let timer { untrack(call, timer) }
        if charge > 0 { discharge(charge, of: call.instance) }
        guard isFirst else { return }
        guard call.wantsAnswer else {
            guard case .failure(.refusal(let refusal), _) = answer else { return }
            let cast = StrayCast(call.method, call.arguments, call.trace, call.once, until: call.deadline)
            return sender.forward(cast, after: refusal, at: call.instance)
        }
        let times = call.stopwatch?.times
        switch call.replyPath {
        case .session(let session):
            var answer = answer
            if case .result(let bytes) = answer, bytes.count > Limits.framedResultBytes,
                let refusal = session.refusal(ofResult: bytes.count, to: call.place)
            {
                answer = .error(refusal)
            }
            if !session.send(answer, epoch: epoch, stream: call.stream, times: times) { meters.count(.droppedAnswer) }
        case .loopback: sender.answered(call.stream, answer, epoch, from: nil, times: times)
        }
    }
}

// MARK: - Deadlines and cancellation

extension CallServer {
    /// Handles a wire call's deadline. A queued call is withdrawn. A running call is cancelled, and its caller gets an
    /// error without waiting for the turn.
    func expire(_ call: WireCall) {
        // A step of a transaction has its own timeouts.
        if call.method.isStep, call.hasBegun { return }
        if withdrawFromAdmission(call) || pause.drop(call) { return refuse(call, .deadlinePassed, .none) }
        let turn = withdraw(call.turn, call.request, of: call.instance, .deadlinePassed)
        // The mailbox has admitted the call, but its task still waits for a thread, so the method has not run.
        if turn == call.turn, call.wantsAnswer, call.claimBeginning() { return refuse(call, .deadlinePassed, .none) }
        if turn != nil { overdue(call.place) }
        // Answer before cancelling, because the cancelled turn's error would be less specific.
        answer(
            call,
            .error(HubError(.deadlineExceeded, "\(call.place): the turn did not end in time", outcome: .unknown)))
        if let turn { call.instance.cancel(turn) }
    }

    /// Handles the caller's cancellation: withdraws a queued call, or cancels a running one.
    func cancel(_ call: WireCall) {
        if withdrawFromAdmission(call) || pause.drop(call) { return refuse(call, .cancelled, .none) }
        if let turn = withdraw(call.turn, call.request, of: call.instance, .cancelled) { call.instance.cancel(turn) }
    }

    func dropHeld(from session: PeerSession) {
        for call in pause.drop(from: session) { refuse(call, .cancelled, .none) }
    }

    /// Counts and logs a turn that runs past its deadline. During an overload it is not logged, as ``OverloadWatch``
    /// logs the cause.
    func overdue(_ place: String) {
        meters.count(.overdueTurn)
        guard !admissions.watch.isOverloaded, overdueLog.admits(at: Clock.elapsed()) else { return }
        logger.warning("a turn is overdue", metadata: ["call": "\(place)"])
    }
}
