// SPDX-License-Identifier: Apache-2.0

// Tracks traps. The ``TrapLedger`` lists them, and puts a *penalty* (a back-off or a quarantine) on the code that
// trapped. A quarantine applies to one release. Members send each other the whole ledger whenever it changes, when they
// meet, and periodically.
//
// A *sweep* rechecks all children. Here it applies changed penalties and owners.

extension HubMachine {
    mutating func take(_ event: TrapEvent) {
        switch event {
        case .trapped(let child, let kind, let site):
            let stamp = hub.registry.mint(at: hub.now)
            var trap = Trap(of: child, kind, in: site, on: (hub.node, hub.settings.release), at: stamp)
            let settings = hub.settings.restarts(of: kind)
            trap.rule = TrapRule(threshold: settings.quarantineAfter ?? .max, wait: settings.trapWait)
            if changeTraps({ $0.merge([trap]) }) { broadcastTraps() }
        case .recalled(let traps): if changeTraps({ $0.merge(traps) }) { broadcastTraps() }
        }
    }

    /// Merges a peer's ledger, notes its release, and replies if this node knows something that the peer does not.
    mutating func heard(_ news: TrapNews, from peer: NodeName, _ incarnation: Incarnation) {
        let running = TrapWatch.Running(release: news.release, incarnation: incarnation)
        let isNewRelease = hub.traps.releases.updateValue(running, forKey: peer) != running
        let wasEmpty = hub.traps.isEmpty
        _ = changeTraps { $0.merge(news.traps) }
        reportQuarantines()
        if isNewRelease, hub.traps.hasQuarantines { beginSweep() }
        if wasEmpty, !hub.traps.isEmpty { return broadcastTraps() }  // with this node's release
        if isNewRelease || news.traps != hub.traps.ledger.traps { hub.tellTraps(to: peer) }
    }

    /// Sends the ledger to new members, and forgets the releases of those that left. Call this while `hub.view` is
    /// still the previous view.
    mutating func tellTraps(toNewMembersOf view: MemberView) {
        guard !hub.traps.isEmpty else { return }
        for member in hub.view?.members ?? [] where view[member.name]?.incarnation != member.incarnation {
            guard member.name != hub.node, hub.traps.releases[member.name]?.incarnation == member.incarnation else {
                continue
            }
            hub.traps.releases[member.name] = nil
        }
        reportQuarantines()
        for member in view.members where member.name != hub.node && !hub.memberIncarnations.contains(member.incarnation)
        {
            hub.tellTraps(to: member.name)
        }
    }

    /// Clears a child's traps, as when a user restarts or stops it.
    ///
    /// - Parameter withKind: also clears the traps of its whole kind.
    mutating func forgive(_ child: ChildID, withKind: Bool) {
        guard !hub.traps.isEmpty else { return }
        let registered = hub.registry.slot(of: child).flatMap { hub.registry.kind(of: $0) }
        let isChanged = changeTraps { ledger in
            ledger.forgive(child)
            if withKind, let kind = registered ?? ledger.traps.last(where: { $0.child == child })?.kind {
                ledger.forgive(kind: kind)
            }
            return []
        }
        if isChanged { broadcastTraps() }
    }

    /// Updates the penalties that have run out. Once per round, also sends the ledger to a random member.
    mutating func trapsDue() {
        guard let due = hub.traps.nextTick, due <= hub.now else { return }
        if changeTraps({ _ in [] }) { broadcastTraps() } else { updatePenalties() }
        guard let round = hub.traps.nextRound, round <= hub.now else { return }
        hub.traps.nextRound = hub.now.advanced(by: Limits.trapRound)
        forgiveOldTraps()
        let others = hub.view?.members.filter { $0.name != hub.node } ?? []
        if let member = others.randomElement(using: &hub.random) { hub.tellTraps(to: member.name) }
    }

    /// Forgives the traps of children that have since run for long enough, or no longer exist.
    private mutating func forgiveOldTraps() {
        var running: [ChildID: Instant] = [:]
        for trap in hub.traps.ledger.traps where !trap.isForgiven && trap.release == hub.settings.release {
            guard hub.acts, hub.traps.penalties.penalty(of: trap.child, trap.kind) == nil else { continue }
            var time = trap.age(at: hub.now.wallMilliseconds)
            if let slot = hub.registry.slot(of: trap.child), hub.registry.desired(of: slot) == .running {
                guard let index = hosting.children.index(of: slot), hosting.phase(index) == .active else { continue }
                let since = hub.traps.runningSince[trap.child] ?? hub.now
                running[trap.child] = since
                time = since.duration(to: hub.now)
            }
            if time >= Limits.trapMemory { forgive(trap.child, withKind: false) }
        }
        hub.traps.runningSince = running
    }

    /// Changes the ledger, ends the pauses that are over, and then has the ledger saved and updates the penalties.
    ///
    /// - Parameter change: returns the traps that it added.
    /// - Returns: whether the ledger changed.
    private mutating func changeTraps(_ change: (inout TrapLedger) -> [Trap]) -> Bool {
        let before = hub.traps.ledger
        let news = change(&hub.traps.ledger)
        hub.traps.endPauses(at: hub.now)
        guard hub.traps.ledger != before else { return false }
        hub.traps.releases[hub.node] = TrapWatch.Running(release: hub.settings.release, incarnation: hub.incarnation)
        if hub.traps.nextRound == nil { hub.traps.nextRound = hub.now.advanced(by: Limits.trapRound) }
        for trap in news {
            let wait = hub.settings.restarts(of: trap.kind).trapWait
            if hub.traps.backOff(after: trap, for: wait, at: hub.now) { hub.step.tell(.traps(.trapped(trap))) }
        }
        hub.step.announce(.traps(.recorded(hub.traps.ledger.traps)))
        updatePenalties()
        reportQuarantines()
        if hasFirstView { beginSweep() }  // Owners depend on the quarantines of other releases too.
        return true
    }

    /// Recomputes the penalties from the ledger. If they changed, reports new quarantines and rechecks the children.
    private mutating func updatePenalties() {
        let before = hub.traps.penalties
        hub.traps.update(on: hub.settings.release, at: hub.now)
        guard hub.traps.penalties != before else { return }
        hub.step.announce(.traps(.penaltiesChanged(hub.traps.penalties)))
        for penalty in hub.traps.penalties.quarantines {
            let earlier = penalty.cause == .kind ? before.kinds[penalty.last.kind] : before.children[penalty.last.child]
            if earlier?.cause != penalty.cause { hub.step.tell(.traps(.quarantined(penalty))) }
        }
        for kind in before.kinds.keys.sorted() where hub.traps.penalties.kinds[kind] == nil {
            hub.step.tell(.traps(.quarantineEnded(kind)))
        }
        // Republish these children, because readers see the traps of a penalized child as its failures.
        for trap in hub.traps.ledger.traps {
            if let slot = hub.registry.slot(of: trap.child) { hub.registry.touch(slot) }
        }
        if hasFirstView { beginSweep() }
    }

    private mutating func reportQuarantines() {
        let quarantines = hub.traps.quarantinesOfMembers
        guard exchange(&hub.traps.reported, with: quarantines) != quarantines else { return }
        hub.step.announce(.traps(.quarantinesChanged(quarantines)))
    }

    private mutating func broadcastTraps() {
        for member in hub.view?.members ?? [] where member.name != hub.node { hub.tellTraps(to: member.name) }
    }
}
