// SPDX-License-Identifier: Apache-2.0

// In this module, these take the place of the standard library's `sorted(by:)` and `sort(by:)`, with the same results.
// The optimizer makes a copy of the standard sort for each closure, which takes it half a second. These sort positions
// instead of elements, so that all callers share one copy.

extension Sequence {
    func sorted(by precedes: (Element, Element) throws -> Bool) rethrows -> [Element] {
        var elements = Array(self)
        try elements.sort(by: precedes)
        return elements
    }
}

extension Array {
    mutating func sort(by precedes: (Element, Element) throws -> Bool) rethrows {
        guard count > 1 else { return }
        try withUnsafeMutableBufferPointer { buffer in
            let elements = buffer
            try arrange(elements.count, by: { try precedes(elements[$0], elements[$1]) }, swapping: elements.swapAt)
        }
    }
}

/// Finds the order of the positions, and then brings each element to its place with one swap.
@inline(never)
private func arrange(_ count: Int, by precedes: (Int, Int) throws -> Bool, swapping swap: (Int, Int) -> Void) rethrows {
    try withUnsafeTemporaryAllocation(of: Int.self, capacity: count) { room in
        var sources = room
        _ = sources.initialize(fromContentsOf: 0..<count)
        try sources.sort(by: precedes)
        for first in 0..<count {
            var place = first
            while sources[place] != first {
                let source = exchange(&sources[place], with: place)
                swap(place, source)
                place = source
            }
            sources[place] = place
        }
    }
}
