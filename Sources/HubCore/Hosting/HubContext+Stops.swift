// SPDX-License-Identifier: Apache-2.0

extension HubContext {
    /// Stops a child whose instance has ended by itself. A successor that this node has not heard of goes on.
    ///
    /// - Parameter mayOwe: it has failed, and so has passed nothing to its heir.
    mutating func stopDesiring(after child: HostedChild, sleeps: Bool, mayOwe: Bool = false) {
        if mayOwe { return giveUp(child.slot.slot, because: .ended(scope(ending: child))) }
        stopDesiring(of: child.slot.slot, because: sleeps ? .sleep : .ended(scope(ending: child)))
    }

    private func scope(ending child: HostedChild) -> StopScope {
        let slot = child.slot.slot
        // A target that has been given the child ends with it.
        let given = child.leaving.flatMap { $0.isCommitted ? $0.epoch : nil } ?? .none
        // The first instance has no predecessor. An earlier one is that of another owner, which decided the same start.
        let first =
            child.cause == .start ? child.firstEpoch.stamp : min(child.firstEpoch.stamp, registry.since(of: slot))
        let (fenced, erased) = (max(child.lastFenced, given), registry.erasedUntil(slot))
        let instances = first.time...max(child.firstEpoch, fenced).stamp.time
        return StopScope(instances: instances, states: max(fenced.stamp.time, erased))
    }

    /// Whether a later instance may have run the stopped child, while this node was cut off or paused.
    func mayHaveReplaced(_ child: HostedChild) -> Bool {
        if case .ended(let scope)? = registry.stopReason(of: child.slot.slot), scope.states > child.epoch.stamp.time {
            return true
        }
        return child.isSuspended || isHalted || view?.standing == .unsure || child.epoch.stamp < runBegan
            || child.epoch < child.outranker
    }

    /// Whether a failed start is retried like a restart. This node may be cut off from where the entity lives, and a
    /// tombstone that came there between two instances would leave its replicas to be dropped.
    func keepsStart(of slot: Slot, despite fault: StartFault) -> Bool {
        if settings.registry.isRecorded || fault == .unknownKind || fault.refusal?.code == .overloaded { return false }
        return registry.kind(of: slot).map(settings.entities.contains) == true
    }

    /// Rolls back a failed start. An on-demand child goes back to sleep if it may have a stored state.
    ///
    /// - Parameter child: the record of the instance that could not be made.
    mutating func takeBackStart(of slot: Slot, after child: HostedChild? = nil) {
        if settings.registry.isRecorded, registry.isOnDemand(slot) { return stopDesiring(of: slot, because: .sleep) }
        if let child, case let scope = scope(ending: child) {
            return stopDesiring(of: slot, because: child.cause == .start ? .neverRan(scope) : .ended(scope))
        }
        let scope = scopeTakingBack(slot, askedAt: registry.since(of: slot))
        stopDesiring(of: slot, because: .takenBack(scope, start: nil))
    }

    /// Erases a state that the stop means, although its writer did not know of it.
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
