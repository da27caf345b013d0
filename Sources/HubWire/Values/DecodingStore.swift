// SPDX-License-Identifier: Apache-2.0

/// The state for decoding one CBOR value, shared by all its containers. The input is already parsed into a ``Tape``, a
/// flat list of its items, and containers refer to items by their index there.
///
/// The tape points into the input. It is cleared when decoding ends, so an escaped container finds no items.
final class DecodingStore {
    /// The types that are read from a byte string, without their `init(from:)`.
    let table: LeafTable
    let limits: ValueLimits
    /// If set, records which keys the type reads, to compare the type with a stored value.
    let audit: ReadingAudit?
    let sharedInfo: UserInfo
    private(set) lazy var userInfo: [CodingUserInfoKey: Any] = sharedInfo().mapValues { $0 }
    // Unchecked for speed: every access is one load or store, and runs no user code.
    @exclusivity(unchecked) var tape: Tape
    /// How many `init(from:)` calls are nested right now.
    @exclusivity(unchecked) private var scopes = 0
    @exclusivity(unchecked) private var stack = StackFloor()
    /// The items that were appended to the tape because a type asked for a form that the input lacks.
    var additions = Additions()
    /// The last map that lacked a property, and the defaults that were made for it.
    var defaults: (map: Int, owner: any Any.Type, properties: [ValueTree.Entry])?

    init(
        _ tape: consuming Tape, leaves: LeafTable, userInfo: @escaping UserInfo, limits: ValueLimits,
        audit: ReadingAudit?
    ) {
        self.tape = tape
        table = leaves
        self.sharedInfo = userInfo
        self.limits = limits
        self.audit = audit
    }

    func close() { tape.items.count = 0 }

    // MARK: Values

    /// Calls the type's `init(from:)`.
    func readScope<T: Decodable>(_ type: T.Type, at index: Int) throws -> T {
        // A type can recurse on the same item indefinitely, so guard against stack overflow.
        guard scopes < limits.depth &* 4 &+ 4, !stack.isReached(afterTypes: scopes) else {
            throw refusal(.tooDeep, at: index)
        }
        scopes &+= 1
        defer { scopes &-= 1 }
        return try T(from: ValueReader(store: self, index: index, owner: type))
    }

    // MARK: Items

    /// Returns `index`, or throws if decoding has ended and the tape is cleared.
    @inline(__always)
    func checked(_ index: Int) throws -> Int {
        guard index < tape.items.count else { throw refusal(.containerClosed, at: index) }
        return index
    }

    func item(_ index: Int) -> Tape.Item { tape.items.base[index] }

    /// Skips all tags except bignum tags, and returns the index of the item under them.
    @inline(__always)
    func content(_ index: Int) -> Int {
        var index = index
        while tape.items.base[index].kind == .tag, !tape.items.base[index].isBignum { index &+= 1 }
        return index
    }

    func isNull(_ index: Int) -> Bool {
        index < tape.items.count && tape.items.base[content(index)].isNull
    }

    /// Returns the index that follows an item and all its children.
    func after(_ index: Int) -> UInt32 { index < tape.items.count ? tape.items.base[index].next : 0 }

    func elementCount(_ array: Int) -> Int { array < tape.items.count ? tape.items.base[array].count : 0 }

    /// Returns the index of the value for the key `name`. `consume` means that the value is read, not just tested.
    @inline(__always)
    func find(_ name: String, in map: Int, consume: Bool) -> Int? {
        guard map < tape.items.count else { return nil }
        var name = name
        let found = name.withUTF8 { tape.find($0, in: map, consume: consume) }
        if let audit { audit.note(name, in: map, found: found, isTaken: consume) }
        return found
    }

    /// Returns the index of the map or array at `index`. A byte string is accepted as an array of numbers.
    func container(_ kind: Tape.Item.Kind, at index: Int) throws -> Int {
        let place = content(index)
        if tape.items.base[place].kind == kind { return place }
        if kind == .array, tape.items.base[place].isBytes { return try listed(place) }
        throw mismatch(kind == .map ? [String: Any].self : [Any].self, at: place)
    }

    func onlyName(in map: Int) -> String? {
        guard map < tape.items.count, item(map).count == 1, item(map &+ 1).isText else { return nil }
        return tape.string(item(map &+ 1))
    }

    func forEachName(in map: Int, _ body: (String) -> Void) {
        guard map < tape.items.count else { return }
        let end = Int(tape.items.base[map].next)
        var key = map &+ 1
        // `body` creates a user-defined key, which could keep the decoder beyond its lifetime.
        while key < end, key < tape.items.count {
            let item = tape.items.base[key]
            if item.isText { body(tape.string(item)) }
            key = Int(tape.items.base[Int(item.next)].next)
        }
    }
}
