// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import HubWire
internal import Logging
internal import Synchronization

// The asynchronous work that an instance's state machine asks for: taking, giving and merging states, waiting for the
// copies, and calling `run()` and `terminate`. Each result returns to the instance as an event.
//
// A *duplicate* is a second instance of the same process, as after a partition. To *label* a state is to add its
// lineage.
extension Instances {
    func perform(_ work: InstanceEffect.Work, _ id: WorkID, for instance: Instance) async {
        var result = InstanceEvent.done(id)
        switch (work, instance.copies, instance.owner.copies) {
        case (.takeState, _, _):
            instance.info.systemState?.announceReports(of: instance)
            result = .stateTaken(id, await takeState(of: instance))
        case (.takeStoppedState(let leavesKeys), _, _):
            result = .stateTaken(id, await takeStoppedState(of: instance, leavesKeys: leavesKeys))
        case (.passOnPendingMessages, _, _):
            let wall = calls.wall
            if let (drainer, handoffs) = instance.info.systemState?.state.withLock({
                $0.scheduler.takeHandoffs(at: wall)
            }) {
                result = .done(id, failure: await instance.owner.systemStates?.deliver(handoffs, to: drainer))
            }
        case (.takeDuplicateState(let mailbox), _, _):
            result = .stateTaken(id, await takeDuplicateState(of: instance, with: mailbox))
        case (.give(let state), _, _): result = .done(id, failure: await give(state, to: instance))
        case (.merge(let state, let mailbox), _, _):
            result = .done(id, failure: await merge(state, into: instance, mailbox))
        case (.awaitSystemState, _, _): await instance.info.systemState?.untilSnapshotsUnblocked()
        case (.tellRole(let role), _, _): await tell(role, to: instance)
        case (.terminate(let end), _, _): if !calls.hasCrashed { await terminate(instance, end) }
        case (.label(let state), let stream?, let durability?):
            result = .stateLabelled(id, await durability.label(state, of: stream.id))
        case (.recover(let start), let stream?, let durability?):
            result = .recovered(id, await durability.recover(start.activating(stream.child)))
        case (.awaitCopies, _, _): return awaitCopies(id, of: instance)
        case (.label, _, _), (.recover, _, _): preconditionFailure("only an instance with copies asks them")
        }
        instance.post(result)
    }

    /// Does the work `takeState`. It is separate from `perform` because every saved call needs it, and would otherwise
    /// allocate an async frame with room for all other kinds of work.
    @inline(never)
    func postState(of instance: Instance, for id: WorkID) async {
        instance.post(.stateTaken(id, await takeState(of: instance)))
    }

    /// Posts an event once the copies have the instance's changes. This needs no task.
    func awaitCopies(_ id: WorkID, of instance: Instance) {
        guard let stream = instance.copies else { preconditionFailure("only an instance with copies asks them") }
        stream.afterCopied(by: nil) { instance.post(.stateCopied(id, $0 == nil, callersWait: stream.callersWait)) }
    }

    /// Briefly pauses an instance between turns and takes its state.
    ///
    /// - Returns: `nil` if the instance is moving or ending, or its turns do not end in time.
    func snapshot(of instance: Instance) async throws(SealFault) -> HandedState? {
        let (promise, reader) = (Promise<Result<HandedState, SealFault>>(), calls.mintTurn().sequence)
        instance.state.withLock { $0.inFlightWork.readers[reader] = promise }
        instance.post(.snapshotAsked(reader: reader))
        let result = await promise.value()
        return result == .failure(.busy) ? nil : try result.get()
    }

    /// Takes and encodes the instance's state. The result does not contain the mailbox's data yet.
    func takeState(of instance: Instance) async -> Result<HandedState, SealFault> {
        if let kept = instance.stateOnly?.state { return .success(kept.taken(with: kept.mailbox)) }
        guard let handover = instance.kind.handover else { return .failure(.noState("it does not support handover")) }
        if let systemState = instance.info.systemState, instance.isHandingOver {
            systemState.state.withLock { $0.scheduler.endDifferences() }
        }
        return await run(.takingState, of: instance) { try await handover.take(instance.actor, calls.stateCodec) }
    }

    /// Takes the last state of a process that is being stopped, with an entry that records the stop.
    ///
    /// - Parameter leavesKeys: whether its idempotency keys are to outlive it.
    private func takeStoppedState(of instance: Instance, leavesKeys: Bool) async -> Result<HandedState, SealFault> {
        if let kept = instance.stateOnly?.state, kept.isFramed, let contents = try? FramedStateContents(kept) {
            let kind = instance.stateOnly?.kind ?? instance.kind.kind
            let systemState = calls.server.systemState(of: instance.info, calls.kinds.plan(of: kind))
            systemState.adopt(kept, contents, hasSecrets: false)
            systemState.state.withLock { $0.scheduler.settings.kind = kind }
        }
        let drainer = instance.owner.systemStates?.drainer(of: instance.child)
        let keys = KeysForDrainer(isAsked: leavesKeys, hasTransactions: instance.owner.transactions != nil)
        instance.info.systemState?.announceReports(of: instance)
        instance.info.systemState?.state.withLock { $0.scheduler.freeze(for: drainer, leaving: keys) }
        let entity = (instance.stateOnly?.kind.flatMap(calls.kinds.plan(of:)) ?? instance.kind).entity
        let host = entity?.history == nil ? nil : calls.home?.environment(of: instance.owner.visibleHub)?.history.load()
        return await takeState(of: instance).flatMap { state in
            let last = instance.endingHistory(in: state, of: entity, host, at: calls.historyWall)
            return Result { () throws(SealFault) in try last.withStopEntry(leaving: keys) }
        }
    }

    /// Takes the state of the losing duplicate, for a merge; `.busy` if there is nothing to merge.
    private func takeDuplicateState(of instance: Instance, with mailbox: MailboxCopy) async -> Result<
        HandedState, SealFault
    > {
        // If the state has copies, nothing is handed over here: the surviving instance finds it there when it next
        // makes the copies refuse earlier instances.
        guard let handover = instance.kind.handover, instance.copies?.hasState != true else { return .failure(.busy) }
        instance.info.systemState?.state.withLock { $0.writer.forgetJournal() }
        return await run(.merging, of: instance) {
            let state = try await handover.take(instance.actor, calls.stateCodec).taken(with: mailbox)
            return try handover.merges(state, calls.stateCodec) ? .success(state) : .failure(.busy)
        }.flatMap { $0 }
    }

    /// Loads a state into the instance's actor.
    ///
    /// - Parameter turn: set if a start waits for this.
    /// - Returns: the error text; `nil` on success.
    func give(_ handed: HandedState, to instance: Instance, as turn: TurnID? = nil) async -> String? {
        if let stateOnly = instance.stateOnly {
            stateOnly.state = handed
            return nil
        }
        guard let handover = instance.kind.handover else { return "the kind does not support handover on this node" }
        let failure = await inTime(.givingState, of: instance, as: turn) {
            try await handover.give(handed, instance.actor, self.calls.stateCodec)
        }
        if failure?.hasPrefix(StartFault.unreadablePrefix) != false {
            calls.observatory.note(
                unreadable: ProcessID(hub: instance.owner.visibleHub, child: instance.child), failure)
        }
        return failure
    }

    /// Merges a duplicate's state into this instance. Returns the error text; `nil` on success.
    private func merge(_ theirs: HandedState, into instance: Instance, _ mailbox: MailboxCopy) async -> String? {
        instance.info.systemState?.state.withLock { $0.writer.forgetJournal() }
        guard let handover = instance.kind.handover,
            case .success(let mine) = await inTime({ try await self.takeState(of: instance).get().taken(with: mailbox) }
            )
        else { return "the surviving instance gave none" }
        let failure = await inTime(.merging, of: instance) { [codec = calls.stateCodec] in
            // Only instances without copies merge here. The second of them began empty, so the two states have no
            // common past, and no fork is passed.
            if let state = try handover.resolve(mine, [theirs], nil, codec) {
                try await handover.give(state, instance.actor, codec)
            }
        }
        // Roll back, so that no partially merged state remains.
        if failure != nil { _ = await give(mine, to: instance) }
        return failure
    }

    func runBody(of instance: Instance) async {
        var failure: String?
        bodies.add(instance)
        do {
            if let process = instance.actor as? any HubProcess, instance.read({ $0.body == .runs }) {
                try await Placement.$current.withValue(Placement(in: instance)) {
                    try await code(.body, of: instance).run { try await process.runLocally(in: instance) }
                }
                if !Task.isCancelled { noteReturn(ofBodyOf: instance) }
            }
        } catch _ where Task.isCancelled {
            // An error from a cancelled body is not a failure.
        } catch {
            let cause = "\(type(of: error))"
            failureLog.note(
                "a process failed", of: instance.id, instance.kind.kind, cause: cause, ["error": "\(cause)"])
            failure = String(describing: error).capped(bytes: Limits.shownBytes)
        }
        bodies.remove(instance)
        if Task.isCancelled { instance.hadCancelledBody.store(true, ordering: .relaxed) }
        instance.post(.bodyEnded(failure: failure))
        instance.hasBodyThrown.store(false, ordering: .relaxed)
    }

    /// Warns if a `run()` that was cancelled once and started again has returned without a stop.
    private func noteReturn(ofBodyOf instance: Instance) {
        guard instance.hadCancelledBody.load(ordering: .relaxed), !instance.kind.hasNoBody, !instance.info.isStopAsked
        else { return }
        instance.kind.warn(
            .endedRun, logger, as: .error,
            "run() has ended after it was cancelled and called again on the same actor, as when a move fails or the "
                + "quorum returns. A loop over an AsyncStream ends at once then, because cancellation finishes the stream",
            fix: "make the stream in run(), and keep the waiting work in a property")
    }

    func tell(_ role: Role, to instance: Instance, as turn: TurnID? = nil) async {
        instance.info.update { $0.role = role }
        guard instance.owner.signal?.tells(role) == true else { return }
        await code(.roleChange, of: instance).run(as: turn) {
            await (instance.actor as? any HubProcess)?.tell(role)
        }
    }

    private func terminate(_ instance: Instance, _ end: InstanceEnd) async {
        let turn =
            instance.state.withLock { $0.inFlightWork.lastTurn } ?? (end.refusal == .stopped ? calls.mintTurn() : nil)
        await Placement.$current.withValue(Placement(in: instance)) {
            await code(.termination, of: instance).run(as: turn) {
                await (instance.actor as? any HubProcess)?.tell(TerminationReason(end.reason))
            }
        }
    }
}

extension HubProcess {
    fileprivate nonisolated func runLocally(in instance: Instance) async throws {
        try await whenLocal { process in
            do { try await process.run() } catch {
                if !Task.isCancelled { instance.hasBodyThrown.store(true, ordering: .relaxed) }
                throw error
            }
        }
    }

    fileprivate nonisolated func tell(_ role: Role) async { await whenLocal { await $0.roleChanged(to: role) } }
    fileprivate nonisolated func tell(_ end: TerminationReason) async { await whenLocal { await $0.terminate(end) } }
}
