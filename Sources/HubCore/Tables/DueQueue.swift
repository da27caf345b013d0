// SPDX-License-Identifier: Apache-2.0

internal import HeapModule

/// Elements ordered by due time. Entries cannot be cancelled, so the caller must check whether a due
/// element is still relevant.
package struct DueQueue<Element: Sendable>: Sendable {
    private var entries = Heap<Entry>()
    private var added: UInt64 = 0

    private struct Entry: Comparable, Sendable {
        var at: Int64
        /// Breaks ties in insertion order.
        var order: UInt64
        var element: Element

        static func == (left: Self, right: Self) -> Bool { (left.at, left.order) == (right.at, right.order) }
        static func < (left: Self, right: Self) -> Bool { (left.at, left.order) < (right.at, right.order) }
    }

    package init() {}

    package var count: Int { entries.count }
    package var next: Instant? { entries.min.map { Instant(nanoseconds: $0.at) } }

    package mutating func add(_ element: Element, at instant: Instant) {
        added += 1
        entries.insert(Entry(at: instant.nanoseconds, order: added, element: element))
    }

    package mutating func popDue(at now: Instant) -> Element? {
        guard let next, next <= now else { return nil }
        return entries.removeMin().element
    }
}

extension DueQueue: Equatable where Element: Equatable {
    package static func == (left: Self, right: Self) -> Bool {
        left.entries.unordered.elementsEqual(right.entries.unordered) { $0 == $1 && $0.element == $1.element }
    }
}
