// SPDX-License-Identifier: Apache-2.0

/// Carries a state's *unknown properties*, which another release has stored and the running type lacks, over to the
/// state after a call. It must find which nested value in the new state each belongs to, and throws ``AmbiguousChange``
/// if that is uncertain.
///
/// It walks the old and the new state together, and compares values by `digest`, a hash of their known properties.
/// Structs and an unchanged enum case match by path. Elements match by a unique `id`, and otherwise by their key or
/// their digest. An optional, a payload or a dictionary's value must keep its `id` or its digest, because an edit of
/// it looks like a replacement. A value that is removed takes its unknown properties with it, unless it may have moved elsewhere in
/// the state; `checkMoves` tests that at the end.
struct ValueMatcher {
    /// What can have happened between the old and the new state.
    enum Change {
        case any
        /// An operator has set single values by their paths, so each element is still in its place.
        case inPlace
        /// The state was only decoded and encoded, so nothing may be missing.
        case none
    }

    /// A type with the digest of an `id` or of a whole value.
    private struct Key: Hashable {
        let type: ObjectIdentifier
        let digest: Int?
    }

    /// One depth within one collection. A value that is removed and added in the same scope has not moved, because the
    /// collection's ids or keys tell its values apart.
    private struct Scope: Hashable {
        let collection: Int
        let depth: Int
    }

    private let change: Change
    /// Numbers the calls of `replace`, to give each a `Scope` of its own.
    private var collections = 0
    /// The values with unknown properties that have no partner in the new state.
    private var removed: [(id: Key, content: Key, scope: Scope, path: [String])] = []
    /// Where values without a partner in the old state appeared, by type and id. `addedContents` has them by content.
    private var added: [Key: Set<Scope>] = [:]
    private var addedContents: [Key: Set<[String]>] = [:]
    /// The old contents of the values that changed in place and had unknown properties.
    private var overwritten: [(content: Key, path: [String])] = []
    /// The paths of all values that changed in place, by their new contents.
    private var written: [Key: Set<[String]>] = [:]

    /// The values that changed in place, by their old and new contents, to detect two that were swapped.
    private var rewritten: [[Key]: DecodedValue] = [:]

    private init(_ change: Change) { self.change = change }

    static func carry(from old: DecodedValue, to new: DecodedValue, after change: Change) throws(AmbiguousChange) {
        var matcher = ValueMatcher(change)
        try matcher.match(old, new, at: [])
        try matcher.checkMoves()
    }

    /// Copies the unknown properties of `old` to `new`, which is its partner, and matches their children.
    ///
    /// - Parameter isReplaceable: whether it is a payload or a dictionary's value.
    /// - Parameter isInDoubt: whether a value around it may have been replaced.
    private mutating func match(
        _ old: DecodedValue, _ new: DecodedValue, at path: [String], isReplaceable: Bool = false,
        isInDoubt: Bool = false
    ) throws(AmbiguousChange) {
        guard old.hasUnknown || old.digest != new.digest else { return }
        // A nested value whose `id` changed is a different value.
        let hasIDs = change == .any && (!path.isEmpty || old.isOptional) && old.id != nil && new.id != nil
        let hasOtherID = hasIDs && old.id != new.id
        guard old.form == new.form, !hasOtherID else { return try replace([old], by: [new], at: path) }
        let mayBeReplaced = change == .any && (isReplaceable || old.isOptional) && old.digest != new.digest
        let isInDoubt = !hasIDs && (isInDoubt || mayBeReplaced)
        if isInDoubt, !old.unknown.isEmpty { throw AmbiguousChange(.replaced, at: path) }
        new.unknown = old.unknown
        if let type = old.type, old.digest != new.digest {
            try noteChange(
                of: old, from: Key(type: type, digest: old.digest), to: Key(type: type, digest: new.digest), at: path)
        }
        switch old.form {
        case .leaf: break
        case .array where old.digest == new.digest,
            .array where change == .inPlace && old.values.count == new.values.count:
            for (one, other) in zip(old.values, new.values) { try match(one, other, at: path + ["*"]) }
        case .array, .set: try matchElements(old.values, new.values, at: path + ["*"])
        case .dictionary, .pairs:
            let allHaveIDs = [old, new].allSatisfy { Set($0.values.compactMap(\.id)).count == $0.values.count }
            if old.form == .pairs { try matchElements(old.keys, new.keys, at: path + ["*"]) }
            guard allHaveIDs, change == .any else { return try matchEntries(old, new, at: path, isInDoubt: isInDoubt) }
            try matchElements(old.values, new.values, at: path + ["*"])
        case .properties, .enumCase: try matchEntries(old, new, at: path, isInDoubt: isInDoubt)
        }
    }

    /// Matches the children of a struct, enum or dictionary by their keys.
    private mutating func matchEntries(_ old: DecodedValue, _ new: DecodedValue, at path: [String], isInDoubt: Bool)
        throws(AmbiguousChange)
    {
        let isDictionary = old.form == .dictionary || old.form == .pairs
        func inside(_ key: DecodedValue) -> [String] { path + [isDictionary ? "*" : key.name ?? "*"] }
        var unmatched = Dictionary(new.keys.enumerated().map { ($1.digest, $0) }) { first, _ in first }
        var gone: [DecodedValue] = []
        var come: [DecodedValue] = []
        for (key, value) in zip(old.keys, old.values) {
            if let index = unmatched.removeValue(forKey: key.digest) {
                try match(
                    value, new.values[index], at: inside(key), isReplaceable: old.form != .properties,
                    isInDoubt: isInDoubt)
            } else if isDictionary, value.type != nil {
                gone.append(value)
            } else {
                try replace([value], by: [], at: inside(key))
            }
        }
        for index in unmatched.values.sorted() {
            let value = new.values[index]
            if isDictionary, value.type != nil {
                come.append(value)
            } else {
                try replace([], by: [value], at: inside(new.keys[index]))
            }
        }
        let arrivals = Set(come.map { $0.id ?? $0.digest })
        if gone.contains(where: { $0.hasUnknown && arrivals.contains($0.id ?? $0.digest) }) {
            throw AmbiguousChange(.moved, at: path)
        }
        // Without an id, a removed entry and an added one may be the same entry with another key and value.
        if !come.isEmpty, gone.contains(where: { $0.hasUnknown && $0.id == nil }) {
            throw AmbiguousChange(.replaced, at: path)
        }
        try replace(gone, by: come, at: path + ["*"])
    }

    /// Matches the elements of a collection by unique `id`, or else by digest.
    private mutating func matchElements(_ old: [DecodedValue], _ new: [DecodedValue], at path: [String])
        throws(AmbiguousChange)
    {
        let repeated = Self.repeatedIDs(in: old).union(Self.repeatedIDs(in: new))
        func uniqueID(_ element: DecodedValue) -> Int? { element.id.flatMap { repeated.contains($0) ? nil : $0 } }
        let oldKeys = old.map { uniqueID($0) ?? $0.digest }
        let newKeys = new.map { uniqueID($0) ?? $0.digest }
        let oldPlaces = Dictionary(grouping: old.indices) { oldKeys[$0] }
        let newPlaces = Dictionary(grouping: new.indices) { newKeys[$0] }
        lazy var order = ElementOrder(oldKeys, newKeys)
        var partners: [Int: Int] = [:]
        for (key, olds) in oldPlaces {
            guard let news = newPlaces[key] else { continue }
            let first = old[olds[0]]
            let areAlike = olds.allSatisfy { old[$0].wholeDigest == first.wholeDigest }
            // Any pairing will do if the old elements are identical, and no added one could wrongly get or miss their
            // unknown properties. Otherwise their order must decide.
            if areAlike, news.count <= olds.count || !first.hasUnknown {
                partners.merge(zip(olds, news)) { $1 }
            } else {
                let certain = olds.compactMap { index in order.partners[index].map { (index, $0) } }
                guard certain.count == min(olds.count, news.count) else { throw AmbiguousChange(.alike, at: path) }
                partners.merge(certain) { $1 }
            }
        }
        let taken = Set(partners.values)
        let gone = old.indices.filter { partners[$0] == nil }.map { old[$0] }
        let come = new.indices.filter { !taken.contains($0) }.map { new[$0] }
        // Without an id, a removed element and an added one may be the same element after an edit.
        if come.contains(where: { $0.form != .leaf(.null) }),
            gone.contains(where: { $0.hasUnknown && uniqueID($0) == nil })
        {
            throw AmbiguousChange(.replaced, at: path)
        }
        for index in old.indices {
            if let partner = partners[index] { try match(old[index], new[partner], at: path) }
        }
        try replace(gone, by: come, at: path)
    }

    private static func repeatedIDs(in elements: [DecodedValue]) -> Set<Int> {
        var seen: Set<Int> = []
        return Set(elements.compactMap(\.id).filter { !seen.insert($0).inserted })
    }

    // MARK: Values that may have moved

    /// Records a value that changed in place, and throws if it seems to be swapped with another.
    private mutating func noteChange(of old: DecodedValue, from before: Key, to after: Key, at path: [String])
        throws(AmbiguousChange)
    {
        if old.hasUnknown { overwritten.append((before, path)) }
        written[after, default: []].insert(path)
        rewritten[[before, after]] = old
        guard change == .any, let other = rewritten[[after, before]] else { return }
        if other.unknown != old.unknown || (old.values + other.values).contains(where: \.hasUnknown) {
            throw AmbiguousChange(.moved, at: path)
        }
    }

    /// Records values that found no partner: `gone` from the old state, and `come` from the new one.
    private mutating func replace(_ gone: [DecodedValue], by come: [DecodedValue], at path: [String])
        throws(AmbiguousChange)
    {
        if change == .none, gone.contains(where: \.hasUnknown) { throw AmbiguousChange(.replaced, at: path) }
        collections += 1
        for value in gone { note(value, isAdded: false, depth: 0, at: path) }
        for value in come { note(value, isAdded: true, depth: 0, at: path) }
    }

    /// Records a value and everything in it as added or removed, for `checkMoves`.
    private mutating func note(_ value: DecodedValue, isAdded: Bool, depth: Int, at path: [String]) {
        guard isAdded || value.hasUnknown else { return }
        for part in value.keys + value.values { note(part, isAdded: isAdded, depth: depth + 1, at: path) }
        guard let type = value.type else { return }
        let id = Key(type: type, digest: value.id)
        let content = Key(type: type, digest: value.digest)
        let scope = Scope(collection: collections, depth: depth)
        guard isAdded else { return removed.append((id, content, scope, path)) }
        added[id, default: []].insert(scope)
        addedContents[content, default: []].insert(path)
    }

    /// Throws if a removed or overwritten value with unknown properties seems to reappear elsewhere.
    private func checkMoves() throws(AmbiguousChange) {
        guard change == .any else { return }
        for value in removed {
            let isAddedElsewhere = added[value.id]?.contains { $0 != value.scope } == true
            let isWrittenElsewhere = written[value.content]?.contains { !$0.starts(with: value.path) } == true
            if isAddedElsewhere || isWrittenElsewhere { throw AmbiguousChange(.moved, at: value.path) }
        }
        for value in overwritten
        where addedContents[value.content]?.contains(where: { !value.path.starts(with: $0) }) == true {
            throw AmbiguousChange(.moved, at: value.path)
        }
    }
}

/// Tells equal elements apart by their neighbours, if elements were only added, or only removed.
private struct ElementOrder {
    /// Maps an old element's index to its new index, where only one is possible.
    var partners: [Int: Int] = [:]

    init(_ old: [Int], _ new: [Int]) {
        let common = Set(old).intersection(new)
        let olds = old.enumerated().filter { common.contains($1) }
        let news = new.enumerated().filter { common.contains($1) }
        let hasGrown = olds.count <= news.count
        let short = hasGrown ? olds : news
        let long = hasGrown ? news : olds
        // Match the shorter list greedily from both ends. An element is certain if both give the same index.
        let earliest = Self.places(of: short, in: long)
        let latest = Self.places(of: short.reversed(), in: long.reversed()).reversed()
        guard earliest.count == short.count else { return }
        for (element, (index, last)) in zip(short, zip(earliest, latest)) where index == last {
            if hasGrown { partners[element.offset] = index } else { partners[index] = element.offset }
        }
    }

    private static func places(of short: [(offset: Int, element: Int)], in long: [(offset: Int, element: Int)]) -> [Int]
    {
        var places: [Int] = []
        for (index, key) in long where places.count < short.count && short[places.count].element == key {
            places.append(index)
        }
        return places
    }
}

/// Nothing tells which part of a changed state an unknown property belongs to.
package struct AmbiguousChange: Error, CustomStringConvertible {
    enum Reason: String {
        case replaced = "a value without a unique id was changed or replaced"
        case alike = "elements that look alike were added, removed or reordered"
        case moved = "a value may have moved out of it"
    }

    package let description: String

    init(_ reason: Reason, at path: [String]) {
        let steps = path.last == "*" ? path.dropLast() : path[...]
        let name = steps.isEmpty ? "the state" : PathKey.text(steps.map(PathKey.init(stringValue:)))
        description = "\(name) has properties of another release, and \(reason.rawValue)"
    }
}
