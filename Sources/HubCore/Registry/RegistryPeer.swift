// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

/// The ``Registry``'s replication state for one incarnation of another node: which changes (deltas) were sent and
/// acknowledged, and the progress of the exchange that compares the two registries.
///
/// A delta carries desired entries in the order of the local log. It also carries rows of a slice.
struct RegistryPeer: Equatable, Sendable {
    let name: NodeName
    let incarnation: Incarnation
    /// The start time that identifies the peer's run of the hub, known from its first message.
    var birth: Stamp?
    var isMember = false
    /// Whether another incarnation of the node is connected, so that nothing is sent to this one.
    var isSuperseded = false
    /// Whether the peer last reported that its first exchange is done.
    var isReady = false
    /// Whether an exchange with the peer has completed since either side last started or rejoined.
    var isExchanged = false

    /// The deltas in flight, oldest first.
    var flights: [DeltaFlight] = []
    var resendAt: Instant?
    var attempts = 0

    /// The local log position when the peer was added or fell behind. It gets older entries through an exchange.
    var base: UInt64
    var desiredSent: UInt64
    /// Everything between the base and here is acknowledged.
    var desiredAcknowledged: UInt64
    /// The log position covered by the last completed exchange.
    var exchangedUpTo: UInt64 = 0
    /// The progress of sending this node's slice, and the slices that this node relays.
    var own = SliceStream(slice: Slice.own)
    var relays: [SliceStream] = []

    /// Whether the peer gossips, or `nil` until it has reported that.
    var relaysChanges: Bool?
    /// Whether the peer may run unregistered children; `nil` until its first summary.
    var hasHashRange: Bool?
    /// `false` for a node of 1.6, as its first summary shows. Until then it is assumed to be newer.
    var knowsParents = true
    /// Whether it is newer than 2.0; `nil` until its first summary.
    var knowsStarts: Bool?
    /// With gossip, a node sends its changes only to a few members, who relay them. Whether the peer is one of those.
    var isRecipient = false
    /// The members to which this node relays the peer's changes.
    var next: [NodeName] = []
    /// Whether this node sends its changes to the peer itself: without gossip, to a recipient, or while ``isDirect(at:)``.
    var getsChangesDirectly = true
    /// A peer that this node coordinates with, as in a move, cannot wait for gossip. It gets changes directly until this
    /// instant, and until it has acknowledged `directUpTo`.
    var directUntil = Instant(nanoseconds: .min)
    var directUpTo: UInt64 = 0
    /// Children whose entries are queued to be relayed to the peer.
    var passing: Deque<UInt32> = []

    /// Delayed acknowledgements of the peer's latest deltas.
    var owed: [Receipt] = []

    /// The exchange that this node started.
    var round: ExchangeRound?
    /// How many exchanges in a row were abandoned while a wake or a takeover waited for them.
    var abandonedRounds = 0
    /// The copies that this peer knows, and that must arrive before a takeover.
    var awaitedSlices: AwaitedSlices?
    /// The exchange that the peer started.
    var answered: Answered?
    var roundDue: Instant
    /// When the peer is dropped unless it has become a member.
    var nonMemberUntil: Instant

    init(_ name: NodeName, _ incarnation: Incarnation, base: UInt64, at now: Instant) {
        self.name = name
        self.incarnation = incarnation
        self.base = base
        desiredSent = base
        desiredAcknowledged = base
        roundDue = now
        nonMemberUntil = now.advanced(by: Limits.nonMemberTime)
    }

    /// The scope of an exchange that the peer started.
    struct Answered: Equatable, Sendable {
        var round: UInt64
        /// The local log position at the start.
        var position: UInt64
        /// The number that the local replica of the peer's slice must reach.
        var sliceTarget: UInt64
        var horizon: Stamp
        var isCompleted = false
    }

    func isDirect(at now: Instant) -> Bool { now < directUntil || desiredAcknowledged < directUpTo }

    var rowsInFlight: Int { flights.reduce(0) { $0 + ($1.isAcknowledged ? 0 : $1.rows) } }

    // These run for every message and nearly always return `nil`. They are `mutating` to avoid copying the peer.

    @inline(never)
    mutating func comparedRound() -> ExchangeRound? { round?.isCompared == true ? round : nil }

    @inline(never)
    mutating func completedAnswer() -> Answered? { answered?.isCompleted == true ? answered : nil }

    /// Returns whether the peer has received the entry at `position`, through an exchange or a delta.
    func holds(_ position: LogPosition) -> Bool {
        position.number <= exchangedUpTo || (position.number > base && position.number <= desiredAcknowledged)
    }

    /// Moves the cursors that point at an unlinked row to the previous row.
    mutating func leave(_ index: UInt32, for previous: UInt32, in slice: UInt16) {
        if own.slice == slice, own.cursor == index { own.cursor = previous }
        for relay in relays.indices where relays[relay].slice == slice && relays[relay].cursor == index {
            relays[relay].cursor = previous
        }
    }
}

struct DeltaFlight: Equatable, Sendable {
    var number: UInt64
    /// The local log position of the delta's last entry.
    var desiredEntries: UInt64
    var rows: Int
    /// The slice that the delta relays, if any.
    var relay: UInt16?
    /// The children whose entries the delta relays.
    var passed: [UInt32] = []
    var isAcknowledged = false
}

/// How far one slice has been sent to a peer, by the numbers of its changes. A *resync* sends all of it again.
struct SliceStream: Equatable, Sendable {
    var slice: UInt16
    var acknowledged: UInt64 = 0
    var sent: UInt64 = 0
    /// The last row sent, or an earlier one. `none` means the head of the list.
    var cursor = UInt32.none
    /// During a resync, the slice's number when it started. Removals up to that number need not be sent.
    var whole: UInt64?
    /// The number of the last delta before the stream was rewound.
    var restarted: UInt64 = 0

    func isAtSamePosition(of other: SliceStream) -> Bool {
        slice == other.slice && sent == other.sent && cursor == other.cursor && whole == other.whole
    }
}

/// An exchange that this node has started. It compares the children in *buckets*, by the hashes of their ids.
struct ExchangeRound: Equatable, Sendable {
    let number: UInt64
    /// The local log position at the start. The exchange covers all entries up to it.
    let position: UInt64
    let horizon: Stamp
    var retryAt: Instant
    var attempts = 0
    var theirs: Summary?
    /// The number that the local replica of the peer's slice must reach.
    var sliceTarget: UInt64 = 0
    /// Rows that the peer has in each bucket.
    var counts: [UInt32] = []
    /// A stack of the buckets still to compare.
    var queue: [UInt16] = []
    /// Buckets whose keys were sent, message by message.
    var asked: [[UInt16]] = []
    var passes: [UInt16: Int] = [:]
    /// Whether a bucket failed to converge, in which case the peer's horizon is not adopted.
    var isIncomplete = false
    var isCompared: Bool { theirs != nil && queue.isEmpty && asked.isEmpty }
}

// Defined on the round to work in place: it is expensive to copy.
extension ExchangeRound {
    /// An empty `keys` message, or `nil` if no buckets are left or too many messages are in flight.
    mutating func beginKeys() -> BucketKeys? {
        asked.count < 2 && !queue.isEmpty ? BucketKeys(round: number, horizon: horizon, buckets: []) : nil
    }

    /// Dequeues the next bucket if its local and remote rows together fit in `room`.
    mutating func takeBucket(of room: Int, beside own: [UInt32]) -> (index: UInt16, rows: Int)? {
        guard let index = queue.last else { return nil }
        let rows = Int(own[Int(index)]) + Int(counts[Int(index)])
        guard rows <= room else { return nil }
        queue.removeLast()
        return (index, rows)
    }

    /// - Returns: whether the bucket may be compared once more in this exchange.
    mutating func countPass(of index: UInt16) -> Bool {
        let count = passes[index, default: 0] + 1
        passes[index] = count
        if count <= Limits.bucketPasses { return true }
        isIncomplete = true
        return false
    }
}
