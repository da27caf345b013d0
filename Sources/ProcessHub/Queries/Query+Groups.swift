// SPDX-License-Identifier: Apache-2.0

public import HubCore

// Counts the matches of a query for each value of a field.

/// How many matches of a query have each value of a field. See ``Query/count(by:)``.
///
/// Its JSON is `{"groups": [{"value": "open", "count": 3}]}`, whatever the field's type.
public struct QueryCounts<Value: Hashable & Sendable>: Hashable, Sendable {
    /// A value, and the number of matches that have it.
    public struct Group: Hashable, Sendable {
        /// The value of the field.
        public let value: Value
        /// At least 1.
        public fileprivate(set) var count: Int
    }

    /// A group for each value that any match has, in the order in which a query sorts the field.
    public var groups: [Group] = []

    /// No matches.
    public init() {}

    /// The number of all matches.
    public var total: Int { groups.reduce(0) { $0 + $1.count } }

    /// The number of matches with this value, which may be 0.
    public subscript(value: Value) -> Int { groups.first { $0.value == value }?.count ?? 0 }
}

extension QueryCounts: Encodable where Value: Encodable {}
extension QueryCounts: Decodable where Value: Decodable {}
extension QueryCounts.Group: Encodable where Value: Encodable {}
extension QueryCounts.Group: Decodable where Value: Decodable {}

extension Query {
    /// The number of matches for each value of a field, whatever the limit. All counts are of one moment.
    ///
    /// It is fastest with a ``FieldIndex`` of the conditions' fields that is sorted by this one.
    ///
    /// - Throws: ``HubError`` with ``HubError/Code/tooLarge`` if the matches have more than 1 000 values.
    public func count<Value>(by field: KeyPath<E.State, Value>) async throws(HubError) -> QueryCounts<Value> {
        var result = try await run(limit: nil, by: field).result(within: deadline)
        let counts: QueryCounts<Value> = typedCounts(in: &result)
        if let failure = result.failure { throw failure }
        return counts
    }

    /// The ``count(by:)``, now and whenever it changes.
    ///
    /// An entity is not counted if its value cannot be read. Only ``LiveQuery/updates`` reports that.
    public func liveCount<Value>(by field: KeyPath<E.State, Value>) -> LiveQuery<QueryCounts<Value>> {
        let prepared = Result { () throws(HubError) in try run(limit: nil, by: field) }
        var counting: QueryRun<E>
        switch prepared {
        case .success(let run): counting = run
        case .failure(let error): return LiveQuery(lists: runtime.handler.lists, source: .failure(error))
        }
        counting.isLive = true
        // As for a plain count, few matches are also listed, so that the list knows its entities. They are listed first:
        // an entity that joins between the two makes the list run again.
        let isLarge = SharedFlag()
        let name = "count by \(counting.terms.grouped ?? 0)"
        return live(name, limit: Limits.listedCount, isSorted: false) { [counting] keys throws(HubError) in
            var few: QueryRun<E>.Result?
            if !isLarge.isSet { few = try await keys.result(within: deadline) }
            var all = try await counting.result(within: deadline)
            isLarge.isSet = all.count > Limits.listedCount
            all.entities = few?.next == nil ? few?.entities : nil
            let counts: QueryCounts<Value> = typedCounts(in: &all)
            let bytes = all.groups.flatMap { $0.value + Array(" \($0.count) ".utf8) }
            return all.list(counts, digest: XXHash64.hash(bytes))
        }
    }

    /// Converts the groups to the field's type, and merges those that its `==` takes for equal. Adds the entities with a
    /// value that the type lacks, as from another release, to the result's unreadable ones.
    private func typedCounts<Value>(in result: inout QueryRun<E>.Result) -> QueryCounts<Value> {
        let form = FieldForm<Value>.known
        var counts = QueryCounts<Value>()
        var positions: [Value: Int] = [:]
        for (bytes, count) in result.groups {
            guard let form, let raw = FieldValue(bytes: bytes, of: form.shape.scalar), let value = form.original(raw)
            else {
                let why = "a query of \(E.kind): \(count) entities have a value that \(Value.self) lacks"
                let error = HubError(
                    .undecodableResult, why + "; allowingGaps() leaves them out", outcome: .notExecuted)
                result.unreadable += count
                if !allowsGaps { result.failure = error }
                continue
            }
            if let position = positions[value] {
                counts.groups[position].count += count
            } else {
                positions[value] = counts.groups.count
                counts.groups.append(QueryCounts<Value>.Group(value: value, count: count))
            }
        }
        return counts
    }
}
