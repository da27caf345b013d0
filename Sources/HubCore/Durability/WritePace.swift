// SPDX-License-Identifier: Apache-2.0

/// How long a store takes for its writes.
struct WritePace: Sendable {
    /// The time of a write that waits for nothing, which is mostly the distance to the store.
    private var quickest: Duration?
    /// The time beyond that for each record of the last write.
    private var lastCost = Duration.zero
    /// The time for each record, while the store limits how many are written.
    private(set) var recordTime: Duration?

    /// After this time, a write holds up the others.
    var lateAfter: Duration { Limits.lateWrite + (quickest ?? Limits.slowWrite) * 2 }

    /// - Parameter isFull: whether more records waited than a batch takes.
    mutating func written(_ count: Int, isFull: Bool, took time: Duration) {
        // It creeps up, because the store may have moved away.
        let least = min(time, quickest.map { $0 + max($0 / 64, .microseconds(10)) } ?? time)
        let cost = (isFull ? time : time - least) / max(1, count)
        let isLimit = isFull || (count >= Limits.paceItems && time - least >= Limits.slowWrite)
        // One slow write may have been a lock or a failover.
        recordTime = isLimit ? min(cost, lastCost) : nil
        quickest = least
        lastCost = cost
    }
}
