// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

/// Tombstones of ended incarnations, so that stale gossip cannot revive one (S15). The oldest are evicted first.
struct EndedLives: Hashable {
    private var epitaphs: [Life: Rumour] = [:]
    private var order: Deque<Life> = []
    private let most: Int

    init(most: Int) { self.most = max(1, most) }

    var count: Int { order.count }

    /// The rumour that ended the incarnation: `dead`, `outranked` or `left`.
    subscript(life: Life) -> Rumour? { epitaphs[life] }

    /// - Returns: Whether the incarnation had no tombstone yet.
    mutating func add(_ epitaph: Rumour) -> Bool {
        guard epitaphs.updateValue(epitaph, forKey: epitaph.life) == nil else { return false }
        order.append(epitaph.life)
        if order.count > most, let oldest = order.popFirst() { epitaphs[oldest] = nil }
        return true
    }
}
