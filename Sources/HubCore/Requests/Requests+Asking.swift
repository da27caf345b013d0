// SPDX-License-Identifier: Apache-2.0

// The owners of the children are asked, a chunk at a time.

extension Requests {
    mutating func ask(
        _ id: OperationID, _ work: AskedOperation.Work, deadline: Duration, chain: [TurnID] = [],
        _ hub: inout HubContext
    ) {
        if asked.count >= Limits.operations || asked.contains(id.number) {
            return refuse(id.number, work, .overloaded, &hub)
        }
        if hub.drain?.asksNoMore ?? false || hub.view?.standing == .left {
            return refuse(id.number, work, .leaving, &hub)
        }
        let end = hub.now.advanced(by: deadline)
        let key = RequestID(caller: hub.incarnation, sequence: id.number)
        var operation = AskedOperation(key: key, work: work, stamp: .zero, deadline: end)
        operation.chain = chain
        if case .start = work, hub.candidates.places { operation.phase = .unplaced }
        begin(operation, &hub)
    }

    /// Fails all children of an operation that is not begun.
    private func refuse(_ number: UInt64, _ work: AskedOperation.Work, _ fault: ChildFault, _ hub: inout HubContext) {
        hub.step.answer(number, (0..<work.count).map { ChildAnswer(work.id(at: $0), .failed(fault), at: $0) })
        hub.step.finish(number, isRolledBack: false)
    }

    mutating func begin(_ operation: consuming AskedOperation, _ hub: inout HubContext) {
        let number = operation.key.sequence
        hub.due.add(.operation(number), at: operation.deadline)
        asked.put(operation, number)
        runnable.append(number)
    }

    /// Goes on with what waited until this node could ask.
    mutating func wakeOperations(_ hub: inout HubContext) {
        guard hub.acts else { return }
        for number in asked.numbers.sorted() where isAsked(number, { $0.map { $0.hasMore || $0.phase == .unplaced } }) {
            runnable.append(number)
        }
    }

    /// Does the next piece of one operation.
    mutating func runOperation(queuedStarts: Int, _ hub: inout HubContext) -> Bool {
        guard let number = runnable.popFirst() else { return false }
        hub.budget -= 1
        guard asked.contains(number) else { return true }
        if isAsked(number, { $0?.isEnding }) {
            tellEnd(number, &hub)
            return true
        }
        if hub.acts, let due = asked.read(number, { $0?.dueChunk(at: hub.now) }) {
            askAgain(number, due, &hub)
            runnable.append(number)
            return true
        }
        if placeStart(number, &hub) { return true }
        guard hub.acts, isAsked(number, { $0?.hasMore }) else {
            finishIfDone(number, &hub)
            return true
        }
        if queuedStarts >= hub.settings.parallelStarts, hasBacklog(number, &hub) { return true }
        guard var operation = asked.take(number) else { return true }
        operation.stamp = hub.registry.mint(at: hub.now)  // of a large one, what is asked later is asked then
        let retryAt = hub.now.advanced(by: Limits.operationRetry)
        let (chunk, duplicates) = operation.openChunk(retryAt: retryAt)
        hub.budget -= operation.chunk(chunk)?.items.count ?? 0
        hub.step.answer(number, duplicates)
        request(&operation, chunk, &hub)
        hub.due.add(.operation(number), at: retryAt)
        if operation.hasMore { runnable.append(number) }
        asked.put(operation, number)
        finishIfDone(number, &hub)
        return true
    }

    /// Whether the one node that starts all has enough to do: what it decides long before it does it lies about meanwhile.
    /// The next answer goes on.
    private mutating func hasBacklog(_ number: UInt64, _ hub: inout HubContext) -> Bool {
        guard hub.candidates.isAlone else { return false }
        return isAsked(number) { operation in
            guard let operation, !operation.open.isEmpty, case .start = operation.work else { return false }
            return true
        }
    }

    /// Whether an operation is under way of which this is true: asked where it lies, for it is large to be copied.
    @inline(__always)
    mutating func isAsked(_ number: UInt64, _ isTrue: (AskedOperation?) -> Bool?) -> Bool {
        asked.read(number, isTrue) ?? false
    }

    /// Asks the owners of a chunk's children for what is not answered.
    mutating func request(_ operation: inout AskedOperation, _ chunk: UInt32, _ hub: inout HubContext) {
        guard let open = operation.chunk(chunk) else { return }
        var places: [(owner: NodeName, places: [UInt8])] = []
        var stopped: [ItemAnswer] = []
        var unplaced: [Int] = []
        for place in open.waitingPlaces {
            let index = operation.index(chunk: chunk, place: place)
            // An owner of a version that knows no declarations would start it.
            if hub.isDeclaredInVain(operation.work, index) {
                stopped.append(ItemAnswer(place: place, result: .decided(.failed(.unknown), stamp: .zero)))
                continue
            }
            let nodes = operation.nodes(at: index)
            guard let owner = ownerToAsk(operation.work, index, on: nodes, isRecorded: operation.isRecorded, &hub)
            else {
                if !nodes.isEmpty { unplaced.append(index) }
                continue
            }
            if let known = places.firstIndex(where: { $0.owner == owner }) {
                places[known].places.append(place)
            } else {
                places.append((owner, [place]))
            }
        }
        if !stopped.isEmpty { hub.send(.answered(operation.key, chunk: chunk, stopped), to: hub.node) }
        if !unplaced.isEmpty { placeElsewhere(unplaced, chunk, of: &operation, &hub) }
        for (owner, places) in places {
            var request = OperationRequest(
                operation: operation.key, chunk: chunk, asker: hub.node, stamp: operation.stamp,
                remaining: hub.now.duration(to: operation.deadline), work: work(of: operation, chunk, places, &hub))
            request.isDeclared = operation.work.isDeclared
            request.chain = operation.chain
            operation.noteAsked(owner)
            hub.send(.asked(request), to: owner)
        }
    }

    /// Whom to ask about a child; `nil` while nobody takes it, so that it waits for its deadline.
    ///
    /// - Parameter nodes: those that a strategy named for it.
    private mutating func ownerToAsk(
        _ work: AskedOperation.Work, _ index: Int, on nodes: [NodeName], isRecorded: Bool, _ hub: inout HubContext
    ) -> NodeName? {
        let id = work.id(at: index)
        // Nothing that is known of the child would change it.
        if hub.candidates.isPlain, hub.registry.counts.placed == 0 {
            return hub.candidates.owner(ofHash: SlotTable.hash(id.rawValue))
        }
        let found = hub.registry.find(id)
        guard case .start(let children, _) = work else { return hub.ownerOrRefuser(of: id, found, kind: nil) }
        let kind = children[index].kind
        if !nodes.isEmpty, !hub.isRunning(found) { return hub.ownerOfPlaced(id, found, kind, on: nodes, isRecorded) }
        return hub.ownerOrRefuser(of: id, found, kind: kind)
    }

    private mutating func work(
        of operation: AskedOperation, _ chunk: UInt32, _ places: [UInt8], _ hub: inout HubContext
    ) -> OperationRequest.Work {
        switch operation.work {
        case .start(let children, let options):
            let items = places.map { place in
                let index = operation.index(chunk: chunk, place: place)
                let nodes = operation.isRecorded ? operation.nodes(at: index) : []
                return StartItem(place: place, child: children[index], placedOn: nodes)
            }
            return .start(items, options.existing)
        case .stop: return .stop(stopItems(of: operation, chunk, places, &hub))
        case .undo: return .undo(stopItems(of: operation, chunk, places, &hub))
        case .change(var item):
            item.known = knownStamp(of: item.child, &hub)
            return .change(item)
        }
    }

    private mutating func stopItems(
        of operation: AskedOperation, _ chunk: UInt32, _ places: [UInt8], _ hub: inout HubContext
    ) -> [StopItem] {
        var items: [StopItem] = []
        for place in places {
            let id = operation.work.id(at: operation.index(chunk: chunk, place: place))
            items.append(StopItem(place: place, child: id, known: knownStamp(of: id, &hub)))
        }
        return items
    }

    private mutating func knownStamp(of id: ChildID, _ hub: inout HubContext) -> Stamp {
        guard let slot = hub.registry.slot(of: id) else { return .zero }
        return hub.registry.stamp(of: slot)
    }

    /// Asks once more for what is not answered of one chunk.
    private mutating func askAgain(_ number: UInt64, _ chunk: UInt32, _ hub: inout HubContext) {
        guard var operation = asked.take(number) else { return }
        let retryAt = hub.now.advanced(by: Limits.operationRetry)
        operation.setRetry(chunk, at: retryAt)
        hub.budget -= operation.chunk(chunk)?.items.count ?? 0
        request(&operation, chunk, &hub)
        hub.due.add(.operation(number), at: retryAt)
        asked.put(operation, number)
    }

    /// A member cannot run these kinds: what was asked of it has another owner.
    mutating func askElsewhere(for kinds: some Collection<ProcessKind>, _ hub: inout HubContext) {
        guard hub.acts else { return }
        for number in asked.numbers.sorted() {
            let mustAsk = asked.update(number) { $0?.hurry(at: hub.now, for: kinds) }
            if mustAsk ?? false { runnable.append(number) }
        }
    }

    /// The view changed: chunks may have had owners that are gone.
    mutating func askAgainElsewhere(_ hub: inout HubContext) {
        guard hub.acts else { return }
        for number in asked.numbers.sorted() where isAsked(number, { $0.map { !$0.open.isEmpty } }) {
            asked.update(number) { $0?.hurry(at: hub.now) }
            runnable.append(number)
        }
    }

    /// Of what this node's own callers asked, what they still wait for. It may have been asked once more before the answer
    /// was heard, or come back from another node, and what was decided of it is forgotten: to decide it anew would undo
    /// what was asked since.
    mutating func wanted(_ request: OperationRequest, _ hub: inout HubContext) -> OperationRequest? {
        guard request.asker == hub.node else { return request }
        let work = asked.read(request.operation.sequence) { operation -> OperationRequest.Work? in
            guard operation?.key == request.operation else { return nil }
            return operation?.chunk(request.chunk)?.stillWaiting(request.work)
        }
        guard let work, work.count > 0 else { return nil }
        var request = request
        request.work = work
        return request
    }
}
