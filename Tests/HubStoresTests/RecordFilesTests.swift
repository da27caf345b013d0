// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubCore
import HubStores
internal import TestSupport
internal import Testing

@Suite("RecordFiles")
struct RecordFilesTests {
    @Test(
        "reads match a dictionary after any writes, merges and reopening",
        arguments: 0..<Thorough.extent(500, otherwise: 3) as Range<UInt64>)
    func likeADictionary(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        let folder = TestFolder()
        var files: RecordFiles? = try open(folder)
        var model: [StoredRecord.Key: StoredRecord] = [:]
        for _ in 0..<60 {
            let batch = (0..<Int.random(in: 1...9, using: &generator)).map { _ in record(using: &generator) }
            var expected: Set<StoredRecord.Key> = []
            for record in batch {
                if let old = model[record.key], record.version.lexicographicallyPrecedes(old.version) {
                    expected.insert(record.key)
                } else {
                    model[record.key] = record
                }
            }
            #expect(try files?.write([batch]) == [expected])
            switch Int.random(in: 0..<10, using: &generator) {
            case 0:
                files = nil
                files = try open(folder)
            case 1...4: if files?.isMergeDue == true { try files?.merge() }
            default: break
            }
            let keys = (0..<5).map { _ in record(using: &generator).key }
            #expect(try files?.read(keys) == keys.compactMap { model[$0] })
        }
        let open = try #require(files)
        for hub in Self.hubs {
            let all = model.values.filter { $0.key.hub == hub && $0.key.part == .child }
            #expect(try children(of: hub, in: open) == all.sorted { $0.key.child < $1.key.child })
        }
        #expect(folder.names.count < 10)
    }

    @Test("the zeros ahead of a busy journal are no damage")
    func zeros() throws {
        let (folder, problems) = (TestFolder(), ProblemList())
        let records = (0..<120).map {
            StoredRecord(key: .init(hub: "a", part: .child, child: ChildID("\($0)")), version: [1], value: [7])
        }
        do {
            let files = try RecordFiles(path: folder.path)
            for record in records { _ = try files.write([[record]]) }
        }
        let sizes = try folder.names.map { try Data(contentsOf: URL(filePath: "\(folder.path)/\($0)")).count }
        #expect(sizes.reduce(0, +) > 20_000)
        #expect(try RecordFiles(path: folder.path, problems: problems).read(records.map(\.key)) == records)
        #expect(problems.all.isEmpty)
    }

    private static let hubs: [HubID] = ["a", "b", "ab"]

    private func open(_ folder: TestFolder) throws -> RecordFiles {
        var limits = RecordFiles.Limits()
        (limits.journalBytes, limits.records, limits.journals) = (6_000, 30, 3)
        return try RecordFiles(path: folder.path, limits: limits)
    }

    private func record(using generator: inout SeededGenerator) -> StoredRecord {
        let child = ChildID("child-\(Int.random(in: 0..<40, using: &generator))")
        let hub = Self.hubs[Int.random(in: 0..<3, using: &generator)]
        // Some larger than a block of a table.
        let bytes = Int.random(in: 0..<20, using: &generator) == 0 ? 20_000 : Int.random(in: 0..<200, using: &generator)
        return StoredRecord(
            key: .init(hub: hub, part: Bool.random(using: &generator) ? .child : .state, child: child),
            version: (0..<Int.random(in: 0...3, using: &generator)).map { _ in .random(in: 0...3, using: &generator) },
            value: [UInt8](repeating: .random(in: 0...255, using: &generator), count: bytes))
    }

    private func children(of hub: HubID, in files: RecordFiles) throws -> [StoredRecord] {
        var all: [StoredRecord] = []
        while true {
            let page = try files.list(.child, of: hub, after: all.last?.key.child, limit: 7)
            if page.isEmpty { return all }
            all += page
        }
    }

    @Test("the files follow the live records, when these are replaced, deleted or long removed")
    func outdated() throws {
        let folder = TestFolder()
        var limits = RecordFiles.Limits()
        limits.outdatedBytes = 20_000
        var files: RecordFiles? = try RecordFiles(path: folder.path, limits: limits)
        func records(_ count: Int, bytes: Int) -> [StoredRecord] {
            (0..<count).map {
                StoredRecord(
                    key: .init(hub: "h", part: .child, child: "\($0)"), version: [1],
                    value: Array(repeating: 1, count: bytes))
            }
        }
        func bytes(after change: RecordFiles.Change) throws -> Int {
            _ = try files?.perform([change])
            if files?.isMergeDue == true { try files?.merge() }
            #expect(files?.isMergeDue == false)
            return try folder.names.reduce(0) { try $0 + folder.bytes(of: $1).count }
        }
        for _ in 0..<8 { #expect(try bytes(after: .init(records(1, bytes: 10_000))) < 31_000) }
        #expect(try bytes(after: .init(records(100, bytes: 500))) > 50_000)
        try files?.merge()
        #expect(try bytes(after: .init(deleting: records(1, bytes: 0))) > 50_000)
        try files?.merge()
        #expect(try files?.list(.child, of: "h", after: nil, limit: 1).map(\.key.child) == ["1"])
        #expect(try bytes(after: .init(deleting: records(100, bytes: 0))) < 100)
        #expect(try bytes(after: .init(records(100, bytes: 0))) > 4_000)
        files = nil
        files = try RecordFiles(path: folder.path) { UInt32(Date.now.timeIntervalSince1970) + 31 * 86_400 }
        #expect(try bytes(after: .init([])) < 100)
    }

    @Test("a tombstone is dropped after 30 days, with the older records that it hid")
    func oldEmptyRecords() throws {
        let folder = TestFolder()
        let key = StoredRecord.Key(hub: "h", part: .state, child: "c")
        let day: UInt32 = 86_400
        var files: RecordFiles? = try RecordFiles(path: folder.path) { 100 * day }
        _ = try files?.write([[StoredRecord(key: key, version: [1], value: [1])]])
        try files?.merge()
        _ = try files?.write([[StoredRecord(key: key, version: [2], value: [])]])
        for (days, isThere) in [(129, true), (131, false)] as [(UInt32, Bool)] {
            files = nil
            files = try RecordFiles(path: folder.path) { days * day }
            let other = StoredRecord.Key(hub: "h", part: .state, child: ChildID("\(days)"))
            _ = try files?.write([[StoredRecord(key: other, version: [], value: Array(repeating: 1, count: 1_000))]])
            try files?.merge()
            #expect(try files?.read([key]).isEmpty == !isThere)
        }
    }

    @Test(
        "files of a later version are refused, and nothing is changed", arguments: ["1.journal", "1-0000000003.table"])
    func laterVersion(name: String) throws {
        let folder = TestFolder()
        var header = Array("hubstore".utf8) + [2, 0, 0, 0, 0, 0, 0, 0]
        withUnsafeBytes(of: XXHash64.hash(header).littleEndian) { header += $0 }
        let name = "000000000\(name)"
        try folder.hold(only: name, header + [1, 2, 3])
        try Data([1]).write(to: URL(filePath: "\(folder.path)/0000000004.journal.new"))
        let fault = #expect(throws: DirectoryStoreError.self) { try RecordFiles(path: folder.path) }
        #expect(fault?.path.hasSuffix(name) == true && fault?.cause.contains("later version") == true)
        #expect(folder.names == [name, "0000000004.journal.new"].sorted())
        #expect(try folder.bytes(of: name) == header + [1, 2, 3])
    }

    /// In the folder `Format1`: a table of the first hundred records, and a journal with the others. It stays, and
    /// every later version reads it.
    private let firstFormat = (0..<120).map { number in
        StoredRecord(
            key: .init(hub: "shop", part: number < 50 ? .child : .state, child: ChildID("cart-\(number)")),
            version: [1, UInt8(number)], value: Array("state \(number)".utf8))
    }

    @Test("files written in format version 1 can be read")
    func firstVersion() throws {
        let folder = TestFolder()
        try FileManager.default.copyItem(at: Self.firstFolder, to: URL(filePath: folder.path))
        let problems = ProblemList()
        let files = try RecordFiles(path: folder.path, problems: problems)
        #expect(try files.read(firstFormat.map(\.key)) == firstFormat)
        #expect(try files.list(.child, of: "shop", after: nil, limit: 1_000).count == 50)
        #expect(problems.all.isEmpty)
    }

    private static let firstFolder = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Format1")

    @Test("written files match format version 1 byte for byte")
    func newestVersion() throws {
        let folder = TestFolder()
        let files = try RecordFiles(path: folder.path) { 1_800_000_000 }
        _ = try files.write([Array(firstFormat[..<100])])
        try files.merge()
        _ = try files.write([Array(firstFormat[100...])])
        #expect(folder.names == ["0000000001-0000000002.table", "0000000003.journal"])
        for name in folder.names {
            let expected = try Data(contentsOf: Self.firstFolder.appending(path: name))
            #expect(try folder.bytes(of: name) == [UInt8](expected))
        }
    }
}

extension RecordFiles {
    /// Writes several requests with one flush.
    ///
    /// - Returns: the rejected keys of each request.
    func write(_ requests: [[StoredRecord]]) throws -> [Set<StoredRecord.Key>] {
        try perform(requests.map { Change($0) })
    }
}
