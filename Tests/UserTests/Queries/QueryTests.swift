// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubPostgres
import HubTesting
import ProcessHub
import Synchronization
import TestPostgres
import TestSupport
import Testing

private distributed actor Tally: Entity, Journaled {
    enum Change: Codable { case noted(String) }
    static var fields: [Field<[String]>] { [Field("count", \.count)] }
    var state: [String] = []

    func apply(_ change: Change) { if case .noted(let line) = change { state.append(line) } }
    distributed func note(_ line: String) throws { try record(.noted(line)) }
    distributed func countOthers() async throws -> Int {
        try await context.hub.query(Tally.self).deadline(.milliseconds(200)).count()
    }
}

private distributed actor Counted: Entity {
    struct State: Codable {
        static let reads = Atomic(0)
        var number = 0
        var parity: Int {
            Self.reads.add(1, ordering: .relaxed)
            return number % 2
        }
    }

    static var fields: [Field<State>] { [Field("number", \.number), Field("parity", \.parity)] }
    var state = State()

    distributed func set(_ number: Int) { state.number = number }
}

private distributed actor Misnamed: Entity {
    static var fields: [Field<State>] { [Field("a", \.count), Field("a", \.isEmpty)] }
    var state: [String] = []
}

private distributed actor Mistyped: Entity {
    static var fields: [Field<[String: Int]>] { [Field("all", \.self)] }
    var state: [String: Int] = [:]
}

/// `PHUB_QUERY_ROUNDS` makes the random tests longer, and `POSTGRES_BIN` chooses the server.
@Suite("Queries", .live)
struct QueryTests {
    private static let rounds = ProcessInfo.processInfo.environment["PHUB_QUERY_ROUNDS"].flatMap(Int.init) ?? 2

    /// Changes entities through one node, and asks through another.
    ///
    /// - Parameter meddle: runs between the changes and the queries of each round.
    private func compare(
        in cluster: TestCluster, queries: Int, rounds: Int = Self.rounds, meddle: (Int) async throws -> Void = { _ in }
    )
        async throws
    {
        var (chance, model) = (Dice(state: UInt64(Self.rounds)), [String: Sample]())
        let keys = ["", " ", "a b:c", "🦀", "'", "\u{10FFFF}"] + (0..<min(8 * Self.rounds, 100)).map(String.init)
        for round in 0..<rounds {
            for key in keys where Bool.random(using: &chance) {
                let (entity, sample) = (cluster.hub[Sampled.self, key], Sample(by: &chance))
                switch Int.random(in: 0..<10, using: &chance) {
                case 0: _ = try await entity.read()
                case 1:
                    await #expect(throws: (any Error).self) {
                        try await withIdempotencyKey("\(round)") { try await entity.put(sample, failing: true) }
                    }
                case 2 where model[key] != nil:
                    try await Bool.random(using: &chance) ? entity.leave() : cluster.hub.stop(entity.id.child)
                    model[key] = nil
                default:
                    try await entity.put(sample)
                    model[key] = sample
                }
            }
            try await meddle(round)
            for _ in 0..<queries { try await check(RandomQuery(in: cluster.hub(on: "a"), by: &chance), model) }
        }
    }

    private func check(_ random: RandomQuery, _ model: [String: Sample]) async throws {
        let expected = random.expected(among: model)
        var (found, cursor) = ([FoundEntity<Sample>](), QueryCursor?.none)
        repeat {
            let page = try await random.query.states(after: cursor)
            try #require(!page.items.isEmpty || expected.isEmpty, "\(random.text)")
            (found, cursor) = (found + page.items, page.next)
        } while cursor != nil
        try #require(found.map(\.key) == expected.map(\.key), "\(random.text)")
        #expect(found.map(\.writes) == expected.map(\.value.writes))
        #expect(try await random.query.limit(1_000).keys().items == expected.map(\.key), "\(random.text)")
        #expect(try await random.query.count() == expected.count, "\(random.text)")
        let total = Int(exactly: expected.reduce(Int128(0)) { $0 + Int128($1.value.total) })
        #expect((try? await random.query.sum(\.total)) == total, "\(random.text)")
        try await checkAggregates(random, expected.map(\.value))
    }

    /// Checks one more sum or count by a field, which the number of matches chooses.
    private func checkAggregates(_ random: RandomQuery, _ matches: [Sample]) async throws {
        func count<Value: Hashable & Sendable>(by field: KeyPath<Sample, Value>) async throws {
            let groups = try await random.query.count(by: field).groups
            let expected = Dictionary(matches.map { ($0[keyPath: field], 1) }, uniquingKeysWith: +)
            let found = Dictionary(groups.map { ($0.value, $0.count) }) { _, _ in -1 }
            #expect(found == expected, "\(random.text)")
        }
        switch (matches.count + random.text.count) % 7 {
        case 0: try await count(by: \.phase)
        case 1: try await count(by: \.coupon)
        case 2: try await count(by: \.mail)
        case 3: try await count(by: \.former)
        case 4: try await count(by: \.total)
        case 5:
            let sum = try await random.query.sum(\.ratio)
            let expected = matches.reduce(0) { $0 + $1.ratio }
            let isClose = sum == expected || abs(sum - expected) < 1e-9 * max(1, abs(expected))
            #expect(expected.isNaN ? sum.isNaN : isClose, "\(random.text)")
        default:
            let sum = try await random.query.where(\.price > -100).where(\.price < 1_000).sum(\.price)
            let prices: [Decimal] = matches.map(\.price).filter { $0 > -100 && $0 < 1_000 }
            let expected: Decimal = prices.reduce(0, +)
            #expect(sum == expected, "\(random.text)")
        }
    }

    @Test("random queries give what plain Swift does", arguments: FullRun.cases([TestStore.shared, .none, .perNode]))
    func scans(store: TestStore) async throws {
        try await withTestCluster(nodes: 2, store: store) {
            $0.processes = [Sampled.self]
        } body: {
            try await compare(in: $0, queries: 6)
        }
    }

    @Test("on directories they do after nodes have crashed, joined and left", .needs(.fullRun))
    func changingMembers() async throws {
        try await withTestCluster(nodes: 3, store: .perNode, configure: { $0.processes = [Sampled.self] }) { cluster in
            try await compare(in: cluster, queries: 6, rounds: 4) { round in
                if round == 1 { try await cluster.crash("b") }
                if round == 2 { try await cluster.restart("b") }
                try await cluster.settle()
            }
        }
    }

    @Test("on a directory, a later query decodes only the states that have changed, and its page")
    func directory() async throws {
        let path = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
        defer { try? FileManager.default.removeItem(atPath: path) }
        try await withTestCluster(nodes: 1) {
            $0.processes = [Counted.self]
            $0.store = .directory("\(path)/\(UUID())")
        } body: { cluster in
            for number in 1...40 { try await cluster.hub[Counted.self, "\(number)"].set(number) }
            let query = try cluster.hub(on: "a").query(Counted.self).where(\.parity == 0).sorted(
                by: \.number, .descending)
            #expect(try await query.count() == 20)
            try await cluster.hub[Counted.self, "1"].set(100)
            try await cluster.hub.stop("Counted:40")
            try await cluster.settle()
            let before = Counted.State.reads.load(ordering: .relaxed)
            #expect(try await query.limit(2).states().items.map(\.key) == ["1", "38"])
            #expect(Counted.State.reads.load(ordering: .relaxed) - before == 3)
        }
    }

    @Test(
        "they do on PostgreSQL too, also for states that an earlier release has saved",
        .needs(.postgresTrait, .postgres))
    func indexed() async throws {
        #if Postgres
            let server = try await PostgresServer()
            defer { server.end() }
            let isPooled = ProcessInfo.processInfo.environment["PHUB_QUERY_POOLER"] != nil
            let address = server.address(port: isPooled ? try await server.startPooler() : nil)
            try await withTestCluster(nodes: 2) {
                $0.processes = [Sampled.self, Tally.self]
                $0.store = .postgres(address)
            } body: { cluster in
                try await compare(in: cluster, queries: 50) { round in
                    let some = "part = 'state' and random() < 0.3"
                    if round % 2 == 1 {
                        try await server.execute("update process_hub_records set value = value where \(some)")
                    }
                }
                let count = try await cluster.hub.query(Sampled.self).count()
                try await eventually {
                    try await server.execute("select count(fields), count(*) from process_hub_entities")
                        == "\(count)|\(count)"
                }
                let urgent = "select count(*) from process_hub_entries where position('surgent!' in entry) > 0"
                #expect(try await server.execute(urgent) != "0", "an enum with its own order is indexed")
                let entries = "select sum(length(entries) - length(replace(convert_from(entries, 'UTF8'), ' ', '')))"
                #expect(
                    try await server.execute("\(entries) from process_hub_records")
                        == server.execute("select count(*) from process_hub_entries"))
                try await checkWhole(in: cluster)
            }
        #endif
    }

    @Test(
        "without a limit, a query and a live list have all matches or fail, and `after:` makes pages", .needs(.fullRun))
    func whole() async throws {
        try await withTestCluster(nodes: 1, store: .shared, configure: { $0.processes = [Tally.self] }) {
            try await checkWhole(in: $0)
        }
    }

    private func checkWhole(in cluster: TestCluster) async throws {
        for key in 1...150 { try await cluster.hub[Tally.self, "\(key)"].note("a") }
        let query = cluster.hub.query(Tally.self).where(\.count == 1)
        let (states, fields) = (try await query.states(), try await query.fields(\.count))
        #expect(states.items.count == 150 && states.next == nil && fields.items.count == 150)
        #expect(try await query.keys().items == states.items.map(\.key))
        let first = try await query.keys(after: nil)
        let second = try await query.keys(after: first.next)
        #expect(first.items.count == 100 && second.items.count == 50)
        #expect(try await query.liveKeys().first { _ in true }?.items.count == 150)

        for key in 1...20 { try await cluster.hub[Tally.self, "\(key)"].note(String(repeating: "x", count: 900_000)) }
        let large = cluster.hub.query(Tally.self).where(\.count == 2)
        let error = await #expect(throws: HubError.self) { try await large.liveStates().first { _ in true } }
        #expect(error?.code == .tooLarge && error?.message.contains("`limit`") == true)
    }

    @Test("a query applies journals, and wakes nothing")
    func sleepers() async throws {
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = [Tally.self]
        } body: { cluster in
            for line in ["a", "b", "c"] { try await cluster.hub[Tally.self, "t"].note(line) }
            try await cluster.restartAll()
            let page = try await cluster.hub.query(Tally.self).where(\.count == 3).states()
            #expect(page.items.map(\.state) == [["a", "b", "c"]] && page.next == nil)
            #expect(try await cluster.hub.allChildren().isEmpty)
        }
    }

    @Test("a wrong query or field fails with its reason")
    func mistakes() async throws {
        try await withTestCluster(nodes: 1) {
            $0.processes = [Sampled.self, Tally.self]
        } body: { cluster in
            let all = cluster.hub.query(Sampled.self)
            for key in ["a", "b"] { try await cluster.hub[Sampled.self, key].put(Sample(ratio: .nan, writes: 1)) }
            let cursor = try await all.limit(1).keys().next
            let cases: [(Query<Sampled>, QueryCursor?, String)] = [
                (all.where(\.writes == 1), nil, "is not among its fields"), (all.limit(0), nil, "from 1 to 1000"),
                (all.sorted(by: \.tags), nil, "has no order"), (all.where(\.tags == []), nil, "use contains"),
                (all.where(\.total, in: Array(0...100)), nil, "more than 100 different values"),
                (all.where(\.tags, in: [["a"], ["b"]]), nil, "use contains"),
                (all.sorted(by: \.total), cursor, "the cursor"), (all, QueryCursor(rawValue: "zz🦀"), "the cursor"),
            ]
            for (query, cursor, reason) in cases {
                let error = await #expect(throws: HubError.self) { try await query.keys(after: cursor) }
                #expect(error?.message.contains(reason) == true, "\(reason)")
            }
            #expect(try await all.where(\.ratio < .infinity).count() == 0)
            #expect(
                try await all.where(\.total, in: Array(0..<100) + [0]).where(\.coupon, in: [nil, "a"]).count() == 2)
            let listed = await #expect(throws: HubError.self) { try await all.count(by: \.tags) }
            #expect(listed?.message.contains("is a collection") == true)
            let busy = await #expect(throws: (any Error).self) { try await cluster.hub[Tally.self, "t"].countOthers() }
            #expect("\(busy as Any)".contains("an entity is busy"))
        }
        for (kind, reason) in [(Misnamed.self, "two fields"), (Mistyped.self, "must be")]
            as [(any HubProcess.Type, String)]
        {
            let error = #expect(throws: HubError.self) { try Hub("h", on: Node(name: "a")) { $0.processes = [kind] } }
            #expect(error?.message.contains(reason) == true)
        }
    }
}
