// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// The membership checks that run after each event of a node's machine, on the state that its effects touched.
//
// `observations[seat]` is what the judge has observed of the node at that index. The S numbers name rules in
// `PROMISES.md`. A *roster* is a node's list of the nodes it knows, including dead and departed ones. `heard` has the
// incarnations whose messages were received, and `hearing` those that received any. Here a *process* is a node's OS
// process.

extension Judge {
    func will(_ event: NodeEvent, _ node: SimulatedNode, at now: Time) {
        let seat = node.seat
        switch event {
        case .received(let message, _, let incarnation):
            heard.insert(incarnation)
            hearing.insert(node.incarnation)
            if case .membership(let membership) = message, case .verdict = membership.body {
                observations[seat].heardVerdict = true
            }
        case .leaveAsked: observations[seat].wasAskedToLeave = true
        case .drainAsked: observations[seat].isDraining = true
        case .hubStarted(let hub):
            guard !observations[seat].hubs.contains(hub) else { return }
            observations[seat].hubs.append(hub)
            observations[seat].hubs.sort()
        case .hubStopped(let hub, isOver: true): observations[seat].hubs.removeAll { $0 == hub }
        case .timePassed: checkLeavings(node, at: now)
        default: break
        }
    }

    func did(_ effect: NodeEffect, _ node: SimulatedNode, at now: Time) {
        if node.isLeaving { checkFarewell(effect, node, at: now) }
        switch effect {
        case .send(_, let peer), .connect(let peer, _):
            if peer == node.name { fail(.contract, node.seat, "\(effect.kind) to itself", at: now) }
        case .viewChanged(let view): check(view, node, at: now)
        case .rosterChanged(let roster): check(roster, node, at: now)
        case .left:
            guard observations[node.seat].wasAskedToLeave else {
                return fail(.contract, node.seat, "left without being asked to", at: now)
            }
        case .note(.died(_, let incarnation, let cause)):
            buried.insert(incarnation)
            checkDeath(of: incarnation, cause, node, at: now)
        case .note(.joined(let name, let incarnation)):
            guard !heard.contains(incarnation) || !hearing.contains(incarnation) else { return }
            fail(.contact, node.seat, "\(name) joined without two-way contact", at: now)
        case .nameTaken(let other): checkNameTaken(by: other, node, at: now)
        case .dialSeed, .forgetSeed, .disconnect, .relay, .renew, .note: break
        }
    }

    /// After leaving, a machine may only report its state and disconnect.
    private func checkFarewell(_ effect: NodeEffect, _ node: SimulatedNode, at now: Time) {
        switch effect {
        case .viewChanged, .rosterChanged, .note, .disconnect: break
        case .send, .connect, .dialSeed, .relay, .forgetSeed, .renew, .nameTaken, .left:
            fail(.contract, node.seat, "\(effect.kind) after it left", at: now)
        }
    }

    func sent(_ message: NodeMessage, bytes: Int, by node: SimulatedNode, at now: Time) {
        guard case .membership(let membership) = message else { return }
        if case .table = membership.body { return }
        if membership.updates.count > Limits.memberUpdatesPerMessage {
            fail(.bounds, node.seat, "\(membership.updates.count) rumours in one message (S16)", at: now)
        }
    }

    /// Checks that a node gives up its name only to another node that has had it. That node may have exited since.
    private func checkNameTaken(by other: Incarnation?, _ node: SimulatedNode, at now: Time) {
        if let other, other != node.incarnation, isAlive(other) { return }
        let isTaken = owners.contains { incarnation, seat in
            seat != node.seat && (other == nil ? sharesName(seat, node.seat) : incarnation == other)
        }
        guard isTaken else {
            return fail(.identity, node.seat, "gives its name up to nobody else (S14)", at: now)
        }
    }

    // MARK: - Views

    private func check(_ view: MemberView, _ node: SimulatedNode, at now: Time) {
        let seat = node.seat
        if let old = observations[seat].view {
            if view.version <= old.version {
                fail(.views, seat, "version \(view.version) after \(old.version) (S15)", at: now)
            }
        }
        if view.node != node.name { fail(.views, seat, "the view of \(view.node)", at: now) }
        if view.members.count > Limits.peers + 1 {
            fail(.bounds, seat, "\(view.members.count) members (S16)", at: now)
        }
        checkStatus(view.status, node, at: now)
        // A node that is alone in its view has no member who could confirm it after a pause.
        if view.members.count == 1 { observations[seat].mustDoubt = false }
        let change = ViewChange(from: observations[seat].view?.members ?? [], to: view.members)
        for incarnation in change.gone { observations[seat].retired.insert(incarnation) }
        checkMembers(of: view, change, node, at: now)
        observations[seat].view = view
        refreshLeavings(seat, at: now)
    }

    private func checkMembers(of view: MemberView, _ change: ViewChange, _ node: SimulatedNode, at now: Time) {
        if !change.isInOrder { fail(.views, node.seat, "members are not in order", at: now) }
        for member in change.new {
            if observations[node.seat].retired.contains(member.incarnation) {
                fail(.views, node.seat, "\(member.name) \(member.incarnation) came back (S15)", at: now)
            }
            guard member.incarnation != node.incarnation else { continue }
            if owners[member.incarnation] == nil {
                fail(.identity, node.seat, "\(member.name) \(member.incarnation) is no incarnation of anybody", at: now)
            }
            if !heard.contains(member.incarnation) || !hearing.contains(member.incarnation) {
                fail(.contact, node.seat, "\(member.name) is in the view without two-way contact", at: now)
            }
        }
        if view.status == .serving, view[node.name]?.incarnation != node.incarnation {
            fail(.views, node.seat, "serves and is not in its own view", at: now)
        }
    }

    // MARK: - Rosters

    private func check(_ roster: Roster, _ node: SimulatedNode, at now: Time) {
        let seat = node.seat
        if roster.entries.count > Limits.peers + Limits.departedShown + Limits.lostNodes {
            fail(.bounds, seat, "\(roster.entries.count) entries in the roster (S16)", at: now)
        }
        // A node that has left shows no view any more.
        if roster.status == .left { checkStatus(.left, node, at: now) }
        let old = observations[seat].roster?.entries ?? []
        var next = 0
        for entry in roster.entries {
            // Both are sorted by name.
            while next < old.count, old[next].member.name < entry.member.name { next += 1 }
            let isKnown = next < old.count && old[next].member.incarnation == entry.member.incarnation
            if isKnown, old[next].state == entry.state { continue }
            check(entry, node, at: now)
            if isKnown, let step = StateStep(old[next].state, entry.state) { coverage.reach(.state(step)) }
        }
        observations[seat].roster = roster
        refreshLeavings(seat, at: now)
    }

    private func check(_ entry: Roster.Entry, _ node: SimulatedNode, at now: Time) {
        let incarnation = entry.member.incarnation
        let seat = node.seat
        switch entry.state {
        case .dead, .left: observations[seat].departed.insert(incarnation)
        case .alive, .suspected:
            if observations[seat].departed.contains(incarnation) {
                fail(.views, seat, "\(entry.member.name) \(incarnation) lives again (S15)", at: now)
            }
        }
    }

    /// Checks a change of a node's own status. A node that was unsure may serve again only after a member has answered
    /// it.
    private func checkStatus(_ status: MembershipStatus, _ node: SimulatedNode, at now: Time) {
        let seat = node.seat
        let old = observations[seat].status
        guard status != old else { return }
        observations[seat].status = status
        if let step = StatusStep(old, status) {
            coverage.reach(.status(step))
        } else {
            fail(.standing, seat, "\(status.word) after \(old.word)", at: now)
        }
        observations[seat].mustDoubt = false
        if status == .unsure { observations[seat].heardVerdict = false }
        guard old == .unsure, status == .serving, !observations[seat].heardVerdict else { return }
        let others = observations[seat].view?.members.count ?? 0
        if others > 1, now >= excusedUntil { fail(.standing, seat, "serves again without a member's word", at: now) }
    }

    // MARK: - Deaths

    /// Checks that a node which is declared dead has really died, unless a fault excuses the mistake.
    private func checkDeath(
        of incarnation: Incarnation, _ cause: MembershipNote.DeathCause, _ node: SimulatedNode, at now: Time
    ) {
        if let time = goneWell[incarnation], now >= excusedUntil, plan.conditions.lossPerMillion == 0,
            isCalm(from: time)
        {
            return fail(.leaving, node.seat, "\(incarnation) left in good order and is called dead", at: now)
        }
        guard isAlive(incarnation), let owner = owners[incarnation] else { return }
        falseDeaths += 1
        guard now >= excusedUntil else { return }
        if cause == .silence, now < observations[owner].floodedUntil { return }
        if cause == .nameTaken, observations.indices.contains(where: { $0 != owner && sharesName($0, owner) }) {
            return
        }
        fail(.falseDeath, node.seat, "\(Seats.name(owner)) lives and is called dead: \(cause)", at: now)
    }

    /// Excuses a slow process (5% of a CPU) whose hub messages take longer than the probe timeout. The simulator
    /// handles them serially; in production a probe only waits for earlier messages to be read.
    ///
    /// - Returns: until when the process, and other nodes' opinions of it, are excused.
    func isKeptBusy(_ seat: Int, from now: Time, until end: Time) -> Time? {
        guard end - now > .seconds(1) else { return nil }
        observations[seat].floodedUntil = end + .seconds(5)
        return observations[seat].floodedUntil
    }

    /// Whether two seats have one name. Those from `plan.firstTwin` on are given another node's name on purpose.
    private func sharesName(_ one: Int, _ other: Int) -> Bool {
        func name(_ seat: Int) -> Int {
            let index = seat - plan.firstTwin
            return plan.twinNames.indices.contains(index) ? plan.twinNames[index] : seat
        }
        return name(one) == name(other)
    }

    private func isCalm(from time: Time) -> Bool { calmSince <= time + .milliseconds(1) }

    // MARK: - Settling

    /// Tracks members that the roster lists as dead or left but that are still in the view.
    private func refreshLeavings(_ seat: Int, at now: Time) {
        guard let roster = observations[seat].roster, let view = observations[seat].view else { return }
        var leavings: [NodeObservation.Leaving] = []
        for entry in roster.entries where entry.state == .dead || entry.state == .left {
            let incarnation = entry.member.incarnation
            guard view[entry.member.name]?.incarnation == incarnation else { continue }
            let old = observations[seat].leavings.first { $0.incarnation == incarnation }
            leavings.append(
                NodeObservation.Leaving(
                    incarnation: incarnation, since: old?.since ?? now, inGoodOrder: entry.state == .left))
        }
        observations[seat].leavings = leavings
    }

    /// Checks that dead and departed members do not stay in the view for too long.
    private func checkLeavings(_ node: SimulatedNode, at now: Time) {
        guard !observations[node.seat].leavings.isEmpty, observations[node.seat].isServing, !node.isSlow(at: now) else {
            return
        }
        for leaving in observations[node.seat].leavings {
            let since = max(leaving.since, node.runsSince)
            // The view waits longer for a node that lives, because that may be taking a new incarnation.
            let lives = owners[leaving.incarnation].map { observations[$0].isRunning } ?? false
            let renewal = lives ? Time(plan.conditions.membership.renewalTime) : 0
            let bound = leaving.inGoodOrder ? Time.milliseconds(50) : max(bounds.settled, renewal)
            guard now - since > bound + .seconds(1) else { continue }
            fail(
                .settling, node.seat, "\(leaving.incarnation) is gone for \(Plan.span(now - since)) and in the view",
                at: now)
        }
    }
}
