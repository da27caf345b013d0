// SPDX-License-Identifier: Apache-2.0

// Keeps trees of processes together, and stops the children of a parent that has ended. `HubContext+Parents.swift` has
// the rules, and `Hosting+Trees.swift` the order.
//
// When a parent changes, each node visits the parent's descendants, a few in each step. An orphan's host then stops it
// like any child that the hub stops by itself. If the host is lost, the orphan's owner does.
extension HubMachine {
    /// Acts on what the child's ancestors and descendants mean to it.
    mutating func reconcileFamily(of slot: Slot) {
        if !hub.treeEnds.isEmpty { continueTreeEnd(of: slot) }
        stopIfOrphaned(slot)
        hosting.queueIfReleased(slot, &hub)
    }

    /// Has those of the child's ancestors and descendants reconciled that a change of it concerns.
    mutating func informFamily(of slot: Slot) {
        if hub.registry.families.link(of: slot) != nil {
            hosting.recheckDeferredMove(heldBy: slot, &hub)
            for ancestor in hub.treeEnds.isEmpty ? [] : hub.registry.ancestors(of: slot) {
                if hub.treeEnds[ancestor]?.awaited.last?.slot == slot { hub.registry.touch(ancestor) }
            }
        }
        guard hub.registry.hasChildren(slot) else { return }
        let desired = hub.registry.desired(of: slot)
        let hosted = hosting.children[slot]
        let facts = Families.ParentFacts(
            desired: desired, since: hub.registry.since(of: slot), isStopContested: hub.registry.isStopContested(slot),
            placedOn: hub.registry.placedOn(slot), owner: desired == .running ? hub.owner(of: slot) : nil,
            host: hub.host(of: slot), isHere: hosted?.hasLeft == false,
            holdsChildrenBack: hosting.holdsChildrenBack(slot, hub), isKept: hub.drain?.kept.contains(slot) == true)
        let parent = hub.registry.id(of: slot)
        hub.registry.families.see(facts, of: parent)
    }

    private mutating func stopIfOrphaned(_ slot: Slot) {
        guard hub.registry.desired(of: slot) == .running, case .ended(_, let operation) = hub.ancestry(of: slot),
            hub.acts, !hub.isPartitioned, host(of: slot) ?? hub.supervisor(of: slot) == hub.node,
            !hosting.awaitsDescendants(of: slot, .shared, &hub)
        else { return }
        // Its code has waited for the ancestor's stop, which is certain now.
        if hosting.children[slot]?.isLetGo == true, hosting.children[slot]?.phase == .ending {
            hosting.endForStop(slot, &hub)
        }
        // The stop is in the name of the ancestor's. So an operation that also names this child counts it as its own.
        let child = hub.registry.id(of: slot)
        guard hub.savesStop(of: child, slot) else {
            return hub.stopDesiring(of: slot, because: operation.map(StopReason.requested) ?? .abandoned)
        }
        let starter = hub.registry.starter(of: slot)
        hub.stops.begin(child, operation.map(StopMachine.Cause.requested) ?? .abandoned, starter: starter)
    }

    /// Visits the next children whose ancestor has changed.
    mutating func visitDescendants() -> Bool {
        for _ in 0..<min(max(1, hub.budget), Limits.operationChunk) {
            guard let slot = hub.registry.families.nextToVisit() else { break }
            hub.budget -= 1
            let child = hub.registry.id(of: slot)
            hub.registry.families.visitChildren(of: child)
            if concernsThisNode(slot) { reconcile(slot) }
        }
        return true
    }

    /// Notes which members run 1.6 or 2.0, which changes the owners of the children with a parent or a requirement.
    mutating func checkMembersKnowParents() {
        let older = hub.registry.membersWithoutParents
        hub.hasMemberWithoutParents = !older.isEmpty
        if exchange(&hub.candidates.older, with: older) != older { beginSweep() }
        let lacksOrder = hub.registry.hasMemberWithoutStarts
        if exchange(&hub.hasMemberWithoutOrder, with: lacksOrder) != lacksOrder { beginSweep() }
    }
}

// MARK: - Stops

extension HubMachine {
    /// Has the descendants of a parent without a saved state end before its tombstone is written.
    ///
    /// - Returns: whether the request waits for that.
    mutating func endsChildrenFirst(of slot: Slot, _ request: OperationRequest, _ place: ItemPlace) -> Bool {
        let since = hub.registry.since(of: slot)
        guard hub.registry.desired(of: slot) == .running,
            hosting.awaitsDescendants(of: slot, .requested([], since: since), &hub)
        else { return false }
        var askers: [StopMachine.Asker] = []
        if case .requested(let known, _)? = hub.treeEnds[slot]?.cause { askers = known }
        askers.removeAll { $0.request.operation == request.operation }
        askers.append(StopMachine.Asker(request: request, place: place.place))
        hub.treeEnds[slot]?.cause = .requested(askers.suffix(Limits.parkedRequests), since: since)
        hub.treeEnds[slot]?.chain = askers.flatMap(\.request.chain)
        return true
    }

    /// Handles a parent's own request to stop.
    mutating func endChildren(before instance: InstanceID) {
        guard let slot = hub.registry.slot(of: instance.child), let index = hosting.children.index(of: slot),
            hosting.children[index]?.runs(instance.epoch) == true, let current = hosting.instance(index, &hub)
        else { return }
        // A stop that is under way ends the instance anyway, or tells it if it is given up.
        if !hosting.awaitsDescendants(of: slot, .ownStop, &hub) { hub.step.tell(current, thatChildren: .haveEnded) }
    }

    /// Goes on with the stop of a parent whose descendants have ended, or forgets a wait that has lost its reason.
    private mutating func continueTreeEnd(of slot: Slot) {
        guard let end = hub.treeEnds[slot] else { return }
        let hosted = hosting.children[slot]
        let isSameInstance = hosted.map { !$0.hasNoInstance && $0.runs(end.instance.epoch) } ?? false
        if hub.registry.desired(of: slot) != .running || hosted.map(hub.hasSuccessor) == true {
            hub.treeEnds[slot]?.cause = .shared
            if !isSameInstance { hosting.forgetTreeEnd(slot, &hub) }
            return
        }
        switch end.cause {
        case .savedStop: if hub.stops[end.instance.child] == nil { hosting.forgetTreeEnd(slot, &hub) }
        case .requested(let askers, let since):
            if hosting.awaitsDescendants(of: slot, end.cause, &hub) { return }
            // After a pause or a partition, the requests may be long over. Those that are not will be repeated.
            let isInDoubt = isSameInstance && hosted?.phase == .active && !hosting.mayGoOnServing(slot, &hub)
            guard since == hub.registry.since(of: slot), !isInDoubt else { return hosting.forgetTreeEnd(slot, &hub) }
            hub.treeEnds[slot]?.cause = .shared
            finishStop(ofParent: slot, for: askers)
        case .ownStop:
            guard isSameInstance else { return hosting.forgetTreeEnd(slot, &hub) }
            if hosted?.phase == .active { endChildren(before: end.instance) }
        case .shared:
            let owner = hub.owner(of: slot)
            let isToEnd = hub.endsWithAncestor(slot) || hub.isOrphan(slot) || hub.mustStopForDrain(owner: owner)
            if !isSameInstance || !isToEnd { hosting.forgetTreeEnd(slot, &hub) }
        }
    }
}

// MARK: - Starts

extension HubMachine {
    /// Keeps the start of an id until the orphan that has it is stopped, as when a new parent starts its children.
    ///
    /// - Returns: whether the start waits.
    mutating func waitsForOrphan(_ work: OperationRequest.Work, _ found: Registry.Found, _ request: OperationRequest)
        -> Bool
    {
        guard let slot = found.slot, hub.followsRoot(slot), hub.isOrphan(slot) else { return false }
        park(work, of: request, at: slot)
        return true
    }

    /// Checks the parent of a start that this node decides, and links the child to the parent's current start.
    ///
    /// - Returns: `false` if the start was refused, or if its requester must retry.
    mutating func link(
        _ child: inout Child, _ found: Registry.Found, _ existing: StartOptions.ExistingPolicy,
        _ request: OperationRequest, _ place: ItemPlace
    ) -> Bool {
        // The start is refused anyway, or waits for a stop and then comes here again.
        if hub.isRunning(found), existing == .refuse || hub.stops[child.id] != nil { return true }
        if let parent = child.parent, case let row = hub.registry.find(parent), hub.isRunning(row),
            row.slot.map(hub.isEnding) == true || hub.stops[parent] != nil
        {
            return refuse(.unknownParent(parent), place)
        }
        if let why = hub.refusal(toStart: child, replaces: request.isDeclared) {
            return refuse(.refused(why), place)
        }
        guard !hub.isRunning(found), let link = child.link.map({ hub.updated($0) }) else { return true }
        child.link = link
        switch hub.ancestry(ofNew: link) {
        case .root(let root):
            guard hub.nodeOfTree(root) == hub.node else { return false }
            guard hub.settings.kinds?.contains(child.kind) == false else { return true }
            return refuse(.refused("its parent belongs on \(hub.node), which does not run \(child.kind)"), place)
        case .ended(let ancestor, _) where ancestor != link.parent: return refuse(.unknownParent(ancestor), place)
        case .ended(let ancestor, _), .unknown(let ancestor):
            // This node may be behind, so ask the members.
            searches.add(ancestor, for: .operation(place, orFails: .unknownParent(ancestor)))
            return false
        }
    }

    private mutating func refuse(_ fault: ChildFault, _ place: ItemPlace) -> Bool {
        acknowledgements.say(.decided(.failed(fault), stamp: .zero), place, &hub)
        return false
    }
}

extension HubMachine {
    /// Whether children are placed by their roots, which they are unless a member runs 1.6.
    package var placesByRoots: Bool { !hub.hasMemberWithoutParents }
}
