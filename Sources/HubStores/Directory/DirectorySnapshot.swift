// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// A read-only view of a `DirectoryStore` as it was when opened. The node that owns the directory may keep running,
/// because an open file stays readable after it is deleted.
private final class DirectorySnapshot: HubStore {
    private let files: RecordFiles
    private let threads: FileThreads

    /// How often opening is tried. A merge may delete a file between the listing and its opening.
    private static let attempts = 5

    init(_ path: String) async throws {
        let threads = FileThreads("store-reader")
        do {
            files = try await threads.perform {
                for _ in 1..<Self.attempts { if let files = try? RecordFiles(reading: path) { return files } }
                return try RecordFiles(reading: path)
            }
        } catch {
            threads.end()
            throw error
        }
        self.threads = threads
    }

    deinit { threads.end() }

    var isShared: Bool { false }

    func write(_ records: [StoredRecord]) throws -> Set<StoredRecord.Key> {
        throw DirectoryStoreError(path: files.folder.path, cause: "is open only for reading")
    }

    func delete(_ records: [StoredRecord]) -> Bool { false }

    func read(_ keys: [StoredRecord.Key]) async throws -> [StoredRecord] {
        try await threads.perform { try self.files.read(keys) }
    }

    func children(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord] {
        try await threads.perform { try self.files.list(.child, of: hub, after: last, limit: limit) }
    }

    func states(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord] {
        try await threads.perform { try self.files.list(.state, of: hub, after: last, limit: limit) }
    }
}

extension DirectoryStore: ReadOnlyOpening {
    package func forReadingOnly() async throws -> any HubStore { try await DirectorySnapshot(path) }
}
