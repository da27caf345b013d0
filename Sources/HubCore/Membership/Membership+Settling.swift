// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

// Turns the member table into the view. Changes are debounced per member: a change enters the view once that member has
// been stable for the settle time. Changes to other members do not restart the timer.
//
// A member's `settled` is its entry in the view, and `target` is the entry that it should have. A *damped* member has
// rejoined too often, and is excluded from placement for a while.

extension Membership {
    /// Schedules a view update if the member's entry has changed.
    mutating func touch(_ name: NodeName, isAtOnce: Bool = false) {
        guard var entry = table[name] else { return }
        let target = target(of: entry)
        let isNow = isAtOnce || isAnnouncedByMember(entry.settled, target)
        guard target != entry.target || isNow else { return }
        entry.target = target
        entry.unsettledSince = target == entry.settled ? nil : now
        table[name] = entry
        guard target != entry.settled else { return }
        if isNow {
            settle(name)
        } else {
            settling.append(Settling(due: now.advanced(by: settings.settleTime), name: name))
        }
    }

    /// Whether the member itself announced that it stops or resumes accepting children. That is not debounced.
    private func isAnnouncedByMember(_ old: Member?, _ new: Member?) -> Bool {
        guard let old, let new, old.incarnation == new.incarnation else { return false }
        return new.isClosed != old.isClosed || new.endingHubs != old.endingHubs || new.service == .draining
            || (old.service == .draining && new.service == .inService)
    }

    /// Returns the entry that the view should have for the node; `nil` unless it is a member.
    private func target(of entry: MemberEntry) -> Member? {
        guard entry.isPresent else { return nil }
        var member = entry.statement.member
        if let damping = entry.damping, !damping.isOver, member.service == .inService { member.service = .damped }
        return member
    }

    mutating func sweepSettling() {
        while let first = settling.first, first.due <= now {
            settling.removeFirst()
            guard let since = table[first.name]?.unsettledSince, since.advanced(by: settings.settleTime) <= now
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
    /// When a partition heals, each side has declared the other dead, so all nodes take a new incarnation at once. A
    /// gap between the two incarnations would cost the majority its quorum.
    private func isRenewing(_ name: NodeName) -> Bool {
        guard let entry = table[name], let deadline = entry.renewalDeadline else { return false }
        return entry.target == nil && entry.link != nil && now < deadline
    }

    /// Applies the member's pending change to the view.
    private mutating func settle(_ name: NodeName) {
        guard let entry = table[name] else { return }
        if let old = entry.settled, old.incarnation != entry.target?.incarnation { noteDeparture(of: old) }
        let index = settled.partitioningIndex { $0.name >= name }
        if index < settled.count, settled[index].name == name { settled.remove(at: index) }
        if let target = entry.target { settled.insert(target, at: index) }
        table[name]?.settled = entry.target
        table[name]?.unsettledSince = nil
        isViewDirty = true
        if isJoining { sweepJoining() }
    }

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

    /// Marks the view as partial until the named node is in it, if this node has only just met the cluster.
    mutating func expect(_ name: NodeName) {
        guard now < expectedUntil ?? .distantFuture, !isJoining, isOnItsWay(name), !expected.contains(name) else {
            return
        }
        expectedUntil = expectedUntil ?? now.advanced(by: settings.newcomerTimeout)
        if expected.isEmpty { isViewDirty = true }
        expected.append(name)
    }

    /// Returns whether the node is likely to enter the view: it awaits admission, or is admitted and not yet settled.
    func isOnItsWay(_ name: NodeName) -> Bool {
        table[name].map { $0.isCandidate || ($0.isPresent && $0.settled == nil) } ?? false
    }

    var isEveryoneSettled: Bool {
        settling.allSatisfy { table[$0.name]?.unsettledSince == nil }
    }
}

// MARK: - Flap damping

extension Membership {
    /// Counts a rejoin. Too many in a minute exclude the member from placement, with exponential backoff. The backoff
    /// resets after `dampingMaximum` without damping.
    mutating func noteReturn(_ entry: inout MemberEntry) {
        entry.admissions += 1
        guard entry.admissions > 1 else { return }
        entry.returns.removeAll { $0.advanced(by: .seconds(60)) < now }
        entry.returns.append(now)
        guard entry.returns.count > settings.flapsPerMinute else { return }
        entry.returns = []
        let lasted = dampingTime(after: entry.damping)
        entry.damping = Damping(until: now.advanced(by: lasted), lasted: lasted)
        if !damped.contains(entry.memberID.name) { damped.append(entry.memberID.name) }
        actions.append(.note(.damped(entry.memberID.name, lasted)))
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
            guard let damping = table[name]?.damping, damping.until <= now else { continue }
            table[name]?.damping?.isOver = true
            touch(name)
        }
        damped.removeAll { table[$0]?.damping?.isOver ?? true }
    }
}
