// SPDX-License-Identifier: Apache-2.0

package import HubCore

/// A node's own store that can tell which states have changed, so that a reader can keep a cache current.
package protocol ChangeListing: HubStore {
    /// See ``ChangeLog/changes(of:after:limit:)``. A change is logged once it can be read, and before its write returns.
    func changes(of hub: HubID, after mark: ChangeLog.Mark?, limit: Int) async throws -> ChangeLog.Page
}

/// Remembers in memory which states of a store were written or deleted, from the first time that somebody asks.
package struct ChangeLog: Sendable {
    /// A position in one log. A directory gets a new log whenever it is opened.
    package struct Mark: Equatable, Sendable {
        package var log: UInt64
        package var number: UInt64

        package init(log: UInt64, number: UInt64) { (self.log, self.number) = (log, number) }
    }

    package struct Page: Sendable {
        /// `nil` if the log does not reach back far enough, so that any state may have changed.
        package var children: [ChildID]?
        /// Where the next page begins.
        package var end: Mark

        package init(children: [ChildID]?, end: Mark) { (self.children, self.end) = (children, end) }
    }

    private var end = Mark(log: .random(in: 0 ... .max), number: 0)
    private var entries: [(number: UInt64, key: StoredRecord.Key)] = []
    /// The log has the last change of every state that has changed after this number.
    private var start: UInt64 = 0
    private var countAfterCompaction = 0
    private var isAsked = false
    private let capacity: Int

    /// - Parameter capacity: how many different states it remembers at least.
    package init(capacity: Int = 100_000) { self.capacity = capacity }

    package mutating func add(_ key: StoredRecord.Key) {
        guard isAsked, key.part == .state else { return }
        end.number += 1
        entries.append((end.number, key))
        if entries.count > 2 * countAfterCompaction + 64 { compact() }
    }

    /// Keeps only the last change of each state, and drops the oldest beyond the capacity.
    private mutating func compact() {
        var seen = Set<StoredRecord.Key>(minimumCapacity: countAfterCompaction)
        entries = entries.reversed().filter { seen.insert($0.key).inserted }.reversed()
        if let last = entries.dropLast(capacity).last {
            start = last.number
            entries.removeFirst(entries.count - capacity)
        }
        countAfterCompaction = entries.count
    }

    /// The next `limit` changes of a hub's states. A shorter page is the last.
    package mutating func changes(of hub: HubID, after mark: Mark?, limit: Int) -> Page {
        isAsked = true
        guard let mark, mark.log == end.log, (start...end.number).contains(mark.number) else {
            return Page(children: nil, end: end)
        }
        let later = entries[entries.partitioningIndex { $0.number > mark.number }...]
        let own = Array(later.lazy.filter { $0.key.hub == hub }.prefix(limit))
        let last = own.count == limit ? own.last?.number : nil
        return Page(children: own.map(\.key.child), end: Mark(log: end.log, number: last ?? end.number))
    }
}
