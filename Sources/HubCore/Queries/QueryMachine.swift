// SPDX-License-Identifier: Apache-2.0

/// Filters, sorts, pages and counts. What it makes of all states of a kind defines a query's result, and an index only
/// saves it the reading.
///
/// A match's *place* is the bytes of its sorted field, a space, and its id. Results are in the order of their places.
package struct QueryMachine<Payload: Sendable>: Sendable {
    package typealias Match = (place: [UInt8], payload: Payload)

    package let fields: FieldSet
    package let terms: QueryTerms
    private let ranges: [ByteRange]
    /// The place of the previous page's last match; empty for the first page.
    private var after: [UInt8] = []
    private var matches: [Match] = []
    package private(set) var count = 0

    /// - Throws: ``HubError`` if the terms do not suit the fields.
    package init(_ terms: QueryTerms, of fields: FieldSet) throws(HubError) {
        var terms = terms
        try terms.check(against: fields)
        if terms.limit == nil { terms.sort = nil }
        (self.fields, self.terms, ranges) = (fields, terms, terms.conditions.map(\.range))
        guard let cursor = terms.cursor else { return }
        let digits = cursor.utf8.count > 4_096 ? [] : cursor.map(\.hexDigitValue)
        let bytes = stride(from: 1, to: digits.count, by: 2).compactMap { place in
            digits[place].flatMap { low in digits[place - 1].map { UInt8($0 << 4 | low) } }
        }
        after = Array(bytes.dropFirst(4))
        guard self.cursor(at: after) == cursor, after.contains(FieldSet.space) else {
            let why = "the cursor is not from a query of \(fields.kind) with this order"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
    }

    private func cursor(at place: [UInt8]) -> String {
        let order = terms.sort.map { fields.members[$0].tag } ?? fields.kindTag
        var text: [UInt8] = []
        text.append(hex: XXHash64.hash(order, seed: terms.isDescending ? 1 : 0), digits: 8)
        for byte in place { text.append(hex: UInt64(byte), digits: 2) }
        return String(decoding: text, as: UTF8.self)
    }

    /// The id in a place.
    package static func child(at place: [UInt8]) -> ChildID {
        ChildID(String(decoding: place.drop { $0 != FieldSet.space }.dropFirst(), as: UTF8.self))
    }

    /// The last id of the previous page, if the query is in the order of ids.
    package var lastChild: ChildID? { terms.sort == nil && !after.isEmpty ? Self.child(at: after) : nil }

    /// Whether a page and the first match of the next are found.
    package var isFull: Bool { count > terms.limit ?? .max }

    package func accepts(_ values: [FieldValue]) -> Bool {
        zip(terms.conditions, ranges).allSatisfy { condition, range in
            let isInRange = values[condition.field].elements.contains { range.contains($0.finite.bytes) }
            return isInRange != (condition.comparison == .notEqual)
        }
    }

    /// Takes an entity whose state was read.
    package mutating func read(_ child: ChildID, _ values: [FieldValue], _ payload: Payload) {
        guard accepts(values) else { return }
        let value = terms.sort.map { values[$0].finite.bytes } ?? []
        found(at: value + [FieldSet.space] + child.rawValue.utf8, payload)
    }

    /// Takes a match of an index.
    package mutating func found(at place: [UInt8], _ payload: Payload) {
        guard after.isEmpty || precedes(after, place) else { return }
        count += 1
        guard let limit = terms.limit else { return }
        matches.append((place, payload))
        if matches.count > 2 * limit + 2 { matches = first(limit + 1) }
    }

    package mutating func counted(_ matches: Int) { count += matches }

    private func precedes(_ one: [UInt8], _ other: [UInt8]) -> Bool {
        terms.isDescending ? other.lexicographicallyPrecedes(one) : one.lexicographicallyPrecedes(other)
    }

    private func first(_ count: Int) -> [Match] { Array(matches.sorted { precedes($0.place, $1.place) }.prefix(count)) }

    package var page: (matches: [Match], next: String?) {
        let page = first(terms.limit ?? 0)
        return (page, isFull ? page.last.map { cursor(at: $0.place) } : nil)
    }
}

// MARK: - With an index

/// A query as a range of entries, and tests of the rows that they belong to. In an index, an entry has no space before
/// it, and ends with a space and its entity's id.
package struct IndexSearch: Sendable {
    /// The first entry that begins with `needle` must exist, and be in the range or outside it.
    package typealias Test = (needle: [UInt8], range: ByteRange, isInside: Bool)

    package let fields: FieldSet
    /// A state whose layout lacks one of these is a *gap*. It cannot be a match too.
    package var tags: [[UInt8]] = []
    package var range = ByteRange()
    package var tests: [Test] = []
    /// If the entries are in the query's order, how many of their bytes come before the place.
    package var cut: Int?
    /// Otherwise the tag of the sorted field, if there is one, and the place to go on from.
    package var sortTag: [UInt8] = []
    package var after: [UInt8] = []
    package let isDescending: Bool
    /// `nil` for a count.
    package let limit: Int?
    /// The largest state to return with its match.
    package var stateBytes = 0
}

extension QueryMachine {
    /// The first condition other than `!=` chooses the entries, and the others are tests unless they narrow that range.
    package var search: IndexSearch {
        var search = IndexSearch(fields: fields, isDescending: terms.isDescending, limit: terms.limit.map { $0 + 1 })
        let first = terms.conditions.firstIndex { $0.comparison != .notEqual }
        // All entries in the range begin with the tag and `fixed`, and go on with a value of `ranged`.
        var (tag, fixed, ranged) = (fields.kindTag, [UInt8](), first.map { terms.conditions[$0].field } ?? terms.sort)
        var used: Int?
        if let field = ranged { tag = fields.members[field].tag }
        if let first, let field = ranged, !terms.conditions[first].comparison.isOrder, field != terms.sort {
            (fixed, ranged, used) = (terms.conditions[first].value.bytes, nil, first)
            if let twin = fields.members[field].twin, twin.field == terms.sort { (tag, ranged) = twin }
        }
        search.tags = [tag]
        for (place, condition) in terms.conditions.enumerated() where place != used {
            if condition.field == ranged, condition.comparison != .notEqual {
                search.range.narrow(to: ranges[place])
                continue
            }
            let tag = fields.members[condition.field].tag
            let needle = condition.comparison == .contains ? tag + condition.value.bytes : tag
            search.tests.append((needle, ranges[place].after(tag), condition.comparison != .notEqual))
            search.tags.append(tag)
        }
        if ranged == terms.sort {
            search.cut = tag.count - 1 + fixed.count
            if !after.isEmpty {
                search.range.narrow(to: terms.isDescending ? ByteRange(high: after) : ByteRange(low: after + [0]))
            }
        } else {
            (search.sortTag, search.after) = (terms.sort.map { fields.members[$0].tag } ?? [], after)
            if terms.sort != nil { search.tags.append(search.sortTag) }
        }
        search.range = search.range.after(tag.dropFirst() + fixed)
        return search
    }
}
