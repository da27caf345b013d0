// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Logging
internal import Synchronization

// Wraps the methods of kinds that need more than a plain call. An entity's call is atomic: it is committed if the
// method returns, and rolled back if it throws. A call-back is committed with the call that it re-enters. In a debug
// build, a method of any other process that is declared read-only is checked for changes.

extension InstanceInfo {
    /// Runs `body` on the entity's running call, if the current code is part of that call.
    ///
    /// - Returns: `nil` for any other code.
    func inOpenCall<Value: Sendable, Failure>(_ body: (EntityCell.OpenCall) throws(Failure) -> Value) throws(Failure)
        -> Value?
    {
        // The code belongs to the call if it runs in the call's turn. In a kind without `run()`, any code does, since
        // it can only be a task that the method has detached.
        guard let entity, entity.kind.hasNoBody || CallFrame.current.turn?.process === self else { return nil }
        return try entity.state.withLock { state throws(Failure) in
            guard let call = state.call else { return nil }
            return try body(call)
        }
    }

    /// Reads the system state, including the uncommitted changes of the current call.
    func readSystemState<Value: Sendable>(_ body: (SystemState) -> Value) -> Value? {
        systemState?.state.withLock { state in
            body(inOpenCall { $0.draft.preview(over: state.scheduler) } ?? state.scheduler.state)
        }
    }
}

extension CallServer {
    /// Runs `body`, which is a method with its interceptors. For an entity, the changes are rolled back if `body`
    /// fails.
    ///
    /// - Parameters:
    ///   - isCall: `false` for a timer, which does not postpone the entity's expiry.
    ///   - discard: destroys the result, if the call fails after `body` has returned.
    func supervise(
        _ method: MethodPlan?, of instance: Instance, isCall: Bool = true, _ body: () async throws -> Void,
        discard: () -> Void = {}
    ) async throws {
        // A standby only reads, and its state is replaced meanwhile, so there is nothing to undo.
        guard instance.role == .active else { return try await body() }
        guard let entity = instance.kind.entity else { return try await check(method, of: instance, body) }
        let isOutermost = try await entity.beginCall(instance.actor)
        if entity.history != nil, let method { instance.info.entity?.note(call: method.name) }
        guard isOutermost else {
            defer { instance.info.entity?.callBackEnded() }
            return try await body()
        }
        defer { watchForChanges(afterCallOf: instance) }
        // A call postpones the entity's expiry. Allow for this node's clock being behind.
        if isCall, let expiry = entity.expiry, case let wall = wall.later(by: context.clocks.dispute.later) {
            systemState(of: instance.info, instance.kind).state.withLock {
                $0.scheduler.renew(expiry: expiry, at: wall)
            }
        }
        do {
            try await body()
            if Task.isCancelled, let refusal = refusal(ofCancelled: method, of: instance) {
                discard()
                throw refusal
            }
        } catch {
            // Roll back, unless only the encoding of the result has failed: that caller is told that the call was
            // executed.
            try await entity.concludeCall(instance.actor, !(error is ResultFault))
            throw error
        }
        do {
            try await entity.concludeCall(instance.actor, false)
        } catch {
            discard()
            throw error
        }
    }

    /// The error that rolls back a method which has returned after its cancellation, since it may have done only a part
    /// of its work.
    @inline(never)
    private func refusal(ofCancelled method: MethodPlan?, of instance: Instance) -> CallRefused? {
        let kind = instance.kind
        guard let name = method?.name, kind.methods[name] != nil, !kind.kind.isSystem,
            kind.entity?.finishesWhenCancelled == false, CallFrame.current.scope?.isOfCancelledCaller != true
        else { return nil }
        let why = "\(name) has returned after it was cancelled, so it is undone"
        kind.warn(
            .cancelledMethod, logger, why,
            fix: "give it a longer deadline, or set finishesWhenCancelled if it does all its work even then")
        return CallRefused(error: HubError(.cancelled, "\(instance.id): \(why)", outcome: .unknown))
    }

    /// Runs a closure of `withLocal` as a call of an entity.
    @usableFromInline
    func supervise<Value>(_ turn: LocalTurn, _ body: () async throws -> Value?) async throws -> Value? {
        var value: Value?
        do {
            try await supervise(nil, of: turn.instance) {
                turn.instance.info.entity?.note(call: "(withLocal)")
                value = try await body()
            }
        } catch let refused as CallRefused {
            throw refused.error
        }
        return value
    }

    /// Handles the expiry timer: stops the entity if it has had no call for its expiry time.
    func expire(entity instance: Instance) {
        let expiry = instance.kind.entity?.expiry
        let wall = wall
        let doubt = context.clocks.dispute.earlier
        let hasExpired = instance.info.systemState?.state.withLock {
            $0.scheduler.hasExpired(after: expiry, at: wall, doubt: doubt)
        }
        guard hasExpired == true else { return }
        instance.info.entity?.history?.stopper.withLock { $0 = CallOrigin(.timer, name: "expiry") }
        instance.info.requestStop(always: true)
    }

    /// Runs `body`, and warns if a method that is declared read-only has changed the state.
    private func check(_ method: MethodPlan?, of instance: Instance, _ body: () async throws -> Void) async throws {
        let kind = instance.kind
        guard kind.checksReads, kind.hasNoBody, let handover = kind.handover, let name = method?.name,
            handover.saving.reads.contains(name), instance.readMailbox({ $0.runningCount == 1 })
        else { return try await body() }
        let turns = instance.readMailbox { $0.version }
        let before = await handover.comparable(instance.actor, stateCodec)
        try await body()
        // A call-back may have made the change.
        guard await handover.comparable(instance.actor, stateCodec) != before,
            instance.readMailbox({ $0.version == turns && $0.runningCount == 1 })
        else { return }
        kind.warn(
            .changingRead, logger,
            "\(name) is listed in reads but has changed the state, so a crash may lose the change",
            fix: "take it out of reads")
    }
}

extension CallSender {
    /// Refuses a second call in the closure of a timer or a send, which can record only one. It forgets the first call's
    /// kind, so that the timer or send fails even if the closure ignores the error.
    ///
    /// The first call normally ends the closure by throwing. A second is reached only if the closure ignores errors, or
    /// in an entity, where a recorded call without a result returns normally.
    func checkIsFirst(_ method: MethodPlan, of purpose: CallPurpose) throws(HubError) {
        guard let first = purpose.result.withLock({ $0.kept?.method }) else { return }
        purpose.result.withLock { $0.kind = nil }
        let text = "the closure of a timer or a send calls \(method.name) after \(first), but only one call is kept"
        throw HubError(.invalidConfiguration, text + ": give each a timer or a send of its own", outcome: .notExecuted)
    }
}
