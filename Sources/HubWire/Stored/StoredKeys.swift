// SPDX-License-Identifier: Apache-2.0

package import HubCore

// The keys of a hub's stored records, other than its children's entries and states, and the writes for those records.
//
// A key is a hub id, a *part* (a namespace, such as `hub` or `child`) and a name. Each further sort of record gets a
// name or a hub id with a tab in it. No user's name has a tab, and releases that do not know such a key ignore it.
extension StoredForm {
    /// Marks that the hub has children that sleep. This key and the next ones are in the part `hub`, whose other
    /// records are named after nodes.
    package static let sleepersKey = ChildID("\tsleepers")
    package static let roster = ChildID("\troster")
    /// The counts of writes by which a rolled-back disk is noticed. They have a record of their own, because an earlier
    /// release would rewrite the roster without them.
    package static let writeCounts = ChildID("\twrites")
    package static let trapLedger = ChildID("\ttraps")
    /// See ``TimerEntrySearch``. The versions of both begin with their times. 1.4 has a record of its own,
    /// `\tsearched`.
    package static let timerEntrySearchKey = ChildID("\tsearch")
    package static let earlierReleaseKey = ChildID("\tearlier")
    package static let restoreKey = ChildID("\trestore")

    /// The hub id under which a shared store keeps the highest epoch of each child, in the part `hub`.
    package static func fences(of hub: HubID) -> HubID { HubID(rawValue: hub.rawValue + "\tfences") }

    /// The hub id of the states that are kept for an operator after a conflict or an edit. They are in the part
    /// `child`, which can be listed.
    package static func asides(of hub: HubID) -> HubID { HubID(rawValue: hub.rawValue + "\taside") }

    /// The hub id of the older parts of states that are saved as logs, in the part `child`.
    package static func chunks(of hub: HubID) -> HubID { HubID(rawValue: short(hub.rawValue) + "\tjournal") }
    /// The hub id of the timer index, in the part `child`.
    package static func timerEntries(of hub: HubID) -> HubID { HubID(rawValue: short(hub.rawValue) + "\tdue") }

    /// The hub id of the entities' histories, in the part `child`.
    package static func histories(of hub: HubID) -> HubID { HubID(rawValue: short(hub.rawValue) + "\thistory") }

    /// The hub id of the pages of keys that are being erased, in the part `child`.
    package static func erasedPages(of hub: HubID) -> HubID { HubID(rawValue: short(hub.rawValue) + "\terasing") }

    /// The hub id of the nodes' sentinels, which show whether a store has lost writes, in the part `hub`.
    package static func sentinels(of hub: HubID) -> HubID {
        HubID(rawValue: short(hub.rawValue) + StoreSentinel.hubSuffix)
    }

    /// The hub id of the nodes' votes, in the part `child`.
    package static func votes(of hub: HubID) -> HubID { HubID(rawValue: short(hub.rawValue) + "\tvotes") }

    /// Shortens a long name to a prefix and two hashes, so that a key of ``Limits/nameBytes`` has room for a suffix.
    static func short(_ name: String) -> String {
        guard name.utf8.count > 160 else { return name }
        let rest = Array(name.utf8.dropFirst(128))
        return name.cut(toBytes: 128) + "\u{1}" + hex(XXHash64.hash(name))
            + hex(XXHash64.hash(rest.reversed(), seed: 1))
    }

    /// Zero-padded hexadecimal, which sorts like the number.
    static func hex(_ number: UInt64, digits: Int = 16) -> String { String(number, radix: 16, digits: digits) }

    /// A name that sorts before those of the index entries from this time on.
    package static func timerEntries(from time: UInt64) -> ChildID { ChildID(hex(time)) }

    package static func write(_ timerEntry: TimerIndexEntry) -> StoreWrite {
        StoreWrite(key(of: timerEntry), version: timerEntry.version, value: Array(timerEntry.child.rawValue.utf8))
    }

    package static func key(of timerEntry: TimerIndexEntry) -> StoreKey {
        .timerEntry(ChildID(hex(timerEntry.time) + "\t" + short(timerEntry.child.rawValue)))
    }

    /// The time of a record of the index, and its entry unless it is a tombstone.
    package static func timerEntry(in record: StoredState) -> (time: UInt64, timerEntry: TimerIndexEntry?) {
        let time = UInt64(record.child.rawValue.prefix(16), radix: 16) ?? 0
        guard !record.value.isEmpty, let child = String(validating: record.value, as: UTF8.self) else {
            return (time, nil)
        }
        return (time, TimerIndexEntry(ChildID(child), time: time, version: record.version))
    }

    /// The index entry that must be stored before the state or with it; `nil` if nothing is due, or the child never
    /// sleeps.
    package static func timerEntry(for copy: FoundCopy, of child: ChildID) -> TimerIndexEntry? {
        guard let due = copy.state.due, copy.child != nil else { return nil }
        return TimerIndexEntry(child, time: TimerIndexEntry.time(of: due), version: copy.version)
    }

    /// ProcessHub 1.6 takes a search of this format for none, and writes one of its own. So the return from a rollback
    /// starts a new search.
    private static let searchFormat: UInt8 = 2

    /// The store keeps the search that began last, as far as any node has taken it.
    package static func write(_ search: TimerEntrySearch) -> StoreWrite {
        let version = hex(UInt64(clamping: search.began)) + hex(search.pages)
        let last = search.last?.rawValue ?? ""
        return StoreWrite(
            .hub(timerEntrySearchKey), version: Array(version.utf8), value: [searchFormat] + Array(last.utf8))
    }

    package static func timerEntrySearch(in record: StoredState) -> TimerEntrySearch? {
        guard let began = time(in: record), record.value.first == searchFormat,
            let pages = UInt64(String(decoding: record.version.dropFirst(16), as: UTF8.self), radix: 16)
        else { return nil }
        let last = String(decoding: record.value.dropFirst(), as: UTF8.self)
        return TimerEntrySearch(began: began, pages: pages, last: last.isEmpty ? nil : ChildID(last))
    }

    package static func write(earlierReleaseSeenAt wall: WallTime) -> StoreWrite {
        StoreWrite(.hub(earlierReleaseKey), version: Array(hex(UInt64(clamping: wall)).utf8), value: [1])
    }

    /// The time in either of these records.
    package static func time(in record: StoredState) -> WallTime? {
        WallTime(String(decoding: record.version.prefix(16), as: UTF8.self), radix: 16)
    }

    package static let sleepers = StoreWrite(.hub(sleepersKey), version: [1], value: [1])

    /// The record that a request writes; `nil` if it does not go through the store's queue.
    ///
    /// - Parameters:
    ///   - now: wall-clock milliseconds since 1970.
    ///   - mint: gives an epoch above all earlier ones, to use as a version.
    package static func write(
        _ request: StoreRequest, for ticket: StoreTicket, at now: UInt64, mint: () -> Epoch
    ) throws(WireFault) -> StoreWrite? {
        switch request {
        case .saveState(let child, let copy):
            var write = StoreWrite(.state(child), version: copy.version, value: [], ticket: ticket)
            write.state = (copy, time(of: copy, at: now))
            return write
        case .erase(let child, let stop):
            return StoreWrite(.state(child), version: FoundCopy.erased(at: stop).version, value: [], ticket: ticket)
        case .saveFence(let child, let epoch, let expires):
            return StoreWrite(.fence(child), version: epoch.bytes, value: expires ? [] : [1], ticket: ticket)
        case .saveRoster(let news, let floor):
            let value = try bytes(of: news, floor: floor)
            return StoreWrite(.hub(roster), version: mint().bytes, value: value, ticket: ticket)
        case .saveWriteCounts(let counts):
            let value = try bytes(ofWriteCounts: counts)
            return StoreWrite(.hub(writeCounts), version: mint().bytes, value: value, ticket: ticket)
        case .noteSleepers: return sleepers
        case .saveAside(let id, var copy?):
            // A damaged state is kept as it is.
            copy.state = (try? copy.state.compacted()) ?? copy.state
            return StoreWrite(.aside(id), version: [1], value: try bytes(of: copy, at: now), ticket: ticket)
        case .saveAside(let id, nil): return StoreWrite(.aside(id), version: [2], value: [], ticket: ticket)
        case .loadStates, .loadFence, .listStates, .loadVersions, .compare, .adopt, .loadAside: return nil
        }
    }

    /// Returns the answer to the read of one fence or one state; `nil` if the state needs further records, or is
    /// unreadable.
    package static func answer(toReadOf key: StoreKey, _ record: StoredState?, at now: UInt64) -> StoreAnswer? {
        guard case .state(let child) = key else { return .fence(record.flatMap { Epoch(bytes: $0.version) } ?? .none) }
        guard let record else { return .states([:]) }
        guard let head = try? StoredHead(record.value, version: record.version, at: now), head.runs.isEmpty else {
            return nil
        }
        return .states([child: head.copy])
    }

    /// The state or tombstone in a record. A state that has chunks lacks them; see ``StoredHead``.
    ///
    /// - Parameter now: wall-clock milliseconds since 1970, for the state's age.
    package static func copy(from value: [UInt8], version: [UInt8], at now: UInt64) throws(WireFault) -> FoundCopy? {
        try StoredHead(value, version: version, at: now)?.copy
    }

    /// Encodes a state that is set aside, backed up or restored. The link to its history is dropped, because that
    /// history goes on without it.
    package static func bytes(of copy: FoundCopy, at now: UInt64) throws(WireFault) -> [UInt8] {
        var copy = copy
        copy.state.history = nil
        return try bytes(of: copy, givenAt: time(of: copy, at: now))
    }

    private static func time(of copy: FoundCopy, at now: UInt64) -> UInt64 {
        now - min(UInt64(clamping: copy.age.wholeNanoseconds / 1_000_000), now)
    }

    package static func states(in bytes: [UInt8]) throws -> [StoredState] {
        try bytes.withUnsafeBytes { memory in
            var reader = ByteReader(memory)
            return try reader.storedStates()
        }
    }
}
