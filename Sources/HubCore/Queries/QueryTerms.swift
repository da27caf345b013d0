// SPDX-License-Identifier: Apache-2.0

/// The conditions, order and page of a query. Fields are given by their indices in the ``FieldSet``.
package struct QueryTerms: Sendable {
    package enum Comparison: String, CaseIterable, Sendable {
        case equal = "=", notEqual = "!=", less = "<", atMost = "<=", greater = ">", atLeast = ">=", contains = "~"

        var isOrder: Bool { ![.equal, .notEqual, .contains].contains(self) }
    }

    package struct Condition: Sendable {
        package let field: Int
        let comparison: Comparison
        let value: FieldValue
        /// The bytes of the values that match, or for `notEqual` of those that do not. With ``alternatives``, it also
        /// has the ``holes``.
        private(set) var range: ByteRange
        /// Whether the value is a text so long that an index keeps only its beginning.
        private(set) var isLong: Bool
        /// For a condition with `in` and several values: an equality for each, in the order of their bytes. `value` is
        /// then the greatest.
        private(set) var alternatives: [Condition] = []

        package init(_ field: Int, _ comparison: Comparison, _ value: FieldValue) {
            self.field = field
            self.comparison = comparison
            self.value = value
            let bytes = value.wholeBytes
            range = value.isNaN ? ByteRange(low: [FieldValue.last]) : Self.range(comparison, bytes)
            isLong = FieldValue.truncatedTextPrefix(at: bytes) != nil
        }

        package init(_ field: Int, in values: [FieldValue]) {
            self.init(field, anyOf: values.filter { !$0.isNaN }.map { Condition(field, .equal, $0) })
        }

        private init(_ field: Int, anyOf equalities: [Condition]) {
            let distinct = Dictionary(equalities.map { ($0.range.low, $0) }) { first, _ in first }
                .values.sorted { $0.range.low.lexicographicallyPrecedes($1.range.low) }
            // Nothing equals NaN, so that stands for an empty list.
            self = distinct.last ?? Condition(field, .equal, .number(.nan))
            guard distinct.count > 1 else { return }
            alternatives = distinct
            range.low = distinct[0].range.low
            isLong = distinct.contains(where: \.isLong)
        }

        /// Whether it asks for one value, or for one of its ``alternatives``.
        var isExact: Bool { (comparison == .equal || comparison == .contains) && !value.isNaN }

        var parts: [Condition] { alternatives.isEmpty ? [self] : alternatives }

        /// The ranges between the alternatives.
        var holes: [ByteRange] {
            zip(alternatives, alternatives.dropFirst()).map { ByteRange(low: $0.range.high, high: $1.range.low) }
        }

        /// The condition to apply to index entries, which is wider if the text is cut there; `nil` if any entry may
        /// match.
        var inIndex: Condition? {
            guard isLong else { return self }
            if comparison == .notEqual { return nil }
            guard alternatives.isEmpty else { return Condition(field, anyOf: alternatives.compactMap(\.inIndex)) }
            var wider = self
            wider.range = Self.range([.less: .atMost, .greater: .atLeast][comparison] ?? comparison, value.bytes)
            return wider
        }

        private static func range(_ comparison: Comparison, _ at: [UInt8]) -> ByteRange {
            let after = at + [FieldValue.last]
            return switch comparison {
            case .equal, .notEqual, .contains: ByteRange(low: at, high: after)
            case .less: ByteRange(low: [FieldValue.first], high: at)
            case .atMost: ByteRange(low: [FieldValue.first], high: after)
            case .greater: ByteRange(low: after, high: [FieldValue.last])
            case .atLeast: ByteRange(low: at, high: [FieldValue.last])
            }
        }
    }

    package var conditions: [Condition] = []
    package var sort: Int?
    package var isDescending = false
    /// The size of a page; `nil` for a count.
    package var limit: Int? = Limits.queryPage.standard
    /// Set if the query must return all matches, or fail beyond this bound. `limit` is then that of one attempt.
    package var bound: (count: Int, bytes: Int)?
    /// The field whose values a count also adds.
    package var summed: Int?
    /// The field for each of whose values a count is made.
    package var grouped: Int?
    /// The cursor that the previous page has returned.
    package var cursor: String?

    package init() {}

    /// Whether it asks for a page of all entities by key.
    package var isPlain: Bool { conditions.isEmpty && sort == nil && limit != nil }

    /// A text that is the same for equal queries of a kind, whatever the order of their conditions.
    package var description: String {
        // A value's bytes are ASCII, have no space, and are no prefix of another value's.
        let all = conditions.map { condition in
            let values = condition.parts.flatMap(\.value.wholeBytes)
            return "\(condition.field) \(condition.comparison.rawValue) \(String(decoding: values, as: UTF8.self))"
        }
        return "\(all.sorted().joined(separator: " ")) \(sort ?? -1) \(isDescending) \(bound == nil ? limit ?? 0 : -1)"
    }

    func check(against fields: FieldSet) throws(HubError) {
        func check(_ isValid: Bool, _ rule: @autoclosure () -> String) throws(HubError) {
            if isValid { return }
            throw HubError(.invalidConfiguration, "a query of \(fields.kind): \(rule())", outcome: .notExecuted)
        }
        let most = bound?.count ?? Limits.queryPage.most
        try check((1...most).contains(limit ?? 1), "the limit must be from 1 to \(most), not \(limit ?? 0)")
        try check(conditions.count <= Limits.queryConditions, "it has more than \(Limits.queryConditions) conditions")
        for field in conditions.filter(\.comparison.isOrder).map(\.field) + [sort].compactMap(\.self) {
            let shape = fields.shapes[field]
            try check(shape.hasOrder, "\(shape.name) is a collection, and has no order")
        }
        if let shape = summed.map({ fields.shapes[$0] }) {
            let isNumber = [.integer, .number, .decimal].contains(shape.scalar) && shape.operators.equal == nil
            try check(isNumber && !shape.isList, "\(shape.name) is no plain number: add up a field of its raw value")
        }
        if let shape = grouped.map({ fields.shapes[$0] }) {
            try check(!shape.isList, "\(shape.name) is a collection, so count each element with contains")
        }
        for condition in conditions {
            let shape = fields.shapes[condition.field]
            try check(
                condition.alternatives.count <= Limits.queryAlternatives.values,
                "the list for \(shape.name) has more than \(Limits.queryAlternatives.values) different values")
            try check(
                shape.isList == (condition.comparison == .contains),
                "\(shape.name) is \(shape.isList ? "a collection, so use" : "no collection, so do not use") contains")
            guard condition.comparison.isOrder else { continue }
            try check(shape.has(condition.value), "the bound is no value of the type of \(shape.name)")
            try check(
                condition.value != .none || shape.operators.order?(.none, .less, .none) != nil,
                "the bound of \(shape.name) cannot be nil")
        }
    }
}

/// The byte strings from `low` up to, but excluding, `high`. It is empty unless `low` precedes `high`.
package struct ByteRange: Sendable {
    package var low: [UInt8] = []
    package var high: [UInt8] = [FieldValue.last]

    func contains(_ bytes: [UInt8]) -> Bool {
        !bytes.lexicographicallyPrecedes(low) && bytes.lexicographicallyPrecedes(high)
    }

    mutating func narrow(to other: ByteRange) {
        if low.lexicographicallyPrecedes(other.low) { low = other.low }
        if other.high.lexicographicallyPrecedes(high) { high = other.high }
    }

    func after(_ prefix: some Sequence<UInt8>) -> ByteRange { ByteRange(low: prefix + low, high: prefix + high) }
}
