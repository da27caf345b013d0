// SPDX-License-Identifier: Apache-2.0

import HubCore
import HubStores
internal import TestSupport
internal import Testing

@Suite("Damaged files of a store")
struct DamageTests {
    private let folder = TestFolder()
    private let journal = "0000000001.journal"
    private let table = "0000000001-0000000002.table"

    /// In batches of two.
    private let records = (0..<16).map { number in
        StoredRecord(
            key: .init(hub: "h", part: .child, child: ChildID("child-\(number + 10)")), version: [UInt8(number)],
            value: [UInt8](repeating: UInt8(number), count: 30 + number * 3))
    }

    /// The one file that they are in, and how long it was after each batch.
    private func written(merged: Bool) throws -> (bytes: [UInt8], ends: [Int]) {
        let files = try RecordFiles(path: folder.path)
        var ends: [Int] = []
        for place in stride(from: 0, to: records.count, by: 2) {
            _ = try files.write([Array(records[place..<(place + 2)])])
            ends.append(try folder.bytes(of: journal).count)
        }
        if merged { try files.merge() }
        return (try folder.bytes(of: merged ? table : journal), ends)
    }

    /// What is read from a directory with this one file.
    private func open(_ name: String, _ bytes: [UInt8]) throws -> (
        files: RecordFiles, found: [StoredRecord], told: [String]
    ) {
        try folder.hold(only: name, bytes)
        let problems = ProblemList()
        let files = try RecordFiles(path: folder.path, problems: problems)
        let found = try files.read(records.map(\.key))
        #expect(try files.list(.child, of: "h", after: nil, limit: 100) == found)
        return (files, found, problems.all)
    }

    @Test("an unfinished table is deleted, and files of other programs are kept", arguments: [true, false])
    func leftovers(isOurs: Bool) throws {
        let name = (isOurs ? table : "settings") + ".new"
        _ = try open(name, [1, 2, 3])
        #expect(folder.names.contains(name) == !isOurs)
    }

    @Test("a journal truncated at any point keeps its earlier records and is reported")
    func cutJournal() throws {
        let (bytes, ends) = try written(merged: false)
        for count in stride(from: 0, through: bytes.count, by: Thorough.extent(1, otherwise: 23)) {
            let (files, found, told) = try open(journal, Array(bytes[..<count]))
            let whole = ends.count { $0 <= count } * 2
            #expect(found.starts(with: records[..<whole]) && found.count <= whole + 1)
            #expect(!files.isMergeDue)
            // Records end at multiples of 8: a cut between two of them leaves no trace.
            if count % 8 != 0 { #expect(told.count == 1 && told[0].contains("\(journal) is truncated")) }
            if ends.contains(count) { #expect(told.isEmpty) }
        }
    }

    @Test("a table truncated at any point keeps its earlier records and is set aside")
    func cutTable() throws {
        let (bytes, _) = try written(merged: true)
        for count in stride(from: 0, to: bytes.count, by: Thorough.extent(1, otherwise: 53)) {
            let (files, found, told) = try open(table, Array(bytes[..<count]))
            #expect(found == Array(records[..<found.count]))
            #expect(found.count >= count * 16 / bytes.count - 2)
            #expect(told.count == 1 && told[0].contains(table))
            if count % 5 == 0 { try expectRepair(of: files, table, found) }
        }
    }

    @Test("a corrupted byte loses only the record that contains it", arguments: [false, true])
    func changedByte(merged: Bool) throws {
        let (bytes, ends) = try written(merged: merged)
        let name = merged ? table : journal
        for place in stride(from: 0, to: bytes.count, by: Thorough.extent(1, otherwise: 37)) {
            var changed = bytes
            changed[place] ^= 1 << UInt8(place % 8)
            let (files, found, told) = try open(name, changed)
            #expect(found.count >= records.count - 1)
            #expect(found == records.filter(found.contains))
            // Nobody can tell the end of a journal from what a crash leaves.
            if found.count < records.count, merged || place < ends[ends.count - 2] {
                #expect(told.count == 1 && told[0].contains(name))
                if place % 5 == 0 { try expectRepair(of: files, name, found) }
            }
        }
    }

    /// What could be read is in a new file, and the damaged one has another name.
    private func expectRepair(of files: RecordFiles, _ name: String, _ found: [StoredRecord]) throws {
        #expect(files.isMergeDue)
        try files.merge()
        #expect(!files.isMergeDue)
        #expect(try files.read(records.map(\.key)) == found)
        #expect(folder.names.count == 2 && folder.names.contains("\(name).damaged"))
    }
}
