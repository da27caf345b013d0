// SPDX-License-Identifier: Apache-2.0

// Starts instances on this node, and handles the starts that fail.
//
// ``Hosting`` runs the instances, but knows nothing of the callers who wait for them. Such an operation *watches* its
// child's slot in `hub.decided`, and `acknowledgements.say` answers it. `lack` announces that this node cannot run a
// kind, so that other nodes take its children.

extension HubMachine {
    /// Starts an instance, unless this node lacks the child's kind, or is unfit for it.
    mutating func beginIfAble(_ slot: Slot, _ cause: ActivationCause, epoch: Epoch?) {
        if let kind = hub.registry.kind(of: slot) {
            if let kinds = hub.settings.kinds, !kinds.contains(kind) {
                lack(kind)
                return failStarts(slot, .unknownKind, isElsewhere: isOwnedElsewhere(slot))
            }
            if hub.candidates.lacks(kind, hub.node) { return }  // the source learns that the kind is lacking
        }
        if hub.isUnfit(for: slot) { return }
        hosting.begin(slot, cause, epoch: epoch, &hub)
    }

    /// Handles an instance that failed to start.
    mutating func failed(_ instance: InstanceID, _ fault: StartFault) {
        hub.budget -= 1
        guard let (index, slot) = hosting.find(instance, &hub) else { return }
        if fault == .unknownKind, let kind = hub.registry.kind(of: slot) { lack(kind) }
        guard hosting.startFailed(index, &hub) else { return }
        if hub.stops[instance.child] == nil, hosting.failUpdate(index, slot, fault, &hub) { return }
        switch remedy(for: fault, of: instance.child, index, slot) {
        case .leaveToStop: hosting.rest(index, until: hub.now, &hub)
        case .lookUpSpecification: refuteSpeculation(slot)
        case .startAgain: hosting.restart(index, because: .start, &hub)
        case .leaveToOtherNode:
            hosting.drop(index, &hub)
            failStarts(slot, fault, isElsewhere: isOwnedElsewhere(slot))
        case .countAsFailure: countFailedStart(fault, index, slot)
        }
    }

    /// What follows a failed start. Only the last case blames the child.
    private enum Remedy {
        /// The instance was only started to save a stop, which decides what comes next.
        case leaveToStop
        /// The start used a caller's specification or an outdated one, and the stored one differs.
        case lookUpSpecification
        /// The reason for the failure no longer holds.
        case startAgain
        /// This node lacks the child's kind.
        case leaveToOtherNode
        case countAsFailure
    }

    private mutating func remedy(for fault: StartFault, of child: ChildID, _ index: UInt32, _ slot: Slot) -> Remedy {
        if hub.stops[child] != nil { return .leaveToStop }
        if fault == .outdatedSpecification { return .lookUpSpecification }
        if fault == .wrongSpeculation {
            // Another member may have registered the child meanwhile, so that its true specification is known.
            return hub.registry.exposure(of: slot).isSpeculative ? .lookUpSpecification : .startAgain
        }
        // An overload refuses only the calls that were waiting when the wake was ordered, and only if nothing else
        // needs the child. A later caller has not had its chance yet.
        let hasLaterCaller = hosting.starts.joined.remove(hub.registry.reference(to: slot)) != nil
        if fault.bottleneck != nil, hasLaterCaller || hosting.priority(for: index, &hub) == nil { return .startAgain }
        return fault == .unknownKind ? .leaveToOtherNode : .countAsFailure
    }

    /// Fails the operations that wait for the child. If it should still run after that, its restart policy applies.
    private mutating func countFailedStart(_ fault: StartFault, _ index: UInt32, _ slot: Slot) {
        if hub.decided.isWatched(slot) {
            failStarts(slot, fault, isElsewhere: false)
            let isRolledBack = hub.registry.desired(of: slot) != .running || hosting.children.index(of: slot) == nil
            if isRolledBack { return }
        }
        // A state-only instance could not be made. If a trap is the cause, the child has no state to carry, and so
        // needs no instance until its penalty ends. Otherwise the next try is an ordinary one.
        if hosting.children[index]?.isStateOnly == true {
            if fault.trap != nil { return hosting.waitOutPenalty(index, &hub) }
            hosting.children.change(index) { $0.isStateOnly = false }
        }
        hosting.endedByItself(index, slot, .failed(""), fault: fault, &hub)
    }

    /// Fails the starts that wait for a child whose penalty forbids any instance.
    mutating func failStarts(ifPenalized slot: Slot) {
        guard hub.decided.isWatched(slot), let index = hosting.children.index(of: slot),
            hosting.isPenalized(index, &hub), let penalty = hub.penalty(of: slot)
        else { return }
        failStarts(slot, StartFault(penalty.errorCode, penalty.reason), isElsewhere: false)
    }

    /// Refuses the queued wakes that an overload would make late. If more than calls wait for a child, it is requeued.
    mutating func shedWakes() {
        for reference in hosting.starts.shed(at: hub.now) {
            guard let slot = hub.registry.slot(of: reference), let index = hosting.children.index(of: slot),
                hosting.children[index]?.phase == .queued
            else { continue }
            let priority = hosting.priority(for: index, &hub)
            if let priority, hosting.starts.isOverloaded(for: priority, at: hub.now),
                hub.stops[hub.registry.id(of: slot)] == nil
            {
                failStarts(slot, StartFault(.wakes), isElsewhere: false)
            }
            if hosting.children.index(of: slot) != nil { hosting.starts.append(reference, for: priority) }
        }
    }

    private mutating func isOwnedElsewhere(_ slot: Slot) -> Bool { hub.owner(of: slot).map { $0 != hub.node } ?? false }

    /// Fails the starts that wait for a child, and rolls back the desired entry if one of them created it.
    ///
    /// - Parameter isElsewhere: another node owns the child now, so the starts are retried there and do not fail.
    private mutating func failStarts(_ slot: Slot, _ fault: StartFault, isElsewhere: Bool) {
        var mustRollBack = false
        for item in hub.decided.watchers(of: slot) {
            guard case .starting(let stamp, _, let isOurs, _) = hub.decided.state(of: item) else { continue }
            hub.decided.unwatch(slot, item)
            if isElsewhere {
                hub.decided.passOn(item)  // the requester retries with the next owner
            } else {
                mustRollBack = mustRollBack || isOurs
                acknowledgements.say(.decided(.failed(.startFailed(fault, on: hub.node)), stamp: stamp), item, &hub)
            }
        }
        guard mustRollBack, !hub.keepsStart(of: slot, despite: fault) else { return }
        let child = hosting.children[slot]
        if let index = hosting.children.index(of: slot) { hosting.drop(index, &hub) }
        hub.rollBackStart(of: slot, after: child)
    }
}
