// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

/// Tombstones of ended incarnations, so that stale gossip cannot revive one (S15). The oldest are evicted first.
struct EndedIncarnations: Equatable {
    private var epitaphs: [MemberID: MemberUpdate] = [:]
    private var order: Deque<MemberID> = []
    private let most: Int

    init(most: Int) { self.most = max(1, most) }

    var count: Int { order.count }

    /// The update that ended the incarnation: `dead`, `outranked` or `left`.
    subscript(memberID: MemberID) -> MemberUpdate? { epitaphs[memberID] }

    /// - Returns: Whether the incarnation had no tombstone yet.
    mutating func add(_ epitaph: MemberUpdate) -> Bool {
        guard epitaphs.updateValue(epitaph, forKey: epitaph.memberID) == nil else { return false }
        order.append(epitaph.memberID)
        if order.count > most, let oldest = order.popFirst() { epitaphs[oldest] = nil }
        return true
    }
}
