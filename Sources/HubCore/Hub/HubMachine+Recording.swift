// SPDX-License-Identifier: Apache-2.0

// Saves the registry's desired entries to the store, and loads them after a restart. After a restart of the whole
// cluster, the loaded children wait for the *former members*, the nodes that were members before it, because those may
// have newer states.
//
// A *sweep* rechecks all children. The `.confirmation` timer begins one.

extension HubMachine {
    /// Hands the unsaved desired entries and members to the store.
    mutating func record() {
        let members = takeMembersToRecord()
        guard hub.registry.hasUnrecorded || members != nil else { return }
        var records = hub.registry.takeRecords()
        records.members = members
        // If the store may have lost entries, this node writes those of the other nodes too.
        records.areForAll = sweep.recordsAll
        if sweep.stepsLeft == 0 { sweep.recordsAll = false }
        if !hasOtherStore { hub.step.record(records) }  // not to a store that differs from the members'
    }

    /// The members to wait for after a restart, if they may have changed. They include the former members until the
    /// time for those is over, because this node may restart again before they are back.
    private mutating func takeMembersToRecord() -> [NodeName]? {
        guard hub.settings.registry.isRecorded, let version = hub.view?.version else { return nil }
        let recorded = FormerMembers.Recorded(view: version, isOver: hub.now >= hub.formerMembers.until)
        guard exchange(&hub.formerMembers.recorded, with: recorded) != recorded, let view = hub.view,
            view[hub.node]?.service == .inService
        else { return nil }
        return (view.members.map(\.name) + (recorded.isOver ? [] : hub.formerMembers.missing)).sorted()
    }

    /// Loads the records that an earlier incarnation of this node stored.
    ///
    /// - Parameter members: the last members that it knew.
    mutating func recall(_ records: DesiredRecords, _ members: [NodeName]) {
        hub.hasReadStore = true
        // The records wait until the store is known to be the one that the members use.
        if withholdsRecalled { return recalled = records }
        hub.registry.recall(records, at: hub.now, into: &hub.step.actions)
        if hasFirstView { return beginSweep() }
        isRecalled = true
        hub.formerMembers.missing = Set(members).subtracting([hub.node])
        hub.formerMembers.lastStart = records.desiredEntries.lazy.map(\.since).max() ?? .zero
    }

    /// Whether all previous members have rejoined, or the wait timed out.
    package func areFormerMembersBack(at now: Instant) -> Bool { hub.formerMembers.areBack(at: now) }

    /// Notes which former members are back, and starts the timeout for the others.
    mutating func awaitFormerMembers(in view: MemberView) {
        guard !hub.formerMembers.missing.isEmpty else { return }
        hub.formerMembers.missing.subtract(view.members.map(\.name))
        guard hub.formerMembers.until == .distantFuture, !hub.formerMembers.missing.isEmpty else { return }
        hub.formerMembers.until = hub.now.advanced(by: hub.settings.formerMembersTime)
        hub.due.add(.confirmation, at: hub.formerMembers.until)
    }

    /// Stops waiting for former members if another node runs a child from before the restart, because then the cluster
    /// did not restart as a whole. A newly started child does not wait, so it proves nothing.
    mutating func stopAwaitingFormerMembers(ifRunningElsewhere slot: Slot) {
        guard !hub.formerMembers.areBack(at: hub.now), hub.registry.hasForeignCopy(slot),
            hub.registry.desired(of: slot) == .running,
            hub.registry.since(of: slot) <= hub.formerMembers.lastStart || hub.registry.isOnDemand(slot)
        else { return }
        hub.formerMembers.haveGoneOn = true
        beginSweep()
    }
}
