// SPDX-License-Identifier: Apache-2.0

// Builds the reconciler's input, and resumes deferred work when it orders nothing.

extension Hosting {
    /// The usual fast path, which skips building the facts: the instance is starting or runs on its owner, and no other
    /// node has a copy.
    mutating func isAtRest(_ slot: Slot, _ owner: inout CachedOwner, _ hub: inout HubContext) -> Bool {
        guard hub.drain == nil, let place = children.place(of: slot), hub.registry.desired(of: slot) == .running,
            !hub.registry.hasForeignCopy(slot), children[place]?.move == nil
        else { return false }
        switch phase(place) {
        case .queued, .claiming, .starting: return true
        case .active:
            guard children[place].map({ $0.epoch.stamp >= hub.runBegan }) ?? false else { return false }
            let named = hub.owner(of: slot)
            owner = .known(named)
            guard named == hub.node else { return false }
            if children[place].map({ $0.failedMoves > 0 }) ?? false { children.change(place) { $0.failedMoves = 0 } }
            return true
        default: return false
        }
    }

    mutating func facts(of slot: Slot, owner: NodeName?, _ hub: inout HubContext) -> ChildFacts {
        var rivals: [Rival] = []
        var isOnStranger = false
        var walk = hub.registry.walk(slot)
        while let known = hub.registry.next(&walk) {
            if known.node == hub.node { continue }
            guard hub.isMember(known) else {
                isOnStranger = true
                continue
            }
            rivals.append(Rival(node: known.node, copy: known.copy))
        }
        if rivals.count > 1 { rivals.sort { $0.node < $1.node } }
        let hosted = children.place(of: slot).flatMap { children[$0] }
        var own = hosted?.fact(runBegan: hub.runBegan, members: hub.memberIncarnations) ?? .nothing
        // Going on without the source is a failover too. One that left may have given up on this node for another.
        if case .arriving(let epoch, false, true) = own, hub.now < hub.failoverFrom {
            own = .arriving(epoch, isSourceThere: true, isPrepared: true)
        }
        // A cordoned node also keeps the children that were placed on it.
        let isPlaced =
            hub.registry.isPlaced(slot) && !(hub.isCordoned && hub.registry.placedOn(slot).contains(hub.node))
        var facts = ChildFacts(
            node: hub.node, desiredEntry: hub.desiredFact(slot), owner: owner, own: own, rivals: rivals,
            isOnStranger: isOnStranger, serves: hub.serves && hub.drain == nil, acceptsMoves: hub.acceptsMoves,
            mayStart: hub.doubt(about: .takingOver) == nil, mayGoOn: hub.doubt(about: .resuming) == nil,
            movesToOwner: hub.acts && (!hub.keepsChildren || isPlaced)
        )
        facts.awaitsCount = hosted?.countedUntil.map { $0 > hub.now } ?? false
        let verdict = hub.shareVerdict(on: slot)
        if verdict == .unsettled || verdict == .foreign { facts.serves = false }
        if verdict == .unsettled { facts.mayGoOn = false }
        facts.isGranted = hub.settings.authority == .asked
        return facts
    }

    /// Resumes deferred work: a restart that is due, or the next step of a move.
    mutating func resume(_ slot: Slot, _ hub: inout HubContext) {
        guard let place = children.place(of: slot), let child = children[place] else { return }
        switch child.move {
        case .leaving(let move): resume(move, place, slot, &hub)
        case .arriving(let move): stillWaits(place, move, &hub)
        case nil:
            forgetDeferredMove(place)
            if child.phase == .waiting, child.restartAt <= hub.now { restart(place, &hub) }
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
