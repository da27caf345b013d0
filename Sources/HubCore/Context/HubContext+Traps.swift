// SPDX-License-Identifier: Apache-2.0

// How traps affect the placement of a child. A trap earns the child or its kind a back-off or a quarantine, which
// applies to the release that trapped.

extension HubContext {
    mutating func penalty(of slot: Slot) -> Penalty? {
        guard !traps.penalties.isEmpty, let kind = registry.kind(of: slot) else { return nil }
        return traps.penalties.penalty(of: registry.id(of: slot), kind)
    }

    mutating func barsInstances(of slot: Slot) -> Bool { penalty(of: slot)?.barsInstances ?? false }

    /// The owner of a child, allowing for quarantines: a quarantined child goes to a member of another release, if any.
    mutating func ownerAvoidingQuarantine(of slot: Slot?, from usual: NodeName?) -> NodeName? {
        guard traps.hasQuarantines, let slot, let usual, let kind = registry.kind(of: slot) else { return usual }
        let child = registry.id(of: slot)
        guard traps.isQuarantined(child, kind), !traps.isFree(child, kind, on: usual) else { return usual }
        let hash = registry.hash(of: slot)
        let count = otherMembers + 1
        let requires = registry.requirement(of: placingRow(of: slot))
        let ranking = candidates.ranking(hash: hash, kind: kind, on: nodes(of: slot), requires: requires, count: count)
        return ranking.first { traps.isFree(child, kind, on: $0) } ?? usual
    }

    /// Whether a running child stays here although it belongs to `owner`, because its penalty would keep it from
    /// running there, or from handing over its state. It leaves only if this node does, or if it can run there.
    mutating func isStuck(_ slot: Slot, before owner: NodeName) -> Bool {
        guard let penalty = penalty(of: slot), penalty.barsInstances, drain?.leaves != true else { return false }
        return penalty.cause == .backoff || !traps.isFree(registry.id(of: slot), penalty.last.kind, on: owner)
    }

    /// Sends a node this node's release, and all traps that it knows of.
    mutating func tellTraps(to node: NodeName) {
        step.send(.traps(TrapNews(release: settings.release, traps: traps.ledger.traps)), to: node)
    }
}
