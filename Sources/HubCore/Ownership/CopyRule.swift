// SPDX-License-Identifier: Apache-2.0

/// The properties by which two conflicting instances of a child are ranked.
package struct RankedCopy: Equatable, Sendable {
    package var node: NodeName
    /// The stamp that orders the instance among those of its child; a later instance has a higher one.
    package var epoch: Epoch
    /// How many turns the instance has finished.
    package var version: UInt64 = 0
}

/// Picks the survivor when a child has two active instances, as after a partition.
package enum CopyRule {
    /// The winner of a conflict: the higher version, so that a fresh start never beats accumulated state, then the
    /// higher epoch. Both sides get the same result.
    package static func survivor(of left: RankedCopy, _ right: RankedCopy) -> RankedCopy {
        if left.version != right.version { return left.version > right.version ? left : right }
        return left.epoch > right.epoch ? left : right
    }
}
