// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

/// Decides who is in the cluster.
///
/// SWIM (Das, Gupta and Motivala, 2002) with Lifeguard (Dadgar, Phillips and Currey, 2017). Each member probes a few
/// others, directly and then indirectly, and a suspect is declared dead unless it refutes in time. Unlike in SWIM, a
/// ring fixes two of each node's probe targets, so detection time does not depend on cluster size. A node also probes a
/// suspect itself before declaring it dead.
///
/// A *statement* is a node's description of itself, which the others gossip. Hubs act on the view, which is debounced.
/// The *roster* shows the current state of all known nodes.
package struct Membership: Equatable, Sendable {
    let settings: MembershipSettings
    var generator: SeededGenerator
    var now = Instant.zero
    var actions: [MembershipAction] = []

    // This node's state.
    var own: Statement
    /// The node advertises that it is draining, but remains a member.
    var isCordoned = false
    /// Earlier incarnations of this OS process.
    var formerIncarnations: Deque<Incarnation> = []
    var phase = Phase.idle
    var seeds: [Seed] = []
    /// See ``MemberView/mayFound``. Once set, it stays so.
    var mayFound = false

    // The member table.
    var table: [NodeName: MemberEntry] = [:]
    /// The other members, including suspects.
    var ring: Ring
    var endedIncarnations: EndedIncarnations
    /// A hash of the statements of all members.
    var digest: UInt64
    var queue = MemberUpdateQueue()
    var nextGossip: Instant?
    var comparing = Comparing()

    // Failure detection.
    var lastNumber: UInt64 = 0
    var pendingProbes: [PendingProbe] = []
    /// The members that may lack a connection, and since when. They are probed in turn, to find a relay.
    var unlinked: [Unlinked] = []
    var rounds: [NodeName] = []
    var nextInRound = 0
    var nextProbe = Instant.distantFuture
    /// Lifeguard's local health score, 0 if healthy. Probe timeouts are multiplied by this plus one.
    var localHealth = 0
    var nextClockWarning = Instant.zero

    // The nodes with a timeout to check: suspected, awaiting admission, with a contested name, or flapping.
    var suspects: [NodeName] = []
    var candidates: [NodeName] = []
    var claimed: [NodeName] = []
    var damped: [NodeName] = []
    var nextSweep: Instant?
    /// Members that died or left, oldest first.
    var departed: Deque<NodeName> = []
    /// The dead members being redialed, in the order that dialing started.
    var lostDials: [NodeName] = []
    var lostDialsSince = Instant.zero
    var farewells: Deque<Farewell> = []
    /// Set while this node has no connections and peers reject its name as taken.
    var disowned: Disowned?

    // The published view and roster.
    /// The pending changes to the view, each due after the settle time.
    var settling: Deque<Settling> = []
    /// The other members in the view, sorted by name.
    var settled: [Member] = []
    var departures: [Departure] = []
    /// The members that this node heard of when it joined, and that have not entered the view yet.
    var expected: [NodeName] = []
    /// When to stop waiting for `expected`; `nil` if this node started alone and has heard of no member yet.
    var expectedUntil: Instant?
    var viewVersion: UInt64 = 0
    var isViewDirty = false
    var isRosterDirty = false
    var nextRoster = Instant.zero
    /// The last published status. A change bypasses the roster's rate limit.
    var shownStatus = MembershipStatus.joining
    var lastTick: Instant?
    /// The leave is complete, and `left` is due as the last action of this event.
    var isLeaveDone = false

    package init(
        name: NodeName, incarnation: Incarnation, traits: NodeTraits, settings: MembershipSettings, seed: UInt64
    ) {
        self.settings = settings
        generator = SeededGenerator(seed: seed)
        let memberID = MemberID(name, incarnation)
        own = Statement(
            memberID: memberID, born: Stamp(time: 0, incarnation: incarnation),
            traits: traits.isAcceptable ? traits : NodeTraits())
        ring = Ring(of: name)
        endedIncarnations = EndedIncarnations(most: settings.deadRemembered)
        digest = own.fingerprint
    }

    package var name: NodeName { own.memberID.name }
    package var incarnation: Incarnation { own.memberID.incarnation }

    /// A scheduled disconnect from an ended incarnation, delayed so that the node can learn of its death.
    struct Farewell: Equatable {
        var due: Instant
        var memberID: MemberID
    }

    struct Unlinked: Equatable {
        var name: NodeName
        var since: Instant
    }

    /// The times of the first and the latest rejection of this node's name.
    struct Disowned: Equatable {
        var since: Instant
        var last: Instant
    }

    struct Settling: Equatable {
        var due: Instant
        var name: NodeName
    }
}

// MARK: - Lifecycle

extension Membership {
    enum Phase: Equatable {
        /// Not started. → joining
        case idle
        /// → serving, leaving, left
        case joining(Joining)
        /// → unsure, leaving, left
        case serving
        /// Resumed from a long pause and waiting for a member's confirmation. → serving, leaving, left
        case unsure(Doubt)
        /// Announcing the leave. → left
        case leaving(Leave)
        /// Sends no more messages.
        case left
    }

    package var status: MembershipStatus {
        switch phase {
        case .idle, .joining: .joining
        case .serving: own.isDraining && !isCordoned ? .leaving : .serving
        case .unsure: .unsure
        case .leaving: .leaving
        case .left: .left
        }
    }

    var isJoining: Bool {
        if case .joining = phase { true } else { false }
    }

    var isRunning: Bool {
        switch phase {
        case .idle, .left: false
        case .joining, .serving, .unsure, .leaving: true
        }
    }
}

// MARK: - Local requests

extension Membership {
    /// Starts joining, through the configured `seeds` and the addresses that discovery has `found`.
    package mutating func start(
        address: PeerAddress?, seeds: [PeerAddress], found: [PeerAddress], at now: Instant
    ) {
        self.now = now
        guard case .idle = phase else { return }
        digest ^= own.fingerprint
        own.address = address
        // A stamp's time is milliseconds × 65,536.
        own.born = Stamp(time: now.wallMilliseconds &* 65_536, incarnation: own.memberID.incarnation)
        digest ^= own.fingerprint
        lastTick = now
        phase = .joining(Joining(since: now))
        nextProbe = now.advanced(by: fraction(of: settings.probeInterval))
        for seed in seeds { add(Seed(address: seed)) }
        add(candidates: found, at: now)
        sweepJoining()
        armSweep()
    }

    package mutating func setHub(_ hub: HubID, isRunning: Bool, at now: Instant) {
        self.now = now
        let index = own.hubs.firstIndex { $0 >= hub } ?? own.hubs.count
        let isKnown = index < own.hubs.count && own.hubs[index] == hub
        guard isKnown != isRunning, isKnown || own.hubs.count < Limits.hubsPerNode else { return }
        updateStatement { statement in
            if isRunning { statement.hubs.insert(hub, at: index) } else { statement.hubs.remove(at: index) }
            statement.endingHubs.removeAll { $0 == hub }
        }
    }

    /// Announces that the hub is moving its children away and will then stop.
    package mutating func endHub(_ hub: HubID, at now: Instant) {
        self.now = now
        guard own.hubs.contains(hub), !own.endingHubs.contains(hub) else { return }
        updateStatement { statement in
            statement.endingHubs.append(hub)
            statement.endingHubs.sort()
        }
    }

    /// Announces that the node is shutting down, so that its children move away.
    package mutating func drain(at now: Instant) {
        self.now = now
        guard !own.isDraining || isCordoned, phase != .left else { return }
        isCordoned = false
        updateStatement { statement in
            statement.isDraining = true
            statement.isClosed = false
        }
        if isRunning { actions.append(.note(.draining(name))) }
    }

    /// Sets whether the node accepts and keeps children. It remains a serving member.
    package mutating func cordon(_ cordon: Cordon, at now: Instant) {
        self.now = now
        let drains = cordon == .emptied
        let closes = cordon != .open
        // Do nothing if the node is draining for a shutdown, which a cordon cannot cancel, or if nothing would change.
        guard own.isDraining == isCordoned, phase != .left, own.isDraining != drains || own.isClosed != closes else {
            return
        }
        isCordoned = drains
        updateStatement { statement in
            statement.isDraining = drains
            statement.isClosed = closes
        }
        if isRunning, drains { actions.append(.note(.draining(name))) }
    }

    mutating func updateStatement(_ change: (inout Statement) -> Void) {
        digest ^= own.fingerprint
        change(&own)
        own.version += 1
        digest ^= own.fingerprint
        spread(.alive(own))
        isViewDirty = true
        isRosterDirty = true
    }

    /// Takes an unused incarnation after this node was declared dead.
    mutating func renew() {
        let old = own.memberID
        var next = Incarnation(rawValue: generator.next())
        while next.rawValue == 0 || next == old.incarnation || formerIncarnations.contains(next) {
            next = Incarnation(rawValue: generator.next())
        }
        formerIncarnations.append(old.incarnation)
        if formerIncarnations.count > Limits.formerIncarnations { formerIncarnations.removeFirst() }
        _ = endedIncarnations.add(.dead(old, .restarted))
        digest ^= own.fingerprint
        own.memberID.incarnation = next
        own.succeeds = old.incarnation
        own.refutation = 0
        digest ^= own.fingerprint
        // Peers do not answer probes from a dead incarnation.
        pendingProbes.removeAll()
        actions.append(.renew(next))
        actions.append(.note(.renewed(from: old.incarnation, to: next)))
        if case .unsure = phase { restartConfirmation() }
        expectedUntil = now.advanced(by: settings.newcomerTimeout)
        for name in table.keys.sorted() { expect(name) }
        updateStatement { _ in }
    }
}

// MARK: - Numbers and random choices

extension Membership {
    mutating func nextNumber() -> UInt64 {
        lastNumber += 1
        return lastNumber
    }

    mutating func fraction(of duration: Duration) -> Duration {
        .nanoseconds(Int64.random(in: 0...max(0, duration.wholeNanoseconds), using: &generator))
    }

    mutating func chooseLinked(_ count: Int, except name: NodeName? = nil) -> [NodeName] {
        var chosen: [NodeName] = []
        guard ring.count > 2 * count + 2 else {
            var all = (0..<ring.count).map { ring[$0] }.filter { $0 != name && table[$0]?.isLinked == true }
            all.shuffle(using: &generator)
            return Array(all.prefix(count))
        }
        for _ in 0..<(6 * count) where chosen.count < count {
            let one = ring[Int.random(in: 0..<ring.count, using: &generator)]
            guard one != name, !chosen.contains(one), let entry = table[one], entry.isLinked else { continue }
            chosen.append(one)
        }
        return chosen
    }
}
