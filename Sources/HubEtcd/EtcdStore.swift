// SPDX-License-Identifier: Apache-2.0

internal import Foundation
public import HubCore
public import HubStores

/// Keeps in etcd what is to run, and small states.
///
/// ```swift
/// $0.store = .etcd(["http://10.0.0.1:2379", "http://10.0.0.2:2379", "http://10.0.0.3:2379"])
/// ```
///
/// Each record is one key. The transaction that writes it looks whether a later version stands there.
///
/// All functions throw when no member of etcd answers, or etcd refuses: for a full disk, say. The hub asks again.
public struct EtcdStore: HubStore {
    /// How many bytes a value may have: etcd takes requests of 1.5 MiB. ``write(_:)`` throws ``HubStores/OversizedRecords`` for
    /// more, and for what an etcd refuses that has a lower `--max-request-bytes`.
    public static let largestValueBytes = 1_500_000

    /// How long a member may take: for the largest request on a busy disk.
    private static let patience = Duration.seconds(5)

    private let prefix: String
    private let keys: RecordKeys
    private let client: Result<EtcdClient, HubError>
    private let removal: RemovalLease

    /// - Parameters:
    ///   - endpoints: the client addresses of all members of etcd, as `http://10.0.0.1:2379`.
    ///   - tls: for `https` addresses whose certificates the system does not trust, or where etcd asks for one of the node.
    ///   - user: if etcd asks who is there. It needs to read and write what begins with the prefix.
    ///   - prefix: what all keys begin with. An ``EtcdAuthority`` may have the same.
    public init(
        _ endpoints: [String], tls: EtcdTLS? = nil, user: EtcdUser? = nil, prefix: String = "/process-hub/"
    ) {
        self.prefix = prefix
        keys = RecordKeys(prefix: prefix, cluster: "")
        client = Result { () throws(HubError) in
            try EtcdClient(endpoints, tls: tls, user: user, patience: Self.patience)
        }
        removal = RemovalLease()
    }

    private init(_ store: EtcdStore, for cluster: ClusterName) {
        (prefix, client, removal) = (store.prefix, store.client, store.removal)
        keys = RecordKeys(prefix: prefix, cluster: cluster)
    }

    /// Hubs of several clusters share no records.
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
    public func write(_ records: [StoredRecord]) async throws -> Set<StoredRecord.Key> {
        let client = try client.get()
        var refused: Set<StoredRecord.Key> = []
        var large = records.filter { $0.value.count > Self.largestValueBytes }
        for batch in batches(of: records.filter { $0.value.count <= Self.largestValueBytes }) {
            let late: [StoredRecord.Key] = try await batch.inParts { part in
                do {
                    return try await write(part, to: client)
                } catch let fault as EtcdFault where fault.isOfLength && part.count == 1 {
                    large += part
                    return []
                }
            }
            refused.formUnion(late)
        }
        if large.isEmpty { return refused }
        throw OversizedRecords(
            sizes: Dictionary(large.map { ($0.key, $0.value.count) }, uniquingKeysWith: max),
            limitBytes: large.reduce(Self.largestValueBytes) { min($0, $1.value.count - 1) }, refused: refused)
    }

    /// What etcd takes in one request. It refuses one that writes a key twice.
    private func batches(of records: [StoredRecord]) -> [ArraySlice<StoredRecord>] {
        var batches: [ArraySlice<StoredRecord>] = []
        var (start, bytes, known) = (0, 0, Set<StoredRecord.Key>())
        for (place, record) in records.enumerated() {
            // Its key stands in the request twice, and so does its version.
            let size = record.value.count + 2 * keys.key(record.key).count + 200
            let isFull = place - start == EtcdTransaction.steps || bytes + size > Self.requestBytes
            if isFull || known.contains(record.key) {
                if place > start { batches.append(records[start..<place]) }
                (start, bytes, known) = (place, 0, [])
            }
            bytes += size
            known.insert(record.key)
        }
        if start < records.count { batches.append(records[start...]) }
        return batches
    }

    private static let requestBytes = 1_560_000

    /// - Returns: the keys under which a later version stands.
    private func write(_ batch: ArraySlice<StoredRecord>, to client: EtcdClient) async throws -> [StoredRecord.Key] {
        let lease = batch.contains { $0.value.isEmpty } ? try await removal.id(from: client) : nil
        do {
            return try await write(batch, lease, to: client)
        } catch let fault as EtcdFault where fault.isOfLease {
            removal.forget()
            throw fault
        }
    }

    /// All or none: if a later version stands under one key, or somebody writes at the same time, each half is tried by itself.
    ///
    /// Transactions within the transaction would do it at once, but etcd looks in these neither for room nor for permission.
    private func write(
        _ batch: ArraySlice<StoredRecord>, _ lease: String?, to client: EtcdClient
    ) async throws -> [StoredRecord.Key] {
        if let record = batch.first, batch.count == 1 {
            // Of a key that is not there, etcd says that no value is greater.
            let isLater = EtcdCondition.isGreater(keys.key(record.key), VersionedValue.end(of: record.version))
            let answer: EtcdTransaction.Answer = try await client.send(
                "kv/txn", EtcdTransaction(compare: [isLater], success: [], failure: [put(record, lease)]))
            return answer.hasSucceeded ? [record.key] : []
        }
        let known: EtcdTransaction.Answer = try await client.send(
            "kv/txn", EtcdTransaction(success: batch.map { .find(keys.key($0.key)) }))
        let isThere = Set(known.entries.map(\.key))
        let conditions = batch.map { record in
            let key = keys.key(record.key)
            return isThere.contains(key)
                ? EtcdCondition.isLess(key, VersionedValue.end(of: record.version)) : .isUnchanged(key, since: "0")
        }
        let answer: EtcdTransaction.Answer = try await client.send(
            "kv/txn", EtcdTransaction(compare: conditions, success: batch.map { put($0, lease) }))
        if answer.hasSucceeded { return [] }
        let middle = batch.startIndex + batch.count / 2
        return try await write(batch[..<middle], lease, to: client) + write(batch[middle...], lease, to: client)
    }

    private func put(_ record: StoredRecord, _ lease: String?) -> EtcdStep {
        .put(
            keys.key(record.key), VersionedValue.bytes(of: record.version, record.value),
            lease: record.value.isEmpty ? lease : nil)
    }
}

// MARK: - Reading

extension EtcdStore {
    public func read(_ keys: [StoredRecord.Key]) async throws -> [StoredRecord] {
        let client = try client.get()
        var found: [StoredRecord] = []
        for start in stride(from: 0, to: keys.count, by: EtcdTransaction.steps) {
            found += try await keys[start...].prefix(EtcdTransaction.steps).inParts { try await read($0, from: client) }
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

    public func children(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord] {
        // To etcd, 0 is no limit.
        guard limit > 0 else { return [] }
        let range = keys.children(of: hub, after: last)
        do {
            let answer: EtcdTransaction.Answer = try await client.get().send(
                "kv/txn", EtcdTransaction(success: [.get(from: range.first, to: range.end, limit: limit)]))
            return answer.entries.map { entry in
                StoredRecord(.init(hub: hub, part: .child, child: keys.child(in: entry.key, of: hub)), entry)
            }
        } catch let fault as EtcdFault where fault.isOfLength && limit > 1 {
            return try await children(of: hub, after: last, limit: limit / 2)
        }
    }
}

extension StoredRecord {
    fileprivate init(_ key: Key, _ entry: EtcdTransaction.Entry) {
        let (version, value) = VersionedValue.read(entry.bytes)
        self.init(key: key, version: version, value: value)
    }
}
