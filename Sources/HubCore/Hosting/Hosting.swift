// SPDX-License-Identifier: Apache-2.0

/// What this node runs of one hub. The files beside this one follow a child's life: it starts, leaves or arrives, ends, restarts.
struct Hosting: Hashable, Sendable {
    var children = HostedChildren()

    /// Children that wait for a place among the parallel starts.
    var startQueue = PiecedQueue<SlotReference>()
    /// Children that are being started and are not told to others yet, in the order of their starts.
    var withheld = PiecedQueue<Withheld>()
    var recovery = Recovery()

    let parallelMoves: Int
    /// How many may be leaving at a time, for now.
    var movesAtOnce: Int
    /// Children that wait for a place among those.
    var moveQueue = PiecedQueue<SlotReference>()
    /// When the states that are on their way to other nodes should be there.
    var statesArrived = Instant.zero

    /// Children that a source was promised a place for, which begin here once they have ended there.
    var arrivals: [ExpectedChild] = []
    /// What is offered while as many children arrive as may at once, in the order in which it came.
    var waitingOffers = PiecedQueue<WaitingOffer>()
    /// The moves of those.
    var waitingMoves: Set<Epoch> = []

    /// What other instances left that has yet to be merged, and which of these states came from where.
    var rivals: [RivalState] = []
    var receivedRivals: [Route] = []

    init(parallelMoves: Int) {
        self.parallelMoves = parallelMoves
        movesAtOnce = parallelMoves
    }
}

/// A child whose wish is told to others together with its instance, unless that takes too long.
struct Withheld: Hashable, Sendable {
    var slot: SlotReference
    var until: Instant
}

/// Children whose initializers failed are tried soon, since one of their kind could be made: all that this node hosts are
/// looked through once, bit by bit and in a circle.
struct Recovery: Hashable, Sendable {
    var kinds: Set<ProcessKind> = []
    var place: UInt32 = 0
    var left = 0
    /// When that was last begun for a kind.
    var begun: [ProcessKind: Instant] = [:]
}

/// A child for which this node keeps a place among those that arrive.
struct ExpectedChild: Hashable, Sendable {
    var child: ChildID
    var epoch: Epoch
    var until: Instant
}

/// A child that another node offers.
struct WaitingOffer: Hashable, Sendable {
    var child: ChildID
    var epoch: Epoch
    var makesFirst: Bool
    var source: NodeName
    var life: Incarnation
}
