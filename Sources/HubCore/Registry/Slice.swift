// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

/// The copies of one hub boot (one run of the hub on a node), as a list in which each change gets the next number. Only
/// that boot writes the slice; all other nodes replicate it.
///
/// A peer normally gets the changes after the last number that it has. Removals are kept only for a while, and then
/// *trimmed*. A peer that has missed a trimmed removal needs a *resync*: it gets all rows again, in ranges, and at the
/// end drops those that did not come.
struct Slice: Hashable, Sendable {
    static var own: UInt16 { 0 }

    var hubBoot: HubBoot
    var state = State.live
    /// All changes up to this number are applied. For the local slice, the last number assigned.
    var number: UInt64 = 0
    /// The XOR of the digests of the rows in `list`.
    var hash: UInt64 = 0
    /// The copies, ordered by number.
    var list = Ends()
    /// Copies that arrived out of order. In the local slice, those of unregistered children.
    var loose = Ends()
    var count = 0
    /// Removed copies, ordered by number, kept for lagging peers.
    var removals: Deque<Removal> = []
    /// Removals up to this number are no longer sent.
    var trimmed: UInt64 = 0
    /// Set during a resync, a transfer of the whole slice.
    var resync: Resync?
    /// Set when a hash mismatch requires a resync. No other peer is asked for the slice before this instant.
    var doubted: Instant?
    /// Buffered out-of-order ranges, unsorted.
    var early: [SliceRange] = []

    enum State: UInt8, Hashable, Sendable {
        /// → lost
        case live = 0
        /// The hub boot ended. Its copies are ignored and removed incrementally. → free
        case lost = 1
        /// The index can be reused. → live
        case free = 2
    }

    struct Ends: Hashable, Sendable {
        var head = UInt32.none
        var tail = UInt32.none

        mutating func append(_ index: UInt32) -> UInt32 {
            if tail == .none { head = index }
            defer { tail = index }
            return tail
        }
    }

    struct Removal: Hashable, Sendable {
        var number: UInt64
        var child: ChildID
    }

    /// The progress of a resync. Ranges may come from several senders, which differ in how current they are and in
    /// which removals they have trimmed.
    struct Resync: Hashable, Sendable {
        /// The rows up to this change number have arrived.
        var number: UInt64 = 0
        /// The lowest `top` (latest change number) of all senders. No received row had been removed by this number.
        var floor = UInt64.max
        /// The highest `top` of all senders. The resync ends there, so that it covers rows changed in the meantime.
        var top: UInt64 = 0
        /// Removals up to this number may have been omitted.
        var trimmed: UInt64 = 0
        /// The first row written by the resync. Rows before it in the list are stale.
        var first = UInt32.none
        /// All ranges have arrived, and the stale rows are still being removed.
        var isClosing = false

        /// Whether a sender that trimmed its removals up to this number can continue the resync. Each such removal must
        /// either have been received, or concern a row that was never received.
        func canContinue(with sendersTrimmed: UInt64) -> Bool { !isClosing && sendersTrimmed <= max(number, floor) }

        mutating func extend(by range: SliceRange) {
            guard range.to > number else { return }
            number = range.to
            floor = min(floor, range.top)
            top = max(top, range.top)
            trimmed = max(trimmed, range.trimmed)
        }
    }

    /// Whether a hash mismatch was found, and the resync has not ended yet.
    var hasHashMismatch: Bool { doubted != nil }

    /// Whether a range is too old for a resync. It would either undo applied changes, or predate removals that another
    /// sender has trimmed, which would restart the resync.
    func isBehind(_ range: SliceRange) -> Bool { needsResync(range.trimmed) && isBehind(range.top) }

    /// Whether a peer whose slice ends at `top` is too far behind to serve a resync.
    func isBehind(_ top: UInt64) -> Bool { top < max(number, resync?.trimmed ?? 0) }

    /// Whether a resync is needed, given a sender that trimmed its removals up to `trimmed`. A started resync must
    /// finish, because until then the list is not ordered by number.
    func needsResync(_ trimmed: UInt64) -> Bool {
        hasHashMismatch || number < trimmed || resync.map { !$0.isClosing } ?? false
    }

    // Defined on `Slice` to work in place: a slice is expensive to copy.

    /// Puts a copy at the end of the list.
    ///
    /// - Returns: the previous tail, and whether the copy is the first row of the current resync.
    mutating func link(_ index: UInt32, _ digest: UInt64) -> (tail: UInt32, isFirst: Bool) {
        hash ^= digest
        let isFirst = resync?.first == UInt32.none
        if isFirst { resync?.first = index }
        return (list.append(index), isFirst)
    }

    /// The number after which this node needs rows.
    var position: UInt64 {
        guard let resync, !resync.isClosing else { return number }
        return resync.number
    }
}
