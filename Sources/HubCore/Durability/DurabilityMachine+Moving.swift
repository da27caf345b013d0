// SPDX-License-Identifier: Apache-2.0

// Prepares the state of an instance that moves to another node.
//
// The instance is first *sealed*: it runs no more methods. Its state is then labelled with its lineage, by which the
// new host tells whether the state is the newest. The effect `labelled` answers each request once, with `nil` if the
// state must not move.
//
// A *stream* (`SnapshotStream`) has one local instance's snapshots and waiting replies. Its status is `serving` once
// its fence is decided. `took` makes a state its latest snapshot, which is then saved.

extension DurabilityMachine {
    /// Handles a sealed instance's request. If its fence or a save is still under way, the answer waits for that, at
    /// most for `Limits.pauseLimit`.
    mutating func sealed(_ id: SnapshotStreamID, _ ticket: Ticket, _ state: HandedState) {
        guard streams[id]?.policy.hasState == true else { return effects.append(.labelled(ticket, state)) }
        change(id) { machine, stream in
            if let earlier = stream.move.sealing { machine.effects.append(.labelled(earlier.ticket, nil)) }
            stream.move.sealing = SnapshotStream.Sealing(ticket: ticket, state: state)
            if stream.status != .fencing, stream.status != .confirming { machine.seal(&stream) }
            if stream.move.sealing == nil { return }
            machine.due.add(.sealing(id, ticket), at: machine.now.advanced(by: Limits.pauseLimit))
        }
    }

    /// Answers the request now, unless the store must get the state first.
    mutating func seal(_ stream: inout SnapshotStream) {
        guard let state = stream.move.sealing?.state else { return }
        if stream.status == .serving, stream.unsavable?.reverts != true, isFencedByStore(stream) {
            took(state, changed: state.mailbox.version, isLast: false, &stream)
        }
        if mustSaveBeforeMove(stream) { stream.move.sealing?.awaitsSave = true } else { endSealing(&stream) }
    }

    /// Answers the waiting request: gives the state its lineage, or refuses the move.
    mutating func endSealing(_ stream: inout SnapshotStream) {
        guard let sealing = stream.move.sealing.take() else { return }
        var state = sealing.state
        stream.move.handed = nil
        if stream.unsavable?.reverts == true { return effects.append(.labelled(sealing.ticket, nil)) }
        if stream.status == .serving, state.mailbox.epoch == stream.epoch {
            // Replies that wait for copies are sent before the move.
            if stream.policy.isSynchronous { took(state, changed: state.mailbox.version, isLast: false, &stream) }
            label(&state, &stream)
            if !stream.policy.isSynchronous, settings.store != .none { stream.move.handed = state }
            return effects.append(.labelled(sealing.ticket, state))
        }
        // The instance is not known to be the current one. Its unacknowledged changes must not move, because they could
        // outweigh another state's acknowledged ones.
        let hasUnacknowledgedTurns = stream.policy.isSynchronous && stream.differs(state)
        let mayMove = !stream.status.isOutdated && state.mailbox.epoch == stream.epoch && !hasUnacknowledgedTurns
        effects.append(.labelled(sealing.ticket, mayMove ? withBranchedLineage(state, &stream) : nil))
    }

    /// Gives a state a lineage of its own, because no fence has shown that it is the newest. It can then replace only
    /// the states that it was made from.
    func withBranchedLineage(_ state: HandedState, _ stream: inout SnapshotStream) -> HandedState {
        var state = state
        state.lineage = stream.branched(copies: 1, era: .zero)
        if stream.differs(state) { state.lineage?.unchangedSince = nil }
        if settings.store == .shared, stream.policy.isSynchronous, state.lineage?.confirmed == nil {
            state.lineage?.confirmed = .nothing
        }
        return state
    }
}
