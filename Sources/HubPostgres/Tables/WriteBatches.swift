// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores

enum WriteBatches {
    /// Splits records, in their order, into those of one statement each. A statement cannot write a row twice.
    static func of(_ records: [StoredRecord], bytes limit: Int = PostgresLimits.statementBytes)
        -> [ArraySlice<StoredRecord>]
    {
        var batches: [ArraySlice<StoredRecord>] = []
        var (start, bytes, keys) = (0, 0, Set<StoredRecord.Key>())
        for (place, record) in records.enumerated() {
            if !keys.insert(record.key).inserted || (bytes + record.value.count > limit && place > start) {
                batches.append(records[start..<place])
                (start, bytes, keys) = (place, 0, [record.key])
            }
            bytes += record.value.count + (record.fields.map { $0.entries.count + $0.json.count } ?? 0)
        }
        if start < records.count { batches.append(records[start...]) }
        return batches
    }
}
