// SPDX-License-Identifier: Apache-2.0

public import HubCore

/// Where a hub keeps what is to outlive its nodes: which children run, and the states of those that conform to `Handover`.
///
/// ``DirectoryStore`` needs nothing but a disk. A store of your own has three functions, each one statement of a database:
///
/// ```sql
/// create table hub_records (
///     hub text collate "C", part text collate "C", child text collate "C", version bytea not null, value bytea not null,
///     primary key (hub, part, child));
/// ```
///
/// A function that throws is called again after a while; meanwhile the hub goes on. So is one that takes more than 15 seconds,
/// whose task is cancelled. ``check()`` tries a store.
public protocol HubStore: Sendable {
    /// Whether all nodes read what each of them wrote, as in a database. The directory of a node is its own: then nodes
    /// ask each other.
    var isShared: Bool { get }

    /// The store as the hubs of one cluster use it; asked when a hub is made. By default clusters that use the same store share the
    /// records of hubs that have the same name.
    ///
    /// - Throws: ``HubError`` for settings that cannot work, with which the hub is not made.
    func store(for cluster: ClusterName) throws(HubError) -> any HubStore

    /// Keeps records, and returns once they outlive a crash.
    ///
    /// A record takes the place of the one of its key, unless that has a higher ``StoredRecord/version``: the later one is from a
    /// later activation of the child, and whoever still writes under an earlier one is cut off from the rest of the cluster.
    ///
    /// - Returns: the keys of the records that were refused for that.
    /// - Throws: ``OversizedRecords`` once all others are kept, if some are too large for this store: they are not written again.
    ///   After any other error all are.
    func write(_ records: [StoredRecord]) async throws -> Set<StoredRecord.Key>

    /// The records of these keys, in any order, without those that are not there.
    func read(_ keys: [StoredRecord.Key]) async throws -> [StoredRecord]

    /// The records of one hub whose part is ``StoredRecord/Part/child``, in the order of their children's UTF-8 bytes.
    ///
    /// - Parameters:
    ///   - hub: the hub whose records are listed.
    ///   - last: where the page before this one ended; `nil` for the first.
    ///   - limit: how many may come at most. An empty page is the end.
    func children(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord]

    /// Like ``children(of:after:limit:)``, for the part ``StoredRecord/Part/state``. End a page early at a few megabytes.
    ///
    /// Only a store that is not shared needs this: its node copies the states to other members. By default it throws.
    func states(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord]
}

extension HubStore {
    public var isShared: Bool { true }
    public func store(for cluster: ClusterName) throws(HubError) -> any HubStore { self }

    public func states(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord] {
        throw HubError(.invalidConfiguration, "the store lacks states(of:after:limit:)", outcome: .notExecuted)
    }
}

/// What a store keeps under one key.
public struct StoredRecord: Hashable, Sendable {
    public struct Key: Hashable, Sendable {
        public let hub: HubID
        public let part: Part
        public let child: ChildID

        public init(hub: HubID, part: Part, child: ChildID) {
            self.hub = hub
            self.part = part
            self.child = child
        }
    }

    public enum Part: String, Hashable, Sendable, CaseIterable {
        /// Whether the child is to run, and what it is made from. Read when a node starts.
        case child
        /// The state of the child, read when it begins.
        case state
        /// What nodes know of their hub.
        case hub
    }

    public let key: Key
    /// At most 32 bytes. The higher of two is the one that comes later in lexicographic order.
    public let version: [UInt8]
    /// At most 64 MiB and a little. Empty: there is nothing any more. Such a record keeps earlier ones out; a store may delete it
    /// after 30 days.
    public let value: [UInt8]

    public init(key: Key, version: [UInt8], value: [UInt8]) {
        self.key = key
        self.version = version
        self.value = value
    }
}
