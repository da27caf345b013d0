// SPDX-License-Identifier: Apache-2.0

// The order within a tree of processes. A tree lives on one node, so its host decides that alone, and all of it here:
//
// - A child's first instance starts after its parent's initializer.
// - A child moves after its parent.
// - A child ends before its parent.
// - A parent's restart revives its children, and may restart them.
//
// The rules are level-triggered. A child that waits is reconciled when its parent changes (``Families/ParentFacts``),
// and a parent when one of its descendants has ended. `HubContext+Parents.swift` says where a tree belongs.

// MARK: - Starts

extension Hosting {
    /// Whether the child's next instance must wait for its parent, or because its tree is ending.
    mutating func holdsBack(_ child: HostedChild, _ hub: inout HubContext) -> Bool {
        let slot = child.slot.slot
        // An instance that only saves a stop runs none of the child's code.
        guard hub.registry.families.link(of: slot) != nil, hub.stops[hub.registry.id(of: slot)] == nil else {
            return false
        }
        if hub.endsWithAncestor(slot) || hub.isOrphan(slot) { return true }
        guard child.cause != .restart || child.restartsWithParent, let parent = hub.parent(of: slot) else {
            return false
        }
        guard let own = children[parent], !own.hasLeft else { return awaitsAbsentParent(slot, &hub) }
        // The parent still runs at the source of its move, and its calls go to the child's instance there.
        if own.arriving != nil, child.arriving == nil { return false }
        return holdsChildrenBack(parent, hub)
            && awaitedByInitializers[parent]?.contains(hub.registry.id(of: slot)) != true
    }

    /// Whether the parent is being stopped, or its initializer runs or is about to and the last one has not failed.
    func holdsChildrenBack(_ parent: Slot, _ hub: borrowing HubContext) -> Bool {
        guard let own = children[parent] else { return false }
        if hub.stops[hub.registry.id(of: parent)] != nil { return true }
        let isStarting = own.phase.isStartingUp || own.waitsForOwnership || (own.phase == .ending && !own.isActivated)
        return isStarting && !own.history.isFailingToStart && !own.isStateOnly
    }

    /// Whether the child's parent has yet to be started on this node, and runs on no other.
    func awaitsAbsentParent(_ slot: Slot, _ hub: inout HubContext) -> Bool {
        guard hub.followsHost(slot), hub.drain == nil, let parent = hub.parent(of: slot),
            children[parent]?.hasLeft != false
        else { return false }
        return hub.host(of: parent) ?? hub.node == hub.node
    }

    /// Takes a child that must wait out of the queue of starts.
    ///
    /// - Returns: whether it must.
    mutating func holdBack(_ index: UInt32, _ hub: inout HubContext) -> Bool {
        guard !hub.registry.families.isEmpty, let child = children[index], holdsBack(child, &hub) else { return false }
        children.change(index) { $0.isHeldBack = true }
        hub.registry.families.expectChange(ofParentOf: child.slot.slot)
        return true
    }

    /// Puts a child back into the queue of starts once it need not wait any more.
    mutating func queueIfReleased(_ slot: Slot, _ hub: inout HubContext) {
        guard let index = children.index(of: slot), let child = children[index], child.isHeldBack,
            child.phase != .queued || !holdsBack(child, &hub)
        else { return }
        children.change(index) { $0.isHeldBack = false }
        if child.phase == .queued { starts.append(child.slot) }
    }

    /// Lets the descendants start that an initializer waits for, with those between them and it.
    mutating func initializer(of id: ChildID, awaits awaited: [ChildID], _ hub: inout HubContext) {
        guard let parent = hub.registry.slot(of: id), children[parent]?.isActivated == false else { return }
        for child in awaited {
            let ancestors = hub.registry.ancestors(of: child)
            // A child that is not registered yet may be about to become one of its own.
            guard ancestors.isEmpty || ancestors.contains(id) else { continue }
            let own = ancestors.prefix { $0 != id }.last ?? child
            guard awaitedByInitializers[parent, default: []].insert(own).inserted else { continue }
            if let slot = hub.registry.slot(of: own) { hub.registry.touch(slot) }
        }
    }

    /// Revives the children of a parent that is restarting, and restarts the others if its kind asks for that.
    ///
    /// - Parameter hasRun: whether its last instance had started. Otherwise the children have restarted already.
    mutating func restartChildren(of parent: Slot, hasRun: Bool, _ hub: inout HubContext) {
        let id = hub.registry.id(of: parent)
        guard hub.stops[id] == nil, hub.treeEnds[parent] == nil, let kind = hub.registry.kind(of: parent) else {
            return
        }
        let restartsAll = hasRun && hub.settings.restarts(of: kind).restartsChildren
        for slot in hub.registry.families.children(of: id) where hub.registry.desired(of: slot) == .running {
            guard let index = children.index(of: slot), let child = children[index], child.move == nil,
                child.history.hasGivenUp || (restartsAll && (child.phase == .active || child.isDown))
            else { continue }
            children.change(index) { $0.restartsWithParent = true }
            if !endWait(of: slot, &hub) { endToRestart(slot, &hub) }
        }
    }
}

extension HostedChild {
    /// Whether only the entry of a committed move is left here, perhaps with an instance that is ending.
    var hasLeft: Bool { leaving?.isCommitted == true }
}

// MARK: - Moves

extension Hosting {
    /// Whether a child that belongs elsewhere stays here, because its parent does. Near a drain's deadline there is no
    /// time for one level after another.
    mutating func staysWithParent(_ slot: Slot, _ hub: inout HubContext) -> Bool {
        guard hub.followsHost(slot), !hub.isEvacuating, let parent = hub.parent(of: slot),
            children[parent]?.hasLeft == false, hub.treeEnds[parent] == nil
        else { return false }
        guard let drain = hub.drain else { return true }
        hub.keep(slot, drain.kept.contains(parent))
        return drain.kept.contains(parent) || hub.now < drain.lastMoves
    }
}

// MARK: - Ends

extension Hosting {
    /// Returns whether a parent's instance must wait before it ends, and begins that wait if it is new.
    mutating func awaitsDescendants(of slot: Slot, _ cause: TreeEnd.Cause, _ hub: inout HubContext) -> Bool {
        guard hub.registry.hasChildren(slot), mayGoOnServing(slot, &hub) else { return false }
        if hub.treeEnds[slot] == nil { beginTreeEnd(slot, &hub) }
        if cause != .shared, hub.treeEnds[slot]?.cause == .shared {
            hub.treeEnds[slot]?.cause = cause
            hub.registry.families.visitChildren(of: hub.registry.id(of: slot))
        }
        guard let end = hub.treeEnds[slot] else { return false }
        let last = end.awaited.lastIndex { hub.registry.slot(of: $0).map(isAwaited) == true }
        hub.treeEnds[slot]?.awaited = last.map { end.awaited[...$0] } ?? []
        return last != nil && hub.now < end.deadline
    }

    /// Whether the instance serves, and no other can have replaced it.
    func mayGoOnServing(_ slot: Slot, _ hub: inout HubContext) -> Bool {
        guard let child = children[slot], child.phase == .active, !child.isStateOnly else { return false }
        return !child.isSuspended && !hub.isHalted && hub.acts && child.epoch.stamp >= hub.incarnationBegan
            && child.epoch >= child.outranker && hub.duplicate(of: slot, against: child.epoch) == nil
            && hub.restore.phase(of: hub.registry.id(of: slot)) == .open
    }

    private func isAwaited(_ slot: Slot) -> Bool {
        children[slot].map { !$0.hasNoInstance && !$0.isLetGo && !$0.isStateOnly } ?? false
    }

    private mutating func beginTreeEnd(_ slot: Slot, _ hub: inout HubContext) {
        guard let index = children.index(of: slot), let child = children[index], let instance = instance(index, &hub)
        else { return }
        let awaited = hub.registry.descendants(of: slot).filter(isAwaited)
        guard !awaited.isEmpty else { return }
        hub.budget -= awaited.count
        var deadline = hub.now.advanced(by: awaited.map(hub.registry.shutdown(of:)).max() ?? .zero)
        if let shared = hub.registry.ancestors(of: slot).compactMap({ hub.treeEnds[$0]?.deadline }).last {
            deadline = shared
        }
        // A node that is leaving must have time left for the parent.
        if let drain = hub.drain, drain.leaves {
            deadline = min(deadline, drain.deadline.advanced(by: Limits.childShutdown / 2))
        }
        hub.treeEnds[slot] = TreeEnd(
            cause: .shared, instance: instance, deadline: deadline,
            awaited: awaited.map(hub.registry.reference(to:))[...])
        if !child.hasLeft { abandonMove(of: index, child, reopens: true, &hub) }
        show(index, &hub)
        hub.step.tell(instance, thatChildren: .areEnding)
        wake(index, at: deadline, &hub)
    }

    /// Forgets a parent's wait. If its instance still runs, it goes on as before, and so do its descendants.
    mutating func forgetTreeEnd(_ slot: Slot, _ hub: inout HubContext) {
        guard let end = hub.treeEnds.removeValue(forKey: slot) else { return }
        if let index = children.index(of: slot), phase(index) == .active, let instance = instance(index, &hub) {
            hub.step.tell(instance, thatChildren: .goOn)
        }
        hub.registry.families.visitChildren(of: end.instance.child)
    }

    /// Ends the instance of a descendant whose ancestor is about to stop, and starts no other.
    ///
    /// - Returns: whether the child needs no further reconciling. A move that has been committed is finished first.
    mutating func endWithAncestor(_ slot: Slot, _ hub: inout HubContext) -> Bool {
        guard hub.registry.desired(of: slot) == .running, let end = hub.endOfAncestor(of: slot) else { return false }
        guard let index = children.index(of: slot), let child = children[index] else {
            return !hub.isMovedToThisNode(slot)
        }
        if child.arriving != nil || child.hasLeft { return false }
        guard child.phase == .active, !child.isMerging, !awaitsDescendants(of: slot, .shared, &hub) else { return true }
        abandonMove(of: index, child, &hub)
        children.change(index) { $0.isToRestart = true }
        let chain = exchange(&hub.step.waitingTurns, with: end.chain)
        order(index, .withAncestor, &hub)
        hub.step.waitingTurns = chain
        return true
    }
}
