// SPDX-License-Identifier: Apache-2.0

public import HubCore

// Queries that return some fields of each match. `FieldSelection` decides whether the index has their values.

extension Query {
    /// All matching entities, each as a tuple of its key and the values of these fields. A limit makes it the first page.
    ///
    /// The values are those that ``states()`` would show, but PostgreSQL takes them from its index. It still
    /// reads an entity's state for a collection, a NaN, or a string of 256 bytes or more. In a hub with transactions,
    /// it then reads all states of the page.
    ///
    /// - Parameter paths: key paths that are among the kind's ``Entity/fields``.
    public func fields<each Value: Encodable & Sendable>(_ paths: repeat KeyPath<E.State, each Value>)
        async throws(HubError) -> QueryPage<(String, repeat each Value)>
    {
        try await page(Self.rows(of: repeat each paths), run(limit: limit, bound: bound, wantsStates: true))
    }

    /// A page of ``fields(_:)``. It has up to 100 entities, unless the query has a limit.
    ///
    /// - Parameters:
    ///   - paths: key paths that are among the kind's ``Entity/fields``.
    ///   - cursor: ``QueryPage/next`` of the previous page; `nil` for the first page.
    public func fields<each Value: Encodable & Sendable>(
        _ paths: repeat KeyPath<E.State, each Value>, after cursor: QueryCursor?
    ) async throws(HubError) -> QueryPage<(String, repeat each Value)> {
        try await page(Self.rows(of: repeat each paths), run(limit: limit, after: cursor, wantsStates: true))
    }

    private func page<Row>(_ rows: SelectedRows<E, Row>, _ run: QueryRun<E>) async throws(HubError) -> QueryPage<Row> {
        var run = run
        try run.select(rows.columns)
        return rows.page(of: try await run.result(within: deadline))
    }

    /// The result of ``fields(_:)``, now and whenever it changes. Changes to the rest of a state give no result.
    public func liveFields<each Value: Encodable & Sendable>(_ paths: repeat KeyPath<E.State, each Value>)
        -> LiveQuery<QueryPage<(String, repeat each Value)>>
    {
        live(Self.rows(of: repeat each paths))
    }

    private func live<Row>(_ rows: SelectedRows<E, Row>) -> LiveQuery<QueryPage<Row>> {
        let codec = runtime.calls.stateCodec
        return live("fields", wantsStates: true, selecting: rows.columns) { run throws(HubError) in
            let result = try await run.result(within: deadline)
            let values = result.selected.joined().map { value in
                codec.comparable(value).map { XXHash64.hash($0) } ?? .random(in: 0 ... .max)
            }
            let texts = result.keys.items + [result.next ?? "", "\(result.unreadable)", "\(values)"]
            return result.list(rows.page(of: result), digest: XXHash64.hash(texts.joined(separator: "\n")))
        }
    }

    private static func rows<each Value: Encodable & Sendable>(of paths: repeat KeyPath<E.State, each Value>)
        -> SelectedRows<E, (String, repeat each Value)>
    {
        var columns: [QueryColumn<E.State>] = []
        for path in repeat each paths { columns.append(QueryColumn(path)) }
        return SelectedRows(columns: columns) { key, values in
            var reader = ColumnReader(rest: values[...])
            return (key, repeat reader.next((each Value).self))
        }
    }
}

/// A field that a query returns, with its type erased.
struct QueryColumn<State>: @unchecked Sendable {  // A key path does not change.
    typealias Value = any Encodable & Sendable

    let path: PartialKeyPath<State>
    let read: (State) -> Value
    /// Converts an indexed value to the field's type; `nil` if that cannot be done without loss.
    let restore: (FieldValue) -> Value?

    init<Own: Encodable & Sendable>(_ path: KeyPath<State, Own>) {
        let form = FieldForm<Own>.known
        self.path = path
        read = { $0[keyPath: path] }
        restore = { stored in
            // Another release may have given the field a wider type under the same tag.
            guard let form, form.isReversible, let own = form.original(stored), form.value(own) == stored else {
                return nil
            }
            return .some(own)
        }
    }
}

/// The columns of a query, and how a key and their values become one item of its page.
private struct SelectedRows<E: Entity, Row: Sendable>: Sendable {
    let columns: [QueryColumn<E.State>]
    let row: @Sendable (String, [any Encodable & Sendable]) -> Row

    func page(of result: QueryRun<E>.Result) -> QueryPage<Row> {
        result.page(of: zip(result.items, result.selected).map { row($0.key, $1) })
    }
}

/// Gives the values of one row their types back.
private struct ColumnReader {
    var rest: ArraySlice<any Encodable & Sendable>

    mutating func next<Value>(_: Value.Type) -> Value {
        guard let first = rest.popFirst(), let value = first as? Value else {
            preconditionFailure("a row has one value for each key path, of that path's type")
        }
        return value
    }
}
