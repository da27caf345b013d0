// SPDX-License-Identifier: Apache-2.0

/// The name, type and operators of a field by which entities can be queried. It lacks the accessor that reads the value
/// from a state.
package struct FieldShape: Sendable {
    package enum ValueType: String, Sendable { case text, integer, number, decimal, bool, date, uuid }

    /// The operators of a user's type, which need not agree with its raw values. They return `nil` for a raw value that
    /// the type does not have.
    package struct Operators: @unchecked Sendable {  // The closures capture nothing but types.
        package var equal: ((FieldValue, FieldValue) -> Bool?)?
        package var order: ((FieldValue, QueryTerms.Comparison, FieldValue) -> Bool?)?
        /// Whether a value hashes as its raw value does. Two such values are equal only if their raw values are, so an
        /// index can compare them. `nil` unless the type is `Hashable`.
        package var hashesAsRaw: ((FieldValue) -> Bool?)?
    }

    package var name = ""
    package var scalar: ValueType
    package var isOptional = false
    package var isList = false
    /// The name of the field in whose order each of its values is indexed too.
    package var sortedBy: String?
    package var operators = Operators()

    package init(_ scalar: ValueType) { self.scalar = scalar }

    package var hasOrder: Bool { !isList }

    /// Whether an index can decide equality for this value, by comparing raw values.
    func indexes(_ value: FieldValue) -> Bool {
        guard let hashesAsRaw = operators.hashesAsRaw else { return true }
        guard case .list(let elements) = value else { return hashesAsRaw(value) != false }
        return elements.allSatisfy { hashesAsRaw($0) != false }
    }

    /// Whether only the type's own operator can decide a condition.
    func needsOperator(for condition: QueryTerms.Condition) -> Bool {
        if condition.comparison.isOrder { return operators.order != nil }
        guard condition.alternatives.isEmpty else { return condition.alternatives.contains(where: needsOperator) }
        guard operators.equal != nil, condition.value != .none else { return false }
        return operators.hashesAsRaw == nil || !indexes(condition.value)
    }

    /// Returns whether a value meets the condition, by the type's own operators or else by its bytes.
    func accepts(_ value: FieldValue, _ condition: QueryTerms.Condition) -> Bool {
        guard condition.alternatives.isEmpty else { return condition.alternatives.contains { accepts(value, $0) } }
        let isFound = value.elements.contains { element in
            let answer =
                condition.comparison.isOrder
                ? operators.order?(element, condition.comparison, condition.value)
                : operators.equal?(element, condition.value)
            return answer ?? condition.range.contains(condition.isLong ? element.wholeBytes : element.bytes)
        }
        return isFound != (condition.comparison == .notEqual)
    }

    /// Whether the first of two values sorts before the second; `nil` for a tie.
    func isLess(_ one: [UInt8], _ other: [UInt8]) -> Bool? {
        if one == other { return nil }
        guard let order = operators.order, let left = FieldValue(bytes: one, of: scalar),
            let right = FieldValue(bytes: other, of: scalar), !left.isNaN, !right.isNaN,
            let isLess = order(left, .less, right)
        else { return one.lexicographicallyPrecedes(other) }
        return isLess || order(right, .less, left) == true ? isLess : nil
    }

    /// Whether the field's type has a value with this raw value.
    func has(_ value: FieldValue) -> Bool {
        guard let equal = operators.equal, value != .none else { return true }
        return equal(value, value) != nil
    }
}
