// SPDX-License-Identifier: Apache-2.0

// Persisting desired records, and recovering after a full restart.

extension HubMachine {
    /// Hands the unsaved desired records to the store.
    mutating func record() {
        if hub.registry.hasUnrecorded { hub.step.record(hub.registry.takeRecords()) }
    }

    /// Loads the records that an earlier incarnation of this node stored.
    ///
    /// - Parameter members: the last members that it knew.
    mutating func recall(_ records: DesiredRecords, _ members: [NodeName]) {
        hub.registry.recall(records, at: hub.now, into: &hub.step.actions)
        if isBorn { return beginSweep() }
        isRecalled = true
        hub.formerMembers.missing = Set(members).subtracting([hub.node])
    }

    /// Whether all previous members have rejoined, or the wait timed out.
    package func isReunited(at now: Instant) -> Bool { hub.formerMembers.areBack(at: now) }

    mutating func awaitFormerMembers(in view: MemberView) {
        guard !hub.formerMembers.missing.isEmpty else { return }
        hub.formerMembers.missing.subtract(view.members.map(\.name))
        guard hub.formerMembers.until == .distantFuture, !hub.formerMembers.missing.isEmpty else { return }
        hub.formerMembers.until = hub.now.advanced(by: hub.settings.reunion)
        hub.due.add(.confirmation, at: hub.formerMembers.until)
    }

    /// Stops waiting for previous members if another member has copies, because then this is not a full restart.
    mutating func endReunionIfAlive() {
        guard !hub.formerMembers.missing.isEmpty,
            hub.memberLives.contains(where: { $0 != hub.incarnation && hub.registry.knowsCopies(of: $0) })
        else { return }
        hub.formerMembers.missing = []
        beginSweep()
    }
}
