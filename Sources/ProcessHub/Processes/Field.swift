// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// A part of an entity's state that queries can compare and sort by.
///
/// See <doc:Queries>.
///
/// An enum or another `RawRepresentable` is compared by its own operators. If it is not `Comparable`, it is sorted by
/// its raw value. `false` sorts before `true`. NaN equals nothing, is in no range, and sorts just after `nil`.
///
/// If values hash unlike their raw values, as names that ignore case do, a query for equality has to read their states.
public struct Field<State>: @unchecked Sendable {  // A key path does not change.
    let name: String
    let path: PartialKeyPath<State>
    /// How the field is stored and compared; `nil` if its type is not allowed in a field.
    let shape: FieldShape?
    /// Reads the value, and tells whether its index entry keeps every bit.
    let read: (State) -> (value: FieldValue, isExact: Bool)

    /// Declares a field. The hub's initializer throws if its name or type is not allowed.
    ///
    /// - Parameters:
    ///   - name: what it is stored and shown as. Give it a new name when its meaning changes.
    ///   - path: leads to a `String`, `Bool`, `Date`, `UUID`, `Decimal`, an integer or a floating-point number, or to
    ///     a `RawRepresentable`, an optional or a collection of one. It may be computed, from the state alone.
    ///   - other: the name of another field. A query that asks for one value of this field and sorts by `other` then
    ///     reads only one page, however many entities have the value.
    public init<Value>(_ name: String, _ path: KeyPath<State, Value>, sortedBy other: String? = nil) {
        let form = FieldForm<Value>.known
        var shape = form?.shape
        shape?.name = name
        shape?.sortedBy = other
        self.name = name
        self.path = path
        self.shape = shape
        read = { state in
            guard let form else { return (.none, false) }
            let own = state[keyPath: path]
            let value = form.value(own)
            return (value, form.isExact(own, value))
        }
    }
}

/// An index of several fields, with which PostgreSQL reads less for some queries. It changes no result.
///
/// See <doc:Queries#Keeping-a-query-fast>.
///
/// An index serves the queries that have `==` or `contains` for all its fields but the last. A kind can declare 32
/// indexes, including each `sortedBy`. An index has up to 8 fields, and one of them may be a collection. A save that
/// changes one of those fields replaces one more row, or one for each element of the collection.
///
/// If an entity's values need over 2 000 bytes in one entry, or over 64 KiB in all, each query that uses the index
/// reads that entity's state.
public struct FieldIndex: Sendable {
    let shape: IndexShape

    /// Declares an index of 2 to 8 fields, by their names. The hub's initializer throws if the kind lacks one.
    ///
    /// - Parameters:
    ///   - first: a field that the query asks for one value of, with `==` or `contains`.
    ///   - others: more such fields, in any order. An index can have one collection.
    ///   - last: the field that the query is sorted by, or asks for a range of.
    public init(_ first: String, _ others: String..., sortedBy last: String? = nil) {
        shape = IndexShape([first] + others, sortedBy: last)
    }
}

/// The validated fields of an entity type. It also remembers which advice about wasteful queries has been logged.
final class FieldTable<State>: Sendable {
    let declared: [Field<State>]
    let set: FieldSet
    private let givenAdvice = Mutex<Set<String>>([])
    /// For each piece of advice about a wasteful query, how many queries may have needed it.
    private let suspects = Mutex<[String: Int]>([:])

    init(_ fields: [Field<State>], indexes: [FieldIndex], of kind: ProcessKind, stateVersion: Int, changeVersion: Int)
        throws(HubError)
    {
        if let field = fields.first(where: { $0.shape == nil }) {
            let why =
                "\(kind): the field \(field.name) is a \(TypeText(type(of: field.path).valueType)), but must be a String, "
                + "Bool, Date, UUID or number, or a RawRepresentable, an optional or a collection of one"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        declared = fields
        set = try FieldSet(
            fields.compactMap(\.shape), of: kind, stateVersion: stateVersion, changeVersion: changeVersion,
            indexes: indexes.map(\.shape))
    }

    func number(of path: PartialKeyPath<State>) throws(HubError) -> Int {
        if let number = declared.firstIndex(where: { $0.path == path }) { return number }
        let names = declared.map(\.name).joined(separator: ", ")
        let why = "a query of \(set.kind): \(path) is not among its fields [\(names)]: add it to `static var fields`"
        throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
    }

    func values(of state: State) -> FieldValues {
        var values = FieldValues()
        values.all.reserveCapacity(declared.count)
        for field in declared {
            let (value, isExact) = field.read(state)
            if !isExact { values.inexact.append(values.all.count) }
            values.all.append(value)
        }
        return values
    }

    /// Counts a query that may need this advice, and returns whether to examine this run.
    func isAuditDue(for advice: String) -> Bool {
        if givenAdvice.withLock({ $0.contains(advice) }) { return false }
        return suspects.withLock { suspects in
            let runs = suspects[advice] ?? 0
            guard runs > 0 || suspects.count < Limits.wastefulQuery.lines else { return false }
            suspects[advice] = runs + 1
            return runs % Limits.queryAudit.runs == 0
        }
    }

    /// Returns whether this advice has yet to be logged, and marks it as logged.
    func isNew(advice: String) -> Bool {
        givenAdvice.withLock { $0.count < Limits.wastefulQuery.lines && $0.insert(advice).inserted }
    }
}
