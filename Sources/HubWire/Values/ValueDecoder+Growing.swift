// SPDX-License-Identifier: Apache-2.0

package import HubCore

/// A value that was written when its type had other properties.
package struct GrownValue<Value> {
    package let value: Value
    /// The top-level properties that the type does not have.
    package let unknown: [ValueTree.Entry]
    /// Whether properties were added, renamed or dropped.
    package let isFilled: Bool

    package init(value: Value, unknown: [ValueTree.Entry] = [], isFilled: Bool = false) {
        (self.value, self.unknown, self.isFilled) = (value, unknown, isFilled)
    }
}

/// A stored value and its type differ in a way that only its author can bridge.
package struct GrowthFault: Error, CustomStringConvertible {
    package let description: String
}

/// What is known of the properties that a type has lost.
package struct FormerProperties {
    let declared: [FormerProperty]
    /// Whether the first property was gone before the second came.
    let wasDropped: (_ old: String, _ new: String) -> Bool

    package init(_ declared: [FormerProperty] = [], wasDropped: @escaping (String, String) -> Bool = { _, _ in false })
    {
        (self.declared, self.wasDropped) = (declared, wasDropped)
    }
}

/// What a type has asked of the maps that it was decoded from.
final class ReadingAudit {
    /// The tape indices of the values that it took.
    private var taken: Set<Int> = []
    /// The maps whose keys it listed: dictionaries, and enums with payloads.
    var collections: Set<Int> = []
    var lastMiss: (map: Int, key: String)?
    /// The keys that a growing type has added to each map, and their paths.
    var grown: [Int: [String]] = [:]
    private(set) var filled: Set<[String]> = []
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
        for key in grown[place] ?? [] { filled.insert(path + [key]) }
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
    /// Decodes a value whose type may have gained or lost properties, and drops nothing that is not declared dropped.
    ///
    /// - Parameter fresh: has the values for properties whose absence would fail the decoding.
    /// - Throws: a `ValueError` or a ``GrowthFault``.
    package func decode<Value: Codable>(
        _ bytes: [UInt8], growingTo fresh: Value?, after former: FormerProperties = FormerProperties(),
        _ encoder: ValueEncoder
    ) throws -> GrownValue<Value> {
        var (bytes, filled, isRenamed) = (bytes, [[String]](), false)
        func renames() throws -> Bool {
            guard !isRenamed, former.declared.contains(where: { $0.newName != nil }) else { return false }
            let old = try tree(bytes)
            let new = former.declared.reduce(old) { $0.renaming($1.steps[...], to: $1.newName) }
            if new != old { (bytes, isRenamed) = (new.encoded, true) }
            return isRenamed
        }
        // Each round but one adds a property of the fresh value, so they end.
        while true {
            let audit = ReadingAudit()
            let value: Value
            do {
                value = try decode(Value.self, from: bytes, audit)
            } catch let error as ValueError where error.reason == .missingKey {
                if try renames() { continue }
                guard let path = audit.missing, !filled.contains(path), let fresh,
                    let grown = try tree(bytes).adding(path[...], from: tree(encoder.encode(fresh)))
                else { throw GrowthFault(lacking: error.path) }
                (bytes, filled) = (grown.encoded, filled + [path])
                continue
            }
            let left = try unknown(among: audit.left, in: value, encoder)
            if !left.isEmpty, try renames() { continue }
            let (dropped, added) = (
                Set(former.declared.filter { $0.newName == nil }.map(\.path)), audit.filled.union(filled)
            )
            let unknown = left.filter { !dropped.contains($0.dotted) }
            return GrownValue(
                value: value, unknown: try kept(unknown, of: bytes, added, former),
                isFilled: !added.isEmpty || isRenamed || unknown != left)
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

    private func kept(_ unknown: Set<[String]>, of bytes: [UInt8], _ added: Set<[String]>, _ former: FormerProperties)
        throws -> [ValueTree.Entry]
    {
        if unknown.isEmpty { return [] }
        // Only a top-level property can be kept, and nobody renames one into the elements of a collection.
        let refused = unknown.filter { old in
            old.count > 1 || added.contains { !$0.contains("*") && !former.wasDropped(old.dotted, $0.dotted) }
        }
        guard refused.isEmpty, case .map(let entries) = try tree(bytes) else {
            throw GrowthFault(having: refused.isEmpty ? unknown : refused, lacking: added)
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

extension GrowthFault {
    fileprivate init(lacking path: String) {
        description =
            "it lacks \(path): make that optional or its type Growing, or list its old name in formerProperties"
    }

    /// Prints the line that settles it.
    fileprivate init(having unknown: Set<[String]>, lacking added: Set<[String]>) {
        func shown(_ path: [String]) -> String { PathKey.text(path.map(PathKey.init(stringValue:))) }
        let old = unknown.sorted { $0.dotted < $1.dotted }.prefix(4)
        let new = added.sorted { $0.dotted < $1.dotted }
        var text = "it has \(old.map(shown).joined(separator: ", "))"
        text +=
            new.isEmpty ? ", which the type lacks" : " and lacks \(new.prefix(4).map(shown).joined(separator: ", "))"
        let drops = old.map { ".dropped(\"\(shown($0))\")" }.joined(separator: ", ")
        text += ": declare `static var formerProperties: [FormerProperty] { [\(drops)] }`"
        for path in old {
            guard let name = new.first(where: { $0.dropLast() == path.dropLast() })?.last else { continue }
            text += ", or `.renamed(\"\(shown(path))\", to: \"\(shown([name]))\")` in it"
            break
        }
        description = text
    }
}

extension [String] {
    fileprivate var dotted: String { joined(separator: ".") }
}

extension FormerProperty {
    fileprivate var steps: [String] { path.split(separator: ".").map(String.init) }
}

extension ValueTree {
    /// A map that has the new name already stays as it is.
    fileprivate func renaming(_ path: ArraySlice<String>, to name: String?) -> ValueTree {
        guard let name, let step = path.first else { return self }
        let rest = path.dropFirst()
        switch self {
        case .array(let elements) where step == "*": return .array(elements.map { $0.renaming(rest, to: name) })
        case .map(let entries) where rest.isEmpty:
            if entries.contains(where: { $0.key == .text(name) }) { return self }
            return .map(entries.map { $0.key == .text(step) ? Entry(.text(name), $0.value) : $0 })
        case .map(let entries):
            return .map(
                entries.map {
                    step == "*" || $0.key == .text(step) ? Entry($0.key, $0.value.renaming(rest, to: name)) : $0
                })
        default: return self
        }
    }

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
