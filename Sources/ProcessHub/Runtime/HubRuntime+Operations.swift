// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Takes an *operation* (a start, stop, restart, change or move of children) from the caller to the hub's machine.
//
// The children are validated here. ``PendingOperations`` posts the operation to the machine, and its
// ``OperationTracker`` collects the answers. The machine's `Requests` orders the operations, and says when to look for
// children that are asleep.

extension HubRuntime {
    /// Starts children. One that is asleep counts as started already.
    ///
    /// - Parameter onAnswer: called as soon as children are decided, while others may still be waiting.
    func start(
        _ children: [Child], _ options: StartOptions, onAnswer: (@Sendable ([ChildAnswer]) -> Void)? = nil
    ) -> OperationTracker {
        let (valid, refused) = validated(children, options)
        let accepted = options.existing == .update ? valid.map(withCurrentBytesIfEqual) : valid
        let tracker = OperationTracker(children.map(\.id), refusing: refused, onAnswer: onAnswer)
        var options = options
        options.hasInvalidChild = !refused.isEmpty
        options.mayBeAsleep = storage.map { $0.hasSleepers || !handler.ready.isOpen } ?? false
        return operations.submit(tracker, within: options.deadline) { [options] number, time in
            var options = options
            options.deadline = time
            return .startAsked(number, accepted, options)
        }
    }

    /// Rejects invalid children before any node sees them.
    private func validated(
        _ children: [Child], _ options: StartOptions
    ) -> (accepted: [Child], refused: [Int: ChildFailure]) {
        var refused: [Int: ChildFailure] = [:]
        var seen: Set<ChildID> = []
        // Without a rollback, the machine rejects duplicate ids.
        let isUnique = options.onFailure == .rollBack && children.count > 1
        if isUnique { seen.reserveCapacity(children.count) }
        let status = deliveries.restoreStatus
        // Use indices: copying a child retains each of its fields.
        for index in children.indices {
            do throws(HubError) {
                try ChildRules.check(children[index])
                if let nodes = options.nodes[children[index].id] {
                    try ChildRules.checkParent(of: children[index], on: nodes)
                }
                if mayHaveSeveralActive, storage == nil { try checkReplicas(of: children[index]) }
                // While a restore opens, the machine holds starts back. It would let a wake pass, so that is refused here.
                let phase = status.phase == .open ? .open : status.phase(of: children[index].id)
                if phase == .closed || (phase == .opening && options.isWake) { throw HubError(restoring: id) }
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
        // Two made-up nodes show whether the strategy makes only one replica active.
        if redundancy.copies(of: child, in: view) > 1, redundancy.active(of: child.id, among: ["a", "b"]).count == 1 {
            throw HubError(emptyReplicasOf: child.kind)
        }
    }

    /// Stops children. With a shared store a majority of members must be reachable.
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
        let tracker = OperationTracker(ids, refusing: refused)
        allowOwnStops(accepted, before: tracker)
        allowStopsByDescendants(of: accepted, before: tracker)
        // A parent's children may call it while they end, so its code must not wait. It stops as with `finish()`.
        let parents = calls.server.occupied(among: accepted, of: id).filter(calls.server.hasChildren)
        for parent in parents { calls.server.requestStop(of: parent.info, always: true) }
        defer { for parent in parents { tracker.stopArrived(at: parent.child, on: calls.name, of: accepted.count) } }
        var options = options
        options.chain = CallFrame.current.chain.filter { $0.incarnation != calls.incarnation }
        if calls.kinds.keepHistory { options.origin = CallOrigin.current.text }
        return operations.submit(tracker, within: options.deadline) { [accepted, options] number, time in
            var options = options
            options.deadline = time
            return .stopAsked(number, accepted, options)
        }
    }

    func mayHaveState(_ child: ChildID) -> Bool {
        guard let kind = calls.table[ProcessID(hub: id, child: child)]?.kind else { return storage != nil }
        return (storage != nil || durability.settings.hasReplicas) && durability.settings.kinds[kind]?.hasState != false
    }

    func restart(_ id: ChildID, isFresh: Bool = false, deadline: Duration) throws(HubError) -> OperationTracker {
        try id.validate()
        let tracker = OperationTracker([id])
        allowOwnStops([id], before: tracker)
        return operations.submit(tracker, within: deadline) { .restartAsked($0, id, isFresh: isFresh, deadline: $1) }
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
        return operations.submit(OperationTracker([id]), within: deadline) { number, time in
            .changeAsked(number, id, metadata: metadata, tags: tags, deadline: time)
        }
    }

    func move(_ id: ChildID, to node: NodeName, deadline: Duration) throws(HubError) -> OperationTracker {
        try id.validate()
        return operations.submit(OperationTracker([id]), within: deadline) { number, time in
            .moveAsked(number, id, to: node, deadline: time)
        }
    }

    func perform(_ move: RebalanceMove, deadline: Duration) -> OperationTracker {
        operations.submit(OperationTracker([move.id]), within: deadline) { number, time in
            .rebalanceAsked(number, move.id, to: move.to, deadline: time)
        }
    }

    func pinTemporarily(_ id: ChildID, to node: NodeName?) -> OperationTracker {
        operations.submit(OperationTracker([id]), within: calls.callDeadline) { number, time in
            .temporaryPinAsked(number, id, to: node, deadline: time)
        }
    }

    /// Performs ``HubEffect/lookUp(_:)``.
    func perform(_ lookup: SleeperLookup) {
        // The task ends by the operation's deadline.
        Task.detached {
            let result: Result<[ChildID: Sleeper], OperationFault> =
                switch await self.calls.deadlines.within(lookup.time, { try await self.sleepers(for: lookup) }) {
                case .success(let sleepers)?: .success(sleepers)
                case .failure(let error as HubError)?: .failure(.lookupFailed(error.code, error.message))
                case .failure?, nil: .failure(.deadlinePassed)
                }
            self.driver.post(.lookedUp(lookup, result))
        }
    }

    /// Finds the lookup's children in the stores. Each wait on the way gets only a part of its time, so that the rest is
    /// left for the read and the operation itself.
    private func sleepers(for lookup: SleeperLookup) async throws -> [ChildID: Sleeper] {
        let isForStart = lookup.purpose == .start || lookup.purpose == .update
        if isForStart, storage?.hasSleepers != true { return [:] }
        // A declared child that this node has yet to start would look unknown.
        if !isForStart { try await untilDeclared(lookup.children, atMost: lookup.time / 2) }
        if lookup.purpose == .stop {
            return try await epochsOfSleepers(among: lookup.children, within: lookup.time / 4)
                .mapValues { Sleeper(epoch: $0) }
        }
        var sleepers: [ChildID: Sleeper] = [:]
        let found = try await sleeping(lookup.children)
        if lookup.purpose == .update { _ = await wake(found, atMost: lookup.time / 2) }
        for sleeper in found {
            if lookup.purpose == .wake, !isKnown(sleeper.child.id) { try await wake(sleeper) }
            sleepers[sleeper.child.id] = Sleeper(sleeper.child, epoch: sleeper.epoch)
        }
        return sleepers
    }
}
