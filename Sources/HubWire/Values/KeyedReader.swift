// SPDX-License-Identifier: Apache-2.0

/// The keyed container of ``ValueDecoder``, which reads a CBOR map. Keys requested in encoded order are found without a
/// search.
struct KeyedReader<Key: CodingKey>: KeyedDecodingContainerProtocol {
    let store: DecodingStore
    /// The map's index in the store's flat list of parsed items.
    let map: Int
    /// The type that is being decoded from this map; `nil` for a nested container. It may have defaults for missing
    /// keys.
    var owner: (any Any.Type)?

    var codingPath: [any CodingKey] { store.path(to: map) }

    var allKeys: [Key] {
        store.audit?.collections.insert(map)
        // Fast path for enums with payloads, which have one key; `append` would look up the array's type again.
        if let name = store.onlyName(in: map) {
            guard let key = Key(stringValue: name) else { return [] }
            return [key]
        }
        var keys: [Key] = []
        keys.reserveCapacity(store.elementCount(map))
        store.forEachName(in: map) { name in
            if let key = Key(stringValue: name) { keys.append(key) }
        }
        return keys
    }

    func contains(_ key: Key) -> Bool { store.find(key.stringValue, in: map, consume: false) != nil }

    func decodeNil(forKey key: Key) throws -> Bool {
        guard let index = store.find(key.stringValue, in: map, consume: false) else { throw missing(key) }
        return store.isNull(index)
    }

    func decode<T: Decodable>(_ type: T.Type, forKey key: Key) throws -> T {
        try read(key) { try store.readValue(type, at: $0) }
    }

    func decodeIfPresent<T: Decodable>(_ type: T.Type, forKey key: Key) throws -> T? {
        guard let index = try presentValue(of: key) else { return nil }
        store.audit?.noteOptional(at: index)
        return try store.readValue(type, at: index)
    }

    func nestedContainer<NestedKey: CodingKey>(
        keyedBy type: NestedKey.Type, forKey key: Key
    ) throws -> KeyedDecodingContainer<NestedKey> {
        let index = try store.container(.map, at: value(of: key))
        return KeyedDecodingContainer(KeyedReader<NestedKey>(store: store, map: index))
    }

    func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
        UnkeyedReader(store: store, array: try store.container(.array, at: value(of: key)))
    }

    func superDecoder() -> any Decoder { superDecoder(under: PathKey.superclass) }

    func superDecoder(forKey key: Key) -> any Decoder { superDecoder(under: key) }

    private func superDecoder(under key: any CodingKey) -> any Decoder {
        // A superclass that encoded nothing gets a null, which it may be able to decode.
        let index = store.find(key.stringValue, in: map, consume: true) ?? store.missing(key, in: map)
        return ValueReader(store: store, index: index)
    }

    @inline(__always)
    private func read<T: Decodable>(_ key: Key, _ body: (Int) throws -> T) throws -> T {
        guard let index = store.find(key.stringValue, in: map, consume: true) else { return try grown(key) }
        return try body(index)
    }

    /// Returns the default for a missing key if the owner is `Growing`, a type that may gain properties. Otherwise
    /// throws.
    @inline(never)
    private func grown<T: Decodable>(_ key: Key) throws -> T {
        guard let owner, let value = try store.grown(T.self, key, in: map, of: owner) else { throw missing(key) }
        return value
    }

    @inline(__always)
    private func value(of key: Key) throws -> Int {
        guard let index = store.find(key.stringValue, in: map, consume: true) else { throw missing(key) }
        return index
    }

    /// Returns the index of a key's value; `nil` if the key is missing or its value is `null`.
    @inline(__always)
    private func presentValue(of key: Key) throws -> Int? {
        guard let index = store.find(key.stringValue, in: map, consume: true), !store.isNull(index) else { return nil }
        return index
    }

    private func missing(_ key: any CodingKey) -> DecodingError {
        store.audit?.lastMiss = (map, key.stringValue)
        return DecodingError.keyNotFound(key, store.context(.missingKey, at: map, key: key))
    }

    func decode(_ type: Int.Type, forKey key: Key) throws -> Int {
        try read(key, store.integer)
    }

    func decodeIfPresent(_ type: Int.Type, forKey key: Key) throws -> Int? {
        try presentValue(of: key).map(store.integer)
    }

    func decode(_ type: Int8.Type, forKey key: Key) throws -> Int8 {
        try read(key, store.integer)
    }

    func decodeIfPresent(_ type: Int8.Type, forKey key: Key) throws -> Int8? {
        try presentValue(of: key).map(store.integer)
    }

    func decode(_ type: Int16.Type, forKey key: Key) throws -> Int16 {
        try read(key, store.integer)
    }

    func decodeIfPresent(_ type: Int16.Type, forKey key: Key) throws -> Int16? {
        try presentValue(of: key).map(store.integer)
    }

    func decode(_ type: Int32.Type, forKey key: Key) throws -> Int32 {
        try read(key, store.integer)
    }

    func decodeIfPresent(_ type: Int32.Type, forKey key: Key) throws -> Int32? {
        try presentValue(of: key).map(store.integer)
    }

    func decode(_ type: Int64.Type, forKey key: Key) throws -> Int64 {
        try read(key, store.integer)
    }

    func decodeIfPresent(_ type: Int64.Type, forKey key: Key) throws -> Int64? {
        try presentValue(of: key).map(store.integer)
    }

    func decode(_ type: Int128.Type, forKey key: Key) throws -> Int128 {
        try read(key, store.integer)
    }

    func decodeIfPresent(_ type: Int128.Type, forKey key: Key) throws -> Int128? {
        try presentValue(of: key).map(store.integer)
    }

    func decode(_ type: UInt.Type, forKey key: Key) throws -> UInt {
        try read(key, store.integer)
    }

    func decodeIfPresent(_ type: UInt.Type, forKey key: Key) throws -> UInt? {
        try presentValue(of: key).map(store.integer)
    }

    func decode(_ type: UInt8.Type, forKey key: Key) throws -> UInt8 {
        try read(key, store.integer)
    }

    func decodeIfPresent(_ type: UInt8.Type, forKey key: Key) throws -> UInt8? {
        try presentValue(of: key).map(store.integer)
    }

    func decode(_ type: UInt16.Type, forKey key: Key) throws -> UInt16 {
        try read(key, store.integer)
    }

    func decodeIfPresent(_ type: UInt16.Type, forKey key: Key) throws -> UInt16? {
        try presentValue(of: key).map(store.integer)
    }

    func decode(_ type: UInt32.Type, forKey key: Key) throws -> UInt32 {
        try read(key, store.integer)
    }

    func decodeIfPresent(_ type: UInt32.Type, forKey key: Key) throws -> UInt32? {
        try presentValue(of: key).map(store.integer)
    }

    func decode(_ type: UInt64.Type, forKey key: Key) throws -> UInt64 {
        try read(key, store.integer)
    }

    func decodeIfPresent(_ type: UInt64.Type, forKey key: Key) throws -> UInt64? {
        try presentValue(of: key).map(store.integer)
    }

    func decode(_ type: UInt128.Type, forKey key: Key) throws -> UInt128 {
        try read(key, store.integer)
    }

    func decodeIfPresent(_ type: UInt128.Type, forKey key: Key) throws -> UInt128? {
        try presentValue(of: key).map(store.integer)
    }

    func decode(_ type: Float.Type, forKey key: Key) throws -> Float {
        try read(key, store.single)
    }

    func decodeIfPresent(_ type: Float.Type, forKey key: Key) throws -> Float? {
        try presentValue(of: key).map(store.single)
    }

    func decode(_ type: Double.Type, forKey key: Key) throws -> Double {
        try read(key, store.double)
    }

    func decodeIfPresent(_ type: Double.Type, forKey key: Key) throws -> Double? {
        try presentValue(of: key).map(store.double)
    }

    func decode(_ type: Bool.Type, forKey key: Key) throws -> Bool {
        try read(key, store.bool)
    }

    func decodeIfPresent(_ type: Bool.Type, forKey key: Key) throws -> Bool? {
        try presentValue(of: key).map(store.bool)
    }

    func decode(_ type: String.Type, forKey key: Key) throws -> String {
        try read(key, store.text)
    }

    func decodeIfPresent(_ type: String.Type, forKey key: Key) throws -> String? {
        try presentValue(of: key).map(store.text)
    }
}
