// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

// Turns a query into a live list, which `LiveLists` runs again whenever its result may have changed. Each result
// carries a digest, so that followers get only results that differ.

extension Query {
    /// The result of ``states()``, now and whenever it changes. See <doc:LiveLists>.
    ///
    /// Without a limit, a live list fails with `tooLarge` beyond 1 000 matches or 16 MiB.
    public func liveStates() -> LiveQuery<QueryPage<FoundEntity<E.State>>> {
        live("states", wantsStates: true) { [codec = runtime.calls.stateCodec] run throws(HubError) in
            let result = try await run.result(within: deadline)
            let page = result.states
            let digest = codec.comparable(page).map { XXHash64.hash($0) } ?? .random(in: 0 ... .max)
            return result.list(page, digest: digest)
        }
    }

    /// The result of ``keys()``, now and whenever it changes.
    public func liveKeys() -> LiveQuery<QueryPage<String>> {
        live("keys") { run throws(HubError) in
            let result = try await run.result(within: deadline)
            let texts = result.keys.items + [result.next ?? "", "\(result.unreadable)"]
            let digest = XXHash64.hash(texts.joined(separator: "\n"))
            return result.list(result.keys, digest: digest)
        }
    }

    /// The ``count()``, now and whenever it changes.
    ///
    /// An entity is not counted if its state is needed and cannot be read. Only ``LiveQuery/updates`` reports that.
    public func liveCount() -> LiveQuery<Int> {
        // A small count is made by listing the keys, so that the list knows its entities and reruns only when one of
        // them changes or another joins. A large one is counted by the store, and reruns on any change.
        let isLarge = SharedFlag()
        return live("count", limit: Limits.listedCount, isSorted: false) { keys throws(HubError) in
            if !isLarge.isSet, case let few = try await keys.result(within: deadline), few.next == nil {
                return few.list(few.items.count, digest: UInt64(few.items.count))
            }
            var counting = try run(limit: nil)
            counting.isLive = true
            var all = try await counting.result(within: deadline)
            all.entities = nil
            isLarge.isSet = all.count > Limits.listedCount
            return all.list(all.count, digest: UInt64(all.count))
        }
    }

    /// Builds a live query that calls `perform` for each run. Queries with equal terms get the same name, and so share
    /// a list.
    ///
    /// - Parameter limit: replaces the query's own.
    func live<Value>(
        _ what: String, limit: Int? = nil, wantsStates: Bool = false, isSorted: Bool = true,
        selecting columns: [QueryColumn<E.State>]? = nil,
        _ perform: @escaping @Sendable (QueryRun<E>) async throws(HubError) -> ListSource.Result
    ) -> LiveQuery<Value> {
        let source = Result { () throws(HubError) in
            let bound = limit ?? chosenLimit == nil ? Limits.wholeList : nil
            var run = try (isSorted ? self : unsorted).run(
                limit: limit ?? self.limit, bound: bound, wantsStates: wantsStates)
            run.isLive = true
            var name = "\(E.kind) \(what) \(run.terms.description) \(allowsGaps) \(deadline)"
            if let columns { name += " \(try run.select(columns))" }
            return ListSource(name: name, subject: run.subject) { [run] () throws(HubError) in try await perform(run) }
        }
        return LiveQuery(lists: runtime.handler.lists, source: source)
    }
}

extension QueryRun.Result {
    func list(_ value: some Sendable, digest: UInt64) -> ListSource.Result {
        ListSource.Result(value: value, digest: digest, entities: entities, unreadable: unreadable, failure: failure)
    }
}

final class SharedFlag: Sendable {
    private let value = Atomic(false)

    var isSet: Bool {
        get { value.load(ordering: .relaxed) }
        set { value.store(newValue, ordering: .relaxed) }
    }
}
