// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

/// A FIFO queue of finished starts, stops and changes whose answers wait until enough members have acknowledged their
/// registry entry. A member that has the entry is a *holder*.
///
/// Each requesting node has its own queues, because it counts as a holder for its own requests. Its starts queue apart,
/// because only they wait for a quorum.
package struct HolderQueue: Equatable, Sendable {
    private var queues: [RequesterQueue] = []

    private struct RequesterQueue: Hashable, Sendable {
        var asker: NodeName
        var hasStarts: Bool
        var entries = Deque<Entry>()
    }

    package struct Entry: Hashable, Sendable {
        package var item: ItemPlace
        package var slot: Slot
        /// The entry's position in this node's log of registry changes. A holder has acknowledged the log up to there.
        package var position: UInt64

        package init(item: ItemPlace, slot: Slot, position: UInt64) {
            self.item = item
            self.slot = slot
            self.position = position
        }
    }

    package init() {}

    package var isEmpty: Bool { queues.allSatisfy { $0.entries.isEmpty } }

    package mutating func append(_ entry: Entry, asker: NodeName, isStart: Bool = false) {
        let index =
            queues.firstIndex { $0.asker > asker || ($0.asker == asker && $0.hasStarts == isStart) } ?? queues.count
        if index == queues.count || queues[index].asker != asker {
            queues.insert(RequesterQueue(asker: asker, hasStarts: isStart), at: index)
        }
        queues[index].entries.append(entry)
    }

    /// Removes up to `limit` items whose entry is sufficiently replicated.
    ///
    /// - Parameter isHeld: whether enough members hold the entry written at this position.
    package mutating func take(limit: Int, hasQuorum: Bool = true, _ isHeld: (UInt64, NodeName) -> Bool) -> [Entry] {
        var taken: [Entry] = []
        for index in queues.indices where hasQuorum || !queues[index].hasStarts {
            while taken.count < limit, let entry = queues[index].entries.first,
                isHeld(entry.position, queues[index].asker)
            {
                taken.append(queues[index].entries.removeFirst())
            }
        }
        if !taken.isEmpty { queues.removeAll { $0.entries.isEmpty } }
        return taken
    }
}
