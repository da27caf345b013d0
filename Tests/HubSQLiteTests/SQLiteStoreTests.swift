// SPDX-License-Identifier: Apache-2.0

#if SQLite
    import Foundation
    import GRDB
    import HubCore
    import HubSQLite
    import HubStores
    import Testing

    @Suite("SQLiteStore")
    struct SQLiteStoreTests {
        @Test("tombstones are deleted after 31 days, also those of an earlier release")
        func tombstones() async throws {
            func record(_ child: ChildID, _ value: [UInt8] = []) -> StoredRecord {
                StoredRecord(key: .init(hub: "h", part: .child, child: child), version: [1], value: value)
            }
            let database = try DatabaseQueue()
            _ = try await SQLiteStore(database).write([record("earlier")])
            try await database.write { try $0.execute(sql: "drop table hub_removals") }
            let store = try SQLiteStore(database)
            _ = try await store.write([record("old"), record("back"), record("back", [1])])
            try await database.write { try $0.execute(sql: "update hub_removals set day = day - 32") }
            _ = try await store.write([record("x"), record("y")])
            #expect(try await store.children(of: "h", after: nil, limit: 9).map(\.key.child) == ["back", "x", "y"])
        }

        @Test("only their owner can read the files, also those of an earlier release", arguments: [nil, 0o644, 0o640])
        func modes(before: Int?) throws {
            let path = FileManager.default.temporaryDirectory.appending(path: "\(UUID().uuidString).sqlite").path
            let files = [path, path + "-wal", path + "-shm"]
            defer { for file in files { try? FileManager.default.removeItem(atPath: file) } }
            if let before {
                _ = FileManager.default.createFile(atPath: path, contents: nil, attributes: [.posixPermissions: before])
            }
            let modes = try withExtendedLifetime(SQLiteStore(path)) {
                try files.map { try FileManager.default.attributesOfItem(atPath: $0)[.posixPermissions] as? Int }
            }
            #expect(Set(modes) == [before == 0o640 ? 0o640 : 0o600])
        }

        @Test("the store satisfies the store contract and keeps its records when reopened")
        func rules() async throws {
            let path = FileManager.default.temporaryDirectory.appending(path: "\(UUID().uuidString).sqlite").path
            defer { for ending in ["", "-wal", "-shm"] { try? FileManager.default.removeItem(atPath: path + ending) } }
            try await SQLiteStore(path).check(largestValueBytes: 3 << 20)
            let record = StoredRecord(
                key: .init(hub: "h", part: .child, child: "c"), version: [1], value: Array("kept".utf8))
            _ = try await SQLiteStore(path).write([record])
            #expect(try await SQLiteStore(path).children(of: "h", after: nil, limit: 9) == [record])
        }
    }
#else
    import TestSupport
    import Testing

    /// Stands for the tests that are not compiled, so that they are reported as skipped.
    @Test("all tests of the SQLite store", .needs(.sqliteTrait))
    func sqlite() {}
#endif
