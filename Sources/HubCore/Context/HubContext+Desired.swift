// SPDX-License-Identifier: Apache-2.0

// What should run.

extension HubContext {
    mutating func desiredFact(_ slot: Slot) -> DesiredFact {
        guard registry.desired(of: slot) == .running else { return .notRunning }
        let isNew = decided.awaitsFirstInstance(of: slot) && registry.stamp(of: slot).incarnation == incarnation
        return .running(registry.restart(of: slot), isNew: isNew)
    }

    /// The one life of a temporary child is over. Nobody asked for that, so it ends only the start that it goes back to: a
    /// later one that this node has yet to hear of stands.
    mutating func stopDesiring(of slot: Slot, sleeps: Bool = false) {
        let origin = sleeps ? DesiredChild.sleep : RequestID(caller: incarnation, sequence: 0)
        let (id, since) = (registry.id(of: slot), registry.since(of: slot))
        _ = registry.wish(.stopped, since: since, for: id, origin: origin, at: now, into: &step.actions)
    }

    /// The start of a child failed. One that may sleep goes on sleeping, for a stop would erase what is stored of it.
    mutating func takeBackStart(of slot: Slot) {
        stopDesiring(of: slot, sleeps: registry.child(of: slot)?.idle != nil)
    }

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

    func renewStopsLater() -> Instant { now.advanced(by: settings.registry.tombstoneLife / 4) }

    /// A tombstone is written anew before its time is over. It counts from a while ago, so that a start which this node has
    /// yet to hear of stands.
    mutating func renewStops() {
        due.add(.declared, at: renewStopsLater())
        guard acts else { return }
        let life = settings.registry.tombstoneLife
        let present = registry.mint(at: now).time
        for child in settings.declared {
            guard let slot = registry.slot(of: child), isStoppedOnPurpose(slot),
                present - min(present, registry.since(of: slot).time) >= Self.stampTime(life / 2)
            else { continue }
            let since = Stamp(time: present - Self.stampTime(life / 8), incarnation: incarnation)
            _ = registry.wish(
                .stopped, since: since, for: child, origin: registry.origin(of: slot), at: now, into: &step.actions
            )
        }
    }

    /// How much stamps grow in a time.
    private static func stampTime(_ time: Duration) -> UInt64 { UInt64(time.wholeNanoseconds / 1_000_000) << 16 }
}
