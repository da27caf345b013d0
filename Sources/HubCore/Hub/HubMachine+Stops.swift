// SPDX-License-Identifier: Apache-2.0

// Decides requests to stop a child or to roll back its start, and performs what the ``StopMachine`` says.
//
// A child without a saved state is stopped by a tombstone. Otherwise its host first saves the stop with the state, and
// hands over the child's unsent messages. `StopMachine.swift` describes the steps.
//
// A tombstone's ``StopScope`` limits the instances that it ends and the states that it erases. An `ItemPlace`
// identifies the item of a request that an answer is for.
//
// An unregistered child is in no other node's registry, so a stop first asks ``HashRanges`` where it may run. `foreign`
// means on another member, and `unsettled` that this node has just gained the id, and cannot tell yet.
//
// `acknowledgements.say` answers an item. `forgive` clears the record of a child's traps.

extension HubMachine {
    /// The node that decides a stop: the host if it must save the stop or end the children, and otherwise the owner.
    mutating func decider(ofStop child: ChildID) -> NodeName? {
        let found = hub.registry.find(child)
        guard hub.isRunning(found), let slot = found.slot else { return decider(ofSleeper: child, found) }
        if hub.savesStop(of: child, slot), let host = host(of: slot) { return host }
        if hub.registry.hasChildren(slot), let host = host(of: slot), hub.registry.knowsStarts(host) { return host }
        return hub.ownerOrRefuser(of: child, found, kind: nil)
    }

    /// The node that decides the stop of a child that its requester does not see running.
    private mutating func decider(ofSleeper child: ChildID, _ found: Registry.Found) -> NodeName? {
        hub.ownerOrRefuser(of: child, found, kind: hub.settings.sharesStore ? child.entityName?.kind : nil)
    }

    /// The member that has an instance of the child, or will make the next one, by the registry's newest report.
    mutating func host(of slot: Slot) -> NodeName? {
        if let own = hosting.children[slot], own.arriving == nil, own.leaving?.isCommitted != true { return hub.node }
        let copies = hub.registry.copies(of: slot).filter { hub.memberIncarnations.contains($0.incarnation) }
        return copies.sorted { $0.copy.epoch > $1.copy.epoch }.compactMap { known -> NodeName? in
            switch known.copy.status {
            case .moved(let target, _): target
            case .prepared, .passive: nil
            case .starting, .active, .moving, .idle: known.node
            }
        }.first
    }

    /// Decides one item of a request to stop a child, or to roll back (*undo*) its start.
    mutating func stop(_ item: StopItem, _ request: OperationRequest, _ place: ItemPlace) {
        if hub.stops.isAsked(item.child, by: request.operation) { return saveStop(of: item.child, request, place) }
        let undone = AskedOperation.undone(by: request.operation)
        let slot = hub.registry.slot(of: item.child)
        let desired = slot.flatMap { hub.registry.desired(of: $0) }
        guard let slot, let desired else {
            if item.isAsleep { return recordStop(of: item.child, request, place) }
            if item.known > .zero { return }  // the entry has not arrived yet; the requester retries
            return miss(item.child, request, place)
        }
        let operationID = hub.registry.operationID(of: slot)
        if item.known > hub.registry.stamp(of: slot) { return }
        // This is a repeat, and the id has been started again since the stop.
        if hub.registry.past(of: slot).stopper == request.operation { return watchStop(slot, place) }
        if case .ended(let scope)? = hub.registry.stopReason(of: slot), hub.registry.stamp(of: slot) > request.stamp,
            !request.work.isUndo, hub.savesStop(of: item.child, slot)
        {
            // The child ended after this request was made. A later instance may have found this very stop in the saved
            // state and finished it, so the tombstone is rewritten in this operation's name.
            hub.finishStop(of: slot, .requested(request.operation), scope)
            return watchStop(slot, place)
        }
        // A sleeping child counts as stopped in the registry, but still has a state to erase.
        let isAsleep = hub.registry.isAsleep(slot) || (item.isAsleep && operationID != request.operation)
        if desired == .stopped, !isAsleep || request.work.isUndo {
            // The child is already stopped. That is a success only if this operation, or the start that it undoes, did
            // it.
            guard operationID == request.operation || (request.work.isUndo && operationID == undone) else {
                return miss(item.child, request, place)
            }
            return watchStop(slot, place)
        }
        if request.work.isUndo { return undoStart(of: slot, request, place) }
        if hub.registry.stamp(of: slot) > request.stamp {
            return acknowledgements.say(.outdated(hub.registry.stamp(of: slot)), place, &hub)
        }
        recordStop(of: item.child, request, place)
    }

    /// Handles an operation on a child that does not run, as far as this node knows. A rollback has nothing to do. Any
    /// other operation first asks the members for the child.
    mutating func miss(_ child: ChildID, _ request: OperationRequest, _ place: ItemPlace) {
        guard request.work.isUndo else { return searches.add(child, for: .operation(place)) }
        acknowledgements.say(.decided(.stopped(hosts: [], holders: 1), stamp: .zero), place, &hub)
    }

    /// Gives the result of a search among the members to the caller or the operation that asked for it.
    mutating func tell(_ search: Searches.Search) {
        switch search.asker {
        case .caller(let number): hub.step.tell(.searched(number, search.result))
        case .stop(let number): requests.rollCallEnded(number, search.result, &hub)
        case .newWatch(let number):
            if let child = search.child { watches.searched(child, search.result, for: number, &hub) }
        case .watchedEnd: if let child = search.child { watches.searched(child, search.result, &searches, &hub) }
        case .operation(let place, let fault):
            // If a member has the child, the requester's retry will find it. A retry may also have done so already.
            guard search.result != .registered, hub.decided.state(of: place) == nil else { return }
            let outcome = ChildOutcome.failed(search.result == .absent ? fault : .partitioned)
            acknowledgements.say(.decided(outcome, stamp: .zero), place, &hub)
        }
    }

    /// Stops the child if the operation that is rolled back has started it.
    private mutating func undoStart(of slot: Slot, _ request: OperationRequest, _ place: ItemPlace) {
        var scope = hub.scopeOfRollback(slot, askedAt: request.stamp)
        let child = hosting.children[slot]
        let ranBefore = child.map { $0.phase == .active && scope.spares($0.firstEpoch) } ?? false
        guard hub.registry.starter(of: slot) == AskedOperation.undone(by: request.operation), !ranBefore else {
            return acknowledgements.say(.decided(.stopped(hosts: [], holders: 1), stamp: .zero), place, &hub)
        }
        if let child { scope.add(stateOf: child) }
        // A state that is older than the start stays, with its pending messages.
        let keepsState = !(child?.ownsState ?? !hub.registry.isOnDemand(slot))
        recordStop(of: hub.registry.id(of: slot), request, place, scope: scope, keepsState: keepsState)
    }

    /// Writes the child's tombstone, or first has the stop saved if the child has a state to erase.
    private mutating func recordStop(
        of child: ChildID, _ request: OperationRequest, _ place: ItemPlace, scope: StopScope? = nil,
        keepsState: Bool = false
    ) {
        let slot = hub.registry.slot(of: child)
        if !keepsState, hub.savesStop(of: child, slot) { return saveStop(of: child, request, place) }
        // A restore may have ended while its request waited here. The tombstone would then erase the restored state.
        if !request.work.isUndo, hub.restore.phase(of: child) == .closed, rejectsIfTooOld(request, place) { return }
        if !request.work.isUndo, let slot, endsChildrenFirst(of: slot, request, place) { return }
        // A rollback's tombstone carries the id of the start, so that a late retry of that start starts nothing.
        let name = request.work.isUndo ? AskedOperation.undone(by: request.operation) : request.operation
        let since = request.work.isUndo ? nil : hub.registry.since(request.stamp, at: hub.now)
        let reason: StopReason = scope.map { .takenBack($0, start: name) } ?? .requested(name)
        let recorded = hub.registry.setStopped(
            child, because: reason, since: since, at: hub.now, into: &hub.step.actions)
        guard let recorded else {
            return acknowledgements.say(.decided(.failed(.overloaded), stamp: .zero), place, &hub)
        }
        if !request.work.isUndo { forgive(child, withKind: false) }
        watchStop(recorded.slot, place, position: recorded.position)
    }

    /// Writes the tombstone of a parent without a saved state, whose descendants have ended.
    mutating func finishStop(ofParent slot: Slot, for askers: [StopMachine.Asker]) {
        guard let last = askers.last?.request else { return }
        let child = hub.registry.id(of: slot)
        let since = hub.registry.since(last.stamp, at: hub.now)
        _ = hub.registry.setStopped(
            child, because: .requested(last.operation), since: since, at: hub.now, into: &hub.step.actions)
        forgive(child, withKind: false)
        let others = exchange(&hub.step.waitingTurns, with: askers.flatMap(\.request.chain))
        defer { hub.step.waitingTurns = others }
        answer(askers, ofStop: slot, target: nil)
        reconcile(slot)
    }

    /// Has the requesters of a stop answered, now that its tombstone is written.
    private mutating func answer(_ askers: [StopMachine.Asker], ofStop slot: Slot, target: NodeName?) {
        let isAwaitedInside = hub.treeEnds[slot]?.isAwaitedInside == true
        for asker in askers {
            guard let chunk = open(asker.request), case let place = ItemPlace(chunk: chunk, place: asker.place) else {
                continue
            }
            guard isAwaitedInside, !asker.request.chain.isEmpty else {
                watchStop(slot, place, target: target)
                continue
            }
            // A descendant cannot end before this request is answered.
            acknowledgements.awaitHolders(
                .stopped(hosts: [hub.node], holders: 1), hub.registry.stamp(of: slot),
                hub.registry.replicateAgain(slot), slot, place, &hub)
        }
    }

    /// Answers an operation once the members know of the child's tombstone and its hosts have ended it.
    ///
    /// - Parameter target: the node to which the child was offered. It may not have reported its instance yet.
    private mutating func watchStop(
        _ slot: Slot, _ place: ItemPlace, position: LogPosition? = nil, target: NodeName? = nil
    ) {
        defer { reconcile(slot) }
        guard hub.registry.isRegistered(slot) else {
            let erased = Stamp(erasingUpTo: hub.registry.erasedUntil(slot))
            return acknowledgements.say(.decided(.stopped(hosts: [hub.node], holders: 0), stamp: erased), place, &hub)
        }
        var hosts = hub.possibleHosts(of: slot)
        if position == nil, hosts.isEmpty { hosts = [hub.node] }
        if let target = target ?? hosting.children[slot]?.leaving?.target, !hosts.contains(target) {
            hosts = (hosts + [target]).sorted()
        }
        for host in hosts { hub.registry.sendChangesDirectly(host, at: hub.now) }
        let position = position ?? hub.registry.replicateAgain(slot)
        let state = ItemState.stopping(stamp: hub.registry.stamp(of: slot), position: position.number, hosts: hosts)
        hub.decided.set(state, of: place, slot: slot)
        acknowledgements.watch(slot, place, &hub)
    }
}

// MARK: - Stops that are saved

extension HubMachine {
    /// Registers the request with the ``StopMachine``, which has an instance save the stop before the tombstone is
    /// written.
    private mutating func saveStop(of child: ChildID, _ request: OperationRequest, _ place: ItemPlace) {
        let isNew = !hub.stops.isAsked(child, by: request.operation)
        if isNew, !request.work.isUndo, hub.isPartitioned { return }  // The requester retries until its deadline.
        if isNew, !request.work.isUndo, rejectsIfTooOld(request, place) { return }
        guard let slot = hub.row(toStop: child, for: request.operation) else {
            return acknowledgements.say(.decided(.failed(.overloaded), stamp: .zero), place, &hub)
        }
        let asker = StopMachine.Asker(request: request, place: place.place)
        hub.stops.ask(child, for: asker, starter: hub.registry.starter(of: slot), at: hub.now)
        if let target = hosting.children[slot]?.leaving?.target { hub.stops.noteOffer(of: child, to: target) }
        // Code of an instance that is ending already may be waiting for this operation.
        if isNew, hosting.children[slot]?.phase == .ending { hosting.endForStop(slot, &hub) }
        // An offer that is under way lacks the stop, so its target would run the child.
        if isNew, let index = hosting.children.index(of: slot), let hosted = hosting.children[index],
            hosted.phase == .waiting, hosted.leaving?.stage == .offered
        {
            hosting.abandonMove(of: index, hosted, &hub)
        }
        reconcile(slot)
    }

    package func origin(ofStop child: ChildID) -> String? { hub.stops[child]?.askers.first?.request.origin }

    /// Takes the next step of the child's stop, if it has one.
    ///
    /// - Returns: whether a stop is under way, so that the reconciler must leave the child alone.
    mutating func advanceStop(of slot: Slot) -> Bool {
        let child = hub.registry.id(of: slot)
        guard hub.stops[child] != nil else { return false }
        let facts = stopFacts(of: child, slot)
        switch hub.stops.next(for: child, facts, at: hub.now) {
        case .reconcile: return false
        case .wait(let time): if let time { hub.due.add(.child(hub.registry.reference(to: slot)), at: time) }
        case .endInstance:
            let chain = hub.stops[child]?.askers.flatMap(\.request.chain) ?? []
            // An orphan's descendants are orphans too.
            if hosting.awaitsDescendants(of: slot, hub.isOrphan(slot) ? .shared : .savedStop, &hub) {
                hub.treeEnds[slot]?.chain = chain
                return true
            }
            let others = exchange(&hub.step.waitingTurns, with: chain)
            hosting.endForStop(slot, &hub)
            hub.step.waitingTurns = others
        case .startStateOnly: hosting.beginStateOnly(slot, &hub)
        case .giveUp:
            _ = hub.stops.remove(child)
            hosting.forgetTreeEnd(slot, &hub)
            if hub.registry.exposure(of: slot).isSpeculative, facts.instance != .running { refuteSpeculation(slot) }
            return false
        }
        return true
    }

    /// Gathers what the ``StopMachine`` needs to know about the child on this node.
    private mutating func stopFacts(of child: ChildID, _ slot: Slot) -> StopMachine.Facts {
        var facts = StopMachine.Facts()
        if hub.registry.desired(of: slot) == .running {
            facts.start = (hub.registry.starter(of: slot), hub.registry.since(of: slot))
        }
        let hosted = hosting.children[slot]
        switch hosted?.phase {
        case .ending?: facts.instance = .stopping
        case _ where hosted?.arriving != nil || hosted?.leaving?.isCommitted == true: facts.instance = .arriving
        case .queued?, .claiming?: facts.instance = .queued
        case .starting?: facts.instance = hosted?.isStateOnly == true ? .stopping : .running
        case .hidden?, .opening?, .active?: facts.instance = .running
        case .waiting?, .given?, nil:
            // No instance is here. This node starts one for the stop if it is the child's host, or else its owner.
            // The owner may have changed since this node made an unreplicated entry for the stop.
            let unlisted = Registry.Found(hash: hub.registry.hash(of: slot), slot: nil)
            let isHashOwner =
                hub.supervisor(of: slot) == hub.node
                || (hub.registry.exposure(of: slot).isSpeculative && decider(ofSleeper: child, unlisted) == hub.node)
            facts.isDecidedHere =
                hub.drain == nil
                && (host(of: slot).map { $0 == hub.node } ?? (isHashOwner || decider(ofStop: child) == hub.node))
            // The verdict says whether another member may run the child without having registered it. For a registered
            // child that this node hosts, skip it: the owner waits for this node, so waiting in turn would deadlock.
            let verdict = hosted != nil && hub.registry.isRegistered(slot) ? .free : hub.hashRangeVerdict(on: slot)
            facts.mayStart = hub.doubt(about: .takingOver) == nil && verdict != .unsettled && verdict != .foreign
        }
        facts.isEvacuating = hub.isEvacuating && (facts.instance != .running || isStoreAway || hub.isAuthorityLost)
        if let end = hub.treeEnds[slot], hub.now < end.deadline.advanced(by: Limits.stopWanted) {
            facts.hasEndedChildren = hosting.mayGoOnServing(slot, &hub)
        }
        facts.isMovable = hosted != nil && !hub.registry.exposure(of: slot).isSpeculative
        return facts
    }

    mutating func advanceQueuedStop() -> Bool {
        guard let child = hub.stops.takeQueued() else { return false }
        if let slot = hub.registry.slot(of: child) { reconcile(slot) }
        return true
    }

    /// Handles an instance that has ended after trying to save its stop and to hand over its unsent messages. If it
    /// succeeded, writes the tombstone and answers the requesters.
    mutating func stopEnded(_ instance: InstanceID, _ exit: ExitReason, isFinished: Bool) {
        let hosted = hub.registry.slot(of: instance.child).flatMap { hosting.children[$0] }
        let (isStateOnly, hasSuccessor) = (hosted?.isStateOnly == true, hosted.map(hub.hasSuccessor) == true)
        guard let (slot, scope) = hosting.stopEnded(instance, exit, isFinished: isFinished, &hub) else { return }
        var stop = hub.stops.remove(instance.child)
        // The id may have got a new process while this node was away.
        let wasAway = instance.epoch.stamp < hub.incarnationBegan || hub.doubt(about: .resuming) != nil
        // The process had stopped itself, perhaps long before the requests. Their repeats are decided afresh.
        if wasAway, exit == .normal, !isStateOnly, case .requested? = stop?.cause { stop = nil }
        let starter = hub.registry.starter(of: slot)
        let since = hub.registry.since(of: slot)
        // A node that was cut off registers its instance anew. That looks like a later start, but is not one if the
        // stop erases the epochs of all the hosts.
        let hosts = hub.hosts(of: slot)
        let isReregistered = !hosts.isEmpty && hosts.allSatisfy { $0.epoch.stamp.time <= scope.states }
        let isDesired = hub.registry.desired(of: slot) == .running
        let endsStart =
            isDesired && !hasSuccessor && (isReregistered || stop?.ends(startOf: starter, since: since) != false)
        // Another tombstone has come meanwhile, and spares this state. Its copies would stop the id's next start.
        let isSpared =
            !hub.settings.sharesStore && hub.registry.desired(of: slot) == .stopped && since <= instance.epoch.stamp
            && hub.registry.erasedUntil(slot) < scope.states
        if endsStart || isSpared {
            let end = stop == nil && !isStateOnly ? .finished : stop?.end
            hub.finishStop(of: slot, stop?.cause, scope, askedAt: stop?.askedAt ?? .zero, for: end)
        } else {
            hub.step.announce(.erased(StoppedChild(instance.child, at: Stamp(erasingUpTo: scope.states), kind: nil)))
        }
        if case .requested? = stop?.cause { forgive(instance.child, withKind: false) }
        hub.registry.pin(slot)
        // A request that came after the instance began to end may mean a new process, so it is not answered either.
        let askers = (stop?.askers ?? []).filter { asker in
            let isLate = !asker.request.work.isUndo && asker.request.stamp > stop?.askedAt ?? .zero
            return !isLate || !(wasAway || (isDesired && !endsStart))
        }
        answer(askers, ofStop: slot, target: stop?.target)
        reconcile(slot)
        hub.registry.unpin(slot)
    }

    /// Acknowledges a stop early, because one of the instance's own turns awaits it, and would otherwise deadlock.
    mutating func letGo(_ instance: InstanceID) {
        guard let slot = hosting.letGo(instance, &hub) else { return }
        for ancestor in hub.registry.ancestors(of: slot) where hub.treeEnds[ancestor] != nil {
            hub.treeEnds[ancestor]?.isAwaitedInside = true
            hub.registry.touch(ancestor)
        }
        for asker in hub.stops.takeAskersInsideCalls(instance.child) {
            guard let chunk = open(asker.request) else { continue }
            let result = ItemResult.decided(.stopped(hosts: [hub.node], holders: 1), stamp: .zero)
            acknowledgements.say(result, ItemPlace(chunk: chunk, place: asker.place), &hub)
        }
        acknowledgements.settle(slot, hosting.children, &hub)
    }
}
