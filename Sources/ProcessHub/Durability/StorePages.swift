// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import HubWire

/// Reads a hub's records page by page, straight from a store. It serves restores, and the check whether a new release
/// of the application can read the stored states. Unlike ``HubStorage``, it caches nothing, and a failed read does not
/// count against the store's health.
struct StorePages: Sendable {
    let store: any HubStore
    let hub: HubID
    let deadlines: Deadlines

    func inTime<Value: Sendable>(_ body: @escaping @Sendable () async throws -> Value) async throws -> Value {
        try Task.checkCancellation()
        let late = HubStorage.Fault(description: "no answer in \(Limits.storeAnswer)")
        return try await (deadlines.within(Limits.storeAnswer, body) ?? .failure(late)).get()
    }

    /// Returns the page of records after `last`.
    ///
    /// - Parameter other: the id under which the hub keeps some of its own records.
    func page(
        _ part: StoredRecord.Part, of other: HubID? = nil, after last: ChildID?, limit: Int = Limits.storePage
    ) async throws -> [StoredRecord] {
        let hub = other ?? hub
        let page = try await inTime { [store] in
            part == .state
                ? try await store.states(of: hub, after: last, limit: limit)
                : try await store.children(of: hub, after: last, limit: limit)
        }
        guard page.allSatisfy({ $0.key.child > last ?? "" }) else {
            throw HubStorage.Fault(description: "the store's pages are not in order")
        }
        return page
    }

    /// The nodes whose directories hold the hub's states, as this directory last knew them; empty for a shared store.
    func directories() async throws -> Set<NodeName> {
        let key = StoredRecord.Key(.hub(StoredForm.roster), of: hub)
        guard !store.isShared, let record = try await inTime({ [store] in try await store.read([key]) }).first else {
            return []
        }
        return Set(try StoredForm.roster(from: record.value).news.replicaStores.map(\.name))
    }

    /// The stored descriptions of the state types of each release.
    func shapes() async throws -> [StoredState] {
        var all: [StoredState] = []
        while case let page = try await page(.child, of: StoredForm.shapes(of: hub), after: all.last?.child),
            !page.isEmpty
        {
            all += page.map(StoredState.init)
        }
        return all
    }

    /// The kinds of the stored entities, judged by what precedes the colon in each id. It reads one short page for each
    /// kind, and gives up among many ids without a colon.
    func prefixes() async throws -> Set<ProcessKind> {
        var found: Set<ProcessKind> = []
        var last: ChildID?
        for _ in 0..<Limits.kindSearch.pages {
            let ids = try await page(.state, after: last, limit: Limits.kindSearch.length).map(\.key.child)
            guard let end = ids.last else { break }
            found.formUnion(ids.compactMap(\.entityName?.kind))
            // Skip this kind: `Kind;` sorts after every `Kind:key`.
            last = end.entityName.map { ChildID("\($0.kind);") } ?? end
        }
        return found
    }
}
