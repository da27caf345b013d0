// SPDX-License-Identifier: Apache-2.0

package import HubCore
internal import Synchronization

#if canImport(Glibc)
    internal import Glibc
#elseif canImport(Musl)
    internal import Musl
#else
    internal import Darwin
#endif

/// The records of a directory, as a log-structured merge tree with blocking I/O.
///
/// New records are appended to a journal, many per flush, and their offsets are kept in memory. Full journals are
/// merged into tables: files sorted by key, with only a sparse index in memory. Each table is more than twice as large
/// as all newer ones together, so there are few tables and records are rarely rewritten. All files are
/// merged into one when more than half of their bytes are outdated.
package final class RecordFiles: Sendable {
    /// When journals are merged into tables.
    package struct Limits: Sendable {
        package var journalBytes = 64 << 20
        package var journals = 8
        package var records = 32_768
        /// Fewer outdated bytes are not worth a merge.
        package var outdatedBytes = 2 << 20
        package init() {}
    }

    package struct Change: Sendable {
        let records: [StoredRecord]
        let deletes: Bool
        /// Whether all records are written, or none.
        private(set) var isGroup = false

        package init(_ records: [StoredRecord]) { self.records = records; deletes = false }

        package init(group: [StoredRecord]) {
            self.init(group)
            isGroup = true
        }

        package init(deleting records: [StoredRecord]) {
            self.records = records.map { StoredRecord(key: $0.key, version: $0.version, value: []) }
            deletes = true
        }
    }

    /// The records of one flush, and the bytes that they make outdated.
    private typealias Batch = (records: [RecordKey: FoundRecord], outdated: Int)

    struct Contents: Sendable {
        var recent = RecentRecords()
        /// The journals that are being merged, and the last file number that the merge covers. Later records go to
        /// `recent`.
        var merging: (records: RecentRecords, last: Int)?
        /// The newest first.
        var tables: [Table] = []
        var nextNumber = 1
        /// The bytes that a merge of all files would free. After opening, only those within journals are known.
        var outdated = 0
        /// When the oldest table was written, in seconds since 1970.
        var lastWholeMerge: Int?
        /// Whether the journal that was closed last had many flushes, so that the next one gets preallocated space too.
        var wasBusy = false
    }

    let folder: StoreFolder
    let limits: Limits
    let problems: ProblemList
    /// The clock, in seconds since 1970.
    let seconds: @Sendable () -> UInt32
    let contents: Mutex<Contents>
    /// The open journal. Its lock is held during a whole write, including the flush.
    let journal = Mutex<Journal?>(nil)
    let changeLog = Mutex(ChangeLog())

    /// - Parameter isNew: whether to create a missing directory.
    /// - Throws: also if a later version of ProcessHub wrote the files, which are then left unchanged.
    package init(
        path: String, isNew: Bool = true, limits: Limits = Limits(), problems: ProblemList = ProblemList(),
        seconds: (@Sendable () -> UInt32)? = nil
    ) throws {
        folder = try StoreFolder(path: path, isNew: isNew)
        contents = Mutex(try Contents(of: folder, problems: problems))
        self.limits = limits
        self.problems = problems
        self.seconds = seconds ?? { UInt32(clamping: time(nil)) }
    }

    /// Opens a directory without locking or changing it. Do not write to the result.
    init(reading path: String) throws {
        folder = try StoreFolder(reading: path)
        limits = Limits()
        problems = ProblemList()
        seconds = { 0 }
        contents = Mutex(try Contents(of: folder, problems: problems, tidies: false))
    }

    /// Performs several requests with one flush.
    ///
    /// - Returns: the rejected keys of each request.
    package func perform(_ requests: [Change]) throws -> [Set<StoredRecord.Key>] {
        try journal.withLock { open in
            try folder.check()
            var journal = try open ?? newJournal()
            // The journal is put back only on success, so the write after an error starts a new file.
            open = nil
            do {
                var batch: Batch = ([:], 0)
                let refused = try requests.map { try add($0, to: &journal, &batch) }
                let flushed = journal.flushed
                if !batch.records.isEmpty {
                    try journal.flush()
                    if flushed == 0 { try folder.flush() }
                    show(batch, in: journal.file, bytes: journal.flushed - flushed)
                    changeLog.withLock { log in
                        for request in requests { for record in request.records { log.add(record.key) } }
                    }
                }
                if journal.flushed > 0 { open = journal } else { journal.giveUp() }
                return refused
            } catch {
                journal.giveUp()
                throw error
            }
        }
    }

    private func newJournal() throws -> Journal {
        let (number, isBusy) = contents.withLock { contents in
            contents.nextNumber += 1
            return (contents.nextNumber - 1, contents.wasBusy)
        }
        return try Journal(StoreFile(path: path(of: .journal(number)), isNew: true, problems: problems), isBusy: isBusy)
    }

    func path(of name: StoredName) -> String { "\(folder.path)/\(name.text)" }

    /// Appends a change's records to the journal, and returns the keys of the stale ones. One stale record rejects a
    /// whole group.
    private func add(_ change: Change, to journal: inout Journal, _ batch: inout Batch) throws -> Set<StoredRecord.Key>
    {
        var refused: Set<StoredRecord.Key> = []
        if change.isGroup, let stale = try change.records.first(where: { try isStale($0, after: batch) }) {
            return [stale.key]
        }
        for (index, record) in change.records.enumerated() {
            guard let key = RecordKey(record.key) else { continue }
            let known = try batch.records[key] ?? find(key)
            if let known, record.version.lexicographicallyPrecedes(known.version) {
                refused.insert(record.key)
            } else if known != nil || !change.deletes {
                // This skips the deletion of a key that does not exist, which needs no record.
                let date = change.deletes ? RecordHead.deleted : max(seconds(), RecordHead.deleted + 1)
                let links = change.isGroup ? GroupLinks(at: index, of: change.records.count) : []
                let place = try journal.append(record, key: key, seconds: date, links: links)
                batch.records[key] = FoundRecord(key: key, version: record.version, place: place)
                batch.outdated += (known?.place.count ?? 0) + (change.deletes ? place.count : 0)
            }
        }
        return refused
    }

    private func isStale(_ record: StoredRecord, after batch: Batch) throws -> Bool {
        guard let key = RecordKey(record.key), let known = try batch.records[key] ?? find(key) else { return false }
        return record.version.lexicographicallyPrecedes(known.version)
    }

    /// Makes the records visible to readers.
    private func show(_ batch: Batch, in journal: StoreFile, bytes: Int) {
        contents.withLock { contents in
            for record in batch.records.values { contents.recent.add(record) }
            contents.outdated += batch.outdated
            contents.recent.add(journal: journal, bytes: bytes)
        }
    }

    /// Locates the newest record of a key, without loading its value.
    private func find(_ key: RecordKey) throws -> FoundRecord? {
        let (recent, tables) = contents.withLock { ($0.recent[key] ?? $0.merging?.records[key], $0.tables) }
        if let recent { return recent }
        for table in tables {
            if let record = try table.find(key) { return record }
        }
        return nil
    }

    package func read(_ keys: [StoredRecord.Key]) throws -> [StoredRecord] {
        try keys.compactMap { key in
            guard let record = try RecordKey(key).flatMap(load), !record.head.isDeletion else { return nil }
            return StoredRecord(key: key, version: record.version, value: record.value)
        }
    }

    private func load(_ key: RecordKey) throws -> LoadedRecord? {
        let (recent, tables) = contents.withLock { contents in
            ([contents.recent[key], contents.merging?.records[key]].compactMap { $0 }, contents.tables)
        }
        if let record = try recent.loadNewest() { return record }
        for table in tables {
            if let record = try table.find(key)?.place.load() { return record }
        }
        return nil
    }

    package func list(
        _ part: StoredRecord.Part, of hub: HubID, after last: ChildID?, limit: Int
    ) throws -> [StoredRecord] {
        guard let prefix = RecordKey(hub: hub, part: part, child: ""),
            var start = RecordKey(hub: hub, part: part, child: last ?? "")
        else { return [] }
        var keys = limit
        while limit > 0 {
            let (found, next) = try page(after: start, prefix, keys)
            if !found.isEmpty {
                return found.prefix(limit).map { StoredRecord(key: .init(hub: hub, part: part, child: $0), record: $1) }
            }
            guard let next else { return [] }
            start = next
            keys = max(limit, HubCore.Limits.storePage)
        }
        return []
    }

    /// Scans a limited number of keys. Damaged and deleted records are skipped, so even an empty page needs a cursor.
    private func page(
        after start: RecordKey, _ prefix: RecordKey, _ limit: Int
    ) throws -> (found: [(ChildID, LoadedRecord)], next: RecordKey?) {
        let (recent, merging, tables) = contents.withLock { contents in
            (
                contents.recent.records(after: start, limit: limit),
                contents.merging?.records.records(after: start, limit: limit) ?? [], contents.tables
            )
        }
        var merged = try MergedRecords([recent.source, merging.source] + tables.map { $0.records(after: start) })
        var found: [(ChildID, LoadedRecord)] = []
        var last: RecordKey?
        var bytes = 0
        for _ in 0..<limit where bytes < HubCore.Limits.storeBatchBytes {
            let versions = try merged.next()
            guard let key = versions.first?.key, key.begins(with: prefix) else { return (found, nil) }
            if let child = key.child(after: prefix), let record = try versions.loadNewest(), !record.head.isDeletion {
                found.append((child, record))
                bytes += record.value.count
            }
            last = key
        }
        return (found, last)
    }
}

extension StoredRecord {
    fileprivate init(key: Key, record: LoadedRecord) {
        self.init(key: key, version: record.version, value: record.value)
    }
}

extension RecordFiles.Contents {
    /// Recovers the existing files. If `tidies`, it also removes obsolete files and unfinished tables.
    fileprivate init(of folder: StoreFolder, problems: ProblemList, tidies: Bool = true) throws {
        let names = try folder.names()
        let files = try names.compactMap(StoredName.init).sorted { $0.last < $1.last }.map { name in
            (name, try StoreFile(path: "\(folder.path)/\(name.text)", isNew: false, problems: problems))
        }
        for (_, file) in files { _ = try FileHeader.isIntact(in: file) }  // before anything is changed
        let merged = files.compactMap { name, _ -> ClosedRange<Int>? in
            if case .table(let numbers) = name { numbers } else { nil }
        }
        for (name, file) in files {
            switch name {
            case _ where name.isOutdated(among: merged): if tidies { file.retire() }
            case .journal: try recent.replay(file)
            case .table(let numbers): tables.insert(try Table(file, numbers: numbers), at: 0)
            }
        }
        for name in names where tidies && name.hasSuffix(RecordFiles.unfinishedEnding) {
            if StoredName(String(name.dropLast(RecordFiles.unfinishedEnding.count))) != nil { folder.remove(name) }
        }
        outdated = recent.bytes - recent.records.values.reduce(0) { $0 + $1.place.count }
        lastWholeMerge = try tables.last?.file.modified()
        // Include damaged files, so that no name is reused.
        let known = names.compactMap { StoredName($0.split(separator: ".").prefix(2).joined(separator: ".")) }
        nextNumber = 1 + (known.map(\.last).max() ?? 0)
    }
}
