// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import HubWire
internal import Logging
internal import Synchronization

/// A hub's typed access to its store: desired children, their states, and the members that each node last knew.
final class HubStorage: Sendable {
    /// The store gave no usable response.
    struct Fault: Error, CustomStringConvertible {
        let description: String
    }

    /// The hub metadata that a node persists across restarts.
    private struct Memory: Equatable {
        var members: [NodeName] = []
        var horizon = Stamp.zero
    }

    private let hub: HubID
    private let node: NodeName
    private let store: any HubStore
    private let reader: StoreReader
    private let writer: StoreWriter
    private let logger: Logger
    private let calls: CallDriver
    /// The last value written.
    private let memory = Mutex(Memory())
    /// How many problems of a directory were logged.
    private let problems = Mutex(0)
    private let sleepers = Atomic(false)

    init(_ store: any HubStore, of hub: HubID, _ calls: CallDriver, _ logger: Logger) {
        self.hub = hub
        node = calls.name
        self.store = store
        self.logger = logger
        self.calls = calls
        reader = StoreReader(store, calls.deadlines)
        writer = StoreWriter(store, of: hub, calls, logger)
    }

    /// Every node reads what the others wrote.
    var isShared: Bool { store.isShared }

    /// Calls `done` once all records queued so far are written, or with the reason if a write fails. An oversized
    /// record counts as a failure only if it belongs to one of `children`.
    func afterWrites(of children: [ChildID], _ done: @escaping @Sendable (String?) -> Void) {
        writer.afterWrites { [writer] fault in done(fault ?? writer.oversized(among: children)) }
    }

    /// See ``StoreWriter/finish(by:)``.
    func finish(by end: Instant) async -> Int { await writer.finish(by: end) }

    private func key(_ part: StoredRecord.Part, _ child: ChildID) -> StoredRecord.Key {
        StoredRecord.Key(hub: hub, part: part, child: child)
    }

    private func write(
        _ part: StoredRecord.Part, _ child: ChildID, _ version: [UInt8],
        done: (@Sendable (StoreWriter.Outcome) -> Void)? = nil, _ value: () throws(WireFault) -> [UInt8]
    ) {
        do throws(WireFault) {
            writer.write(StoredRecord(key: key(part, child), version: version, value: try value()), done: done)
        } catch {
            done?(.failed("\(error)"))
        }
    }
}

// MARK: - Desired children

extension HubStorage {
    /// - Parameter isMine: whether this node writes the record to a shared store, where one writer is enough.
    func record(_ records: DesiredRecords, isMine: (DesiredChild) -> Bool) {
        if !hasSleepers, records.desiredEntries.contains(where: \.isOfSleeper) { noteSleepers() }
        for desiredEntry in records.desiredEntries
        where !desiredEntry.isOfSleeper && (!isShared || isMine(desiredEntry)) {
            write(.child, desiredEntry.id, desiredEntry.version.bytes) { () throws(WireFault) in
                try StoredForm.bytes(of: desiredEntry)
            }
        }
        for key in records.forgotten { write(.child, key.id, key.version.bytes) { [] } }
        remember(horizon: records.horizon)
    }

    /// Persists the horizon, and the members to wait for after a full restart.
    func remember(members: [NodeName]? = nil, horizon: Stamp = .zero) {
        let news = memory.withLock { memory -> Memory? in
            let now = Memory(members: members ?? memory.members, horizon: max(horizon, memory.horizon))
            if now == memory { return nil }
            memory = now
            return now
        }
        guard let news else { return }
        write(.hub, ChildID(node.rawValue), calls.mintEpoch().bytes) { () throws(WireFault) in
            try StoredForm.bytes(ofMembers: news.members, horizon: news.horizon)
        }
    }

    /// Loads all desired children, and the members that this node last knew.
    func recall() async throws -> (records: DesiredRecords, members: [NodeName]) {
        defer { logProblems() }
        var records = DesiredRecords()
        var last: ChildID?
        while let page = try await page(after: last) {
            last = page.last?.key.child
            for record in page where !record.value.isEmpty {
                do {
                    records.desiredEntries.append(try StoredForm.desiredEntry(from: record.value))
                } catch {
                    unreadable(record.key, error)
                }
            }
        }
        if try await !reader.read([self.key(.hub, Self.sleepersMark)]).isEmpty {
            sleepers.store(true, ordering: .relaxed)
        }
        let key = key(.hub, ChildID(node.rawValue))
        guard let own = try await reader.read([key]).first, !own.value.isEmpty else {
            return (records, [])
        }
        // New writes must get higher versions, even if the clock was set back.
        if let epoch = Epoch(bytes: own.version) { _ = calls.observe(epoch) }
        do {
            let (members, horizon) = try StoredForm.members(from: own.value)
            memory.withLock { $0 = Memory(members: members, horizon: horizon) }
            records.horizon = horizon
            return (records, isShared ? [] : members)
        } catch {
            unreadable(own.key, error)
            return (records, [])
        }
    }

    private func page(after last: ChildID?) async throws -> [StoredRecord]? {
        let page = try await reader.children(of: hub, after: last)
        guard let first = page.first, let end = page.last else { return nil }
        guard first.key.child > last ?? "", end.key.child >= first.key.child else {
            throw Fault(description: "the store's pages of children are not in order")
        }
        return page
    }

    /// Logs new problems of a directory store, such as damaged files.
    private func logProblems() {
        guard let directory = store as? DirectoryStore else { return }
        let news = problems.withLock { known in
            let all = directory.problems()
            defer { known = all.count }
            return all.dropFirst(known)
        }
        for problem in news { logger.warning("\(Escaped(problem))") }
    }

    private func unreadable(_ key: StoredRecord.Key, _ error: any Error) {
        logger.error(
            "skipped an unreadable store record",
            metadata: [
                "part": "\(key.part.rawValue)", "child": "\(Escaped(key.child.rawValue))", "why": "\(error)",
            ])
    }
}

// MARK: - States

extension HubStorage {
    func save(_ copy: FoundCopy, of child: ChildID, done: (@Sendable (StoreWriter.Outcome) -> Void)? = nil) {
        let age = UInt64(clamping: copy.age.wholeNanoseconds / 1_000_000)
        let now = Clock.wallMilliseconds()
        write(.state, child, copy.version, done: done) { () throws(WireFault) in
            try StoredForm.bytes(of: copy, givenAt: now - min(age, now))
        }
    }

    /// Replaces a stopped child's state with a tombstone.
    func erase(_ child: ChildID, at stop: Stamp) { write(.state, child, FoundCopy.erased(at: stop).version) { [] } }

    /// Loads the newest state or tombstone of each child.
    ///
    /// - Throws: the store's error, or a ``Fault`` if only a later release can read a state. Starting without that
    ///   state would overwrite it.
    func load(_ children: [ChildID]) async throws -> [ChildID: FoundCopy] {
        defer { logProblems() }
        var newest: [ChildID: StoredRecord] = [:]
        for child in children { newest[child] = writer.unwritten(key(.state, child)) }
        // Another node may have stored a later state than the one queued here.
        let keys = children.filter { isShared || hasSleepers || newest[$0] == nil }.map { key(.state, $0) }
        for record in try await reader.read(keys) {
            let isLater = newest[record.key.child]?.version.lexicographicallyPrecedes(record.version) ?? true
            if isLater { newest[record.key.child] = record }
        }
        return try newest.compactMapValues(copy(from:))
    }

    private func copy(from record: StoredRecord) throws -> FoundCopy? {
        guard !record.value.isEmpty else {
            return Epoch(bytes: record.version.prefix(16)).map { FoundCopy.erased(at: $0.stamp) }
        }
        do throws(WireFault) {
            var (copy, time) = try StoredForm.copy(from: record.value)
            let now = Clock.wallMilliseconds()
            copy.age = .milliseconds(Int64(clamping: now - min(time, now)))
            return copy
        } catch {
            if error.rule == .laterVersion { throw Fault(description: "\(record.key.child): \(error)") }
            unreadable(record.key, error)
            return nil
        }
    }
}

// MARK: - Sleeping children

extension HubStorage {
    /// The other records of its part are named after nodes, and node names have no control characters.
    private static let sleepersMark = ChildID("\tsleepers")

    /// Whether any child of the hub has ever had an idle time. Without one, starts need not look into the store.
    var hasSleepers: Bool { sleepers.load(ordering: .relaxed) }

    func noteSleepers() {
        if !sleepers.exchange(true, ordering: .relaxed) { write(.hub, Self.sleepersMark, [1]) { [1] } }
    }

    /// The next page of all states. The first page waits for pending writes.
    func states(after last: ChildID?) async throws -> [StoredState] {
        if last == nil {
            let isWritten = Latch()
            writer.afterWrites { _ in isWritten.open() }
            _ = await isWritten.waitUnlessCancelled()
        }
        let page = try await store.states(of: hub, after: last, limit: Limits.storePage)
        guard page.allSatisfy({ $0.key.child > last ?? "" }) else {
            throw Fault(description: "the store's pages of states are not in order")
        }
        return page.map { StoredState(child: $0.key.child, version: $0.version, value: $0.value) }
    }

    /// The children whose states are stored only in an earlier version, or not at all.
    func missing(among states: [StoredState]) async throws -> [ChildID] {
        let stored = try await reader.read(states.map { key(.state, $0.child) })
        let versions = Dictionary(stored.map { ($0.key.child, $0.version) }) { first, _ in first }
        return states.filter { versions[$0.child]?.lexicographicallyPrecedes($0.version) ?? true }.map(\.child)
    }

    /// Writes states from another node's store. They bypass the writer, because their sender retries.
    func adopt(_ states: [StoredState]) async throws {
        _ = try await store.write(
            states.map { StoredRecord(key: key(.state, $0.child), version: $0.version, value: $0.value) })
    }
}

extension FoundCopy {
    /// Sorts by epoch, then by snapshot number.
    fileprivate var version: [UInt8] { state.gate.epoch.bytes + number.bytesInOrder }
}

extension DesiredChild {
    /// An on-demand child has only a state record, because there may be millions.
    fileprivate var isOfSleeper: Bool {
        if case .running(let child, _) = content { child.idle != nil } else { origin == DesiredChild.sleep }
    }
}

extension DesiredChild.Version {
    fileprivate var bytes: [UInt8] { Epoch(since).bytes + Epoch(stamp).bytes }
}

extension UInt64 {
    fileprivate var bytesInOrder: [UInt8] {
        stride(from: 56, through: 0, by: -8).map { UInt8(truncatingIfNeeded: self >> UInt64($0)) }
    }
}
