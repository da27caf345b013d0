// SPDX-License-Identifier: Apache-2.0

/// A binary heap of elements ordered by due time. Entries cannot be cancelled, so the caller must check whether a due
/// element is still relevant.
package struct DueQueue<Element: Equatable & Sendable>: Equatable, Sendable {
    private var entries: [Entry] = []
    private var added: UInt64 = 0

    private struct Entry: Equatable, Sendable {
        var at: Int64
        /// Breaks ties in insertion order.
        var order: UInt64
        var element: Element

        func isBefore(_ other: Entry) -> Bool { at == other.at ? order < other.order : at < other.at }
    }

    package init() {}

    package var count: Int { entries.count }
    package var next: Instant? { entries.first.map { Instant(nanoseconds: $0.at) } }

    package mutating func add(_ element: Element, at instant: Instant) {
        added += 1
        entries.append(Entry(at: instant.nanoseconds, order: added, element: element))
        rise(from: entries.count - 1)
    }

    package mutating func popDue(at now: Instant) -> Element? {
        guard let first = entries.first, first.at <= now.nanoseconds else { return nil }
        let last = entries.removeLast()
        if !entries.isEmpty {
            entries[0] = last
            sink()
        }
        return first.element
    }

    private mutating func rise(from start: Int) {
        var place = start
        while place > 0 {
            let parent = (place - 1) / 2
            guard entries[place].isBefore(entries[parent]) else { return }
            entries.swapAt(place, parent)
            place = parent
        }
    }

    private mutating func sink() {
        var place = 0
        while true {
            var least = 2 * place + 1
            if least + 1 < entries.count, entries[least + 1].isBefore(entries[least]) { least += 1 }
            guard least < entries.count, entries[least].isBefore(entries[place]) else { return }
            entries.swapAt(place, least)
            place = least
        }
    }
}
