// SPDX-License-Identifier: Apache-2.0

// Reads and writes the registry's desired entries. Of a start and a stop, the one with the later `since` timestamp
// wins. ``Declarations`` tracks the children that a member's configuration lists.

extension HubContext {
    /// The desired entry as the reconciler needs it. A child is new if this node decided its start, and it has not run.
    mutating func desiredFact(_ slot: Slot) -> DesiredFact {
        guard registry.desired(of: slot) == .running else { return .notRunning }
        let isNew = decided.awaitsFirstInstance(of: slot) && registry.stamp(of: slot).incarnation == incarnation
        return .running(registry.restart(of: slot), isNew: isNew)
    }

    mutating func reservedFields(of child: ChildID) -> ReservedFields {
        registry.slot(of: child).flatMap(registry.child(of:))?.reserved ?? ReservedFields()
    }

    /// Why the child's parent or requirement forbids this change.
    mutating func refusal(of change: ChangeItem) -> String? {
        let fields = reservedFields(of: change.child)
        if fields.isEmpty { return nil }
        if change.host != nil, let link = fields.link {
            let root = registry.ancestors(of: change.child).last ?? link.parent
            return "it runs beside its parent, and cannot move alone: move \(root)"
        }
        if let host = change.host, isUnfit(host, for: fields.requires) {
            return "it requires \(fields.requires.asLabels), which \(host) lacks: choose a node with those labels"
        }
        guard change.metadata?.packedBytes ?? 0 > Limits.metadataBytesBesideReserved else { return nil }
        let what = fields.words
        return "it has \(what), so its metadata may have at most \(Limits.metadataBytesBesideReserved) bytes"
    }

    /// Why the child cannot have its tags: a broadcast would not find it while it sleeps (``SleeperScan``).
    func refusal(ofTagsOf child: Child) -> String? {
        guard child.idle != nil, !child.tags.isEmpty, let kind = child.id.entityName?.kind, kind != child.kind,
            settings.entities.contains(kind)
        else { return nil }
        return "it has tags and may sleep, so its id must not begin like those of the entity \(kind): choose another id"
    }

    /// Writes a child's tombstone. It covers only the current start, so a later start that has not reached this node
    /// still wins.
    ///
    /// - Parameters:
    ///   - askedAt: the tombstone also covers the starts up to this request.
    ///   - lastStop: its scope spares no instance of the starts up to this one.
    mutating func stopDesiring(
        of slot: Slot, because reason: StopReason, askedAt: Stamp = .zero, lastStop: Stamp = .zero,
        for cause: ProcessEnd.Cause? = nil
    ) {
        let id = registry.id(of: slot)
        let since = max(registry.since(of: slot), askedAt)
        let isUnregistered = !registry.isRegistered(slot) && (reason == .sleep || endsUnregistered(id, slot))
        _ = registry.setStopped(
            id, because: reason, since: since, lastStop: lastStop, cause: cause, isUnregistered: isUnregistered,
            at: now, into: &step.actions)
    }

    /// Whether an unregistered child's stop need not be replicated, because other nodes find its tombstone in the
    /// store.
    private func endsUnregistered(_ id: ChildID, _ slot: Slot) -> Bool {
        // `standIn` is the kind of the outbox drainers, and also replaces a kind that this node does not know.
        guard let kind = registry.kind(of: slot), kind != .standIn || id.isSystem else { return false }
        return settings.unregisteredKinds.contains(kind) && !settings.declared.contains(id)
    }

    /// The scope (the instances to end and the states to erase) of a tombstone that undoes a start. Two nodes may each
    /// have decided the start, so it covers all instances since the request.
    func scopeOfRollback(_ slot: Slot, askedAt request: Stamp) -> StopScope {
        StopScope(instancesFrom: min(request, registry.since(of: slot)).time, states: registry.erasedUntil(slot))
    }

    /// Whether a user stopped the child. If a node stopped it, because it finished or failed to start, any member that
    /// declares it may start it again.
    func isStoppedByUser(_ slot: Slot) -> Bool {
        registry.stopReason(of: slot)?.operation != nil
    }

    mutating func isDeclaredButStopped(_ work: AskedOperation.Work, _ index: Int) -> Bool {
        guard work.isDeclared, let slot = registry.slot(of: work.id(at: index)) else { return false }
        return isStoppedByUser(slot)
    }

    func renewStopsLater() -> Instant { now.advanced(by: settings.registry.tombstoneLifetime / 4) }

    /// Rewrites the tombstones of declared children before they expire. They are backdated, so a start that has not
    /// reached this node still wins, and keeps its state.
    mutating func renewStops() {
        due.add(.declared, at: renewStopsLater())
        guard acts else { return }
        let lifetime = settings.registry.tombstoneLifetime
        let present = registry.mint(at: now).time
        for child in settings.declared {
            guard let slot = registry.slot(of: child), let reason = registry.stopReason(of: slot),
                reason.operation != nil,
                present - min(present, registry.since(of: slot).time) >= Self.stampTime(lifetime / 2)
            else { continue }
            let since = Stamp(erasingUpTo: present - Self.stampTime(lifetime / 8))
            _ = registry.setStopped(child, because: reason, since: since, at: now, into: &step.actions)
        }
    }

    /// Converts a duration to the time of a stamp, which has milliseconds above a 16-bit counter.
    private static func stampTime(_ time: Duration) -> UInt64 { UInt64(time.wholeNanoseconds / 1_000_000) << 16 }
}
