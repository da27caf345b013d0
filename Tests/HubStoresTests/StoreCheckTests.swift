// SPDX-License-Identifier: Apache-2.0

import HubCore
import HubStores
internal import Synchronization
internal import Testing

@Suite("The check of a store")
struct StoreCheckTests {
    @Test("a store in memory keeps all rules")
    func memory() async throws { try await MemoryStore().check() }

    @Test("a store in a directory keeps all rules, also while it merges its files", arguments: [10, 1_000])
    func directory(records: Int) async throws {
        let folder = TestFolder()
        var limits = RecordFiles.Limits()
        limits.records = records
        let store = DirectoryStore(folder.path, limits: limits)
        try await store.check(largestValueBytes: 3 << 20)
        #expect(store.problems().isEmpty)
    }

    @Test("the rule that a store breaks is named", arguments: FlawedStore.Flaw.allCases)
    func flaws(flaw: FlawedStore.Flaw) async throws {
        let broken = await #expect(throws: BrokenStoreRule.self) {
            try await FlawedStore(flaw: flaw).check(largestValueBytes: 1_000)
        }
        #expect(broken?.rule.contains(flaw.rawValue) == true)
    }
}

/// A store as one may write it who reads the protocol in a hurry.
final class FlawedStore: HubStore {
    /// Each with words of the rule that it breaks.
    enum Flaw: String, CaseIterable {
        case takesEarlierVersions = "refused and changes nothing"
        case refusesEqualVersions = "or equal version replaces"
        case comparesLengthsFirst = "a later or equal version replaces"
        case deletesEmptyRecords = "a record with an empty value"
        case forgetsHubs = "each hub, part and child"
        case foldsCase = "names are compared"
        case ordersBackwards = "in UTF-8 byte order"
        case fails = "a read returns exactly the bytes"
    }

    struct Failure: Error {}

    private let flaw: Flaw
    private let records = Mutex<[StoredRecord.Key: StoredRecord]>([:])

    init(flaw: Flaw) { self.flaw = flaw }

    private func known(_ key: StoredRecord.Key) -> StoredRecord.Key {
        .init(
            hub: flaw == .forgetsHubs ? "" : key.hub, part: key.part,
            child: flaw == .foldsCase ? ChildID(key.child.rawValue.lowercased()) : key.child)
    }

    private func precedes(_ new: [UInt8], _ old: [UInt8]) -> Bool {
        switch flaw {
        case .takesEarlierVersions: false
        case .refusesEqualVersions: new == old || new.lexicographicallyPrecedes(old)
        case .comparesLengthsFirst:
            new.count < old.count || new.count == old.count && new.lexicographicallyPrecedes(old)
        default: new.lexicographicallyPrecedes(old)
        }
    }

    func write(_ new: [StoredRecord]) throws -> Set<StoredRecord.Key> {
        if flaw == .fails { throw Failure() }
        return records.withLock { records in
            var refused: Set<StoredRecord.Key> = []
            for record in new {
                let key = known(record.key)
                if let old = records[key], precedes(record.version, old.version) {
                    refused.insert(record.key)
                } else {
                    records[key] = flaw == .deletesEmptyRecords && record.value.isEmpty ? nil : record
                }
            }
            return refused
        }
    }

    func read(_ keys: [StoredRecord.Key]) -> [StoredRecord] {
        records.withLock { records in
            keys.compactMap { key in
                records[known(key)].map { StoredRecord(key: key, version: $0.version, value: $0.value) }
            }
        }
    }

    func delete(_ old: [StoredRecord]) -> Bool { false }

    func children(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
        list(.child, of: hub, after: last, limit: limit)
    }

    func states(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
        list(.state, of: hub, after: last, limit: limit)
    }

    private func list(_ part: StoredRecord.Part, of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
        let isBackwards = flaw == .ordersBackwards
        let found = records.withLock { records in
            records.values.filter { record in
                guard record.key.hub == hub, record.key.part == part else { return false }
                return last.map { isBackwards ? record.key.child < $0 : record.key.child > $0 } ?? true
            }
        }
        let sorted = found.sorted { ($0.key.child < $1.key.child) != isBackwards }
        return Array(sorted.prefix(limit))
    }
}
