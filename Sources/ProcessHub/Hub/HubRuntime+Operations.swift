// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Synchronization

// Takes an *operation* (a start, stop, restart, change or move of children) from the caller to the hub's machine.
//
// 1. The children are validated, and an ``OperationTracker`` is made for the caller to await.
// 2. If a child may be asleep, and so unknown to the registry, `prepare` first looks it up in the store or wakes it.
// 3. `ask` posts the operation to the machine, which sends it to each child's owner. The tracker collects the answers.
//
// A sleeper is a child that is asleep.

extension HubRuntime {
    /// Starts children. One that is asleep counts as started already.
    ///
    /// - Parameter onAnswer: called as soon as children are decided, while others may still be waiting.
    func start(
        _ children: [Child], _ options: StartOptions, onAnswer: (@Sendable ([ChildAnswer]) -> Void)? = nil
    ) -> OperationTracker {
        let tracker = OperationTracker(children.map(\.id), onAnswer: onAnswer)
        // Look for sleepers first if the store may have some, if an earlier operation must go first, or during a
        // restore.
        guard
            storage.map({ $0.hasSleepers || !handler.ready.isOpen }) == true
                || operationOrder.holdsBack(tracker.children) || deliveries.restoreStatus.phase != .open
        else {
            return start(children, options, as: tracker)
        }
        return prepare(tracker, within: options.deadline) {
            try await self.sleepers(among: tracker.children)
        } then: { sleepers, time in
            var children = children
            var options = options
            var refused = [Int: ChildFailure]()
            options.deadline = time
            for (index, id) in tracker.children.enumerated() {
                guard let sleeper = sleepers[id] else { continue }
                // A sleeper counts as existing. Refuse the start, or wake the sleeper with its stored specification,
                // unless a declaration replaces that.
                let isRevised = options.isDeclared && children[index].revision >= sleeper.revision
                if options.existing != .keep || sleeper.kind != children[index].kind {
                    let route = self.calls.table[ProcessID(hub: self.id, child: id)]?.route
                    refused[index] = ChildFailure(id, .alreadyStarted(route))
                } else if children[index].idle == nil || !isRevised {
                    children[index] = sleeper
                    options.sleepers[id] = Epoch.none
                }
            }
            _ = self.start(children, options, refusing: refused, as: tracker)
        }
    }

    /// Runs an operation's asynchronous first step once the hub is ready, then calls `next` with the remaining time.
    ///
    /// - Parameter leads: whether later operations on the same children must wait until this one is submitted.
    /// - Parameter untilDone: whether they also wait for its outcome. That is needed if another node may decide them.
    private func prepare<Value: Sendable>(
        _ tracker: OperationTracker, within time: Duration, leads: Bool = false, untilDone: Bool = false,
        _ step: @escaping @Sendable () async throws -> Value,
        then next: @escaping @Sendable (Value, Duration) -> Void
    ) -> OperationTracker {
        let end = Clock.elapsed().advanced(by: time)
        let (earlier, leave) = operationOrder.enter(tracker.children, leads: leads)
        // The task ends by the deadline.
        Task.detached {
            defer { leave() }
            let result = await self.calls.deadlines.within(time) {
                for operation in earlier { await operation.wait() }
                try await self.whenInformed()
                await self.deliveries.whileOpening()
                return try await step()
            }
            switch result {
            case .success(let value)?: next(value, Clock.elapsed().duration(to: end))
            case .failure(let fault as HubError)?: tracker.fail(fault)
            case .failure?, nil: tracker.fail(self.neverAsked())
            }
            if untilDone { _ = try? await tracker.outcome() }
        }
        return tracker
    }

    /// Whether a child may exist although the registry does not know it: it is asleep, or declared and not started yet.
    private func mayBeUnregistered(_ child: ChildID) -> Bool {
        (storage != nil || isDeclaring(child)) && !isKnown(child)
    }

    /// Submits an operation after waking its child, which the registry does not know while it is asleep.
    private func ask(
        _ tracker: OperationTracker, waking child: ChildID, _ time: Duration,
        _ event: @escaping @Sendable (OperationID, Duration) -> HubEvent
    ) -> OperationTracker {
        if !mayBeUnregistered(child), !operationOrder.holdsBack([child]) { return ask(tracker, false, time, event) }
        return prepare(tracker, within: time) {
            try await self.untilDeclared([child], atMost: time / 2)
            try await self.wake(child)
        } then: { _, time in
            _ = self.ask(tracker, false, time, event)
        }
    }

    /// Starts children without looking for sleeping ones.
    func start(
        _ children: [Child], _ options: StartOptions, refusing taken: [Int: ChildFailure] = [:],
        as tracker: OperationTracker
    ) -> OperationTracker {
        let (accepted, refused) = validated(children, options, taken)
        tracker.refuse(refused)
        if options.onFailure == .rollBack, !refused.isEmpty {
            tracker.answer(accepted.enumerated().map { ChildAnswer($1.id, untried($1, options), at: $0) })
            tracker.finish(isRolledBack: !accepted.isEmpty)
            return tracker
        }
        return ask(tracker, accepted.isEmpty, options.deadline) { number, time in
            var options = options
            options.deadline = time
            return .startAsked(number, accepted, options)
        }
    }

    /// Rejects invalid children before any node sees them.
    private func validated(
        _ children: [Child], _ options: StartOptions, _ taken: [Int: ChildFailure]
    ) -> (accepted: [Child], refused: [Int: ChildFailure]) {
        var refused = taken
        var seen: Set<ChildID> = []
        // Without a rollback, the machine rejects duplicate ids.
        let isUnique = options.onFailure == .rollBack && children.count > 1
        if isUnique { seen.reserveCapacity(children.count) }
        let status = deliveries.restoreStatus
        // Use indices: copying a child retains each of its fields.
        for index in children.indices {
            do throws(HubError) {
                try ChildRules.check(children[index])
                if mayHaveSeveralActive, storage == nil { try checkReplicas(of: children[index]) }
                if status.phase != .open, status.phase(of: children[index].id) != .open {
                    throw HubError(restoring: id)
                }
                // Hashing ignores preferred nodes, so refuse a new child that names some.
                if isHashed, !children[index].nodes.isEmpty || !(options.nodes[children[index].id] ?? []).isEmpty,
                    options.sleepers[children[index].id] == nil
                {
                    throw .unread(children[index].id)
                }
                guard !isUnique || seen.insert(children[index].id).inserted else {
                    throw HubError(.duplicate, of: children[index].id)
                }
            } catch {
                refused[index] = ChildFailure(children[index].id, error)
            }
        }
        if refused.isEmpty { return (children, refused) }
        return (children.indices.filter { refused[$0] == nil }.map { children[$0] }, refused)
    }

    /// Refuses a child to which a custom strategy gives passive replicas, if they would get no state.
    private func checkReplicas(of child: Child) throws(HubError) {
        guard let plan = calls.kinds.plan(of: child.kind), plan.handover != nil, plan.replication == nil else { return }
        let redundancy = durability.settings.redundancy
        let view = PlacementView(version: 0, node: calls.name, members: members.map(PlacementView.Candidate.init))
        if redundancy.copies(of: child, in: view) > 1, redundancy.active(of: child.id, among: ["a", "b"]).count == 1 {
            throw HubError(emptyReplicasOf: child.kind)
        }
    }

    /// The outcome for a valid child of a start that is rolled back before it begins.
    private func untried(_ child: Child, _ options: StartOptions) -> ChildOutcome {
        let entry = calls.table[ProcessID(hub: id, child: child.id)]
        guard entry != nil || options.sleepers[child.id] != nil else { return .failed(.rolledBack) }
        return .spared(at: entry?.route, isKept: options.existing == .keep && entry?.kind == child.kind)
    }

    /// Stops children. Sleepers are first looked up, and with a shared store a majority of members must be reachable.
    func stop(_ ids: [ChildID], _ options: StopOptions, keepsBackfills: Bool = false) -> OperationTracker {
        var refused: [Int: ChildFailure] = [:]
        var accepted: [ChildID] = []
        var seen: Set<ChildID> = []
        for (index, id) in ids.enumerated() {
            do throws(HubError) {
                try id.validate()
                try TransactionScope.refuseStop()
                if keepsBackfills, id.backfillName != nil {
                    let why = "\(id) would call every match again after a stop: use halt(backfill:)"
                    throw HubError(.refused, why, outcome: .notExecuted)
                }
                // A duplicate id is not an error; one stop covers both.
                if seen.insert(id).inserted { accepted.append(id) }
            } catch {
                refused[index] = ChildFailure(id, error)
            }
        }
        let tracker = OperationTracker(ids)
        tracker.refuse(refused)
        allowOwnStops(accepted, before: tracker)
        var options = options
        options.chain = CallFrame.current.chain.filter { $0.incarnation != calls.incarnation }
        if calls.kinds.keepHistory { options.origin = CallOrigin.current.text }
        let needsMajority = storage?.isShared == true && !accepted.isEmpty
        let areRegistered = !accepted.contains(where: mayBeUnregistered)
        if !needsMajority, areRegistered, !accepted.contains(where: mayHaveState) {
            return stop(accepted, options, as: tracker)
        }
        return prepare(tracker, within: options.deadline, leads: areRegistered, untilDone: true) {
            [accepted, options] in
            try await self.untilDeclared(accepted, atMost: options.deadline / 2)
            if self.isPartitioned, let child = accepted.first(where: self.mayHaveState) {
                throw HubError(refused: .partitioned, "\(child)", outcome: .notExecuted)
            }
            let unregistered = accepted.filter { !self.isKnown($0) }
            let awake = Set(accepted).subtracting(unregistered)
            let sleepers = try await self.epochsOfSleepers(among: unregistered, within: options.deadline / 4)
            if needsMajority { try await self.confirmMajorityForStop() }
            // A child may have fallen asleep meanwhile.
            let gone = accepted.filter { awake.contains($0) && !self.isKnown($0) }
            if gone.isEmpty { return sleepers }
            return sleepers.merging(try await self.epochsOfSleepers(among: gone, within: options.deadline / 4)) { $1 }
        } then: { [accepted, options] sleepers, time in
            var options = options
            options.deadline = time
            options.sleepers.merge(sleepers) { $1 }
            _ = self.stop(accepted, options, as: tracker)
        }
    }

    func mayHaveState(_ child: ChildID) -> Bool {
        guard let kind = calls.table[ProcessID(hub: id, child: child)]?.kind else { return storage != nil }
        return (storage != nil || durability.settings.hasReplicas) && durability.settings.kinds[kind]?.hasState != false
    }

    private func stop(_ ids: [ChildID], _ options: StopOptions, as tracker: OperationTracker) -> OperationTracker {
        ask(tracker, ids.isEmpty, options.deadline) { number, time in
            var options = options
            options.deadline = time
            return .stopAsked(number, ids, options)
        }
    }

    func restart(_ id: ChildID, isFresh: Bool = false, deadline: Duration) throws(HubError) -> OperationTracker {
        try id.validate()
        let tracker = OperationTracker([id])
        allowOwnStops([id], before: tracker)
        return ask(tracker, waking: id, deadline) { .restartAsked($0, id, isFresh: isFresh, deadline: $1) }
    }

    /// Avoids a deadlock when a process awaits its own stop. The stop cannot finish before the calling method returns,
    /// so the process counts as stopped once the request reaches it.
    private func allowOwnStops(_ children: [ChildID], before tracker: OperationTracker) {
        for process in calls.server.occupied(among: children, of: id) {
            process.awaitsOwnStop { [weak tracker, child = process.id.child, count = children.count] in
                tracker?.stopArrived(at: child, on: self.calls.name, of: count)
            }
        }
    }

    /// - Throws: ``HubError`` if the change exceeds a limit. Nothing is changed in that case.
    func change(
        _ id: ChildID, metadata: [String: MetadataValue]?, tags: Set<String>?, deadline: Duration
    ) throws(HubError) -> OperationTracker {
        try id.validate()
        if let metadata { try ChildRules.check(metadata: metadata, of: id) }
        if let tags { try ChildRules.check(tags: tags, of: id) }
        return ask(OperationTracker([id]), waking: id, deadline) { number, time in
            .changeAsked(number, id, metadata: metadata, tags: tags, deadline: time)
        }
    }

    func move(_ id: ChildID, to node: NodeName, deadline: Duration) throws(HubError) -> OperationTracker {
        try id.validate()
        return ask(OperationTracker([id]), waking: id, deadline) { number, time in
            .moveAsked(number, id, to: node, deadline: time)
        }
    }

    func pinTemporarily(_ id: ChildID, to node: NodeName?) -> OperationTracker {
        ask(OperationTracker([id]), waking: id, calls.callDeadline) { number, time in
            .temporaryPinAsked(number, id, to: node, deadline: time)
        }
    }

    /// Submits an operation to the machine, or queues it until the node runs.
    ///
    /// - Parameter isEmpty: all its children were refused, so it ends at once.
    private func ask(
        _ tracker: OperationTracker, _ isEmpty: Bool, _ time: Duration,
        _ event: @escaping @Sendable (OperationID, Duration) -> HubEvent
    ) -> OperationTracker {
        if tracker.hasNoChildren {
            tracker.fail(HubError(.noChildren, "no children were specified", outcome: .notExecuted))
            return tracker
        }
        if isEmpty {
            tracker.finish(isRolledBack: false)
            return tracker
        }
        let number = instances.nextOperation()
        let deadline = Clock.elapsed().advanced(by: time)
        handler.add(tracker, as: number)
        arm(tracker, number, at: deadline)
        let (isReady, isOver, isFull) = state.withLock { state in
            let isFull = !state.hasBegun && state.early.count >= Limits.operations
            if !state.hasBegun, !state.isOver, !isFull {
                state.early.append(Early(tracker: tracker, deadline: deadline) { event(number, $0) })
            }
            return (state.hasBegun, state.isOver, isFull)
        }
        if isOver {
            handler.remove(number)
            tracker.fail(left())
        } else if isFull {
            handler.remove(number)
            let full = "\(Limits.operations) operations are already waiting for node \(calls.name) to run"
            tracker.fail(HubError(.overloaded, full, outcome: .notExecuted))
        } else if isReady, tracker.markSent() {
            driver.post(event(number, time))
        }
        return tracker
    }

    private func arm(_ tracker: OperationTracker, _ number: OperationID, at instant: Instant) {
        tracker.arm(calls.deadlines, at: instant) { self.overdue(tracker, number, since: instant) }
    }

    /// Handles an operation's deadline. The machine enforces it too, so a submitted operation gets a grace period.
    private func overdue(_ tracker: OperationTracker, _ number: OperationID, since deadline: Instant) {
        if tracker.wasSent, deadline.duration(to: Clock.elapsed()) < Limits.operationGrace {
            return arm(tracker, number, at: deadline.advanced(by: Limits.operationGrace))
        }
        handler.remove(number)
        if tracker.wasSent {
            tracker.abandon(HubError(.deadlineExceeded, "the deadline passed", outcome: .unknown))
        } else {
            state.withLock { state in state.early.removeAll { $0.tracker === tracker } }
            tracker.fail(neverAsked())
        }
    }

    /// The error for an operation that timed out before it was submitted.
    private func neverAsked() -> HubError {
        let why = isPrepared ? "has not been run" : "has not been run, or waits for the store of hub \(id)"
        return hasBegun
            ? HubError(.deadlineExceeded, "the deadline passed before the children were found", outcome: .notExecuted)
            : HubError(.nodeNotRunning, "node \(calls.name) \(why)", outcome: .notExecuted)
    }

    func left() -> HubError {
        HubError(.nodeStopped, "hub \(id) does not run on node \(calls.name) any more", outcome: .notExecuted)
    }
}
