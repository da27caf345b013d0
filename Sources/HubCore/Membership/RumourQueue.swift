// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

/// Rumours awaiting retransmission: the newest first, then the least often sent.
struct RumourQueue: Hashable {
    private struct Item: Hashable {
        var rumour: Rumour
        var told: Int
    }

    private var items: Deque<Item> = []

    var isEmpty: Bool { items.isEmpty }
    var count: Int { items.count }

    /// Adds a rumour, dropping the last one if the queue is full.
    mutating func add(_ rumour: Rumour) {
        items.prepend(Item(rumour: rumour, told: 0))
        if items.count > Limits.rumours { items.removeLast() }
    }

    /// Appends as many rumours as fit in a message. Drops those that are obsolete or have been sent `repeats` times.
    mutating func take(into rumours: inout [Rumour], repeats: Int, isTrue: (Rumour) -> Bool) {
        var bytes = rumours.reduce(0) { $0 + $1.roughBytes }
        for _ in 0..<items.count {
            guard rumours.count < Limits.rumoursPerMessage, var item = items.popFirst() else { return }
            guard isTrue(item.rumour) else { continue }
            let size = item.rumour.roughBytes
            guard rumours.isEmpty || bytes + size <= Limits.rumourBytesPerMessage else {
                items.prepend(item)
                return
            }
            bytes += size
            rumours.append(item.rumour)
            item.told += 1
            if item.told < repeats { items.append(item) }
        }
    }
}
