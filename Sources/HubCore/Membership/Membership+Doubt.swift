// SPDX-License-Identifier: Apache-2.0

// Handles a long pause of this node, such as a suspended VM. Other nodes may have declared it dead and taken over its
// children meanwhile. So it is *in doubt*, and serves nothing until a member confirms that it is still a member. If all
// remaining members were paused, they confirm each other.
//
// The phase is `.unsure` meanwhile, and a *sweep* is a periodic check of its timeouts. `ring` has the other members.

/// The state of a node that has resumed from a long pause, and waits for a member's confirmation.
struct Doubt: Equatable {
    var nextAsk: Instant
    /// Members that were also paused and have this node in their view.
    var companions: [NodeName] = []
    /// Replies with a lower sequence number predate the pause.
    var firstNumber: UInt64
}

extension Membership {
    /// Detects a pause from the gap since the last tick. Call it before handling queued events, which may be stale.
    package mutating func notePause(at now: Instant) {
        guard let lastTick, isRunning else { return }
        let gap = lastTick.duration(to: now)
        guard gap > settings.pauseTime else { return }
        self.now = now
        self.lastTick = now
        resetTimersAfterPause(gap)
        actions.append(.note(.paused(gap)))
        switch phase {
        case .serving, .unsure:
            phase = .unsure(Doubt(nextAsk: now, firstNumber: lastNumber + 1))
            isViewDirty = true
            isRosterDirty = true
            sweepDoubt()
            armSweep()
        case .idle, .joining, .leaving, .left: break
        }
    }

    /// Restarts confirmation after this node took a new incarnation, which no other node has admitted yet.
    mutating func restartConfirmation() {
        phase = .unsure(Doubt(nextAsk: now, firstNumber: lastNumber + 1))
        armSweep()
    }

    /// Resets timers so that this node's pause does not count against its peers.
    private mutating func resetTimersAfterPause(_ gap: Duration) {
        pendingProbes.removeAll()
        nextProbe = now.advanced(by: fraction(of: settings.probeInterval))
        if nextGossip != nil { nextGossip = now }
        for name in suspects {
            guard var entry = table[name], case .suspected(var suspicion) = entry.stage else { continue }
            suspicion.since = min(now, suspicion.since.advanced(by: gap))
            suspicion.graceUntil = now.advanced(by: settings.suspicionMinimum)
            suspicion.checkAt = now.advanced(by: settings.suspicionMinimum / 4)
            suspicion.confirmers = Array(suspicion.confirmers.filter { $0 != self.name }.prefix(1))
            if suspicion.confirmers.isEmpty { suspicion.confirmers = [self.name] }
            entry.stage = .suspected(suspicion)
            table[name] = entry
        }
        for name in candidates {
            guard var entry = table[name], case .candidate(var candidacy) = entry.stage else { continue }
            candidacy.since = now
            entry.stage = .candidate(candidacy)
            table[name] = entry
        }
        for name in claimed { table[name]?.claim?.since = now }
    }

    func verdict(on memberID: MemberID) -> MembershipMessage.Verdict {
        guard let entry = table[memberID.name], entry.memberID == memberID, entry.isPresent, !isJoining else {
            return .unknown
        }
        if case .unsure = phase { return .memberInDoubt }
        return .member
    }

    /// Handles a member's answer to this node's request for confirmation.
    mutating func judged(_ number: UInt64, _ verdict: MembershipMessage.Verdict, by memberID: MemberID) {
        guard case .unsure(var doubt) = phase, number >= doubt.firstNumber, number <= lastNumber,
            table[memberID.name]?.memberID == memberID
        else { return }
        switch verdict {
        case .member: endDoubt()
        case .memberInDoubt:
            if !doubt.companions.contains(memberID.name) { doubt.companions.append(memberID.name) }
            phase = .unsure(doubt)
            sweepDoubt()
        case .unknown: break
        }
    }

    /// Asks a few more members for confirmation, or ends the doubt if all the others were paused too.
    mutating func sweepDoubt() {
        guard case .unsure(var doubt) = phase else { return }
        let others = (0..<ring.count).map { ring[$0] } + connectedCandidates
        guard !others.allSatisfy(doubt.companions.contains) else { return endDoubt() }
        guard doubt.nextAsk <= now else { return }
        doubt.nextAsk = now.advanced(by: settings.probeTimeout)
        let number = nextNumber()
        phase = .unsure(doubt)
        for other in others.filter({ !doubt.companions.contains($0) }).shuffled(using: &generator)
            .prefix(settings.indirectProbes + 2)
        {
            if table[other]?.isLinked == true { send(.doubt(number: number), to: other) }
        }
    }

    /// The connected nodes that await admission. They may know that this node was declared dead, so confirmation waits
    /// a limited time for them.
    private var connectedCandidates: [NodeName] {
        candidates.filter { name in
            guard let entry = table[name], case .candidate(let candidacy) = entry.stage else { return false }
            return entry.isLinked && now < candidacy.since.advanced(by: Self.candidacyTime)
        }
    }

    private mutating func endDoubt() {
        phase = .serving
        isViewDirty = true
        isRosterDirty = true
    }
}
