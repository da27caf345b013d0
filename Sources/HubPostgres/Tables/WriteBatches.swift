// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores

enum WriteBatches {
    /// Splits records, in their order, into those of one statement each. A statement cannot write a row twice, and a
    /// fence would refuse the last state of its predecessor on this node.
    static func of(_ records: [StoredRecord], bytes limit: Int = PostgresLimits.statementBytes)
        -> [ArraySlice<StoredRecord>]
    {
        let saved = Set(records.lazy.filter { $0.key.part == .state }.map(\.key.child))
        return split(records, bytes: limit, before: { $0.key.part == .hub && saved.contains($0.key.child) }) {
            CollectionOfOne($0)
        }
    }

    /// The same for groups, which stay whole.
    static func of(groups: [[StoredRecord]]) -> [ArraySlice<[StoredRecord]>] {
        split(groups, bytes: PostgresLimits.statementBytes, before: { _ in false }) { $0 }
    }

    private static func split<Item, Records: Collection<StoredRecord>>(
        _ items: [Item], bytes limit: Int, before isFirst: (Item) -> Bool, _ content: (Item) -> Records
    ) -> [ArraySlice<Item>] {
        var batches: [ArraySlice<Item>] = []
        var (start, bytes, keys) = (0, 0, Set<StoredRecord.Key>(minimumCapacity: items.count))
        for (place, item) in items.enumerated() {
            let records = content(item)
            let size = records.reduce(0) { $0 + $1.byteCount }
            let isRepeated = records.contains { !keys.insert($0.key).inserted }
            if isRepeated || isFirst(item) || bytes + size > limit, place > start {
                batches.append(items[start..<place])
                (start, bytes, keys) = (place, 0, Set(records.map(\.key)))
            }
            bytes += size
        }
        if start < items.count { batches.append(items[start...]) }
        return batches
    }
}

extension StoredRecord {
    fileprivate var byteCount: Int {
        companions.reduce(value.count) { $0 + $1.value.count } + (fields.map { $0.entries.count + $0.json.count } ?? 0)
    }
}
