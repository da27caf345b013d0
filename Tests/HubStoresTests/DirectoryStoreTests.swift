// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubCore
import HubStores
internal import Testing

@Suite("DirectoryStore")
struct DirectoryStoreTests {
    private let folder = TestFolder()

    private func record(_ child: ChildID, _ version: UInt8 = 1) -> StoredRecord {
        StoredRecord(key: .init(hub: "h", part: .child, child: child), version: [version], value: [version])
    }

    private func move(_ path: String, to other: String) throws {
        try FileManager.default.moveItem(atPath: path, toPath: other)
    }

    @Test("stores with the same path share their records, which survive reopening")
    func samePath() async throws {
        var stores: [any HubStore] = [DirectoryStore(folder.path), .directory("\(folder.path)/")]
        _ = try await stores[0].write([record("a")])
        #expect(try await stores[1].read([record("a").key]) == [record("a")])
        #expect(stores.allSatisfy { !$0.isShared })
        stores = []
        #expect(try await DirectoryStore(folder.path).read([record("a").key]) == [record("a")])
    }

    @Test("created files and parent directories are accessible only to their owner")
    func permissions() async throws {
        let store = DirectoryStore("\(folder.path)/in/side")
        _ = try await store.write([record("a")])
        let names = ["", "/in", "/in/side", "/in/side/lock", "/in/side/0000000001.journal"]
        let modes = try names.map { name in
            try FileManager.default.attributesOfItem(atPath: folder.path + name)[.posixPermissions] as? Int
        }
        #expect(modes == [0o700, 0o700, 0o700, 0o600, 0o600])
    }

    @Test("concurrent calls are all answered, each with its own refused records")
    func manyCalls() async throws {
        let store = DirectoryStore(folder.path)
        _ = try await store.write([record("late", 9)])
        let refused = try await withThrowingTaskGroup(of: Int.self) { group in
            for number in 0..<200 {
                group.addTask {
                    let own = record("c-\(number)")
                    let refused = try await store.write(number % 10 == 0 ? [own, record("late")] : [own])
                    #expect(try await store.read([own.key]) == [own])
                    return refused.count
                }
            }
            return try await group.reduce(0, +)
        }
        #expect(refused == 20)
        #expect(try await store.children(of: "h", after: nil, limit: 1_000).count == 201)
    }

    @Test("a missing directory is named in the error, and the store recovers when it returns")
    func vanished() async throws {
        let store = DirectoryStore(folder.path)
        _ = try await store.write([record("a")])
        try move(folder.path, to: "\(folder.path)-moved")
        for _ in 0..<2 {
            let fault = await #expect(throws: DirectoryStoreError.self) { try await store.write([record("b")]) }
            #expect(fault?.path == folder.path && fault?.systemCode == ENOENT)
        }
        #expect(!FileManager.default.fileExists(atPath: folder.path))
        try move("\(folder.path)-moved", to: folder.path)
        _ = try await store.write([record("b")])
        #expect(try await store.children(of: "h", after: nil, limit: 9) == [record("a"), record("b")])
    }

    @Test("a path where no directory can be created is named in the error until it is fixed")
    func noDirectory() async throws {
        try folder.hold(only: "file", [1])
        let store = DirectoryStore("\(folder.path)/file/store")
        for _ in 0..<2 {
            let fault = await #expect(throws: DirectoryStoreError.self) { try await store.read([record("a").key]) }
            #expect(fault?.systemCode == ENOTDIR && fault?.path.hasPrefix(folder.path) == true)
        }
        try move("\(folder.path)/file", to: "\(folder.path)/other")
        #expect(try await store.write([record("a")]).isEmpty)
    }

    @Test("a record that no file has room for is refused before any other is touched")
    func tooLong() async throws {
        let store = DirectoryStore(folder.path)
        let long = record(ChildID(String(repeating: "x", count: 256)))
        await #expect(throws: DirectoryStoreError.self) { try await store.write([record("a"), long]) }
        #expect(try await store.read([record("a").key, long.key]).isEmpty)
    }

    @Test("a damaged file is reported and set aside, and its readable records are kept", .timeLimit(.minutes(1)))
    func damage() async throws {
        let journal = "0000000001.journal"
        let first = DirectoryStore(folder.path)
        for child in ["a", "b", "c"] as [ChildID] { _ = try await first.write([record(child)]) }
        var bytes = try folder.bytes(of: journal)
        bytes[70] ^= 1  // in the first record
        let other = TestFolder()
        try other.hold(only: journal, bytes)
        let store = DirectoryStore(other.path)
        for _ in 0..<2 {
            #expect(try await store.children(of: "h", after: nil, limit: 9) == [record("b"), record("c")])
            #expect(store.problems().count == 1 && store.problems()[0].contains(journal))
            while !other.names.contains("\(journal).damaged") { try await Task.sleep(for: .milliseconds(5)) }
        }
    }
}
