// SPDX-License-Identifier: Apache-2.0

// Handles those events of this node's children that involve more than ``Hosting``: failed starts, which may fail the
// operations that wait for them; the messages of moves between nodes; and the answers of the authority.
//
// An operation that waits for a child *watches* its slot in `hub.decided`, and `acknowledgements.say` answers it.
// `lack` announces that this node cannot run a kind. `refuteSpeculation` makes the callers look up the stored
// specification. A *sweep* rechecks all children.

extension HubMachine {
    /// Starts an instance, unless this node lacks the child's kind.
    mutating func beginIfAble(_ slot: Slot, _ cause: ActivationCause, epoch: Epoch?) {
        if let kind = hub.registry.kind(of: slot) {
            if let kinds = hub.settings.kinds, !kinds.contains(kind) {
                lack(kind)
                return failStarts(slot, .unknownKind, isElsewhere: isOwnedElsewhere(slot))
            }
            if hub.candidates.lacks(kind, hub.node) { return }  // the source learns that the kind is lacking
        }
        hosting.begin(slot, cause, epoch: epoch, &hub)
    }

    /// Handles an instance that failed to start: retries it, fails the waiting operations, or applies the restart
    /// policy.
    mutating func failed(_ instance: InstanceID, _ fault: StartFault) {
        hub.budget -= 1
        guard let (index, slot) = hosting.find(instance, &hub) else { return }
        if fault == .unknownKind, let kind = hub.registry.kind(of: slot) { lack(kind) }
        guard hosting.startFailed(index, &hub) else { return }
        // The instance was only started to save a stop. The stop decides what comes next.
        if hub.stops[instance.child] != nil { return hosting.rest(index, until: hub.now, &hub) }
        if fault == .wrongSpeculation {
            // A member's entry may have taken the place of the speculative start.
            return hub.registry.exposure(of: slot).isSpeculative
                ? refuteSpeculation(slot) : hosting.restart(index, because: .start, &hub)
        }
        // An overload refuses only the calls that were waiting when the wake was ordered. If another operation has
        // begun to wait since, the child is started again.
        let isJoined = hosting.starts.joined.remove(hub.registry.reference(to: slot)) != nil
        if fault.bottleneck != nil, isJoined || hosting.priority(for: index, &hub) == nil {
            return hosting.restart(index, because: .start, &hub)
        }
        if fault == .unknownKind {
            hosting.drop(index, &hub)
            return failStarts(slot, fault, isElsewhere: isOwnedElsewhere(slot))
        }
        if hub.decided.isWatched(slot) {
            failStarts(slot, fault, isElsewhere: false)
            if hub.registry.desired(of: slot) != .running || hosting.children.index(of: slot) == nil { return }
        }
        // A state-only instance, which carries a state and runs none of the child's code, could not be made.
        if hosting.children[index]?.isStateOnly == true {
            if fault.trap != nil { return hosting.waitOutPenalty(index, &hub) }  // It has no state.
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

    mutating func stateTaken(by instance: InstanceID) {
        hub.budget -= 1
        if let slot = hosting.endMerging(instance.child, &hub) { reconcile(slot) } else { hosting.took(instance, &hub) }
    }

    /// Handles a peer's message about a move, or the state of a duplicate instance.
    mutating func heard(_ message: MoveMessage, from peer: NodeName, _ incarnation: Incarnation) {
        switch message {
        case .offered(let child, let epoch, let makesFirst, let ownsState, let stop):
            guard hub.registry.observe(epoch.stamp, from: peer, at: hub.now, into: &hub.step.actions) else { return }
            consider(
                WaitingOffer(
                    child: child, epoch: epoch, makesFirst: makesFirst, ownsState: ownsState, stop: stop, source: peer,
                    incarnation: incarnation))
        case .accepted(let child, let epoch, let isMade):
            hosting.accepted(child, epoch, by: peer, isMade: isMade, &hub)
        case .declined(let child, let epoch): hosting.declined(child, epoch, by: peer, incarnation, &hub)
        case .state(let child, let epoch, let state) where state.isDuplicate:
            hosting.received(duplicate: state, of: child, epoch, from: peer, &hub)
        case .state(let child, let epoch, let state): hosting.received(state, for: child, epoch, &hub)
        }
    }

    /// Answers another node's offer to move a child here.
    private mutating func consider(_ offer: WaitingOffer) {
        let answer = hosting.answer(to: offer, &hub)
        if case .declined = answer, let kind = hub.registry.slot(of: offer.child).flatMap({ hub.registry.kind(of: $0) })
        {
            sayIfLacking(kind, to: offer.source)
        }
        if let answer { hub.step.send(.move(answer), to: offer.source) }
    }

    /// Tells the source if this node lacks the kind, so that it stops offering.
    private mutating func sayIfLacking(_ kind: ProcessKind, to source: NodeName) {
        if hub.settings.kinds.map({ !$0.contains(kind) }) ?? false { lack(kind) }
        if hub.candidates.lacks(kind, hub.node) { hub.tellLacking(to: source) }
    }

    /// Retries queued moves. A child that was stopped or postponed leaves its capacity to the next one.
    mutating func startQueuedMoves() -> Bool {
        guard hosting.canMoveMore else { return false }
        while let slot = hosting.nextToLeave(&hub) { reconcile(slot) }
        return true
    }

    mutating func answerQueuedOffers() -> Bool {
        guard hosting.canAnswerQueuedOffer else { return false }
        while let offer = hosting.nextOffer(&hub) { consider(offer) }
        return true
    }

    /// Handles an answer of the authority, or a change in this node's connection to it.
    mutating func authority(_ answer: AuthorityAnswer) {
        switch answer {
        // The node lost its quorum or its authority while the claims were pending, so it claims again later.
        case .granted(let instances) where hub.isHalted:
            for instance in instances { _ = hosting.putOff(instance, .zero, &hub) }
        case .granted(let instances): for instance in instances { hosting.granted(instance, &hub) }
        case .refused(let instances, let wait): for instance in instances { hosting.refused(instance, wait, &hub) }
        case .outdated(let instances, let epoch): hosting.outdated(instances, by: epoch, &hub)
        case .freed(let instances): for instance in instances { hosting.freed(instance, &hub) }
        case .lost: become(isAuthorityLost: true)
        case .selfFenced:
            changeSelfFencing { [isLost = hub.isAuthorityLost] in $0.lacksAuthority = isLost }
            take(SavingEvent.doubted)
        case .regained:
            become(isAuthorityLost: false)
            changeSelfFencing { $0.lacksAuthority = false }
        }
    }

    /// Starts a sweep that suspends or resumes the instances.
    private mutating func become(isAuthorityLost isLost: Bool) {
        hub.isAuthorityLost = isLost
        resumesOnceConfirmed = !isLost
        requests.wakeOperations(&hub)
        beginSweep()
    }
}
