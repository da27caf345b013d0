// SPDX-License-Identifier: Apache-2.0

/// Types that are encoded as one byte string, bypassing their `Codable` conformance.
///
/// Higher layers use it to add types from libraries that this module does not import. Lookup is linear, so keep it to a
/// few types.
package struct LeafTable: Sendable {
    /// Takes a pointer to the value and a closure that consumes its bytes.
    typealias Write = @Sendable (UnsafeRawPointer, (UnsafeRawBufferPointer) throws -> Void) throws -> Void
    /// Takes the bytes and uninitialized memory for the value.
    typealias Read = @Sendable (UnsafeRawBufferPointer, UnsafeMutableRawPointer) throws -> Void

    struct Leaf: Sendable {
        let type: ObjectIdentifier
        let write: Write
        let read: Read
    }

    private(set) var leaves: [Leaf] = []

    /// Only the codec's built-in types.
    package static let none = LeafTable()

    package init() {}

    /// Adds a type or replaces its encoding. The bytes passed to a closure are valid only during the call.
    package mutating func add<T>(
        _ type: T.Type,
        encode: @escaping @Sendable (T, (UnsafeRawBufferPointer) throws -> Void) throws -> Void,
        decode: @escaping @Sendable (UnsafeRawBufferPointer) throws -> T
    ) {
        let leaf = Leaf(
            type: ObjectIdentifier(type),
            write: { value, body in try encode(value.assumingMemoryBound(to: T.self).pointee, body) },
            read: { bytes, value in value.initializeMemory(as: T.self, to: try decode(bytes)) })
        leaves.removeAll { $0.type == leaf.type }
        leaves.append(leaf)
    }
}
