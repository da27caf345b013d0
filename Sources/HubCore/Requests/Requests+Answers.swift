// SPDX-License-Identifier: Apache-2.0

// The second half of an operation, such as a start or a stop, on the node that requested it. The owners of the children
// answer for each chunk of an ``AskedOperation``. A caller gets an answer only once this node's registry shows the
// result too, so that it can use the child at once. Until then the answer is *unseen*. Rollbacks and deadlines are also
// handled here.

extension Requests {
    /// Handles an owner's answers: queues them until they are visible here, or retries if the request was outdated or
    /// the child may be asleep.
    mutating func answered(
        _ key: RequestID, _ chunk: UInt32, _ items: [ItemAnswer], from node: NodeName, _ hub: inout HubContext
    ) {
        if node == hub.node { hub.decided.forgetAnswered(ChunkKey(operation: key, chunk: chunk)) }
        let number = key.sequence
        guard asked.read(number, { $0.key }) == key, var operation = asked.removeValue(forKey: number) else { return }
        var isOutdated = false
        var missed: [UInt8] = []
        for item in items {
            switch item.result {
            case .decided(let outcome, _) where hub.settings.registry.isRecorded && operation.mayHideSleeper(outcome):
                missed.append(item.place)
            case .decided(let outcome, let stamp):
                guard hub.registry.observe(stamp, from: node, at: hub.now, into: &hub.step.actions),
                    operation.heard(outcome, stamp, chunk: chunk, place: item.place, view: hub.view?.version ?? 0)
                else { continue }
                // Only its host knew this child, so no registry entry will announce the stop here. Report the erasure
                // of its state now, because the caller must not find that state afterwards.
                if case .stopped(_, holders: 0) = outcome {
                    let child = operation.id(chunk: chunk, place: item.place)
                    hub.step.announce(.erased(StoppedChild(child, at: stamp, kind: nil)))
                }
                unseen.append(UnseenItem(operation: number, chunk: chunk, place: item.place, since: hub.now))
            case .outdated(let stamp):
                guard hub.registry.observe(stamp, from: node, at: hub.now, into: &hub.step.actions) else { continue }
                if !operation.hasAsked(chunk, above: stamp) { isOutdated = true }
            }
        }
        if !missed.isEmpty { lookUpAgain(missed, of: chunk, &operation, &hub) }
        asked[number] = operation
        if isOutdated { askAnew(number, chunk, &hub) }
    }

    /// Retries a chunk with a new stamp, because the owner has a newer entry.
    private mutating func askAnew(_ number: UInt64, _ chunk: UInt32, _ hub: inout HubContext) {
        guard var operation = asked.removeValue(forKey: number) else { return }
        if operation.phase == .asking, hub.acts {
            operation.stamp = hub.registry.mint(at: hub.now)
            request(&operation, chunk, &hub)
        }
        asked[number] = operation
    }

    /// Answers callers as soon as the results are visible to this node's lookups, lists and calls.
    mutating func reportVisibleAnswers(_ hub: inout HubContext) -> Bool {
        guard unseen.count > 0, !(hub.registry.hasDirty) else { return false }
        while hub.budget > 0, let number = unseen.first?.operation {
            guard var operation = asked.removeValue(forKey: number) else {
                // The operation has ended.
                _ = unseen.popFirst()
                hub.budget -= 1
                continue
            }
            let answers = reportVisibleAnswers(of: &operation, number, &hub)
            asked[number] = operation
            guard answers.didAny else { continue }
            hub.step.answer(number, answers.settled)
            if !turns.isEmpty { for answer in answers.settled { endTurn(of: number, on: answer.child) } }
            progressed(number, &hub)
        }
        return true
    }

    mutating func recheckAnswers(for child: ChildID) {
        for item in awaited.removeValue(forKey: child) ?? [] { unseen.append(item) }
    }

    /// Dequeues the consecutive answers of one operation and returns those that can be reported.
    mutating func reportVisibleAnswers(
        of operation: inout AskedOperation, _ number: UInt64, _ hub: inout HubContext
    ) -> (settled: [ChildAnswer], didAny: Bool) {
        var settled: [ChildAnswer] = []
        var didAny = false
        while hub.budget > 0, unseen.first?.operation == number, let item = unseen.popFirst() {
            hub.budget -= 1
            guard let (outcome, stamp) = operation.unseen(chunk: item.chunk, place: item.place) else { continue }
            let child = operation.id(chunk: item.chunk, place: item.place)
            let idle = operation.work.idleTime(at: operation.index(chunk: item.chunk, place: item.place))
            guard
                shows(outcome, stamp, of: child, askedAt: operation.stamp, &hub)
                    || mayHaveSlept(item, after: idle, since: stamp, &hub),
                !awaitsEarlierStop(item, outcome, stamp, of: child, &hub)
            else {
                awaited[child, default: []].append(item)
                continue
            }
            didAny = true
            if let answer = operation.seen(chunk: item.chunk, place: item.place) { settled.append(answer) }
            if operation.releaseChildren(of: child, at: hub.now) { runnable.append(number) }
        }
        return (settled, didAny)
    }

    /// Whether an unregistered child was stopped, and this node still lists it, as after a partition. The tombstone of
    /// an earlier stop is then on its way. The wait is short, because the entry may also have raced the stop.
    private func awaitsEarlierStop(
        _ item: UnseenItem, _ outcome: ChildOutcome, _ erased: Stamp, of id: ChildID, _ hub: inout HubContext
    ) -> Bool {
        guard case .stopped(_, holders: 0) = outcome, let slot = hub.registry.slot(of: id),
            hub.registry.desired(of: slot) == .running, hub.registry.isRegistered(slot),
            hub.registry.since(of: slot) <= erased, case let end = item.since.advanced(by: Limits.operationRetry),
            hub.now < end
        else { return false }
        hub.due.add(.child(hub.registry.reference(to: slot)), at: end)
        return true
    }

    /// Whether a started child may be asleep again. Sleeps are not replicated, so its entry may then never arrive here.
    private func mayHaveSlept(_ item: UnseenItem, after idle: Duration?, since start: Stamp, _ hub: inout HubContext)
        -> Bool
    {
        guard let idle, item.since.duration(to: hub.now) >= Limits.operationRetry * 2 * max(1, hub.settings.distance),
            hub.isConfirmed()
        else { return false }
        return hub.registry.mint(at: hub.now).isLate(for: start, by: idle)
    }

    /// Whether this node's registry shows the outcome or a later state, or never will because it is not replicated.
    private mutating func shows(
        _ outcome: ChildOutcome, _ stamp: Stamp, of id: ChildID, askedAt: Stamp, _ hub: inout HubContext
    ) -> Bool {
        if outcome.isFailure || outcome.unregisteredRoute != nil { return true }
        if case .stopped(_, holders: 0) = outcome { return true }
        guard let slot = hub.registry.slot(of: id), hub.registry.desired(of: slot) != nil else { return stamp == .zero }
        // The owner decided this request late, so its entry is ordered by the time of the request. An entry from after
        // the request supersedes it, even with a lower stamp.
        let isOvertaken = stamp.isLate(for: askedAt) && hub.registry.since(of: slot) > askedAt
        guard isOvertaken || hub.registry.holds(slot, at: stamp) else { return false }
        guard case .started(let route, _) = outcome else { return true }
        if hub.registry.desired(of: slot) == .stopped || hub.registry.hasEnded(stamp, of: slot)
            || hub.hosts(of: slot).contains(where: { $0.epoch >= route.epoch })
        {
            return true
        }
        return hasEnded(route, slot, &hub)
    }

    private mutating func hasEnded(_ route: Route, _ slot: Slot, _ hub: inout HubContext) -> Bool {
        var walk = hub.registry.walk(slot)
        while let known = hub.registry.next(&walk) {
            if known.node == route.node, known.copy.hasEnded(route.epoch) { return true }
        }
        return false
    }

    /// Advances an operation after a child was answered.
    private mutating func progressed(_ number: UInt64, _ hub: inout HubContext) {
        if isAsked(number, { $0.mustUndo }) { undo(number, &hub) }
        if isAsked(number, { $0.hasMore }) { runnable.append(number) }
        finishIfDone(number, &hub)
    }

    // MARK: - Completion

    /// Starts a second operation that stops the children which this one has started.
    private mutating func undo(_ number: UInt64, _ hub: inout HubContext) {
        let end = asked.read(number, { $0.deadline }) ?? hub.now
        let deadline = max(end, hub.now.advanced(by: Limits.operationDeadline))
        guard let undo = asked[number]?.beginUndo(deadline: deadline) else { return }
        begin(undo, &hub)
    }

    /// Rolls the operation back, reports its held-back results, or ends it, whichever is due.
    mutating func finishIfDone(_ number: UInt64, _ hub: inout HubContext) {
        if isAsked(number, { $0.mustUndo }) { undo(number, &hub) }
        switch asked[number]?.complete() {
        case .telling: runnable.append(number)
        case .over: finish(number, &hub)
        default: break
        }
    }

    /// Removes a finished operation. The end of a rollback lets the original operation report its results.
    private mutating func finish(_ number: UInt64, _ hub: inout HubContext) {
        guard let operation = asked.removeValue(forKey: number) else { return }
        if case .stop = operation.work { endTurns(of: operation) }
        guard operation.work.isUndo else {
            hub.step.finish(number, isRolledBack: operation.isRolledBack)
            return
        }
        let undone = AskedOperation.undone(by: operation.key).sequence
        asked[undone]?.undoEnded()
        if isAsked(undone, { $0.isEnding }) { runnable.append(undone) }
    }

    mutating func reportFinalResults(_ number: UInt64, _ hub: inout HubContext) {
        guard var operation = asked.removeValue(forKey: number) else { return }
        let key = operation.key
        var settled = operation.tell { .deadlinePassed(accepted: isAccepted($0, by: key, &hub)) }
        for place in settled.indices where settled[place].outcome == .failed(.rolledBack) {
            if let outcome = spared(settled[place].place, by: operation, &hub) { settled[place].outcome = outcome }
        }
        if case .start(let children, _) = operation.work {
            for place in settled.indices {
                guard case .failed(.deadlinePassed) = settled[place].outcome else { continue }
                settled[place].awaited = hub.awaitedForPlacement(by: children[settled[place].place])
            }
        }
        hub.budget -= settled.count
        if !awaited.isEmpty { for answer in settled { forget(answer.child, awaitedBy: number) } }
        if !operation.work.isUndo { hub.step.answer(number, settled) }  // a rollback has no caller
        let isOver = operation.phase == .over
        asked[number] = operation
        if isOver { finish(number, &hub) } else { runnable.append(number) }
    }

    /// The outcome for a child that the rollback did not stop, because it existed before or its stop is not saved yet;
    /// `nil` if it was rolled back.
    private func spared(_ index: Int, by operation: AskedOperation, _ hub: inout HubContext) -> ChildOutcome? {
        guard case .start(let children, let options) = operation.work else { return nil }
        let child = children[index]
        let wasAsleep = options.sleepers[child.id] != nil
        guard let slot = hub.registry.slot(of: child.id), hub.registry.desired(of: slot) == .running else {
            return wasAsleep ? .spared(at: nil, isKept: true) : nil
        }
        guard wasAsleep || !hub.registry.isWritten(slot, by: operation.key) else {
            let isOpen = hub.savesStop(of: child.id, slot)
            return isOpen ? .failed(.deadlinePassed(accepted: true)) : nil
        }
        let isKept = options.existing == .keep && hub.registry.kind(of: slot) == child.kind
        return .spared(at: hub.hosts(of: slot).first, isKept: isKept)
    }

    private mutating func forget(_ child: ChildID, awaitedBy number: UInt64) {
        awaited[child]?.removeAll { $0.operation == number }
        if awaited[child]?.isEmpty ?? false { awaited[child] = nil }
    }

    /// Whether the local registry shows that the owner recorded the operation.
    private mutating func isAccepted(_ id: ChildID, by key: RequestID, _ hub: inout HubContext) -> Bool {
        guard let slot = hub.registry.slot(of: id) else { return false }
        return hub.registry.isWritten(slot, by: key)
    }

    /// Handles an operation's deadline or retry timer.
    mutating func operationDue(_ number: UInt64, _ hub: inout HubContext) {
        // The only timer of an operation that is being prepared is its deadline.
        guard let deadline = asked.read(number, { $0.deadline }) else { return fail(number, .deadlinePassed, &hub) }
        if hub.now >= deadline { return deadlineReached(number, &hub) }
        guard isAsked(number, { $0.phase == .asking }), hub.acts else {
            hub.due.add(.operation(number), at: hub.now.advanced(by: Limits.operationRetry))
            return
        }
        runnable.append(number)
    }

    /// Handles an operation's deadline: tells the owners to ignore its requests, and fails it.
    private mutating func deadlineReached(_ number: UInt64, _ hub: inout HubContext) {
        guard let (key, nodes) = asked.read(number, { ($0.key, $0.askedNodes) }) else { return }
        for node in nodes where node != hub.node { hub.step.send(.operation(.abandoned(key)), to: node) }
        giveUp(number, &hub)
    }

    /// Fails the undecided children. A rollback still runs, but the caller does not wait for it.
    mutating func giveUp(_ number: UInt64, _ hub: inout HubContext) {
        asked[number]?.giveUp()
        if isAsked(number, { $0.mustUndo }) {
            undo(number, &hub)
            asked[number]?.undoEnded()
        }
        runnable.append(number)
    }

    /// Fails the pending operations of a node that is about to exit, except the wakes that its last calls need.
    mutating func giveUpAll(_ hub: inout HubContext) {
        for (number, preparation) in exchange(&preparing, with: [:]).sorted(by: { $0.key < $1.key }) {
            endTurns(of: preparation.operation)
            refuse(number, preparation.operation.work, .leaving, &hub)
        }
        for number in asked.keys.sorted() {
            if let work = asked[number]?.work, !outlastsDrain(work, &hub) { giveUp(number, &hub) }
        }
    }
}
