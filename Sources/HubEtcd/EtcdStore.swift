// SPDX-License-Identifier: Apache-2.0

internal import Foundation
public import HubCore
public import HubStores
internal import Synchronization

/// A store in etcd for the processes that a hub should run, and for their states if those are small.
///
/// ```swift
/// $0.store = .etcd(["http://10.0.0.1:2379", "http://10.0.0.2:2379", "http://10.0.0.3:2379"])
/// ```
///
/// Each record is one key. A write is rejected if a later version is stored. A state is also rejected if an
/// ``EtcdAuthority`` with the same prefix has granted the child to a later instance.
///
/// All functions throw if no member responds or etcd returns an error, such as for a full disk. The hub retries.
public struct EtcdStore: HubStore {
    /// The maximum size of a value, given etcd's request limit of 1.5 MiB. ``write(_:)`` throws
    /// ``HubStores/OversizedRecords`` for values above this size, or above a lower `--max-request-bytes`.
    package static let largestValueBytes = 1_500_000

    /// The timeout per member, sized for the largest request on a busy disk.
    private static let timeout = Duration.seconds(5)

    /// Guesses learned from earlier requests, which save round trips.
    private final class Estimates: Sendable {
        /// Whether the processes whose states were written last had *ownership keys*, in which an `EtcdAuthority`
        /// records the instance that may run them.
        let hasOwners = Atomic(false)
        /// How many keys to read at once. etcd builds a whole answer in memory, even one that is too long to accept.
        let readWidth = Atomic(8)
        /// How many states to list in one page, for the same reason.
        let listWidth = Atomic(8)
    }

    private let estimates = Estimates()
    private let prefix: String
    private let cluster: ClusterName
    private let keys: RecordKeys
    private let client: Result<EtcdClient, HubError>
    private let removal: RemovalLease

    /// Creates a store without connecting. Invalid settings fail the hub's initializer.
    ///
    /// - Parameters:
    ///   - endpoints: the client URLs of all etcd members, such as `http://10.0.0.1:2379`.
    ///   - tls: a private certificate authority or a client certificate for `https` endpoints.
    ///   - user: the credentials, if etcd requires them. The user needs read and write access to the prefix.
    ///   - prefix: the prefix of all keys. An ``EtcdAuthority`` may use the same one.
    public init(
        _ endpoints: [String], tls: EtcdTLS? = nil, user: EtcdUser? = nil, prefix: String = "/process-hub/"
    ) {
        self.init(endpoints, tls: tls, user: user, prefix: prefix, timeout: Self.timeout)
    }

    init(_ endpoints: [String], tls: EtcdTLS?, user: EtcdUser?, prefix: String, timeout: Duration) {
        self.prefix = prefix
        cluster = ""
        keys = RecordKeys(prefix: prefix, cluster: cluster)
        client = Result { () throws(HubError) in
            try EtcdClient(endpoints, tls: tls, user: user, timeout: timeout)
        }
        removal = RemovalLease(prefix: prefix)
    }

    private init(_ store: EtcdStore, for cluster: ClusterName) {
        prefix = store.prefix
        client = store.client
        removal = store.removal
        self.cluster = cluster
        keys = RecordKeys(prefix: prefix, cluster: cluster)
    }

    /// Returns a store whose keys include the cluster name, so clusters share no records.
    public func store(for cluster: ClusterName) throws(HubError) -> any HubStore {
        _ = try client.get()
        return EtcdStore(self, for: cluster)
    }
}

extension HubStore where Self == EtcdStore {
    /// A store in etcd. See ``EtcdStore/init(_:tls:user:prefix:)``.
    public static func etcd(
        _ endpoints: [String], tls: EtcdTLS? = nil, user: EtcdUser? = nil, prefix: String = "/process-hub/"
    ) -> EtcdStore {
        EtcdStore(endpoints, tls: tls, user: user, prefix: prefix)
    }
}

// MARK: - Writing

extension EtcdStore {
    /// Writes the records in as many transactions as etcd needs, and returns the keys of the stale ones.
    ///
    /// - Throws: `OversizedRecords` for values that etcd cannot take, after writing the rest.
    public func write(_ records: [StoredRecord]) async throws -> Set<StoredRecord.Key> {
        let client = try client.get()
        var refused: Set<StoredRecord.Key> = []
        var large = records.filter { $0.value.count > Self.largestValueBytes }
        for batch in batches(of: records.filter { $0.value.count <= Self.largestValueBytes }) {
            let late: [StoredRecord.Key] = try await batch.inParts { part in
                do {
                    return try await write(part, to: client)
                } catch let fault as EtcdFault where fault.isTooLarge && part.count == 1 {
                    large += part
                    return []
                }
            }
            refused.formUnion(late)
        }
        if large.isEmpty { return refused }
        throw OversizedRecords(
            sizes: Dictionary(large.map { ($0.key, $0.value.count) }, uniquingKeysWith: max),
            // etcd does not tell its limit, so report one that is just below the smallest value that did not fit.
            limitBytes: large.reduce(Self.largestValueBytes) { min($0, $1.value.count - 1) }, refused: refused)
    }

    /// Splits records into batches that fit one request. etcd rejects a transaction that writes a key twice.
    private func batches(of records: [StoredRecord]) -> [ArraySlice<StoredRecord>] {
        var batches: [ArraySlice<StoredRecord>] = []
        var start = 0
        var bytes = 0
        var known = Set<StoredRecord.Key>()
        for (index, record) in records.enumerated() {
            // The request has the record's key and its ownership key five times in all, and two conditions.
            let size = record.value.count + 5 * keys.key(record.key).count + 300
            let isFull = index - start == EtcdTransaction.steps / 2 || bytes + size > Self.requestBytes
            if isFull || known.contains(record.key) {
                if index > start { batches.append(records[start..<index]) }
                start = index
                bytes = 0
                known = []
            }
            bytes += size
            known.insert(record.key)
        }
        if start < records.count { batches.append(records[start...]) }
        return batches
    }

    private static let requestBytes = 1_560_000

    /// Writes a batch with an expiry lease for its tombstones, and returns the keys of the stale records.
    private func write(_ batch: ArraySlice<StoredRecord>, to client: EtcdClient) async throws -> [StoredRecord.Key] {
        let tombstones = batch.count { $0.value.isEmpty }
        let lease = tombstones > 0 ? try await removal.id(for: tombstones, from: client) : nil
        do {
            return try await write(batch, lease, to: client)
        } catch let fault as EtcdFault where fault.isLeaseGone {
            removal.forget()
            throw fault
        }
    }

    /// Writes all records in one transaction. If one of them is stale, each half of the batch is tried by itself.
    ///
    /// Nested transactions would decide each record at once, but etcd checks neither its quota nor permissions in them.
    private func write(
        _ batch: ArraySlice<StoredRecord>, _ lease: String?, to client: EtcdClient
    ) async throws -> [StoredRecord.Key] {
        let sentinelChecks = batch.filter(\.isSentinelCheck)
        let records = batch.filter { !$0.isSentinelCheck }
        // A *sentinel check* is not written. It tests that etcd has not lost an earlier record with a higher version,
        // so the transaction requires it to be stale, and it is reported as refused.
        let stale = sentinelChecks.map { EtcdCondition.isGreater(keys.key($0.key), VersionedValue.end(of: $0.version)) }
        let versions = records.map { (key: keys.key($0.key), end: VersionedValue.end(of: $0.version)) }
        let owners = batch.compactMap(fence)
        // Comparing a missing key's value always fails. Guess which keys exist; a failure returns the actual ones.
        var existing = Set(records.filter { $0.key.part != .child }.map { keys.key($0.key) })
        if estimates.hasOwners.load(ordering: .relaxed) { existing.formUnion(owners.map(\.key)) }
        while true {
            let transaction = EtcdTransaction(
                compare: (versions + owners).map { existing.contains($0) ? .isLess($0, $1) : .isAbsent($0) } + stale,
                success: records.map { put($0, lease) }, failure: (versions + owners).map { .find($0.key) })
            let answer: EtcdTransaction.Answer = try await client.send("kv/txn", transaction)
            if answer.hasSucceeded { return sentinelChecks.map(\.key) }
            let found = Set(answer.entries.map(\.key))
            // The guess was right, so a version comparison has failed.
            if found == existing { break }
            existing = found
            if !owners.isEmpty {
                estimates.hasOwners.store(owners.contains { found.contains($0.key) }, ordering: .relaxed)
            }
        }
        if batch.count == 1 { return records.map(\.key) }
        let middle = batch.startIndex + batch.count / 2
        return try await write(batch[..<middle], lease, to: client) + write(batch[middle...], lease, to: client)
    }

    /// The ownership key of a state's process, and the bound that its value must stay below. A value above it means
    /// that the process was granted to a later instance. A state's version starts with its instance's epoch.
    private func fence(of record: StoredRecord) -> (key: Data, end: Data)? {
        guard record.key.part == .state, !record.value.isEmpty, let epoch = Epoch(bytes: record.version.prefix(16))
        else { return nil }
        let keys = OwnershipKeys(prefix: prefix, cluster: cluster, hub: record.key.hub)
        return (keys.child(record.key.child), Data(epoch.afterGrants.utf8))
    }

    private func put(_ record: StoredRecord, _ lease: String?) -> EtcdStep {
        .put(
            keys.key(record.key), VersionedValue.bytes(of: record.version, record.value),
            lease: record.value.isEmpty ? lease : nil)
    }
}

// MARK: - Deleting

extension EtcdStore {
    /// Deletes the records, except those that are stored with a higher version.
    public func delete(_ records: [StoredRecord]) async throws -> Bool {
        for batch in batches(of: records) { try await delete(Array(batch), from: client.get()) }
        return true
    }

    /// Deletes a batch in one transaction, which fails if a key is missing or has a later version. The retries leave
    /// out the missing keys, and halve the batch to isolate the later versions.
    private func delete(_ batch: [StoredRecord], from client: EtcdClient) async throws {
        if batch.isEmpty { return }
        let transaction = EtcdTransaction(
            compare: batch.map { .isLess(keys.key($0.key), VersionedValue.end(of: $0.version)) },
            success: batch.map { .delete(keys.key($0.key)) }, failure: batch.map { .find(keys.key($0.key)) })
        let answer: EtcdTransaction.Answer = try await client.send("kv/txn", transaction)
        if answer.hasSucceeded || batch.count == 1 { return }
        let found = Set(answer.entries.map(\.key))
        let left = batch.filter { found.contains(keys.key($0.key)) }
        try await delete(Array(left[..<(left.count / 2)]), from: client)
        try await delete(Array(left[(left.count / 2)...]), from: client)
    }
}

// MARK: - Reading

extension EtcdStore {
    /// Returns the records that exist, in several requests if they are many or large.
    public func read(_ keys: [StoredRecord.Key]) async throws -> [StoredRecord] {
        let client = try client.get()
        var found: [StoredRecord] = []
        var rest = keys[...]
        while !rest.isEmpty {
            let width = estimates.readWidth.load(ordering: .relaxed)
            // After a timeout, the retry asks for less.
            var next = max(1, width / 2)
            defer { estimates.readWidth.store(next, ordering: .relaxed) }
            let records = try await rest.prefix(width).inParts { try await read($0, from: client) }
            let fitting = Self.requestBytes / max(1, records.map(\.value.count).max() ?? 0)
            // Double the width after a full batch, as long as values of the largest size just seen would still fit.
            next = max(1, min(fitting, rest.count < width ? width : 2 * width, EtcdTransaction.steps))
            found += records
            rest = rest.dropFirst(width)
        }
        return found
    }

    private func read(
        _ wanted: ArraySlice<StoredRecord.Key>, from client: EtcdClient
    ) async throws -> [StoredRecord] {
        let names = Dictionary(wanted.map { (keys.key($0), $0) }) { first, _ in first }
        let answer: EtcdTransaction.Answer = try await client.send(
            "kv/txn", EtcdTransaction(success: names.keys.map { .get($0) }))
        return answer.entries.compactMap { entry in names[entry.key].map { StoredRecord($0, entry) } }
    }

    /// Lists a page of child records, which is shorter than `limit` if the answer would be too large.
    public func children(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord] {
        try await list(.child, of: hub, after: last, limit: limit)
    }

    /// Lists a page of states, whose length adapts to the sizes of the states that were listed last.
    public func states(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord] {
        let width = estimates.listWidth.load(ordering: .relaxed)
        // After a timeout, the retry asks for less.
        var next = max(1, width / 2)
        defer { estimates.listWidth.store(next, ordering: .relaxed) }
        let page = try await list(.state, of: hub, after: last, limit: min(limit, width))
        let fitting = Limits.storeBatchBytes / max(1, page.map(\.value.count).max() ?? 0)
        // Double the width after a full page, as long as states of the largest size just seen would still fit.
        next = max(1, min(fitting, page.count < width ? width : 2 * width, EtcdTransaction.steps))
        return page
    }

    private func list(
        _ part: StoredRecord.Part, of hub: HubID, after last: ChildID?, limit: Int
    ) async throws -> [StoredRecord] {
        // To etcd, 0 is no limit.
        guard limit > 0 else { return [] }
        let range = keys.range(of: part, in: hub, after: last)
        do {
            let answer: EtcdTransaction.Answer = try await client.get().send(
                "kv/txn", EtcdTransaction(success: [.get(from: range.first, to: range.end, limit: limit)]))
            return answer.entries.map { entry in
                StoredRecord(.init(hub: hub, part: part, child: keys.child(in: entry.key, of: part, in: hub)), entry)
            }
        } catch let fault as EtcdFault where fault.isTooLarge && limit > 1 {
            return try await list(part, of: hub, after: last, limit: limit / 2)
        }
    }
}

extension StoredRecord {
    fileprivate init(_ key: Key, _ entry: EtcdTransaction.Entry) {
        let (version, value) = VersionedValue.read(entry.bytes)
        self.init(key: key, version: version, value: value)
    }
}
