// SPDX-License-Identifier: Apache-2.0

// Records the stops of children in the registry. A tombstone's ``StopScope`` may limit, by epoch, the instances that it
// ends and the states that it erases. For a child with a saved state, the stop is first saved with that state;
// `StopMachine.swift` describes the steps.
//
// States may have been saved under an epoch only once it is fenced.
//
// `stopDesiring` writes a tombstone. `registry.since` is the stamp of a child's start, and `isRecorded` means that the
// hub has a store. An *on-demand* child is one that sleeps when idle.

extension HubContext {
    /// Stops a child whose instance has ended by itself. A successor that this node has not heard of keeps running.
    mutating func stopDesiring(after child: HostedChild, sleeps: Bool) {
        if sleeps { return stopDesiring(of: child.slot.slot, because: .sleep) }
        stopDesiring(of: child.slot.slot, because: .ended(scope(ending: child)), for: .finished)
    }

    /// Writes the tombstone of a stop that an instance has saved. This node may have been paused since, so the
    /// tombstone erases nothing that is later than both that instance and the request.
    ///
    /// - Parameter scope: covers that instance and its predecessors.
    mutating func finishStop(
        of slot: Slot, _ cause: StopMachine.Cause?, _ scope: StopScope, askedAt: Stamp = .zero,
        for end: ProcessEnd.Cause? = nil
    ) {
        let reason = StopMachine.reason(for: cause, scope, sharesStore: settings.sharesStore)
        guard reason.scope == nil else {
            // A user's stop ends its whole start, even an instance that has since taken a higher epoch.
            let lastStop = if case .requested? = cause { registry.start(of: slot) } else { Stamp.zero }
            return stopDesiring(of: slot, because: reason, askedAt: askedAt, lastStop: lastStop, for: end)
        }
        let last = max(scope.states, askedAt.time, registry.since(of: slot).time)
        stopDesiring(of: slot, because: reason, askedAt: Stamp(erasingUpTo: last), for: end)
    }

    /// Whether a stop must first be saved with the child's state. A sleeping child, or one of a kind that this node
    /// does not know, may have a state, so it counts.
    ///
    /// Never during a restore, which discards a process's pending messages.
    func savesStop(of child: ChildID, _ slot: Slot?) -> Bool {
        guard let saved = settings.savedKinds, !child.isSystem, restore.phase(of: child) != .closed else {
            return false
        }
        return slot.flatMap(registry.kind(of:)).map { saved.contains($0) || settings.kinds?.contains($0) != true }
            ?? true
    }

    /// Stops a child on the hub's own initiative, without a caller's request.
    ///
    /// - Parameter reason: the tombstone's reason, if there is no state to save the stop with.
    mutating func giveUp(
        _ slot: Slot, _ cause: StopMachine.Cause, or reason: StopReason, for end: ProcessEnd.Cause? = nil
    ) {
        let child = registry.id(of: slot)
        guard savesStop(of: child, slot) else { return stopDesiring(of: slot, because: reason, for: end) }
        stops.begin(child, cause, starter: registry.starter(of: slot), for: end)
        registry.touch(slot)
    }

    /// The registry slot under which a child's stop is saved. A sleeping child gets a new one, hidden from peers and
    /// readers.
    ///
    /// - Returns: `nil` if the registry is full.
    mutating func row(toStop id: ChildID, for operation: RequestID) -> Slot? {
        let found = registry.find(id)
        if isRunning(found) || stops[id] != nil { return found.slot }
        let kind = id.entityName.flatMap { settings.entities.contains($0.kind) ? $0.kind : nil }
        var child = Child(id: id, kind: kind ?? .standIn)
        child.idle = Limits.drainerIdle
        return registry.setDesired(
            .running(child, placedOn: []), for: id, at: found, operationID: operation, as: .speculative, now,
            into: &step.actions)?.slot
    }

    /// The scope that ends this node's instance of the child and its predecessors, and erases their states.
    func scope(ending child: HostedChild) -> StopScope {
        let slot = child.slot.slot
        // If a move is committed, the stop also ends the target's instance.
        let given = child.leaving.flatMap { $0.isCommitted ? $0.epoch : nil } ?? .none
        // A first instance has no predecessor, so the scope begins with it. An earlier epoch would belong to another
        // node that took itself for the owner and decided the same start.
        let first =
            child.cause == .start ? child.firstEpoch.stamp : min(child.firstEpoch.stamp, registry.since(of: slot))
        let fenced = max(child.lastFenced, given)
        let erased = registry.erasedUntil(slot)
        let instances = first.time...max(child.firstEpoch, fenced).stamp.time
        return StopScope(instances: instances, states: max(fenced.stamp.time, erased))
    }

    /// Whether a later instance has finished the child's stop: the tombstone erases epochs above this instance's. If
    /// the instance has taken a new epoch, that counts only once it is fenced.
    func isTakenOver(_ child: HostedChild) -> Bool {
        let epoch = max(child.firstEpoch, child.lastFenced)
        return registry.scope(of: child.slot.slot).map { $0.states > epoch.stamp.time } ?? false
    }

    /// Whether a later instance may have run the stopped child, while this node was cut off or paused.
    func mayHaveReplaced(_ child: HostedChild) -> Bool {
        if isTakenOver(child) { return true }
        // A host saves a stop before it writes the tombstone, so this tombstone comes from another instance.
        let slot = child.slot.slot
        if case .requested? = registry.stopReason(of: slot), savesStop(of: registry.id(of: slot), slot) {
            return true
        }
        // True if this node may have been cut off, a save was refused for a higher epoch, or a new epoch is unfenced.
        return child.isSuspended || isHalted || view?.status == .unsure || child.epoch.stamp < incarnationBegan
            || child.epoch < child.outranker || (child.isUnfenced && child.epoch != child.firstEpoch)
    }

    /// Whether a failed start is retried like a restart, and not rolled back. That holds for an entity without a store.
    /// This node may be cut off from the side where the entity runs, and a rollback's tombstone that arrived there
    /// between two instances would drop the entity's replicas.
    func keepsStart(of slot: Slot, despite fault: StartFault) -> Bool {
        if settings.registry.isRecorded || fault == .unknownKind || fault.refusal?.code == .overloaded { return false }
        return registry.kind(of: slot).map(settings.entities.contains) == true
    }

    /// Rolls back a failed start. An on-demand child goes back to sleep if it may have a stored state.
    ///
    /// - Parameter child: the entry of the instance that could not be made.
    mutating func rollBackStart(of slot: Slot, after child: HostedChild? = nil, for end: ProcessEnd.Cause? = nil) {
        if settings.registry.isRecorded, registry.isOnDemand(slot) { return stopDesiring(of: slot, because: .sleep) }
        if let child, case let scope = scope(ending: child) {
            let isFirst = child.cause == .start || child.isStartPutOff
            return stopDesiring(of: slot, because: isFirst ? .neverRan(scope) : .ended(scope), for: end)
        }
        let scope = scopeOfRollback(slot, askedAt: registry.since(of: slot))
        stopDesiring(of: slot, because: .takenBack(scope, start: nil))
    }

    /// Extends a tombstone so that it also erases the state of this node's instance, which its writer did not know of.
    mutating func widenStop(after child: HostedChild) {
        let slot = child.slot.slot
        switch registry.stopReason(of: slot) {
        case .takenBack(var scope, let start):
            scope.add(stateOf: child)
            if scope != registry.scope(of: slot) { stopDesiring(of: slot, because: .takenBack(scope, start: start)) }
        case .ended(let scope):
            guard registry.isFromSource(scope, of: slot), scope.spares(child.lastFenced) else { return }
            stopDesiring(after: child, sleeps: false)
        case .requested, .abandoned, .sleep, .neverRan, nil: break
        }
    }
}
