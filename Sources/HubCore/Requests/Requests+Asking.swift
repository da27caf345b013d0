// SPDX-License-Identifier: Apache-2.0

// The first half of an operation, such as a start or a stop, on the node that requests it. Its children are split into
// chunks (``AskedOperation``). Each child is sent to its owner, and retried until the owner answers or the deadline
// passes. `Requests+Preparing.swift` has what may come before.
//
// The owner of a start records the child in the registry and runs its initializer. It answers once enough members have
// the entry (`Acknowledgements.swift`). `Requests+Answers.swift` passes that answer to the caller.
//
// `hub.acts` says that this node may send requests. `candidates.places` means that a strategy chooses the nodes instead
// of the hash. The *hash owner* is the member that an id hashes to, whatever the child's kind and placement.

extension Requests {
    /// Accepts a caller's operation, unless too many are pending or this node is leaving.
    mutating func ask(
        _ id: OperationID, _ work: AskedOperation.Work, deadline: Duration, chain: [TurnID] = [],
        _ hub: inout HubContext
    ) {
        if asked.count + preparing.count >= Limits.operations || asked.keys.contains(id.number) {
            return refuse(id.number, work, .overloaded, &hub)
        }
        if (hub.drain?.rejectsOperations == true && !outlastsDrain(work, &hub)) || hub.view?.status == .left {
            return refuse(id.number, work, .leaving, &hub)
        }
        let end = hub.now.advanced(by: deadline)
        let key = RequestID(caller: hub.incarnation, sequence: id.number)
        var operation = AskedOperation(key: key, work: work, stamp: .zero, deadline: end)
        operation.chain = chain
        if case .start = work, hub.candidates.places { operation.phase = .unplaced }
        if needsPreparation(work, &hub) { prepare(operation, &hub) } else { begin(operation, &hub) }
    }

    /// Whether the operation goes on after this node has given up its children. The node still makes calls. A call
    /// finds an entity that only its host knows of by asking the owner to start it speculatively.
    func outlastsDrain(_ work: AskedOperation.Work, _ hub: inout HubContext) -> Bool {
        work.isSpeculative && !hub.candidates.isEmpty
    }

    func refuse(_ number: UInt64, _ work: AskedOperation.Work, _ fault: ChildFault, _ hub: inout HubContext) {
        hub.step.answer(number, (0..<work.count).map { ChildAnswer(work.id(at: $0), .failed(fault), at: $0) })
        hub.step.finish(number, isRolledBack: false)
    }

    /// Stores an operation, sets its deadline, and queues its first step.
    mutating func begin(_ operation: consuming AskedOperation, _ hub: inout HubContext) {
        let number = operation.key.sequence
        operation.rollBackIfRefused()
        hub.due.add(.operation(number), at: operation.deadline)
        asked[number] = operation
        runnable.append(number)
    }

    /// Resumes the operations that waited until this node could send requests.
    mutating func wakeOperations(_ hub: inout HubContext) {
        guard hub.acts else { return }
        for number in asked.keys.sorted() where isAsked(number, { $0.hasMore || $0.phase == .unplaced }) {
            runnable.append(number)
        }
    }

    /// Runs the next step of one operation: prepares it, reports its results, retries a chunk, asks the strategy, or
    /// sends a new chunk.
    ///
    /// - Returns: whether an operation was queued.
    mutating func runOperation(queuedStarts: Int, _ hub: inout HubContext) -> Bool {
        guard let number = runnable.popFirst() else { return false }
        hub.budget -= 1
        guard asked.keys.contains(number) else {
            sortChildren(number, &hub)
            return true
        }
        if isAsked(number, { $0.isEnding }) {
            reportFinalResults(number, &hub)
            return true
        }
        if hub.acts, let due = asked.read(number, { $0.dueChunk(at: hub.now) }) {
            askAgain(number, due, &hub)
            runnable.append(number)
            return true
        }
        if placeStart(number, &hub) { return true }
        guard hub.acts, isAsked(number, { $0.hasMore }) else {
            finishIfDone(number, &hub)
            return true
        }
        if queuedStarts >= hub.settings.parallelStarts, hasBacklog(number, &hub) { return true }
        guard var operation = asked.removeValue(forKey: number) else { return true }
        operation.stamp = hub.registry.mint(at: hub.now)  // each chunk gets a current stamp
        let retryAt = hub.now.advanced(by: Limits.operationRetry)
        let (chunk, refusals) = operation.openChunk(retryAt: retryAt)
        hub.budget -= operation.chunk(chunk)?.items.count ?? 0
        hub.step.answer(number, refusals)
        request(&operation, chunk, &hub)
        hub.due.add(.operation(number), at: retryAt)
        if operation.hasMore { runnable.append(number) }
        asked[number] = operation
        finishIfDone(number, &hub)
        return true
    }

    /// Whether a start should pause before its next chunk. This is backpressure for a node that starts all children
    /// itself, where deciding far ahead would only use memory. The next answer resumes the operation.
    private mutating func hasBacklog(_ number: UInt64, _ hub: inout HubContext) -> Bool {
        guard hub.candidates.isAlone else { return false }
        return isAsked(number) { operation in
            guard !operation.open.isEmpty, case .start = operation.work else { return false }
            return true
        }
    }

    /// Whether the operation is pending and satisfies `isTrue`. Reads it in place, because it is expensive to copy.
    @inline(__always)
    mutating func isAsked(_ number: UInt64, _ isTrue: (AskedOperation) -> Bool) -> Bool {
        asked.read(number, isTrue) ?? false
    }

    mutating func request(_ operation: inout AskedOperation, _ chunk: UInt32, _ hub: inout HubContext) {
        guard let open = operation.chunk(chunk) else { return }
        var places: [(owner: NodeName, places: [UInt8])] = []
        var failed: [ItemAnswer] = []
        var unplaced: [Int] = []
        for place in open.waitingPlaces {
            let index = operation.index(chunk: chunk, place: place)
            // A start from the configuration does not revive a child that a user has stopped.
            if hub.isDeclaredButStopped(operation.work, index) {
                failed.append(ItemAnswer(place: place, result: .decided(.failed(.unknown), stamp: .zero)))
                continue
            }
            if let why = refusal(of: operation.work, index, &hub) {
                let wasSent = open.sent?.nodes[Int(place)] != nil
                let fault = wasSent ? operation.afterEarlierRequest(.refused(why)) : .refused(why)
                failed.append(ItemAnswer(place: place, result: .decided(.failed(fault), stamp: .zero)))
                continue
            }
            if hub.candidates.balances { balance(index, of: &operation, &hub) }
            if operation.waitsForParent(index) { continue }
            let nodes = operation.nodes(at: index)
            guard var owner = ownerToAsk(operation.work, index, on: nodes, isRecorded: operation.isRecorded, &hub)
            else {
                if !nodes.isEmpty { unplaced.append(index) }
                continue
            }
            if let sent = open.sent, let earlier = sent.nodes[Int(place)], earlier != owner,
                asksFormerOwner(operation, index, on: earlier, since: sent.at, &hub)
            {
                owner = earlier
            }
            if let known = places.firstIndex(where: { $0.owner == owner }) {
                places[known].places.append(place)
            } else {
                places.append((owner, [place]))
            }
        }
        if !failed.isEmpty { hub.send(.answered(operation.key, chunk: chunk, failed), to: hub.node) }
        if !unplaced.isEmpty { placeElsewhere(unplaced, chunk, of: &operation, &hub) }
        for (owner, places) in places {
            let namesOwners = !operation.isRecorded && !operation.placements.isEmpty && hub.namesOwners(to: owner)
            var request = OperationRequest(
                operation: operation.key, chunk: chunk, asker: hub.node,
                stamp: operation.work.isUndo ? operation.firstStamp : operation.stamp,
                remaining: hub.now.duration(to: operation.deadline),
                work: work(of: operation, chunk, places, hasNodes: operation.isRecorded || namesOwners, &hub))
            request.namesOwners = namesOwners
            request.isDeclared = operation.work.isDeclared
            request.isSpeculative = operation.work.isSpeculative
            if case .start(_, let options) = operation.work, let priority = options.priority {
                request.callersWait = max(.zero, hub.now.duration(to: priority.deadline))
                request.urgency = priority.urgency(at: hub.now)
            }
            request.chain = operation.chain
            if case .stop(_, _, let leavesKeys, let origin) = operation.work {
                request.leavesKeys = leavesKeys
                request.origin = origin
            }
            operation.noteAsked(owner, for: places, of: chunk, at: hub.now, view: hub.view?.version ?? 0)
            hub.send(.asked(request), to: owner)
        }
    }

    /// Why the operation's item at `index` cannot go ahead, as far as this node can tell. An owner that runs 1.6 would
    /// not check that.
    private func refusal(of work: AskedOperation.Work, _ index: Int, _ hub: inout HubContext) -> String? {
        // This node may have missed a stop, so a move is left to its owner. Metadata that is too large cannot be sent.
        if case .change(let item) = work {
            return item.host == nil || hub.hasMemberWithoutParents ? hub.refusal(of: item) : nil
        }
        if case .start(let children, let options) = work, case let child = children[index] {
            if let why = hub.refusal(ofRequirement: child) { return why }
            if let why = hub.refusal(ofTagsOf: child), options.sleepers[child.id] == nil { return why }
        }
        return refusalForParent(work, index, &hub) ?? refusalOfUpdate(work, index, &hub)
    }

    /// Why the operation must not update the child at `index`, if that is what it asks for.
    private func refusalOfUpdate(_ work: AskedOperation.Work, _ index: Int, _ hub: inout HubContext) -> String? {
        guard case .start(let children, let options) = work, options.existing == .update else { return nil }
        if work.rollsBack { return "an update cannot be rolled back: use `onFailure: .continue`" }
        if hub.settings.declared.contains(children[index].id) { return Declarations.refusalOfUpdate }
        // Such a member would keep an instance whose arguments are outdated.
        return hub.hasMemberWithoutParents
            ? "a member runs ProcessHub 1.6, which has no updates: upgrade it first" : nil
    }

    /// Whether to retry a start or a stop at its former owner. That node may have begun it unknown to the others. The new
    /// owner would then make a second instance, or find nothing to stop. If it has not begun, it forwards the request.
    private func asksFormerOwner(
        _ operation: AskedOperation, _ index: Int, on node: NodeName, since: Instant, _ hub: inout HubContext
    ) -> Bool {
        guard since.duration(to: hub.now) < Limits.formerOwnerTimeout, hub.view?.contains(node) == true else {
            return false
        }
        // The new owner of an unregistered child must hear of the stop, to take the child over.
        if case .stop = operation.work {
            return hub.registry.slot(of: operation.work.id(at: index)).map { hub.registry.isRegistered($0) } ?? false
        }
        // A rollback goes to the new owner, and stops only what that owner has recorded.
        guard case .start(let children, _) = operation.work, !operation.work.rollsBack else { return false }
        let found = hub.registry.find(children[index].id)
        // A hash owner that lacks the kind knows where it has forwarded the start.
        if hub.startsAtHashOwner(children[index], found, isSpeculative: operation.work.isSpeculative) { return true }
        if hub.candidates.lacks(children[index].kind, node) { return false }
        // The former owner cannot forward a start whose nodes only the requester knows.
        if hub.candidates.isAsked, !operation.isRecorded, hub.candidates.areAway([node]) { return false }
        return !hub.isRunning(found)
    }

    /// The node to send a child's request to; `nil` while there is none, so the child waits until its deadline.
    ///
    /// - Parameter nodes: the nodes that a strategy chose for the child.
    private mutating func ownerToAsk(
        _ work: AskedOperation.Work, _ index: Int, on nodes: [NodeName], isRecorded: Bool, _ hub: inout HubContext
    ) -> NodeName? {
        let id = work.id(at: index)
        // A child that has given up may not be on its owner, and an owner that runs 1.6 would not pass the restart on.
        if case .change(let item) = work, item.isRestart, let slot = hub.registry.slot(of: id),
            let host = hub.gaveUp(slot)
        {
            return host.node
        }
        // Fast path: the owner depends only on the hash.
        if hub.candidates.isPlain, hub.registry.counts.placed == 0, hub.registry.families.isEmpty {
            return hub.candidates.owner(ofHash: SlotTable.hash(id.rawValue))
        }
        let found = hub.registry.find(id)
        guard case .start(let children, _) = work else { return hub.ownerOrRefuser(of: id, found, kind: nil) }
        if hub.startsAtHashOwner(children[index], found, isSpeculative: work.isSpeculative) {
            return hub.candidates.owner(ofHash: found.hash)
        }
        let kind = children[index].kind
        if !nodes.isEmpty, !hub.isRunning(found) { return hub.ownerOfPlaced(id, found, kind, on: nodes, isRecorded) }
        return hub.ownerOrRefuser(of: id, found, kind: kind)
    }

    /// Builds the request's items for these positions of a chunk.
    private mutating func work(
        of operation: AskedOperation, _ chunk: UInt32, _ places: [UInt8], hasNodes: Bool, _ hub: inout HubContext
    ) -> OperationRequest.Work {
        switch operation.work {
        case .start(let children, let options):
            let items = places.map { place in
                let index = operation.index(chunk: chunk, place: place)
                let nodes = hasNodes ? operation.nodes(at: index) : []
                var item = StartItem(place: place, child: children[index], placedOn: nodes)
                if !options.sleepers.isEmpty { item.sleptUnder = options.sleepers[item.child.id] ?? .none }
                addParent(to: &item, &hub)
                return item
            }
            return .start(items, options.existing)
        case .stop: return .stop(stopItems(of: operation, chunk, places, &hub))
        case .undo: return .undo(stopItems(of: operation, chunk, places, &hub))
        case .change(var item):
            item.known = knownStamp(of: item.child, &hub)
            if item.metadata != nil { item.reserved = hub.reservedFields(of: item.child) }
            return .change(item)
        }
    }

    private mutating func stopItems(
        of operation: AskedOperation, _ chunk: UInt32, _ places: [UInt8], _ hub: inout HubContext
    ) -> [StopItem] {
        var items: [StopItem] = []
        for place in places {
            let id = operation.work.id(at: operation.index(chunk: chunk, place: place))
            var item = StopItem(place: place, child: id, known: knownStamp(of: id, &hub))
            if case .stop(_, let asleep, _, _) = operation.work { item.isAsleep = asleep.contains(id) }
            items.append(item)
        }
        return items
    }

    /// The stamp of the registry entry that the owner must have before it decides; zero for none. A stop that only this
    /// node has recorded does not count, because it would never reach the owner.
    private mutating func knownStamp(of id: ChildID, _ hub: inout HubContext) -> Stamp {
        guard let slot = hub.registry.slot(of: id), !hub.registry.hasLocalTombstone(slot) else { return .zero }
        return hub.registry.stamp(of: slot)
    }

    private mutating func askAgain(_ number: UInt64, _ chunk: UInt32, _ hub: inout HubContext) {
        guard var operation = asked.removeValue(forKey: number) else { return }
        defer { asked[number] = operation }
        if case let missed = operation.missed(in: chunk), !missed.isEmpty {
            operation.setRetry(chunk, at: .distantFuture)  // The lookup's answer resumes it.
            return hub.step.lookUp(operation.lookup(of: missed, chunk: chunk, at: hub.now))
        }
        let retryAt = hub.now.advanced(by: Limits.operationRetry)
        operation.setRetry(chunk, at: retryAt)
        for child in operation.unseenSleepers(in: chunk) { recheckAnswers(for: child) }
        // A tree puts a whole batch on one node. If that is slow, the repeats would use up every budget, and the entries
        // whose receipts they wait for would never be sent.
        if !hub.registry.isFlushBehind || hub.registry.families.isEmpty {
            hub.budget -= operation.chunk(chunk)?.items.count ?? 0
            request(&operation, chunk, &hub)
        }
        hub.due.add(.operation(number), at: retryAt)
    }

    /// Retries starts of these kinds now, because a member cannot run them and their owner has changed.
    mutating func askElsewhere(for kinds: some Collection<ProcessKind>, _ hub: inout HubContext) {
        guard hub.acts else { return }
        for number in asked.keys.sorted() {
            let mustAsk = asked[number]?.hurry(at: hub.now, for: kinds)
            if mustAsk ?? false { runnable.append(number) }
        }
    }

    /// Retries all open chunks after a view change, because their owners may be gone.
    mutating func retryOpenChunks(_ hub: inout HubContext) {
        guard hub.acts else { return }
        for number in asked.keys.sorted() where isAsked(number, { !$0.open.isEmpty }) {
            asked[number]?.forgetUnseenUpdates()
            asked[number]?.hurry(at: hub.now)
            runnable.append(number)
        }
    }

    /// Filters a local caller's request down to the items that it still waits for. A retried or forwarded request may
    /// arrive after its decision was evicted, and deciding it again would undo later operations.
    mutating func wanted(_ request: OperationRequest, _ hub: inout HubContext) -> OperationRequest? {
        guard request.asker == hub.node else { return request }
        let work = asked.read(request.operation.sequence) { operation -> OperationRequest.Work? in
            guard operation.key == request.operation else { return nil }
            return operation.chunk(request.chunk)?.stillWaiting(request.work)
        }
        guard let work, work.count > 0 else { return nil }
        var request = request
        request.work = work
        return request
    }
}
