// SPDX-License-Identifier: Apache-2.0

// Gives a child on this node new arguments, for a start with ``StartOptions/ExistingPolicy/update``.
//
// The host restarts the child with its state, and makes the next instance from the new arguments. It writes them to the
// desired entry only once that instance runs. So the registry never has arguments that the initializer refuses, and
// nothing needs to be undone: after a failure or a crash, the child starts from its entry as always.
//
// An update that is forgotten here, as when the child moves away, is begun again by its requester's next retry.
// `HubMachine+Updates.swift` decides the requests, and answers them.

/// An update that is under way on the child's host.
struct ArgumentUpdate: Equatable, Sendable {
    /// An arrow lists the stages that may follow.
    enum Stage: Equatable, Sendable {
        /// The instance with this epoch holds its calls, and shows that its state can be taken. → restarting, failed
        case sealing(Epoch)
        /// The old instance ends. → trying
        case restarting
        /// An instance is being made from the new arguments. → recorded, failed
        case trying
        case recorded
        case failed(ChildFault)
    }

    let item: StartItem
    let request: OperationRequest
    /// The stamp of the child's start. The new entry keeps it, because an update is no new start.
    let since: Stamp
    /// The arguments that it replaces.
    let arguments: [UInt8]?
    /// The stamp of the new entry. It is from before the restart, or just above that of a change made meanwhile. So a
    /// host that is paused cannot overwrite a later update.
    var stamp: Stamp
    /// The child's failures, which stay if the update fails.
    let history: RestartHistory
    /// When the requester gives up.
    let deadline: Instant
    var stage = Stage.restarting
}

extension Hosting {
    /// Begins an update, unless the child is starting, ending or moving.
    ///
    /// - Returns: whether it has begun.
    mutating func beginUpdate(_ slot: Slot, _ item: StartItem, _ request: OperationRequest, _ hub: inout HubContext)
        -> Bool
    {
        guard updates[slot] == nil, let index = children.index(of: slot), let child = children[index],
            child.phase == .active || child.phase == .waiting, child.move == nil, !child.isMerging,
            let instance = instance(index, &hub)
        else { return false }
        updates[slot] = ArgumentUpdate(
            item: item, request: request, since: hub.registry.since(of: slot),
            arguments: hub.registry.child(of: slot)?.arguments, stamp: hub.registry.mint(at: hub.now),
            history: child.history,
            deadline: hub.now.advanced(by: request.remaining))
        if endWait(of: slot, &hub) { return true }
        // A restart would lose a state that it cannot take, if no replica or store has it. So try that first.
        if hub.settings.handovers.contains(item.child.kind), hub.settings.savedKinds?.contains(item.child.kind) != true
        {
            updates[slot]?.stage = .sealing(child.epoch)
            hub.step.seal(SealOrder(instance: instance, retention: child.retention))
        } else {
            endToRestart(slot, &hub)
        }
        return true
    }

    /// Goes on with an update whose instance has been sealed, or fails it if the state could not be taken.
    ///
    /// - Returns: whether the seal was for an update.
    mutating func sealedForUpdate(_ instance: InstanceID, fault: SealFault?, _ hub: inout HubContext) -> Bool {
        guard !updates.isEmpty, let (_, slot) = find(instance, &hub), updates[slot]?.stage == .sealing(instance.epoch)
        else { return false }
        if fault == .hasEnded {
            updates[slot] = nil
        } else if let fault {
            hub.step.unseal(instance)
            finishUpdate(slot, .failed(.refused("it keeps its arguments, because \(fault.text)")), &hub)
        } else {
            updates[slot]?.stage = .restarting
            endToRestart(slot, &hub)
        }
        return true
    }

    /// Forgets an update whose seal will not be reported, because the instance has ended or has a new epoch.
    mutating func forgetUpdateIfUnsealed(_ slot: Slot, _ hub: inout HubContext) {
        guard case .sealing(let epoch)? = updates[slot]?.stage, let index = children.index(of: slot),
            phase(index) != .active || children[index]?.epoch != epoch
        else { return }
        updates[slot] = nil
        if phase(index) == .active { hub.step.unseal(instance(index, &hub)) }
    }

    /// Puts the new arguments into the order for the child's next instance, if an update still waits for one.
    mutating func tryUpdate(_ index: UInt32, _ slot: Slot, in order: inout StartOrder, _ hub: inout HubContext) {
        guard let update = updates[slot], update.stage == .restarting || update.stage == .trying else { return }
        guard hub.now < update.deadline, !order.isStateOnly, update.since == hub.registry.since(of: slot) else {
            return updates[slot] = nil
        }
        updates[slot]?.stage = .trying
        order.child = order.child.updated(to: update.item.child)
        order.isForUpdate = true
        children.change(index) { [revision = order.child.revision] in $0.revision = revision }
        order.deadline = max(order.deadline, hub.now.duration(to: update.deadline))
    }

    /// Writes the arguments of an instance that has begun to run. If the child has got another start or other arguments
    /// since the update began, the instance is outdated instead, and is replaced.
    mutating func recordUpdate(_ slot: Slot, _ hub: inout HubContext) {
        guard let update = updates[slot], update.stage == .trying else { return }
        guard let old = hub.registry.child(of: slot), hub.registry.since(of: slot) == update.since,
            old.arguments == update.arguments
        else {
            updates[slot] = nil
            return hub.registry.noteNewArguments(true, slot)
        }
        let stamp = max(update.stamp, Stamp(time: hub.registry.stamp(of: slot).time + 1, incarnation: hub.incarnation))
        updates[slot]?.stamp = stamp
        // The entry names no operation. It would count as that operation's start, which a failure rolls back.
        var entry = DesiredChild(
            id: old.id, stamp: stamp, since: update.since, operationID: RequestID(node: hub.incarnation),
            content: .running(old.updated(to: update.item.child), placedOn: hub.registry.placedOn(slot)))
        entry.past.hasUsersArguments = true
        hub.registry.change(slot, to: entry, at: hub.now, into: &hub.step.actions)
        hub.registry.noteNewArguments(false, slot)
        finishUpdate(slot, .recorded, &hub)
    }

    /// Restarts a child from its entry, if the instance that could not start was made for an update. That does not
    /// count as a failure of the child.
    ///
    /// - Returns: whether it was.
    mutating func failUpdate(_ index: UInt32, _ slot: Slot, _ fault: StartFault, _ hub: inout HubContext) -> Bool {
        guard let update = updates[slot], update.stage == .trying, fault != .outdatedSpecification else { return false }
        if update.history.hasGivenUp { children.change(index) { $0.history = update.history } }
        finishUpdate(slot, .failed(.startFailed(fault, on: hub.node)), &hub)
        restart(index, &hub)
        return true
    }

    /// Has the requester answered when the child is next reconciled.
    private mutating func finishUpdate(_ slot: Slot, _ stage: ArgumentUpdate.Stage, _ hub: inout HubContext) {
        updates[slot]?.stage = stage
        hub.registry.touch(slot)
    }
}
