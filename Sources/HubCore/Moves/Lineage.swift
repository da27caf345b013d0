// SPDX-License-Identifier: Apache-2.0

/// The ancestry of a saved state, which tells a newer state from one that has diverged.
///
/// Within a lineage, a later state may replace an earlier one. A higher epoch does not show that, because nodes take
/// epochs without agreement. So each state names its lineage, and the lineages that it took over from. ``StateChoice``
/// has the rules for comparing them.
package struct Lineage: Hashable, Sendable {
    package var id: ID
    /// The era of the ``ReplicaStoreRoster``, the list of nodes that may have states, when the lineage began.
    package var era: Stamp
    /// The lineages that this one took over from, the most recently added first. A long list loses its end.
    package var earlier: [Point]
    /// Set as long as the state has not changed since this point, and so has no updates of its own.
    package var unchangedSince: Point?
    /// The last state that all replicas had acknowledged when this one was taken, or else the one that its instance
    /// began with. Only for synchronous kinds, whose replies wait for the replicas.
    package var confirmed: Point?

    package init(_ id: ID, era: Stamp, earlier: [Point] = [], unchangedSince: Point? = nil) {
        self.id = id
        self.era = era
        self.earlier = earlier
        self.unchangedSince = unchangedSince
    }

    package struct ID: Hashable, Sendable {
        /// The epoch in which the lineage began. Lineages that began with no state have the era here instead, so that
        /// all empty starts of one era count as the same beginning.
        package var stamp: Stamp
        /// 0 for the lineage that an instance begins with. It counts up as the running instance branches off others.
        package var number: UInt32
        /// How many nodes hold a state of this lineage before a synchronous call is acknowledged.
        package var copies: UInt16

        package init(_ stamp: Stamp, number: UInt32, copies: Int) {
            self.stamp = stamp
            self.number = number
            self.copies = UInt16(clamping: copies)
        }

        /// The lineage of states from a version of the library that recorded none.
        package static let zero = ID(.zero, number: 0, copies: 0)
        /// The lineage of the records that mark a process as stopped.
        package static let stop = ID(.zero, number: 1, copies: 0)
    }

    /// A position in a lineage, by epoch and number of finished method calls. It stands for all states up to there.
    package struct Point: Hashable, Sendable {
        package var lineage: ID
        package var epoch: Epoch
        package var turns: UInt64

        package init(_ lineage: ID, _ epoch: Epoch, turns: UInt64) {
            self.lineage = lineage
            self.epoch = epoch
            self.turns = turns
        }

        /// The position before the first state of a process.
        package static let nothing = Point(.zero, .none, turns: 0)
    }
}

extension Lineage {
    /// Returns evidence that this state has diverged from `other`: the starting epoch of its newest lineage, if `other`
    /// does not descend from that one. `nil` if it does, or if `other`'s list of ancestors is full, and so may be cut
    /// short.
    package func apart(from other: Lineage) -> Stamp? {
        guard other.earlier.count < Limits.earlierLineages else { return nil }
        let known = Set([other.id.stamp] + other.earlier.map(\.lineage.stamp))
        // Only first lineages count. A branch carries the epoch of an instance that may have begun before the fork.
        var lineages = [id]
        lineages += earlier.map(\.lineage)
        let own: Stamp? = lineages.filter { $0.number == 0 && $0 != .zero }.map(\.stamp).max()
        return own.flatMap { known.contains($0) ? nil : $0 }
    }
}
