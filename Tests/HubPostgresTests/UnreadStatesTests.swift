// SPDX-License-Identifier: Apache-2.0

#if Postgres
    import Distributed
    import Foundation
    import HubCore
    import HubPostgres
    import HubTesting
    import Synchronization
    import TestPostgres
    import TestSupport
    import Testing

    @testable import ProcessHub

    /// Counts the bytes that PostgreSQL returns, and the states of a chat with a long text among them.
    private final class Meter: PostgresDriver {
        private let totals = Mutex((bytes: 0, states: 0))
        private let driver: LibpqDriver

        init(_ address: String) { driver = LibpqDriver(address) }

        func rows(of statement: String, _ parameters: [PostgresParameter]) async throws -> [[[UInt8]]] {
            let rows = try await driver.rows(of: statement, parameters)
            totals.withLock { totals in
                totals.bytes += rows.joined().reduce(0) { $0 + $1.count }
                totals.states += rows.joined().count { $0.count >= Chat.text.utf8.count }
            }
            return rows
        }

        func measure(_ body: () async throws -> Void) async rethrows -> (bytes: Int, states: Int) {
            totals.withLock { $0 = (0, 0) }
            try await body()
            return totals.withLock { $0 }
        }
    }

    struct Chat: Codable, Sendable {
        enum Mood: String, Codable { case calm, keen }
        static let text = String(repeating: "x", count: 45_000)

        var title = "", score = 1.0, big = UInt64.max, mood: Mood?, tags: [Int] = [], text = Chat.text
        var price = Decimal(-15) / 1_000, date = Date(timeIntervalSinceReferenceDate: 0.1)
        var length: Int { title.utf8.count }
    }

    @Suite("States that are not read", .needs(.postgres), WithPostgres(), .live, .serialized)
    struct UnreadStatesTests {
        struct Wait: Activity {
            func run(_: ActivityContext) async throws { try await Task.sleep(for: .seconds(600)) }
        }

        distributed actor Room: Entity {
            static var kind: ProcessKind { "Room" }
            static var fields: [Field<Chat>] {
                [
                    Field("title", \.title), Field("score", \.score), Field("big", \.big), Field("mood", \.mood),
                    Field("tags", \.tags), Field("price", \.price), Field("date", \.date),
                ]
            }
            var state = Chat()

            distributed func put(_ chat: Chat) { state = chat }
            distributed func start() async throws { _ = try await perform(Wait()) }
        }

        distributed actor NextRoom: Entity {
            static var kind: ProcessKind { "Room" }
            static var fields: [Field<Chat>] { [Field("title", \.title), Field("length", \.length)] }
            var state = Chat()
        }

        private func withRooms(
            nodes: Int = 1, transactions: Bool = false, _ body: (TestCluster, Meter, TestDatabase) async throws -> Void
        ) async throws {
            let database = try await TestDatabase()
            let meter = Meter(database.address)
            try await withTestCluster(nodes: nodes) {
                $0.processes = [Room.self]
                $0.activities = [Wait.self]
                $0.store = .postgres(meter)
                $0.allowsTransactions = transactions
                // The meter knows a state by its size, and the record of one with differences is small.
                $0.savesDifferences = false
            } body: {
                try await body($0, meter, database)
            }
        }

        @Test("a list of fields costs about its own size", arguments: [false, true])
        func sidebar(transactions: Bool) async throws {
            try await withRooms(transactions: transactions) { cluster, meter, _ in
                let titles = (100..<200).map { "Café, Köln and 東京 \($0)" }
                for (number, title) in titles.enumerated() {
                    try await cluster.hub[Room.self, "room-\(number)"].put(Chat(title: title, score: Double(number)))
                }
                let query = cluster.hub.query(Room.self).sorted(by: \.score)
                var size = 0
                let fields = try await meter.measure {
                    let page = try await query.fields(\.title, \.score)
                    #expect(page.items.map(\.1) == titles && page.items.map(\.2) == (0..<100).map(Double.init))
                    size = page.items.map { #"{"id":"\#($0)","title":"\#($1)","score":\#($2)},"#.utf8.count }
                        .reduce(0, +)
                }
                let states = try await meter.measure { _ = try await query.states() }
                let figures = "list \(size), fields \(fields), states \(states)"
                #expect(fields.states == 0 && fields.bytes < 3 * size && states.states == 100, "\(figures)")
            }
        }

        private static let odd = [
            Chat(title: "a\0b", mood: .keen, tags: [2, 1, 2]), Chat(title: "é", score: 0),
            Chat(title: "e\u{301}"), Chat(title: "\u{212A}"), Chat(title: String(repeating: "y", count: 300)),
            Chat(score: -0.0), Chat(score: .nan), Chat(score: -.infinity),
        ]

        /// Stores the odd chats under their numbers.
        private func fill(_ hub: Hub) async throws {
            for (key, chat) in Self.odd.enumerated() { try await hub[Room.self, "\(key)"].put(chat) }
        }

        private func expectExactFields(in hub: Hub) async throws {
            let page = try await hub.query(Room.self).fields(\.title, \.score, \.big, \.mood, \.price, \.date)
            #expect(page.items.map(\.0) == Self.odd.indices.map(String.init))
            for ((_, title, score, big, mood, price, date), chat) in zip(page.items, Self.odd) {
                #expect(Array(title.utf8) == Array(chat.title.utf8) && "\(score)" == "\(chat.score)")
                #expect(big == chat.big && mood == chat.mood && price == chat.price && date == chat.date)
            }
        }

        @Test("only the states whose entries are not exact or current are read")
        func exactness() async throws {
            try await withRooms { cluster, meter, database in
                try await fill(cluster.hub)
                #expect(try await meter.measure { try await expectExactFields(in: cluster.hub) }.states == 5)
                let tagged = try await cluster.hub.query(Room.self).fields(\.tags)
                #expect(tagged.items.map(\.1) == Self.odd.map(\.tags))
                let listed = cluster.hub.query(Room.self).where(\.title, in: ["a\0b", "", "z"]).limit(2)
                let first = try await listed.fields(\.mood)
                #expect(first.items.map(\.1) == [.keen, nil])
                let second = try await listed.fields(\.mood, after: first.next)
                #expect(second.items.map(\.0) == ["6", "7"])
                let view = "select fields->>'score' from process_hub_entities where key = '1'"
                #expect(try await database.execute(view) == "0.0")
                // As release 1.5 writes them.
                try await database.execute(
                    """
                    update process_hub_records set flip = not flip,
                        fields = convert_to(replace(convert_from(fields, 'UTF8'), '": ', '":'), 'UTF8')
                    """)
                #expect(try await meter.measure { try await expectExactFields(in: cluster.hub) }.states == 6)
                // As a release without fields writes them.
                try await database.execute("update process_hub_records set value = value where part = 'state'")
                try await expectExactFields(in: cluster.hub)
            }
        }

        @Test("a hub with transactions reads the states of a page together if it needs one")
        func oneInstant() async throws {
            try await withRooms(transactions: true) { cluster, meter, _ in
                try await fill(cluster.hub)
                #expect(try await meter.measure { try await expectExactFields(in: cluster.hub) }.states == 8)
            }
        }

        @Test("other stores give the same values", arguments: [TestStore.none, .shared, .perNode])
        func otherStores(store: TestStore) async throws {
            try await withTestCluster(nodes: 1, store: store) {
                $0.processes = [Room.self]
            } body: { cluster in
                try await fill(cluster.hub)
                try await expectExactFields(in: cluster.hub)
                let error = await #expect(throws: HubError.self) {
                    _ = try await cluster.hub.query(Room.self).fields(\.text)
                }
                #expect(error?.code == .invalidConfiguration)
            }
        }

        @Test("a field that a release adds comes from the states, until it is filled in")
        func addedField() async throws {
            try await withRooms { cluster, meter, _ in
                try await cluster.hub[Room.self, "a"].put(Chat(title: "é"))
                try await cluster.deploy { $0.processes = [NextRoom.self] }
                try await eventually {
                    let read = try await meter.measure {
                        let page = try await cluster.hub.query(NextRoom.self).fields(\.title, \.length)
                        #expect(page.items.map { "\($0) \($1) \($2)" } == ["a é 2"])
                    }
                    return read.states == 0
                }
            }
        }

        @Test("live lists of different fields follow their own, and read no state")
        func live() async throws {
            try await withRooms { cluster, meter, _ in
                let room = cluster.hub[Room.self, "a"]
                try await room.put(Chat(title: "one"))
                let read = try await meter.measure {
                    var titles = cluster.hub.query(Room.self).liveFields(\.title).makeAsyncIterator()
                    let scores = try cluster.follow(cluster.hub.query(Room.self).liveFields(\.score))
                    #expect(try await titles.next()?.items.map(\.1) == ["one"])
                    try await room.put(Chat(title: "one", score: 2))
                    #expect(try await scores.value().items.map(\.1) == [2])
                    try await room.put(Chat(title: "two"))
                    #expect(try await titles.next()?.items.map(\.1) == ["two"])
                }
                #expect(read.states == 0)
            }
        }

        @Test("sweeps leave an entity alone while its activity runs on another node, until that node is lost")
        func sweeps() async throws {
            try await withRooms(nodes: 2) { cluster, meter, _ in
                let room = cluster.hub[Room.self, "a"]
                try await room.start()
                let host = try cluster.host(of: "Room:a")
                let other = try cluster.hub(on: try #require(cluster.nodes.first { $0 != host }))
                let read = try await meter.measure {
                    for turn in 0..<10 {
                        try await room.put(Chat(score: Double(turn)))
                        _ = try await other.runtime.timers.sweepIndex()
                    }
                }
                let unpaused = try await meter.measure {
                    for _ in 0..<10 { _ = try await other.runtime.timers.visit(0...0, isAll: true) }
                }
                // The nodes' own sweeps may add a few reads.
                #expect(read.states < 10 && unpaused.states >= 20, "\(read), \(unpaused)")
                try await cluster.crash(host)
                try await eventually {
                    _ = try await other.runtime.timers.sweepIndex()
                    return other.runtime.isKnown("Room:a")
                }
            }
        }
    }
#endif
