// SPDX-License-Identifier: Apache-2.0

// Placement: which node owns a child, and which node decides its starts, stops and changes. The owner follows from the
// hash of the child's id (the *hash owner*), unless a strategy or a user has *placed* the child on certain nodes, which
// the registry then records. `candidates` has the members that accept children.
//
// `candidates.places` means that a strategy chooses the nodes instead of the hash, and `isAsked` that it is a custom
// one. `isPlain` means that the hash decides, and all members run all kinds. A `Found` is an id's hash, and its row in
// the registry if it has one.

extension HubContext {
    mutating func owner(of slot: Slot) -> NodeName? {
        let usual = usualOwner(of: slot)
        return traps.hasQuarantines ? ownerAvoidingQuarantine(of: slot, from: usual) : usual
    }

    /// The owner, ignoring quarantines of code that has crashed a node.
    private mutating func usualOwner(of slot: Slot) -> NodeName? {
        if followsRoot(slot) { return ownerByRoot(of: slot) }
        if candidates.isPlain, !registry.isPlaced(slot), !registry.hasRequirement(slot) {
            return candidates.owner(ofHash: registry.hash(of: slot))
        }
        return candidates.owner(
            of: registry.id(of: slot), hash: registry.hash(of: slot), kind: registry.kind(of: slot),
            on: nodes(of: slot), requires: registry.requirement(of: slot))
    }

    /// The node that acts when a child has no instance: its owner. A lost temporary child is not restarted, only
    /// recorded as ended, so it gets a supervisor even if no member can run it.
    mutating func supervisor(of slot: Slot) -> NodeName? {
        if let owner = owner(of: slot) { return owner }
        guard desiredFact(slot) == .running(.temporary, isNew: false), registry.isPlaced(slot) || !isPlacedLater(slot)
        else { return nil }
        return refuser(hash: registry.hash(of: slot)) ?? view?.members.first?.name
    }

    mutating func isMovedToThisNode(_ slot: Slot) -> Bool { registry.isMoved(slot, to: node) }

    func source(ofMoveHere slot: Slot) -> NodeName? {
        registry.copies(of: slot).filter { if case .moved(node, _) = $0.copy.status { true } else { false } }
            .max { $0.copy.epoch < $1.copy.epoch }?.node
    }

    mutating func owner(of id: ChildID, _ found: Registry.Found, kind: ProcessKind?) -> NodeName? {
        let usual = usualOwner(of: id, found, kind: kind)
        return traps.hasQuarantines && isRunning(found) ? ownerAvoidingQuarantine(of: found.slot, from: usual) : usual
    }

    private mutating func usualOwner(of id: ChildID, _ found: Registry.Found, kind: ProcessKind?) -> NodeName? {
        if let slot = found.slot, followsRoot(slot) || registry.hasRequirement(slot) { return usualOwner(of: slot) }
        if candidates.isPlain, found.slot.map({ !registry.isPlaced($0) }) ?? true {
            return candidates.owner(ofHash: found.hash)
        }
        // A tombstone's kind does not count, because only the nodes that saw the child run know it.
        var known = kind
        var nodes: [NodeName] = []
        if isRunning(found), let slot = found.slot {
            nodes = self.nodes(of: slot)
            // The owner of another kind may not have heard of the child yet.
            if kind == nil || registry.isRegistered(slot) { known = registry.kind(of: slot) }
        }
        return candidates.owner(of: id, hash: found.hash, kind: known, on: nodes)
    }

    /// The node that rejects a child whose kind no member can run: its owner if every member had the kind. `nil` if no
    /// member accepts children.
    mutating func refuser(hash: UInt64) -> NodeName? {
        candidates.owner(ofHash: hash)
    }

    /// The node that decides operations on a child. A stop or a change needs no member that can run it.
    mutating func ownerOrRefuser(of id: ChildID, _ found: Registry.Found, kind: ProcessKind?) -> NodeName? {
        guard let owner = owner(of: id, found, kind: kind) else { return refuser(hash: found.hash) }
        // An owner that runs 1.6 would pass the operation to the hash owner, and get it back.
        let isOlder = hasMemberWithoutParents && candidates.older.contains(owner)
        return isOlder && found.slot.map({ registry.hasRequirement($0) }) == true ? refuser(hash: found.hash) : owner
    }

    /// The nodes that may run a child: the recorded ones, or else the strategy's cached answer.
    mutating func nodes(of slot: Slot) -> [NodeName] {
        let slot = placingRow(of: slot)
        if !candidates.isAsked || registry.isPlaced(slot) { return registry.placedOn(slot) }
        return namedOwners.name(of: registry.reference(to: slot), in: candidates.changes).map(candidates.nodes) ?? []
    }

    /// Whether the child's recorded nodes are lost, so the strategy must place it again. That waits for a fit member, and
    /// for the end of a grace period.
    mutating func isUnplaced(_ slot: Slot) -> Bool {
        registry.isPlaced(slot) && registry.desired(of: slot) == .running && candidates.areLost(registry.placedOn(slot))
            && !lacksFitMember(slot) && gracePeriod(of: slot) == nil
    }

    /// Whether a custom strategy has yet to say where the child runs.
    mutating func isPlacedLater(_ slot: Slot) -> Bool {
        guard candidates.isAsked, case let slot = placingRow(of: slot) else { return false }
        if registry.isPlaced(slot) { return isUnplaced(slot) }
        return !namedOwners.isKnown(registry.reference(to: slot), in: candidates.changes)
    }

    /// Whether a user chose the child's node, rather than the strategy.
    func isPlacedByHand(_ slot: Slot) -> Bool { registry.isPlaced(slot) && !candidates.places }

    /// The nodes to record for a child after a change; `nil` if a temporary pin or a rebalancing must yield to an existing placement.
    /// Under a ``GuidedDistribution`` with replicas, the other recorded nodes are kept for the replicas.
    func nodes(_ recorded: [NodeName], after change: ChangeItem) -> [NodeName]? {
        if change.isTemporary {
            let isPinned = !recorded.isTemporaryPin && recorded.contains { view?.contains($0) == true }
            return isPinned || candidates.places ? nil : change.host.map { [$0, .anywhere] } ?? []
        }
        guard let host = change.host else { return recorded }
        if change.isRebalancing { return recorded.first.map(Array.balancerPin) == recorded ? nil : [host] }
        if candidates.balances { return .balancerPin(host) }
        guard settings.hasReplicas, settings.distribution is GuidedDistribution else { return [host] }
        return Array(([host] + recorded.filter { $0 != host }).prefix(Limits.peers))
    }

    /// The node to ask to start a new child that a strategy placed. Two starts of one id may name different nodes, so
    /// they go to the hash owner, which serializes them.
    ///
    /// - Returns: `nil` if the nodes have left.
    mutating func ownerOfPlaced(
        _ id: ChildID, _ found: Registry.Found, _ kind: ProcessKind, on nodes: [NodeName], _ isRecorded: Bool
    ) -> NodeName? {
        if candidates.areAway(nodes) { return nil }
        if let owner = candidates.owner(ofHash: found.hash),
            isRecorded || (namesOwners(to: owner) && !settings.entities.contains(kind))
        {
            return owner
        }
        return candidates.owner(of: id, hash: found.hash, kind: kind, on: nodes) ?? refuser(hash: found.hash)
    }

    /// Whether a start that is sent to this member says which owner a strategy has named, if that is not recorded.
    func namesOwners(to member: NodeName) -> Bool { candidates.isAsked && registry.knowsStarts(member) }

    func isRunning(_ found: Registry.Found) -> Bool { found.slot.map { registry.desired(of: $0) == .running } ?? false }

    /// Whether a start must be put in order with those of other kinds. An entity's id has only one kind, and a
    /// speculative start gives way to the stored one.
    func needsOrder(_ child: Child, _ found: Registry.Found, isSpeculative: Bool) -> Bool {
        !isSpeculative && !isRunning(found) && !settings.entities.contains(child.kind)
    }

    /// Whether a start goes to the hash owner first, even if that lacks the kind.
    mutating func startsAtHashOwner(_ child: Child, _ found: Registry.Found, isSpeculative: Bool) -> Bool {
        (!candidates.places || child.link != nil) && needsOrder(child, found, isSpeculative: isSpeculative)
    }

    /// The nodes for a new child. Defaults to this node, because the requester has already consulted the strategy.
    private func candidateNodes(of item: StartItem) -> [NodeName] {
        item.placedOn.isEmpty && candidates.isAsked ? [node] : item.placedOn
    }

    mutating func decider(of item: StartItem, _ found: Registry.Found) -> NodeName? {
        // A node that does not know the parent yet goes by the requester's choice.
        if let link = item.child.link, !isRunning(found) {
            return owner(ofNew: link) ?? item.placedOn.first { view?.contains($0) == true } ?? refuser(hash: found.hash)
        }
        let nodes = candidateNodes(of: item)
        let (id, kind, requires) = (item.child.id, item.child.kind, item.child.requires)
        if isRunning(found) || (nodes.isEmpty && requires.isEmpty) {
            if let owner = owner(of: id, found, kind: kind) { return owner }
            guard let slot = found.slot, registry.hasRequirement(slot) || followsRoot(slot) else { return nil }
        } else if let owner = candidates.owner(of: id, hash: found.hash, kind: kind, on: nodes, requires: requires) {
            return owner
        } else if requires.isEmpty || isAway(item, found) {
            return nil
        }
        // No member is fit for the child or its root. One that has the kind records the child, which then waits.
        return candidates.owner(of: id, hash: found.hash, kind: kind, on: [.anywhere])
    }

    /// Whether none of the nodes that may run the child is a member yet, regardless of its kind.
    mutating func isAway(_ item: StartItem, _ found: Registry.Found) -> Bool {
        guard candidates.places else { return false }
        var nodes = candidateNodes(of: item)
        if isRunning(found), let slot = found.slot { nodes = self.nodes(of: slot) }
        return nodes.isEmpty ? candidates.isAsked : candidates.areAway(nodes)
    }
}

extension [NodeName] {
    /// Whether these recorded nodes are a temporary pin. A user's permanent pin is one node. A temporary one is
    /// followed by `.anywhere`, a form that older versions of the library can read too.
    var isTemporaryPin: Bool { last == .anywhere }
}
