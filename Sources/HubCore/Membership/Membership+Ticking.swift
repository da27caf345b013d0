// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

// Membership's timers, and what it publishes after each event: the view, which is debounced, and the *roster*, which
// shows the current state of all known nodes. A *sweep* checks timeouts. A *farewell* is a scheduled disconnect from an
// ended incarnation, and `lostDials` are the dead nodes that are being redialed.

extension Membership {
    /// When ``tick(at:)`` is due. At most one probe interval ahead, because pauses are detected from the gap between
    /// ticks.
    package var nextTick: Instant? {
        guard isRunning else { return nil }
        var next = min(nextProbe, lastTick?.advanced(by: settings.probeInterval) ?? nextProbe)
        if let nextGossip { next = min(next, nextGossip) }
        if let nextSweep { next = min(next, nextSweep) }
        if let first = settling.first { next = min(next, first.due) }
        if let first = farewells.first { next = min(next, first.due) }
        if isRosterDirty { next = min(next, nextRoster) }
        for pending in pendingProbes { next = min(next, pending.nextDeadline) }
        return next
    }

    package mutating func tick(at now: Instant) {
        self.now = now
        guard isRunning else { return }
        lastTick = now
        sweepProbes()
        if let due = nextSweep, due <= now { runSweeps() }
        if nextProbe <= now { runProbeInterval() }
        sweepSettling()
        disconnectEnded()
        if let due = nextGossip, due <= now { gossip() }
    }

    /// Checks the timeouts of all transient states, such as suspected members and nodes that await admission.
    private mutating func runSweeps() {
        nextSweep = nil
        sweepSuspects()
        sweepCandidates()
        sweepClaims()
        sweepDamped()
        if !lostDials.isEmpty { dialLost() }
        switch phase {
        case .joining: sweepJoining()
        case .unsure: sweepDoubt()
        case .leaving: sweepLeaving()
        case .idle, .serving, .left: break
        }
        if needsSweep { armSweep() }
    }

    private var needsSweep: Bool {
        if !suspects.isEmpty || !candidates.isEmpty || !claimed.isEmpty || !damped.isEmpty { return true }
        switch phase {
        case .joining, .unsure, .leaving: return true
        case .idle, .serving, .left: return !lostDials.isEmpty
        }
    }

    /// Schedules the next check of the transient states, unless one is scheduled.
    mutating func armSweep() {
        if nextSweep == nil { nextSweep = now.advanced(by: settings.gossipInterval * 2) }
    }
}

// MARK: - Publishing

extension Membership {
    package mutating func finish() -> [MembershipAction] {
        // The view is partial until the expected members have entered it, or the wait for them has timed out.
        if let expectedUntil, !expected.isEmpty {
            expected = now < expectedUntil ? expected.filter(isOnItsWay) : []
            if expected.isEmpty { isViewDirty = true }
        }
        if isViewDirty { publishMemberView() }
        if isRosterDirty, nextRoster <= now || status != shownStatus { publishRoster() }
        // This comes last because the driver may ignore any later action.
        if isLeaveDone { actions.append(.left) }
        isLeaveDone = false
        guard !actions.isEmpty else { return [] }
        defer { actions = [] }
        return actions
    }

    /// Publishes the view, unless this node is still joining.
    mutating func publishMemberView() {
        isViewDirty = false
        guard !isJoining, phase != .idle else { return }
        viewVersion += 1
        var members = settled
        let index = members.firstIndex { $0.name > name } ?? members.count
        members.insert(own.member, at: index)
        var view = MemberView(
            version: viewVersion, node: name, status: status, members: members, departures: departures)
        view.isPartial = !expected.isEmpty
        mayFound = mayFound || hasRuledOutOtherCluster
        view.mayFound = mayFound
        actions.append(.viewChanged(view))
    }

    mutating func publishRoster() {
        isRosterDirty = false
        shownStatus = status
        nextRoster = now.advanced(by: settings.gossipInterval * 2)
        var entries = [Roster.Entry(member: own.member, state: phase == .left ? .left : .alive)]
        for index in 0..<ring.count {
            guard let entry = table[ring[index]] else { continue }
            entries.append(
                Roster.Entry(member: entry.statement.member, state: entry.isSuspected ? .suspected : .alive))
        }
        for name in departed {
            guard let entry = table[name], case .gone(let state) = entry.stage else { continue }
            entries.append(Roster.Entry(member: entry.statement.member, state: state))
        }
        entries.sort { $0.member.name < $1.member.name }
        actions.append(
            .rosterChanged(Roster(node: name, incarnation: incarnation, status: status, entries: entries)))
    }
}
