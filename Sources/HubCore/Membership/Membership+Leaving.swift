// SPDX-License-Identifier: Apache-2.0

// Graceful leave. The node notifies every connected member and waits for acknowledgements. It also gives their gossip
// time to reach the other members, which would take its exit for a crash.
// `ring` has the other members, and `candidates` the nodes that await admission.

struct Leave: Equatable {
    let number: UInt64
    let until: Instant
    /// When the nodes without a connection have heard of the leave from others.
    let gossipedAt: Instant
    var nextTry: Instant
    var waiting: [NodeName]
}

extension Membership {
    var isLeaving: Bool {
        if case .leaving = phase { true } else { false }
    }

    package mutating func leave(at now: Instant) {
        self.now = now
        switch phase {
        case .leaving, .left: return
        case .idle: finishLeaving()
        case .joining, .serving, .unsure:
            if !own.isDraining { updateStatement { $0.isDraining = true } }
            // A candidate may have admitted this node already, even without a connection.
            let others = (0..<ring.count).map { ring[$0] } + candidates.filter { table[$0]?.isCandidate == true }
            phase = .leaving(
                Leave(
                    number: nextNumber(), until: now.advanced(by: settings.leaveTime),
                    gossipedAt: now.advanced(by: settings.leaveTime / 4), nextTry: now, waiting: others))
            // Publish `leaving` before `left`, even if there is no member to wait for.
            publishMemberView()
            publishRoster()
            sweepLeaving()
            armSweep()
        }
    }

    /// Repeats the announcement to the members that have not acknowledged it, and finishes when none is left or the
    /// time is up.
    mutating func sweepLeaving() {
        guard case .leaving(var leave) = phase else { return }
        let awaitsGossip = now < leave.gossipedAt && (0..<ring.count).contains { table[ring[$0]]?.isLinked == true }
        leave.waiting.removeAll { name in
            guard let entry = table[name], !entry.isGone else { return true }
            return !entry.isLinked && !awaitsGossip
        }
        guard !leave.waiting.isEmpty, now < leave.until else { return finishLeaving() }
        if leave.nextTry <= now {
            leave.nextTry = now.advanced(by: settings.leaveTime / 4)
            for name in leave.waiting where table[name]?.isLinked == true {
                send(.leaving(number: leave.number), to: name)
            }
        }
        phase = .leaving(leave)
    }

    /// Tells a node that has connected or was admitted during the leave, and waits for it as for the others.
    mutating func announceLeaveTo(_ name: NodeName) {
        guard case .leaving(var leave) = phase, !leave.waiting.contains(name) else { return }
        leave.waiting.append(name)
        phase = .leaving(leave)
        if table[name]?.isLinked == true { send(.leaving(number: leave.number), to: name) }
    }

    mutating func noted(_ number: UInt64, by name: NodeName) {
        guard case .leaving(var leave) = phase, leave.number == number else { return }
        leave.waiting.removeAll { $0 == name }
        phase = .leaving(leave)
        if leave.waiting.isEmpty { finishLeaving() }
    }

    private mutating func finishLeaving() {
        phase = .left
        isViewDirty = true
        isRosterDirty = true
        isLeaveDone = true
    }

    /// Handles another member's announcement: ends its incarnation for good, and acknowledges.
    mutating func left(_ memberID: MemberID, _ number: UInt64) {
        bury(.left(memberID))
        send(.noted(number: number), to: memberID.name)
    }
}
