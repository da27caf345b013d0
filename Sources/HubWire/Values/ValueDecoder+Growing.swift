// SPDX-License-Identifier: Apache-2.0

package import HubCore

// Schema evolution for stored states: decodes a value that was written when its type had other properties. A missing
// property is filled in from a new value, declared renames and drops are applied, and any other stored property is kept
// as ``UnknownProperties``. Decoding fails if a difference could be an undeclared rename.

/// A value that was written when its type had other properties.
package struct GrownValue<Value> {
    package let value: Value
    package let unknown: UnknownProperties
    /// Whether properties were added, renamed or dropped.
    package let isFilled: Bool

    package init(value: Value, unknown: UnknownProperties = UnknownProperties(), isFilled: Bool = false) {
        self.value = value
        self.unknown = unknown
        self.isFilled = isFilled
    }
}

extension GrownValue: Sendable where Value: Sendable {}

/// A stored value and its type differ in a way that the developer must resolve, for example by declaring a rename.
package struct GrowthFault: Error, CustomStringConvertible {
    package let description: String
}

/// The rules for stored properties that a type no longer has: which were renamed or dropped, and which may be kept.
package struct FormerProperties {
    /// Which unknown properties are kept, among those not declared as renamed or dropped. Any other fails the decoding.
    package enum Keeping { case all, topLevel, nothing }

    package var keeping = Keeping.all
    let declared: [FormerProperty]
    /// Returns whether `old` was removed before `new` was added, so that `new` cannot be a rename of `old`.
    let wasDropped: (_ old: String, _ new: String) -> Bool
    /// Returns whether the optional `new` came in the release that `old` left, so that it may be a rename of `old`.
    package var wasReplaced: (_ old: String, _ new: String) -> Bool = { _, _ in false }

    package init(_ declared: [FormerProperty] = [], wasDropped: @escaping (String, String) -> Bool = { _, _ in false })
    {
        self.declared = declared
        self.wasDropped = wasDropped
    }
}

/// Records what a type's `init(from:)` does with a stored value, so that the two can be compared.
///
/// A stored property is *taken* if the type reads it, and *left* if it does not. A property that the stored value lacks
/// is *filled* if it gets a default, and otherwise *missing*. Indices refer to the *tape*, the flat list of parsed CBOR
/// items.
final class ReadingAudit {
    private(set) var taken: Set<Int> = []
    /// The maps whose keys the type has listed: dictionaries, and enums with payloads.
    var collections: Set<Int> = []
    /// The last key that the type asked for in vain.
    var lastMiss: (map: Int, key: String)?
    /// The keys that got a default value, by the tape index of their map.
    var grown: [Int: [String]] = [:]
    /// The paths of the keys in `grown`.
    private(set) var filled: Set<[String]> = []
    /// The path of `lastMiss`; `nil` if it leads through a collection.
    private(set) var missing: [String]?
    /// The paths of the values that the type has not read. An element of a collection is `*`.
    private(set) var left: Set<[String]> = []
    /// All keys that the type asked for in vain, by the tape index of their map; `nil` if they are not wanted.
    var misses: [Int: [String]]?
    /// The paths of the keys in `misses`.
    private(set) var absent: Set<[String]> = []

    /// The paths of the unknown properties to preserve. If this is set, the audit builds the tree ``decoded``, and does
    /// not collect `filled`, `missing` and `left`.
    let kept: Set<[String]>?
    /// The type that was decoded at each tape index. For a wrapper and the value that it wraps, this is the inner type.
    private(set) var types: [Int: any Any.Type] = [:]
    /// The tape indices of the values that were decoded as optionals.
    private(set) var optionals: Set<Int> = []
    private(set) var decoded: DecodedValue?

    init(keeping kept: Set<[String]>? = nil) { self.kept = kept }

    @inline(never)
    func note(_ type: any Any.Type, at index: Int) {
        guard kept != nil else { return }
        types[index] = type
        if type is any ExpressibleByNilLiteral.Type { optionals.insert(index) }
    }

    @inline(never)
    func noteOptional(at index: Int) { if kept != nil { optionals.insert(index) } }

    @inline(never)
    func note(_ key: String, in map: Int, found value: Int?, isTaken: Bool) {
        if value == nil { misses?[map, default: []].append(key) }
        if let value, isTaken { taken.insert(value) }
    }

    /// Computes the audit's results. Call this before the store is closed.
    func finish(_ store: DecodingStore) {
        if kept == nil { survey(store) } else { decoded = DecodedValue(store, self) }
    }

    /// Collects the paths of missing, filled and unread properties. The recursion is safe, because the scanner has
    /// limited the depth.
    private func survey(_ store: DecodingStore, at index: Int = 0, path: [String] = []) {
        let place = store.content(index)
        let item = store.item(place)
        let isCollection = collections.contains(place)
        if let (map, key) = lastMiss, map == place, !path.contains("*") { missing = path + [key] }
        for key in grown[place] ?? [] { filled.insert(path + [key]) }
        for key in misses?[place] ?? [] { absent.insert(path + [key]) }
        var next = place + 1
        while next < Int(item.next) {
            let key = store.item(next)
            let value = item.kind == .map ? Int(key.next) : next
            next = Int(store.item(value).next)
            let isLeft = item.kind == .map && !taken.contains(value) && !store.isNull(value)
            guard isLeft || [.map, .array].contains(store.item(store.content(value)).kind) else { continue }
            // A path names properties and unread keys. Any other element of a collection is `*`.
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
        var bytes = bytes
        var filled = [[String]]()
        var isRenamed = false
        // Applies the declared renames to `bytes`, at most once, and returns whether this call changed anything.
        func renames() throws -> Bool {
            guard !isRenamed, former.declared.contains(where: { $0.newName != nil }) else { return false }
            let old = try tree(bytes)
            let new = former.declared.reduce(old) { $0.renaming($1.steps[...], to: $1.newName) }
            if new != old { bytes = new.encoded; isRenamed = true }
            return isRenamed
        }
        // The loop ends: each retry adds a property of the fresh value, except for one that applies the renames.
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
                bytes = grown.encoded
                filled = filled + [path]
                continue
            }
            let (left, absent) = try unknown(among: audit.left, in: value, encoder)
            if !left.isEmpty, try renames() { continue }
            let dropped = Set(former.declared.filter { $0.newName == nil }.map(\.path))
            let added = audit.filled.union(filled)
            let unknown = left.filter { !dropped.contains($0.dotted) }
            for old in unknown.sorted(by: { $0.dotted < $1.dotted }) {
                let successors = former.successors(of: old, among: absent)
                guard successors.isEmpty else { throw GrowthFault(having: [old], lacking: successors) }
            }
            let refused = unknown.filter { !former.keeps($0, beside: added) }
            guard refused.isEmpty else { throw GrowthFault(having: refused, lacking: added) }
            return GrownValue(
                value: value, unknown: try kept(unknown, of: value, in: bytes, encoder),
                isFilled: !added.isEmpty || isRenamed || unknown != left)
        }
    }

    /// Decodes a value that cannot keep unknown properties.
    ///
    /// - Parameter version: the name of the declaration that the error tells the developer to raise.
    /// - Throws: a `ValueError`, or a ``GrowthFault`` if the value has a property that its type lacks.
    package func decodeWhole<Value: Codable>(
        _ type: Value.Type, from bytes: [UInt8], version: String, _ encoder: ValueEncoder
    ) throws -> Value {
        let audit = ReadingAudit()
        let value = try decode(type, from: bytes, audit)
        guard let path = try unknown(among: audit.left, in: value, encoder).left.map(\.dotted).min() else {
            return value
        }
        throw GrowthFault(
            description: "it has \(Escaped(path)), which the type lacks: run the release that wrote it, or raise "
                + "`static var \(version)`. That drops the property, unless migrate converts it")
    }

    /// The unread paths, except those that the type itself writes and never reads, such as a constant. If there are any,
    /// `absent` has the paths of the optionals that are `nil`.
    private func unknown<Value: Codable>(among left: Set<[String]>, in value: Value, _ encoder: ValueEncoder) throws
        -> (left: Set<[String]>, absent: Set<[String]>)
    {
        if left.isEmpty { return ([], []) }
        let own = ReadingAudit()
        own.misses = [:]
        _ = try decode(Value.self, from: encoder.encode(value), own)
        return (left.subtracting(own.left), own.absent)
    }

    /// Packs the unknown properties, so that they can be written again with later states.
    private func kept(_ unknown: Set<[String]>, of value: some Codable, in bytes: [UInt8], _ encoder: ValueEncoder)
        throws -> UnknownProperties
    {
        if unknown.isEmpty { return UnknownProperties() }
        do {
            return try UnknownProperties(unknown, of: value, in: bytes, encoder, self)
        } catch is AmbiguousChange {
            // For example, two elements of a set differ only in such a property.
            throw GrowthFault(having: unknown, lacking: [])
        }
    }

    private func tree(_ bytes: [UInt8]) throws -> ValueTree { try ValueTree(decoding: bytes, limits: limits) }
}

extension FormerProperties {
    /// Returns whether the unknown property `old` may be kept. It may not if it could be an undeclared rename of one of
    /// the `added` properties.
    fileprivate func keeps(_ old: [String], beside added: Set<[String]>) -> Bool {
        guard keeping == .all || (keeping == .topLevel && old.count == 1) else { return false }
        return !added.contains { $0.mayBeNewName(of: old) && !wasDropped(old.dotted, $0.dotted) }
    }

    /// Returns the `absent` optionals that could be an undeclared rename of the unknown property `old`.
    fileprivate func successors(of old: [String], among absent: Set<[String]>) -> Set<[String]> {
        if declared.contains(where: { $0.path == old.dotted }) { return [] }
        return absent.filter { $0.mayBeNewName(of: old) && wasReplaced(old.dotted, $0.dotted) }
    }
}

extension GrowthFault {
    fileprivate init(lacking path: String) {
        description =
            "it lacks \(path): make that optional or its type Growing, or list its old name in formerProperties"
    }

    /// The message includes the declaration that would resolve the difference.
    fileprivate init(having unknown: Set<[String]>, lacking added: Set<[String]>) {
        func shown(_ path: [String]) -> String { PathKey.text(path.map(PathKey.init(stringValue:))) }
        let old = unknown.sorted { $0.dotted < $1.dotted }.prefix(4)
        let new = added.sorted { $0.dotted < $1.dotted }
        var text = "it has \(old.map(shown).joined(separator: ", "))"
        text +=
            new.isEmpty ? ", which the type lacks" : " and lacks \(new.prefix(4).map(shown).joined(separator: ", "))"
        let drops = old.map { ".dropped(\"\(shown($0))\")" }.joined(separator: ", ")
        text +=
            ": run the release that wrote it, or delete that with `static var formerProperties: [FormerProperty] { [\(drops)] }`"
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

    /// Outside collections, a property may also have moved to another struct.
    fileprivate func mayBeNewName(of old: [String]) -> Bool {
        dropLast() == old.dropLast() || !(self + old.dropLast()).contains("*")
    }
}

extension FormerProperty {
    fileprivate var steps: [String] { path.split(separator: ".").map(String.init) }
}

extension ValueTree {
    /// Renames the property at `path`. A map that already has the new name stays as it is.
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

    /// Copies the missing property at `path` from `other`; `nil` if `other` has nothing there.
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
