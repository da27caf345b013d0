// SPDX-License-Identifier: Apache-2.0

import ProcessHub
import Synchronization

/// A shared store that can make a copy of itself as it was after any number of changes.
final class RecordingStore: HubStore {
    private let records = MemoryStore()
    private let changes = Mutex<[(record: StoredRecord, isDeletion: Bool)]>([])

    /// Each record of a batch counts, because a store may split a batch.
    var count: Int { changes.withLock { $0.count } }

    /// - Parameter hasTombstones: a store may delete them after 30 days.
    func copy(after count: Int, hasTombstones: Bool) async -> MemoryStore {
        let copy = MemoryStore()
        for (record, isDeletion) in changes.withLock({ $0.prefix(count) }) {
            if isDeletion || (record.value.isEmpty && !hasTombstones) {
                _ = await copy.delete([record])
            } else {
                _ = copy.write([record])
            }
        }
        return copy
    }

    func write(_ new: [StoredRecord]) -> Set<StoredRecord.Key> {
        changes.withLock { changes in
            let refused = records.write(new)
            changes += new.filter { !refused.contains($0.key) }.map { ($0, false) }
            return refused
        }
    }

    func delete(_ old: [StoredRecord]) async -> Bool {
        changes.withLock { $0 += old.map { ($0, true) } }
        return await records.delete(old)
    }

    func read(_ keys: [StoredRecord.Key]) -> [StoredRecord] { records.read(keys) }

    func children(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
        records.children(of: hub, after: last, limit: limit)
    }

    func states(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
        records.states(of: hub, after: last, limit: limit)
    }
}
