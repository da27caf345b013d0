// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import ProcessHub
import TestSupport
import Testing

extension Hub {
    /// Imports a text as a file.
    @discardableResult
    func importText<E: Entity>(_ text: String, as type: E.Type, _ options: ImportOptions = .init()) async throws -> Int
    {
        try await importBytes(Data(text.utf8), as: type, options)
    }

    func importBytes<E: Entity>(_ bytes: Data, as type: E.Type, _ options: ImportOptions = .init()) async throws -> Int
    {
        let file = FileManager.default.temporaryDirectory.appending(path: "import-\(UUID())")
        try bytes.write(to: file)
        defer { try? FileManager.default.removeItem(at: file) }
        return try await importEntities(type, from: file.path, options: options).created
    }
}

@Suite("An import is exact, or refused", .live)
struct ExactImportTests {
    enum Plan: String, Codable { case free, team }
    struct Place: Codable, Equatable { var rent: Decimal = 0 }

    /// Takes a number and a text, and must get the one that was written.
    enum Label: Codable, Equatable {
        case number(Int), text(String)

        init(from decoder: any Decoder) throws {
            do { self = .number(try Int(from: decoder)) } catch DecodingError.typeMismatch {
                self = .text(try String(from: decoder))
            }
        }

        func encode(to encoder: any Encoder) throws {
            switch self {
            case .number(let number): try number.encode(to: encoder)
            case .text(let text): try text.encode(to: encoder)
            }
        }
    }

    struct Row: Codable, Equatable {
        var name = "", count = 0, score = 0.0, sum: Decimal = 0, isOn = false, plan = Plan.free, state = ""
        var at = Date(timeIntervalSince1970: 0), tags: [String] = [], labels: [Label] = [], bytes = Data()
        var note: String?, limit: Int?, place: Place?
    }

    distributed actor Sheet: Entity {
        var state = Row()
    }

    private func run(_ body: (Hub) async throws -> Void) async throws {
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = [Sheet.self]
        } body: { cluster throws in
            try await body(cluster.hub)
        }
    }

    private func expect(_ files: [(String, Row)], _ options: ImportOptions = .init()) async throws {
        try await run { hub throws in
            for (text, row) in files {
                let shown = Comment(rawValue: String(text.prefix(200)))
                await #expect(throws: Never.self, shown) { try await hub.importText(text, as: Sheet.self, options) }
                let found = try await hub.query(Sheet.self).states().items
                #expect(found.map(\.key) == ["1"] && found.first?.state == row, "\(shown): \(found)")
                try await hub.query(Sheet.self).eraseAll(wholeKind: true)
            }
        }
    }

    @Test("a value that has one meaning is read", .needs(.fullRun))
    func values() async throws {
        let at = Date(timeIntervalSince1970: 1_772_616_600)
        let tenth = Decimal(199) / 10
        try await expect([
            ("key,score,sum,count\n1,.5,+19.90,−7", Row(count: -7, score: 0.5, sum: tenth)),
            ("key,score,count\n1,1.250,12.0", Row(count: 12, score: 1.25)),
            ("key,score,count\n1,\"1,234.5\",1.2345E+04", Row(count: 12_345, score: 1_234.5)),
            ("key;score;sum;count\n1;0.125;19,90;1.234.567", Row(count: 1_234_567, score: 0.125, sum: tenth)),
            (
                "key;score;place\n1;1\u{A0}234,5;\"{\"\"rent\"\":19.900}\"",
                Row(score: 1_234.5, place: .init(rent: tenth))
            ),
            ("key,is_on,plan,bytes\n1,t, Team ,\\x00ff", Row(isOn: true, plan: .team, bytes: Data([0, 255]))),
            ("key,at\n1,2026-03-04 09:30 UTC", Row(at: at)),
            ("key,at\n1,2026-03-04 10:30:00.5 +0100", Row(at: at + 0.5)),
            ("key,at\n1,0001-01-01T00:00:00Z", Row(at: .distantPast)),
            (#"key,tags\#n1,"{a,""b \"" c"",""NULL""}""#, Row(tags: ["a", "b \" c", "NULL"])),
            ("key,note,limit,tags\n1,\"\",\"\",{}", Row(note: "")),
            ("key,note,limit\n1,\"NULL\",", Row(note: "NULL")),
            ("\"key\",\"note\"\n\"1\",\"\"", Row()),
            ("# key\nKey:,Is on?,(Name)\n1,t,Ada", Row(name: "Ada", isOn: true)),
            (#"{"key":1,"name":7,"is_on":1,"state":"CA"}"#, Row(name: "7", isOn: true, state: "CA")),
            (#"{"key":"1","state":"CA"}"#, Row(state: "CA")),
            (
                #"{"key":"1","state":{"place":{"rent":"19.90"},"labels":[5,"5"],"count":1e3}}"#,
                Row(count: 1_000, labels: [.number(5), .text("5")], place: .init(rent: tenth))
            ),
        ])
    }

    @Test("what surrounds the rows is skipped")
    func layouts() async throws {
        let files = [
            "\"Sheets\" of May, all\n\nBy;Ada\nkey;name;count\n1;Ada;3",
            "sep=|\nkey|name|count\n1|Ada|3",
            "```csv\nkey,name,count\n1,Ada,3\n```\n",
            "key , name  , count\n1   , \"Ada\" , 3",
            "key ,name ,count\n1   ,Ada  ,3",
            "\tkey\tname\tcount\n\t1\tAda\t3",
            "key,name,count\n1,Ada,3" + String(repeating: ",", count: 100_000),
            "// May\n\t{\"key\":\"1\",\"name\":\"Ada\",\"count\":3}",
            "{\r\n  \"key\": \"1\",\r\n  \"state\": {\"name\": \"Ada\", \"count\": 3}\r\n}\r\n",
            "[\n {\"key\":\"1\",\n\"name\":\"Ada\",\"count\":3}\n]",
        ]
        try await expect(files.map { ($0, Row(name: "Ada", count: 3)) })
    }

    @Test("options name the keys' column and the decimal mark")
    func options() async throws {
        try await expect(
            [
                ("Sheet ID;score;count\n1;1,250;12.000", Row(count: 12_000, score: 1.25)),
                (#"{"sheet_id":1,"score":1.250}"#, Row(score: 1.25)),
            ], ImportOptions(keyColumn: "sheetID", decimalMark: .comma))
        try await expect(
            [("key;score;count\n1;1.250;12,000", Row(count: 12_000, score: 1.25))], .init(decimalMark: .point))
    }

    @Test("options say what null is, rename and skip columns, and give the zone")
    func moreOptions() async throws {
        var options = ImportOptions()
        options.null = ""
        try await expect([("key,note,limit\n1,NULL,", Row(note: "NULL"))], options)
        options.null = "NULL"
        try await expect([("key,note,limit\n1,NULL,", Row()), ("key,note,limit\n1,,NULL", Row(note: ""))], options)
        options.timeZone = "Europe/Berlin"
        let midnight = Date(timeIntervalSince1970: 1_772_578_800)
        let times = [("", 0.0), (" 09:30:00.5", 34_200.5), ("T00:00Z", 3_600)]
        try await expect(times.map { ("key,at\n1,2026-03-04\($0)", Row(at: midnight + $1)) }, options)
        try await run { hub throws in
            for time in ["2026-03-29 02:30", "2026-10-25 02:30"] {
                let error = await #expect(throws: HubError.self) {
                    try await hub.importText("key,at\n1,\(time)", as: Sheet.self, options)
                }
                #expect(error?.message.contains("skip or repeat") == true)
            }
        }
        options.columns = ["Handle": "key", "body html": "note"]
        options.skippedColumns = ["Name", "*"]
        let files = [
            "Handle,Body (HTML),Name,state ($),Vendor\n1,b,Total,CA,x",
            #"{"handle":1,"Body (HTML)":"b","state":"CA","x":[]}"#,
        ]
        try await expect(files.map { ($0, Row(state: "CA", note: "b")) }, options)
    }

    @Test("UUIDs in keys and texts get the program's spelling, and an export keeps its own")
    func uuids() async throws {
        try await run { hub throws in
            var options = ImportOptions()
            options.uuidCase = .upper
            try await hub.importText("key,note\n\(Self.uuid),\(Self.uuid)", as: Sheet.self, options)
            try await hub.importText(#"{"key":"\#(Self.uuid)","state":{},"stateVersion":1}"#, as: Sheet.self)
            let found = try await hub.query(Sheet.self).states().items
            #expect(found.map(\.key) == [Self.uuid.uppercased(), Self.uuid] && found[0].state.note == found[0].key)
        }
    }

    private static let uuid = "0b7e3f52-9c1d-4a6e-8f20-5d3c2b1a0e9f"
    private static let refusals = [
        ("key;sum\n1;1.250", "line 2: sum: \"1.250\" is not a valid Decimal: it could be 1.25 or 1250"),
        ("key\tscore\n1\t1,250", "could be 1250 or 1.25"),
        ("key,limit\n1,12.000", "limit: \"12.000\" is not a valid Int: it could be"),
        ("key,sum\n1,\"19,90\"", "--decimal-mark"),
        ("key,sum\n1,1.23457E+15", "digits are lost"),
        (#"{"key":"1","state":{"count":1.23457E+15}}"#, "digits are lost"),
        (#"{"key":"1","state":{"count":1.0000000000000000001}}"#, "it has a fraction"),
        ("key,count\n1,9223372036854775808", "it is not from"),
        ("key,score\n1,9007199254740993", "cannot hold"),
        ("key,score\n1,1e-999", "cannot hold"),
        ("key,sum\n1,0.\(String(repeating: "3", count: 50))", "cannot hold"),
        ("key,score\n1,0x10", "plain digits"),
        ("key,count\n1,", "not optional"),
        ("key,at\n1,2026-02-30T09:30:00Z", "no such day"),
        ("key,at\n1,2026-03-04", "a time and a zone"),
        ("key,at\n1,2026-03-04 09:30:00 CST", "write an offset"),
        ("key,at\n1,2026-03-04 09:30", "--time-zone"),
        ("key,at\n1,-infinity", "cannot be infinite"),
        ("key,note,limit\n1,NULL,", "note: \"NULL\" may be a database's null; pass --null"),
        ("\"key\",\"note\"\n\"1\",\"null\"", "--null"),
        ("key\nacme.\(uuid)", "--uuid-case"),
        (#"{"key":"\#(uuid)","state":{}}"#, "--uuid-case"),
        ("key\nJose\u{301}", "line 2: key: it is not in Unicode's form NFC"),
        ("key,a,b\n1,2,3", "--skip HEADER. The same goes for \"b\""),
        (#"{"key":{"$oid":"65f1"}}"#, "key: it is an object with \"$oid\""),
        ("key,tags\n1,\"{a,NULL}\"", "tags[1]: null"),
        ("key,place\n1,\"{\"\"rent\"\":1,\"\"rant\"\":2}\"", "no property place.rant"),
        ("key,plan\n1,free.", "plan: \"free.\" is not a valid Plan"),
        ("key,note\n1,\\N", "note: \"\\N\" may be a database's null"),
        ("key,name,note\n1,NULL,NULL", "name: \"NULL\" may be a database's null"),
        ("key\tname\n1\ta\\nb", "escape"),
        ("key,name\n1 ,Ada", "key: \"1 \" begins or ends with a space"),
        ("key,name\n1.23457E+15,Ada", "rounded"),
        ("key,count\n1,1\nTotal,1", "line 3: key: \"Total\""),
        ("key,name\n1,Ada\nkey,name", "line 3: it repeats the header"),
        ("1,Ada\nkey,name\n2,Bo", "line 1: it has too many cells for a title"),
        ("\tkey\tname\tnote\n0\t1\tAda\t", "cell 1 has no header"),
        ("key,name,note\n1,Ada,\n2,Bo, Jr,", "line 3: it has 4 cells"),
        ("key" + String(repeating: ",a", count: 20_000), "columns"),
        ("id,name\n1,Ada", "--key"),
        (#"{"id":1,"name":"Ada"}"#, "--key"),
        (#"{"key":"","state":{}}"#, "key: it is empty"),
        (#"{"key":1}\#n{"KEY":"1"}"#, "line 2: key: an earlier line"),
        (#"y":"1"}\#n{"key":"2"}"#, "line 1: it is no JSON object"),
        (#"[{"key":"1"},{"key":"2"}"#, "cut off"),
        (#"{"key":"1","name":"a \\"b\\""}"#, "backslashes"),
        (#"{"key":"1","state":{"isOn":"maybe","count":1}}"#, "line 1: isOn: \"maybe\""),
        (#"{"key":"1","state":{},"stateVersion":2}"#, "has version 2"),
        (#"{"key":"1","state":{},"stateVersion":"1"}"#, "stateVersion: it must be"),
        ("PK\u{3}\u{4}", "zip"),
    ]

    @Test("what could mean two things is refused with its cause, and nothing is created")
    func refused() async throws {
        try await run { hub throws in
            for (bytes, words) in Self.refusals.map({ (Data($0.utf8), $1) }) + [(Data([0x1F, 0x8B, 8, 0]), "gzip")] {
                let error = await #expect(throws: HubError.self, "\(words)") {
                    try await hub.importBytes(bytes, as: Sheet.self)
                }
                #expect(error?.message.contains(words) == true, "\(words): \(error?.message ?? "")")
            }
            #expect(try await hub.query(Sheet.self).count() == 0)
        }
    }

    distributed actor Odd: Entity {
        enum Shape: Codable, Hashable { case dot, line(Int, name: String?) }
        struct State: Codable, Equatable {
            var sums: [Decimal] = [], doubles: [Double] = [], floats: [Float] = [], dates: [Date] = []
            var wide: [Int128] = [], huge: UInt128?, time = Duration.zero, shapes: Set<Shape> = []
            var labels: [String: Label?] = [:], texts: [String?] = []
        }
        var state = State()
    }

    @Test("the extremes of each type come back from an export")
    func extremes() async throws {
        let state = Odd.State(
            sums: [Decimal(sign: .minus, exponent: 120, significand: 7), Decimal(1) / 3, Decimal(UInt64.max) * 1_000],
            doubles: [.greatestFiniteMagnitude, .leastNonzeroMagnitude, 0x1p53, 0x1p54 + 4, 1e22, 1e23, -.infinity],
            floats: [.greatestFiniteMagnitude, .leastNonzeroMagnitude, 0x1p24, Float(0x1p25).nextUp, 0.1],
            dates: [.distantPast, .distantPast - 1e9, .distantFuture, Date(timeIntervalSince1970: 1e300)],
            wide: [.min, .max], huge: .max, time: .nanoseconds(-1), shapes: [.dot, .line(1, name: "")],
            labels: ["a.b": .text("5"), "": nil, "1": .number(5)], texts: [nil, "", " {a} ", "\\N"])
        let path = FileManager.default.temporaryDirectory.appending(path: "export-\(UUID())").path
        defer { try? FileManager.default.removeItem(atPath: path) }
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = [Odd.self]
        } body: { cluster throws in
            let all = cluster.hub.query(Odd.self)
            try await cluster.hub.importEntity(Odd.self, " Total ", state: state)
            try await all.export(to: path)
            try await all.eraseAll(wholeKind: true)
            try await cluster.hub.importEntities(Odd.self, from: path)
            #expect(try await all.states().items.map(\.state) == [state])
            #expect(try await all.keys().items == [" Total "])
        }
    }

    enum First {
        struct Price: Codable { var amount = 0, at = Date.distantPast, image = Data(), rate: Decimal = 0, fax = "" }
        distributed actor Offer: Entity { var state = Price() }

        struct Home: Codable { var street = "" }
        struct Person: Codable { var name = "", fax = "", home = Home(), lines: [Home] = [] }
        distributed actor Card: Entity { var state = Person() }
    }

    enum Second {
        struct Price: Codable, Equatable { var cents = 0, at = Date.distantPast, image = Data(), rate: Decimal = 0 }
        distributed actor Offer: Entity {
            struct Old: Codable { var amount: Int, at: Date, image: Data, rate: Decimal }
            static var stateVersion: Int { 2 }
            var state = Price()

            static func migrate(_ old: EncodedState) throws -> Price {
                let price = try old.decode(Old.self)
                return Price(cents: 100 * price.amount, at: price.at, image: price.image, rate: price.rate)
            }
        }

        struct Home: Codable, Equatable { var street = "", zip = "none" }
        struct Line: Growing, Equatable { var road = "", floor = 1 }
        struct Person: Codable, Equatable { var title = "", home = Home(), lines: [Line] = [] }
        distributed actor Card: Entity {
            static var stateVersion: Int { 2 }
            static var formerProperties: [FormerProperty] {
                [.dropped("fax"), .renamed("name", to: "title"), .renamed("lines.*.street", to: "road")]
            }
            var state = Person()
        }
    }

    @Test("a line of an older version becomes what its stored state becomes")
    func versions() async throws {
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = [First.Offer.self, First.Card.self]
        } body: { cluster throws in
            let price = #"{"amount":5,"at":"2026-03-04T09:30:00.250Z","image":"AP8=","rate":0.1,"fax":"1"}"#
            let person = #"{"name":"Ada","fax":"1","home":{"street":"a"},"lines":[{"street":"b"}]}"#
            func line(_ key: String, _ state: String) -> String {
                #"{"key":"\#(key)","state":\#(state),"stateVersion":1}"#
            }
            try await cluster.hub.importText(line("stored", price), as: First.Offer.self)
            try await cluster.hub.importText(line("stored", person), as: First.Card.self)
            try await cluster.deploy { $0.processes = [Second.Offer.self, Second.Card.self] }
            let hub = cluster.hub
            try await hub.importText(line("imported", price), as: Second.Offer.self)
            try await hub.importText(line("imported", person), as: Second.Card.self)

            let prices = try await hub.query(Second.Offer.self).states().items.map(\.state)
            #expect(prices.map(\.cents) == [500, 500] && prices.first == prices.last)
            let people = try await hub.query(Second.Card.self).states().items.map(\.state)
            let ada = Second.Person(title: "Ada", home: .init(street: "a"), lines: [.init(road: "b")])
            #expect(people == [ada, ada])

            try await hub.importText(#"{"key":"unversioned","state":{"cents":5}}"#, as: Second.Offer.self)
            #expect(try await hub.query(Second.Offer.self).states().items.last?.state.cents == 5)
            let error = await #expect(throws: HubError.self) {
                try await hub.importText(line("bad", "{}"), as: Second.Offer.self)
            }
            #expect(error?.message.contains("cannot convert version 1: amount") == true)
        }
    }
}
