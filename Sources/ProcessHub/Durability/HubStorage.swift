// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import HubWire
internal import Logging
internal import Synchronization

/// A hub's typed access to its store: the children that should run, their states, and the members that each node last
/// knew. Writes are queued in a ``StoreWriter``, and reads are batched by a ``StoreReader``.
///
/// A *sleeper* is an idle process that exists only in the store until a call or a timer wakes it.
final class HubStorage: Sendable {
    struct Fault: Error, CustomStringConvertible {
        let description: String
    }

    /// The hub metadata that a node persists across restarts.
    private struct NodeRecord: Equatable {
        var members: [NodeName] = []
        /// Tombstones of the registry at or below this stamp may have been collected.
        var horizon = Stamp.zero
    }

    let hub: HubID
    private let node: NodeName
    let store: any HubStore
    let reader: StoreReader
    let writer: StoreWriter
    let probes: PrefixProbes
    private let logger: Logger
    let calls: CallDriver
    /// Whether requests wait for ``proceed()``.
    let isOwed = Atomic(false)
    /// Opens when the last commit of transactions to this node's own store has ended. Loads of states wait for it.
    let lastCommit = Mutex<Latch?>(nil)
    /// The node's record as it was last written.
    private let memory = Mutex(NodeRecord())
    private let problems = Mutex(0)
    private let sleepers = Atomic(false)
    /// The last sentinel that was written for the members, and those of the writer at the last poll.
    let lastPolled = Mutex<(shown: StoreSentinel?, own: [StoreSentinel])>((nil, []))

    init(_ store: any HubStore, of hub: HubID, _ calls: CallDriver, _ logger: Logger) {
        self.hub = hub
        node = calls.name
        self.store = store
        self.logger = logger
        self.calls = calls
        writer = StoreWriter(store, of: hub, calls, logger)
        reader = StoreReader(store, calls.deadlines) { [writer] in writer.tell($0) }
        probes = PrefixProbes(reader)
    }

    /// Every node reads what the others wrote.
    var isShared: Bool { store.isShared }

    /// Calls `done` once the queued records are written, or with the reason for a failure. A record that is too large
    /// counts as a failure only if it belongs to one of `children`.
    func afterWrites(of children: [ChildID], _ done: @escaping @Sendable (String?) -> Void) {
        writer.afterWrites(of: children) { [writer] fault in done(fault ?? writer.oversized(among: children)) }
    }

    /// Waits at shutdown for the queued writes, and returns how many records are left unwritten.
    func finish(by end: Instant) async -> Int { await writer.finish(by: end) }

    /// Deletes records without waiting for the queue. See ``HubStore/delete(_:)``.
    func delete(_ tombstones: [StoreWrite]) async throws -> Bool {
        try await reader.inTime { [store, records = tombstones.map(writer.record)] in try await store.delete(records) }
    }

    func key(_ key: StoreKey) -> StoredRecord.Key { StoredRecord.Key(key, of: hub) }

    func write(_ key: StoreKey, _ version: [UInt8], _ value: () throws(WireFault) -> [UInt8]) {
        if let value = try? value() { writer.write(StoreWrite(key, version: version, value: value)) }
    }
}

// MARK: - Desired children

extension HubStorage {
    /// Writes changed registry entries. A sleeper has none in the store, because its state holds its specification.
    ///
    /// - Parameter isMine: whether this node writes the record to a shared store, where one writer is enough.
    func record(_ records: DesiredRecords, isMine: (DesiredChild) -> Bool) {
        if !hasSleepers, records.desiredEntries.contains(where: \.isOfSleeper) { noteSleepers() }
        for desiredEntry in records.desiredEntries
        where !desiredEntry.isOfSleeper && (!isShared || isMine(desiredEntry)) {
            write(.child(desiredEntry.id), desiredEntry.version.bytes) { () throws(WireFault) in
                try StoredForm.bytes(of: desiredEntry)
            }
        }
        for key in records.forgotten { write(.child(key.id), key.version.bytes) { [] } }
        remember(members: records.members, horizon: records.horizon)
    }

    /// Persists the members to wait for after a full restart, and the *horizon*: the time up to which the registry's
    /// tombstones may have been collected.
    private func remember(members: [NodeName]?, horizon: Stamp) {
        let news = memory.withLock { memory -> NodeRecord? in
            let now = NodeRecord(members: members ?? memory.members, horizon: max(horizon, memory.horizon))
            if now == memory { return nil }
            memory = now
            return now
        }
        if let news { write(news) }
    }

    /// Writes the node's own records again, its members and the flag for sleepers, because the store may have lost
    /// them.
    func writeOwnRecords() {
        write(memory.withLock { $0 })
        if hasSleepers { writer.write(StoredForm.sleepers) }
    }

    /// The key of this node's record. Nodes with automatic names share one, or each restart would leave a record
    /// behind.
    private var ownName: ChildID { node == .automatic ? "\tautomatic" : ChildID(node.rawValue) }

    private func write(_ news: NodeRecord) {
        write(.hub(ownName), calls.mintEpoch().bytes) { () throws(WireFault) in
            try StoredForm.bytes(ofMembers: news.members, horizon: news.horizon)
        }
    }

    /// Loads all desired children, and the members that this node last knew.
    ///
    /// - Parameter adopt: gets the status of the last restore, if there was one.
    func recall(adopt: (RestoreStatus) -> Void) async throws -> (records: DesiredRecords, members: [NodeName]) {
        defer { logProblems() }
        var records = DesiredRecords()
        var last: ChildID?
        while let page = try await page(of: hub, after: last) {
            last = page.last?.key.child
            for record in page where !record.value.isEmpty {
                do {
                    records.desiredEntries.append(try StoredForm.desiredEntry(from: record.value))
                } catch {
                    unreadable(record.key, error)
                }
            }
        }
        let keys = [StoredForm.sleepersKey, StoredForm.restoreKey].map { self.key(.hub($0)) }
        for record in try await reader.read(keys) {
            if record.key.child == StoredForm.sleepersKey {
                sleepers.store(true, ordering: .relaxed)
            } else if let status = RestoreStatus(version: record.version, value: record.value) {
                adopt(status)
            }
        }
        let key = key(.hub(ownName))
        guard let own = try await reader.read([key]).first, !own.value.isEmpty else {
            return (records, [])
        }
        // New writes must get higher versions, even if the clock was set back.
        if let epoch = Epoch(bytes: own.version) { _ = calls.observe(epoch) }
        do {
            let (members, horizon) = try StoredForm.members(from: own.value)
            memory.withLock { $0 = NodeRecord(members: members, horizon: horizon) }
            records.horizon = horizon
            return (records, isShared ? [] : members)
        } catch {
            unreadable(own.key, error)
            return (records, [])
        }
    }

    /// Returns the next page of records in a hub's part `child`; `nil` at the end.
    func page(of hub: HubID, after last: ChildID?, limit: Int = Limits.storePage) async throws -> [StoredRecord]? {
        let page = try await reader.children(of: hub, after: last, limit: limit)
        guard let first = page.first, let end = page.last else { return nil }
        guard first.key.child > last ?? "", end.key.child >= first.key.child else {
            throw Fault(description: "the store's pages of children are not in order")
        }
        return page
    }

    func logProblems() {
        guard let directory = store as? DirectoryStore else { return }
        let news = problems.withLock { known in
            let all = directory.problems()
            defer { known = all.count }
            return all.dropFirst(known)
        }
        for problem in news { logger.warning("\(Escaped(problem))") }
    }

    func unreadable(_ key: StoredRecord.Key, _ error: any Error) {
        logger.error(
            "skipped an unreadable store record",
            metadata: [
                "part": "\(key.part.rawValue)", "child": "\(Escaped(key.child.rawValue))", "why": "\(error)",
            ])
    }
}

// MARK: - Sleeping children

extension HubStorage {
    /// Whether any child of the hub has ever had an idle time. Without one, starts need not look into the store.
    var hasSleepers: Bool { sleepers.load(ordering: .relaxed) }

    func noteSleepers() {
        if !sleepers.exchange(true, ordering: .relaxed) { writer.write(StoredForm.sleepers) }
    }
}

extension DesiredChild.Version {
    var bytes: [UInt8] { Epoch(since).bytes + Epoch(stamp).bytes }
}
