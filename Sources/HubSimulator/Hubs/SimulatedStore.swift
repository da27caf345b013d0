// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

/// The contents of one store, which outlive the processes that use it.
final class SimulatedStore {
    struct Record {
        var version: [UInt8]
        var value: [UInt8]
    }

    /// What each seat has recorded of its hub's registry. Those writes take no time.
    struct Registry {
        var desiredEntries: [ChildID: DesiredChild] = [:]
        var horizon = Stamp.zero
        var members: [NodeName] = []
    }

    var registry: Registry?
    var states: [ChildID: Record] = [:]
    var fences: [ChildID: Epoch] = [:]
    var asides: [String: [UInt8]] = [:]
    /// The pieces of journals, and the hints of sleepers.
    var parts: [StoreKey: Record] = [:]
    var roster: [UInt8]?
    var writeCounts: [UInt8]?
    var hasSleepers = false

    func copy() -> SimulatedStore {
        let copy = SimulatedStore()
        (copy.registry, copy.states, copy.fences, copy.asides) = (registry, states, fences, asides)
        (copy.parts, copy.roster, copy.writeCounts, copy.hasSleepers) = (parts, roster, writeCounts, hasSleepers)
        return copy
    }

    func keep(_ records: DesiredRecords) {
        var known = registry ?? Registry()
        for desiredEntry in records.desiredEntries {
            if desiredEntry.isOfSleeper {
                hasSleepers = true
            } else {
                known.desiredEntries[desiredEntry.id] = desiredEntry
            }
        }
        for key in records.forgotten where known.desiredEntries[key.id]?.version == key.version {
            known.desiredEntries[key.id] = nil
        }
        known.horizon = records.horizon
        registry = known
    }

    func keep(_ members: [NodeName]) {
        registry = registry ?? Registry()
        registry?.members = members
    }

    /// The records that a restarted hub loads.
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

    func state(of child: ChildID, at wall: UInt64) -> FoundCopy? {
        guard let head = head(of: child, at: wall) else { return nil }
        if head.runs.isEmpty { return head.copy }
        return head.joined(to: head.pieces(of: child).flatMap { parts[.piece($0)]?.value ?? [] })
    }

    func head(of child: ChildID, at wall: UInt64) -> StoredHead? {
        states[child].flatMap { try? StoredHead($0.value, version: $0.version, at: wall) }
    }

    func hints(until time: UInt64) -> [WakeHint] {
        list { if case .hint(let name) = $0 { name } else { nil } }
            .compactMap { StoredForm.hint(in: $0).hint }.filter { $0.time <= time }
    }

    func pieces(after last: ChildID) -> [StoredState] {
        Array(list { if case .piece(let name) = $0, name > last { name } else { nil } }.prefix(5))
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
        return .done
    }

    func write(_ write: StoreWrite) -> StoreAnswer {
        switch write.key {
        case .state(let child): return self.write(Record(version: write.version, value: write.value), of: child)
        case .fence(let child):
            let epoch = Epoch(bytes: write.version) ?? .none
            if fences[child] ?? .none > epoch { return .refused }
            fences[child] = epoch
        case .aside(let id):
            if asides[id] == [], !write.value.isEmpty { return .refused }
            asides[id] = write.value
        case .hub(StoredForm.roster): roster = write.value
        case .hub(StoredForm.sleepersMark): hasSleepers = true
        case .hub(StoredForm.writeCounts): writeCounts = write.value
        case .piece, .hint:
            if let known = parts[write.key], write.version.lexicographicallyPrecedes(known.version) { return .refused }
            parts[write.key] = write.value.isEmpty ? nil : Record(version: write.version, value: write.value)
        case .child, .hub: break
        }
        return .done
    }

    /// - Parameter unwritten: what the reader's own queue had of the states.
    func perform(_ request: StoreRequest, _ unwritten: [StoreWrite], at wall: UInt64) throws -> StoreAnswer {
        func state(of child: ChildID, at wall: UInt64) -> FoundCopy? {
            guard let own = unwritten.first(where: { $0.key == .state(child) }),
                !own.version.lexicographicallyPrecedes(states[child]?.version ?? [])
            else { return self.state(of: child, at: wall) }
            return try? StoredHead(own, at: wall)?.copy
        }
        switch request {
        case .saveState, .erase, .saveFence, .saveRoster, .saveWriteCounts, .noteSleepers, .saveAside: break
        case .loadStates(let children, _):
            return .states(children.reduce(into: [:]) { $0[$1] = state(of: $1, at: wall) })
        case .loadFence(let child): return .fence(fences[child] ?? .none)
        case .listStates(let last):
            let page = states.filter { $0.key > last ?? "" }.sorted { $0.key < $1.key }.prefix(7)
            return .page(
                try page.map { child, record in
                    let whole = StoredForm.mayHavePieces(record.value) ? self.state(of: child, at: wall) : nil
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
                if let hint = copy.flatMap({ StoredForm.hint(for: $0, of: record.child) }) {
                    _ = write(StoredForm.write(hint))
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

    mutating func copy(_ seat: Int) {
        for (place, store) in all where place.seat == seat { copies[place] = store.copy() }
    }

    /// The seat comes back with the copy of its directory, or else with an empty one.
    mutating func wipe(_ seat: Int) {
        for place in all.keys where place.seat == seat { all[place] = copies.removeValue(forKey: place) }
    }
}

// A hub's writes pass its real queue, and its reads go beside them. Both take time. What has not reached the store when
// the process ends is lost.
extension HostedHub {
    /// Where the hub's registry is recorded.
    var directory: SimulatedStore { world.stores.store(of: id, on: seat) }

    var store: SimulatedStore {
        world.stores.store(of: id, on: world.plan.conditions.hubs.store == .shared ? nil : seat)
    }

    func askStore(_ request: StoreRequest, for ticket: StoreTicket) {
        do {
            let write = try StoredForm.write(request, for: ticket, at: now.wallMilliseconds) {
                Epoch(Stamp(time: resident.mint(), incarnation: node.incarnation))
            }
            guard let write else { return read(request, for: ticket) }
            add(write)
        } catch {
            complain(.wire, "a record cannot be encoded: \(error)")
        }
    }

    private func add(_ write: StoreWrite) {
        storePlan.add(write)
        beginWriting()
    }

    private func beginWriting() {
        if let lane = storePlan.laneToBegin() { later(.takesBatch(lane), after: storeChance.within(0...50_000)) }
    }

    private func read(_ request: StoreRequest, for ticket: StoreTicket) {
        if case .listStates(nil) = request, storePlan.queue.unsaved > 0, storePlan.queue.failures == 0, !isStoreAway {
            // The first page waits for the queue, which is never long.
            return later(.store(request, ticket, unwritten: []), after: .milliseconds(9))
        }
        guard let time = storeTime() else {
            if ticket != .none { later(.durability(.storeAnswered(ticket, .failed("away"))), after: 1_000) }
            return
        }
        var children: [ChildID] = []
        if case .loadStates(let all, _) = request { children = all }
        if case .compare(let bytes) = request { children = (try? StoredForm.states(in: bytes))?.map(\.child) ?? [] }
        later(.store(request, ticket, unwritten: children.compactMap { storePlan.unwritten(.state($0)) }), after: time)
    }

    private var isStoreAway: Bool { now.nanoseconds < storeOutage.until }

    /// How long a request takes; `nil` if it fails. During an outage the store fails, or only hangs.
    private func storeTime() -> Time? {
        if world.plan.conditions.hubs.areStoresFaulty, !world.isClosing, !isStoreAway, storeChance.below(400) == 0 {
            let outage = storeChance.within(.milliseconds(100)...(.seconds(3)))
            world.troubled(until: world.now + outage + Time(Limits.storeRetry * 4))
            world.marks.reach(.storeFault)
            storeOutage = (now.nanoseconds + outage, storeChance.below(2) == 0)
        }
        guard isStoreAway else { return storeChance.within(20_000...(.milliseconds(4))) }
        return storeOutage.fails ? nil : storeOutage.until - now.nanoseconds
    }

    func takeBatch(in lane: StoreLane) {
        defer { beginWriting() }
        guard let batch = storePlan.take(in: lane, at: wall) else { return }
        let time = storeTime()
        let isKept = time != nil || storeChance.below(4) == 0
        later(.writes(batch, lane, isKept: isKept, isAcknowledged: time != nil), after: time ?? 1_000)
    }

    func write(_ batch: [StoreWrite], in lane: StoreLane, _ isKept: Bool, _ isAcknowledged: Bool) {
        var answers: [StoreKey: StoreAnswer] = [:]
        let mayTear = !isAcknowledged && world.plan.conditions.hubs.hasRecords
        for write in batch where isKept && !(mayTear && storeChance.below(2) == 0) {
            answers[write.key] = store.write(write)
            if case .piece = write.key { world.marks.reach(.record(.piece)) }
        }
        if world.plan.conditions.hubs.hasRecords { checkJournals() }
        let outcome =
            isAcknowledged
            ? storePlan.written(in: lane, took: .zero) { answers[$0] ?? .done }
            : storePlan.failed("away", in: lane, hurries: isLeaving)
        for answer in outcome.answers { tell(answer) }
        if let pause = outcome.pause { return later(.takesBatch(lane), after: Time(pause)) }
        for var sweep in storePlan.takeSweeps() {
            var goesOn = true
            while goesOn {
                let step = sweep.read(store.pieces(after: sweep.last))
                for tombstone in step.tombstones { add(tombstone) }
                goesOn = step.goesOn
            }
        }
        takeBatch(in: lane)
    }

    /// Whenever a crash comes, every stored state must have its pieces, and a sleeper that is due its hint.
    private func checkJournals() {
        let hints = store.hints(until: .max)
        for child in store.states.keys.sorted() {
            guard let copy = store.state(of: child, at: 0) else {
                return complain(.lost, "the stored journal of \(child) lacks a piece")
            }
            if world.plan.conditions.hubs.store == .shared, let needed = StoredForm.hint(for: copy, of: child),
                !hints.contains(where: { $0.child == child && $0.time <= max(needed.time, WakeHint.time(of: wall)) })
            {
                return complain(.lost, "\(child) is stored without the hint that wakes it")
            }
        }
    }

    func readStore(_ request: StoreRequest, for ticket: StoreTicket, _ unwritten: [StoreWrite]) {
        do {
            if case .loadStates(let children, let known) = request {
                for child in children {
                    guard let head = store.head(of: child, at: 0), !head.runs.isEmpty else { continue }
                    storePlan.saw(head, of: child)
                    if known[child] == nil { storePlan.checked(head, of: child, isWhole: true) }
                }
            }
            let answer = try store.perform(request, unwritten, at: now.wallMilliseconds)
            if ticket != .none { tell(.storeAnswered(ticket, answer)) }
        } catch {
            complain(.wire, "a stored record cannot be decoded: \(error)")
        }
    }
}
