// SPDX-License-Identifier: Apache-2.0

extension HubContext {
    /// Stops a child whose instance has ended by itself. A successor that this node has not heard of goes on.
    mutating func stopDesiring(after child: HostedChild, sleeps: Bool) {
        let slot = child.slot.slot
        if sleeps { return stopDesiring(of: slot, because: .sleep) }
        // A target that has been given the child ends with it.
        let given = child.leaving.flatMap { $0.isCommitted ? $0.epoch : nil } ?? .none
        // The first instance has no predecessor. An earlier one is that of another owner, which decided the same start.
        let first =
            child.cause == .start ? child.firstEpoch.stamp : min(child.firstEpoch.stamp, registry.since(of: slot))
        let (fenced, erased) = (max(child.lastFenced, given), registry.erasedUntil(slot))
        let instances = first.time...max(child.firstEpoch, fenced).stamp.time
        stopDesiring(of: slot, because: .ended(StopScope(instances: instances, states: max(fenced.stamp.time, erased))))
    }

    /// Rolls back a failed start. An on-demand child goes back to sleep if it may have a stored state.
    ///
    /// - Parameter child: the record of the instance that could not be made.
    mutating func takeBackStart(of slot: Slot, after child: HostedChild? = nil) {
        let sleeps = settings.registry.isRecorded && registry.isOnDemand(slot)
        if let child { return stopDesiring(after: child, sleeps: sleeps) }
        if sleeps { return stopDesiring(of: slot, because: .sleep) }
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
        case .requested, .abandoned, .sleep, nil: break
        }
    }
}
