// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Synchronization

// An entity's part in a transaction. A transaction is a chain of calls, the *steps*, through its entities in the order
// of their ids. `Participant.swift` has the whole story.
//
// 1. The entity runs its methods and keeps its turn, so that no other call runs. It encodes its *row*, the state that a
//    commit would save.
// 2. It calls the next entity with the rows so far. The last entity gives all rows to the `Committer`.
// 3. The outcome returns along the chain. After a commit, each entity answers at once.
// 4. An entity that does not learn the outcome restarts without saving. Its next instance first sets a fence, so that
//    it either finds the commit or prevents it.
extension Transactions: TransactionHost {
    func takePart(in call: WireCall) async throws -> [UInt8] {
        do {
            let reply = try await run(call)
            OnceCall.current?.hasRun.store(true, ordering: .relaxed)
            return reply.bytes
        } catch let thrown as ThrownInStep {
            OnceCall.current?.hasRun.store(thrown.hasRun, ordering: .relaxed)
            return try codec.encode(thrown)
        } catch let error as HubError {
            throw CallRefused(error: error)
        }
    }

    func queued(_ call: WireCall) {
        guard (try? TransactionStep(decoding: call.arguments))?.rows.isEmpty == false else { return }
        refuseSteps(at: call.instance) { $0.noteRows(of: call.request) }
    }

    /// Refuses the steps that `change` has removed from the mailbox, because they would wait for a lead.
    private func refuseSteps(at instance: Instance, _ change: (inout Mailbox) -> [TurnID]) {
        let removed = instance.state.withLock { change(&$0.life.mailbox) }
        for case .wire(let call) in removed.compactMap(instance.takeWaiter) {
            // Only steps that could be decoded were marked.
            guard let step = try? TransactionStep(decoding: call.arguments) else { continue }
            calls.server.answer(call, .error(held.withLock { $0.refuse(step, at: Clock.elapsed()) }))
        }
    }

    /// Runs the entity's methods and waits for the commit, as one call that is rolled back if either fails.
    private func run(_ call: WireCall) async throws -> StoredReply {
        let instance = call.instance
        guard let step = try? TransactionStep(decoding: call.arguments), step.parts[0].child == instance.child else {
            throw ArgumentFault(reason: "not a step of a transaction")
        }
        guard let committer else { throw Committer.unfitStore }
        guard let stream = instance.copies, stream.isSynchronous else {
            let why = "\(instance.kind.kind) saves at intervals, so it cannot take part in a transaction"
            throw HubError(inTransaction: why + ": remove its `replication` and `saving`, or use a send")
        }
        var participant = Participant(step, call.priority, timeout: durability.transactionTimeout, at: Clock.elapsed())
        let commitWait = committer.expectedWait
        try held.withLock { held throws(HubError) in try held.begin(&participant, commitWait: commitWait) }
        if step.isForLead { refuseSteps(at: instance) { $0.lead(in: call.turn) } }
        var failure: (any Error)?
        var lateMove: (any Error)?
        var reply = StoredReply.empty
        do {
            try await calls.server.supervise(nil, of: instance) {
                try committer.checkStore()
                let state = try await runMethods(of: &participant, in: call, reply: &reply)
                if step.isForLead, home?.mayMixReleases(hub) == true {
                    // The caller cannot move the included entities, which it does not know. If a move fails, so does
                    // the step, with an error that names the method or says that the move was late.
                    let included = participant.step.parts.dropFirst()
                    do { _ = try await moveEntities(of: included, by: participant.readyBy) } catch { lateMove = error }
                }
                try await traced("wait", of: instance.child) {
                    try await commit(state, of: stream, as: &participant, with: committer, call.stopwatch)
                }
            }
        } catch {
            failure = (error as? HubError)?.code == .unknownMethod ? lateMove ?? error : error
        }
        let code = (failure as? HubError)?.code
        held.withLock { [participant] in $0.end(participant, failing: code, at: Clock.elapsed()) }
        // If the transaction has committed but the call then failed here, only the store has its changes. Treat the
        // outcome as unknown, which restarts the entity from the store.
        end(
            stream, of: instance,
            as: participant.outcome == .executed && failure != nil ? .unknown : participant.outcome)
        if let failure, participant.outcome != .executed || hasCrashed { throw failure }
        call.isCommitted.store(true, ordering: .relaxed)
        return reply
    }

    private func end(_ stream: CopyStream, of instance: Instance, as outcome: Outcome) {
        if outcome == .unknown {
            meters.count(.transactionRestart)
            // Restart the entity from the store. Calls wait for the new instance.
            instance.post(.judged(reverts: true))
        }
        durability.post(.rowEnded(stream.id, outcome))
    }

    /// Runs the entity's recorded calls, and returns the state that a commit would save.
    ///
    /// - Parameter reply: is set to the step's reply after a commit.
    private func runMethods(of participant: inout Participant, in call: WireCall, reply: inout StoredReply)
        async throws -> HandedState
    {
        let instance = call.instance
        let step = participant.step
        let timer = deadlines.add(.action { instance.cancel(call.turn) }, at: participant.readyBy)
        defer { deadlines.cancel(timer) }
        do {
            // Hide the idempotency key: only the first entity gets it, and a method must not depend on which entity is
            // first.
            try await OnceCall.$current.withValue(nil) {
                for kept in step.parts[0].calls {
                    let scope = TransactionScope(step.isForLead ? .methodOfLead(instance.child) : .method)
                    reply = try step.reply(returning: try await invoke(kept, on: instance, in: scope))
                    if step.isForLead { try participant.include(scope.parts) }
                }
            }
        } catch {
            throw call.isCancelled ? participant.late : error
        }
        do {
            guard !call.isCancelled,
                var state = try await instance.kind.entity?.previewCall(instance.actor, call.once, reply)
            else { throw participant.late }
            state.mailbox = instance.readMailbox { [reply] in $0.copy(committing: call.request, reply: reply) }
            return state
        } catch {
            let why = "\(instance.id): a transaction is undone, because \((error as? SealFault)?.text ?? "\(error)")"
            throw error as? HubError ?? HubError(.unsavableState, why, outcome: .notExecuted)
        }
    }

    /// Runs one method, and returns its encoded result.
    private func invoke(_ kept: SavedCall, on instance: Instance, in scope: TransactionScope) async throws -> [UInt8] {
        let kind = instance.kind
        guard let method = kind.methods[kept.method] else {
            throw HubError(
                .unknownMethod, "\(kind.kind) has no method \(kept.method) on \(name)", outcome: .notExecuted)
        }
        instance.info.entity?.note(call: method.name)
        let meter = method.transactionMeter
        let weight = meter.count()
        let began = Clock.elapsedNanoseconds()
        defer { if weight > 0 { meter.record(Clock.elapsedNanoseconds() &- began, weight: weight) } }
        var hasRun = false
        var result: [UInt8] = []
        do {
            try await calls.server.chain(around: method, of: instance, isCast: false).run {
                hasRun = true
                result = try await scope.run {
                    try await method.call(on: instance.actor, bytes: kept.arguments, codec: codec)
                }
            }
            return result
        } catch {
            meter.countError(isDeclared: kind.errors.contains(error))
            if let fault = error as? ResultFault {
                throw HubError(
                    .unencodableResult, "\(instance.id).\(method.name): \(fault.reason)", outcome: .notExecuted)
            }
            if error is CallRefused || error is ArgumentFault || error is RemoteError { throw error }
            guard let form = kind.errors.encoded(error, with: codec), form.bytes.count <= Limits.keptReplyBytes else {
                throw kind.described(error, logger)
            }
            let encoded = EncodedError(kind: kind.kind.rawValue, type: form.name, bytes: form.bytes)
            throw ThrownInStep(error: encoded, hasRun: hasRun)
        }
    }

    /// Passes the entity's row to the next entity or to the store, and throws unless it is committed. Cancellation does
    /// not end this short wait, because an unknown outcome would cost a restart.
    private func commit(
        _ state: HandedState, of stream: CopyStream, as participant: inout Participant, with committer: Committer,
        _ stopwatch: Stopwatch?
    ) async throws {
        stopwatch?.begin(.saving)
        let child = stream.child.id
        held.withLock { $0.note(.saves, of: child) }
        let end = participant.readyBy
        guard case .found(let copy?) = await durability.find({ .rowAsked(stream.id, $0, state, until: end) }) else {
            let why = "\(child) cannot commit on \(name): the store does not answer, or the instance is replaced"
            throw HubError(.deadlineExceeded, why, outcome: .notExecuted)
        }
        try await notifyTestHooks(copy, of: child, isCommitted: false)
        let row = try await committer.row(copy, of: child, by: end)
        switch try participant.pass(on: row, at: Clock.elapsed()) {
        case .call(let step, let priority):
            held.withLock { $0.note(.entity(step.parts[0].child), of: child) }
            try await send(step, priority, as: &participant, stopwatch)
        case .commit(let rows, let end):
            held.withLock { $0.note(.commit, of: child) }
            let failure = await committer.commit(rows, until: end)
            participant.heard(fromStore: failure?.outcome ?? .executed)
            if let failure { throw failure }
            meters.count(.transaction)
        }
        try await notifyTestHooks(copy, of: child, isCommitted: true)
    }

    /// Calls the next entity. The call has no call chain, so it is never admitted as a call-back, and no deadlock probe
    /// follows it.
    private func send(
        _ step: TransactionStep, _ priority: CallPriority, as participant: inout Participant, _ stopwatch: Stopwatch?
    ) async throws {
        let sender = calls.sender
        let (id, method) = receiver(of: step)
        let open = sender.openCalls.open(to: id.child, mint: mintRequest)
        defer { sender.openCalls.close(open) }
        let machine = participant.outgoingCall(open.request, seen: table[id]?.route?.epoch ?? .none)
        let call = RemoteCall(
            id, method, try encode(step), .call(chain: []), machine: machine, oldestOpen: open.oldest,
            priority: priority,
            stopwatch: stopwatch)
        sender.begin(call, sender.routing(for: call, machine), at: Clock.elapsed())
        let timer = deadlines.add(.remote(call), at: call.deadline)
        if !call.armDeadline(timer) { deadlines.cancel(timer) }
        do {
            switch await call.ending() {
            case .result([]): participant.heard(.committed, to: call.machine)
            case .result(let bytes): throw try codec.decode(ThrownInStep.self, from: bytes)
            case .failure(let error): throw error
            }
        } catch {
            var known = error as? HubError
            if let code = known?.code { known?.code = participant.code(passingOn: code) }
            participant.heard(known.map { .failed($0.outcome) } ?? .threw, to: call.machine)
            guard participant.outcome == .unknown else { throw known ?? error }
            let why = known?.message ?? "\(call.place): \(HubError.Code.connectionLost.words)"
            throw HubError(known?.code ?? .connectionLost, why, outcome: .unknown)
        }
    }

    /// Lets a test crash the node before and after the commit, as at any save.
    private func notifyTestHooks(_ row: FoundCopy, of child: ChildID, isCommitted: Bool) async throws(HubError) {
        guard let testHooks else { return }
        testHooks.onSave(Save(child: child, epoch: row.epoch, number: row.number, isAcknowledged: isCommitted))
        guard testHooks.hasCrashed else { return }
        // The error must not get out before the node's connections are closed.
        try? await Task.sleep(for: Limits.pauseLimit)
        throw HubError(.nodeStopped, "node \(name) has crashed", outcome: .unknown)
    }
}
