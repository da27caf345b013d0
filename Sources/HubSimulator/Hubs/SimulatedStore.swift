// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

/// An in-memory stand-in for a node's directory or the shared database. Its contents outlive the nodes that use it.
///
/// Like a real store, it refuses a write whose version is lower than the stored one. `HostedHub+Store.swift` adds
/// latency and outages.
final class SimulatedStore {
    struct Record {
        var version: [UInt8]
        var value: [UInt8]
    }

    /// What is recorded of a hub's registry. Those writes take no time.
    struct Registry {
        var desiredEntries: [ChildID: DesiredChild] = [:]
        var horizon = Stamp.zero
        var members: [NodeName] = []
    }

    var registry: Registry?
    var states: [ChildID: Record] = [:]
    /// For each process, the epoch below which instances may no longer save.
    var fences: [ChildID: Epoch] = [:]
    /// The versions of the marker records by which nodes notice that a store has lost writes.
    private(set) var sentinels: [ChildID: [UInt8]] = [:]
    /// The states that were set aside after a conflict. An empty value marks one that was discarded.
    var asides: [String: [UInt8]] = [:]
    /// The nodes' votes, by boot id. `earlierVotes` keeps their history, so that a fault can rewind them.
    var votes: [UInt64: Vote] = [:]
    var earlierVotes: [(time: Time, votes: [UInt64: Vote])] = []
    /// The chunks in which long journals are stored, and the timer index entries that wake sleeping processes.
    var parts: [StoreKey: Record] = [:]
    var history: [ChildID: [UInt8]] = [:]
    /// The names of all entries that have begun a history. A wake can write one again after it was swept.
    var firstEntries: Set<ChildID> = []
    /// An entity whose history has just got out of order.
    var disorderedHistory: ChildID?
    private var index: [StoreKey: TimerIndexEntry] = [:]
    /// When each state that is due at some time is due.
    private var dues: [ChildID: WallTime] = [:]
    var roster: [UInt8]?
    var writeCounts: [UInt8]?
    var hasSleepers = false

    /// Returns a backup, from which a fault can later bring a node's directory back.
    func copy() -> SimulatedStore {
        let copy = SimulatedStore()
        copy.registry = registry
        copy.states = states
        copy.fences = fences
        copy.asides = asides
        copy.parts = parts
        copy.roster = roster
        copy.writeCounts = writeCounts
        copy.hasSleepers = hasSleepers
        copy.index = index
        copy.dues = dues
        return copy
    }

    /// Stores changed registry entries, each unless a later version is stored.
    func keep(_ records: DesiredRecords) {
        var known = registry ?? Registry()
        for desiredEntry in records.desiredEntries {
            if desiredEntry.isOfSleeper {
                hasSleepers = true
            } else if known.desiredEntries[desiredEntry.id].map({ $0.version <= desiredEntry.version }) ?? true {
                known.desiredEntries[desiredEntry.id] = desiredEntry
            }
        }
        for key in records.forgotten where known.desiredEntries[key.id]?.version == key.version {
            known.desiredEntries[key.id] = nil
        }
        known.horizon = max(known.horizon, records.horizon)
        known.members = records.members ?? known.members
        registry = known
    }

    var recalled: (records: DesiredRecords, members: [NodeName])? {
        guard let registry else { return nil }
        let desiredEntries = registry.desiredEntries.values.sorted { $0.id < $1.id }
        return (DesiredRecords(desiredEntries: desiredEntries, horizon: registry.horizon), registry.members)
    }

    var durability: StoredDurability {
        var stored = StoredDurability()
        stored.roster = roster.flatMap { try? StoredForm.roster(from: $0) }
        stored.writeCounts = writeCounts.flatMap { try? StoredForm.writeCounts(from: $0) } ?? []
        stored.hasSleepers = hasSleepers
        stored.asides = statesSetAside.compactMap(AsideEntry.init)
        stored.discarded = asides.filter(\.value.isEmpty).keys.sorted()
        return stored
    }

    var statesSetAside: [FoundCopy] {
        asides.sorted { $0.key < $1.key }.compactMap { try? StoredForm.copy(from: $0.value).copy }
    }

    /// Returns a process's whole stored state, joined with its journal's chunks.
    func state(of child: ChildID, at wall: UInt64) -> FoundCopy? {
        guard let head = head(of: child, at: wall) else { return nil }
        if head.runs.isEmpty { return head.copy }
        return head.joined(to: head.chunks(of: child).flatMap { parts[.chunk($0)]?.value ?? [] })
    }

    /// Returns a process's state record alone, without its chunks.
    func head(of child: ChildID, at wall: UInt64) -> StoredHead? {
        states[child].flatMap { try? StoredHead($0.value, version: $0.version, at: wall) }
    }

    func timerEntries(in times: ClosedRange<UInt64>) -> [TimerIndexEntry] {
        index.values.filter { times.contains($0.time) }.sorted { ($0.time, $0.child) < ($1.time, $1.child) }
    }

    func firstTimerEntry(after time: UInt64) -> UInt64? { index.values.lazy.map(\.time).filter { $0 > time }.min() }

    func hasTimerEntry(for child: ChildID, by time: UInt64) -> Bool {
        index.values.contains { $0.time <= time && $0.child == child }
    }

    /// The children whose stored states ask to be awake before that time, sorted.
    func due(before wall: WallTime) -> [ChildID] { dues.compactMap { $1 < wall ? $0 : nil }.sorted() }

    func due(of child: ChildID) -> WallTime? { dues[child] }

    /// A stored state or fence, as a write returns it in the same statement; `nil` if there is none.
    func record(_ key: StoreKey) -> StoredState? {
        switch key {
        case .state(let child): states[child].map { StoredState(child: child, version: $0.version, value: $0.value) }
        case .fence(let child): fences[child].map { StoredState(child: child, version: $0.bytes, value: []) }
        default: nil
        }
    }

    func chunks(after last: ChildID, limit: Int) -> [StoredState] {
        Array(list { if case .chunk(let name) = $0, name > last { name } else { nil } }.prefix(min(limit, 5)))
    }

    private func list(_ name: (StoreKey) -> ChildID?) -> [StoredState] {
        parts.compactMap { key, record in
            name(key).map { StoredState(child: $0, version: record.version, value: record.value) }
        }
        .sorted { $0.child < $1.child }
    }

    private func write(_ record: Record, of child: ChildID) -> StoreAnswer {
        if let known = states[child], record.version.lexicographicallyPrecedes(known.version) { return .refused }
        states[child] = record
        dues[child] = head(of: child, at: 0).flatMap { $0.copy.child == nil ? nil : $0.copy.state.due }
        return .done
    }

    /// Applies one write, or refuses it as outdated.
    func write(_ write: StoreWrite) -> StoreAnswer {
        switch write.key {
        case .state(let child):
            guard case .done = self.write(Record(version: write.version, value: write.value), of: child) else {
                return .refused
            }
            for record in write.history { self.write(record, of: child) }
        case .fence(let child):
            let epoch = Epoch(bytes: write.version) ?? .none
            if fences[child] ?? .none > epoch { return .refused }
            fences[child] = epoch
        case .aside(let id):
            if asides[id] == [], !write.value.isEmpty { return .refused }
            asides[id] = write.value
        case .hub(StoredForm.roster): roster = write.value
        case .hub(StoredForm.sleepersKey): hasSleepers = true
        case .hub(StoredForm.writeCounts): writeCounts = write.value
        case .chunk, .timerEntry:
            if let known = parts[write.key], write.version.lexicographicallyPrecedes(known.version) { return .refused }
            parts[write.key] = write.value.isEmpty ? nil : Record(version: write.version, value: write.value)
            guard case .timerEntry(let name) = write.key else { break }
            let record = StoredState(child: name, version: write.version, value: write.value)
            index[write.key] = StoredForm.timerEntry(in: record).timerEntry
        case .sentinel(let name):
            if write.version.lexicographicallyPrecedes(sentinels[name] ?? []) { return .refused }
            sentinels[name] = write.version
        case .child, .hub: break
        }
        return .done
    }

    /// Whether PostgreSQL would refuse this state, because the write reads its fence and the fence has a later epoch.
    func fenceRefuses(_ write: StoreWrite, in lane: StoreLane) -> Bool {
        guard case .state(let child) = write.key, write.nextRead(in: lane) != nil,
            write.version != states[child]?.version
        else { return false }
        return write.version.prefix(16).lexicographicallyPrecedes(fences[child]?.bytes ?? [])
    }

    /// Writes all records, or none if one is stale.
    func commit(_ writes: [StoreWrite]) -> Bool {
        for write in writes {
            let known = record(write.key)?.version ?? parts[write.key]?.version ?? []
            if write.version.lexicographicallyPrecedes(known) { return false }
        }
        for record in writes { _ = write(record) }
        return true
    }

    /// Answers a request other than a plain write. `unwritten` holds the reader's own queued states, which take
    /// precedence unless the stored ones are newer.
    func perform(_ request: StoreRequest, _ unwritten: [StoreWrite], at wall: UInt64) throws -> StoreAnswer {
        func state(of child: ChildID, at wall: UInt64) -> FoundCopy? {
            guard let own = unwritten.first(where: { $0.key == .state(child) }),
                !own.version.lexicographicallyPrecedes(states[child]?.version ?? [])
            else { return self.state(of: child, at: wall) }
            return try? StoredHead(own, at: wall)?.copy
        }
        switch request {
        case .saveState, .erase, .saveFence, .saveRoster, .saveWriteCounts, .noteSleepers, .saveAside:
            break
        case .loadStates(let children, _, _):
            return .states(children.reduce(into: [:]) { $0[$1] = state(of: $1, at: wall) })
        case .loadFence(let child): return .fence(fences[child] ?? .none)
        case .listStates(let last):
            // Pages are tiny, so that small runs need several.
            let page = states.filter { $0.key > last ?? "" }.sorted { $0.key < $1.key }.prefix(7)
            return .page(
                try page.map { child, record in
                    let whole = StoredForm.mayHaveChunks(record.value) ? self.state(of: child, at: wall) : nil
                    let value = try whole.map { try StoredForm.bytes(of: $0, at: wall) } ?? record.value
                    return StoredState(child: child, version: record.version, value: value)
                })
        case .loadVersions(let children): return .versions(children.reduce(into: [:]) { $0[$1] = states[$1]?.version })
        case .compare(let bytes):
            return .compared(
                try StoredForm.states(in: bytes).compactMap { record in
                    try StoredForm.copy(from: record.value, version: record.version, at: wall).map {
                        (record, $0, state(of: record.child, at: wall))
                    }
                })
        case .adopt(let records):
            for record in records {
                let copy = try StoredForm.copy(from: record.value, version: record.version, at: wall)
                if let timerEntry = copy.flatMap({ StoredForm.timerEntry(for: $0, of: record.child) }) {
                    _ = write(StoredForm.write(timerEntry))
                }
                _ = write(Record(version: record.version, value: record.value), of: record.child)
            }
        case .loadAside(let id): return .aside(asides[id].flatMap { try? StoredForm.copy(from: $0).copy })
        }
        return .done
    }
}

/// The stores of a world, by hub and seat. A shared store has no seat.
struct SimulatedStores {
    private struct Place: Hashable {
        var hub: HubID
        var seat: Int?
    }

    private var all: [Place: SimulatedStore] = [:]
    private var copies: [Place: SimulatedStore] = [:]

    mutating func store(of hub: HubID, on seat: Int?) -> SimulatedStore {
        let store = all[Place(hub: hub, seat: seat)] ?? SimulatedStore()
        all[Place(hub: hub, seat: seat)] = store
        return store
    }

    func all(of hub: HubID) -> [SimulatedStore] { all.filter { $0.key.hub == hub }.map(\.value) }

    /// Backs up the directories of the node at this index.
    mutating func copy(_ seat: Int) {
        for (place, store) in all where place.seat == seat { copies[place] = store.copy() }
    }

    /// Replaces a node's directories by their backups, or by empty ones if there are none.
    mutating func wipe(_ seat: Int) {
        for place in all.keys where place.seat == seat { all[place] = copies.removeValue(forKey: place) }
    }
}

struct Outage {
    /// `nil` for all.
    let seat: Int?
    let hangs: Bool
    let times: Range<Time>
}
