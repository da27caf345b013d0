// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import ProcessHub
import TestPostgres
import TestSupport
import Testing

@Suite("Importing what PostgreSQL exports", .live, .needs(.postgres))
struct PostgresImportTests {
    enum Plan: String, Codable, CaseIterable { case free, team }
    struct Detail: Codable, Equatable { var text = "", size = 0 }

    struct Row: Codable, Equatable {
        var fullName = "", small = Int16.zero, large = Int64.zero, single = Float.zero, double = 0.0
        var money: Decimal = 0, isOn = false, at = Date.distantPast, serial = UUID(), bytes = Data(), plan = Plan.free
        var note: String?, limit: Int32?, detail: Detail?, words: [String?] = [], grid: [[Int]] = []
        var flags: [Bool]?, times: [Date] = [], sums: [Decimal] = [], blobs: [Data] = []
    }

    distributed actor Copy: Entity { var state = Row() }

    private static let table = """
        create table rows (id bigint, full_name text, small smallint, large bigint, single real, double float8,
        money numeric, is_on bool, at timestamptz, serial uuid, bytes bytea, plan text, note text, "limit" int,
        detail jsonb, words text[], grid int[][], flags bool[], times timestamptz[], sums numeric[], blobs bytea[])
        """

    /// Makes the same values for the same seed (SplitMix64).
    private struct Dice: RandomNumberGenerator {
        var seed: UInt64

        mutating func next() -> UInt64 {
            seed &+= 0x9E37_79B9_7F4A_7C15
            let first = (seed ^ (seed >> 30)) &* 0xBF58_476D_1CE4_E5B9
            let second = (first ^ (first >> 27)) &* 0x94D0_49BB_1331_11EB
            return second ^ (second >> 31)
        }

        mutating func pick<Value>(_ values: [Value]) -> Value { values[Int(next() % UInt64(values.count))] }
        mutating func maybe<Value>(_ make: (inout Dice) -> Value) -> Value? { next() % 3 == 0 ? nil : make(&self) }
        mutating func list<Value>(_ make: (inout Dice) -> Value) -> [Value] {
            (0..<next() % 4).map { _ in make(&self) }
        }
        mutating func integer<Value: FixedWidthInteger>() -> Value {
            Value(truncatingIfNeeded: next()) >> (next() % 16)
        }
        mutating func bytes() -> Data { Data(list { $0.integer() as UInt8 }) }
        mutating func decimal() -> Decimal { Decimal(integer() as Int64) / pick([1, 1_000, 1_000_000_000_000]) }
        /// From 1843, when zones had offsets with seconds, to 2097.
        mutating func date() -> Date {
            Date(timeIntervalSince1970: Double(next() % 512_000_000_000) / 64 - 4_000_000_000)
        }

        mutating func text() -> String {
            let pieces = ["a", " ", ",", ";", "\t", "\n", "\r\n", "\"", "'", "\\", "{", "}", "NULL", "1.250", "é", "😀"]
            return list { $0.pick(pieces) }.joined()
        }

        mutating func row() -> Row {
            var row = Row(fullName: text(), small: integer(), large: integer())
            row.single = pick([Float(bitPattern: UInt32(next() % 0x7F80_0000)), Float(integer() as Int32), -.infinity])
            row.double = pick([
                -Double(bitPattern: next() % (0x7FF << 52)), Double(integer() as Int64), 1.125, .infinity,
            ])
            (row.money, row.isOn, row.at, row.bytes) = (decimal(), pick([true, false]), date(), bytes())
            row.serial = withUnsafeBytes(of: (next(), next())) { UUID(uuid: $0.loadUnaligned(as: uuid_t.self)) }
            (row.plan, row.note, row.limit) = (pick(Plan.allCases), maybe { $0.text() }, maybe { $0.integer() })
            row.detail = maybe { Detail(text: $0.text(), size: $0.integer()) }
            row.words = list { $0.maybe { $0.text() } }
            row.grid = list { [Int($0.integer() as Int32), Int($0.integer() as Int32)] }
            row.flags = maybe { $0.list { $0.pick([true, false]) } }
            (row.times, row.sums, row.blobs) = (list { $0.date() }, list { $0.decimal() }, list { $0.bytes() })
            return row
        }
    }

    /// The values as SQL, in forms other than those that the import reads.
    private static func values(of row: Row) -> [String] {
        func bytes(_ data: Data) -> String { "decode('\(data.base64EncodedString())', 'base64')" }
        func text(_ text: String?) -> String { text.map { "convert_from(\(bytes(Data($0.utf8))), 'UTF8')" } ?? "null" }
        func time(_ date: Date) -> String { "to_timestamp(\(date.timeIntervalSince1970))" }
        func array(_ values: [String]?, _ type: String) -> String {
            values.map { "array[\($0.joined(separator: ","))]::\(type)[]" } ?? "null"
        }
        return [
            text(row.fullName), "\(row.small)", "\(row.large)", "'\(row.single)'", "'\(row.double)'", "\(row.money)",
            "\(row.isOn)", time(row.at), "'\(row.serial)'", bytes(row.bytes), "'\(row.plan)'", text(row.note),
            row.limit.map { "\($0)" } ?? "null",
            row.detail.map { "jsonb_build_object('text', \(text($0.text)), 'size', \($0.size))" } ?? "null",
            array(row.words.map(text), "text"), array(row.grid.map { "\($0)" }, "int"),
            array(row.flags?.map { "\($0)" }, "bool"), array(row.times.map(time), "timestamptz"),
            array(row.sums.map { "\($0)" }, "numeric"), array(row.blobs.map(bytes), "bytea"),
        ]
    }

    @Test("random rows of every type arrive as they were, through \\copy and through row_to_json", .needs(.fullRun))
    func roundTrip() async throws {
        var dice = Dice(seed: 1)
        let rows = (0..<200).map { _ in dice.row() }
        let server = try await PostgresServer()
        defer { server.end() }
        try await server.execute("create database source encoding 'UTF8' template template0")
        try await server.execute("alter database source set timezone = 'America/St_Johns'")
        try await server.execute(Self.table, in: "source")
        for start in stride(from: 0, to: rows.count, by: 50) {
            let tuples = (start..<start + 50).map { "(\($0),\(Self.values(of: rows[$0]).joined(separator: ",")))" }
            try await server.execute("insert into rows values \(tuples.joined(separator: ","))", in: "source")
        }
        let exports = [
            "\\copy rows to stdout csv header", "\\copy rows to stdout (format csv, header, force_quote *)",
            "select row_to_json(rows) from rows", "select json_agg(rows) from rows",
        ]
        for export in exports {
            let text = try await server.execute(export, in: "source")
            try await withTestCluster(nodes: 1, store: .shared) {
                $0.processes = [Copy.self]
            } body: { cluster throws in
                var options = ImportOptions(keyColumn: "id")
                options.null = ""
                try await cluster.hub.importText(text, as: Copy.self, options)
                let found = try await cluster.hub.query(Copy.self).limit(rows.count).states().items
                #expect(found.count == rows.count, "\(export)")
                for item in found { #expect(item.state == Int(item.key).map { rows[$0] }, "\(export)") }
            }
        }
    }
}
