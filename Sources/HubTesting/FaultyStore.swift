// SPDX-License-Identifier: Apache-2.0

internal import ProcessHub

/// A store as one node sees it: slow or unavailable if the test says so, and out of reach once the node has crashed.
struct FaultyStore<Base: HubStore>: HubStore {
    let base: Base
    let stores: TestStores
    let access: NodeAccess

    var isShared: Bool { base.isShared }

    func store(for cluster: ClusterName) throws(HubError) -> any HubStore {
        try base.store(for: cluster).faulty(by: stores, for: access)
    }

    func write(_ records: [StoredRecord]) async throws -> Set<StoredRecord.Key> {
        try await reached().write(records)
    }

    func delete(_ records: [StoredRecord]) async throws -> Bool { try await reached().delete(records) }

    func read(_ keys: [StoredRecord.Key]) async throws -> [StoredRecord] { try await reached().read(keys) }

    func children(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord] {
        try await reached().children(of: hub, after: last, limit: limit)
    }

    func states(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord] {
        try await reached().states(of: hub, after: last, limit: limit)
    }

    /// Returns the real store after the test's delay, and after any pause of the node. Throws if the store is
    /// unavailable or the node has ended.
    private func reached() async throws -> Base {
        let began = ContinuousClock.now
        var poller = Poller()
        while !access.hasEnded, let delay = stores.condition(on: access.name).delay {
            if !access.isPaused, began.duration(to: .now) >= delay { return base }
            try await poller.pause()
        }
        throw HubError(.notStored, "the test has made the store unavailable", outcome: .notExecuted)
    }
}

extension FaultyStore: ReadingInWrites where Base: ReadingInWrites {
    func write(_ records: [StoredRecord], reading keys: [StoredRecord.Key]) async throws -> (
        refused: Set<StoredRecord.Key>, found: [StoredRecord]
    ) {
        try await reached().write(records, reading: keys)
    }
}

extension FaultyStore: Committing where Base: Committing {
    func commit(_ groups: [[StoredRecord]]) async throws -> [Bool] { try await reached().commit(groups) }
}

extension FaultyStore: ChangeListing where Base: ChangeListing {
    func changes(of hub: HubID, after mark: ChangeLog.Mark?, limit: Int) async throws -> ChangeLog.Page {
        try await reached().changes(of: hub, after: mark, limit: limit)
    }
}

extension FaultyStore: FieldIndexing where Base: FieldIndexing {
    func search(_ searches: [IndexSearch], listing prefixes: [[UInt8]], in hub: HubID) async throws -> IndexAnswer {
        try await reached().search(searches, listing: prefixes, in: hub)
    }

    func sizes(of ranges: [ByteRange], upTo limit: Int, isDescending: Bool, in hub: HubID) async throws -> [RangeSize] {
        try await reached().sizes(of: ranges, upTo: limit, isDescending: isDescending, in: hub)
    }

    func values(after prefix: [UInt8], in hub: HubID, limit: Int) async throws -> [[UInt8]] {
        try await reached().values(after: prefix, in: hub, limit: limit)
    }

    func gaps(in fields: FieldSet, of hub: HubID, after: [UInt8], limit: Int) async throws -> (
        children: [ChildID], next: [UInt8]
    ) {
        try await reached().gaps(in: fields, of: hub, after: after, limit: limit)
    }

    func countGaps(in fields: FieldSet, of hub: HubID) async throws -> Int {
        try await reached().countGaps(in: fields, of: hub)
    }

    func fill(_ records: [StoredRecord], of hub: HubID) async throws -> Int {
        try await reached().fill(records, of: hub)
    }

    func takesTurn(at work: [UInt8], of hub: HubID) async throws -> Bool {
        try await reached().takesTurn(at: work, of: hub)
    }

    func keepIndexes(building: @Sendable (String) -> Void) async throws -> String? {
        try await reached().keepIndexes(building: building)
    }
}

extension HubStore {
    /// Wraps this store in a ``FaultyStore``, which keeps its conformances so that the hub takes the same code path.
    func faulty(by stores: TestStores, for access: NodeAccess) -> any HubStore {
        FaultyStore(base: self, stores: stores, access: access)
    }
}
