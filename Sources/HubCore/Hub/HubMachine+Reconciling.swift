// SPDX-License-Identifier: Apache-2.0

// What happens when a child is looked at: readers are told, what should be is compared with what is, and whoever waits
// for the child is answered.

extension HubMachine {
    mutating func look(at slot: Slot, _ step: inout HubStep) {
        budget -= 1
        reconcile(slot, &step)
        // What is not told to others is not shown here either.
        if !registry.isWithheld(slot) { publish(slot, &step) }
        settle(slot, &step)
        if !awaited.isEmpty { seeAgain(registry.id(of: slot)) }
        if !rivals.isEmpty { mergeWaiting(slot, &step) }
        registry.free(slot)
    }

    // MARK: - Readers

    private mutating func publish(_ slot: Slot, _ step: inout HubStep) {
        let id = registry.id(of: slot)
        guard registry.desired(of: slot) == .running, let kind = registry.kind(of: slot) else {
            guard !id.rawValue.isEmpty else { return }
            var row = ReadRow(child: id, content: .gone)
            if registry.desired(of: slot) == .stopped {
                row.end = registry.origin(of: slot) == DesiredChild.sleep ? .sleeps : .stopped(registry.stamp(of: slot))
            }
            step.publish(row)
            return
        }
        let (hosts, isComing) = whereabouts(of: slot)
        let content = ReadRow.Content.wished(
            kind, metadata: registry.metadata(of: slot), tags: registry.tags(of: slot), hosts: hosts
        )
        step.publish(
            ReadRow(
                child: id, content: content, isComing: isComing, failures: hosts.isEmpty ? failures(of: slot) : 0))
    }

    /// How often in a row a child failed that nobody runs, as the member says that is to make its next instance.
    private mutating func failures(of slot: Slot) -> Int {
        var most: UInt64 = 0
        var walk = registry.walk(slot)
        while let known = registry.next(&walk) {
            guard known.copy.status == .idle || known.copy.status == .starting else { continue }
            if known.node == node || isMember(known) { most = max(most, known.copy.version) }
        }
        return Int(clamping: most)
    }

    mutating func hosts(of slot: Slot) -> [Route] { whereabouts(of: slot).hosts }

    /// Where callers go: the activations or, while there is none, where a source says that it moved. What is told of nodes
    /// that are in no view, which may be about to join or be gone, counts only where no member runs the child, and only if
    /// it came after all that members say: one may have ended its activation for that of a node which this one has yet
    /// to see.
    private mutating func whereabouts(of slot: Slot) -> (hosts: [Route], isComing: Bool) {
        if let only = registry.onlyCopy(of: slot) { return soleHost(only) }
        var active: [Route] = []
        var elsewhere: [Route] = []
        var moved: [Route] = []
        var told = Epoch.none
        var walk = registry.walk(slot)
        while let known = registry.next(&walk) {
            let isOurs = known.node == node || isMember(known)
            if isOurs { told = max(told, known.copy.epoch) }
            guard let route = known.copy.route(on: known.node) else { continue }
            if case .moved = known.copy.status {
                moved.append(route)
            } else if isOurs {
                active.append(route)
            } else {
                elsewhere.append(route)
            }
        }
        if active.isEmpty, !elsewhere.isEmpty { active = elsewhere.filter { $0.epoch > told } }
        if active.count == 1 { return (active, false) }
        if active.isEmpty { return (moved.max { $0.epoch < $1.epoch }.map { [$0] } ?? [], true) }
        return (active.sorted { $0.epoch > $1.epoch }, false)
    }

    /// The same where one copy is all that is known, as of nearly every child.
    private mutating func soleHost(_ known: KnownCopy) -> (hosts: [Route], isComing: Bool) {
        guard let route = known.copy.route(on: known.node) else { return ([], false) }
        if case .moved = known.copy.status { return ([route], true) }
        // Nothing that members say came after it.
        return (route.epoch > .none || known.node == node || isMember(known) ? [route] : [], false)
    }

    // MARK: - What should be

    private mutating func reconcile(_ slot: Slot, _ step: inout HubStep) {
        var owner: NodeName??
        if candidates.isAsked { noteUnplaced(slot) }
        if hosting.place(of: slot) == nil {
            // Most children of other nodes end here.
            guard view?.standing == .serving || takesIn, registry.desired(of: slot) == .running else { return }
            if isRefused(slot) { return stopDesiring(of: slot, &step) }
            let named = self.owner(of: slot)
            guard named == node || isGivenToThisNode(slot) else { return }
            owner = named
        }
        if isOutdated(slot) { return endToRestart(slot, &step) }
        if drain != nil {
            let named = owner ?? self.owner(of: slot)
            owner = named
            // Who places it has yet to say where it goes.
            let isPlacedSoon = named == nil && drain?.isStopping == false && isPlacedLater(slot)
            if !isPlacedSoon, stopLeft(slot, owner: named, &step) { return }
        }
        if staysSealed(slot, &step) { return }
        if isAtRest(slot, &owner) { return }
        let order = Reconciler.order(for: facts(of: slot, owner: owner ?? self.owner(of: slot), at: step.now))
        switch order {
        case .nothing: resume(slot, &step)
        case .begin(let cause, let epoch):
            if cause == .failover, registry.asksLastHost(of: slot) || awaitsStranger(with: slot, at: step.now) {
                return
            }
            // It would end at once.
            if drain != nil, isLeft(owner: owner ?? self.owner(of: slot)) { return }
            begin(slot, cause, epoch: epoch, &step)
        case .end(let cause): end(slot, cause, &step)
        case .withdraw: withdraw(slot, &step)
        case .renew(let met): renew(slot, met: met, &step)
        case .move(let target): considerMove(slot, to: target, &step)
        case .commit: targetPrepared(slot, &step)
        case .arrived: arrived(slot, &step)
        case .activate(let isRestored): activate(slot, isRestored: isRestored, &step)
        case .count: count(slot, &step)
        case .stopDesiring: stopDesiring(of: slot, &step)
        }
    }

    /// Whether a node that shows the child is about to join: members see each other at different times.
    private mutating func awaitsStranger(with slot: Slot, at now: Instant) -> Bool {
        guard let until = registry.strangerComes(with: slot, at: now) else { return false }
        due.add(.child(registry.reference(to: slot)), at: until)
        return true
    }

    /// Its instance is being made, or runs where it belongs, and nobody else has a copy: there is nothing to do, and the
    /// facts that say so need not be put together. What nearly every look finds.
    ///
    /// - Parameter owner: of the child, once somebody asked: a strategy may take long.
    private mutating func isAtRest(_ slot: Slot, _ owner: inout NodeName??) -> Bool {
        guard drain == nil, let place = hosting.place(of: slot), registry.desired(of: slot) == .running,
            !registry.hasForeignCopy(slot), hosting[place]?.move == nil
        else { return false }
        switch phase(place) {
        case .queued, .claiming, .starting: return true
        case .active:
            guard hosting[place].map({ $0.epoch.stamp >= lifeBegan }) ?? false else { return false }
            let named = self.owner(of: slot)
            owner = named
            guard named == node else { return false }
            if hosting[place].map({ $0.failedMoves > 0 }) ?? false { hosting.change(place) { $0.failedMoves = 0 } }
            return true
        default: return false
        }
    }

    private mutating func facts(of slot: Slot, owner: NodeName?, at now: Instant) -> ChildFacts {
        var rivals: [Rival] = []
        var isOnStranger = false
        var walk = registry.walk(slot)
        while let known = registry.next(&walk) {
            if known.node == node { continue }
            guard isMember(known) else {
                isOnStranger = true
                continue
            }
            rivals.append(Rival(node: known.node, copy: known.copy))
        }
        if rivals.count > 1 { rivals.sort { $0.node < $1.node } }
        let hosted = hosting.place(of: slot).flatMap { hosting[$0] }
        let own = hosted?.fact(lifeBegan: lifeBegan, lives: memberLives) ?? .nothing
        // A cordoned node keeps also what was placed there.
        let isCordoned = view?[node]?.service == .damped
        let isAtHome = drain == nil && (isCordoned || !candidates.movesOnJoin)
        let isPlaced = registry.isPlaced(slot) && !(isCordoned && registry.placedOn(slot).contains(node))
        var facts = ChildFacts(
            node: node, wish: desiredFact(slot), owner: owner, own: own, rivals: rivals,
            isOnStranger: isOnStranger, serves: serves && drain == nil, takesIn: takesIn,
            mayStart: drain == nil && mayStart(at: now), mayGoOn: mayGoOn(at: now),
            movesToOwner: acts && (!isAtHome || isPlaced)
        )
        facts.awaitsCount = hosted?.countedUntil.map { $0 > now } ?? false
        facts.isGranted = settings.authority == .asked
        return facts
    }

    /// Whether somebody said where it is to run, and the strategy does not.
    func isPlacedByHand(_ slot: Slot) -> Bool { registry.isPlaced(slot) && !candidates.places }

    private mutating func desiredFact(_ slot: Slot) -> DesiredFact {
        guard registry.desired(of: slot) == .running else { return .notRunning }
        let isNew = decided.isWatched(slot) && registry.stamp(of: slot).incarnation == incarnation
        return .running(registry.restart(of: slot), isNew: isNew)
    }

    /// Begins what this node owes the child and had put off: a restart whose time has come, or the end of a record.
    private mutating func resume(_ slot: Slot, _ step: inout HubStep) {
        guard let place = hosting.place(of: slot), let child = hosting[place] else { return }
        switch child.move {
        case .leaving(let move): resume(move, place, slot, &step)
        case .arriving(let move): stillWaits(place, move, &step)
        case nil: if child.phase == .waiting, child.restartAt <= step.now { restart(place, &step) }
        }
    }

    /// Whether the start that desired the child failed here, because no member can run it.
    private mutating func isRefused(_ slot: Slot) -> Bool {
        guard !refusals.isEmpty, registry.routes(of: slot).isEmpty else { return false }
        return refusals.contains(registry.id(of: slot), of: registry.origin(of: slot))
    }

    /// The one life of a temporary child is over. Nobody asked for that, so it ends only the start that it goes back to: a
    /// later one that this node has yet to hear of stands.
    mutating func stopDesiring(of slot: Slot, sleeps: Bool = false, _ step: inout HubStep) {
        let origin = sleeps ? DesiredChild.sleep : RequestID(caller: incarnation, sequence: 0)
        let (id, since) = (registry.id(of: slot), registry.since(of: slot))
        _ = registry.wish(.stopped, since: since, for: id, origin: origin, at: step.now, into: &step.actions)
    }
}
