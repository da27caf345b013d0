// SPDX-License-Identifier: Apache-2.0

// Keeps the ``ReplicaStoreRoster`` up to date as members come and go. A fence counts its answers against that list.
//
// The roster lists each node's memory or directory of copies, its replica store. Members greet each other with their
// rosters. A replica store that is missing or leaving is a *gap*, whose `way` says how its node went, and is `nil`
// while that still drains. It is *evacuated* if it has handed its states over, and *retired*, or taken off the roster,
// once no member needs its copies. If states may be lost that way, a new *era* begins, so that they show as conflicts
// if they return.

/// When each member appeared, and what else the machine remembers of them beside the roster.
struct Members: Equatable, Sendable {
    /// Counts the appearances of members, each of which must be fenced anew.
    var arrivals: UInt64 = 0
    /// This node, and then the others.
    var names: [NodeName] = []
    /// The value of `arrivals` at each member's last appearance.
    var arrived: [NodeName: UInt64] = [:]
    /// The members that do not count for the cluster's size.
    var uncounted: [NodeName] = []
    var changedAt = Instant(nanoseconds: .min)
    /// When a member last went without leaving.
    var lostAt: Instant?
    /// For each member whose fence came with another roster: the two digests, and when it was sent this node's roster.
    var corrected: [NodeName: Correction] = [:]
    /// The kinds that each lost member could hold, while it still counts for the cluster's size.
    var lostKinds: [NodeName: Set<ProcessKind>] = [:]
    /// Until this time, missing replica stores may be about to join the view, because a node outside the view has just
    /// named them.
    var expectedUntil = Instant(nanoseconds: .min)
    var areGapsWatched = false
    /// Set while an operator's command to give up the missing members is carried out.
    var isGivingUp = false

    struct Correction: Equatable, Sendable {
        var digests: UInt64
        var at: Instant
    }
}

extension DurabilityMachine {
    mutating func recallRoster(_ stored: StoredDurability) {
        guard let (news, floor) = stored.roster else { return }
        if news.own.name == node {
            roster.own = news.own
            if !news.replaced.contains(news.own.id) { roster.share = .complete }
        }
        roster.merge(era: news.era, replicaStores: news.replicaStores, retired: news.retired)
        noteIfAlone()
        promises.recall(floor)
        recall(stored.writeCounts)
    }

    /// Takes a new id as a replica store. The old one stays on the roster, as missing.
    mutating func becomeAnotherReplicaStore() {
        roster.own.id = random.next()
        roster.share = .behind
        updateRoster(after: view, isChanged: true)
        tellRoster()
        ensureRepair()
        membersChanged()
    }

    mutating func see(_ new: MemberView) {
        noteLostKinds(in: new)
        let old = view
        view = new
        members.names = [node] + new.members.map(\.name).filter { $0 != node }
        members.uncounted = new.members.filter { !isCounted($0) }.map(\.name)
        let (arrivals, changes) = placement.see(new, at: now)
        for member in old?.members ?? [] where new[member.name]?.incarnation != member.incarnation {
            let isLost = new.departure(of: member.name, member.incarnation) != .left && member.traits.weight > 0
            if isLost, member.name != node {
                members.lostAt = now
                replicaCache.noteLoss(of: member.name)
            }
        }
        forgetEvacuations(of: old?.members ?? [])
        members.arrived = members.arrived.filter { new.contains($0.key) }
        members.corrected = members.corrected.filter { new.contains($0.key) }
        if old?.members.map(\.incarnation) != new.members.map(\.incarnation) { members.changedAt = now }
        // This node was declared dead and has returned, so other nodes may have replaced its instances.
        let hasRejoined =
            old?[node].flatMap { before in new[node].map { $0.incarnation != before.incarnation } } == true
        if hasRejoined || !placement.hasQuorum { roster.doubtEvacuations() }
        updateRoster(after: old, isChanged: false)
        // A member that restarts at once is never absent from a view, and keeps its report.
        for member in old?.members ?? [] where !new.contains(member.name) { roster.reports[member.name] = nil }
        if old == nil, !missingReplicaStores.isEmpty { effects.append(.tell(.waitsFor(missingReplicaStores))) }
        for peer in arrivals {
            arrived(peer)
            linked(peer)
        }
        if hasRejoined {
            for id in streams.keys.sorted() { change(id) { $0.doubt(&$1) } }
        }
        for change in changes where settings.sendsCopies { due.add(.membersSettled, at: change) }
        scheduleRepair(after: old)
        membersChanged()
    }

    /// Forgets the evacuations of members that have restarted or ended their drain, because they may get new states.
    private mutating func forgetEvacuations(of earlier: [Member]) {
        for before in earlier {
            guard let member = view?[before.name] else { continue }
            let hasResumed = before.service == .draining && member.service != .draining
            if hasResumed, member.name == node, exchange(&repair.isEvacuated, with: false) { saveRoster() }
            if hasResumed || member.incarnation != before.incarnation { roster.reports[member.name]?.replaced = [] }
        }
    }

    /// Forgets the acknowledgements and answers of a member that is new, or has lost its copies or its promises.
    private mutating func arrived(_ peer: NodeName) {
        members.arrivals += 1
        members.arrived[peer] = members.arrivals
        streams.changeAll { $0.source.linked(peer, isNew: true) }
        fences.open.changeAll { $0.forget(peer) }
    }

    /// Handles a new connection to a peer, by sending again whatever may have been lost.
    mutating func linked(_ peer: NodeName) {
        if hasSleepers { send(.store(.hasSleepers), to: peer) }
        listAsides(to: peer)
        guard settings.sendsCopies else { return }
        greet(peer, asks: true)
        streams.changeAll { $0.source.linked(peer, isNew: false) }
        membersChanged()
    }

    mutating func greet(_ peer: NodeName, asks: Bool) {
        guard view != nil else { return }
        var news = roster.news
        news.writeCounts = writeCounts.all
        if settings.waitsForDirectories { news.share = roster.share }
        send(.keeps(settings.kinds.keys.sorted(), asks: asks, roster: news), to: peer)
    }

    /// Handles a peer's greeting: the kinds that it keeps copies of, and its roster. With `asks`, greets it back.
    mutating func heard(_ kinds: Set<ProcessKind>, _ news: RosterNews, from peer: NodeName, asks: Bool) {
        let before = roster.reports.updateValue(
            ReplicaStoreRoster.Report(id: news.own.id, replaced: news.replaced, share: news.share), forKey: peer)
        // The peer has come back as another replica store, without its states.
        let isOther = before.map { $0.id != news.own.id } ?? false
        let isChanged = roster.merge(era: news.era, replicaStores: news.replicaStores, retired: news.retired)
        heard(news.writeCounts)
        if isOther {
            arrived(peer)
            ensureRepair()
        }
        if isChanged, view?.contains(peer) != true { members.expectedUntil = now.advanced(by: Limits.newcomerTimeout) }
        updateRoster(after: view, isChanged: isChanged)
        roster.noteEvacuations(in: news)
        catchUp(with: news)
        if asks {
            if hasSleepers { send(.store(.hasSleepers), to: peer) }
            listAsides(to: peer)
            greet(peer, asks: false)
        }
        let isNews = placement.note(peer, keeps: kinds) || before == nil
        // Messages sent before the peer was ready are lost.
        if isNews { streams.changeAll { $0.source.linked(peer, isNew: false) } }
        if asks || isNews || isOther || isChanged { askAgain(peer) }
        if isNews || isOther || isChanged { membersChanged() }
        retire()
    }

    /// Answers the questions of a peer's fences, if both nodes have the same roster.
    mutating func asked(_ questions: [FenceQuestion], by peer: NodeName, roster digest: UInt64) {
        if hasSameRoster(as: peer, digest) { read(questions, for: peer) }
    }

    /// Whether a fence from `peer` may be answered. If its roster differs, the two exchange theirs first.
    mutating func hasSameRoster(as peer: NodeName, _ digest: UInt64) -> Bool {
        // With directories, wait for the peer's greeting, which may show that this node's directory has lost writes.
        if digest == roster.digest, view != nil, settings.store != .local || roster.reports[peer] != nil { return true }
        let digests = digest ^ roster.digest
        if let last = members.corrected[peer], last.digests == digests, last.at.duration(to: now) < Limits.settleTime {
            return false
        }
        members.corrected[peer] = Members.Correction(digests: digests, at: now)
        greet(peer, asks: true)
        return false
    }

    /// Puts this node on the roster, and notes which replica stores are missing or leaving.
    private mutating func updateRoster(after old: MemberView?, isChanged: Bool) {
        guard let view else { return }
        var isOwnNews = false
        if let own = view[node], own.traits.weight > 0, own.service != .draining, !roster.counts(node) {
            if roster.retired.contains(roster.own.id) {
                roster.own.id = random.next()
                roster.share = .behind
            }
            isOwnNews = roster.merge(replicaStores: [roster.own])
            repair.isEvacuated = false
        }
        noteIfAlone()
        for replicaStore in roster.replicaStores {
            roster.gaps[replicaStore.id] = gap(of: replicaStore, in: view, after: old)
        }
        if missingReplicaStores.isEmpty { members.expectedUntil = now }
        watchGaps()
        if isOwnNews { tellRoster() }
        if isOwnNews || isChanged { saveRoster() }
    }

    /// Returns the replica store's gap under the new view; `nil` if it is a member that does not drain.
    private func gap(of replicaStore: ReplicaStore, in view: MemberView, after old: MemberView?) -> ReplicaStoreRoster
        .Gap?
    {
        var gap = roster.gaps[replicaStore.id]
        let isOther = roster.id(of: replicaStore.name).map { $0 != replicaStore.id } ?? false
        if replicaStore == roster.own || (view.contains(replicaStore.name) && !isOther) {
            guard view[replicaStore.name]?.service == .draining else { return nil }
            return gap.flatMap { $0.way == nil ? $0 : nil }
                ?? ReplicaStoreRoster.Gap(since: now, isEvacuated: roster.hasReportedEvacuation(replicaStore))
        }
        // A node that is back as another replica store has lost what it had.
        if isOther, gap?.way == .silent, settings.store == .none { gap?.way = .ended }
        if gap?.way != nil { return gap }
        let way = old?[replicaStore.name].map { view.departure(of: $0.name, $0.incarnation) } ?? .silent
        gap = gap?.isEvacuated == true ? gap : ReplicaStoreRoster.Gap(since: now)
        gap?.way = isOther ? .ended : way
        gap?.mayHaveRun = way != .left && old?[replicaStore.name] != nil && !isOther
        if way == .left, settings.store != .local || roster.hasReportedEvacuation(replicaStore) {
            gap?.isEvacuated = true
        }
        gap?.hadOnlyCopies = way != .left && repair.hasOnlyCopies && roster.replicaStores.count <= 2
        return gap
    }

    mutating func beginFirstEra() {
        if roster.era == .zero {
            roster.beginEra(at: now)
            roster.share = .complete
            noteIfAlone()
            tellRoster()
            saveRoster()
        }
    }

    mutating func tellRoster() {
        // A member that has not introduced itself may have heard of this node all the same.
        for member in view?.members ?? [] where roster.reports[member.name] != nil || settings.sendsCopies {
            greet(member.name, asks: false)
        }
    }

    mutating func saveRoster() {
        guard settings.store == .local else { return }
        var news = roster.news
        // Only the directory's own id is read again: the cluster must not rely on this directory after a restart.
        news.replaced = roster.share == .behind || repair.isEvacuated ? [roster.own.id] : []
        effects.append(.store(.floor(promises.ordered), .saveRoster(news, floor: promises.ordered)))
    }

    /// Handles the timer that gives a new member time to introduce itself, or a silent one to notice that it lacks
    /// quorum.
    mutating func membersSettled() {
        membersChanged()
        // A dismissal may have been lost while connecting.
        tellHosts(of: replicaCache.takeStaleChildren(since: .zero, at: now))
    }
}

// MARK: - Leaving the roster

extension DurabilityMachine {
    private mutating func watchGaps() {
        guard !members.areGapsWatched, !roster.gaps.isEmpty else { return }
        members.areGapsWatched = true
        due.add(.gaps, at: now.advanced(by: Limits.gapCheck))
    }

    /// Tells the members which replica stores this node no longer needs.
    mutating func closeGaps() {
        members.areGapsWatched = false
        watchGaps()
        let replaced = roster.replicaStores.filter(isReplaced).map(\.id)
        // Repeated, because a message may be lost.
        let isNews = replaced != roster.replaced || !replaced.isEmpty
        roster.replaced = replaced
        if isNews { tellRoster() }
        retire()
    }

    /// Returns whether this node no longer needs the replica store, because all its states have enough copies
    /// elsewhere.
    private func isReplaced(_ replicaStore: ReplicaStore) -> Bool {
        guard let gap = roster.gaps[replicaStore.id], placement.hasQuorum, streamsToReassign.isEmpty else {
            return false
        }
        if replicaStore == roster.own { return streams.isEmpty && (settings.store != .local || repair.isEvacuated) }
        if gap.way == nil, view?[replicaStore.name]?.service == .draining,
            settings.kinds.keys.contains(where: needsDrainingReplica)
        {
            return false
        }
        if settings.store == .local, !gap.isEvacuated, !gap.isRepaired { return false }
        if gap.way != nil, replicaCache.hasState(from: replicaStore.name, before: gap.since) { return false }
        return streams.allSatisfy { !$0.policy.hasState || $0.began > gap.since || isSettled($0) }
    }

    /// Takes the replica stores off the roster that no member needs.
    private mutating func retire() {
        guard !roster.replaced.isEmpty, placement.hasQuorum, isMajority(placement.present) else { return }
        let peers = placement.present.filter { $0 != node }
        let others = peers.filter { peer in roster.replicaStores.contains { $0.name == peer } }
        if others.isEmpty, now < members.expectedUntil || placement.doubt(at: now) != nil { return }
        retire(
            roster.replaced.filter { id in others.allSatisfy { roster.reports[$0]?.replaced.contains(id) ?? false } })
    }

    mutating func giveUpMissing() {
        members.isGivingUp = true
        defer { members.isGivingUp = false }
        retire(roster.replicaStores.map(\.id).filter { roster.gaps[$0]?.way != nil })
    }

    private mutating func retire(_ ids: [UInt64]) {
        let lost = lostReplicaStores
        let mayLoseStates = mayLoseStates
        let names = Set(lost.map(\.name))
        let waits = awaitsLostReplicaStores && !members.isGivingUp
        let ids = ids.filter { id in roster.gaps[id] != nil && !(waits && lost.contains { $0.id == id }) }
        guard !ids.isEmpty else { return }
        let isLoss = lost.contains { ids.contains($0.id) }
        roster.merge(retired: ids)
        // Begin a new era if states may be lost. A node that is left alone must assume so, because the others may be
        // running without it.
        if isLoss, mayLoseStates || members.isGivingUp || roster.replicaStores.count <= 1 { roster.beginEra(at: now) }
        if isLoss, mayLoseStates { effects.append(.tell(.gaveUp(names.sorted()))) }
        roster.replaced.removeAll(where: ids.contains)
        noteIfAlone()
        tellRoster()
        saveRoster()
        membersChanged()
    }

    /// The replica stores that went without handing over their states, and have not been replaced.
    var lostReplicaStores: [ReplicaStore] {
        roster.replicaStores.filter { roster.gaps[$0.id].map { $0.way != nil && !$0.isEvacuated } ?? false }
    }

    /// Whether the lost replica stores may have had all copies of a state.
    private var mayLoseStates: Bool {
        settings.store != .shared
            && (Set(missingReplicaStores).count >= min(leastCopies, roster.mostCopies)
                || !haveAllStates(placement.present))
    }

    /// Whether the lost replica stores must stay on the roster for now.
    var awaitsLostReplicaStores: Bool {
        mayLoseStates && (settings.waitsForDirectories || roster.gaps.values.contains(where: mayReturn))
    }

    /// The fewest copies that a child with copies is configured to have.
    var leastCopies: Int { max(2, (settings.redundancy as? ReplicatedInstances)?.copies ?? 2) }
}
