// SPDX-License-Identifier: Apache-2.0

/// A tree of a decoded CBOR value, which also records what its Swift type has read: which maps are structs, enums or
/// dictionaries, and which properties the type does not know. ``ValueMatcher`` compares two such trees, to carry those
/// unknown properties over to a changed state.
///
/// Recursion over the tree is safe, because the scanner has limited its depth.
final class DecodedValue {
    enum Form: Hashable {
        case leaf(ValueTree)
        case properties, enumCase, dictionary, array, set
        /// A dictionary that is encoded as an array, in which keys and values alternate.
        case pairs
    }

    let form: Form
    /// `nil` unless it is a struct, a class or an enum.
    let type: ObjectIdentifier?
    let isOptional: Bool
    /// Empty for an array or a set.
    private(set) var keys: [DecodedValue] = []
    private(set) var values: [DecodedValue] = []
    /// The properties that its type lacks.
    var unknown: [ValueTree.Entry] = []
    /// The entries that are neither read nor kept as unknown: nulls, constants and dropped properties.
    private var ignored: [ValueTree.Entry] = []

    /// A hash of all that the type has read. The order of sets and maps makes no difference.
    private(set) var digest = 0
    /// Like ``digest``, but it includes the unknown properties.
    private(set) var wholeDigest = 0
    private(set) var hasUnknown = false

    /// Builds the tree for the item at `index` of the store's tape, the flat list of parsed CBOR items. `audit` has
    /// recorded which items the Swift type read, and as which types. Call this before the store is closed.
    init(_ store: DecodingStore, at index: Int = 0, path: [String] = [], _ audit: ReadingAudit) {
        // A map whose keys the type listed is a dictionary or an enum. Only sets and dictionaries are `Orderable`.
        let owner = audit.types[index]
        form =
            switch store.item(index).kind {
            case .map where !audit.collections.contains(index): .properties
            case .map: owner is any Orderable.Type ? .dictionary : .enumCase
            case .array where owner is any Orderable.Type: owner is any SetAlgebra.Type ? .set : .pairs
            case .array: .array
            default: .leaf(ValueTree(store.tape, at: index))
            }
        type = form == .properties || form == .enumCase ? owner.map(ObjectIdentifier.init) : nil
        isOptional = audit.optionals.contains(index)
        switch form {
        case .leaf: break
        case .array, .set, .pairs: readElements(store, at: index, path: path + ["*"], audit)
        case .properties, .enumCase, .dictionary: readEntries(store, at: index, path: path, audit)
        }
        hasUnknown = !unknown.isEmpty || keys.contains { $0.hasUnknown } || values.contains { $0.hasUnknown }
        digest = combined([]) { $0.digest }
        wholeDigest = hasUnknown ? combined(unknown) { $0.wholeDigest } : digest
    }

    var id: Int? { form == .properties ? keys.firstIndex { $0.name == "id" }.map { values[$0].digest } : nil }

    /// The text of a string leaf, such as a property's key.
    var name: String? { if case .leaf(.text(let name)) = form { name } else { nil } }

    var tree: ValueTree {
        switch form {
        case .leaf(let leaf): leaf
        case .array, .set: .array(values.map(\.tree))
        case .pairs: .array(zip(keys, values).flatMap { [$0.tree, $1.tree] })
        case .properties, .enumCase, .dictionary:
            .map(zip(keys, values).map { ValueTree.Entry($0.tree, $1.tree) } + ignored).adding(unknown)
        }
    }

    private func readElements(_ store: DecodingStore, at index: Int, path: [String], _ audit: ReadingAudit) {
        var next = index + 1
        while next < Int(store.item(index).next) {
            let element = DecodedValue(store, at: next, path: path, audit)
            if form == .pairs, keys.count == values.count { keys.append(element) } else { values.append(element) }
            next = Int(store.item(next).next)
        }
    }

    private func readEntries(_ store: DecodingStore, at index: Int, path: [String], _ audit: ReadingAudit) {
        var next = index + 1
        while next < Int(store.item(index).next) {
            let key = DecodedValue(store, at: next, audit)
            let value = Int(store.item(next).next)
            next = Int(store.item(value).next)
            let name = key.name ?? "*"
            // The value is known if the type has read it, except that a null property counts as absent.
            if audit.taken.contains(value), form != .properties || !store.isNull(value) {
                keys.append(key)
                values.append(DecodedValue(store, at: value, path: path + [form == .properties ? name : "*"], audit))
            } else {
                let entry = ValueTree.Entry(key.tree, ValueTree(store.tape, at: value))
                if audit.kept?.contains(path + [name]) == true { unknown.append(entry) } else { ignored.append(entry) }
            }
        }
    }

    /// Hashes `entries` together with the children's digests. Order matters only in an array.
    private func combined(_ entries: [ValueTree.Entry], _ digest: (DecodedValue) -> Int) -> Int {
        var sum = entries.reduce(0) { $0 &+ $1.hashValue }
        for (index, value) in values.enumerated() {
            sum &+= Self.hash(form == .array ? index : form == .set ? 0 : digest(keys[index]), digest(value))
        }
        return Self.hash(form, sum)
    }

    private static func hash(_ first: some Hashable, _ second: Int) -> Int {
        var hasher = Hasher()
        hasher.combine(first)
        hasher.combine(second)
        return hasher.finalize()
    }
}

extension ValueTree {
    /// Adds entries to a map. A key that the map already has keeps its value.
    func adding(_ entries: [Entry]) -> ValueTree {
        guard !entries.isEmpty, case .map(let own) = self else { return self }
        return .map(own + entries.filter { entry in !own.contains { $0.key == entry.key } })
    }
}
