// SPDX-License-Identifier: Apache-2.0

// Keeps trees of processes together, and stops the children of a parent that has ended. `HubContext+Parents.swift` has
// the rules.
//
// When a parent's row changes, each node visits the parent's descendants, a few in each step. An orphan's host then
// stops it like any child that the hub stops by itself. If the host is lost, the orphan's owner does.
extension HubMachine {
    /// Acts on what the row means to the child's own children, and on what its ancestors mean to it.
    mutating func reconcileFamily(of slot: Slot) {
        if hub.registry.hasChildren(slot) {
            let desired = hub.registry.desired(of: slot)
            let owner = desired == .running ? hub.owner(of: slot) : nil
            let facts = Families.ParentFacts(
                desired: desired, since: hub.registry.since(of: slot),
                isStopContested: hub.registry.isStopContested(slot), placedOn: hub.registry.placedOn(slot), owner: owner
            )
            let parent = hub.registry.id(of: slot)
            hub.registry.families.see(facts, of: parent)
        }
        stopIfOrphaned(slot)
    }

    private mutating func stopIfOrphaned(_ slot: Slot) {
        guard hub.registry.desired(of: slot) == .running, case .ended(_, let operation) = hub.ancestry(of: slot),
            hub.acts, !hub.isPartitioned, host(of: slot) ?? hub.supervisor(of: slot) == hub.node
        else { return }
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

    /// Notes which members run 1.6, which changes the owners of the children that have a parent or a requirement.
    mutating func checkMembersKnowParents() {
        let older = hub.registry.membersWithoutParents
        hub.hasMemberWithoutParents = !older.isEmpty
        if exchange(&hub.candidates.older, with: older) != older { beginSweep() }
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
        if let why = hub.refusal(toStart: child, replaces: request.isDeclared) {
            return refuse(.refused(why), place)
        }
        guard !hub.isRunning(found), let link = child.link.map({ hub.updated($0) }) else { return true }
        child.link = link
        switch hub.ancestry(ofNew: link) {
        case .root(let root):
            guard hub.owner(of: root) == hub.node else { return false }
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
