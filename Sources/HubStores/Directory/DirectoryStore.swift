// SPDX-License-Identifier: Apache-2.0

public import HubCore

#if canImport(Glibc)
    internal import Glibc
#elseif canImport(Musl)
    internal import Musl
#else
    internal import Darwin
#endif

/// A store in a directory of this node: nothing to install, nothing beside it.
///
/// ```swift
/// $0.store = .directory("/var/lib/shop")
/// ```
///
/// What ``write(_:)`` returned for outlives the process and a power cut. Memory holds what is being written, not what
/// is kept. The directory is opened by the first call. If it is missing it is made, for this user alone; one that
/// vanishes later is not, and writes fail until it is back.
///
/// Stores with the same path in one program are one. Another process that opens the directory meanwhile gets an error
/// that names this one.
///
/// All functions throw ``DirectoryStoreError``. None that failed has harmed what was there, and the next one tries
/// again.
public final class DirectoryStore: HubStore {
    private let worker: DirectoryWorker
    private let path: String

    /// - Parameter path: a relative one begins in the directory where the program is now.
    public convenience init(_ path: String) { self.init(path, limits: .init()) }

    package init(_ path: String, limits: RecordFiles.Limits) {
        var whole = path
        if !path.hasPrefix("/"), let here = getcwd(nil, 0) {
            whole = "\(String(cString: here))/\(path)"
            free(here)
        }
        while whole.count > 1, whole.hasSuffix("/") { whole.removeLast() }
        self.path = whole
        worker = .of(whole, limits: limits)
    }

    public var isShared: Bool { false }

    public func write(_ records: [StoredRecord]) async throws -> Set<StoredRecord.Key> {
        if records.isEmpty { return [] }
        for record in records {
            guard RecordKey(record.key) != nil, record.version.count <= Int(UInt8.max),
                record.value.count <= Int(UInt32.max)
            else {
                throw DirectoryStoreError(
                    path: path, cause: "has no room for a record that breaks the limits of HubStore")
            }
        }
        return try await worker.write(records)
    }

    public func read(_ keys: [StoredRecord.Key]) async throws -> [StoredRecord] {
        try await worker.read { try $0.read(keys) }
    }

    public func children(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord] {
        try await worker.read { try $0.list(.child, of: hub, after: last, limit: limit) }
    }

    public func states(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord] {
        try await worker.read { try $0.list(.state, of: hub, after: last, limit: limit) }
    }

    /// What was wrong in the directory since the program began, in words: each damaged file, and the name under which
    /// it was set aside. What could be read in it is kept.
    public func problems() -> [String] { worker.problems.all }
}

extension HubStore where Self == DirectoryStore {
    /// A store in a directory of this node.
    public static func directory(_ path: String) -> DirectoryStore { DirectoryStore(path) }
}
