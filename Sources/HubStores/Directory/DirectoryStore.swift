// SPDX-License-Identifier: Apache-2.0

public import HubCore
internal import Synchronization

#if canImport(Glibc)
    internal import Glibc
#elseif canImport(Musl)
    internal import Musl
#else
    internal import Darwin
#endif

/// An embedded store in a local directory, which needs no other software.
///
/// ```swift
/// $0.store = .directory("/var/lib/shop")
/// ```
///
/// Once ``write(_:)`` returns, the records survive a crash or power failure. Stored values are not kept in memory. The
/// first call opens the directory, and creates it with owner-only permissions if needed. A directory that vanishes
/// later is not recreated, and writes fail until it is back.
///
/// Within one program, stores with the same path share their records. Another process that opens the directory gets an
/// error with this process's id.
///
/// All functions throw ``DirectoryStoreError``. A failed call leaves existing records intact and can be retried.
public final class DirectoryStore: HubStore {
    private let worker: DirectoryWorker
    let path: String

    /// Creates a store without opening the directory yet.
    ///
    /// - Parameter path: the directory. A relative path is resolved against the current working directory.
    public convenience init(_ path: String) { self.init(path, limits: .init()) }

    package init(_ path: String, limits: RecordFiles.Limits) {
        // The absolute path, without trailing slashes.
        var whole = path
        if !path.hasPrefix("/"), let here = getcwd(nil, 0) {
            whole = "\(String(cString: here))/\(path)"
            free(here)
        }
        while whole.count > 1, whole.hasSuffix("/") { whole.removeLast() }
        self.path = whole
        worker = .of(whole, limits: limits)
    }

    /// Always `false`: each node has its own directory, so nodes query each other.
    public var isShared: Bool { false }

    /// Writes the records, and returns the keys of the stale ones once the others are on the disk.
    public func write(_ records: [StoredRecord]) async throws -> Set<StoredRecord.Key> {
        // A record with `sameCommitRows` becomes an atomic group. The records between such groups are written singly.
        var changes: [RecordFiles.Change] = []
        var rest = records[...]
        while let index = rest.firstIndex(where: { !$0.sameCommitRows.isEmpty }) {
            changes += [RecordFiles.Change(Array(rest[..<index])), RecordFiles.Change(group: rest[index].group)]
            rest = rest[(index + 1)...]
        }
        return try await perform(changes + [RecordFiles.Change(Array(rest))]).reduce(into: []) { $0.formUnion($1) }
    }

    /// Deletes the records, except those that are stored with a higher version.
    public func delete(_ records: [StoredRecord]) async throws -> Bool {
        _ = try await perform([RecordFiles.Change(deleting: records)])
        return true
    }

    private func perform(_ changes: [RecordFiles.Change]) async throws -> [Set<StoredRecord.Key>] {
        if changes.allSatisfy(\.records.isEmpty) { return changes.map { _ in [] } }
        for record in changes.lazy.flatMap(\.records) {
            guard RecordKey(record.key) != nil, record.version.count <= Int(UInt8.max),
                record.value.count <= Int(UInt32.max)
            else {
                throw DirectoryStoreError(
                    path: path, cause: "cannot store a record that exceeds the limits of HubStore")
            }
        }
        return try await worker.write(changes)
    }

    /// Returns the records that exist, omitting missing ones.
    public func read(_ keys: [StoredRecord.Key]) async throws -> [StoredRecord] {
        try await worker.read { try $0.read(keys) }
    }

    /// Lists a page of child records, which skips damaged ones and ends early once its values reach 4 MiB.
    public func children(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord] {
        try await worker.read { try $0.list(.child, of: hub, after: last, limit: limit) }
    }

    /// Lists a page of states, which skips damaged ones and ends early once its values reach 4 MiB.
    public func states(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord] {
        try await worker.read { try $0.list(.state, of: hub, after: last, limit: limit) }
    }

    /// Describes the problems found in the directory so far, such as each damaged file and its new name. The readable
    /// records of a damaged file are kept.
    package func problems() -> [String] { worker.problems.all }

    /// The thread that writes. A task that runs on it must not block it.
    package var writingExecutor: any TaskExecutor { worker.writer }

    /// Blocks the writing thread until `end`, so that more records share its next flush.
    package func pauseWriting(until end: ContinuousClock.Instant) async { await worker.writer.pause(until: end) }
}

extension DirectoryStore: Committing {
    package func commit(_ groups: [[StoredRecord]]) async throws -> [Bool] {
        try await perform(groups.map(RecordFiles.Change.init(group:))).map(\.isEmpty)
    }
}

extension DirectoryStore: ChangeListing {
    package func changes(of hub: HubID, after mark: ChangeLog.Mark?, limit: Int) async throws -> ChangeLog.Page {
        try await worker.read { $0.changeLog.withLock { $0.changes(of: hub, after: mark, limit: limit) } }
    }
}

extension HubStore where Self == DirectoryStore {
    /// A store in a directory of this node.
    public static func directory(_ path: String) -> DirectoryStore { DirectoryStore(path) }
}
