// SPDX-License-Identifier: Apache-2.0

public import HubCore
public import HubStores

/// A store in PostgreSQL, which all nodes share.
///
/// ```swift
/// $0.store = .postgres("postgresql://shop@db/shop")
/// ```
///
/// It creates or revises its tables when it is first used. A write is rejected if a later version is stored. A state is
/// also rejected if a ``PostgresAuthority`` in the same database has granted its process to a later instance.
///
/// All functions throw the driver's errors. The hub logs them and retries.
public struct PostgresStore: HubStore {
    private static let putting = Schema.call("process_hub_put", parameters: 17)
    private static let keeping = Schema.call("process_hub_keep", parameters: 14)
    private static let keepingOne = Schema.call("process_hub_keep_one", parameters: 14)
    private(set) var database: Database
    private(set) var cluster: ClusterName = ""
    /// A random id under which this store holds the leases that let only one node at a time do maintenance work.
    private(set) var holder: [UInt8] = []

    /// A store that sends its statements through `driver`.
    public init(_ driver: any PostgresDriver) { database = Database(driver) }

    /// Returns a store whose rows include the cluster name, so clusters share no records.
    public func store(for cluster: ClusterName) throws(HubError) -> any HubStore {
        try database.driver.validate()
        var store = self
        store.cluster = cluster
        store.holder = (0..<16).map { _ in .random(in: 0 ... .max) }
        return store
    }

    /// Writes the records in batches of one transaction each, and returns the keys of the stale ones.
    public func write(_ records: [StoredRecord]) async throws -> Set<StoredRecord.Key> {
        try await write(records, reading: []).refused
    }

    /// Deletes the records, except those that are stored with a higher version.
    public func delete(_ records: [StoredRecord]) async throws -> Bool {
        if records.isEmpty { return true }
        try await database.rows(
            of: Schema.delete, parameters(for: records.map(\.key)) + [.list(records.map(\.version))])
        return true
    }

    /// Returns the records that exist, with one statement for all keys.
    public func read(_ keys: [StoredRecord.Key]) async throws -> [StoredRecord] {
        if keys.isEmpty { return [] }
        let statement = "select * from process_hub_read($1, $2, $3, $4)"
        return try await database.read(statement, parameters(for: Array(Set(keys))), columns: 5)
            .map { StoredRecord(key: try key(in: $0), version: $0[3], value: $0[4]) }
    }

    /// Lists a page of child records, which ends early once its values reach 4 MiB.
    public func children(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord] {
        try await list(.child, of: hub, after: last, limit: limit)
    }

    /// Lists a page of states, which ends early once its values reach 4 MiB.
    public func states(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord] {
        try await list(.state, of: hub, after: last, limit: limit)
    }

    private func list(
        _ part: StoredRecord.Part, of hub: HubID, after last: ChildID?, limit: Int
    ) async throws -> [StoredRecord] {
        let statement = "select * from process_hub_list($1, $2, $3, $4, $5, $6)"
        let parameters: [PostgresParameter] = [
            .name(cluster), .name(hub), .bytes(Array(part.rawValue.utf8)), .name(last ?? ""),
            .number(Int64(max(0, limit))), .number(Int64(Limits.storeBatchBytes)),
        ]
        // Queries without an index list all states, so listings of states are throttled. The other listings are not,
        // because timers and starts wait for them.
        let run = part == .state ? database.query : database.read
        return try await run(statement, parameters, 3).map { row in
            StoredRecord(
                key: .init(hub: hub, part: part, child: ChildID(bytes: row[0])), version: row[1], value: row[2])
        }
    }

    private func parameters(for keys: [StoredRecord.Key]) -> [PostgresParameter] {
        [
            .name(cluster), .list(keys.map(\.hub.bytes)), .list(keys.map { Array($0.part.rawValue.utf8) }),
            .list(keys.map(\.child.bytes)),
        ]
    }

    private func parameters(writing batch: ArraySlice<StoredRecord>) -> [PostgresParameter] {
        parameters(for: batch.map(\.key)) + [.list(batch.map(\.version)), .list(batch.map(\.value))]
    }

    private func key(in row: [[UInt8]]) throws -> StoredRecord.Key {
        guard let part = StoredRecord.Part(rawValue: String(decoding: row[1], as: UTF8.self)) else {
            throw PostgresFailure("the driver returned a key that was not asked for")
        }
        return StoredRecord.Key(hub: HubID(bytes: row[0]), part: part, child: ChildID(bytes: row[2]))
    }
}

extension PostgresStore: ReadingInWrites, WritingInOrder {
    /// Writes records, and reads `keys` in the same transaction.
    ///
    /// A save reads its fence this way. A *sentinel check* among the records is not written. It tests that the store
    /// has not lost an earlier write, and passes by being refused.
    ///
    /// A fence is a record of the part `.hub`, whose version is an epoch. A state's version begins with its epoch's 16
    /// bytes. A record with an empty value is a tombstone.
    package func write(_ records: [StoredRecord], reading keys: [StoredRecord.Key]) async throws -> (
        refused: Set<StoredRecord.Key>, found: [StoredRecord]
    ) {
        var refused = Set<StoredRecord.Key>()
        var found = [StoredRecord]()
        for var batch in WriteBatches.of(records) {
            let isLast = batch.endIndex == records.count
            // Only the last batch reads all keys. An earlier one reads just its own fences, so that they are enforced.
            let keys = isLast ? keys : fences(of: batch, among: keys)
            // Try the fast path. It succeeds only if all sentinel checks pass, so those are reported as refused.
            if let fences = try await keep(batch, under: keys) {
                refused.formUnion(batch.lazy.filter(\.isSentinelCheck).map(\.key))
                if isLast { found = fences }
                continue
            }
            if batch.contains(where: { !$0.sameCommitRows.isEmpty }) {
                refused.formUnion(try await writeJointly(batch.filter(\.needsJointWrite), under: keys))
                batch.removeAll(where: \.needsJointWrite)
                if batch.isEmpty { continue }
            }
            for row in try await put(batch, reading: keys) {
                // A row names a refused record if its last column is set, and is otherwise one that was read.
                if row.last?.isEmpty == false {
                    refused.insert(try key(in: row))
                } else if isLast {
                    found.append(StoredRecord(key: try key(in: row), version: row[3], value: row[4]))
                }
            }
        }
        return (refused, found)
    }

    /// Writes each record atomically with its `sameCommitRows`, which must be stored if and only if it is. The general
    /// write refuses records one by one, so it could store those rows without their state.
    ///
    /// - Returns: the refused keys.
    private func writeJointly(_ records: [StoredRecord], under keys: [StoredRecord.Key]) async throws
        -> [StoredRecord.Key]
    {
        let fences = fences(of: records.filter { $0.key.part == .state }[...], among: keys)
        if try await keep(records[...], under: fences) != nil { return [] }
        let fenceOf = Dictionary(fences.map { ($0.child, $0) }) { first, _ in first }
        let groups = records.map { record in
            guard record.key.part == .state, let fence = fenceOf[record.key.child] else { return record.group }
            return record.group + [StoredRecord(key: fence, version: Array(record.version.prefix(16)), value: [])]
        }
        return zip(records, try await commit(groups)).filter { !$1 }.map(\.0.key)
    }

    private func fences(of batch: ArraySlice<StoredRecord>, among keys: [StoredRecord.Key]) -> [StoredRecord.Key] {
        let children = Set(batch.map(\.key.child))
        return keys.filter { $0.part == .hub && children.contains($0.child) }
    }

    /// The fast path of a save: one call of `process_hub_keep`, or of `process_hub_keep_one` for a single state. It
    /// applies if the batch has no tombstone, and `keys` are only the fences of the batch's own states.
    ///
    /// - Returns: a stand-in for each fence, with its state's epoch, since no stored fence is higher. `nil` if nothing
    ///   was written.
    private func keep(_ batch: ArraySlice<StoredRecord>, under keys: [StoredRecord.Key]) async throws
        -> [StoredRecord]?
    {
        guard let hub = keys.first?.hub, keys.allSatisfy({ $0.part == .hub && $0.hub == hub }),
            !batch.contains(where: \.value.isEmpty)
        else { return nil }
        var epochs: [ChildID: [UInt8]] = [:]
        for record in batch where record.key.part == .state {
            epochs[record.key.child] = Array(record.version.prefix(16))
        }
        let fences = keys.compactMap { key in epochs[key.child].map { StoredRecord(key: key, version: $0, value: []) } }
        guard fences.count == keys.count else { return nil }
        let records = batch.filter { !$0.isSentinelCheck } + batch.flatMap(\.sameCommitRows)
        if keys.count == 1, let lone = parameters(keepingOne: records) {
            let all = lone + [.name(hub), sentinelChecks(in: batch)]
            return try await database.rows(of: Self.keepingOne, all).first?.first?.isEmpty == false ? fences : nil
        }
        let own: [PostgresParameter] = [
            .name(hub), .list(keys.map(\.child.bytes)), .list(fences.map(\.version)), sentinelChecks(in: batch),
        ]
        let written = parameters(putting: records[...])
        return try await database.rows(of: Self.keeping, written + own).first?.first?.isEmpty == false ? fences : nil
    }

    /// The parameters with which `process_hub_keep_one` begins; `nil` unless the records are one state and a sentinel of
    /// its hub.
    private func parameters(keepingOne records: [StoredRecord]) -> [PostgresParameter]? {
        guard records.count == 2, let state = records.first, let sentinel = records.last, state.key.part == .state,
            sentinel.key.part == .hub, sentinel.key.hub.rawValue == state.key.hub.rawValue + StoreSentinel.hubSuffix
        else { return nil }
        let fields = state.fields ?? FieldRow()
        return [
            .name(cluster), .name(state.key.hub), .name(state.key.child), .bytes(state.version), .bytes(state.value),
            .bytes(fields.layout), .bytes(fields.entries), .bytes(fields.json), .name(sentinel.key.hub),
            .name(sentinel.key.child), .bytes(sentinel.version), .bytes(sentinel.value),
        ]
    }

    /// Flattens the batch's sentinel checks into one list, with four items for each: hub, part, child and version.
    private func sentinelChecks(in batch: ArraySlice<StoredRecord>) -> PostgresParameter {
        var sentinelChecks: [[UInt8]] = []
        for record in batch where record.isSentinelCheck {
            let key = record.key
            sentinelChecks += [key.hub.bytes, Array(key.part.rawValue.utf8), key.child.bytes, record.version]
        }
        return .list(sentinelChecks)
    }

    /// The general write, which accepts or refuses each record on its own.
    private func put(_ batch: ArraySlice<StoredRecord>, reading keys: [StoredRecord.Key]) async throws -> [[[UInt8]]] {
        let all = parameters(putting: batch.filter { !$0.isSentinelCheck }) + parameters(reading: keys)
        return try await database.rows(
            of: Self.putting, all + [sentinelChecks(in: batch), .list([]), .list([])], columns: 6)
    }

    private func parameters(reading keys: [StoredRecord.Key]) -> [PostgresParameter] {
        Array(parameters(for: keys).dropFirst()) + [.number(Int64(Limits.readInWriteBytes))]
    }

    func parameters(putting batch: ArraySlice<StoredRecord>) -> [PostgresParameter] {
        let hasFields = batch.contains { $0.fields != nil }
        let hub = batch.first { $0.key.part == .state }?.key.hub ?? ""
        // The hub to which all states of the batch belong, or empty if they belong to several.
        let home: HubID = batch.allSatisfy { $0.key.part != .state || $0.key.hub == hub } ? hub : ""
        return parameters(writing: batch) + parameters(ofFields: hasFields ? batch : []) + [.name(home)]
    }
}

extension StoredRecord {
    /// Whether `writeJointly` takes this record: a state with same-commit rows, or a record that may have to precede
    /// such a state, as a timer index entry does. Tombstones and sentinels, the records by which a node detects lost
    /// writes, are written afterwards.
    fileprivate var needsJointWrite: Bool {
        if key.part == .state { return !sameCommitRows.isEmpty }
        return !value.isEmpty && !key.hub.rawValue.hasSuffix(StoreSentinel.hubSuffix)
    }
}

extension PostgresStore: ReadOnlyOpening {
    package func forReadingOnly() -> any HubStore {
        var store = self
        store.database = Database(database.driver, isReadOnly: true)
        return store
    }
}

extension PostgresStore: SetupChecking {
    package func risks() async throws -> [String] { try await Standbys.risks(askedThrough: database.driver) }
}

extension PostgresStore: TimeTelling {
    package func time() async throws -> UInt64 {
        let statement = "select int8send((1000 * extract(epoch from clock_timestamp()))::bigint)"
        guard let bytes = try await database.driver.rows(of: statement, []).first?.first, bytes.count == 8 else {
            throw PostgresFailure("the driver returned no time")
        }
        return bytes.reduce(0) { $0 << 8 | UInt64($1) }
    }
}

extension HubStore where Self == PostgresStore {
    /// A store in PostgreSQL, through a driver of your choice.
    public static func postgres(_ driver: any PostgresDriver) -> PostgresStore { PostgresStore(driver) }

    #if Postgres
        /// A store in PostgreSQL, through libpq. See ``LibpqDriver/init(_:connections:timeLimit:)``.
        public static func postgres(_ address: String) -> PostgresStore { PostgresStore(LibpqDriver(address)) }
    #else
        /// Unavailable without the package trait `Postgres`; enable it, or pass a driver of your own.
        @available(*, unavailable, message: "add traits: [\"Postgres\"] to the dependency on swift-process-hub")
        public static func postgres(_ address: String) -> PostgresStore { preconditionFailure() }
    #endif
}
