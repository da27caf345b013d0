// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Finds entities by their ``Entity/fields``. It sees every synchronous call that was acknowledged before it began.
///
/// The functions that run it throw ``HubError``:
///
/// | Code | If |
/// |---|---|
/// | `invalidConfiguration` | A key path is no field, the field does not suit its use, a list of values is too long, or the limit or cursor is wrong |
/// | `tooLarge` | It has no limit, and more than 10 000 matches or 64 MiB of them. Or it would read more than 10 000 states, because no index can decide it, or directories have over 500 000 entities of the kind. Or a sum overflows, or a count has over 1 000 groups |
/// | `overloaded` | More than 10 000 entities lack one of its fields. Try again when the hub has filled it in |
/// | `undecodableResult` | A state cannot be read. See ``allowingGaps()`` |
/// | `notStored`, `deadlineExceeded` | The store or a member does not answer |
public struct Query<E: Entity>: @unchecked Sendable {  // A key path does not change.
    let runtime: HubRuntime
    private var conditions: [QueryCondition<E.State>] = []
    private var sort: (path: PartialKeyPath<E.State>, order: QueryOrder)?
    /// `nil` unless ``limit(_:)`` has set it.
    private(set) var chosenLimit: Int?
    private(set) var allowsGaps = false
    private(set) var deadline = Limits.queryDeadline

    init(runtime: HubRuntime) { self.runtime = runtime }

    private func with(_ change: (inout Query) -> Void) -> Query {
        var query = self
        change(&query)
        return query
    }

    var limit: Int { chosenLimit ?? Limits.queryPage.standard }
    var bound: (count: Int, bytes: Int)? { chosenLimit == nil ? Limits.wholeQuery : nil }
    var unsorted: Query { with { $0.sort = nil } }

    /// Adds a condition. All must hold, in any order.
    public func `where`(_ condition: QueryCondition<E.State>) -> Query { with { $0.conditions.append(condition) } }

    /// Adds the condition that a field equals one of up to 100 different values. Nothing matches an empty list.
    ///
    /// The list for an optional field may have `nil`. An index is searched once for each value, and may give a page for
    /// each.
    public func `where`<Value: Equatable>(_ field: KeyPath<E.State, Value>, in values: [Value]) -> Query {
        self.where(QueryCondition(field, in: values))
    }

    /// Adds the condition that a field equals one of a set of up to 100 values.
    @_disfavoredOverload
    public func `where`<Value: Hashable>(_ field: KeyPath<E.State, Value>, in values: Set<Value>) -> Query {
        self.where(QueryCondition(field, in: Array(values)))
    }

    /// Adds the condition that a collection has an element.
    public func `where`<List: Collection>(_ field: KeyPath<E.State, List>, contains element: List.Element) -> Query {
        self.where(QueryCondition(field, .contains, element))
    }

    /// Adds the condition that an optional collection has an element.
    public func `where`<List: Collection>(_ field: KeyPath<E.State, List?>, contains element: List.Element) -> Query {
        self.where(QueryCondition(field, .contains, element))
    }

    /// Sorts by a field instead of by key, and replaces an earlier order. The key breaks ties, in the same direction.
    ///
    /// `nil` counts as the least value, and NaN as the next.
    public func sorted<Value>(by field: KeyPath<E.State, Value>, _ order: QueryOrder = .ascending) -> Query {
        with { $0.sort = (field, order) }
    }

    /// Sets the size of a page, from 1 to 1 000. Without it, a query returns all matches or fails.
    ///
    /// An export, an erasure and a backfill take all matches, so they refuse a query with more matches than this.
    public func limit(_ count: Int) -> Query { with { $0.chosenLimit = count } }

    /// Leaves out the entities whose states cannot be read, instead of failing.
    ///
    /// A live list always leaves them out. With this option, the list still counts as live when it does.
    public func allowingGaps() -> Query { with { $0.allowsGaps = true } }

    /// Sets how long it may take, which is 15 seconds by default.
    public func deadline(_ time: Duration) -> Query { with { $0.deadline = time } }

    /// The keys of all matches, or the first page of them if the query has a limit.
    public func keys() async throws(HubError) -> QueryPage<String> {
        try await run(limit: limit, bound: bound).result(within: deadline).keys
    }

    /// A page of the matching keys. It has up to 100, unless the query has a limit.
    ///
    /// - Parameter cursor: ``QueryPage/next`` of the previous page; `nil` for the first page.
    public func keys(after cursor: QueryCursor?) async throws(HubError) -> QueryPage<String> {
        try await run(limit: limit, after: cursor).result(within: deadline).keys
    }

    /// All matching entities with their states, or the first page of them if the query has a limit.
    public func states() async throws(HubError) -> QueryPage<FoundEntity<E.State>> {
        try await run(limit: limit, bound: bound, wantsStates: true).result(within: deadline).states
    }

    /// A page of the matching entities with their states. It has up to 100, unless the query has a limit.
    ///
    /// - Parameter cursor: ``QueryPage/next`` of the previous page; `nil` for the first page.
    public func states(after cursor: QueryCursor?) async throws(HubError) -> QueryPage<FoundEntity<E.State>> {
        try await run(limit: limit, after: cursor, wantsStates: true).result(within: deadline).states
    }

    /// The number of all matches, whatever the limit.
    public func count() async throws(HubError) -> Int {
        try await run(limit: nil).result(within: deadline).count
    }

    /// Prepares one execution, with the key paths resolved to fields. A `limit` of `nil` asks for a count.
    func run(
        limit: Int?, bound: (count: Int, bytes: Int)? = nil, after cursor: QueryCursor? = nil,
        wantsStates: Bool = false,
        summing summed: PartialKeyPath<E.State>? = nil, by grouped: PartialKeyPath<E.State>? = nil
    ) throws(HubError) -> QueryRun<E> {
        let reader = try EntityReader(E.self, in: runtime)
        let field = reader.table.number(of:)
        var terms = QueryTerms()
        for one in conditions { terms.conditions.append(one.resolved(try field(one.path))) }
        if let sort { terms.sort = try field(sort.path); terms.isDescending = sort.order.isDescending }
        (terms.limit, terms.bound) = (limit, bound)
        terms.cursor = cursor?.rawValue
        if let summed { terms.summed = try field(summed) }
        if let grouped { terms.grouped = try field(grouped) }
        return try QueryRun(terms, reader, in: runtime, wantsStates: wantsStates, allowsGaps: allowsGaps)
    }
}

extension QueryRun.Result {
    var keys: QueryPage<String> { page(of: items.map(\.key)) }

    var states: QueryPage<FoundEntity<E.State>> {
        page(of: items.compactMap { key, contents in contents.map { FoundEntity(key: key, state: $0.state) } })
    }

    func page<Item>(of items: [Item]) -> QueryPage<Item> {
        QueryPage(items: items, next: next.map(QueryCursor.init), unreadable: unreadable)
    }
}
