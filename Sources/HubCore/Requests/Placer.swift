// SPDX-License-Identifier: Apache-2.0

/// Asks a user's strategy about children that run already, away from the machine and about many at a time: whom its `owners`
/// name whenever members came or went, and where a child goes of whose recorded nodes none is left.
struct Placer: Hashable, Sendable {
    /// Children whose recorded nodes are lost; each stands here once.
    var lost = PiecedQueue<SlotReference>()
    /// These, and those about which the strategy was asked and has not answered.
    var isLost: Set<SlotReference> = []
    var isAsked = false
    /// The change of the candidates that it knew then.
    var askedIn: UInt64 = 0
    /// A node joined: what was recorded counts as lost for one sweep.
    var rebalances = false
    var areOwnersAsked = false
    /// The last change of the candidates that a start met, and when.
    var seen: UInt64 = 0
    var changed = Instant.zero
    /// How busy this node was.
    var history: LoadHistory?
}

extension Placer {
    /// Asks the strategy, if there is something to ask and it is not thinking.
    mutating func askStrategy(isSweeping: Bool, _ hub: inout HubContext) -> Bool {
        // A sweep finds many.
        guard !hub.candidates.isEmpty, !isSweeping || hub.namedOwners.waiting.count >= Limits.strategyChildren else {
            return false
        }
        var didAsk = false
        if hub.namedOwners.waiting.count > 0, !areOwnersAsked { didAsk = askOwners(&hub) }
        if lost.count > 0, !isAsked, hub.drain == nil, hub.mayStart() {
            placeLost(&hub)
            didAsk = true
        }
        return didAsk
    }

    /// Whether it has yet to say where children go.
    mutating func isAskingStrategy(_ hub: inout HubContext) -> Bool {
        if isAsked || areOwnersAsked { return true }
        return hub.drain == nil && !hub.candidates.isEmpty && (lost.count > 0 || hub.namedOwners.waiting.count > 0)
    }

    // MARK: - Owners

    /// Asks whom the strategy's `owners` name.
    private mutating func askOwners(_ hub: inout HubContext) -> Bool {
        let waiting = hub.namedOwners.take(min(Limits.strategyChildren, max(1, hub.budget)))
        hub.budget -= waiting.count
        var children: [Child] = []
        var known: [SlotReference] = []
        for reference in waiting {
            guard let slot = hub.registry.slot(of: reference), hub.registry.desired(of: slot) == .running,
                let kind = hub.registry.kind(of: slot)
            else { continue }
            children.append(Child(id: hub.registry.id(of: slot), kind: kind))
            known.append(reference)
        }
        if children.isEmpty { return true }
        areOwnersAsked = true
        hub.step.place(
            PlacementQuestion(
                reason: .owners(known, change: hub.candidates.changes), children: children, view: hub.candidates.view))
        return true
    }

    /// A child begins here, because who asked for it has asked the strategy: which is asked again if members came or went a
    /// moment ago, for the two nodes may have seen others.
    mutating func noteOwned(_ slot: Slot, _ hub: inout HubContext) {
        guard hub.candidates.isAsked else { return }
        if seen != hub.candidates.changes { (seen, changed) = (hub.candidates.changes, hub.now) }
        let isCertain = changed.duration(to: hub.now) > Limits.viewsDiffer
        hub.namedOwners.set(hub.node, of: hub.registry.reference(to: slot), in: isCertain ? hub.candidates.changes : 0)
    }

    /// Whether this node is the one to ask where the child goes: its owner by hashing if its nodes are lost; who runs it, if it
    /// may have to make room for a node that joined.
    mutating func isToPlace(_ slot: Slot, _ hosted: borrowing HostedChildren, _ hub: inout HubContext) -> Bool {
        if hub.isUnplaced(slot) { return hub.candidates.owner(ofHash: hub.registry.hash(of: slot)) == hub.node }
        return rebalances && hub.registry.isPlaced(slot) && hosted.place(of: slot) != nil
    }

    /// Takes note of it.
    mutating func noteUnplaced(_ slot: Slot, _ hosted: borrowing HostedChildren, _ hub: inout HubContext) {
        guard isToPlace(slot, hosted, &hub) else { return }
        let reference = hub.registry.reference(to: slot)
        if isLost.insert(reference).inserted { lost.append(reference) }
    }

    /// Asks about the next of them.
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
            children.append(child)
            places.append(PlacedChild(slot: reference, stamp: hub.registry.stamp(of: slot)))
        }
        if children.isEmpty { return }
        (isAsked, askedIn) = (true, hub.candidates.changes)
        hub.step.place(PlacementQuestion(reason: .lost(places), children: children, view: hub.candidates.view))
    }

    /// The children belong to these nodes from now on; to whom the strategy's `owners` name, where there are none.
    mutating func recordPlaces(
        _ answer: PlacementAnswer, for children: [PlacedChild], _ hosted: borrowing HostedChildren,
        _ hub: inout HubContext
    ) {
        isAsked = false
        let rows = answer.rows
        for (place, child) in children.enumerated() {
            isLost.remove(child.slot)
            recordPlaces(rows.count == children.count ? rows[place] : [], for: child, &hub)
            // Members came or went meanwhile: they may have been named, or can be.
            if askedIn != hub.candidates.changes, let slot = hub.registry.slot(of: child.slot) {
                noteUnplaced(slot, hosted, &hub)
            }
        }
    }

    /// The wish keeps the name of the operation that asked for it.
    mutating func recordPlaces(_ row: [NodeName], for placed: PlacedChild, _ hub: inout HubContext) {
        hub.budget -= 1
        guard hub.acts, let slot = hub.registry.slot(of: placed.slot), hub.registry.stamp(of: slot) == placed.stamp,
            hub.isUnplaced(slot) || (hub.candidates.rebalances && !row.isEmpty),
            row != hub.registry.placedOn(slot), let child = hub.registry.child(of: slot)
        else { return }
        _ = hub.registry.wish(
            .running(child, placedOn: row), since: hub.registry.since(of: slot), for: child.id,
            origin: hub.registry.origin(of: slot), at: hub.now, into: &hub.step.actions)
    }

    // MARK: - Load

    /// How busy this node is: told to all members.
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
