// SPDX-License-Identifier: Apache-2.0

public import HubCore

/// Durable storage for the processes that a hub should run, and for the states of those that conform to `Handover`.
///
/// ``DirectoryStore`` needs only a disk, and the products `HubPostgres`, `HubEtcd` and `HubSQLite` each provide a
/// store. A custom store implements five functions, each with one SQL statement:
///
/// ```sql
/// create table hub_records (
///     hub text collate "C", part text collate "C", child text collate "C",
///     version bytea not null, value bytea not null, primary key (hub, part, child));
/// ```
///
/// If a function throws, the hub keeps running and retries later. A call that takes more than 15 seconds is cancelled
/// and retried. Test your store with ``check()``.
public protocol HubStore: Sendable {
    /// Whether every node sees the other nodes' writes, as with a database server. If not, as with a local directory,
    /// nodes query each other.
    var isShared: Bool { get }

    /// Returns the store to use for a cluster; called when a hub is created. By default, clusters that use the same
    /// store share the records of hubs with the same name.
    ///
    /// - Throws: ``HubError`` for invalid settings, which fails the hub's initializer.
    func store(for cluster: ClusterName) throws(HubError) -> any HubStore

    /// Writes records, and returns once they are durable.
    ///
    /// A record replaces the stored one with its key, unless that has a higher ``StoredRecord/version``. This keeps a
    /// partitioned node from overwriting the state of a later activation. A hub may have three writes under way.
    ///
    /// - Returns: the keys of the records that were rejected as stale.
    /// - Throws: ``OversizedRecords`` if some records are too large, after writing the rest. The hub does not retry
    ///   that write. After any other error it retries the records in smaller batches.
    func write(_ records: [StoredRecord]) async throws -> Set<StoredRecord.Key>

    /// Deletes the stored record with each one's key, unless that has a higher version. The values are empty.
    ///
    /// The hub calls this for records that need no tombstone: used entries of its timer index, chunks of journals, and
    /// the records of stopped processes that it has forgotten. Afterwards, the store may accept or reject an earlier
    /// version.
    ///
    /// - Returns: whether the store can delete, also for an empty list. If not, the hub writes tombstones instead.
    func delete(_ records: [StoredRecord]) async throws -> Bool

    /// Returns the records for these keys, in any order, omitting missing ones.
    func read(_ keys: [StoredRecord.Key]) async throws -> [StoredRecord]

    /// Lists a hub's ``StoredRecord/Part/child`` records, sorted by the UTF-8 bytes of their child ids.
    ///
    /// - Parameters:
    ///   - hub: the hub whose records are listed.
    ///   - last: the last id of the previous page; `nil` for the first page.
    ///   - limit: the maximum number of records. An empty page ends the list.
    func children(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord]

    /// Like ``children(of:after:limit:)``, for ``StoredRecord/Part/state``. End a page early at a few megabytes.
    ///
    /// Backups and the list of stored processes use this. So does the node of a store that is not shared, which copies
    /// the states to other members.
    func states(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord]
}

extension HubStore {
    /// By default `true`, as for a database server.
    public var isShared: Bool { true }
    /// By default, it returns this store for every cluster.
    public func store(for cluster: ClusterName) throws(HubError) -> any HubStore { self }

    /// Deletes records, or writes these tombstones if the store cannot delete.
    package func remove(_ tombstones: [StoredRecord]) async throws {
        if try await !delete(tombstones) { _ = try await write(tombstones) }
    }
}

/// A versioned value in a store.
public struct StoredRecord: Hashable, Sendable {
    /// Identifies a record. A store keeps only the highest version for each key.
    public struct Key: Hashable, Sendable {
        /// The hub's id, or for some of the hub's own records a name that is derived from it.
        public let hub: HubID
        /// Whether the record holds a specification, a state or data of the hub.
        public let part: Part
        /// The child's id, or for some of the hub's own records a name that the hub chose.
        public let child: ChildID

        /// Creates a key, for example from the columns of a row.
        public init(hub: HubID, part: Part, child: ChildID) {
            self.hub = hub
            self.part = part
            self.child = child
        }
    }

    /// What a record holds. The raw value suits a text column.
    public enum Part: String, Hashable, Sendable, CaseIterable {
        /// The child's specification and whether it should run. Read when a node starts.
        case child
        /// The child's state. Read when the child starts.
        case state
        /// Hub metadata, such as the members that a node last knew.
        case hub
    }

    /// The hub, part and child under which the record is stored.
    public let key: Key
    /// At most 32 bytes, compared lexicographically.
    public let version: [UInt8]
    /// At most 64 MiB plus a small overhead. An empty value is a tombstone, which still rejects earlier versions. A
    /// store may delete a tombstone after 30 days.
    public let value: [UInt8]
    /// Set only for a store that is ``FieldIndexing``.
    package var fields: FieldRow?
    /// Records that are written if and only if this one is. Set only in a write to a store that is ``Committing``.
    package var sameCommitRows: [StoredRecord] = []

    /// This record and its `sameCommitRows` as a flat list, to be written atomically.
    package var group: [StoredRecord] {
        var own = self
        own.sameCommitRows = []
        return [own] + sameCommitRows
    }

    /// Whether this record only tests that the store has not lost writes. A *sentinel* is a tiny record that a node has
    /// written before. The check has a lower version, so a store that still has the sentinel refuses it. A store may
    /// compare the versions without writing the check.
    package var isSentinelCheck: Bool {
        value == StoreSentinel.checkValue && key.hub.rawValue.hasSuffix(StoreSentinel.hubSuffix)
    }

    /// Creates a record without checking the sizes of its version and value.
    public init(key: Key, version: [UInt8], value: [UInt8]) {
        self.key = key
        self.version = version
        self.value = value
    }
}
