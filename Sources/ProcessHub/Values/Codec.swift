// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import HubWire
internal import Synchronization

/// The value codec of one node: CBOR with Foundation's `Data` as a byte string, and distributed actors by reference.
///
/// It is a class because every call passes it on, and its coders are large.
package final class Codec: Sendable {
    /// Sees each encoded value in a test cluster.
    final class Observer: Sendable {
        let see: @Sendable (ArraySlice<UInt8>, any Any.Type) -> Void

        init(_ see: @escaping @Sendable (ArraySlice<UInt8>, any Any.Type) -> Void) { self.see = see }
    }

    private let encoder: ValueEncoder
    private let decoder: ValueDecoder
    let observer = AtomicLazyReference<Observer>()

    /// - Parameter actorSystem: the system in which references are resolved; asked only when a value holds one.
    package convenience init(actorSystem: @escaping @Sendable () -> (any Sendable)?) {
        self.init(.standard, actorSystem)
    }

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

    /// Returns bytes that are the same for equal values; `nil` if the value cannot be encoded.
    func comparable(_ value: some Encodable) -> [UInt8]? { try? encoder.sorting.encode(value) }

    /// Like ``encode(state:keeping:)``, with the same bytes for equal states.
    func ordered(_ state: some Codable, keeping unknown: UnknownProperties) -> [UInt8]? {
        try? unknown.encode(state, encoder.ordering, decoder)
    }

    /// Finds where the stored properties that the state's type lacks belong in a changed state.
    func match(_ unknown: UnknownProperties, with state: some Codable, inPlace: Bool) throws -> UnknownProperties {
        try unknown.matched(with: state, inPlace: inPlace, encoder, decoder)
    }

    func encode<Value: Encodable>(_ value: Value, into bytes: inout [UInt8]) throws {
        let start = bytes.count
        try encoder.encode(value, into: &bytes)
        observer.load()?.see(bytes[start...], Value.self)
    }

    package func encode<Value: Encodable>(_ value: Value) throws -> [UInt8] {
        let bytes = try encoder.encode(value)
        observer.load()?.see(bytes[...], Value.self)
        return bytes
    }

    /// Like `encode`, with the same bytes for equal values.
    func encodeInOrder<Value: Encodable>(_ value: Value) throws -> [UInt8] {
        let bytes = try encoder.ordering.encode(value)
        observer.load()?.see(bytes[...], Value.self)
        return bytes
    }

    package func decode<T: Decodable>(_ type: T.Type, from bytes: [UInt8]) throws -> T {
        try decoder.decode(type, from: bytes)
    }

    func decode<T: Decodable>(_ type: T.Type, from bytes: UnsafeRawBufferPointer) throws -> T {
        try decoder.decode(type, from: bytes)
    }

    /// Decodes a value that was stored when its type had other properties. Missing properties are taken from `fresh`.
    func decode<T: Codable>(_ bytes: [UInt8], growingTo fresh: T?, after former: FormerProperties) throws -> GrownValue<
        T
    > {
        try decoder.decode(bytes, growingTo: fresh, after: former, encoder)
    }

    /// Decodes a state or a change. With `isWhole`, it throws if that has a property which its type lacks.
    func decode<T: Codable>(_ type: T.Type, from bytes: [UInt8], isWhole: Bool, version: String) throws -> T {
        isWhole ? try decoder.decodeWhole(type, from: bytes, version: version, encoder) : try decode(type, from: bytes)
    }

    func encode(state: some Codable, keeping unknown: UnknownProperties) throws(SealFault) -> [UInt8] {
        try checked { try unknown.isEmpty ? encode(state) : unknown.encode(state, encoder, decoder) }
    }

    /// Encodes a process's state with the help of its last encoding. See ``KeptEncoding``.
    func encode<State: Encodable>(state: State, after last: KeptEncoding<State>?, keepingFrom smallest: Int)
        throws(SealFault) -> (bytes: [UInt8], kept: KeptEncoding<State>?)
    {
        var kept: KeptEncoding<State>?
        let bytes = try checked {
            let encoded = try encoder.encode(state, after: last, keepingFrom: smallest)
            kept = encoded.kept
            return encoded.bytes
        }
        observer.load()?.see(bytes[...], State.self)
        return (bytes, kept)
    }

    /// Holds an encoded state to the limits, and says why an encoding has failed.
    private func checked(_ encode: () throws -> [UInt8]) throws(SealFault) -> [UInt8] {
        let bytes: [UInt8]
        do {
            bytes = try encode()
        } catch {
            let why =
                switch (error as? ValueError)?.reason {
                case .tooDeep?: "it is nested more than \(Limits.valueDepth) levels deep, or too deep for the stack"
                case .tooLarge?, .tooManyElements?: "it has more than \(Limits.stateBytes) bytes"
                default: "\(error)" + ((error as? ValueError)?.cause.map { ": \(type(of: $0))" } ?? "")
                }
            throw .unencodable(why.capped(bytes: Limits.shownBytes))
        }
        guard bytes.count <= Limits.stateBytes else { throw .tooLarge(bytes.count) }
        return bytes
    }

    func decodePrefix<T: Decodable>(_ type: T.Type, from bytes: [UInt8], at offset: inout Int) throws -> T {
        try decoder.decodePrefix(type, from: bytes, at: &offset)
    }
}
