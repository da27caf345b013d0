// SPDX-License-Identifier: Apache-2.0

internal import HubCore
public import ProcessHub
internal import Synchronization

/// The store of a test cluster's hub. It is in memory, and outlasts the nodes.
public struct TestStore: Hashable, Sendable {
    /// How a store behaves.
    public struct Condition: Hashable, Sendable {
        /// `nil` if every request fails.
        let delay: Duration?

        /// Every request is answered at once.
        public static let working = Condition(delay: .zero)
        /// Every request fails.
        public static let unavailable = Condition(delay: nil)

        /// Every request takes this long, in real time, or until the condition changes.
        public static func slow(_ delay: Duration) -> Condition { Condition(delay: delay) }
    }

    /// `nil` if there is no store.
    fileprivate let isShared: Bool?

    /// No store.
    public static let none = TestStore(isShared: nil)
    /// One store for all nodes, like a database server.
    public static let shared = TestStore(isShared: true)
    /// A store for each node, like a directory.
    public static let perNode = TestStore(isShared: false)
}

extension TestCluster {
    /// Makes the store slow, unavailable or working again. This also applies to a store that `configure` has set.
    ///
    /// - Parameters:
    ///   - condition: how it behaves from now on.
    ///   - node: the only node that is affected; by default all are.
    public func setStore(_ condition: TestStore.Condition, on node: NodeName? = nil) async throws {
        if let node, node != Self.caller { try checkKnown(node) } else { try checkRunning() }
        guard live.contains(where: { $0.store != nil }) else {
            throw HubError(misuse: "the hub has no store: pass one to withTestCluster")
        }
        stores.set(condition, on: node)
        guard condition == .working else { return }
        // Wait until the nodes whose store works again have had the quorum votes from it.
        var poller = Poller()
        while poller.waited < TestTiming.stall,
            live.contains(where: {
                $0.phase == .running && stores.condition(on: $0.name) == .working && $0.hub?.awaitsVotes == true
            })
        {
            try await poller.pause()
        }
        try await settle()
    }
}

final class TestStores: Sendable {
    private struct State {
        var own: [NodeName: OwnStore] = [:]
        var usual = TestStore.Condition.working
        var conditions: [NodeName: TestStore.Condition] = [:]
    }

    private let kind: TestStore
    private let shared = MemoryStore()
    private let state = Mutex(State())

    init(_ kind: TestStore) { self.kind = kind }

    func store(of node: NodeName) -> (any HubStore)? {
        guard let isShared = kind.isShared else { return nil }
        if isShared { return SharedStore(records: shared) }
        return state.withLock { state in
            let store = state.own[node] ?? OwnStore()
            state.own[node] = store
            return store
        }
    }

    func condition(on node: NodeName) -> TestStore.Condition { state.withLock { $0.conditions[node] ?? $0.usual } }

    func set(_ condition: TestStore.Condition, on node: NodeName?) {
        state.withLock { state in
            if let node {
                state.conditions[node] = condition
            } else {
                state.usual = condition
                state.conditions = [:]
            }
        }
    }
}

/// A node's own store. It lists its changes as a directory does, so that queries take the same code path.
private final class OwnStore: StoreInMemory, ChangeListing {
    let records = MemoryStore()
    private let log = Mutex(ChangeLog())

    var isShared: Bool { false }

    func write(_ new: [StoredRecord]) -> Set<StoredRecord.Key> {
        defer { note(new) }
        return records.write(new)
    }

    func delete(_ old: [StoredRecord]) async -> Bool {
        defer { note(old) }
        return await records.delete(old)
    }

    private func note(_ changed: [StoredRecord]) {
        log.withLock { log in for record in changed { log.add(record.key) } }
    }

    func changes(of hub: HubID, after mark: ChangeLog.Mark?, limit: Int) -> ChangeLog.Page {
        log.withLock { $0.changes(of: hub, after: mark, limit: limit) }
    }
}

/// A shared store that can return records from a write, as PostgreSQL does, so that hubs take the same code path.
private struct SharedStore: StoreInMemory, ReadingInWrites, Committing {
    let records: MemoryStore

    func commit(_ groups: [[StoredRecord]]) -> [Bool] { records.commit(groups) }

    func write(_ new: [StoredRecord], reading keys: [StoredRecord.Key]) -> (
        refused: Set<StoredRecord.Key>, found: [StoredRecord]
    ) {
        (records.write(new), records.read(keys).filter { $0.value.count <= Limits.readInWriteBytes })
    }
}

private protocol StoreInMemory: HubStore {
    var records: MemoryStore { get }
}

extension StoreInMemory {
    func write(_ new: [StoredRecord]) -> Set<StoredRecord.Key> { records.write(new) }

    func delete(_ old: [StoredRecord]) async -> Bool { await records.delete(old) }

    func read(_ keys: [StoredRecord.Key]) -> [StoredRecord] { records.read(keys) }

    func children(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
        records.list(.child, of: hub, after: last, limit: limit)
    }

    func states(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
        records.list(.state, of: hub, after: last, limit: limit)
    }
}
