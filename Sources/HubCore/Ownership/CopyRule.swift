// SPDX-License-Identifier: Apache-2.0

/// The properties by which copies of a child's state are ranked.
package struct RankedCopy: Hashable, Sendable {
    package var node: NodeName
    /// The epoch under which its state was taken.
    package var epoch: Epoch
    /// How many turns had finished then.
    package var version: UInt64
    /// Whether all of the state arrived.
    package var isComplete: Bool

    package init(node: NodeName, epoch: Epoch, version: UInt64 = 0, isComplete: Bool = true) {
        self.node = node
        self.epoch = epoch
        self.version = version
        self.isComplete = isComplete
    }
}

/// Picks a copy when the active one is lost, or when two active ones conflict.
package enum CopyRule {
    /// The complete copy to activate after a loss: the one with the highest epoch, then the highest version.
    ///
    /// - Parameter order: the placement order, which breaks ties.
    /// - Returns: `nil` if there is no complete copy: the owner starts fresh.
    package static func successor(among copies: [RankedCopy], order: [NodeName]) -> RankedCopy? {
        copies.filter(\.isComplete).max { isWorse($0, than: $1, order) }
    }

    private static func isWorse(_ left: RankedCopy, than right: RankedCopy, _ order: [NodeName]) -> Bool {
        if left.epoch != right.epoch { return left.epoch < right.epoch }
        if left.version != right.version { return left.version < right.version }
        let ranks = (rank(left.node, in: order), rank(right.node, in: order))
        return ranks.0 == ranks.1 ? left.node > right.node : ranks.0 > ranks.1
    }

    private static func rank(_ node: NodeName, in order: [NodeName]) -> Int {
        order.firstIndex(of: node) ?? order.count
    }

    /// The winner of a conflict: the higher version, so that a fresh start never beats accumulated state, then the
    /// higher epoch. Both sides get the same result.
    package static func survivor(of left: RankedCopy, _ right: RankedCopy) -> RankedCopy {
        if left.version != right.version { return left.version > right.version ? left : right }
        return left.epoch > right.epoch ? left : right
    }
}
