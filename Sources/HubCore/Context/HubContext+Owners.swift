// SPDX-License-Identifier: Apache-2.0

// Which node a child belongs to, and which one decides about it.

extension HubContext {
    /// Whom the strategy names for the child.
    mutating func owner(of slot: Slot) -> NodeName? {
        if candidates.isPlain, !registry.isPlaced(slot) { return candidates.owner(ofHash: registry.hash(of: slot)) }
        return candidates.owner(
            of: registry.id(of: slot), hash: registry.hash(of: slot), kind: registry.kind(of: slot),
            on: nodes(of: slot))
    }

    /// Whether another node's slice says that the child moved here.
    mutating func isGivenToThisNode(_ slot: Slot) -> Bool { registry.isMoved(slot, to: node) }

    /// Whom the strategy names for a child that was just looked up.
    mutating func owner(of id: ChildID, _ found: Registry.Found, kind: ProcessKind?) -> NodeName? {
        if candidates.isPlain, found.slot.map({ !registry.isPlaced($0) }) ?? true {
            return candidates.owner(ofHash: found.hash)
        }
        let known = kind ?? found.slot.flatMap { registry.kind(of: $0) }
        var nodes: [NodeName] = []
        if isRunning(found), let slot = found.slot { nodes = self.nodes(of: slot) }
        return candidates.owner(of: id, hash: found.hash, kind: known, on: nodes)
    }

    /// Who says that no member can run the kind of a child: its owner if every member had the kind. `nil` if no member takes
    /// anything.
    mutating func refuser(hash: UInt64) -> NodeName? {
        candidates.owner(ofHash: hash)
    }

    /// Who decides about a child. A stop or a change needs no member that can run it.
    mutating func ownerOrRefuser(of id: ChildID, _ found: Registry.Found, kind: ProcessKind?) -> NodeName? {
        owner(of: id, found, kind: kind) ?? refuser(hash: found.hash)
    }

    /// The nodes that may run a child: as recorded or, where nothing is, whom the strategy named last.
    mutating func nodes(of slot: Slot) -> [NodeName] {
        if !candidates.isAsked || registry.isPlaced(slot) { return registry.placedOn(slot) }
        return namedOwners.name(of: registry.reference(to: slot), in: candidates.changes).map { [$0] } ?? []
    }

    /// Whether the strategy is to say anew where the child goes.
    mutating func isUnplaced(_ slot: Slot) -> Bool {
        registry.isPlaced(slot) && registry.desired(of: slot) == .running && candidates.areLost(registry.placedOn(slot))
    }

    /// Whether the strategy has yet to say where the child goes.
    mutating func isPlacedLater(_ slot: Slot) -> Bool {
        guard candidates.isAsked else { return false }
        if registry.isPlaced(slot) { return isUnplaced(slot) }
        return !namedOwners.isKnown(registry.reference(to: slot), in: candidates.changes)
    }

    /// Whether somebody said where it is to run, and the strategy does not.
    func isPlacedByHand(_ slot: Slot) -> Bool { registry.isPlaced(slot) && !candidates.places }

    /// Whom to ask about a new child that a strategy placed. Where its answer is recorded it may be another one each time: so
    /// the owner by hashing is asked, which lets one of two starts come first.
    ///
    /// - Returns: `nil` if the nodes have left.
    mutating func ownerOfPlaced(
        _ id: ChildID, _ found: Registry.Found, _ kind: ProcessKind, on nodes: [NodeName], _ isRecorded: Bool
    ) -> NodeName? {
        if candidates.areAway(nodes) { return nil }
        if isRecorded, let owner = candidates.owner(ofHash: found.hash) { return owner }
        return candidates.owner(of: id, hash: found.hash, kind: kind, on: nodes) ?? refuser(hash: found.hash)
    }

    func isRunning(_ found: Registry.Found) -> Bool { found.slot.map { registry.desired(of: $0) == .running } ?? false }

    /// Where a new child is to run: on this node if nothing else was said, for whoever asks it has asked the strategy.
    private func candidateNodes(of item: StartItem) -> [NodeName] {
        item.placedOn.isEmpty && candidates.isAsked ? [node] : item.placedOn
    }

    /// Who decides about the start of a child.
    mutating func decider(of item: StartItem, _ found: Registry.Found) -> NodeName? {
        let nodes = candidateNodes(of: item)
        if nodes.isEmpty || isRunning(found) { return owner(of: item.child.id, found, kind: item.child.kind) }
        return candidates.owner(of: item.child.id, hash: found.hash, kind: item.child.kind, on: nodes)
    }

    /// Whether no member is there yet that may run the child, whatever its kind.
    mutating func isAway(_ item: StartItem, _ found: Registry.Found) -> Bool {
        guard candidates.places else { return false }
        var nodes = candidateNodes(of: item)
        if isRunning(found), let slot = found.slot { nodes = self.nodes(of: slot) }
        return nodes.isEmpty ? candidates.isAsked : candidates.areAway(nodes)
    }
}
