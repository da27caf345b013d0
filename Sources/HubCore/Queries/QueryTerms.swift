// SPDX-License-Identifier: Apache-2.0

/// What a query asks. Fields are given by their places in the ``FieldSet``.
package struct QueryTerms: Sendable {
    package enum Comparison: String, CaseIterable, Sendable {
        case equal = "=", notEqual = "!=", less = "<", atMost = "<=", greater = ">", atLeast = ">=", contains = "~"

        var isOrder: Bool { ![.equal, .notEqual, .contains].contains(self) }
    }

    package struct Condition: Sendable {
        let field: Int
        let comparison: Comparison
        let value: FieldValue

        package init(_ field: Int, _ comparison: Comparison, _ value: FieldValue) {
            // An infinite bound keeps its meaning.
            (self.field, self.comparison, self.value) = (field, comparison, comparison.isOrder ? value : value.finite)
        }

        /// The bytes of the values that match, or for `notEqual` of those that do not.
        var range: ByteRange {
            switch value {
            case .number(let number) where number.isNaN, .date(let number) where number.isNaN:
                return ByteRange(low: [FieldValue.last], high: [FieldValue.last])
            default: break
            }
            let (at, after) = (value.bytes, value.bytes + [FieldValue.last])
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
    /// `nil` for a count.
    package var limit: Int? = Limits.queryPage.standard
    /// What the previous page has returned.
    package var cursor: String?

    package init() {}

    /// Whether it asks for a page of all entities by key.
    package var isPlain: Bool { conditions.isEmpty && sort == nil && limit != nil }

    func check(against fields: FieldSet) throws(HubError) {
        func check(_ isValid: Bool, _ rule: @autoclosure () -> String, _ code: HubError.Code = .invalidConfiguration)
            throws(HubError)
        {
            if !isValid { throw HubError(code, "a query of \(fields.kind): \(rule())", outcome: .notExecuted) }
        }
        let most = Limits.queryPage.most
        try check((1...most).contains(limit ?? 1), "the limit must be from 1 to \(most), not \(limit ?? 0)")
        try check(conditions.count <= Limits.queryConditions, "it has more than \(Limits.queryConditions) conditions")
        for field in conditions.filter(\.comparison.isOrder).map(\.field) + [sort].compactMap(\.self) {
            let shape = fields.shapes[field]
            try check(
                shape.hasOrder, "\(shape.name) is \(shape.isList ? "a collection" : "optional"), and has no order")
        }
        for condition in conditions {
            let shape = fields.shapes[condition.field]
            try check(
                shape.isList == (condition.comparison == .contains),
                "\(shape.name) is \(shape.isList ? "a collection, so use" : "no collection, so do not use") contains")
            guard case .text(let text) = condition.value else { continue }
            try check(
                text.utf8.count <= Limits.fieldText.compared,
                "a text to compare with \(shape.name) has more than \(Limits.fieldText.compared) bytes", .tooLarge)
        }
    }
}

/// From `low` up to, and without, `high`. It is empty if they are the wrong way round.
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
