// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// A comparison of a field with a value, such as `\.user == "ada"` or `\.total >= 100`.
public struct QueryCondition<State>: @unchecked Sendable {  // A key path does not change.
    let path: PartialKeyPath<State>
    /// Makes the condition, given the number of its field.
    let resolved: @Sendable (Int) -> QueryTerms.Condition

    init<Value>(_ path: PartialKeyPath<State>, _ comparison: QueryTerms.Comparison, _ value: Value) {
        self.path = path
        // A type without a `FieldForm` cannot be a field, so the query will fail when it checks the key path.
        let bound = FieldForm<Value>.known?.value(value) ?? FieldValue.none
        resolved = { QueryTerms.Condition($0, comparison, bound) }
    }

    init<Value>(_ path: PartialKeyPath<State>, in values: [Value]) {
        self.path = path
        let listed = FieldForm<Value>.known.map { values.map($0.value) } ?? []
        resolved = { QueryTerms.Condition($0, in: listed) }
    }
}

/// The condition that a field equals a value.
public func == <State, Value: Equatable>(field: KeyPath<State, Value>, value: Value) -> QueryCondition<State> {
    QueryCondition(field, .equal, value)
}

/// The condition that a field differs from a value.
public func != <State, Value: Equatable>(field: KeyPath<State, Value>, value: Value) -> QueryCondition<State> {
    QueryCondition(field, .notEqual, value)
}

/// The condition that a field is less than a value.
public func < <State, Value: Comparable>(field: KeyPath<State, Value>, value: Value) -> QueryCondition<State> {
    QueryCondition(field, .less, value)
}

/// The condition that a field is at most a value.
public func <= <State, Value: Comparable>(field: KeyPath<State, Value>, value: Value) -> QueryCondition<State> {
    QueryCondition(field, .atMost, value)
}

/// The condition that a field is greater than a value.
public func > <State, Value: Comparable>(field: KeyPath<State, Value>, value: Value) -> QueryCondition<State> {
    QueryCondition(field, .greater, value)
}

/// The condition that a field is at least a value.
public func >= <State, Value: Comparable>(field: KeyPath<State, Value>, value: Value) -> QueryCondition<State> {
    QueryCondition(field, .atLeast, value)
}

/// The condition that an optional field is not `nil`, and less than a value.
public func < <State, Value: Comparable>(field: KeyPath<State, Value?>, value: Value) -> QueryCondition<State> {
    QueryCondition(field, .less, value)
}

/// The condition that an optional field is not `nil`, and at most a value.
public func <= <State, Value: Comparable>(field: KeyPath<State, Value?>, value: Value) -> QueryCondition<State> {
    QueryCondition(field, .atMost, value)
}

/// The condition that an optional field is not `nil`, and greater than a value.
public func > <State, Value: Comparable>(field: KeyPath<State, Value?>, value: Value) -> QueryCondition<State> {
    QueryCondition(field, .greater, value)
}

/// The condition that an optional field is not `nil`, and at least a value.
public func >= <State, Value: Comparable>(field: KeyPath<State, Value?>, value: Value) -> QueryCondition<State> {
    QueryCondition(field, .atLeast, value)
}
