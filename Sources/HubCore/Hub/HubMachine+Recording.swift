// SPDX-License-Identifier: Apache-2.0

// What outlives every node: wishes that are recorded, and a cluster that comes back after all of it was gone.

extension HubMachine {
    /// What is wished, and to be kept where it outlives this node.
    mutating func record() {
        if hub.registry.hasUnrecorded { hub.step.record(hub.registry.takeRecords()) }
    }

    /// What an earlier life of this node recorded.
    ///
    /// - Parameter members: whom it knew last.
    mutating func recall(_ records: DesiredRecords, _ members: [NodeName]) {
        hub.registry.recall(records, at: hub.now, into: &hub.step.actions)
        if isBorn { return beginSweep() }
        isRecalled = true
        hub.formerMembers.missing = Set(members).subtracting([hub.node])
    }

    /// Whether all members of an earlier life are back, or had the time to come.
    package func isReunited(at now: Instant) -> Bool { hub.formerMembers.areBack(at: now) }

    /// The members changed.
    mutating func awaitFormerMembers(in view: MemberView) {
        guard !hub.formerMembers.missing.isEmpty else { return }
        hub.formerMembers.missing.subtract(view.members.map(\.name))
        guard hub.formerMembers.until == .distantFuture, !hub.formerMembers.missing.isEmpty else { return }
        hub.formerMembers.until = hub.now.advanced(by: hub.settings.reunion)
        hub.due.add(.confirmation, at: hub.formerMembers.until)
    }

    /// A member told what it has. Where somebody runs something the cluster has lived on, and whoever is missing is gone.
    mutating func endReunionIfAlive() {
        guard !hub.formerMembers.missing.isEmpty,
            hub.memberLives.contains(where: { $0 != hub.incarnation && hub.registry.knowsCopies(of: $0) })
        else { return }
        hub.formerMembers.missing = []
        beginSweep()
    }
}
