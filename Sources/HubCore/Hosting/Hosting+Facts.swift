// SPDX-License-Identifier: Apache-2.0

// The reconciler decides what this node does about a child, from `ChildFacts` alone. This file gathers those facts, and
// resumes deferred work when the reconciler orders nothing. A ``Copy`` is the registry's record of one instance.

extension Hosting {
    /// Returns whether the reconciler can be skipped, as it usually can: the instance is starting or runs on its owner,
    /// and no other node has a copy. Also resets the count of failed moves of a child that runs on its owner.
    mutating func isAtRest(_ slot: Slot, _ owner: inout CachedOwner, _ hub: inout HubContext) -> Bool {
        guard hub.drain == nil, let index = children.index(of: slot), hub.registry.desired(of: slot) == .running,
            !hub.registry.hasForeignCopy(slot), children[index]?.move == nil
        else { return false }
        switch phase(index) {
        case .queued, .claiming, .starting: return true
        case .active:
            // An instance from before this node was declared dead may have been replaced.
            guard let began = children[index]?.epoch.stamp, began >= hub.incarnationBegan else { return false }
            let ownerNode = hub.owner(of: slot)
            owner = .known(ownerNode)
            guard ownerNode == hub.node else { return false }
            forgetDeferredMove(index, &hub)
            if children[index]?.failedMoves ?? 0 > 0 { children.change(index) { $0.failedMoves = 0 } }
            return true
        default: return false
        }
    }

    mutating func facts(of slot: Slot, owner: NodeName?, _ hub: inout HubContext) -> ChildFacts {
        let elsewhere = Self.copiesElsewhere(of: slot, &hub)
        let hosted = children.index(of: slot).flatMap { children[$0] }
        let own = hosted?.fact(incarnationBegan: hub.incarnationBegan, members: hub.memberIncarnations) ?? .nothing
        // A recorded placement moves a child even off a node that keeps its children. The exception is a cordoned node
        // that the placement names. So does the move of its root.
        let row = hub.placingRow(of: slot)
        let placedOn = hub.registry.placedOn(row)
        let followsPlacement = !placedOn.isEmpty && !(hub.isCordoned && placedOn.contains(hub.node))
        let followsHost = hub.followsHost(slot) && hub.host(of: row) != nil
        var facts = ChildFacts(
            node: hub.node, desiredEntry: hub.desiredFact(slot), owner: owner, own: own,
            duplicates: elsewhere.onMembers, isOnNonMember: elsewhere.isOnNonMember,
            serves: hub.serves && hub.drain == nil,
            acceptsMoves: hub.acceptsMoves,
            mayStart: hub.doubt(about: .takingOver) == nil,
            mayResume: hub.doubt(about: .resuming) == nil,
            movesToOwner: hub.acts && (!hub.keepsChildren || followsPlacement || followsHost))
        facts.mayFailOver = hub.now >= hub.failoverFrom
        facts.awaitsCount = hosted?.countedUntil.map { $0 > hub.now } ?? false
        facts.isGranted = hub.settings.authority == .asked
        facts.isBehind = elsewhere.onMembers.contains { $0.copy.start > hub.registry.since(of: slot) }

        // The registry does not show unregistered children. Another member may run this one (`foreign`), or has not yet
        // said whether it does (`unsettled`).
        let verdict = hub.hashRangeVerdict(on: slot)
        if verdict == .unsettled || verdict == .foreign { facts.serves = false }
        if verdict == .unsettled { facts.mayResume = false }
        return facts
    }

    /// The child's copies on other members, sorted by node, and whether a node that is joining or gone has one.
    private static func copiesElsewhere(
        of slot: Slot, _ hub: inout HubContext
    ) -> (onMembers: [DuplicateActivation], isOnNonMember: Bool) {
        var duplicates: [DuplicateActivation] = []
        var isOnNonMember = false
        var walk = hub.registry.walk(slot)
        while let known = hub.registry.next(&walk) {
            if known.node == hub.node || known.copy.status == .passive { continue }
            if hub.isMember(known) {
                duplicates.append(DuplicateActivation(node: known.node, copy: known.copy))
            } else {
                isOnNonMember = true
            }
        }
        if duplicates.count > 1 { duplicates.sort { $0.node < $1.node } }
        return (duplicates, isOnNonMember)
    }

    /// Resumes deferred work: a restart that is due, or the next step of a move.
    mutating func resume(_ slot: Slot, _ hub: inout HubContext) {
        guard let index = children.index(of: slot), let child = children[index] else { return }
        switch child.move {
        case .leaving(let move): resume(move, index, slot, &hub)
        case .arriving(let move): stillWaits(index, move, &hub)
        case nil:
            forgetDeferredMove(index, &hub)
            if child.phase == .waiting, child.restartAt <= hub.now { restart(index, &hub) }
        }
    }
}

/// A child's owner while the child is reconciled. It is remembered because a strategy may be slow.
enum CachedOwner {
    case notAsked
    /// `nil` if no member takes the child.
    case known(NodeName?)

    func node(of slot: Slot, _ hub: inout HubContext) -> NodeName? {
        if case .known(let node) = self { node } else { hub.owner(of: slot) }
    }
}
