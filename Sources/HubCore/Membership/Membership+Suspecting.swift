// SPDX-License-Identifier: Apache-2.0

// SWIM's suspicion. A member that fails a probe is *suspected*, and is declared dead after a timeout unless it
// *refutes* that by raising its refutation count. As in Lifeguard, each further accuser shortens the timeout.

extension Membership {
    /// Suspects a member after direct and indirect probes failed.
    mutating func accuse(_ memberID: MemberID) {
        guard let entry = table[memberID.name], entry.memberID == memberID, entry.isPresent else { return }
        confirm(memberID, entry.statement.refutation, by: name)
    }

    /// Records an accuser's failed probe. Each independent accuser shortens the suspicion timeout.
    mutating func confirm(_ memberID: MemberID, _ refutation: UInt64, by accuser: NodeName) {
        // The accusation must concern the current incarnation, not be refuted already, and come from another member.
        guard var entry = table[memberID.name], entry.memberID == memberID, entry.isPresent,
            accuser != memberID.name,
            refutation >= entry.statement.refutation, accuser == name || table[accuser]?.isPresent == true
        else { return }
        entry.statement.refutation = refutation
        if case .suspected(var suspicion) = entry.stage, suspicion.refutation == refutation {
            let hasEnoughAccusers = suspicion.confirmers.count > settings.confirmations && accuser != name
            guard !hasEnoughAccusers, !suspicion.confirmers.contains(accuser) else { return }
            suspicion.confirmers.append(accuser)
            entry.stage = .suspected(suspicion)
            table[memberID.name] = entry
        } else {
            suspect(entry, refutation, by: accuser)
        }
        spread(.suspected(memberID, refutation: refutation, by: accuser))
    }

    /// Starts a suspicion, and picks a random time at which this node probes the suspect itself.
    private mutating func suspect(_ entry: MemberEntry, _ refutation: UInt64, by accuser: NodeName) {
        var entry = entry
        let name = entry.memberID.name
        if !entry.isSuspected { actions.append(.note(.suspected(name, entry.memberID.incarnation))) }
        let pause = settings.suspicionMinimum / 4
        entry.stage = .suspected(
            Suspicion(
                refutation: refutation, since: now, confirmers: [accuser],
                checkAt: now.advanced(by: pause + fraction(of: pause))))
        table[name] = entry
        if !suspects.contains(name) { suspects.append(name) }
        isRosterDirty = true
        armSweep()
    }

    /// The suspicion timeout, which shrinks with each confirmation.
    func timeout(_ suspicion: Suspicion) -> Duration {
        let most = min(settings.confirmations, max(0, ring.count - 1))
        // No other member can confirm, so wait somewhat longer than the minimum.
        guard most > 0 else { return settings.suspicionMinimum * 3 / 2 }
        let confirmed = min(most, suspicion.confirmers.count - 1)
        let span = settings.suspicionMaximum - settings.suspicionMinimum
        return settings.suspicionMaximum - span * confirmed / most
    }

    /// Records a higher refutation count, which clears any suspicion.
    mutating func refuted(_ name: NodeName, _ refutation: UInt64) {
        guard var entry = table[name], refutation > entry.statement.refutation else { return }
        entry.statement.refutation = refutation
        entry.witnesses = []
        if entry.isSuspected {
            entry.stage = .alive
            suspects.removeAll { $0 == name }
            actions.append(.note(.cleared(name, entry.memberID.incarnation)))
            isRosterDirty = true
        }
        table[name] = entry
        if entry.isPresent { spread(.alive(entry.statement)) }
    }

    /// Declares expired suspects dead, but only after this node's own probe failed: it may have missed a refutation.
    mutating func sweepSuspects() {
        for name in suspects {
            guard let entry = table[name], case .suspected(let suspicion) = entry.stage else { continue }
            let hasProbedItself = suspicion.confirmers.contains(self.name)
            let isOver = max(suspicion.since.advanced(by: timeout(suspicion)), suspicion.graceUntil) <= now
            if hasProbedItself, isOver {
                bury(.dead(entry.memberID, .silence))
            } else if !hasProbedItself, suspicion.checkAt <= now || isOver {
                probe(name)
            }
        }
        suspects.removeAll { table[$0]?.isSuspected != true }
    }
}
