// SPDX-License-Identifier: Apache-2.0

/// Lets one encoding copy the bytes of array elements from the encoding before. See ``KeptEncoding``.
///
/// Only the outermost large arrays are kept. So an element is either copied whole or encoded whole, and no byte is kept
/// more than once.
final class ArrayReuse {
    /// The kept arrays of the last encoding and of this one, by their depth and coding path. Each is a `KeptArray`.
    private let old: [String: AnyObject]
    private(set) var new: [String: AnyObject] = [:]
    private let smallest: Int
    /// No set or dictionary has been met.
    @exclusivity(unchecked) private(set) var isOrdered = true
    @exclusivity(unchecked) private var isInArray = false
    /// The last type that was no collection. Casts are slow, and the elements of an array repeat their types.
    @exclusivity(unchecked) private var plain: ObjectIdentifier?

    init(old: [String: AnyObject], smallest: Int) {
        self.old = old
        self.smallest = smallest
    }

    /// Writes the value if it is an array that is worth keeping, and returns whether it did.
    @inline(__always)
    func write<T>(_ value: T, to store: EncodingStore, in frame: Int, place: Int32) throws -> Bool {
        // Arrays, sets and dictionaries are one pointer each.
        guard MemoryLayout<T>.size == MemoryLayout<Int>.size, plain != ObjectIdentifier(T.self), isOrdered || !isInArray
        else { return false }
        if T.self is any Orderable.Type {
            isOrdered = false
        } else if !(T.self is any ReusableArray.Type) {
            plain = ObjectIdentifier(T.self)
        } else if !isInArray, let array = value as? any ReusableArray, array.memorySize >= smallest {
            try store.writeScope(Writer(array: array, reuse: self), in: frame, place: place)
            return true
        }
        return false
    }

    private struct Writer: Encodable {
        let array: any ReusableArray
        let reuse: ArrayReuse

        func encode(to encoder: any Encoder) throws {
            if let list = encoder.unkeyedContainer() as? UnkeyedWriter { try array.write(to: list, reuse) }
        }
    }

    fileprivate func write<Element: Encodable>(_ elements: [Element], to list: UnkeyedWriter) throws {
        if let failure = list.store.failure { throw failure }
        let name = "\(list.store.frames.base[Int(list.handle.index)].level) \(PathKey.text(list.codingPath))"
        let last = old[name] as? KeptArray<Element>
        let wasOrdered = isOrdered
        (isInArray, isOrdered) = (true, true)
        defer { (isInArray, isOrdered) = (false, isOrdered && wasOrdered) }
        let kept = try KeptArray(writing: elements, to: list, after: last)
        kept.isOrdered = isOrdered && (!kept.hasCopies || last?.isOrdered == true)
        isOrdered = kept.isOrdered
        new[name] = kept
    }
}

private protocol ReusableArray {
    var memorySize: Int { get }
    func write(to list: UnkeyedWriter, _ reuse: ArrayReuse) throws
}

extension Array: ReusableArray where Element: Encodable {
    fileprivate var memorySize: Int { count * MemoryLayout<Element>.stride }
    fileprivate func write(to list: UnkeyedWriter, _ reuse: ArrayReuse) throws { try reuse.write(self, to: list) }
}

private final class KeptArray<Element: Encodable> {
    private let elements: [Element]
    private var mask: ValueMask
    private var bytes: [UInt8] = []
    /// Where each element begins in `bytes`, and where the last one ends.
    private var starts: [Int32] = [0]
    private(set) var hasCopies = false
    var isOrdered = true

    /// Writes the elements to an empty list.
    init(writing elements: [Element], to list: UnkeyedWriter, after last: KeptArray?) throws {
        self.elements = elements
        mask = last?.mask ?? ValueMask(for: Element.self)
        starts.reserveCapacity(elements.count + 1)
        var list = list
        let store = list.store
        let first = store.bytes.count
        // Room for all at once, so that the output is not copied each time that it doubles.
        store.bytes.reserve((last?.bytes.count ?? 0) * 9 / 8)
        try elements.withUnsafeBufferPointer { new in
            guard let base = new.baseAddress else { return }
            var (index, shift) = (0, 0)
            // An insertion or a removal shifts all later elements. Each search for the new shift reads the whole array,
            // so only a few are made.
            var searches = 4
            // The first element that could be copied is encoded anyway. If its bytes are not the kept ones, as when its
            // `encode(to:)` reads the time, nothing is copied.
            var (last, isSampled) = (last, false)
            while index < new.count {
                let most = isSampled ? new.count - index : 1
                var same = last?.countSame(as: base + index, from: index + shift, upTo: most) ?? 0
                if let last, same == 0, searches > 0, index + shift < last.elements.count {
                    searches -= 1
                    if let found = last.index(of: base + index) {
                        shift = found - index
                        same = last.countSame(as: base + index, from: found, upTo: most)
                    }
                }
                if let last, same > 0, isSampled {
                    copy(index + shift..<index + shift + same, of: last, to: list)
                    index += same
                } else {
                    let start = store.bytes.count
                    try list.encode(new[index])
                    if same > 0 {
                        let sample = UnsafeBufferPointer(
                            start: store.bytes.base + start, count: store.bytes.count - start)
                        isSampled = true
                        if last?.bytes(of: index + shift).elementsEqual(sample) != true { last = nil }
                    }
                    mask.add(base + index)
                    starts.append(Int32(truncatingIfNeeded: store.bytes.count - first))
                    index += 1
                }
                guard store.bytes.count <= store.limits.bytes else { throw store.error(.tooLarge) }
            }
        }
        bytes = [UInt8](UnsafeBufferPointer(start: store.bytes.base + first, count: store.bytes.count - first))
    }

    private func bytes(of index: Int) -> ArraySlice<UInt8> { bytes[Int(starts[index])..<Int(starts[index + 1])] }

    /// How many elements from `start` on are the same as those at `others`.
    private func countSame(as others: UnsafePointer<Element>, from start: Int, upTo most: Int) -> Int {
        elements.withUnsafeBufferPointer { own in
            guard let base = own.baseAddress, start < own.count else { return 0 }
            return mask.countSame(
                base + start, others, stride: MemoryLayout<Element>.stride, upTo: min(most, own.count - start))
        }
    }

    private func index(of other: UnsafePointer<Element>) -> Int? {
        let (mask, stride) = (mask, MemoryLayout<Element>.stride)
        return elements.withUnsafeBytes { own in
            guard let base = own.baseAddress else { return nil }
            return (0..<own.count / stride).first { mask.countSame(base + $0 * stride, other, stride: 0, upTo: 1) == 1 }
        }
    }

    private func copy(_ range: Range<Int>, of last: KeptArray, to list: UnkeyedWriter) {
        let (from, to) = (last.starts[range.lowerBound], last.starts[range.upperBound])
        last.bytes.withUnsafeBufferPointer {
            if let base = $0.baseAddress { list.store.bytes.append(base + Int(from), Int(to - from)) }
        }
        list.store.frames.base[Int(list.handle.index)].count += range.count
        let distance = starts[starts.count - 1] - from
        starts += last.starts[range.lowerBound + 1...range.upperBound].map { $0 &+ distance }
        hasCopies = true
    }
}
