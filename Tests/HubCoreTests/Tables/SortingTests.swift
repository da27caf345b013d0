// SPDX-License-Identifier: Apache-2.0

internal import Testing

@testable import HubCore

@Suite("Sorting")
struct SortingTests {
    @Test("the result is the standard library's, also among equal elements", arguments: [0, 1, 2, 3, 7, 64, 65, 3_000])
    func same(count: Int) {
        var random = SeededGenerator(seed: UInt64(count))
        for keys in [1, 5, 1_000_000] {
            let pairs = (0..<count).map { (key: Int.random(in: 0..<keys, using: &random), name: "\($0)") }
            // Only `Array` has our `sort(by:)`.
            var expected = ContiguousArray(pairs)
            expected.sort { $0.key < $1.key }
            var sorted = pairs
            sorted.sort { $0.key < $1.key }
            #expect(sorted.map(\.name) == expected.map(\.name))
            #expect(pairs.sorted { $0.key < $1.key }.map(\.name) == expected.map(\.name))
        }
    }
}
