// SPDX-License-Identifier: Apache-2.0

// Reading and writing desired state.

extension HubContext {
    mutating func desiredFact(_ slot: Slot) -> DesiredFact {
        guard registry.desired(of: slot) == .running else { return .notRunning }
        let isNew = decided.awaitsFirstInstance(of: slot) && registry.stamp(of: slot).incarnation == incarnation
        return .running(registry.restart(of: slot), isNew: isNew)
    }

    /// Stops a child without a user's request, such as a temporary child that ended. The tombstone covers only the
    /// current start, so a later start that has not reached this node still wins.
    mutating func stopDesiring(of slot: Slot, as origin: RequestID? = nil) {
        let origin = origin ?? RequestID(caller: incarnation, sequence: 0)
        let (id, since) = (registry.id(of: slot), registry.since(of: slot))
        _ = registry.setDesired(.stopped, since: since, for: id, origin: origin, at: now, into: &step.actions)
    }

    /// Rolls back a failed start. An on-demand child goes back to sleep if it may have a stored state.
    mutating func takeBackStart(of slot: Slot) {
        let sleeps = settings.registry.isRecorded && registry.child(of: slot)?.idle != nil
        let failure = RequestID(caller: DesiredChild.failedStart, sequence: registry.lastStop(of: slot))
        stopDesiring(of: slot, as: sleeps ? DesiredChild.sleep : failure)
    }

    /// Whether a user stopped the child. If a node stopped it, because it finished or failed to start, any member that
    /// declares it may start it again.
    func isStoppedOnPurpose(_ slot: Slot) -> Bool {
        let origin = registry.origin(of: slot)
        return registry.desired(of: slot) == .stopped && origin.sequence != 0
            && origin.caller != DesiredChild.failedStart
    }

    /// Whether this is a declared child that a user has stopped.
    mutating func isDeclaredInVain(_ work: AskedOperation.Work, _ index: Int) -> Bool {
        guard work.isDeclared, let slot = registry.slot(of: work.id(at: index)) else { return false }
        return isStoppedOnPurpose(slot)
    }

    func renewStopsLater() -> Instant { now.advanced(by: settings.registry.tombstoneLifetime / 4) }

    /// Rewrites the tombstones of declared children before they expire. They are backdated, so a start that has not
    /// reached this node still wins.
    mutating func renewStops() {
        due.add(.declared, at: renewStopsLater())
        guard acts else { return }
        let lifetime = settings.registry.tombstoneLifetime
        let present = registry.mint(at: now).time
        for child in settings.declared {
            guard let slot = registry.slot(of: child), isStoppedOnPurpose(slot),
                present - min(present, registry.since(of: slot).time) >= Self.stampTime(lifetime / 2)
            else { continue }
            let since = Stamp(time: present - Self.stampTime(lifetime / 8), incarnation: incarnation)
            _ = registry.setDesired(
                .stopped, since: since, for: child, origin: registry.origin(of: slot), at: now, into: &step.actions
            )
        }
    }

    /// Converts a duration to stamp time.
    private static func stampTime(_ time: Duration) -> UInt64 { UInt64(time.wholeNanoseconds / 1_000_000) << 16 }
}
