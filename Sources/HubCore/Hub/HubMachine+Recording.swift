// SPDX-License-Identifier: Apache-2.0

// What outlives every node: wishes that are recorded, and a cluster that comes back after all of it was gone.

/// Members that this node knew in an earlier life, and that may have later states of what it is to begin.
struct FormerMembers: Hashable, Sendable {
    var missing: Set<NodeName> = []
    /// Nobody waits for them any longer.
    var until = Instant.distantFuture
}

extension HubMachine {
    /// What is wished, and to be kept where it outlives this node.
    mutating func record(_ step: inout HubStep) {
        if registry.hasUnrecorded { step.record(registry.takeRecords()) }
    }

    /// What an earlier life of this node recorded. Comes before the first view.
    ///
    /// - Parameter members: whom it knew last.
    mutating func recall(_ records: DesiredRecords, _ members: [NodeName], _ step: inout HubStep) {
        guard !isBorn else { return }
        isRecalled = true
        registry.recall(records, at: step.now, into: &step.actions)
        formerMembers.missing = Set(members).subtracting([node])
    }

    /// Whether all are there that may have later states of what this node is to begin, or had the time to come.
    @inline(__always)
    func isReunited(at now: Instant) -> Bool { formerMembers.missing.isEmpty || now >= formerMembers.until }

    /// The members changed.
    mutating func awaitFormerMembers(in view: MemberView, _ step: inout HubStep) {
        guard !formerMembers.missing.isEmpty else { return }
        formerMembers.missing.subtract(view.members.map(\.name))
        guard formerMembers.until == .distantFuture, !formerMembers.missing.isEmpty else { return }
        formerMembers.until = step.now.advanced(by: settings.reunion)
        due.add(.confirmation, at: formerMembers.until)
    }

    /// A member told what it has. Where somebody runs something the cluster has lived on, and whoever is missing is gone.
    mutating func endReunionIfAlive() {
        guard !formerMembers.missing.isEmpty,
            memberLives.contains(where: { $0 != incarnation && registry.knowsCopies(of: $0) })
        else { return }
        formerMembers.missing = []
        beginSweep()
    }
}
