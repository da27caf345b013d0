// SPDX-License-Identifier: Apache-2.0

import Foundation
import ProcessHub
import Synchronization

/// Ranks the members by the sum of the bytes in a child's id and their name.
private struct BySum: DistributionStrategy {
    func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]] {
        children.map { child in
            func rank(_ name: NodeName) -> Int { "\(child)\(name)".utf8.reduce(0) { $0 + Int($1) } % 3 }
            return Array(view.members.map(\.name).sorted { rank($0) < rank($1) }.prefix(copies))
        }
    }
}

/// One node's access to a shared store. A killed node still runs in this program, and must not write.
struct SharedStore: Committing {
    final class Line: Sendable {
        private let state = Mutex(false)

        var isCut: Bool {
            get { state.withLock { $0 } }
            set { state.withLock { $0 = newValue } }
        }
    }

    let records: MemoryStore
    let line: Line
    let isKilled: @Sendable () -> Bool
    let afterDeath = MemoryStore()

    func write(_ new: [StoredRecord]) throws -> Set<StoredRecord.Key> {
        try (isKilled() ? afterDeath : reach()).write(new)
    }

    func commit(_ groups: [[StoredRecord]]) throws -> [Bool] { try (isKilled() ? afterDeath : reach()).commit(groups) }

    func read(_ keys: [StoredRecord.Key]) throws -> [StoredRecord] { try reach().read(keys) }

    func children(of hub: HubID, after last: ChildID?, limit: Int) throws -> [StoredRecord] {
        try reach().children(of: hub, after: last, limit: limit)
    }
    func delete(_ old: [StoredRecord]) -> Bool { false }

    func states(of hub: HubID, after last: ChildID?, limit: Int) throws -> [StoredRecord] {
        try reach().states(of: hub, after: last, limit: limit)
    }

    private func reach() throws -> MemoryStore {
        if line.isCut { throw Story.Fault(description: "the store is out of reach") }
        return records
    }
}

extension Combination {
    /// Long enough that a busy machine does not put a process to sleep that is being called.
    static let idleTime = Duration.seconds(3)

    func configure(_ hub: inout HubConfiguration, directory: URL, shared: SharedStore) {
        hub.processes = [process]
        if hasEntities {
            (hub.processes, hub.activities) = ([process, StoryEntity.self, StoryRoom.self], [StoryActivity.self])
        }
        if hasHistories { hub.processes.append(StoryDiary.self) }
        hub.allowsTransactions = transactions == .transactions
        if interceptors == .intercepted { hub.interceptors = [.metrics] }
        switch distribution {
        case .hashing: hub.distribution = .consistentHashing
        case .guided: hub.distribution = .guided
        case .loadBalancer: hub.distribution = .loadBalancer()
        case .customDistribution: hub.distribution = BySum()
        }
        switch migration {
        case .hotSwap: hub.migration = .hotSwap()
        case .hotSwapWithoutHandover: hub.migration = .hotSwap(handover: false)
        case .coldSwap: hub.migration = .coldSwap
        }
        switch redundancy {
        case .single: hub.redundancy = .single
        case .twoPassive: hub.redundancy = .replicated(2)
        case .twoActive: hub.redundancy = .replicated(2, model: .activeActive)
        case .everywherePassive: hub.redundancy = .everywhere()
        case .everywhereActive: hub.redundancy = .everywhere(model: .activeActive)
        }
        switch partition {
        case .divergence: hub.partition = .divergence
        case .majority: hub.partition = .majority
        case .votes: hub.partition = .sharedStore
        case .staticQuorum: hub.partition = .staticQuorum(2)
        case .dynamicQuorum: hub.partition = .dynamicQuorum(percent: 60)
        }
        switch store {
        case .noStore: hub.store = .memory
        case .directory: hub.store = .directory(directory.path)
        case .sharedStore: hub.store = shared
        }
        switch synchronization {
        case .pubSub: hub.synchronization = .pubSub()
        case .gossip: hub.synchronization = .gossip(fanout: 1)
        }
    }

    /// - Parameters:
    ///   - nodes: used only by guided distribution.
    ///   - watch: the number of the story's ``Watch``.
    func child(_ id: ChildID, on nodes: [NodeName], watch: Int) -> Child {
        func make<Process: Tallying>(_ type: Process.Type) -> Child { Child(type, id: id, watch) }
        var child = make(process)
        if distribution == .guided { child.nodes = nodes }
        if idle == .idle { child.idle = Self.idleTime }
        switch restart {
        case .permanent: child.restart = .permanent
        case .transient: child.restart = .transient
        case .temporary: child.restart = .temporary
        }
        return child
    }

    /// Calls a process through an ordinary reference.
    func add(_ number: Int, to id: ChildID, in hub: Hub) async throws -> Tallied {
        func call<Process: Tallying>(_ type: Process.Type) async throws -> Tallied {
            try await hub.process(id, as: type).add(number)
        }
        return try await call(process)
    }

    func replicas(of id: ChildID, in hub: Hub) throws -> [NodeName] {
        func list<Process: Tallying>(_ type: Process.Type) throws -> [NodeName] {
            try hub.replicas(id, as: type).map(\.node)
        }
        return try list(process)
    }
}
