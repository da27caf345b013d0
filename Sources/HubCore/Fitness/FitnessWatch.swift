// SPDX-License-Identifier: Apache-2.0

/// Decides whether this node is *unfit* to host processes, because it is configured with another store than the
/// members, its clock is wrong, or it would split a history over two directories. An unfit node fences itself, and
/// starts nothing.
///
/// The node asks each member for its clock and a ``StoreSentinel``, a tiny record that the member has written to its
/// store. It then looks for that sentinel in its own store:
///
/// 1. Finding a freshly written sentinel proves that both use one store, because no earlier copy of the store has it.
/// 2. A sentinel counts as missing only if the same read shows a later sentinel of this node. That rules out a lagging
///    read replica.
/// 3. The store may have been rolled back between the two writes. So only two misses in a row prove two stores.
///
/// Of two stores, the right one has more senior (long-hosting) members, or else more members. A deploy with a wrong
/// address therefore stops at its first node, and never takes the cluster over. ``ClockVote`` judges the clocks.
///
/// A new node waits for its first verdict, which protects acknowledged updates, timers and expiries. The wait ends when
/// one hosting member agrees, when all have answered, or after `Limits.fitnessWaitRounds` rounds. While all is well,
/// each round asks one member, and writes a sentinel only if the node has saved something.
package struct FitnessWatch: Equatable, Sendable {
    package enum Action: Equatable, Sendable {
        case send(FitnessMessage, to: NodeName)
        case note(FitnessNote)
    }

    /// What is known of a member's store. `missed` means that its sentinel was missing once.
    private enum Store: Sendable { case unknown, same, missed, other }

    private struct Peer: Equatable, Sendable {
        let incarnation: Incarnation
        /// The verdict waits for an answer to a question from this time on.
        var awaitedFrom: Instant?
        var report: FitnessReport?
        var clock: ClockReading?
        var store = Store.unknown
        /// The sentinel of `report` has yet to be looked for.
        var isUnread = false
        /// Since when the member's settings differ; `distantFuture` once that has been reported.
        var differsSince: Instant?
    }

    /// A *poll* under way: one request to the store, which may write a sentinel, look for others and read its clock.
    private struct Polling: Equatable, Sendable {
        let began: Instant
        let own: StoreSentinel?
        let readsClock: Bool
        let askers: [NodeName: Int64]
        let reports: [NodeName: FitnessReport]
    }

    private let node: NodeName
    private let bootID: UInt64
    private let settings: FitnessSettings
    private var actions: [Action] = []
    private var peers: [NodeName: Peer] = [:]
    private var lastAsked: NodeName = ""
    package private(set) var nextTick: Instant?
    private var roundsLeft = Limits.fitnessWaitRounds

    /// How many sentinels this node has asked its store to write.
    private var sentinels: UInt64 = 0
    /// The last sentinel that this node has written, which routine answers carry.
    private var lastOwnSentinel: StoreSentinel?
    private var hasSaved = false
    private var polling: Polling?
    private var isPollDue = false
    /// The members that wait for a fresh sentinel, with the times of their questions.
    private var askers: [NodeName: Int64] = [:]
    private var storeClock: ClockReading?
    /// `nil` while the verdict waits for the store's clock.
    private var storeClockRead: Instant?
    private var wallOffset: Int64?
    private var trustedOffset: Int64?

    /// Whether the node is a member of a side that may run processes.
    package var mayHost = false
    /// The members with a weight, which may include this node.
    package var weighted: Set<NodeName> = []
    private var hostsSince: Instant?
    package private(set) var misconfiguration: Misconfiguration?
    private var dispute: ClockDispute?
    /// Whether this node has hosted nothing yet, and has no verdict.
    package private(set) var isWaiting = false

    /// - Parameter bootID: unique to this boot of the hub.
    package init(node: NodeName, bootID: UInt64, _ settings: FitnessSettings) {
        self.node = node
        self.bootID = bootID
        self.settings = settings
    }

    package mutating func takeActions() -> [Action] { exchange(&actions, with: []) }

    // MARK: Events

    /// Updates the members, and questions the new ones.
    ///
    /// - Parameter members: the other members whose releases support these messages.
    package mutating func see(_ members: [NodeName: Incarnation], at now: Instant) {
        peers = peers.filter { members[$0] == $1.incarnation }
        let news = members.filter { peers[$0.key] == nil }.sorted { $0.key < $1.key }
        for (name, incarnation) in news {
            peers[name] = Peer(incarnation: incarnation)
            doubt(name, at: now)
        }
        if nextTick == nil { nextTick = now.advanced(by: pause); isPollDue = true; wallOffset = now.wallOffset }
        proceed(at: now)
    }

    package mutating func hear(_ message: FitnessMessage, from name: NodeName, at now: Instant) {
        switch message {
        case .question(let asked, let need):
            if need == .routine || !settings.sharesStore {
                actions.append(.send(.answer(asked: asked, report(lastOwnSentinel, isFresh: false, at: now)), to: name))
            } else if askers.count < Limits.peers {
                askers[name] = asked
            }
            if need == .proof, peers[name]?.store == .same, peers[name]?.awaitedFrom == nil { doubt(name, at: now) }
        case .answer(let asked, let report): hear(report, from: name, asked: Instant(nanoseconds: asked), at: now)
        }
        proceed(at: now)
    }

    /// Handles the result of a store poll: answers the members that waited for a sentinel, and compares stores and
    /// clocks.
    package mutating func polled(_ result: StorePoll.Result, at now: Instant) {
        guard let poll = polling.take() else { return }
        hasSaved = hasSaved || result.hasSaved
        let own = result.found == nil ? nil : poll.own
        lastOwnSentinel = own ?? lastOwnSentinel
        for (name, asked) in poll.askers.sorted(by: { $0.key < $1.key }) {
            actions.append(.send(.answer(asked: asked, report(own, isFresh: true, at: now)), to: name))
        }
        // The read shows this node's new sentinel, so it did not come from a lagging replica.
        let isCurrent = own.flatMap { result.found?.contains($0) } ?? false
        for (name, report) in poll.reports.sorted(by: { $0.key < $1.key }) {
            let isFound = report.sentinel.flatMap { result.found?.contains($0) }
            if report.isFresh {
                compared(with: name, isFound: isFound == false && !isCurrent ? nil : isFound, at: now)
            } else if isFound == false {
                doubt(name, at: now)
            }
        }
        if poll.readsClock {
            storeClockRead = now
            let new = result.clock.map { ClockReading($0, asked: poll.began, answered: now) }
            if let new, disagrees(exchange(&storeClock, with: new), at: now) != disagrees(new, at: now), !isNew {
                doubtMembers(at: now)
            }
        }
        proceed(at: now)
    }

    /// Checks all members again after the store has lost a write, because it may be another store now.
    package mutating func storeWentBack(at now: Instant) {
        doubtMembers(at: now)
        proceed(at: now)
    }

    /// Runs a periodic round: asks every member that is in doubt, and one other in turn.
    package mutating func round(at now: Instant) {
        guard let due = nextTick, due <= now else { return }
        roundsLeft = max(0, roundsLeft - 1)
        let names = peers.keys.sorted()
        let next = names.first { $0 > lastAsked } ?? names.first
        lastAsked = next ?? ""
        for name in names {
            if peers[name].map({ isInDoubt($0, at: now) }) == true {
                ask(name, at: now)
            } else if name == next {
                actions.append(.send(.question(asked: now.nanoseconds, .routine), to: name))
            }
        }
        nextTick = now.advanced(by: pause)
        isPollDue = true
        proceed(at: now)
    }

    // MARK: Comparing

    private var isNew: Bool { hostsSince == nil && misconfiguration == nil }
    private var awaitsStoreClock: Bool {
        settings.sharesStore && settings.clockTolerance != nil && storeClockRead == nil
    }
    private var awaitsAnswers: Bool { roundsLeft > 0 && peers.values.contains { $0.awaitedFrom != nil } }
    private var pause: Duration { awaitsAnswers ? Limits.hurriedFitnessRound : Limits.fitnessRound }

    private func status(at now: Instant) -> FitnessReport.Status {
        guard misconfiguration == nil else { return .unfit }
        return hostsSince.map { $0.duration(to: now) >= Limits.seniority ? .senior : .hosting } ?? .new
    }

    private func report(_ sentinel: StoreSentinel?, isFresh: Bool, at now: Instant) -> FitnessReport {
        var report = FitnessReport(status(at: now), wall: now.wallMilliseconds)
        report.sharesStore = settings.sharesStore
        report.settings = settings.shared
        report.sentinel = sentinel
        report.isFresh = isFresh
        return report
    }

    private func disagrees(_ clock: ClockReading?, at now: Instant) -> Bool {
        guard let lead = clock?.lead(at: now), let tolerance = settings.clockTolerance else { return false }
        return max(lead, .zero - lead) > tolerance
    }

    private func isInDoubt(_ peer: Peer, at now: Instant) -> Bool {
        peer.awaitedFrom != nil || disagrees(peer.clock, at: now)
            || (settings.sharesStore && peer.report?.sharesStore == true && peer.store != .same)
    }

    private mutating func ask(_ name: NodeName, at now: Instant) {
        let hasMissed = peers[name]?.store == .missed || peers[name]?.store == .other
        let need: FitnessMessage.Need = !settings.sharesStore ? .routine : hasMissed ? .proof : .freshSentinel
        actions.append(.send(.question(asked: now.nanoseconds, need), to: name))
    }

    /// Asks a member, and puts the verdict off until it has answered.
    private mutating func doubt(_ name: NodeName, at now: Instant) {
        guard peers[name] != nil else { return }
        peers[name]?.awaitedFrom = now
        peers[name]?.isUnread = false
        roundsLeft = Limits.fitnessWaitRounds
        if nextTick != nil { Instant.lower(&nextTick, to: now.advanced(by: Limits.hurriedFitnessRound)) }
        ask(name, at: now)
    }

    /// Questions all members again, because a change that one member has shown may affect all.
    private mutating func doubtMembers(at now: Instant) {
        for name in peers.keys.sorted() where peers[name]?.awaitedFrom == nil { doubt(name, at: now) }
    }

    /// Handles a member's answer. Outdated and repeated answers are ignored.
    private mutating func hear(_ report: FitnessReport, from name: NodeName, asked: Instant, at now: Instant) {
        guard var peer = peers[name], asked <= now, asked >= peer.awaitedFrom ?? asked else { return }
        let isCompared = settings.sharesStore && report.sharesStore
        if isCompared, !report.isFresh, peer.awaitedFrom != nil || peer.isUnread { return }
        if report.isFresh, report.sentinel != nil, report.sentinel == peer.report?.sentinel { return }
        let clock = ClockReading(report.wall, asked: asked, answered: now)
        let hasChanged = disagrees(clock, at: now) != disagrees(peer.clock, at: now)
        peer.isUnread = isCompared && report.sentinel != nil && report.sentinel != peer.report?.sentinel
        if !peer.isUnread { peer.awaitedFrom = nil }
        peer.report = report
        peer.clock = clock
        compareSettings(of: name, &peer, at: now)
        if hasChanged, !isNew {
            // The store's clock is read before the verdict, in the same poll as the sentinels.
            doubtMembers(at: now)
            storeClockRead = nil
            isPollDue = true
        }
        peers[name] = peer
    }

    private mutating func compareSettings(of name: NodeName, _ peer: inout Peer, at now: Instant) {
        let differences = zip(settings.shared, peer.report?.settings ?? []).filter { $0 != $1 }
        let since = peer.differsSince ?? now
        peer.differsSince = differences.isEmpty ? nil : since
        guard !differences.isEmpty, since.advanced(by: Limits.mixedSettings) <= now else { return }
        peer.differsSince = .distantFuture
        for (own, theirs) in differences { actions.append(.note(.otherSetting(name, own: own, theirs: theirs))) }
    }

    /// Records whether a member's fresh sentinel was in this node's store.
    ///
    /// - Parameter isFound: `nil` if the poll proves nothing.
    private mutating func compared(with name: NodeName, isFound: Bool?, at now: Instant) {
        guard let before = peers[name]?.store else { return }
        peers[name]?.awaitedFrom = nil
        switch (isFound, before) {
        case (true?, _): peers[name]?.store = .same
        case (false?, .unknown), (false?, .same):
            peers[name]?.store = .missed
            doubtMembers(at: now)
        case (false?, .missed):
            peers[name]?.store = .other
            actions.append(.note(.otherStore(name)))
        case (false?, .other), (nil, _): break
        }
    }

    /// Runs after each event: notices a jump of the clock, begins a poll if one is needed, and updates the verdict.
    private mutating func proceed(at now: Instant) {
        if let last = wallOffset, Duration.milliseconds((now.wallOffset - last).magnitude) > Limits.clockStep {
            // The wall clock has jumped, or the machine was suspended and the monotonic time fell behind. Either way,
            // all readings of other clocks are void.
            for name in peers.keys.sorted() {
                peers[name]?.clock = nil
                doubt(name, at: now)
            }
            wallOffset = now.wallOffset
            storeClock = nil
            storeClockRead = nil
            isPollDue = true
        }
        if settings.sharesStore, polling == nil { beginPoll(at: now) }
        if nextTick != nil { judge(at: now) }
    }

    private mutating func beginPoll(at now: Instant) {
        let reports = peers.compactMapValues { $0.isUnread ? $0.report : nil }
        let needsSentinel = !askers.isEmpty || reports.values.contains(where: \.isFresh)
        guard needsSentinel || isPollDue else { return }
        var poll = StorePoll()
        if needsSentinel || hasSaved {
            sentinels += 1
            poll.write = StoreSentinel(bootID: bootID, slot: StoreSentinel.shownSlot, count: sentinels)
        }
        poll.read = reports.sorted { $0.key < $1.key }.compactMap(\.value.sentinel) + [poll.write].compactMap(\.self)
        let age = storeClockRead?.duration(to: now) ?? Limits.storeClockRead
        poll.readsClock =
            settings.clockTolerance != nil && (age >= Limits.storeClockRead || disagrees(storeClock, at: now))
        polling = Polling(began: now, own: poll.write, readsClock: poll.readsClock, askers: askers, reports: reports)
        for name in reports.keys { peers[name]?.isUnread = false }
        askers = [:]
        hasSaved = false
        isPollDue = false
        actions.append(.note(.poll(poll)))
    }

    // MARK: The verdict

    /// Updates the verdict on this node's store and clock, unless answers are still awaited.
    private mutating func judge(at now: Instant) {
        let isOpen = (awaitsAnswers || awaitsStoreClock) && !isVouchedFor(at: now)
        isWaiting = isOpen && isNew
        if isOpen { return }
        var found = secondDirectory(at: now) ?? storeMisconfiguration(at: now)
        var dispute = ClockDispute?.none
        if let tolerance = settings.clockTolerance {
            let clocks = peers.values.compactMap(\.clock) + [storeClock].compactMap(\.self)
            switch ClockVote(clocks, tolerance: tolerance, at: now) {
            case .wrong(let lead): found = found ?? .clock(lead)
            case .disputed(let range):
                dispute = range
                fallthrough
            case .right:
                guard mayHost, exchange(&trustedOffset, with: wallOffset) != wallOffset else { break }
                actions.append(.note(.trusted(TrustedClock(offset: now.wallOffset, tolerance: tolerance))))
            }
        }
        if dispute.differs(from: self.dispute) {
            self.dispute = dispute
            actions.append(.note(.clocksDisputed(dispute)))
        }
        if found?.isOfStore != misconfiguration?.isOfStore || found?.isLasting != misconfiguration?.isLasting {
            misconfiguration = found
            actions.append(.note(.misconfiguration(found)))
        }
        hostsSince = misconfiguration != nil ? nil : hostsSince ?? (mayHost ? now : nil)
    }

    /// A newcomer need not wait for all members once one that hosts processes has its store and its time.
    private func isVouchedFor(at now: Instant) -> Bool {
        guard isNew, !disagrees(storeClock, at: now),
            !peers.values.contains(where: { $0.store == .missed || $0.store == .other || disagrees($0.clock, at: now) })
        else { return false }
        return peers.values.contains {
            !settings.hostsAlone && $0.report?.status ?? .new >= .hosting
                && ($0.store == .same || !settings.sharesStore)
        }
    }

    /// Of the nodes that would keep a history in their directories, the most established one hosts. The others do not
    /// take over when it leaves, because they lack the history.
    private func secondDirectory(at now: Instant) -> Misconfiguration? {
        if misconfiguration?.isLasting == true { return misconfiguration }
        guard settings.hostsAlone, weighted.contains(node), case let own = status(at: now) else { return nil }
        let earlier = peers.filter { name, peer in
            guard weighted.contains(name), let status = peer.report?.status, status != .unfit else { return false }
            return status > own || (status == own && name < node)
        }
        return earlier.keys.min().map { .secondDirectory(after: $0) }
    }

    /// Compares the members on this node's store with those on another, and returns the error if this side loses.
    private func storeMisconfiguration(at now: Instant) -> Misconfiguration? {
        func side(_ store: Store) -> [(name: NodeName, status: FitnessReport.Status)] {
            peers.compactMap { $1.store == store ? ($0, $1.report?.status ?? .new) : nil }
        }
        func weight(of side: [(name: NodeName, status: FitnessReport.Status)]) -> [Int] {
            [side.count { $0.status == .senior }, side.count, side.reduce(0) { $0 + Int($1.status.rawValue) }]
        }
        let own = side(.same) + [(node, status(at: now))]
        let others = side(.other)
        guard let first = others.map(\.name).min() else {
            // The members with the right store may only be away.
            return misconfiguration?.isOfStore == true && !own.contains { $0.status >= .hosting }
                ? misconfiguration : nil
        }
        let ours = weight(of: own)
        let theirs = weight(of: others)
        let isRight = ours == theirs ? own.contains { $0.name < first } : theirs.lexicographicallyPrecedes(ours)
        return isRight ? nil : .store(unlike: others.map(\.name).sorted())
    }
}

extension ClockDispute? {
    /// Whether two disputes differ by more than the usual variation of readings.
    fileprivate func differs(from other: Self) -> Bool {
        guard let own = self, let other else { return self != other }
        return [own.earlier - other.earlier, own.later - other.later].contains {
            max($0, .zero - $0) > Limits.clockStep
        }
    }
}
