// SPDX-License-Identifier: Apache-2.0

// Stops the instances on this node, and handles their exits: the child is then restarted, moved or forgotten.
// `StopMachine.swift` describes a requested stop from end to end.
//
// An instance is *superseded* if the child goes on in another instance. In a *drain*, this node gives up all its
// children.
//
// `show` publishes a child's status in the registry, and `rest` makes it wait for a restart. `stopDesiring` writes its
// tombstone, and `widenStop` makes a tombstone erase this instance's state too.

extension Hosting {
    /// Ends the child's instance as the reconciler has ordered, or removes its entry if it has no instance.
    mutating func end(_ slot: Slot, _ cause: ReconcileOrder.StopCause, _ hub: inout HubContext) {
        guard let index = children.index(of: slot), let child = children[index] else { return }
        if child.phase == .ending { return }
        // An instance that is merging or opening has a state that it cannot hand to the surviving duplicate yet. It is
        // reconciled again later.
        let isBusy = child.isMerging || (child.phase == .opening && child.arriving?.stage == .prepared)
        if case .superseded = cause, isBusy, hub.settings.authority == .local { return }
        abandonMove(of: index, child, &hub)
        if child.hasNoInstance {
            if child.leaving == nil { hub.widenStop(after: child) }
            return drop(index, &hub)
        }
        switch cause {
        // If the registry says "asleep", another instance fell asleep. This one may have the newer state, so it is
        // ended in a way that saves it. The store keeps the state with the higher epoch.
        case .stopped: order(index, hub.registry.isAsleep(slot) ? .superseded(nil) : .stopped, &hub)
        case .superseded(let route):
            let hasState = hub.registry.kind(of: slot).map(hub.settings.handovers.contains) ?? false
            order(index, .superseded(route), leavesState: hasState && child.phase == .active, &hub)
        }
    }

    /// Orders an instance to stop. The child's move, if any, determines what happens next.
    ///
    /// - Parameter leavesState: whether a conflicting instance may merge its state.
    mutating func order(_ index: UInt32, _ cause: StopOrder.Cause, leavesState: Bool = false, _ hub: inout HubContext) {
        guard let instance = instance(index, &hub), let slot = children[index]?.slot.slot else { return }
        set(.ending, index)
        show(index, &hub)
        var order = StopOrder(instance: instance, shutdown: hub.registry.shutdown(of: slot), cause: cause)
        order.chain = hub.step.waitingTurns
        order.leavesState = leavesState
        order.isScoped = hub.registry.scope(of: slot) != nil
        order.savesState = children[index]?.leaving?.stage == .ending
        if cause != .stopped, cause != .shutdown, let child = children[index], child.isToRestart {
            order.keepsState = !child.isFresh
            order.dropsState = child.isFresh
        }
        if let child = children[index], hub.hasSuccessor(child) {
            order.hasSuccessor = true
            order.mayBeReplaced = true
            order.isTakenOver = hub.settings.sharesStore
        } else if case .stopped = cause, let child = children[index] {
            order.mayBeReplaced = hub.mayHaveReplaced(child)
            order.isTakenOver = hub.settings.sharesStore && hub.isTakenOver(child)
            if hub.registry.desired(of: slot) == .running, let stop = hub.stops[instance.child] {
                order.savesStop = true
                order.leavesKeys = stop.leavesKeys
            }
        }
        hub.step.stop(order)
    }

    // MARK: Stops that are saved

    mutating func endForStop(_ slot: Slot, _ hub: inout HubContext) {
        guard let index = children.index(of: slot), let child = children[index] else { return }
        if child.phase != .ending { abandonMove(of: index, child, &hub) }
        order(index, .stopped, &hub)
    }

    /// Starts an instance that only loads the state and saves the stop with it. It runs none of the child's code.
    mutating func beginStateOnly(_ slot: Slot, _ hub: inout HubContext) {
        if let index = children.index(of: slot), let child = children[index] {
            abandonMove(of: index, child, &hub)
            drop(index, &hub)
        }
        begin(slot, .restart, epoch: nil, &hub)
    }

    /// Handles the end of an instance that was to save its stop. If the stop is finished, the child's entry is removed.
    /// Otherwise a later instance tries again.
    ///
    /// - Returns: the child and the scope of the stop, if it is finished.
    mutating func stopEnded(_ instance: InstanceID, _ exit: ExitReason, isFinished: Bool, _ hub: inout HubContext)
        -> (Slot, StopScope)?
    {
        guard let slot = hub.registry.slot(of: instance.child), let index = children.index(of: slot),
            var child = children[index], child.runs(instance.epoch)
        else { return nil }
        // The stop is unfinished, and no longer this node's to retry: the child is already stopped, or has moved.
        let isDesired = hub.registry.desired(of: slot) == .running && !hub.hasSuccessor(child)
        guard isFinished || (isDesired && child.leaving?.isCommitted != true) else {
            set(.ending, index)
            ended(instance, .stopped, &hub)
            return nil
        }
        hub.budget -= 1
        deactivate(index, instance.child, exit, &hub)
        abandonMove(of: index, child, &hub)
        guard isFinished else {
            rest(index, until: hub.now.advanced(by: Limits.stopRetry), &hub)
            return nil
        }
        child.noteFenced(instance.epoch)
        drop(index, &hub)
        return (slot, hub.scope(ending: child))
    }

    // MARK: Other ends

    /// Reports the end of an activation, before a successor starts.
    private mutating func deactivate(_ index: UInt32, _ id: ChildID, _ reason: ExitReason, _ hub: inout HubContext) {
        guard let child = children[index], child.isActivated else { return }
        hub.step.announce(.deactivated(InstanceID(child: id, epoch: child.epoch), reason))
        children.change(index) { $0.isActivated = false }
    }

    /// Lets a stop complete before the instance ends, because the instance's code is waiting for that stop.
    ///
    /// - Returns: the child whose stop may be acknowledged now.
    mutating func letGo(_ instance: InstanceID, _ hub: inout HubContext) -> Slot? {
        guard let (index, slot) = find(instance, &hub), phase(index) == .ending || phase(index) == .starting else {
            return nil
        }
        children.change(index) { $0.isLetGo = true }
        return slot
    }

    /// Removes a pending start, a hidden instance or the entry of a move.
    mutating func withdraw(_ slot: Slot, _ hub: inout HubContext) {
        guard let index = children.index(of: slot), let child = children[index] else { return }
        switch child.phase {
        case .queued, .claiming, .waiting, .given: leaveStateToSurvivor(index, &hub)
        case .starting, .hidden, .opening:
            if child.arriving != nil { discard(index, &hub) }
            return
        case .active, .ending: return
        }
        drop(index, &hub)
    }

    /// Removes the child's entry and its status in the registry, and releases it at the authority, if there is one.
    mutating func drop(_ index: UInt32, _ hub: inout HubContext) {
        dropState(index, &hub)
        guard let child = children.remove(index) else { return }
        let slot = child.slot.slot
        if !updates.isEmpty { updates[slot] = nil }
        if !awaitedByInitializers.isEmpty { awaitedByInitializers[slot] = nil }
        unacknowledged.remove(slot)
        hub.registry.noteArrival(of: slot, under: nil)
        hub.registry.removeCopy(of: slot)
        hub.registry.unpin(slot)
        release(hub.registry.id(of: slot), under: max(child.epoch, child.claimed), &hub)
    }

    /// Handles the exit of an instance, whether it was ordered or not.
    ///
    /// - Parameter sleeps: whether the instance ended because it was idle.
    mutating func ended(_ instance: InstanceID, _ reason: ExitReason, sleeps: Bool = false, _ hub: inout HubContext) {
        hub.budget -= 1
        guard let slot = hub.registry.slot(of: instance.child), let index = children.index(of: slot),
            let child = children[index], child.runs(instance.epoch)
        else { return }
        deactivate(index, instance.child, reason, &hub)
        if dropIfSucceeded(index, &hub) { return }
        hub.widenStop(after: child)
        // The child was registered while it fell asleep, so it is wanted awake, and may already run on its new owner.
        // Do not record the sleep.
        if sleeps, child.mayPassivate, hub.registry.isRegistered(slot) { return drop(index, &hub) }
        switch child.phase {
        case .ending where reason == .normal && hub.registry.desired(of: slot) == .running:
            // The instance asked to stop during a move or a shutdown.
            abandonMove(of: index, child, &hub)
            drop(index, &hub)
            hub.stopDesiring(after: child, sleeps: sleeps)
        case .ending:
            if child.leaving != nil { return endedForMove(index, &hub) }
            guard child.isToRestart, hub.registry.desired(of: slot) == .running else { return drop(index, &hub) }
            if hub.endsWithAncestor(slot) || hub.isOrphan(slot) { return rest(index, until: hub.now, &hub) }
            if hub.drain == nil { return restart(index, &hub) }
            // The drain moves the child with its only state.
            if child.state != nil { rest(index, until: hub.now, &hub) } else { drop(index, &hub) }
        case .starting, .hidden, .opening, .active:
            abandonMove(of: index, child, &hub)
            endedByItself(index, slot, reason, sleeps: sleeps, &hub)
        case .queued, .claiming, .waiting, .given: return
        }
    }

    /// Applies the child's restart policy to an exit that nobody ordered.
    ///
    /// - Parameter fault: why the instance could not start, if that is how it ended.
    mutating func endedByItself(
        _ index: UInt32, _ slot: Slot, _ reason: ExitReason, fault: StartFault? = nil, sleeps: Bool = false,
        _ hub: inout HubContext
    ) {
        guard hub.registry.desired(of: slot) == .running, let child = children[index] else { return drop(index, &hub) }
        let isMade = fault == nil
        switch ExitVerdict(hub.registry.restart(of: slot), after: reason) {
        case .stopDesiring:
            drop(index, &hub)
            if isMade, reason == .normal {
                hub.stopDesiring(after: child, sleeps: sleeps)
            } else if isMade {
                let cause: ProcessEnd.Cause? = if case .failed(let text) = reason { .failure(text) } else { nil }
                hub.giveUp(slot, .failed, or: .ended(hub.scope(ending: child)), for: cause)
            } else {
                hub.rollBackStart(of: slot, after: child, for: fault.map { .failure($0.text) })
            }
        case .restart: supervise(index, slot, after: fault, &hub)
        }
    }

    /// Ends the instance of a child that has come to require labels which this node lacks, as by a new revision.
    ///
    /// - Returns: whether the child is dealt with. A move that is committed, and a stop, go on instead.
    mutating func endIfUnfit(_ slot: Slot, _ hub: inout HubContext) -> Bool {
        guard hub.isUnfit(for: slot), let index = children.index(of: slot), let child = children[index],
            child.leaving?.isCommitted != true, hub.stops[hub.registry.id(of: slot)] == nil
        else { return false }
        children.change(index) { $0.isToRestart = false }
        if child.phase == .ending { return true }
        abandonMove(of: index, child, &hub)
        if child.hasNoInstance { drop(index, &hub) } else { order(index, .shutdown, &hub) }
        return true
    }

    /// Stops a child during a drain if no member accepts it or the deadline has passed.
    ///
    /// - Parameter owner: the child's owner according to the strategy.
    /// - Returns: whether the child is dealt with, and needs no further reconciling.
    mutating func stopForDrain(_ slot: Slot, owner: NodeName?, _ hub: inout HubContext) -> Bool {
        guard let drain = hub.drain, let index = children.index(of: slot), let child = children[index] else {
            return false
        }
        guard drain.leaves else {
            hub.keep(slot, owner == nil && child.leaving == nil)
            return false
        }
        guard hub.mustStopForDrain(owner: owner, isMoving: child.leaving != nil) else { return false }
        if child.phase == .ending || awaitsDescendants(of: slot, .shared, &hub) { return true }
        overruleDeferral(index, &hub)
        if child.arriving == nil, child.leaving?.stage != .arrived {
            hub.drain?.failed.append(hub.registry.id(of: slot))
        }
        if let move = child.leaving, move.isCommitted, !isLost(move, slot, &hub) {
            // The target has the only state, and opens its instance once it has read this node's entry of the move.
            if move.stage == .arrived { forgetMove(index, move, &hub) } else { endMove(index, &hub) }
            return true
        }
        abandonMove(of: index, child, &hub)
        if child.hasNoInstance { drop(index, &hub) } else { order(index, .shutdown, &hub) }
        return true
    }
}
