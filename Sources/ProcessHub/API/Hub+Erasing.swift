// SPDX-License-Identifier: Apache-2.0

public import HubCore
internal import HubWire

// Erases a process's data, including what a stop leaves behind: its history, and its sends. After a stop, the outbox
// drainer delivers those calls, and the ones that fail for good are kept as dead letters. `ErasureMachine` decides the
// next step, and this file performs that step.

extension Hub {
    /// Stops a process and deletes its data, also what a stop leaves behind. See <doc:ErasingData>.
    ///
    /// The process may run, sleep, have stopped or never have existed. Its sends are delivered or given up first. Its id
    /// and the digests of its idempotency keys stay, so a repeated key runs nothing. Its descendants are erased too.
    ///
    /// - Parameters:
    ///   - id: the process to erase.
    ///   - deadline: for the whole operation.
    ///   - cancellingActivities: whether to give up its activities instead of waiting for them.
    /// - Throws: ``HubError``: ``HubError/Code/deadlock`` if the process itself waits for this call,
    ///   ``HubError/Code/deadlineExceeded`` with the open sends and activities, ``HubError/Code/unknownKind`` if the
    ///   id is a misspelt one of an entity, ``HubError/Code/notStored``, and what a stop throws. Unless the outcome is
    ///   ``Outcome/notExecuted``, the process may be stopped and some of its data left. Repeating the call is safe.
    public func erase(_ id: ChildID, deadline: Duration = .seconds(30), cancellingActivities: Bool = false)
        async throws(HubError)
    {
        try TransactionScope.refuseStop()
        let end = Clock.elapsed().advanced(by: deadline)
        guard let ready = await runtime.calls.deadlines.within(deadline, { try await self.runtime.whenInformed() })
        else { throw HubError(.deadlineExceeded, "hub \(self.id) is not ready", outcome: .notExecuted) }
        if case .failure(let error as HubError) = ready { throw error }
        // A mistyped kind would erase nothing, and succeed. But a process that is no entity can have any id, so the kind
        // is checked only if the hub has nothing but entities, or the id looks like an entity's.
        let hasOnlyEntities = runtime.kinds.allSatisfy { $0.isSystem || node.calls.kinds.plan(of: $0)?.entity != nil }
        if hasOnlyEntities || entityKind(resembling: id) != nil { try await checkKind(ofErased: id) }
        // The parent comes last, so that a repeat of a failed erasure still finds the remaining descendants.
        let generations = runtime.descendants(of: [id])
        for child in [id] + generations.joined() { try checkMayErase(child) }
        for generation in generations.reversed() { try await erase(generation, by: end, cancellingActivities) }
        let startedMeanwhile = Array(runtime.descendants(of: [id]).joined())
        try await erase([id], by: end, cancellingActivities)
        try await erase(startedMeanwhile, by: end, cancellingActivities)
    }

    private func erase(_ ids: [ChildID], by end: Instant, _ cancelsActivities: Bool) async throws(HubError) {
        @Sendable func erase(_ id: ChildID) async throws(HubError) {
            var machine = ErasureMachine(id, by: end)
            machine.cancelsActivities = cancelsActivities
            try await run(&machine)
        }
        guard ids.count > 1 else {
            for id in ids { try await erase(id) }
            return
        }
        do {
            let (_, failed) = try await each(ids, atOnce: BulkLimits.concurrency.erasures) {
                try await erase($0)
                return true
            }
            if let first = failed.first { throw first.error }
        } catch {
            var error = error as? HubError ?? HubError(.cancelled, "\(error)", outcome: .unknown)
            error.outcome = .unknown  // Others may have been erased.
            throw error
        }
    }

    func run(_ machine: inout ErasureMachine) async throws(HubError) {
        try checkMayErase(machine.child)
        // A backfill holds only its place. Without that, the next deploy would call every match again.
        if let name = machine.child.backfillName { return try await haltInsteadOfStop(backfill: name) }
        let began = runtime.calls.mintEpoch()
        var pause = Duration.zero
        while true {
            let answer: ErasureMachine.Answer
            do {
                if pause > .zero { try await Task.sleep(for: pause) }
                answer = try await performStep(of: machine, since: began)
            } catch {
                let code: HubError.Code = error is CancellationError ? .cancelled : .notStored
                answer = .failed(error as? HubError ?? HubError(code, "\(error)", outcome: .unknown))
            }
            switch machine.heard(answer, at: Clock.elapsed()) {
            case .goOn(let time): pause = time
            case .erased: return
            case .failed(let error): throw error
            }
        }
    }

    /// Erases an entity, as ``erase(_:deadline:cancellingActivities:)`` does. Its next call finds a fresh one.
    ///
    /// - Parameters:
    ///   - type: the entity's kind.
    ///   - key: its name among the entities of that kind.
    ///   - deadline: for the whole operation.
    ///   - cancellingActivities: whether to give up its activities instead of waiting for them.
    /// - Throws: ``HubError``, as ``erase(_:deadline:cancellingActivities:)`` does.
    public func erase<E: Entity>(
        _ type: E.Type, _ key: String, deadline: Duration = .seconds(30), cancellingActivities: Bool = false
    ) async throws(HubError) {
        let id = ChildID(entity: key, of: node.calls.kinds.plan(of: type)?.kind ?? E.kind)
        try await erase(id, deadline: deadline, cancellingActivities: cancellingActivities)
    }

    /// Refuses the library's own processes, and a process that is waiting for this very call.
    private func checkMayErase(_ child: ChildID) throws(HubError) {
        try child.validate()
        guard !child.isSystem else {
            throw HubError(.invalidName, "\(child) belongs to the library, and cannot be erased", outcome: .notExecuted)
        }
        guard runtime.calls.server.occupied(among: [child], of: id).isEmpty else {
            let why = "\(child) cannot be erased by its own code or by a call that it waits for"
            throw HubError(.deadlock, why, outcome: .notExecuted)
        }
    }

    /// Performs the erasure's current step. `began` marks the erasure's start, so that older states can be recognized.
    private func performStep(of erasure: ErasureMachine, since began: Epoch) async throws -> ErasureMachine.Answer {
        let child = erasure.child
        let systemStates = runtime.handler.systemStates
        let time = max(.zero, Clock.elapsed().duration(to: erasure.deadline))
        let sharedStore = runtime.storage.flatMap { $0.isShared ? $0 : nil }
        switch erasure.step {
        case .stop:
            var options = StopOptions(deadline: time)
            options.leavesKeys = true
            try await stop(child, options: options)
        case .readProcess:
            if try await sharedStore?.hasState(of: child, before: began) == true { return .oldState }
            return .systemState(try await systemStates.savedSystemState(of: child, within: time))
        case .readDrainer: return .systemState(try await systemStates.estate(of: child, by: erasure.deadline))
        case .eraseInDrainer:
            for activity in erasure.activitiesToCancel {
                do {
                    try await giveUp(send: activity.id.text, of: child, deadline: time)
                } catch let error as HubError where error.code == .unknownProcess {}  // It has ended meanwhile.
            }
            if let drainer = systemStates.drainer(of: child) { return try await ask(drainer, for: erasure) }
        case .eraseInDeadLetters: return try await ask(systemStates.deadLetters(for: child), for: erasure)
        case .deleteLeftovers:
            for letter in erasure.cancelledActivities { try await discard(deadLetter: letter.text) }
            try await runtime.restorer.discardStatesSetAside(of: [child, child.drainer])
            // Ask all members too: this node may not know yet of a state that was just set aside. The time limit keeps
            // a silent member from blocking the erasure.
            _ = await runtime.calls.deadlines.within(min(time, Limits.pauseLimit)) {
                try await self.runtime.inquiries.askMembers(StoreInquiry(.discardAside, about: [child]))
            }
            // A transaction may have sent a part of the history ahead. Only a higher fence keeps that out now.
            let raisesFence = sharedStore != nil && runtime.durability.settings.allowsTransactions
            try await runtime.histories.stored?.erase(child, raisesFence: raisesFence)
            guard let sharedStore else { break }
            // Wait until the tombstone is in the store: reads on this node also see tombstones that are not written
            // yet.
            try await runtime.untilWritten([child])
            for id in [child, child.drainer, .deadLetters] { try await sharedStore.deleteUnusedChunks(of: id) }
        }
        return .done
    }

    /// Has the drainer or the dead letters erase the process's data. The answer lists the sends that are still open.
    private func ask(_ target: SystemTarget, for erasure: ErasureMachine) async throws -> ErasureMachine.Answer {
        var arguments = Arguments()
        arguments.append(erasure.child.rawValue)
        let call = SavedCall("erase(_:)", try arguments.encoded(with: runtime.calls.codec))
        let bytes = try await runtime.handler.systemStates.call(call, of: target, starts: false, by: erasure.deadline)
        return .openSends(try runtime.calls.codec.decode([String].self, from: bytes))
    }
}

// MARK: - Mistyped ids

extension Hub {
    /// Throws if the hub has nothing of this id, and the id is a kind's name or names a kind that is neither declared
    /// nor stored. Its erasure would succeed, and leave the entity that was meant. So this also throws if the members
    /// or the store cannot tell.
    package func checkKind(ofErased id: ChildID) async throws(HubError) {
        try id.validate()
        let similar = entityKind(resembling: id)
        let why: String
        if let kind = id.entityName?.kind {
            if runtime.kinds.contains(kind) { return }
            why = "the kind \(kind) is neither declared nor stored" + (similar.map { "; did you mean \($0)?" } ?? "")
        } else if let similar {
            why = "no entity of the kind \(similar) was erased: that needs its key, a condition, or --all"
        } else {
            return
        }
        do {
            if let kind = id.entityName?.kind, try await isDeclaredOrStored(kind, of: id) { return }
            if try await findsData(of: id) { return }
        } catch {
            let doubt = "\(id) may be misspelt, and that cannot be checked now: \(error)"
            throw HubError((error as? HubError)?.code ?? .notStored, doubt, outcome: .notExecuted, cause: error)
        }
        throw HubError(.unknownKind, why, outcome: .notExecuted)
    }

    /// The kind of entity that the id is or names, in any letter case.
    private func entityKind(resembling id: ChildID) -> ProcessKind? {
        let name = (id.entityName?.kind.rawValue ?? id.rawValue).lowercased()
        return runtime.kinds.filter { $0.rawValue.lowercased() == name && node.calls.kinds.plan(of: $0)?.entity != nil }
            .min()
    }

    private func isDeclaredOrStored(_ kind: ProcessKind, of id: ChildID) async throws -> Bool {
        let question = StoreInquiry(.kinds, [KindQuestion(kind: kind, mustRun: true).row])
        if try await !runtime.inquiries.askMembers(question).isEmpty { return true }
        guard runtime.storage != nil else { return false }
        // The tombstone of an earlier erasure counts, so that it can be repeated.
        if try await runtime.listing.heads(of: [id])[id] != nil { return true }
        return try await !runtime.listing.storedEntities(of: kind, after: nil).all.isEmpty
    }

    /// Whether an erasure of this process would delete anything; `true` if that cannot be found out.
    package func hasData(of child: ChildID) async -> Bool { (try? await findsData(of: child)) ?? true }

    private func findsData(of child: ChildID) async throws -> Bool {
        if runtime.isKnown(child) { return true }
        let copy = try await runtime.handler.systemStates.savedCopy(of: child, within: runtime.calls.callDeadline)
        if let copy, copy.hasState, !copy.state.isBlank { return true }
        if try await runtime.histories.stored?.page(of: SegmentID.summaries(of: child), limit: 1).first != nil {
            return true
        }
        return try await hasLeftovers(of: child)
    }

    func hasLeftovers(of child: ChildID) async throws -> Bool {
        if allStatesSetAside.contains(where: { $0.child == child }) { return true }
        if try await runtime.handler.systemStates.estate(of: child, by: nil).hasErasableData { return true }
        return try await deadLetters().contains {
            !$0.isErased && [$0.failed.sender.child, $0.failed.send.receiver.child].contains(child)
        }
    }
}
