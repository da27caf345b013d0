// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// The information about a child that a call needs.
struct ReadEntry: Sendable {
    var kind: ProcessKind
    /// The activation's location; `nil` while the child is desired but not running.
    var route: Route?
    /// The activation at `route` is not confirmed as running yet.
    var isComing = false
    var instance: Instance?
}

/// The node's routing table: for each child, where it runs, and its ``Instance`` if that is here. Every lookup and call
/// reads it. It is written by the hubs' machines and when instances open or close.
///
/// It has 64 shards, each with its own lock, to keep resizes short and contention low.
/// Rows are stored in columns behind an open-addressed index, at about a hundred bytes a child.
///
/// A child's *route* names the node and the epoch of its instance. A *part* of the table is one shard.
final class ReadTable: Sendable {
    private static let shardBits = 6

    private final class Shard: Sendable {
        let rows = Mutex(ReadRows())
    }

    private let shards = (0..<(1 << ReadTable.shardBits)).map { _ in Shard() }

    /// The same hash as the registry uses.
    static func hash(_ child: ChildID) -> UInt { UInt(truncatingIfNeeded: SlotTable.hash(child.rawValue)) }

    static func bucketHash(_ hash: UInt) -> UInt32 { UInt32(truncatingIfNeeded: hash >> shardBits) }

    private func shard(_ hash: UInt) -> Shard { shards[Int(hash & (1 << Self.shardBits - 1))] }

    private func read<R: Sendable>(_ id: ProcessID, _ body: (borrowing ReadRows, UInt32) -> R) -> R? {
        let hash = Self.hash(id.child)
        return shard(hash).rows.withLock { rows in
            guard let slot = rows.slot(of: id, hash: Self.bucketHash(hash)) else {
                return nil
            }
            return body(rows, slot)
        }
    }

    private func write<R: Sendable>(_ id: ProcessID, _ body: (inout ReadRows, UInt32) -> R) -> R {
        let hash = Self.hash(id.child)
        return shard(hash).rows.withLock { rows in
            body(&rows, Self.bucketHash(hash))
        }
    }
}

// MARK: - Reading

extension ReadTable {
    subscript(id: ProcessID) -> ReadEntry? {
        read(id) { rows, slot in rows.entry(slot) }
    }

    /// The local instance, if any. Read on every local call.
    func instance(_ id: ProcessID) -> Instance? {
        read(id) { rows, slot in rows.instance(slot) } ?? nil
    }

    func registryEntry(_ id: ProcessID) -> RegistryEntry? {
        read(id) { rows, slot in rows.registryEntry(slot) } ?? nil
    }

    /// The registry entries of all children of a hub, unordered.
    ///
    /// - Parameter node: only those that run there; `nil` for all.
    func registryEntries(of hub: HubID, on node: NodeName? = nil) -> [RegistryEntry] {
        var all: [RegistryEntry] = []
        if node == nil { all.reserveCapacity(shards.reduce(0) { $0 + $1.rows.withLock { $0.least(of: hub) } }) }
        for shard in shards { shard.rows.withLock { $0.list(hub, on: node, into: &all) } }
        return all
    }

    func registryEntries(of hub: HubID, inPart part: Int) -> [RegistryEntry] {
        var all: [RegistryEntry] = []
        shards[part % shards.count].rows.withLock { $0.list(hub, on: nil, into: &all) }
        return all
    }

    func unregisteredEntries(of hub: HubID, inPart part: Int) -> [RegistryEntry] {
        var all: [RegistryEntry] = []
        shards[part % shards.count].rows.withLock { $0.listUnregistered(hub, into: &all) }
        return all
    }

    /// The entries of up to `count` children that are down after a failure.
    func failing(of hub: HubID, atMost count: Int) -> [RegistryEntry] {
        var all: [RegistryEntry] = []
        for shard in shards where all.count < count { shard.rows.withLock { $0.listFailing(hub, into: &all) } }
        return Array(all.prefix(count))
    }

    /// The entries of a hub's children with a tag. The cost is proportional to the number of matches.
    func registryEntries(of hub: HubID, tagged tag: String) -> [RegistryEntry] {
        var all: [RegistryEntry] = []
        for shard in shards { shard.rows.withLock { $0.list(hub, tagged: tag, into: &all) } }
        return all
    }

    func registryEntries(of hub: HubID, under parent: ChildID) -> [RegistryEntry] {
        var all: [RegistryEntry] = []
        for shard in shards {
            shard.rows.withLock { $0.list(hub, tagged: parent.rawValue, isParent: true, into: &all) }
        }
        return all.filter { $0.parent == parent }  // Ids are compared by their bytes, and strings are not.
    }

    func registryEntries(of hub: HubID, with metadata: [String: MetadataValue]) -> [RegistryEntry] {
        var all: [RegistryEntry] = []
        let hashes = metadata.map(ReadRows.hash(of:))
        for shard in shards { shard.rows.withLock { $0.list(hub, with: metadata, hashes, into: &all) } }
        return all
    }

    func tally(_ hub: HubID, into counts: inout ChildCounts) {
        for shard in shards { shard.rows.withLock { $0.tally(hub, into: &counts) } }
    }

    /// The number of shards, for incremental scans.
    var partCount: Int { shards.count }

    func instances(inPart part: Int) -> [Instance] {
        shards[part % shards.count].rows.withLock { $0.instances }
    }

    func instances() -> [Instance] {
        shards.flatMap { shard in shard.rows.withLock { $0.instances } }
    }
}

// MARK: - Writing

extension ReadTable {
    /// Publishes a child's row from a hub's machine.
    ///
    /// - Parameter isComing: whether the child has yet to start on its host.
    func publish(
        _ content: ReadRow.Content, of id: ProcessID, isComing: Bool = false, failures: Int = 0,
        failedOn: FailedHost? = nil, isUnregistered: Bool = false, parent: ChildID? = nil
    ) {
        write(id) { rows, hash in
            switch content {
            case .gone: rows.forget(id, hash)
            case .desired(let kind, let metadata, let tags, let hosts):
                let whereabouts = ReadRows.Whereabouts(hosts: hosts, isComing: isComing, isUnregistered: isUnregistered)
                let about = ReadRows.About(
                    metadata: metadata, tags: tags, failures: failures, failedOn: failedOn, parent: parent)
                rows.setDesired(id, hash, kind, whereabouts, about)
            }
        }
    }

    /// Records a newer activation reported by a process.
    ///
    /// - Parameter isComing: whether the activation may not have started yet.
    /// - Returns: whether the route changed.
    func raise(_ id: ProcessID, to route: Route, isComing: Bool = true) -> Bool {
        write(id) { rows, hash in rows.raise(id, hash, to: route, isComing) }
    }

    /// Routes calls to this instance, unless one with a higher epoch is open.
    ///
    /// - Returns: the displaced instance, which is `instance` itself if its epoch is not the highest.
    func open(_ instance: Instance, at route: Route) -> Instance? {
        write(instance.id) { rows, hash in rows.open(instance, at: route, hash) }
    }

    /// Stops routing calls to this instance.
    ///
    /// - Parameter successor: the process's next location, if known.
    func close(_ instance: Instance, successor: Route?) {
        write(instance.id) { rows, hash in rows.close(instance, hash, successor: successor) }
    }
}
