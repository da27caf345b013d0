// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import HubWire
internal import Instrumentation
internal import Synchronization

// Calls that carry a `Once`, a tag that makes the receiver consult its system state. A call with an idempotency key and
// a send are deduplicated there: if the system state has an answer, the method does not run again. This file also
// handles the turns of timers, the reports of activities, and the first call of a subscription, which returns an event
// cursor.
//
// A `SavedCall` is a send as its outbox keeps it.

extension CallServer {
    /// The system state of an instance, which is created on first use.
    ///
    /// - Parameter kind: `nil` for a type that this node does not know.
    @inline(never)
    func systemState(of info: InstanceInfo, _ kind: @autoclosure () -> KindPlan?) -> SystemStateCell {
        if let systemState = info.systemState { return systemState }
        let kind = kind()
        let plan = kind?.systemState ?? SystemStatePlan()
        var settings = SchedulerSettings(kind: kind?.kind, keys: plan.keys)
        settings.events = plan.events ?? EventRetention()
        settings.isConcurrent = kind?.isConcurrent ?? false
        settings.callDeadline = callDeadline
        settings.expiry = kind?.entity?.expiry
        let least = testHooks == nil ? Limits.leastJournalBytes : Limits.leastTestJournalBytes
        let systemState = info.adopt(
            SystemStateCell(plan, producer: mintEpoch().stamp, settings, leastJournalBytes: least))
        if let instance = info.instance, instance.state.withLock({ $0.isPublished && $0.life.phase == .serving }) {
            systemState.open(instance)
        }
        return systemState
    }
}

// MARK: - The caller's side

extension CallSender {
    /// Handles a call that has a ``CallPurpose``: records it for a timer or a send, or makes it with a cursor or a key.
    ///
    /// - Returns: the encoded result; `nil` if the purpose does not concern this call.
    func call(
        _ id: ProcessID, _ method: MethodPlan, _ arguments: Arguments, for purpose: CallPurpose, _ frame: CallFrame
    ) async throws -> [UInt8]? {
        if case .keep = purpose.sort { try checkIsFirst(method, of: purpose) }
        switch purpose.sort {
        case .keep(id):
            let call = SavedCall(method.name, try encode(arguments, for: id, method), values: CallValues.bytes)
            purpose.result.withLock {
                $0.kept = call; $0.kind = method.kind
            }
            // In an entity, a recorded call without a result returns normally. Any other ends its closure by throwing.
            if frame.turn?.process?.entity != nil, method.signature?.result == Void.self { return [] }
            throw CastSent()
        case .cursor(id) where purpose.result.withLock({ $0.cursor == nil }) && frame.castTarget?.id != id:
            let bytes = try await callRemotely(
                id, method, try encode(arguments, for: id, method), frame, once: .cursor(namesPublisher: true))
            return bytes.withUnsafeBytes { memory in
                var reader = ByteReader(memory)
                let cursor = try? EventCursor(history: reader.u64(), number: reader.u64())
                purpose.result.withLock { $0.cursor = cursor }
                return Array(reader.rest())
            }
        case .key(let key, let terms) where frame.copyTarget?.id != id:
            if kinds.plan(of: method.kind)?.handover?.saving.reads.contains(method.name) == true { return nil }
            let bytes = try encode(arguments, for: id, method)
            try checkBirth(of: terms)
            let terms = purpose.spending(terms)
            let once = Once.key(key, fingerprint: try arguments.fingerprint(for: method.name, with: codec), terms)
            guard frame.castTarget?.id == id else { return try await callUntilKnown(id, method, bytes, frame, once) }
            try await castRemotely(id, method, bytes, frame, once: once)
            throw CastSent()
        case .transaction: return try await purpose.transaction?.commitLead()
        case .keep, .cursor, .key: return nil
        }
    }

    /// Refuses a key whose creation time is too far in the future. Once a process forgot such a key, it would treat all
    /// keys with earlier times as expired.
    func checkBirth(of terms: KeyTerms) throws(HubError) {
        guard terms.born > 0, terms.born > wall.later(by: Limits.birthAhead) else { return }
        throw HubError(.invalidConfiguration, "the idempotency key is born in the future", outcome: .notExecuted)
    }

    /// Retries a call with a key for as long as its outcome is unknown and its deadline allows.
    private func callUntilKnown(
        _ id: ProcessID, _ method: MethodPlan, _ arguments: [UInt8], _ frame: CallFrame, _ once: Once
    ) async throws -> [UInt8] {
        let end = frame.limit ?? Clock.elapsed().advanced(by: callDeadline)
        var frame = frame
        var pause = Limits.keyedCallPause.lowerBound
        var isInDoubt = false
        frame.bound(at: end)
        while true {
            do {
                return try await callOrRecall(id, method, arguments, frame, once)
            } catch let error as EncodedError {
                throw decoded(error)
            } catch var error as HubError {
                let mayRetry = error.outcome == .unknown && ![.trapped, .expired, .unsavableState].contains(error.code)
                // An earlier attempt may have run, so this attempt's `notExecuted` does not hold for the call.
                if isInDoubt, error.outcome == .notExecuted, error.code != .keyReused { error.outcome = .unknown }
                guard mayRetry, !isOver, Clock.elapsed().advanced(by: pause) < end,
                    (try? await Task.sleep(for: pause)) != nil
                else { throw error }
                // Raise the retry's priority, because load shedding would leave the outcome unknown.
                frame.leastUrgency = max(frame.leastUrgency, .background)
                pause = Backoff.pause(after: pause, in: Limits.keyedCallPause)
                isInDoubt = true
            }
        }
    }

    /// Makes one attempt. If the process has stopped, this looks for the answer in its outbox drainer, which has its
    /// keys.
    private func callOrRecall(
        _ id: ProcessID, _ method: MethodPlan, _ arguments: [UInt8], _ frame: CallFrame, _ once: Once
    ) async throws -> [UInt8] {
        do {
            return try await callRemotely(id, method, arguments, frame, once: once)
        } catch let error as HubError where error.code == .unknownProcess || error.code == .wrongKind {
            guard let systemStates = home?.systemStates(of: id.hub),
                case .answer(let reply)? = try await systemStates.estate(of: id.child, by: frame.limit)
                    .verdict(on: once, at: wall)
            else { throw error }
            let answer: Answer? = if case .whole(let stored) = reply { Answer(stored) } else { nil }
            switch answer {
            case .result(let bytes): return bytes
            case .failure(.thrown(let type), let bytes):
                throw EncodedError(kind: method.kind.rawValue, type: type, bytes: bytes)
            default: throw HubError(refused: .replyGone, "\(id).\(method.name)", outcome: .executed)
            }
        }
    }

    /// Makes one attempt of a send.
    func deliver(_ call: SavedCall, to receiver: Receiver, start: Child?, _ once: Once, by end: Instant) async
        -> Delivery
    {
        let (id, frame) = address(of: receiver, start: start, until: end)
        do {
            let result = try await call.withValues(by: ServiceContext.current?[CallOrigin.Key.self]) {
                try await callOrRecall(id, method(call.method, of: receiver.kind), call.arguments, frame, once)
            }
            return once.wantsAnswer ? .answered(result) : .committed
        } catch {
            return delivery(of: call, to: receiver, after: error)
        }
    }

    /// Makes one attempt of each send of a pipeline. All leave from this task, so that they arrive in their order.
    func deliver(pipeline sends: [SavedSend], of child: ChildID, since now: Instant) async -> [Delivery] {
        let flights = sends.map { send in
            let end = now.advanced(by: send.deadline ?? callDeadline)
            let (id, frame) = address(of: send.receiver, start: send.start, until: end)
            let method = method(send.call.method, of: send.receiver.kind)
            let origin = kinds.origin(.sender, named: (send.sender ?? child).rawValue)
            return ServiceContext.$current.withValue(send.call.context(with: origin)) {
                Result { try launch(id, method, send.call.arguments, frame, (false, nil, send.once)) }
            }
        }
        var deliveries: [Delivery] = []
        for (send, launched) in zip(sends, flights) {
            do {
                let flight = try launched.get()
                defer { release(flight) }
                _ = try await result(of: flight.call)
                deliveries.append(.committed)
            } catch {
                deliveries.append(delivery(of: send.call, to: send.receiver, after: error))
            }
        }
        return deliveries
    }

    private func address(of receiver: Receiver, start: Child?, until end: Instant) -> (ProcessID, CallFrame) {
        let id = ProcessID(hub: receiver.hub, child: receiver.child)
        var frame = CallFrame()
        frame.bound(at: end)
        return (start.map { ProcessID(id, spec: StartSpec($0)) } ?? id, frame)
    }

    private func delivery(of call: SavedCall, to receiver: Receiver, after error: any Error) -> Delivery {
        switch error {
        case let error as EncodedError:
            return (try? codec.encode(error)).map { .refused($0, error.type) } ?? .threw(error.type)
        case let error as HubError:
            let why = "\(error.code): \(error.message)".capped(bytes: Limits.shownBytes)
            if isOver { return .impossible(why, error.outcome) }
            if error.code == .unknownMethod, home?.allLack(call.method, of: receiver.kind, in: receiver.hub) == true {
                return .absentMethod(why)
            }
            return Delivery(error, why, releasesDiffer: home?.mayMixReleases(receiver.hub) == true)
        default: return .threw("\(error)".capped(bytes: Limits.shownBytes))
        }
    }

    /// The plan for a method that a timer or a send names. If this node lacks the method, the plan can still call it on
    /// another node.
    func method(_ name: MethodName, of kind: ProcessKind) -> MethodPlan {
        kinds.plan(of: kind)?.method(name)
            ?? MethodPlan(kind: kind, name: name, identifier: "", isIdempotent: false) {
                [node = self.name, weak home, callDeadline] actor, _, _, _ in
                // A timer has no caller who would move the entity to a node with the method, so do that here. The task
                // ends by its deadline, and the timer fires again.
                if let home, let id = (actor as any Identifiable).id as? ProcessID {
                    let end = Clock.elapsed().advanced(by: callDeadline)
                    Task.detached { _ = try? await home.move(id, toRun: name, of: kind, by: end) }
                }
                let why = "\(kind) has no method \(name) on \(node)"
                throw CallRefused(error: HubError(.unknownMethod, why, outcome: .notExecuted))
            }
    }
}

// MARK: - The process's side

extension CallServer {
    /// Runs a call inside its turn, unless the system state has its answer.
    @inline(never)
    func result(of call: WireCall, _ once: Once) async throws -> Answer {
        let systemState = systemState(of: call.instance.info, call.instance.kind)
        guard let id = callID(of: once) else {
            if case .cursor(let namesPublisher) = once {
                return try await resultWithCursor(of: call, systemState, namesPublisher: namesPublisher)
            }
            return try take(reportOf: call, systemState)
        }
        // 1. Load the keys of a stopped predecessor with the same id, if they matter.
        let (mayInherit, needsDrainer) = inheritance(of: systemState, toJudge: once)
        if mayInherit || needsDrainer,
            let failure = await inherit(into: systemState, of: call.instance, always: needsDrainer)
        {
            return failure
        }
        // 2. Answer a duplicate. Otherwise, in a concurrent kind, block snapshots until the answer is stored.
        let blocks = call.instance.kind.isConcurrent ? 1 : 0
        if let known = admit(call, once, to: systemState, blocks: blocks) { return known }
        let isCallBack = joinOpenCall(of: call.instance, once)
        defer {
            systemState.release(blocks)
            if isCallBack { call.instance.info.entity?.callBackEnded() }
        }
        // 3. Run the method, and store its answer.
        let answer: Answer
        let current = OnceCall(id, in: call.instance.info)
        do {
            let result = try await OnceCall.$current.withValue(current) { try await invoke(call) }
            answer = self.answer(with: result, to: call)
        } catch {
            if error is RetryLater { current.asksForRetry.store(true, ordering: .relaxed) }
            answer = failure(error, of: call)
        }
        return finish(call, once, current, with: answer, in: systemState)
    }

    /// The value of ``ProcessContext/callID`` in the call's method; `nil` for calls that are not deduplicated.
    @inline(never)
    private func callID(of once: Once) -> String? {
        switch once {
        case .cursor, .activity: nil
        case .key(let key, _, let terms): terms.owner == 0 ? key : "\(key)@\(String(terms.owner, radix: 36))"
        case .send(let send, _, let firstID, _): (firstID ?? send).text
        case .forget(let send): send.text
        }
    }

    @inline(never)
    private func inheritance(of systemState: SystemStateCell, toJudge once: Once) -> (
        mayInherit: Bool, needsDrainer: Bool
    ) {
        systemState.state.withLock { [wall] in
            ($0.writer.scheduler.mayInherit, $0.writer.scheduler.needsDrainer(toJudge: once, at: wall))
        }
    }

    /// Loads the idempotency keys and the records of received sends that a stopped process with the same id has left to
    /// its outbox drainer.
    ///
    /// - Returns: an error to answer the call with, if they cannot be read.
    @inline(never)
    private func inherit(into systemState: SystemStateCell, of instance: Instance, always: Bool) async -> Answer? {
        guard let delegate = instance.owner.systemStates else { return nil }
        do throws(HubError) {
            try await delegate.inherit(into: systemState, of: instance, always: always, by: CallFrame.current.limit)
            return nil
        } catch {
            return .error(error)
        }
    }

    /// Checks the call against the keys and sends that the process has seen.
    ///
    /// - Returns: the answer if the method must not run, as for a duplicate.
    @inline(never)
    private func admit(_ call: WireCall, _ once: Once, to systemState: SystemStateCell, blocks: Int) -> Answer? {
        let wall = wall
        let allowsPipelined = once.isPipelined && call.priority.allowsPipelinedSend(at: Clock.elapsed())
        let verdict = systemState.state.withLock { state in
            let verdict = state.scheduler.admit(once, allowsPipelined: allowsPipelined, at: wall)
            if verdict == .run { state.blocks += blocks }
            return verdict
        }
        switch verdict {
        case .run: return nil
        case .answer(.whole(let reply)): return Answer(reply)
        case .answer(.gone): return .refusal(.replyGone)
        case .mismatch:
            let why = "\(call.place): the idempotency key was used with another method or other arguments"
            return .error(HubError(.keyReused, why, outcome: .notExecuted))
        case .expired:
            let why = "\(call.place): the idempotency key is older than those that the process remembers"
            return .error(HubError(.expired, why, outcome: .unknown))
        case .full:
            let why =
                "\(call.place): the process remembers \(Limits.keys) idempotency keys that do not say when they were made"
            let fix = "pass `born:` to withIdempotencyKey, or the header Idempotency-Key-Born"
            return .error(HubError(.overloaded, "\(why): \(fix)", outcome: .notExecuted))
        case .notNext:
            return .error(HubError(.overloaded, "\(call.place): the send must come again", outcome: .notExecuted))
        case .busy:
            return .error(HubError(.overloaded, "\(call.place): an earlier attempt still runs", outcome: .unknown))
        }
    }

    /// Attaches the call's key to the entity's running call, if this call is a call-back from it. If the outer call is
    /// rolled back, the key is then revoked too.
    ///
    /// - Returns: whether the call is such a call-back.
    @inline(never)
    private func joinOpenCall(of instance: Instance, _ once: Once) -> Bool {
        let outer: Void? = instance.info.inOpenCall {
            $0.keys.append(once)
            $0.callBacks += 1
        }
        return outer != nil
    }

    /// Stores the answer in the system state if it is final, so that a retry gets the same answer.
    @inline(never)
    private func finish(
        _ call: WireCall, _ once: Once, _ current: OnceCall, with answer: Answer, in systemState: SystemStateCell
    ) -> Answer {
        var answer = answer
        var once = once
        var isFinal = false
        switch answer {
        case .result: isFinal = !call.method.isStep || current.hasRun.load(ordering: .relaxed)
        case .failure(.hub(let failure), _): isFinal = failure.outcome == .executed
        case .failure(.thrown, _):
            isFinal = once.keepsError && (!intercepts || current.hasRun.load(ordering: .relaxed))
        case .failure: break
        }
        // The result of a send is stored only if the sender has an answer method that reads it.
        let isFault = if case .failure(.hub, _) = answer { true } else { false }
        if isFinal, once.awaitsCommit, isFault || !once.wantsAnswer { answer = .result([]) }
        if !isFinal, mayHaveChangedState(call, before: answer, current) {
            // A repeat would change the state again, so it gets this error instead.
            isFinal = true
            if case .send(let id, _, _, _) = once {
                once = .send(id, wantsAnswer: true)
                answer = .error(HubError(failedHalfway: call.place, answer.summary))
            }
        }
        let reply = isFinal ? answer.stored : nil
        let end = self.wall
        systemState.state.withLock { $0.scheduler.finish(once, keeping: reply, at: end) }
        return answer
    }

    /// Whether a method has thrown whose changes stay. Only the calls of an entity are undone.
    private func mayHaveChangedState(_ call: WireCall, before answer: Answer, _ current: OnceCall) -> Bool {
        let kind = call.instance.kind
        if current.asksForRetry.load(ordering: .relaxed) { return false }
        if intercepts, !current.hasRun.load(ordering: .relaxed) { return false }
        // Without a handover, the changes end with the instance.
        guard kind.entity == nil, !kind.kind.isSystem, kind.handover != nil || !call.instance.isEnding else {
            return false
        }
        if case .failure(.hub(let failure), _) = answer { return failure.outcome == .unknown }
        return true
    }

    /// Gives the scheduler the report of an activity.
    @inline(never)
    private func take(reportOf call: WireCall, _ systemState: SystemStateCell) throws -> Answer {
        if call.arguments.isEmpty { return .result([]) }
        let report = try codec.decode(ActivityReport.self, from: call.arguments)
        let wall = wall
        let hub = call.instance.owner.visibleHub
        return .result([systemState.change { $0.scheduler.heard(report, in: hub, at: wall) } ? 1 : 0])
    }

    /// Runs the first call of a subscription. Its reply is an event cursor, followed by the result as of that cursor.
    ///
    /// If other code has published meanwhile, it is unknown whether the result includes those events. A read is then
    /// retried. Any other call gets the earlier cursor, so that an event may be repeated but is not missed.
    @inline(never)
    private func resultWithCursor(of call: WireCall, _ systemState: SystemStateCell, namesPublisher: Bool) async throws
        -> Answer
    {
        let name = call.method.name
        let isRead =
            // A name without "(" (0x28) is that of a property.
            !name.rawValue.utf8.contains(0x28) || call.instance.kind.handover?.saving.reads.contains(name) == true
        var attempts = isRead ? Limits.subscribeAttempts : 1
        while true {
            let before = systemState.state.withLock { $0.scheduler.state.events.end }
            let result = try await invoke(call)
            let after = systemState.state.withLock { $0.scheduler.state.events.end }
            let own = CallFrame.current.scope?.published.exchange(0, ordering: .relaxed) ?? 0
            let isExact = after.number &- before.number == own
            attempts -= 1
            guard isExact || attempts == 0 else { continue }
            var writer = ByteWriter(capacity: result.count + 16)
            var cursor = isExact ? after : before
            if namesPublisher, cursor == .start { cursor = systemState.state.withLock { $0.scheduler.firstCursor } }
            for word in [cursor.history, cursor.number] { writer.u64(word) }
            writer.raw(result)
            return answer(with: writer.bytes, to: call)
        }
    }

    /// Runs `body` as an admitted turn that no caller waits for. Call this in a task of its own, which `task` cancels.
    func run(
        _ turn: TurnID, in instance: Instance, of method: MethodPlan?, _ limit: (task: TurnHandle, time: Duration),
        _ body: () async -> Void
    ) async {
        let (task, time) = limit
        let end = Clock.elapsed().advanced(by: time)
        let scope = TurnScope(turn, inside: nil, limit: end, of: instance.info, method)
        let timer = method.map { method in
            deadlines.add(
                .action {
                    self.overdue("\(instance.id).\(method.name)")
                    task.cancel()
                }, at: end)
        }
        instance.own(task, as: scope.id)
        await CallFrame.$current.withValue(CallFrame(in: scope)) { await body() }
        if let timer { deadlines.cancel(timer) }
        endTurn(scope, of: instance, isAwaited: method != nil)
    }

    /// Gets a turn that no caller has asked for, even if the process is about to stop; `nil` if that is refused.
    func ownTurn(in instance: Instance, of method: MethodPlan?) async -> TurnID? {
        if instance.readMailbox({ $0.isRetired }) {
            let turn = mintTurn()
            return instance.isOwned && instance.admitOwn(turn) ? turn : nil
        }
        var frame = CallFrame()
        frame.leastUrgency = .background
        guard case .entered(let turn)? = try? await enter(instance, frame, method, isCall: false) else { return nil }
        return turn.scope.id
    }
}

extension Answer {
    /// What a method has thrown, for a dead letter.
    fileprivate var summary: String {
        switch self {
        case .failure(.thrown(let type), _): type
        case .failure(.described(let type, let text), _): "\(type): \(text)".capped(bytes: Limits.shownBytes / 2)
        default: "it was cancelled"
        }
    }
}
