// SPDX-License-Identifier: Apache-2.0

/// Queries a custom distribution strategy about existing children, in batches. The strategy is the user's code, so it
/// runs outside the hub's machine. It is asked for `owners` after a membership change, and for a new *placement*, a
/// list of nodes that the registry records, when all recorded nodes of a child are gone.
///
/// `candidates.changes` counts the changes of the members that accept children.
struct Placer: Equatable, Sendable {
    /// Children whose recorded nodes are lost, without duplicates.
    var lost = ChunkedQueue<SlotReference>()
    /// The children in `lost`, plus those in the pending query.
    var isLost: Set<SlotReference> = []
    /// Whether a query for placements is pending. `candidates.isAsked`, in contrast, says that the strategy is custom.
    var isAsked = false
    /// The value of `candidates.changes` when the pending query was sent.
    var askedIn: UInt64 = 0
    /// A node joined, so recorded placements count as lost for one *sweep*, a pass over all children.
    var rebalances = false
    /// A node joined, and the load balancer has yet to move this node's share to it.
    var mustEvenOut = false
    var areOwnersAsked = false
    /// The last value of `candidates.changes` that a start observed, and when.
    var seen: UInt64 = 0
    var changed = Instant.zero
    /// This node's recent loads, for smoothing.
    var history: LoadHistory?
}

extension Placer {
    /// Queries the strategy if children are waiting and no such query is pending.
    mutating func askStrategy(isSweeping: Bool, _ hub: inout HubContext) -> Bool {
        // During a sweep, wait for a full batch.
        guard !hub.candidates.isEmpty, !isSweeping || hub.namedOwners.waiting.count >= Limits.strategyChildren else {
            return false
        }
        var didAsk = false
        if hub.namedOwners.waiting.count > 0, !areOwnersAsked { didAsk = askOwners(&hub) }
        if lost.count > 0, !isAsked, hub.doubt(about: .takingOver) == nil {
            placeLost(&hub)
            didAsk = true
        }
        if mustEvenOut, !isSweeping, lost.count == 0, hub.doubt(about: .takingOver) == nil {
            evenOut(&hub)
            didAsk = true
        }
        return didAsk
    }

    mutating func isAskingStrategy(_ hub: inout HubContext) -> Bool {
        if isAsked || areOwnersAsked { return true }
        return hub.drain == nil && !hub.candidates.isEmpty && (lost.count > 0 || hub.namedOwners.waiting.count > 0)
    }

    // MARK: - Owners

    private mutating func askOwners(_ hub: inout HubContext) -> Bool {
        let waiting = hub.namedOwners.take(min(Limits.strategyChildren, max(1, hub.budget)))
        hub.budget -= waiting.count
        var children: [Child] = []
        var known: [SlotReference] = []
        for reference in waiting {
            guard let slot = hub.registry.slot(of: reference), hub.registry.desired(of: slot) == .running,
                let kind = hub.registry.kind(of: slot)
            else { continue }
            var child = Child(id: hub.registry.id(of: slot), kind: kind)
            child.requires = hub.registry.requirement(of: slot)
            children.append(child)
            known.append(reference)
        }
        if children.isEmpty { return true }
        areOwnersAsked = true
        hub.step.place(
            PlacementQuestion(
                reason: .owners(known, change: hub.candidates.changes), children: children,
                view: hub.candidates.commonView))
        return true
    }

    /// Caches this node as the owner of a new child, because the requester has consulted the strategy. Shortly after a
    /// membership change the two views may differ, so the strategy is asked again.
    mutating func noteOwned(_ slot: Slot, _ hub: inout HubContext) {
        guard hub.candidates.isAsked else { return }
        if seen != hub.candidates.changes { seen = hub.candidates.changes; changed = hub.now }
        let isCertain = changed.duration(to: hub.now) > Limits.viewsDiffer
        // With 0 instead of the current count, the owner is used, but must be checked again.
        hub.namedOwners.set(hub.node, of: hub.registry.reference(to: slot), in: isCertain ? hub.candidates.changes : 0)
    }

    /// Whether this node must place the child. If the child's nodes are lost, the node that its id hashes to does that.
    /// When rebalancing after a join, its host does.
    mutating func isToPlace(_ slot: Slot, _ hosted: borrowing HostedChildren, _ hub: inout HubContext) -> Bool {
        if hub.isUnplaced(slot) {
            // One node places all for the load balancer, or each would fill the same gap. 1.6 only places its own share.
            let isOne = hub.candidates.balances && !hub.hasMemberWithoutParents
            return hub.candidates.owner(ofHash: isOne ? 0 : hub.registry.hash(of: slot)) == hub.node
        }
        return rebalances && hub.registry.isPlaced(slot) && hosted.index(of: slot) != nil
    }

    /// Queues the child if this node must place it.
    mutating func noteUnplaced(_ slot: Slot, _ hosted: borrowing HostedChildren, _ hub: inout HubContext) {
        guard isToPlace(slot, hosted, &hub) else { return }
        let reference = hub.registry.reference(to: slot)
        if isLost.insert(reference).inserted { lost.append(reference) }
    }

    private mutating func placeLost(_ hub: inout HubContext) {
        var children: [Child] = []
        var places: [PlacedChild] = []
        while children.count < Limits.strategyChildren, hub.budget > 0, let reference = lost.popFirst() {
            hub.budget -= 1
            guard let slot = hub.registry.slot(of: reference), hub.isUnplaced(slot) || hub.candidates.rebalances,
                let child = hub.registry.recordedChild(of: slot)
            else {
                isLost.remove(reference)
                continue
            }
            if hub.candidates.balances {
                isLost.remove(reference)
                let node = hub.leastLoaded(for: child)
                record(node.map { [$0] } ?? [], for: slot, &hub)
                continue
            }
            children.append(child)
            places.append(PlacedChild(slot: reference, stamp: hub.registry.stamp(of: slot)))
        }
        if children.isEmpty { return }
        isAsked = true
        askedIn = hub.candidates.changes
        hub.step.place(PlacementQuestion(reason: .lost(places), children: children, view: hub.placementView))
    }

    /// Records the new placements. A child without nodes falls back to the strategy's `owners`.
    mutating func recordPlaces(
        _ answer: PlacementAnswer, for children: [PlacedChild], _ hosted: borrowing HostedChildren,
        _ hub: inout HubContext
    ) {
        isAsked = false
        let rows = answer.rows
        for (place, child) in children.enumerated() {
            isLost.remove(child.slot)
            recordPlaces(rows.count == children.count ? rows[place] : [], for: child, &hub)
            // Membership changed during the query, so the answer may be stale.
            if askedIn != hub.candidates.changes, let slot = hub.registry.slot(of: child.slot) {
                noteUnplaced(slot, hosted, &hub)
            }
        }
    }

    /// Records one placement, unless the child's entry has changed since the query. The entry keeps its operation id.
    mutating func recordPlaces(_ row: [NodeName], for placed: PlacedChild, _ hub: inout HubContext) {
        hub.budget -= 1
        guard hub.acts, let slot = hub.registry.slot(of: placed.slot), hub.registry.stamp(of: slot) == placed.stamp,
            hub.isUnplaced(slot) || (hub.candidates.rebalances && !row.isEmpty)
        else { return }
        record(row, for: slot, &hub)
    }

    private func record(_ row: [NodeName], for slot: Slot, _ hub: inout HubContext) {
        guard row != hub.registry.placedOn(slot), let child = hub.registry.child(of: slot) else { return }
        // The host may be changing the entry meanwhile. With the lowest possible stamp this one loses, and is repeated.
        let stamp = Stamp(time: hub.registry.stamp(of: slot).time + 1, incarnation: hub.incarnation)
        let entry = DesiredChild(
            id: child.id, stamp: stamp, since: hub.registry.since(of: slot),
            operationID: hub.registry.operationID(of: slot), content: .running(child, placedOn: row))
        hub.registry.change(slot, to: entry, at: hub.now, into: &hub.step.actions)
    }

    // MARK: - Load

    /// Records this node's part of a rebalancing. The other members make the same plan, and record theirs.
    private mutating func evenOut(_ hub: inout HubContext) {
        mustEvenOut = false
        for move in hub.rebalancing().moves where move.from == hub.node {
            if let slot = hub.registry.slot(of: move.id) { record([move.to], for: slot, &hub) }
        }
    }

    mutating func measured(_ load: NodeLoad, children: Int, _ hub: inout HubContext) {
        guard let measurement = hub.candidates.loadMeasurement else { return }
        var load = load
        load.children = children
        var history = history ?? LoadHistory(measurement)
        let total = history.add(load.total)
        self.history = history
        noteLoad(total, of: hub.node, &hub)
        guard let view = hub.view else { return }
        for member in view.members where member.name != hub.node { hub.step.send(.load(total), to: member.name) }
    }

    mutating func noteLoad(_ load: Double, of node: NodeName, _ hub: inout HubContext) {
        let before = hub.candidates.load(of: node)
        hub.candidates.note(load: load, of: node)
        guard hub.candidates.loadMeasurement != nil, let load = hub.candidates.load(of: node) else { return }
        hub.step.tell(.loadSeen(node, load, before: before))
    }
}
