// SPDX-License-Identifier: Apache-2.0

/// The properties by which copies of a child's state are ranked.
package struct RankedCopy: Equatable, Sendable {
    package var node: NodeName
    /// The epoch under which its state was taken.
    package var epoch: Epoch
    /// How many turns had finished then.
    package var version: UInt64

    package init(node: NodeName, epoch: Epoch, version: UInt64 = 0) {
        self.node = node
        self.epoch = epoch
        self.version = version
    }
}

/// Picks a copy when two active ones conflict.
package enum CopyRule {
    /// The winner of a conflict: the higher version, so that a fresh start never beats accumulated state, then the
    /// higher epoch. Both sides get the same result.
    package static func survivor(of left: RankedCopy, _ right: RankedCopy) -> RankedCopy {
        if left.version != right.version { return left.version > right.version ? left : right }
        return left.epoch > right.epoch ? left : right
    }
}
