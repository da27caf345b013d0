// SPDX-License-Identifier: Apache-2.0

// Suspicion and refutation.

extension Membership {
    /// Suspects a member after direct and indirect probes failed.
    mutating func accuse(_ memberID: MemberID) {
        guard let record = records[memberID.name], record.memberID == memberID, record.isPresent else { return }
        confirm(memberID, record.statement.refutation, by: name)
    }

    /// Records an accuser's failed probe. Each independent accuser shortens the suspicion timeout.
    mutating func confirm(_ memberID: MemberID, _ refutation: UInt64, by accuser: NodeName) {
        guard var record = records[memberID.name], record.memberID == memberID, record.isPresent,
            accuser != memberID.name,
            refutation >= record.statement.refutation, accuser == name || records[accuser]?.isPresent == true
        else { return }
        record.statement.refutation = refutation
        if case .suspected(var suspicion) = record.stage, suspicion.refutation == refutation {
            let isEnough = suspicion.confirmers.count > settings.confirmations && accuser != name
            guard !isEnough, !suspicion.confirmers.contains(accuser) else { return }
            suspicion.confirmers.append(accuser)
            record.stage = .suspected(suspicion)
            records[memberID.name] = record
        } else {
            suspect(record, refutation, by: accuser)
        }
        spread(.suspected(memberID, refutation: refutation, by: accuser))
    }

    private mutating func suspect(_ record: MemberRecord, _ refutation: UInt64, by accuser: NodeName) {
        var record = record
        let name = record.memberID.name
        if !record.isSuspected { actions.append(.note(.suspected(name, record.memberID.incarnation))) }
        let pause = settings.suspicionMinimum / 4
        record.stage = .suspected(
            Suspicion(
                refutation: refutation, since: now, confirmers: [accuser],
                checkAt: now.advanced(by: pause + fraction(of: pause))))
        records[name] = record
        if !suspects.contains(name) { suspects.append(name) }
        isRosterDirty = true
        armSweep()
    }

    /// The suspicion timeout, which shrinks with each confirmation.
    func patience(_ suspicion: Suspicion) -> Duration {
        let most = min(settings.confirmations, max(0, ring.count - 1))
        // No other member can confirm, so wait somewhat longer than the minimum.
        guard most > 0 else { return settings.suspicionMinimum * 3 / 2 }
        let confirmed = min(most, suspicion.confirmers.count - 1)
        let span = settings.suspicionMaximum - settings.suspicionMinimum
        return settings.suspicionMaximum - span * confirmed / most
    }

    /// Records a higher refutation count, which clears any suspicion.
    mutating func refuted(_ name: NodeName, _ refutation: UInt64) {
        guard var record = records[name], refutation > record.statement.refutation else { return }
        record.statement.refutation = refutation
        record.witnesses = []
        if record.isSuspected {
            record.stage = .alive
            suspects.removeAll { $0 == name }
            actions.append(.note(.cleared(name, record.memberID.incarnation)))
            isRosterDirty = true
        }
        records[name] = record
        if record.isPresent { spread(.alive(record.statement)) }
    }

    /// Declares expired suspects dead, but only after this node's own probe failed: it may have missed a refutation.
    mutating func sweepSuspects() {
        for name in suspects {
            guard let record = records[name], case .suspected(let suspicion) = record.stage else { continue }
            let hasAsked = suspicion.confirmers.contains(self.name)
            let isOver = suspicion.since.advanced(by: patience(suspicion)) <= now
            if hasAsked, isOver {
                bury(.dead(record.memberID, .silence))
            } else if !hasAsked, suspicion.checkAt <= now || isOver {
                probe(name)
            }
        }
        suspects.removeAll { records[$0]?.isSuspected != true }
    }
}
