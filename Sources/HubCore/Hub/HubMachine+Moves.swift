// SPDX-License-Identifier: Apache-2.0

// Passes the other nodes' messages about moves to ``Hosting``, and goes on with the moves that have waited for room.

extension HubMachine {
    /// An instance has taken the state that it was given, by a move or from a duplicate.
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
}
