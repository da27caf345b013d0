// SPDX-License-Identifier: Apache-2.0

/// A small hash map with integer keys, cheap hashing and in-place access to values.
///
/// Uses open addressing, at most half full, with linear probing and backward shift deletion, as in ``SlotTable``. Keys
/// are stored apart from values, so that a lookup touches little memory. Nothing depends on the storage order.
/// `Number.max` marks an empty position and cannot be a key.
struct NumberMap<Number: FixedWidthInteger & UnsignedInteger & Sendable, Value: Hashable & Sendable>: Sendable {
    private var keys: [Number] = []
    private var values: [Value?] = []
    private(set) var count = 0

    init() {}

    var isEmpty: Bool { count == 0 }

    private var mask: Int { keys.count - 1 }

    private static var none: Number { .max }

    /// Fibonacci hashing, which spreads consecutive keys far apart.
    @inline(__always)
    private func home(_ number: Number) -> Int {
        Int(truncatingIfNeeded: (UInt64(truncatingIfNeeded: number) &* 0x9E37_79B9_7F4A_7C15) >> 32) & mask
    }

    /// The index of the key, or the empty index where it would be inserted.
    private func place(of number: Number) -> Int {
        var place = home(number)
        while keys[place] != number, keys[place] != Self.none { place = (place + 1) & mask }
        return place
    }
}

// MARK: - Reading

extension NumberMap {
    /// A copy of the key's value.
    subscript(number: Number) -> Value? { count == 0 ? nil : values[place(of: number)] }

    func contains(_ number: Number) -> Bool {
        count > 0 && number != Self.none && keys[place(of: number)] == number
    }

    /// All keys, unordered.
    var numbers: [Number] { keys.filter { $0 != Self.none } }

    /// Reads a value in place, to avoid copying a large one.
    @inline(__always)
    func read<Result>(_ number: Number, _ body: (Value?) -> Result) -> Result {
        guard count > 0 else { return body(nil) }
        let place = place(of: number)
        return values.withUnsafeBufferPointer { body($0[place]) }
    }
}

// MARK: - Changing

extension NumberMap {
    /// Inserts or replaces a value.
    mutating func put(_ value: consuming Value, _ number: Number) {
        let place = makePlace(of: number)
        values[place] = value
    }

    /// Removes and returns a value.
    mutating func take(_ number: Number) -> Value? {
        guard count > 0 else { return nil }
        let place = place(of: number)
        guard let value = values[place].take() else { return nil }
        unlink(place)
        return value
    }

    /// Mutates an existing value in place. `body` must not set it to `nil`.
    @inline(__always)
    @discardableResult
    mutating func update<Result>(_ number: Number, _ body: (inout Value?) -> Result?) -> Result? {
        guard contains(number) else { return nil }
        let place = place(of: number)
        return values.withUnsafeMutableBufferPointer { body(&$0[place]) }
    }

    /// Mutates a value, starting from `fresh` if the key is absent.
    mutating func change<Result>(
        _ number: Number, from fresh: @autoclosure () -> Value, _ body: (inout Value) -> Result
    ) -> Result {
        let place = makePlace(of: number)
        var value = values[place].take() ?? fresh()
        defer { values[place] = value }
        return body(&value)
    }

    /// Mutates an existing value and optionally removes it.
    ///
    /// - Parameter body: returns whether to remove the value.
    /// - Returns: whether a value was removed.
    mutating func reduce(_ number: Number, _ body: (inout Value) -> Bool) -> Bool {
        guard count > 0 else { return false }
        let place = place(of: number)
        guard var value = values[place].take() else { return false }
        if body(&value) {
            unlink(place)
            return true
        }
        values[place] = value
        return false
    }

    /// The index of the key, which is inserted if absent.
    private mutating func makePlace(of number: Number) -> Int {
        assert(number != Self.none)
        if (count + 1) * 2 > keys.count { grow() }
        let place = place(of: number)
        if keys[place] == Self.none { count += 1 }
        keys[place] = number
        return place
    }

    private mutating func grow() {
        let old = (keys, values)
        keys = Array(repeating: Self.none, count: max(8, old.0.count * 2))
        values = Array(repeating: nil, count: keys.count)
        for (number, value) in zip(old.0, old.1) where number != Self.none {
            let place = place(of: number)
            (keys[place], values[place]) = (number, value)
        }
    }

    /// Frees an index whose value was already taken.
    private mutating func unlink(_ start: Int) {
        count -= 1
        var hole = start
        var next = (hole + 1) & mask
        while keys[next] != Self.none {
            // It may move back only if its home is not between the hole and itself.
            if (next - home(keys[next])) & mask >= (next - hole) & mask {
                (keys[hole], values[hole]) = (keys[next], values[next].take())
                hole = next
            }
            next = (next + 1) & mask
        }
        keys[hole] = Self.none
    }
}

extension NumberMap: Hashable {
    /// Compares keys and values, regardless of the storage order.
    static func == (left: Self, right: Self) -> Bool {
        left.count == right.count
            && zip(left.keys, left.values).allSatisfy { number, value in
                number == Self.none || right[number] == value
            }
    }

    func hash(into hasher: inout Hasher) {
        for number in numbers.sorted() {
            hasher.combine(number)
            hasher.combine(self[number])
        }
    }
}
