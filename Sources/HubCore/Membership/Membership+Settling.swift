// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

// Changes are debounced per member: a change enters the view once that member has been stable for the settle time.
// Changes to other members do not restart the timer.

extension Membership {
    /// Schedules a view update if the member's record has changed.
    mutating func touch(_ name: NodeName, isAtOnce: Bool = false) {
        guard var record = records[name] else { return }
        let target = target(of: record)
        let isNow = isAtOnce || isOfItsOwnAccord(record.settled, target)
        guard target != record.target || isNow else { return }
        record.target = target
        record.unsettledSince = target == record.settled ? nil : now
        records[name] = record
        guard target != record.settled else { return }
        if isNow {
            settle(name)
        } else {
            settling.append(Settling(due: now.advanced(by: settings.settleTime), name: name))
        }
    }

    /// Whether the member itself announced that it stops or resumes accepting children.
    private func isOfItsOwnAccord(_ old: Member?, _ new: Member?) -> Bool {
        guard let old, let new, old.incarnation == new.incarnation else { return false }
        return new.isClosed != old.isClosed || new.endingHubs != old.endingHubs || new.service == .draining
            || (old.service == .draining && new.service == .inService)
    }

    private func target(of record: MemberRecord) -> Member? {
        guard record.isPresent else { return nil }
        var member = record.statement.member
        if let damping = record.damping, !damping.isOver, member.service == .inService { member.service = .damped }
        return member
    }

    mutating func sweepSettling() {
        while let first = settling.first, first.due <= now {
            settling.removeFirst()
            guard let since = records[first.name]?.unsettledSince, since.advanced(by: settings.settleTime) <= now
            else { continue }
            if isRenewing(first.name) {
                settling.append(Settling(due: now.advanced(by: settings.settleTime), name: first.name))
            } else {
                settle(first.name)
            }
        }
    }

    /// Whether to wait for a member's next incarnation, so that the view replaces the old one in a single step.
    ///
    /// When a partition heals, each side has declared the other dead, so all nodes renew at once (S15). A gap between
    /// the two incarnations would cost the majority its quorum.
    private func isRenewing(_ name: NodeName) -> Bool {
        guard let record = records[name], let deadline = record.renewalDeadline else { return false }
        return record.target == nil && record.link != nil && now < deadline
    }

    private mutating func settle(_ name: NodeName) {
        guard let record = records[name] else { return }
        if let old = record.settled, old.incarnation != record.target?.incarnation { noteDeparture(of: old) }
        let index = settledIndex(of: name)
        if index < settled.count, settled[index].name == name { settled.remove(at: index) }
        if let target = record.target { settled.insert(target, at: index) }
        records[name]?.settled = record.target
        records[name]?.unsettledSince = nil
        isViewDirty = true
        if isJoining { sweepJoining() }
    }

    /// Records why an incarnation left the view.
    private mutating func noteDeparture(of member: Member) {
        let way: Departure.Way =
            switch endedIncarnations[MemberID(member.name, member.incarnation)] {
            case .left: .left
            case .dead(_, .silence), nil: .silent
            default: .ended
            }
        departures.append(Departure(member.name, member.incarnation, way))
        if departures.count > Limits.departedShown { departures.removeFirst() }
    }

    private func settledIndex(of name: NodeName) -> Int {
        var low = 0
        var high = settled.count
        while low < high {
            let middle = (low + high) / 2
            if settled[middle].name < name { low = middle + 1 } else { high = middle }
        }
        return low
    }

    /// Makes the view partial until the node is in it, if this one has only just met the cluster.
    mutating func expect(_ name: NodeName) {
        guard now < expectedUntil ?? .distantFuture, !isJoining, isOnItsWay(name), !expected.contains(name) else {
            return
        }
        expectedUntil = expectedUntil ?? now.advanced(by: settings.newcomerPatience)
        if expected.isEmpty { isViewDirty = true }
        expected.append(name)
    }

    func isOnItsWay(_ name: NodeName) -> Bool {
        records[name].map { $0.isCandidate || ($0.isPresent && $0.settled == nil) } ?? false
    }

    var isEveryoneSettled: Bool {
        settling.allSatisfy { records[$0.name]?.unsettledSince == nil }
    }
}

// MARK: - Flap damping

extension Membership {
    /// Counts a rejoin. Too many in a minute exclude the member from placement, with exponential backoff. The backoff
    /// resets after `dampingMaximum` without damping.
    mutating func noteReturn(_ record: inout MemberRecord) {
        record.admissions += 1
        guard record.admissions > 1 else { return }
        record.returns.removeAll { $0.advanced(by: .seconds(60)) < now }
        record.returns.append(now)
        guard record.returns.count > settings.flapsPerMinute else { return }
        record.returns = []
        let lasted = dampingTime(after: record.damping)
        record.damping = Damping(until: now.advanced(by: lasted), lasted: lasted)
        if !damped.contains(record.memberID.name) { damped.append(record.memberID.name) }
        actions.append(.note(.damped(record.memberID.name, lasted)))
        armSweep()
    }

    private func dampingTime(after former: Damping?) -> Duration {
        guard let former, now < former.until.advanced(by: settings.dampingMaximum) else {
            return settings.dampingMinimum
        }
        return min(former.lasted * 2, settings.dampingMaximum)
    }

    mutating func sweepDamped() {
        for name in damped {
            guard let damping = records[name]?.damping, damping.until <= now else { continue }
            records[name]?.damping?.isOver = true
            touch(name)
        }
        damped.removeAll { records[$0]?.damping?.isOver ?? true }
    }
}
