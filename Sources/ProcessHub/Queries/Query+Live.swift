// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

extension Query {
    /// The first page of ``states(after:)``, now and whenever it changes. See <doc:LiveLists>.
    public func liveStates() -> LiveQuery<QueryPage<FoundEntity<E.State>>> {
        live("states", limit: limit, wantsStates: true) { [codec = runtime.calls.stateCodec] run throws(HubError) in
            let result = try await run.result(within: deadline)
            let page = result.states
            let digest = codec.comparable(page).map { XXHash64.hash($0) } ?? .random(in: 0 ... .max)
            return ListSource.Result(value: page, digest: digest, entities: result.entities)
        }
    }

    /// The first page of ``keys(after:)``, now and whenever it changes.
    public func liveKeys() -> LiveQuery<QueryPage<String>> {
        live("keys", limit: limit) { run throws(HubError) in
            let result = try await run.result(within: deadline)
            let texts = result.keys.items + [result.next ?? "", "\(result.unreadable)"]
            let digest = XXHash64.hash(texts.joined(separator: "\n"))
            return ListSource.Result(value: result.keys, digest: digest, entities: result.entities)
        }
    }

    /// The ``count()``, now and whenever it changes.
    public func liveCount() -> LiveQuery<Int> {
        let isLarge = Flag()
        return live("count", limit: Limits.listedCount, isSorted: false) { keys throws(HubError) in
            if !isLarge.value.load(ordering: .relaxed), case let few = try await keys.result(within: deadline),
                few.next == nil
            {
                let count = few.items.count
                return ListSource.Result(value: count, digest: UInt64(count), entities: few.entities)
            }
            let count = try await count()
            isLarge.value.store(count > Limits.listedCount, ordering: .relaxed)
            return ListSource.Result(value: count, digest: UInt64(count), entities: nil)
        }
    }

    private func live<Value>(
        _ what: String, limit: Int, wantsStates: Bool = false, isSorted: Bool = true,
        _ perform: @escaping @Sendable (QueryRun<E>) async throws(HubError) -> ListSource.Result
    ) -> LiveQuery<Value> {
        let source = Result { () throws(HubError) in
            var run = try (isSorted ? self : unsorted).run(limit: limit, wantsStates: wantsStates)
            run.isLive = true
            let name = "\(E.kind) \(what) \(run.terms.description) \(allowsGaps) \(deadline)"
            return ListSource(name: name, subject: run.subject) { [run] () throws(HubError) in try await perform(run) }
        }
        return LiveQuery(lists: runtime.handler.records.lists, source: source)
    }
}

private final class Flag: Sendable {
    let value = Atomic(false)
}
