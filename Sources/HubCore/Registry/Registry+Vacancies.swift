// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

// Keeps a stopped child from being mistaken for a lost one, and restarted.
//
// A member that stops a child removes its ``Copy``, and usually writes a tombstone. The tombstone may arrive later than
// the removal. In between, the child has a *vacancy*: it should run, and seems to run nowhere. So a node that would
// take the child over waits briefly for the tombstone, and then compares registries with the last host. The wait ends
// after `Limits.vacancyTime`. If the child had been moved, the wait for the move's target lasts as long as the target
// is a member, even if the source has gone.
//
// A start's entry can also arrive before the first copy. The member that wrote the entry then counts as the last host.
// And no child is taken over while an exchange has shown that this node lacks some of the members' copies.

/// A child whose host is still a member but removed its copy, with no known successor.
struct Vacancy: Equatable, Sendable {
    var child: SlotReference
    var host: Incarnation
    /// Whether `host` is the target of a move. It is then presumed to run the child until it reports otherwise.
    var isGiven: Bool
    /// Only a locally started exchange with a higher number resolves the vacancy.
    var after: UInt64
    var since: Instant
    /// Whether a takeover is waiting, so that the host must be queried.
    var isAsked = false
}

/// How much of each member's slice a peer had at its last exchange, if that was more than this node had.
struct AwaitedSlices: Equatable, Sendable {
    var slices: [SliceSummary]
    /// When takeovers stop waiting for them.
    let until: Instant
}

extension Registry {
    /// Takes a copy out of a member's slice. If the member had moved the child, the target is its last host.
    mutating func vacate(copyAt index: UInt32, of slot: Slot, at now: Instant) {
        let last = held(index)
        erase(copyAt: index)
        touch(slot)
        guard desiredEntries[slot.index].state == .running, last.copy.status != .passive, isVacant(slot) else { return }
        var target: NodeName?
        if case .moved(let node, _) = last.copy.status { target = node }
        let given = peers.first { $0.isMember && $0.name == target }
        guard let host = given ?? peers.first(where: { $0.isMember && $0.incarnation == last.incarnation }) else {
            return
        }
        addVacancy(slot, host: host.incarnation, isGiven: given != nil, at: now)
    }

    /// Whether no node has a copy of the child, other than the target of a move that has no state yet.
    private func isVacant(_ slot: Slot) -> Bool {
        var row = desiredEntries[slot.index].firstCopy
        while row != .none, copies[row].status == .passive { row = copies[row].nextOfChild }
        return row == .none
    }

    private mutating func addVacancy(_ slot: Slot, host: Incarnation, isGiven: Bool, at now: Instant) {
        if vacancies.count >= Limits.vacancies { forgetVacancy() }
        desiredEntries[slot.index].isVacated = true
        vacancies.append(
            Vacancy(child: reference(to: slot), host: host, isGiven: isGiven, after: nextRoundNumber(), since: now))
    }

    /// Takes a copy out of a lost slice. If it records a move, the target is still the child's last host.
    mutating func bury(copyAt index: UInt32, at now: Instant) {
        let slot = Slot(copies[index].child)
        let target = copies[index].status == .moved ? copy(index).route(on: node)?.node : nil
        erase(copyAt: index)
        touch(slot)
        guard let target, desired(of: slot) == .running, !copies(of: slot).contains(where: \.copy.status.hostsChild),
            let host = peers.first(where: { $0.isMember && $0.name == target })
        else { return }
        addVacancy(slot, host: host.incarnation, isGiven: true, at: now)
    }

    /// Returns whether a member may run the child although it has no copy here, and if so asks that member.
    package mutating func awaitsUnseenHost(of slot: Slot, at now: Instant) -> Bool {
        // Lost slices are emptied in the background, which may not have reached this child.
        var row = desiredEntries[slot.index].firstCopy
        while row != .none {
            let index = row
            row = copies[index].nextOfChild
            let isLost = slices[Int(copies[index].slice)].state == .lost
            if isLost, copies[index].status == .moved { bury(copyAt: index, at: now) }
        }
        if exchange(&desiredEntries[slot.index].awaitsFirstCopy, with: false),
            let writer = peer(stamp(of: slot).incarnation), peers[writer].isMember
        {
            addVacancy(slot, host: peers[writer].incarnation, isGiven: false, at: now)
        }
        return beginWaitForLastHost(of: slot)
    }

    /// Schedules an exchange with the child's last host, if the child has an unresolved vacancy.
    ///
    /// - Returns: whether the caller must wait. The child is marked dirty when the host answers, leaves or times out.
    package mutating func beginWaitForLastHost(of slot: Slot) -> Bool {
        guard desiredEntries[slot.index].isVacated else { return false }
        var isVacated = false
        for index in vacancies.indices where self.slot(of: vacancies[index].child) == slot {
            isVacated = true
            vacancies[index].isAsked = true
            let due = vacancies[index].since.advanced(by: Limits.vacancyAsked)
            vacanciesDue = min(vacanciesDue ?? due, due)
        }
        desiredEntries[slot.index].isVacated = isVacated
        return isVacated
    }

    /// Schedules exchanges with the last hosts of children whose takeover is still waiting.
    private mutating func askHosts(at now: Instant) {
        guard let due = vacanciesDue, due <= now else { return }
        vacanciesDue = nil
        for index in vacancies.indices where vacancies[index].isAsked {
            let vacancy = vacancies[index]
            let due = vacancy.since.advanced(by: Limits.vacancyAsked)
            if due > now {
                vacanciesDue = min(vacanciesDue ?? due, due)
                continue
            }
            vacancies[index].isAsked = false
            guard let slot = slot(of: vacancy.child), desired(of: slot) == .running, let host = peer(vacancy.host)
            else {
                continue
            }
            // An exchange in progress finishes first.
            peers[host].roundDue = min(peers[host].roundDue, now)
        }
    }

    func hasVacancies(of host: Incarnation) -> Bool { vacancies.contains { $0.host == host } }

    /// Notes that a peer knows of copies which have not arrived here. The wait for them lasts until this node has once
    /// caught up, because in a busy cluster the latest numbers may never be reached.
    mutating func awaitSlices(_ theirs: [SliceSummary], of peer: Int, at now: Instant) {
        let earlier = peers[peer].awaitedSlices.flatMap { hasSlices(upTo: $0.slices) ? nil : $0.until }
        let until = earlier ?? now.advanced(by: Limits.vacancyTime)
        peers[peer].awaitedSlices = hasSlices(upTo: theirs) ? nil : AwaitedSlices(slices: theirs, until: until)
    }

    /// Returns whether a member has told of copies that have not arrived here, and if so asks it again. Any of them may
    /// be that of a child which seems to run nowhere.
    mutating func awaitsKnownCopies(at now: Instant) -> Bool {
        var isBehind = false
        for index in peers.indices where peers[index].isMember {
            guard let awaited = peers[index].awaitedSlices, now < awaited.until else { continue }
            if hasSlices(upTo: awaited.slices) {
                peers[index].awaitedSlices = nil
            } else {
                peers[index].roundDue = min(peers[index].roundDue, now.advanced(by: settings.resend))
                isBehind = true
            }
        }
        return isBehind
    }

    private func hasSlices(upTo summaries: [SliceSummary]) -> Bool {
        summaries.allSatisfy { summary in
            guard let index = peer(summary.hubBoot.incarnation), peers[index].isMember,
                peers[index].birth == summary.hubBoot.birth
            else { return true }
            return hasSlice(of: index, upTo: summary.number)
        }
    }

    /// Resolves a host's vacancies that are older than exchange `round`, or all of them after the host has left.
    mutating func resolveVacancies(of host: Incarnation, before round: UInt64 = .max) {
        guard hasVacancies(of: host) else { return }
        let passed = vacancies.filter { $0.host == host && $0.after < round }
        vacancies.removeAll { $0.host == host && $0.after < round }
        for vacancy in passed { reconsider(vacancy) }
    }

    mutating func workOnVacancies(at now: Instant) {
        while let first = vacancies.first, first.since.advanced(by: Limits.vacancyTime) <= now {
            forgetVacancy()
            // Keep waiting for the target of a move. It may run the child although this node has not heard from it.
            guard first.isGiven, let slot = slot(of: first.child), desired(of: slot) == .running, isVacant(slot)
            else { continue }
            addVacancy(slot, host: first.host, isGiven: true, at: now)
        }
        askHosts(at: now)
    }

    private mutating func forgetVacancy() {
        guard let first = vacancies.popFirst() else { return }
        reconsider(first)
    }

    /// Marks the child as changed, so that the hub decides again whether to take it over.
    private mutating func reconsider(_ vacancy: Vacancy) {
        if let slot = slot(of: vacancy.child) { touch(slot) }
    }
}
