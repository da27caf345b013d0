// SPDX-License-Identifier: Apache-2.0

/// A value together with its encoding, so that the next encoding of that value repeats only what has changed.
///
/// It suits a value without class instances, whose `encode(to:)` depends on nothing but the value.
package struct KeptEncoding<Value: Encodable>: @unchecked Sendable {  // Immutable, and the value holds no object.
    /// One value. An array gives it a fixed address.
    private let value: [Value]
    private var mask = ValueMask(for: Value.self)
    private let arrays: [String: AnyObject]
    package let bytes: [UInt8]
    /// Whether ``ValueEncoder/ordering`` is known to give the same bytes, because the value has no set or dictionary.
    package let isOrdered: Bool

    /// Keeps the bytes that a value was decoded from. Encoding it anew would put its sets and dictionaries in another
    /// order.
    package init(_ value: Value, decodedFrom bytes: [UInt8]) { self.init(value, bytes, nil) }

    fileprivate init(_ value: Value, _ bytes: [UInt8], _ reuse: ArrayReuse?) {
        self.value = [value]
        self.bytes = bytes
        arrays = reuse?.new ?? [:]
        isOrdered = reuse?.isOrdered ?? false
        self.value.withUnsafeBufferPointer { if let kept = $0.baseAddress { mask.add(kept) } }
    }

    /// Whether `other` is a copy of the kept value. An equal value that was built anew may not count.
    package func isOf(_ other: Value) -> Bool {
        value.withUnsafeBytes { kept in
            withUnsafePointer(to: other) { other in
                kept.baseAddress.map { mask.countSame($0, other, stride: 0, upTo: 1) == 1 } ?? false
            }
        }
    }

    fileprivate func reuse(from size: Int) -> ArrayReuse { ArrayReuse(old: arrays, smallest: size) }
}

extension ValueEncoder {
    /// Encodes a value as ``encode(_:)`` does, but copies the bytes of array elements that `last` has too.
    ///
    /// Copied elements count towards the limit on bytes, and not towards that on elements.
    ///
    /// - Parameter smallest: the bytes from which a value, or the memory of an array, is worth keeping.
    /// - Returns: the bytes, and what to pass as `last` next time.
    package func encode<Value: Encodable>(_ value: Value, after last: KeptEncoding<Value>?, keepingFrom smallest: Int)
        throws -> (bytes: [UInt8], kept: KeptEncoding<Value>?)
    {
        if let last, last.isOf(value) { return (last.bytes, last) }
        let reuse = last?.reuse(from: smallest) ?? ArrayReuse(old: [:], smallest: smallest)
        let store = try encoded(value, reuse)
        let bytes = [UInt8](UnsafeBufferPointer(start: store.bytes.base, count: store.bytes.count))
        return (bytes, bytes.count < smallest ? nil : KeptEncoding(value, bytes, reuse))
    }
}
