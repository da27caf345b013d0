// SPDX-License-Identifier: Apache-2.0

/// The part of ``HubMachine`` that manages the children which this node runs. This file has its state. The extensions
/// start, move, restart and end their instances.
struct Hosting: Equatable, Sendable {
    var children = HostedChildren()

    var starts: WaitingStarts
    /// Starting children that are not published yet, in start order.
    var withheld = ChunkedQueue<Withheld>()
    var unacknowledged = UnacknowledgedStarts()
    var recovery = RetryScan()
    /// At most one for each child. It is forgotten with the child's entry.
    var updates: [Slot: ArgumentUpdate] = [:]
    /// The children that each running initializer waits for, and that therefore do not wait for it.
    var awaitedByInitializers: [Slot: Set<ChildID>] = [:]

    let parallelMoves: Int
    /// The current, adaptive limit on outgoing moves.
    var movesAtOnce: Int
    var moveQueue = ChunkedQueue<SlotReference>()
    /// When all outgoing state transfers are expected to be complete.
    var transfersEndAt = Instant.zero

    /// Reservations for children that start here after they have ended at their source.
    var arrivals: [ExpectedChild] = []
    /// Offers held back by the limit on incoming moves, oldest first.
    var waitingOffers = ChunkedQueue<WaitingOffer>()
    /// The epochs of `waitingOffers`, so that a repeated offer is queued once.
    var waitingMoves: Set<Epoch> = []

    /// Duplicates' states that await merging. `receivedDuplicates` records their senders for deduplication.
    var duplicates: [ChildID: [DuplicateState]] = [:]
    var receivedDuplicates: Set<Route> = []
    var duplicateOrder = ChunkedQueue<Route>()

    init(parallelStarts: Int, parallelMoves: Int) {
        starts = WaitingStarts(permits: parallelStarts)
        self.parallelMoves = parallelMoves
        movesAtOnce = parallelMoves
    }
}

/// A new child that peers are not told of until it runs or `until` passes. That saves one message per start.
struct Withheld: Equatable, Sendable {
    var slot: SlotReference
    var until: Instant
}

/// An incremental, circular scan of the hosted children. It retries failed initializers early after one of the same
/// kind has succeeded.
struct RetryScan: Equatable, Sendable {
    var kinds: Set<ProcessKind> = []
    var place: UInt32 = 0
    var left = 0
    /// When the last scan started for each kind.
    var begun: [ProcessKind: Instant] = [:]
}

/// A reservation for an incoming move.
struct ExpectedChild: Equatable, Sendable {
    var child: ChildID
    var epoch: Epoch
    var until: Instant
    var ownsState: Bool?
    var stop: HandedStop?
}

struct WaitingOffer: Equatable, Sendable {
    var child: ChildID
    /// The epoch proposed for the new instance. It also identifies the move.
    var epoch: Epoch
    /// Whether the new instance is made before the old one ends.
    var makesFirst: Bool
    /// The source's ``HostedChild/ownsState``, if it was sent.
    var ownsState: Bool?
    var stop: HandedStop?
    var source: NodeName
    var incarnation: Incarnation
}
