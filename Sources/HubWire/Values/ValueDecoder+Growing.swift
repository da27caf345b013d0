// SPDX-License-Identifier: Apache-2.0

/// A value that was written when its type had other properties.
package struct GrownValue<Value> {
    package let value: Value
    /// The top-level properties that the type does not have.
    package let unknown: [ValueTree.Entry]
    /// Whether properties were taken from the fresh value.
    package let isFilled: Bool

    package init(value: Value, unknown: [ValueTree.Entry] = [], isFilled: Bool = false) {
        (self.value, self.unknown, self.isFilled) = (value, unknown, isFilled)
    }
}

/// A stored value and its type differ in a way that only its author can bridge.
package struct GrowthFault: Error, CustomStringConvertible {
    package let description: String
}

/// What a type has asked of the maps that it was decoded from.
final class ReadingAudit {
    /// The tape indices of the values that it took.
    private var taken: Set<Int> = []
    /// The maps whose keys it listed: dictionaries, and enums with payloads.
    var collections: Set<Int> = []
    var lastMiss: (map: Int, key: String)?
    /// The path of `lastMiss`; `nil` if it leads through a collection.
    private(set) var missing: [String]?
    /// The paths of the values that it left. An element of a collection is `*`.
    private(set) var left: Set<[String]> = []

    @inline(never)
    func take(_ value: Int) { taken.insert(value) }

    /// Call this while the tape is open. The scanner has limited its depth.
    func survey(_ store: DecodingStore, at index: Int = 0, path: [String] = []) {
        let place = store.content(index)
        let (item, isCollection) = (store.item(place), collections.contains(place))
        if let (map, key) = lastMiss, map == place, !path.contains("*") { missing = path + [key] }
        var next = place + 1
        while next < Int(item.next) {
            let key = store.item(next)
            let value = item.kind == .map ? Int(key.next) : next
            next = Int(store.item(value).next)
            let isLeft = item.kind == .map && !taken.contains(value) && !store.isNull(value)
            guard isLeft || [.map, .array].contains(store.item(store.content(value)).kind) else { continue }
            let name = item.kind == .map && key.isText && (isLeft || !isCollection) ? store.tape.string(key) : "*"
            if isLeft { left.insert(path + [name]) } else { survey(store, at: value, path: path + [name]) }
        }
    }
}

extension ValueDecoder {
    /// Decodes a value whose type may have gained or lost properties, and drops nothing.
    ///
    /// - Parameter fresh: has the values for properties whose absence would fail the decoding.
    /// - Throws: a `ValueError` or a ``GrowthFault``.
    package func decode<Value: Codable>(_ bytes: [UInt8], growingTo fresh: Value?, _ encoder: ValueEncoder) throws
        -> GrownValue<Value>
    {
        var (bytes, filled) = (bytes, [[String]]())
        // Each round adds a property of the fresh value, so they end.
        while true {
            let audit = ReadingAudit()
            let value: Value
            do {
                value = try decode(Value.self, from: bytes, audit)
            } catch let error as ValueError where error.reason == .missingKey {
                guard let path = audit.missing, !filled.contains(path), let fresh,
                    let grown = try tree(bytes).adding(path[...], from: tree(encoder.encode(fresh)))
                else { throw GrowthFault(description: "it lacks \(error.path)") }
                (bytes, filled) = (grown.encoded, filled + [path])
                continue
            }
            let left = try unknown(among: audit.left, in: value, encoder)
            return GrownValue(value: value, unknown: try kept(left, of: bytes, filled), isFilled: !filled.isEmpty)
        }
    }

    /// Leaves out what the type writes and never reads, such as a constant.
    private func unknown<Value: Codable>(among left: Set<[String]>, in value: Value, _ encoder: ValueEncoder) throws
        -> Set<[String]>
    {
        if left.isEmpty { return left }
        let own = ReadingAudit()
        _ = try decode(Value.self, from: encoder.encode(value), own)
        return left.subtracting(own.left)
    }

    private func kept(_ unknown: Set<[String]>, of bytes: [UInt8], _ filled: [[String]]) throws -> [ValueTree.Entry] {
        func list(_ paths: some Collection<[String]>) -> String {
            paths.map { PathKey.text($0.map(PathKey.init(stringValue:))) }.sorted().prefix(3).joined(separator: ", ")
        }
        if unknown.isEmpty { return [] }
        guard filled.isEmpty else {
            throw GrowthFault(description: "it lacks \(list(filled)) and has \(list(unknown))")
        }
        let deep = unknown.filter { $0.count > 1 }
        guard deep.isEmpty, case .map(let entries) = try tree(bytes) else {
            throw GrowthFault(description: "\(list(deep)) would be dropped")
        }
        return entries.filter { if case .text(let name) = $0.key { unknown.contains([name]) } else { true } }
    }

    /// Puts the unknown properties of a ``GrownValue`` back into the encoding of its successor.
    package func restoring(_ unknown: [ValueTree.Entry], to bytes: [UInt8]) throws -> [UInt8] {
        guard !unknown.isEmpty, case .map(let own) = try tree(bytes) else { return bytes }
        return ValueTree.map(own + unknown.filter { kept in !own.contains { $0.key == kept.key } }).encoded
    }

    private func tree(_ bytes: [UInt8]) throws -> ValueTree { try ValueTree(decoding: bytes, limits: limits) }
}

extension ValueTree {
    /// - Returns: `nil` if the other tree has nothing at the path.
    fileprivate func adding(_ path: ArraySlice<String>, from other: ValueTree) -> ValueTree? {
        guard let name = path.first, case .map(var own) = self, case .map(let others) = other,
            let theirs = others.first(where: { $0.key == .text(name) })
        else { return nil }
        guard let place = own.firstIndex(where: { $0.key == theirs.key }) else { return .map(own + [theirs]) }
        guard let grown = own[place].value.adding(path.dropFirst(), from: theirs.value) else { return nil }
        own[place].value = grown
        return .map(own)
    }
}
