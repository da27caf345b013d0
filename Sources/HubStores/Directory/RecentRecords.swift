// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// The in-memory index of a `DirectoryStore`'s journals, the append-only files that take new records. It has the
/// locations of the records that are not yet merged into a sorted table. Their values stay on disk.
struct RecentRecords: Sendable {
    private(set) var records: [RecordKey: FoundRecord] = [:]
    private(set) var journals: [StoreFile] = []
    private(set) var bytes = 0
    /// The keys, for listings. New ones wait in `unsorted` until the next listing.
    private var sorted: [RecordKey] = []
    private var unsorted: [RecordKey] = []

    subscript(key: RecordKey) -> FoundRecord? { records[key] }

    mutating func add(_ record: FoundRecord) {
        if records.updateValue(record, forKey: record.key) == nil { unsorted.append(record.key) }
    }

    mutating func add(journal: StoreFile, bytes: Int) {
        if !journals.contains(where: { $0 === journal }) { journals.append(journal) }
        self.bytes += bytes
    }

    /// Indexes an existing journal. A crash may have truncated its last records.
    mutating func replay(_ journal: StoreFile) throws {
        let count = try journal.count()
        let isIntact = try FileHeader.isIntact(in: journal)
        var scanner = RecordScanner(journal, min(FileHeader.count, count)..<count, readsValues: true)
        while let group = try scanner.nextGroup() { for record in group { add(record) } }
        // Damage in bytes that a later record knew to be on disk is corruption. Beyond that point it may be a write
        // that a crash cut short, or only preallocated zeros. A broken file header counts as damage at offset 0.
        if let damage = isIntact ? scanner.damage : 0, count > 0 {
            if damage < scanner.flushed {
                journal.noteDamage()
            } else if try !isIntact || !journal.hasOnlyZeros(from: damage) {
                journal.noteCut(at: damage)
            }
        }
        add(journal: journal, bytes: count)
    }

    mutating func records(after last: RecordKey?, limit: Int = .max) -> [FoundRecord] {
        if !unsorted.isEmpty {
            unsorted.sort()
            sorted += unsorted
            sorted.sort()  // two sorted runs: little more than a copy
            unsorted = []
        }
        let first = last.map { last in sorted.partitioningIndex { $0 > last } } ?? 0
        return sorted[first...].prefix(limit).compactMap { records[$0] }
    }
}
