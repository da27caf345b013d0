// SPDX-License-Identifier: Apache-2.0

public import Distributed
internal import HubCore

// Every call begins in `CallDriver.call`, which picks the local or the remote path. A call to a process on this node
// goes straight to its mailbox: it is not encoded, and normally runs in the caller's task.

/// A turn that runs in the task of its caller, on the caller's own node.
@usableFromInline
struct LocalTurn: Sendable {
    let instance: Instance
    let scope: TurnScope
    /// Set if the reply must wait until the copies have the turn's changes.
    var reply: LocalReply?

    var actor: any DistributedActor { instance.actor }
    @usableFromInline var process: AnyObject { instance.actor as AnyObject }
    @usableFromInline var isOfEntity: Bool { instance.kind.entity != nil }
    @usableFromInline var isSynchronous: Bool { instance.copies?.isSynchronous == true }
    @usableFromInline var frame: CallFrame { CallFrame(in: scope) }
}

extension Instance {
    /// Whether a local call needs a task of its own, so that a loss of quorum can cancel it. A task costs several times
    /// as much as the rest of a local call, so methods that do not wait go without.
    @inline(__always)
    fileprivate func mayInterrupt(_ method: MethodPlan) -> Bool { owner.maySuspend && !method.isQuick }
}

extension TurnID {
    /// Every 256th turn yields. A call that never suspends keeps its thread, so a tight loop of calls would starve
    /// other tasks.
    fileprivate var givesWay: Bool { sequence % 256 == 0 }
}

extension CallDriver {
    /// Makes a call, wherever the process is.
    ///
    /// This function is not generic, and a local call suspends only here, because generics and extra async frames each
    /// cost more time than the mailbox does.
    ///
    /// - Returns: the encoded result of a remote call, or `nil` if the result was written to `result`.
    @usableFromInline
    func call(
        _ id: ProcessID, _ method: MethodPlan, _ passed: Arguments, _ result: ResultPlace, isIntercepted: Bool = false
    ) async throws -> [UInt8]? {
        if server.intercepts, !isIntercepted { return try await callIntercepted(id, method, passed, result) }
        let arguments = method.takesActors ? try passed.map { try References.replacingAny($0) } : passed
        var frame = CallFrame.current
        if admissions.hasPauses { try sender.checkPauses(for: id, method, frame) }
        // A transaction, a timer, a send, an idempotency key or a subscription may take the call over.
        if let purpose = frame.purpose {
            if try purpose.transaction?.takes(id, method, arguments, returning: result.type, sender) == true {
                return nil
            }
            if let bytes = try await sender.call(id, method, arguments, for: purpose, frame) { return bytes }
        }
        if let target = frame.castTarget, target.id == id {
            try await cast(id, method, arguments, frame)
            throw CastSent()
        }
        if let target = frame.copyTarget, target.id == id {
            return try await callCopy(target, method, arguments, result, frame)
        }
        if !isIntercepted || testHooks?.callsAreRemote != true, !method.passesObjects, let instance = table.instance(id)
        {
            guard instance.kind.kind == method.kind else { throw server.wrongKind(instance, method) }
            // The fast path: the mailbox is free, and the call needs neither a task of its own nor a wait for a save.
            if !frame.boundsLocalTurns, instance.copies?.isSynchronous != true, !instance.mayInterrupt(method),
                let scope = server.admit(frame, to: instance, method)
            {
                try await server.run(LocalTurn(instance: instance, scope: scope), method, arguments, result)
                if scope.id.givesWay { await Task.yield() }
                return nil
            }
            if instance.needsAdmission(frame) {
                try await server.untilAdmitted(&frame, to: instance, method)
            }
            do {
                if try await server.callLocally(instance, method, arguments, result, frame) { return nil }
            } catch {
                throw explained(error, in: id.hub)
            }
        }
        return try await sender.callRemotely(id, method, try sender.encode(arguments, for: id, method), frame)
    }

}

extension CallServer {
    /// Makes a local call that must wait for its turn, or needs a task that can be cancelled.
    ///
    /// - Returns: `false` if the process has moved.
    func callQueued(
        _ instance: Instance, _ method: MethodPlan, _ arguments: Arguments, _ result: ResultPlace, _ frame: CallFrame,
        reply: LocalReply? = nil
    ) async throws -> Bool {
        Placement.waitsForHub()
        guard case .entered(var turn) = try await enter(instance, frame, method) else { return false }
        turn.reply = reply
        frame.stopwatch?.begin(.method)
        defer { frame.stopwatch?.begin(reply == nil ? nil : .saving) }
        if frame.boundsLocalTurns || instance.mayInterrupt(method) {
            try await runInTask(turn, method, arguments, result, until: frame.boundsLocalTurns ? frame.limit : nil)
        } else {
            try await run(turn, method, arguments, result)
        }
        return true
    }

    /// Returns the local instance with this id, and throws if it has another type.
    ///
    /// Compares types instead of names, because a kind's name may be recomputed on each access.
    private func instance(_ id: ProcessID, as type: any DistributedActor.Type) throws -> Instance? {
        guard let instance = table.instance(id) else { return nil }
        guard ObjectIdentifier(instance.kind.type) == ObjectIdentifier(type) else {
            throw HubError(.wrongKind, "\(id) is a \(instance.kind.kind), not a \(type)", outcome: .notExecuted)
        }
        return instance
    }

    /// Starts a turn for `withLocal` if the local process can admit it immediately.
    ///
    /// - Returns: a turn whose actor has the given type, or `nil` if the caller must fall back to `enter`.
    @usableFromInline
    func enterAtOnce(_ id: ProcessID, as type: any DistributedActor.Type) throws -> LocalTurn? {
        let frame = CallFrame.current
        try frame.purpose?.transaction?.refuse("use withLocal", instead: "add a distributed method to the transaction")
        if case .key? = frame.purpose?.sort {
            let why = "\(id): a repeat would run the closure of withLocal again"
            let fix = "call a distributed method, or use withLocal outside withIdempotencyKey"
            throw HubError(.invalidConfiguration, "\(why): \(fix)", outcome: .notExecuted)
        }
        guard let instance = try instance(id, as: type), let scope = admit(frame, to: instance) else {
            return nil
        }
        return LocalTurn(instance: instance, scope: scope)
    }

    /// Starts a turn for `withLocal`, waiting if necessary.
    ///
    /// - Returns: a turn whose actor has the given type, or `nil` if the process does not run on this node.
    @usableFromInline
    func enter(_ id: ProcessID, as type: any DistributedActor.Type) async throws -> LocalTurn? {
        guard let instance = try instance(id, as: type) else { return nil }
        guard case .entered(let turn) = try await enter(instance, CallFrame.current) else { return nil }
        return turn
    }

    enum Entry {
        case entered(LocalTurn)
        /// The process has moved, so the call must take the remote path.
        case elsewhere
    }

    /// The fast path: starts an uncontended turn without the cost of an async function.
    fileprivate func admit(_ frame: CallFrame, to instance: Instance, _ method: MethodPlan? = nil) -> TurnScope? {
        let outer = frame.turn
        let limit = frame.limit
        if let limit, limit <= Clock.elapsed() { return nil }
        guard !pause.isOn, instance.isOwned, (outer?.depth ?? 0) < Limits.chainTurns else { return nil }
        guard instance.stateOnly == nil, !penalties.bars(instance), instance.dueTimers == nil else { return nil }
        let scope = TurnScope(mintTurn(), inside: outer, limit: limit, of: instance.info, method)
        guard case .run = instance.admit(scope.id) else { return nil }
        return scope
    }

    /// Waits until the mailbox admits a local call. The caller then runs the turn, and ends it with `leave`.
    ///
    /// - Parameter isCall: `false` for a turn of the hub's own, which does not wait for due timers.
    func enter(_ instance: Instance, _ frame: CallFrame, _ method: MethodPlan? = nil, isCall: Bool = true) async throws
        -> Entry
    {
        let outer = frame.turn
        let limit = frame.limit
        if let limit, limit <= Clock.elapsed() {
            throw HubError(refused: .deadlinePassed, "\(instance.id)", outcome: .notExecuted)
        }
        guard (outer?.depth ?? 0) < Limits.chainTurns else { throw chainTooLong(instance.id) }
        if pause.isOn, let refusal = await waitOutPause(until: limit ?? Clock.elapsed().advanced(by: callDeadline)) {
            return try elsewhere(refusal, instance)
        }
        guard instance.isOwned else { return try elsewhere(.partitioned, instance) }
        if let refusal = penalties.refusal(by: instance) { throw refusal }
        guard instance.stateOnly == nil else { return .elsewhere }
        if isCall { admitDueTimers(of: instance) }
        let scope = TurnScope(mintTurn(), inside: outer, limit: limit, of: instance.info, method)
        var admission = instance.admit(scope.id)
        var chain: [TurnID] = []
        if case .wait = admission, let outer {
            chain = outer.chain
            admission = instance.admit(scope.id, chain: chain)
        }
        switch admission {
        case .run: return .entered(LocalTurn(instance: instance, scope: scope))
        case .refuse(.stopped): return .elsewhere  // The read table decides whether the process will run again.
        case .refuse(let refusal): return try elsewhere(refusal, instance)
        case .wait: break
        }
        let now = Clock.elapsed()
        let deadline = limit ?? now.advanced(by: callDeadline)
        let ticket = outer.map { note(.queued(scope.id, instance, caller: $0.id), in: $0) }
        let priority = CallPriority(frame.urgency, since: now, until: deadline)
        let answer = await wait(for: scope.id, chain, of: instance, priority, at: now)
        waits.remove(ticket)
        switch answer {
        case .run:
            // Check again: during the wait the node may have paused or lost its lease, or the process been barred.
            let turn = LocalTurn(instance: instance, scope: scope)
            var refusal = await pause.isOn ? waitOutPause(until: deadline) : nil
            if refusal == nil, !scope.begins(for: priority) { refusal = .overloaded }
            let barred = penalties.refusal(by: instance)
            if refusal == nil, barred == nil, instance.isOwned { return .entered(turn) }
            try? leave(turn)
            if let barred { throw barred }
            return try elsewhere(refusal ?? .partitioned, instance)
        case .refused(let refusal): return try elsewhere(refusal, instance)
        case .failed(let error): throw error
        }
    }

    /// Handles a refusal: returns `.elsewhere` if the process has moved, and otherwise throws.
    private func elsewhere(_ refusal: Refusal, _ instance: Instance) throws -> Entry {
        if case .overloaded = refusal { admissions.watch.refused(by: instance.id) }
        switch refusal {
        case .redirect(let route):
            sender.raise(instance.id, to: route)
            return .elsewhere
        case .notHere:
            return .elsewhere
        default:
            throw HubError(refused: refusal, "\(instance.id)", outcome: .notExecuted)
        }
    }

}

extension NodePart {
    func chainTooLong(_ id: ProcessID) -> HubError {
        HubError(
            .tooLarge, "\(id): more than \(Limits.chainTurns) turns wait for each other", outcome: .notExecuted)
    }
}

// MARK: - Waiting

extension CallServer {
    /// Queues a call in the mailbox, and suspends until it is admitted, refused, cancelled or timed out.
    private func wait(
        for turn: TurnID, _ chain: [TurnID], of instance: Instance, _ priority: CallPriority, at now: Instant
    ) async -> TurnAnswer {
        let deadline = priority.deadline
        let timer = deadlines.add(.turn(turn, instance), at: deadline)
        defer { deadlines.cancel(timer) }
        // A task that is already cancelled still gets its turn, as on any actor. The exception is an instance whose
        // `run()` is being stopped, as for a move: the move may be waiting for this very task.
        let isCancellable = !Task.isCancelled || instance.read { $0.isBodyBarred || $0.body == .cancelled }
        return await withTaskCancellationHandler {
            await withUnsafeContinuation { continuation in
                let (admission, _) = instance.arrive(
                    turn, from: .local(expected: .none), chain: chain, priority: priority, waiter: .local(continuation),
                    at: now)
                switch admission {
                case .run: continuation.resume(returning: .run)
                case .refuse(.stopped): continuation.resume(returning: .refused(.notHere))
                case .refuse(let refusal): continuation.resume(returning: .refused(refusal))
                case .waiting:
                    // A cancellation or timeout before the call was queued had nothing to withdraw.
                    if isCancellable, Task.isCancelled { withdraw(turn, of: instance, .cancelled) }
                    if Clock.elapsed() >= deadline { withdraw(turn, of: instance, .deadlinePassed) }
                    if !chain.isEmpty { home?.calls.watchWaits(at: instance) }
                case .joined, .answer, .redirectHere:
                    continuation.resume(returning: .refused(.unknown))  // Only wire requests get these.
                }
            }
        } onCancel: {
            if isCancellable { withdraw(turn, of: instance, .cancelled) }
        }
    }

    /// Ends a local caller's turn.
    ///
    /// - Throws: ``HubError`` if the instance lost its quorum or lease meanwhile. This replaces the turn's result.
    @usableFromInline
    func leave(_ turn: LocalTurn) throws {
        let scope = turn.scope
        let instance = turn.instance
        guard endTurn(scope, of: instance, isAwaited: true, local: turn.reply).wasInterrupted || !instance.isOwned
        else {
            return
        }
        throw HubError(interrupted: "\(instance.id)" + (scope.method.map { ".\($0.name)" } ?? ""))
    }
}
