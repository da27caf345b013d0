// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubAdmin
import ProcessHub
import TestSupport
import Testing

@Suite("Dates and imports through phub", .live)
struct StrictDateTests {
    distributed actor Visit: Entity {
        struct State: Codable { var at = Date(timeIntervalSince1970: 0), fee = 0.0 }
        static var fields: [Field<State>] { [Field("at", \.at)] }
        static var history: Duration? { .seconds(3_600) }
        var state = State()
    }

    @Test(
        "only a whole text that is a real date is one",
        arguments: [
            "2026-02-30T09:30:00Z", "2100-02-29T09:30:00Z", "2026-13-01T09:30:00Z", "2026-00-01T09:30:00Z",
            "2026-03-04T25:61:00Z", "2026-03-04T09:30:60Z", "2026-03-04T09:30:00Z or so", "2026-03-04T09:30:00+25:00",
            "2026-03-04T09:30:00+01:60", "2026-03-04T09:30:00+013", "2026-03-04T09:30:00.Z", "26-03-04T09:30:00Z",
            "2026-03-04T09:30:00", "2026-03-04T09:30:00 01:00", "２０２６-03-04T09:30:00Z", "",
        ])
    func refused(text: String) { #expect(ShownTime.date(text) == nil) }

    @Test("every day that Foundation prints is read back")
    func days() throws {
        for day in stride(from: -800_000.0, to: 800_000, by: 97) {
            let date = Date(timeIntervalSince1970: day * 86_400 + 3_723)
            #expect(try DateText.date(date.formatted(.iso8601)) == date)
        }
        #expect(try DateText.date("0001-12-31 23:00:00-01 BC") == .distantPast)
    }

    @Test("an edit, a condition and a time in the history refuse a day that does not exist", .needs(.fullRun))
    func commands() async throws {
        try await AdminCluster.run(["a"]) {
            $0.processes.append(Visit.self)
            $0.store = MemoryStore()
        } _: { cluster in
            let file = cluster.directory.path + "/visits.csv"
            try "id;at;fee\n1;2026-03-02 10:30:00+01;1.250\n".write(toFile: file, atomically: true, encoding: .utf8)
            #expect(try await cluster.phub("import", "Visit", file, "--key", "id").output.contains("--decimal-mark"))
            #expect(try await cluster.phub("import", "Visit", file, "--key", "id", "--decimal-mark", ",").status == 0)
            let found = try await cluster.phub("export", "Visit", "at=2026-03-02T09:30:00Z").output
            #expect(found.contains(#""fee":1250"#))

            let day = "2026-02-30T09:30:00Z"
            #expect(try await cluster.phub("find", "Visit", "at=\(day)").output.contains("needs a value"))
            #expect(
                try await cluster.phub("edit", "Visit:1", "--set", "at=\(day)", "-y").output.contains("no such day"))
            #expect(try await cluster.phub("edit", "Visit:1", "--as-of", day, "-y").output.contains("is no time"))
        }
    }

    @Test("a node of 1.5 finds no rows in a new batch, and a batch of 1.5 still has its rows")
    func versions() throws {
        let rows = #"[{"line":1,"cells":["{}"]}]"#
        let old = try JSONDecoder().decode(ImportBatch.self, from: Data(#"{"rows":\#(rows)}"#.utf8))
        let new = try JSONDecoder().decode(ImportBatch.self, from: Data(#"{"rows":[],"exactRows":\#(rows)}"#.utf8))
        #expect(old.rows.count == 1 && old.rows == new.rows)
        #expect(String(decoding: try JSONEncoder().encode(new), as: UTF8.self).contains(#""rows":[]"#))
    }

    @Test("an import ends with an error if the node runs a release before 2.0")
    func earlierNode() async throws {
        let answer = try JSONDecoder().decode(
            ImportAnswer.self, from: Data(#"{"created":0,"faults":[],"isExact":true}"#.utf8))
        let error = await #expect(throws: HubError.self) {
            try await Bulk.importFile("/dev/null", ImportOptions(), isDryRun: false, progress: { _ in }) { _ in answer }
        }
        #expect(error?.code == .unknownMethod)
    }

    @Test("empty cells beyond the header take no memory")
    func commas() throws {
        var reader = RowReader(longestRow: 1 << 20)
        var rows: [RowReader.Row] = []
        let commas = String(repeating: ",", count: 50_000)
        try reader.read(Array("key,fee\(commas)\n1,2\(commas)\n".utf8), into: &rows)
        #expect(reader.header?.cells == ["key", "fee"] && rows.map(\.cells) == [["1", "2"]])
    }
}
