// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

/// One node's replica of which children should run and where they do, and the protocol that synchronizes the replicas.
///
/// - Of two desired entries, the one with the later stamp wins. A stop writes a tombstone.
/// - A *copy* is a node's record of its own instance of a child. Only that node writes it. A node's copies form its
///   slice. Entries and copies are kept apart, so that a lost event never loses a child.
/// - Changes are pushed as *deltas*. A periodic *exchange* compares two replicas, and repairs what was missed.
/// - Tombstones up to the *horizon* may have been garbage-collected, so an unknown entry that old is rejected.
///
/// The registry makes no decisions: the hub's state machine writes to it and is notified through ``RegistryAction``.
/// Unless documented otherwise, no call does work proportional to the number of children.
package struct Registry: Sendable {
    package let node: NodeName
    package internal(set) var hubBoot: HubBoot
    package let settings: RegistrySettings
    var clock: StampClock

    var table = SlotTable(bits: Self.bucketBits)
    var desiredEntries = Column<DesiredRow>()
    var extras = Pool<DesiredExtra>(blank: DesiredExtra())
    var kinds = KindNames()
    var tags = TagIndex()
    var families = Families()
    /// Empty unless the hub's distribution uses load.
    var costs = NodeCosts()
    /// The children with a grace period in each slice that was lost, until the view shows what became of its node.
    var lastHosted: [Incarnation: [ProcessKind: [ChildID]]] = [:]

    var copies = Pool<CopyRow>(blank: CopyRow())
    var targets = Pool<CopyTarget>(blank: CopyTarget())
    /// The local slice comes first.
    var slices: [Slice]

    /// The locally written entries, in order.
    var log = NumberedLog()
    /// The hash and the number of the desired entries in each bucket of the table, which exchanges compare.
    var digests = [UInt64](repeating: 0, count: 1 << Self.bucketBits)
    var digestCounts = [UInt32](repeating: 0, count: 1 << Self.bucketBits)
    /// The XOR of all bucket digests.
    var digest: UInt64 = 0
    package internal(set) var counts = Counts()

    /// For each hosted child that has moved here, the time part of the epoch that the move assigned to it.
    var arrivedUnder: [Slot: UInt64] = [:]

    var tombstones = ChunkedQueue<Tombstone>()
    var sleepers = ChunkedQueue<Tombstone>()
    /// Tombstones at or below this stamp may have been collected.
    package internal(set) var horizon = Stamp.zero
    /// The position of the sweep through `tombstones` after the horizon was raised.
    var sweep: Int?
    /// Whether tombstones have expired or exceed the limit.
    var isCollecting = false

    var peers: [RegistryPeer] = []
    /// Whether a view has ever had another member.
    var hasMet = false
    /// When this node last met members that may run children it does not know of: when it joined or rejoined, or
    /// learned of new children in its first exchange with a peer.
    var metAt: Instant?
    /// Whether this node has just joined, and has yet to reach members that it has heard of.
    var isViewPartial = false
    /// The hub's verdict. See ``register(_:at:into:)``.
    var hasQuorum = true
    /// The number of direct recipients, or `nil` if this node sends to all members.
    package internal(set) var fanout: Int?
    /// Whether the set of relaying members changed, so that ``choose(_:among:at:)`` must be called again.
    package internal(set) var needsChoice = false
    /// With gossip, how far the local log and the local slice may be sent. A new direct recipient starts from there.
    var sentEntries: UInt64 = 0
    var releasedCopies: UInt64 = 0
    /// Incarnations that left the settled view. Messages cannot add them again.
    var gone: Deque<Incarnation> = []
    /// Oldest first.
    var vacancies: Deque<Vacancy> = []
    /// When to query the next vacancy's host.
    var vacanciesDue: Instant?
    /// The last number given to a delta, an exchange or a vacancy.
    var lastNumber: UInt64 = 0
    var receiptsDue: Instant?
    /// Whether there may be changes to send to peers.
    package internal(set) var hasNews = false
    /// Whether the last flush ran out of budget before it had sent all that peers have room for.
    var isFlushBehind = false
    /// Whether starts and stops can be accepted: the first full exchange is done, or the node is alone.
    package internal(set) var isReady = false

    /// Whether this hub boot has completed a full exchange. Until then it does not collect tombstones, because the
    /// raised horizon would cover entries that it has not received yet.
    var isCaughtUp = false

    /// Children whose entry or copies changed, queued for the machine.
    var dirty = ChunkedQueue<UInt32>()
    /// Entries to persist, and entries to delete from the store.
    var unrecorded = ChunkedQueue<UInt32>()
    var forgotten: [DesiredKey] = []
    /// The horizon that was last handed out to be persisted.
    var recordedHorizon = Stamp.zero

    package internal(set) var work = WorkMeter()

    static var bucketBits: Int { 12 }

    package struct Counts: Equatable, Sendable {
        package var running = 0
        package var stopped = 0
        /// Entries with a recorded placement.
        package var placed = 0
        package var refusedStamps: UInt64 = 0
        /// Running entries that were dropped because they were older than a peer's horizon.
        package var covered: UInt64 = 0
    }

    /// - Parameter clock: the clock of an earlier hub boot on this incarnation. It ensures that the new boot has a
    ///   later birth and distinct epochs, even if the wall clock was set back.
    package init(
        node: NodeName, incarnation: Incarnation, at now: Instant, settings: RegistrySettings = RegistrySettings(),
        clock: StampClock? = nil
    ) {
        self.node = node
        self.settings = settings
        self.clock = clock ?? StampClock(incarnation: incarnation)
        self.clock.become(incarnation)
        hubBoot = HubBoot(node: node, birth: self.clock.mint(at: now))
        slices = [Slice(hubBoot: hubBoot)]
    }

    @inline(__always)
    package var totalWork: UInt64 { work.units &+ table.work.units &+ log.work.units &+ tags.work }
}

// MARK: - Stamps

extension Registry {
    /// A stamp above all that this node has seen, for a desired entry or an activation.
    package mutating func mint(at now: Instant) -> Stamp { clock.mint(at: now) }

    package mutating func mintEpoch(at now: Instant) -> Epoch { Epoch(clock.mint(at: now)) }

    /// Advances the clock to a received stamp.
    ///
    /// - Returns: whether the stamp is plausible. One more than a year ahead is refused and counted.
    package mutating func observe(
        _ stamp: Stamp, from node: NodeName, at now: Instant, into actions: inout [RegistryAction]
    ) -> Bool {
        if clock.observe(stamp, at: now) { return true }
        counts.refusedStamps += 1
        actions.append(.refusedStamp(stamp, from: node))
        return false
    }
}

extension Registry: Hashable {
    package func hash(into hasher: inout Hasher) {
        hasher.combine(hubBoot)
        hasher.combine(digest)
        hasher.combine(slices)
    }
}
