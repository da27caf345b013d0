// SPDX-License-Identifier: Apache-2.0

/// Filters, sorts, pages and counts the entities (processes with a stored state) that one query finds.
///
/// A query's result is defined as what this machine makes of all states of the kind. An index only saves reading them:
/// its matches are passed in directly (``IndexPlan``), and only the states that it cannot decide are read.
///
/// A match's *place* is its sort key: the bytes of its sorted field, a space, and its id. Results are in the order of
/// their places, unless the field's type has its own order.
package struct QueryMachine<Payload: Sendable>: Sendable {
    package typealias Match = (place: [UInt8], payload: Payload)

    package let fields: FieldSet
    package let terms: QueryTerms
    /// The place of the previous page's last match; empty for the first page.
    private(set) var after: [UInt8] = []
    private var matches: [Match] = []
    package private(set) var count = 0
    package private(set) var sum = FieldSum()
    /// The number of matches by the bytes of their grouped field. It stops growing at one group above the limit.
    private var counts: [[UInt8]: Int] = [:]

    package init(_ terms: QueryTerms, of fields: FieldSet) throws(HubError) {
        var terms = terms
        try terms.check(against: fields)
        if terms.limit == nil { terms.sort = nil }
        self.fields = fields
        self.terms = terms
        guard let cursor = terms.cursor else { return }
        guard cursor.utf8.count <= Limits.cursorBytes.most else {
            let why = "the cursor has more than \(Limits.cursorBytes.most) bytes: sort by a shorter text"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        after = [UInt8].decoding(hex: cursor.utf8.dropFirst(8))
        let value = Self.value(at: after)
        // The cursor's checksum must fit this order, and its value must be one that the sorted field's type has.
        guard self.cursor(at: after) == cursor, after.contains(FieldSet.space),
            customOrderField.map({ FieldValue(bytes: value, of: $0.scalar).map($0.has) == true }) ?? true
        else {
            let why = "the cursor is not from a query of \(fields.kind) with this order"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
    }

    var customOrderField: FieldShape? {
        terms.sort.flatMap { fields.shapes[$0].operators.order == nil ? nil : fields.shapes[$0] }
    }

    /// Encodes a place as a cursor. It names no version of the state, so that it outlasts a deploy.
    private func cursor(at place: [UInt8]) -> String {
        let order = terms.sort.map { FieldSet.tag(fields.kind, [fields.shapes[$0]]) } ?? fields.kindTag
        // The checksum covers the value too, so that an edited value does not reach the initializer of a user's type.
        let checked = customOrderField == nil ? order : order + place
        var text: [UInt8] = []
        text.append(hex: XXHash64.hash(checked, seed: terms.isDescending ? 1 : 0), digits: 8)
        for byte in place { text.append(hex: UInt64(byte), digits: 2) }
        return String(decoding: text, as: UTF8.self)
    }

    static func value(at place: [UInt8]) -> [UInt8] { Array(place.prefix { $0 != FieldSet.space }) }

    package static func child(at place: [UInt8]) -> ChildID {
        ChildID(String(decoding: place.drop { $0 != FieldSet.space }.dropFirst(), as: UTF8.self))
    }

    /// The last id of the previous page, if the query is in the order of ids.
    package var lastChild: ChildID? { terms.sort == nil && !after.isEmpty ? Self.child(at: after) : nil }

    /// Whether a page and the first match of the next are found.
    package var isFull: Bool { count > terms.limit ?? .max }

    package func accepts(_ values: [FieldValue]) -> Bool {
        terms.conditions.allSatisfy { fields.shapes[$0.field].accepts(values[$0.field], $0) }
    }

    /// Adds an entity whose state was read, if its values meet the conditions.
    package mutating func read(_ child: ChildID, _ values: [FieldValue], _ payload: Payload) {
        guard accepts(values) else { return }
        if let summed = terms.summed { sum.add(values[summed]) }
        if let grouped = terms.grouped { add(1, toGroup: values[grouped].wholeBytes) }
        found(at: place(of: child, values), payload)
    }

    package func place(of child: ChildID, _ values: [FieldValue]) -> [UInt8] {
        (terms.sort.map { values[$0].wholeBytes } ?? []) + [FieldSet.space] + child.rawValue.utf8
    }

    /// Puts the items with these places into the query's order.
    package func sorted<Item>(_ items: [Item], at places: [[UInt8]]) -> [Item] {
        zip(items, places).sorted { precedes($0.1, $1.1) }.map(\.0)
    }

    /// Adds a match, unless it belongs to an earlier page.
    package mutating func found(at place: [UInt8], _ payload: Payload) {
        guard after.isEmpty || precedes(after, place) else { return }
        count += 1
        guard let limit = terms.limit else { return }
        matches.append((place, payload))
        if matches.count > 2 * limit + 2 { matches = first(limit + 1) }
    }

    /// Adds matches that the index has only counted.
    package mutating func counted(_ matches: Int) { count += matches }

    /// Adds matches that the index has summed or grouped.
    package mutating func aggregated(_ part: AggregatePart) {
        count += part.count
        guard let summed = terms.summed else { return add(part.count, toGroup: part.prefix) }
        sum.add(part, of: fields.shapes[summed].scalar)
    }

    private mutating func add(_ matches: Int, toGroup value: [UInt8]) {
        if counts.count <= Limits.queryGroups || counts[value] != nil { counts[value, default: 0] += matches }
    }

    /// The bytes of the grouped field's values with their counts, in the field's order.
    ///
    /// - Throws: ``HubError`` if they are too many.
    package func groups() throws(HubError) -> [(value: [UInt8], count: Int)] {
        guard let shape = terms.grouped.map({ fields.shapes[$0] }) else { return [] }
        guard counts.count <= Limits.queryGroups else {
            let why = "\(shape.name) has more than \(Limits.queryGroups) values to count by: add a condition"
            throw HubError(.tooLarge, "a query of \(fields.kind): \(why)", outcome: .notExecuted)
        }
        return counts.map { (value: $0.key, count: $0.value) }.sorted {
            shape.isLess($0.value, $1.value) ?? $0.value.lexicographicallyPrecedes($1.value)
        }
    }

    func precedes(_ one: [UInt8], _ other: [UInt8]) -> Bool {
        terms.isDescending ? isLess(other, one) : isLess(one, other)
    }

    private func isLess(_ one: [UInt8], _ other: [UInt8]) -> Bool {
        guard let customOrderField else { return one.lexicographicallyPrecedes(other) }
        let left = Self.value(at: one)
        let right = Self.value(at: other)
        return customOrderField.isLess(left, right)
            ?? one[left.count...].lexicographicallyPrecedes(other[right.count...])
    }

    func first(_ count: Int) -> [Match] { Array(matches.sorted { precedes($0.place, $1.place) }.prefix(count)) }

    package var page: (matches: [Match], next: String?) {
        var page = first((terms.limit ?? 0) + 1)
        guard isFull, let next = page.popLast(), let last = page.last else { return (page, nil) }
        return (page, cursor(at: place(from: last.place, before: next.place)))
    }

    /// A short place between two matches, for a cursor. It leaves out as much of a long text as it can, because cursors
    /// travel in URLs.
    private func place(from last: [UInt8], before next: [UInt8]) -> [UInt8] {
        let value = Self.value(at: last)
        let needed = max(Limits.cursorBytes.usual, zip(value, next).prefix { $0 == $1 }.count + 1)
        guard customOrderField == nil, needed < value.count else { return last }
        let end = terms.isDescending ? [FieldSet.space] : [FieldValue.last, FieldSet.space]
        return value.prefix(needed) + end
    }
}
