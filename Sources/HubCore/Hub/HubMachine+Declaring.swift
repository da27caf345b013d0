// SPDX-License-Identifier: Apache-2.0

// Children that configurations name. Each member makes sure of them when it begins, which is no start that a user asked for:
// what somebody stopped stays stopped, for as long as any member names it.

extension HubMachine {
    /// Whether a user stopped the child. What a node ended of its own accord, because it had done its work or could not be
    /// made, may be started by whoever names it.
    func isStoppedOnPurpose(_ slot: Slot) -> Bool {
        registry.desired(of: slot) == .stopped && registry.origin(of: slot).sequence != 0
    }

    /// Whether this is a child of a configuration that somebody stopped.
    mutating func isDeclaredInVain(_ work: AskedOperation.Work, _ index: Int) -> Bool {
        guard work.isDeclared, let slot = registry.slot(of: work.id(at: index)) else { return false }
        return isStoppedOnPurpose(slot)
    }

    func renewStopsLater(at now: Instant) -> Instant { now.advanced(by: settings.registry.tombstoneLife / 4) }

    /// A tombstone is written anew before its time is over. It counts from a while ago, so that a start which this node has
    /// yet to hear of stands.
    mutating func renewStops(_ step: inout HubStep) {
        due.add(.declared, at: renewStopsLater(at: step.now))
        guard acts else { return }
        let life = settings.registry.tombstoneLife
        let present = registry.mint(at: step.now).time
        for child in settings.declared {
            guard let slot = registry.slot(of: child), isStoppedOnPurpose(slot),
                present - min(present, registry.since(of: slot).time) >= Self.stampTime(life / 2)
            else { continue }
            let since = Stamp(time: present - Self.stampTime(life / 8), incarnation: incarnation)
            _ = registry.wish(
                .stopped, since: since, for: child, origin: registry.origin(of: slot), at: step.now, into: &step.actions
            )
        }
    }

    /// How much stamps grow in a time.
    private static func stampTime(_ time: Duration) -> UInt64 { UInt64(time.wholeNanoseconds / 1_000_000) << 16 }
}

// MARK: - Declared nowhere any more

extension HubMachine {
    /// Whoever names too many for one message says nothing: then the others never take a child for undeclared.
    func tellDeclared(to node: NodeName, _ step: inout HubStep) {
        if settings.declared.count <= Limits.peerRows { step.send(.declares(settings.declared), to: node) }
    }

    /// Who was a member and named children may be gone.
    mutating func seeDeclarations(_ step: inout HubStep) {
        guard declarations.see(otherLives, besides: Set(settings.declared), at: step.now) else { return }
        due.add(.undeclared, at: step.now.advanced(by: settings.undeclared.time))
    }

    private var otherLives: Set<Incarnation> { memberLives.subtracting(CollectionOfOne(incarnation)) }

    /// Each member finds the same; who runs a child acts.
    mutating func findUndeclared(_ step: inout HubStep) {
        let found = declarations.take(after: settings.undeclared.time, others: otherLives, at: step.now)
        for child in found {
            guard let slot = registry.slot(of: child), registry.desired(of: slot) == .running,
                let place = hosting.place(of: slot), phase(place) != .given
            else { continue }
            step.tell(.undeclared(child))
            if settings.undeclared.stops { stopDesiring(of: slot, &step) }
        }
        if declarations.isWaiting { due.add(.undeclared, at: step.now.advanced(by: settings.undeclared.time)) }
    }
}
