// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import HubWire

/// The value codec of one node: CBOR with Foundation's `Data` as a byte string, and distributed actors by reference.
package struct Codec: Sendable {
    private let encoder: ValueEncoder
    private let decoder: ValueDecoder

    /// - Parameter actorSystem: the system in which references are resolved; asked only when a value holds one.
    package init(actorSystem: @escaping @Sendable () -> (any Sendable)?) { self.init(.standard, actorSystem) }

    /// A codec for the states of processes, which are limited only by their bytes.
    static func ofStates(_ actorSystem: @escaping @Sendable () -> (any Sendable)?) -> Codec {
        Codec(ValueLimits(elements: Limits.stateBytes), actorSystem)
    }

    private init(_ limits: ValueLimits, _ actorSystem: @escaping @Sendable () -> (any Sendable)?) {
        encoder = ValueEncoder(leaves: .foundation, limits: limits)
        decoder = ValueDecoder(
            leaves: .foundation, userInfo: { actorSystem().map { [.actorSystemKey: $0] } ?? [:] }, limits: limits)
    }

    /// Appends bytes that are the same for equal values, whatever the order of their sets and dictionaries.
    func encodeForComparing(_ value: some Encodable, into bytes: inout [UInt8]) throws {
        try encoder.sorting.encode(value, into: &bytes)
    }

    func comparable(_ value: some Encodable) -> [UInt8]? { try? encoder.sorting.encode(value) }

    func encode(_ value: some Encodable, into bytes: inout [UInt8]) throws {
        try encoder.encode(value, into: &bytes)
    }

    package func encode(_ value: some Encodable) throws -> [UInt8] {
        try encoder.encode(value)
    }

    package func decode<T: Decodable>(_ type: T.Type, from bytes: [UInt8]) throws -> T {
        try decoder.decode(type, from: bytes)
    }

    func decode<T: Decodable>(_ type: T.Type, from bytes: UnsafeRawBufferPointer) throws -> T {
        try decoder.decode(type, from: bytes)
    }

    func decode<T: Codable>(_ bytes: [UInt8], growingTo fresh: T?) throws -> GrownValue<T> {
        try decoder.decode(bytes, growingTo: fresh, encoder)
    }

    func encode(_ value: some Encodable, keeping unknown: [ValueTree.Entry]) throws -> [UInt8] {
        try decoder.restoring(unknown, to: encoder.encode(value))
    }

    func decodePrefix<T: Decodable>(_ type: T.Type, from bytes: [UInt8], at offset: inout Int) throws -> T {
        try decoder.decodePrefix(type, from: bytes, at: &offset)
    }
}
