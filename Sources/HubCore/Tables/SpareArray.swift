// SPDX-License-Identifier: Apache-2.0

/// Keeps an emptied array for reuse, to avoid an allocation per event. It is not part of its owner's state, so all
/// values are equal.
struct SpareArray<Element: Sendable>: Equatable, Sendable {
    private var memory: [Element] = []

    @inline(__always)
    mutating func take() -> [Element] {
        var taken: [Element] = []
        swap(&taken, &memory)
        return taken
    }

    /// Keeps the storage of an empty array, unless it grew large.
    @inline(__always)
    mutating func keep(_ array: inout [Element]) {
        if array.isEmpty, array.capacity <= Self.keptCapacity { swap(&memory, &array) }
    }

    private static var keptCapacity: Int { 64 }

    static func == (left: Self, right: Self) -> Bool { true }
    func hash(into hasher: inout Hasher) {}
}
