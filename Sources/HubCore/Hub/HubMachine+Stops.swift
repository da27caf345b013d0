// SPDX-License-Identifier: Apache-2.0

// Decides the stops and rollbacks of the children that this node owns.

extension HubMachine {
    mutating func stop(_ item: StopItem, _ request: OperationRequest, _ place: ItemPlace) {
        let undone = AskedOperation.undone(by: request.operation)
        let slot = hub.registry.slot(of: item.child)
        let desired = slot.flatMap { hub.registry.desired(of: $0) }
        guard let slot, let desired else {
            if item.isAsleep { return recordStop(of: item.child, request, place) }
            if item.known > .zero { return }  // the record has not arrived yet; the requester retries
            return miss(item.child, request, place)
        }
        let origin = hub.registry.origin(of: slot)
        if item.known > hub.registry.stamp(of: slot) { return }
        // A sleeping child has a state to erase. Its record, if any, is that of its sleep or of an earlier stop.
        let isAsleep = hub.registry.isAsleep(slot) || (item.isAsleep && origin != request.operation)
        if desired == .stopped, !isAsleep || request.work.isUndo {
            guard origin == request.operation || (request.work.isUndo && origin == undone) else {
                return miss(item.child, request, place)
            }
            return watchStop(slot, hub.registry.stamp(of: slot), hub.registry.tellAgain(slot), place)
        }
        if request.work.isUndo { return undoStart(of: slot, request, place) }
        if hub.registry.stamp(of: slot) > request.stamp {
            return acknowledgements.say(.outdated(hub.registry.stamp(of: slot)), place, &hub)
        }
        recordStop(of: item.child, request, place)
    }

    /// Handles an operation on a child that does not run, as far as this node knows.
    mutating func miss(_ child: ChildID, _ request: OperationRequest, _ place: ItemPlace) {
        guard request.work.isUndo else { return searches.add(child, for: .operation(place)) }
        acknowledgements.say(.decided(.stopped(hosts: [], holders: 1), stamp: .zero), place, &hub)
    }

    mutating func tell(_ search: Searches.Search) {
        switch search.asker {
        case .caller(let number): hub.step.tell(.searched(number, search.result))
        case .operation(let place):
            // The requester retries, and a retry may have found the child meanwhile.
            guard search.result != .listed, hub.decided.state(of: place) == nil else { return }
            let outcome = ChildOutcome.failed(search.result == .absent ? .unknown : .partitioned)
            acknowledgements.say(.decided(outcome, stamp: .zero), place, &hub)
        }
    }

    /// Stops the child if the operation that is rolled back has started it.
    private mutating func undoStart(of slot: Slot, _ request: OperationRequest, _ place: ItemPlace) {
        var scope = hub.scopeTakingBack(slot, askedAt: request.stamp)
        let child = hosting.children[slot]
        let ranBefore = child.map { $0.phase == .active && scope.spares($0.firstEpoch) } ?? false
        guard hub.registry.starter(of: slot) == AskedOperation.undone(by: request.operation), !ranBefore else {
            return acknowledgements.say(.decided(.stopped(hosts: [], holders: 1), stamp: .zero), place, &hub)
        }
        if let child { scope.add(stateOf: child) }
        recordStop(of: hub.registry.id(of: slot), request, place, scope: scope)
    }

    private mutating func recordStop(
        of child: ChildID, _ request: OperationRequest, _ place: ItemPlace, scope: StopScope? = nil
    ) {
        if holdsStop(of: child, request, scope: scope) { return }
        // What a rollback ends bears the name of the start, so that a late request of it starts nothing.
        let name = request.work.isUndo ? AskedOperation.undone(by: request.operation) : request.operation
        let since = request.work.isUndo ? nil : hub.registry.since(request.stamp, at: hub.now)
        let reason: StopReason = scope.map { .takenBack($0, start: name) } ?? .requested(name)
        let recorded = hub.registry.setStopped(
            child, because: reason, since: since, at: hub.now, into: &hub.step.actions)
        guard let recorded else {
            return acknowledgements.say(.decided(.failed(.overloaded), stamp: .zero), place, &hub)
        }
        if !request.work.isUndo { forgive(child, withKind: false) }
        watchStop(recorded.slot, recorded.stamp, recorded.mark, place)
    }

    private mutating func watchStop(_ slot: Slot, _ stamp: Stamp, _ mark: DesiredMark, _ place: ItemPlace) {
        let hosts = hub.possibleHosts(of: slot)
        for host in hosts { hub.registry.tellDirectly(host, at: hub.now) }
        let state = ItemState.stopping(stamp: stamp, mark: mark.number, hosts: hosts)
        hub.decided.set(state, of: place, slot: slot)
        acknowledgements.watch(slot, place, &hub)
        look(at: slot)
    }
}

// MARK: - Debts

extension HubMachine {
    /// Whether the stop has to wait for a ``DebtCheck``. One that was made of an earlier instance does not count.
    private mutating func holdsStop(of child: ChildID, _ request: OperationRequest, scope: StopScope?) -> Bool {
        let slot = hub.registry.slot(of: child)
        guard !child.isClerk, hub.mayOwe(slot) else { return false }
        let host = slot.flatMap { hub.hosts(of: $0).first }
        if heldStops.cleared[child] == host?.epoch ?? Epoch.none { return false }
        if let scope, let slot, host.map({ scope.spares($0.epoch) }) ?? awaitsFirstInstance(slot) { return false }
        heldStops.hold(child, at: host, for: request, at: hub.now)
        return true
    }

    private mutating func awaitsFirstInstance(_ slot: Slot) -> Bool {
        hosting.children[slot]?.cause == .start && isBegun(slot)
    }

    mutating func debtsChecked(_ number: UInt64, owing: [ChildID]) {
        guard var held = heldStops.release(number) else { return }
        let (stop, children) = (held.waiting.removeFirst(), Set(held.check.children))
        for child in owing { held.epochs[child] = nil }
        heldStops.cleared = held.epochs
        if case .undo(let items) = stop.request.work {
            rollBack(items.filter { children.contains($0.child) }, stop.request)
        } else {
            decide(stop)
        }
        heldStops.cleared = [:]
        for var next in held.waiting {
            // This node's own callers asked after the stop, so its tombstone must not outdate them.
            if next.request.asker == hub.node, !next.request.work.isUndo, hub.acts {
                next.request.stamp = hub.registry.mint(at: hub.now)
            }
            decide(next)
        }
    }

    private mutating func decide(_ waiting: HeldStops.Waiting) {
        guard waiting.isCurrent(at: hub.now) else { return }
        var request = waiting.request
        request.remaining -= waiting.since.duration(to: hub.now)
        decide(request)
    }

    /// Nobody repeats a rollback after its deadline, so this node finishes it, whoever owns the children by now.
    private mutating func rollBack(_ items: [StopItem], _ request: OperationRequest) {
        hub.decided.resume(request.operation)
        guard let chunk = open(request) else { return }
        hub.step.waitingTurns = request.chain
        defer { hub.step.waitingTurns = [] }
        for item in items { stop(item, request, ItemPlace(chunk: chunk, place: item.place)) }
        askForChecks()
    }

    mutating func askForChecks() { for check in heldStops.takeChecks() { hub.step.tell(.debtsAsked(check)) } }
}
