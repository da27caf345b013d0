// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

/// Updates awaiting retransmission: the newest first, then the least often sent.
struct MemberUpdateQueue: Equatable {
    private struct Item: Equatable {
        var update: MemberUpdate
        var sendCount: Int
    }

    private var items: Deque<Item> = []

    var isEmpty: Bool { items.isEmpty }
    var count: Int { items.count }

    /// Adds an update, dropping the last one if the queue is full.
    mutating func add(_ update: MemberUpdate) {
        items.prepend(Item(update: update, sendCount: 0))
        if items.count > Limits.updates { items.removeLast() }
    }

    /// Appends as many updates as fit in a message. Drops those that are obsolete or have been sent `repeats` times.
    mutating func take(into updates: inout [MemberUpdate], repeats: Int, isTrue: (MemberUpdate) -> Bool) {
        var bytes = updates.reduce(0) { $0 + $1.roughBytes }
        for _ in 0..<items.count {
            guard updates.count < Limits.memberUpdatesPerMessage, var item = items.popFirst() else { return }
            guard isTrue(item.update) else { continue }
            let size = item.update.roughBytes
            guard updates.isEmpty || bytes + size <= Limits.memberUpdateBytesPerMessage else {
                items.prepend(item)
                return
            }
            bytes += size
            updates.append(item.update)
            item.sendCount += 1
            if item.sendCount < repeats { items.append(item) }
        }
    }
}
