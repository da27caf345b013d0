// SPDX-License-Identifier: Apache-2.0

// Restarts the children on this node: after a failure, on request, or when an instance is outdated. A back-off protects
// the node from a loop of failures. When a failing initializer succeeds at last, other children of its kind are retried
// early.
//
// A child that has failed too often *gives up*. It waits here, with any state that it has kept, until it is *revived* by
// a restart or a new revision. Failures are counted on each node, so it also starts again if another node takes it over.
//
// `rest` makes a child wait for its restart, `wake` sets a timer to recheck it, and `order` ends its instance.

extension Hosting {
    /// Counts a failure, and restarts the child after its backoff, unless it gives up.
    ///
    /// - Parameter fault: why the instance could not start; `nil` if it had started.
    mutating func supervise(_ index: UInt32, _ slot: Slot, after fault: StartFault?, _ hub: inout HubContext) {
        guard var history = children[index]?.history, let kind = hub.registry.kind(of: slot) else { return }
        let child = hub.registry.id(of: slot)
        let limits = hub.settings.restarts(of: kind)
        let before = history.failures
        // An entity has no `run()`. The hub ends it to undo a state that cannot be saved, which any caller may cause.
        let isOwn = fault?.isOwn ?? !hub.settings.entities.contains(kind)
        var wait = history.failed(at: hub.now, isMade: fault == nil, isOwn: isOwn, limits)
        children.change(index) { $0.history = history }
        if isOwn { hub.failingKinds.failed(kind, at: hub.now) }
        if before < limits.failingAfter, history.failures == limits.failingAfter {
            hub.step.tell(.keepsFailing(child, failures: history.failures))
        }
        if history.hasGivenUp {
            hub.step.tell(.gaveUp(child, failures: history.failures))
            return rest(index, until: .distantFuture, &hub)
        }
        // Jitter of up to half the wait spreads out children that failed together.
        wait = wait - wait / 512 * Int(hub.random.next() % 256)
        if wait > .zero { rest(index, until: hub.now.advanced(by: wait), &hub) } else { restart(index, &hub) }
    }

    /// Queues a new instance of the child under a new epoch.
    mutating func restart(_ index: UInt32, because cause: ActivationCause = .restart, _ hub: inout HubContext) {
        if children[index]?.history.hasGivenUp == true { return rest(index, until: .distantFuture, &hub) }
        if isPenalized(index, &hub) { return }
        // Without a quorum, do not restart yet. With a new epoch the child would look like a later process, and survive
        // a stop made on the side that has the quorum. A child that was suspended also waits for the members' reports.
        let wasSuspended = children[index]?.isSuspended == true
        if cause == .restart, hub.isPartitioned || (wasSuspended && hub.doubt(about: .resuming) != nil) {
            return rest(index, until: hub.now.advanced(by: Limits.restartWithoutQuorum), &hub)
        }
        let epoch = hub.registry.mintEpoch(at: hub.now)
        let last = hub.registry.families.isEmpty ? nil : children[index]
        children.change(index) { child in
            child.take(unfenced: epoch)
            // A failover that only waited for the authority's grant is still reported as a failover.
            let isTakeover = child.cause == .failover && child.waitsForOwnership
            if !isTakeover { child.cause = cause }
            child.met = .none
            child.begun = .none
            child.turns = 0
            child.countedUntil = nil
            child.waitsForHub = false
            child.isToRestart = false
            child.isMerging = false
            child.isLetGo = false
        }
        queue(index, &hub)
        if let last, cause == .restart, !last.waitsForOwnership {
            restartChildren(of: last.slot.slot, hasRun: !last.history.isFailingToStart, &hub)
        }
    }

    /// Skips the restart backoff, or revives the child, because an operation requested it.
    ///
    /// - Returns: whether the child was waiting.
    mutating func endWait(of slot: Slot, _ hub: inout HubContext) -> Bool {
        guard let index = children.index(of: slot), phase(index) == .waiting, children[index]?.move == nil else {
            return false
        }
        let history = children[index]?.history ?? RestartHistory()
        if history.hasGivenUp { children.change(index) { $0.history = RestartHistory() } }
        restart(index, &hub)
        // Without its failures, the restart has taken it for a child that has only waited for its ownership.
        if history.hasGivenUp { restartChildren(of: slot, hasRun: !history.isFailingToStart, &hub) }
        return true
    }

    /// Whether a child stays here although it belongs elsewhere, because a move would revive it. It leaves if this node
    /// cannot keep it, if it was placed on another node, or with its tree.
    func staysAfterGivingUp(_ child: HostedChild, _ hub: inout HubContext) -> Bool {
        let slot = child.slot.slot
        guard child.history.hasGivenUp, hub.drain == nil, !hub.isEvacuating, !hub.followsHost(slot),
            let kind = hub.registry.kind(of: slot)
        else { return false }
        let row = hub.placingRow(of: slot)
        return !hub.candidates.avoids(kind, hub.node) && hub.registry.placedOn(row).first ?? hub.node == hub.node
    }

    /// Lets time pass for the failures and backoffs of all children, as a test's clock advances.
    mutating func age(by time: Duration) {
        for index in 0..<UInt32(children.capacity) where children[index]?.history.failures ?? 0 > 0 {
            children.change(index) { child in
                child.history.age(by: time)
                if child.isDown, !child.history.hasGivenUp {
                    child.restartAt = child.restartAt.advanced(by: .zero - time)
                }
            }
        }
    }

    /// Begins the restarts that `age` has made due, and sets timers for the others.
    mutating func wakeAfterAging(_ hub: inout HubContext) {
        for index in 0..<UInt32(children.capacity) {
            guard let child = children[index], child.isDown, !child.history.hasGivenUp else { continue }
            if child.restartAt > hub.now {
                wake(index, at: child.restartAt, &hub)
            } else {
                hub.registry.touch(child.slot.slot)
            }
        }
    }

    mutating func endToRestart(_ slot: Slot, _ hub: inout HubContext) {
        guard let index = children.index(of: slot), phase(index) == .active, children[index]?.move == nil else {
            return
        }
        children.change(index) { $0.isToRestart = true }
        order(index, .superseded(nil), &hub)
    }

    /// Restarts an outdated instance from the saved state. If that state is erased, the entity was stopped without this
    /// node hearing of it. It is then put to sleep, so that only a call starts it again.
    mutating func endOutdated(_ instance: InstanceID, isErased: Bool, _ hub: inout HubContext) {
        guard let (_, slot) = find(instance, &hub) else { return }
        guard isErased, hub.registry.desired(of: slot) == .running,
            hub.registry.kind(of: slot).map(hub.settings.unregisteredKinds.contains) == true,
            hub.duplicate(of: slot, against: instance.epoch) == nil, hub.stops[instance.child] == nil
        else { return endToRestart(slot, &hub) }
        hub.stopDesiring(of: slot, because: .sleep)
    }

    /// Whether the desired entry has a higher revision or other arguments than the instance was made from.
    mutating func isOutdated(_ slot: Slot, _ hub: inout HubContext) -> Bool {
        let revision = hub.registry.revision(of: slot)
        let hasNewArguments = hub.registry.hasNewArguments(slot)
        guard revision > 0 || hasNewArguments, hub.drain == nil, let child = children[slot] else { return false }
        return (child.phase == .active || child.history.hasGivenUp) && child.move == nil
            && (hasNewArguments || child.revision < revision)
    }

    /// Starts a scan to retry children of this kind early, because a failing initializer has succeeded.
    mutating func recover(_ kind: ProcessKind?, _ hub: inout HubContext) {
        guard let kind else { return }
        if let last = recovery.begun[kind], last.duration(to: hub.now) < Limits.recovery { return }
        recovery.begun[kind] = hub.now
        recovery.kinds.insert(kind)
        recovery.left = children.capacity
    }

    /// Continues the scan that `recover` began, as far as the batch's budget allows.
    mutating func recoverMore(_ hub: inout HubContext) {
        let steps = min(recovery.left, hub.budget, Limits.operationChunk)
        for _ in 0..<steps {
            if recovery.place >= children.capacity { recovery.place = 0 }
            tryEarlier(recovery.place, &hub)
            recovery.place += 1
        }
        hub.budget -= steps
        recovery.left -= steps
        if recovery.left == 0 { recovery.kinds = [] }
    }

    /// Brings a child's restart forward to a random moment soon, if its initializer failed and its kind has recovered.
    private mutating func tryEarlier(_ index: UInt32, _ hub: inout HubContext) {
        guard phase(index) == .waiting, let child = children[index], child.history.wasStartFailure,
            !child.history.hasGivenUp, let kind = hub.registry.kind(of: child.slot.slot), recovery.kinds.contains(kind)
        else { return }
        let spread = UInt64(Limits.recovery.wholeNanoseconds)
        let soon = hub.now.advanced(by: .nanoseconds(Int64(hub.random.next() % spread)))
        guard soon < child.restartAt else { return }
        children.change(index) { $0.restartAt = soon }
        wake(index, at: soon, &hub)
    }
}
