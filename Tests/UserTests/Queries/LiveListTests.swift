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

private distributed actor Pouch: Entity {
    struct State: Codable {
        var owner = ""
        var coins = 0
        var note = ""
        var price: Decimal?
        var serial: UInt64 = 0
        var weight = 0.0
    }

    struct Empty: Error {}

    static var expiry: Duration? { .seconds(3_600) }
    static var fields: [Field<State>] {
        [
            Field("owner", \.owner), Field("coins", \.coins), Field("price", \.price), Field("serial", \.serial),
            Field("weight", \.weight),
        ]
    }
    var state = State()

    distributed func put(_ new: State) { state = new }

    distributed func add(_ coins: Int) throws {
        state.coins += coins
        if state.coins < 0 { throw Empty() }
    }
}

/// Keeps all that a loop over a list has got.
private final class Seen<Value: Sendable & Equatable>: Sendable {
    private final class Box: Sendable { let all = Mutex<[Value]>([]) }
    private let box = Box()
    private let task: Task<Void, any Error>

    init<List: AsyncSequence & Sendable>(_ list: List, _ show: @escaping @Sendable (List.Element) -> Value) {
        task = Task { [box] in for try await element in list { box.all.withLock { $0.append(show(element)) } } }
    }

    deinit { task.cancel() }

    var all: [Value] { box.all.withLock { $0 } }

    /// It is quicker than the refresh that makes up for a missing hint.
    func shows(_ value: Value, sourceLocation: SourceLocation = #_sourceLocation) async throws {
        for _ in 0..<3_000 where all.last != value { try await Task.sleep(for: .milliseconds(10)) }
        try #require(all.last == value, sourceLocation: sourceLocation)
    }
}

@Suite("Live lists and sums", .live)
struct LiveListTests {
    @Test("a list with `in` and a count by a field follow entities in and out", .needs(.postgresTrait, .postgres))
    func alternatives() async throws {
        try await onPostgres(nodes: 2) { cluster in
            let query = try cluster.hub(on: "a").query(Pouch.self).where(\.owner, in: ["ada", "bob"])
            let keys = Seen(query.sorted(by: \.coins).liveKeys()) { $0.items }
            let counts = Seen(query.liveCount(by: \.owner)) { [$0["ada"], $0["bob"], $0.total] }
            let others = Seen(query.liveCount(by: \.coins)) { $0.groups.map(\.value) }
            let steps: [(key: String, owner: String, coins: Int, keys: [String], counts: [Int])] = [
                ("p", "ada", 2, ["p"], [1, 0, 1]), ("q", "bob", 1, ["q", "p"], [1, 1, 2]),
                ("p", "bob", 0, ["p", "q"], [0, 2, 2]), ("q", "eve", 1, ["p"], [0, 1, 1]),
            ]
            for step in steps {
                try await cluster.hub[Pouch.self, step.key].put(.init(owner: step.owner, coins: step.coins))
                try await keys.shows(step.keys)
                try await counts.shows(step.counts)
            }
            try await others.shows([0])
        }
    }

    private func onPostgres(nodes: Int, _ body: (TestCluster) async throws -> Void) async throws {
        #if Postgres
            let server = try await PostgresServer()
            defer { server.end() }
            try await withTestCluster(nodes: nodes) { [address = server.address()] in
                $0.processes = [Pouch.self]
                $0.store = .postgres(address)
                $0.allowsTransactions = true
            } body: {
                try await body($0)
            }
        #endif
    }

    private func followChanges(in cluster: TestCluster) async throws {
        let hub = cluster.hub
        let mine = hub.query(Pouch.self).where(\.owner == "ada").sorted(by: \.coins, .descending).limit(2)
        let states = Seen(mine.liveStates()) { $0.items.map { "\($0.key)\($0.coins)\($0.note)" } }
        let hasMore = Seen(mine.liveKeys()) { $0.next != nil }
        let count = Seen(mine.liveCount()) { $0 }
        func expect(_ items: [String], of total: Int, at place: SourceLocation = #_sourceLocation) async throws {
            try await states.shows(items, sourceLocation: place)
            try await count.shows(total, sourceLocation: place)
            try await hasMore.shows(total > 2, sourceLocation: place)
        }
        try await expect([], of: 0)
        for (coins, key) in ["a", "b", "c", "d", "e"].enumerated() {
            try await hub[Pouch.self, key].put(.init(owner: "ada", coins: coins))
        }
        try await expect(["e4", "d3"], of: 5)
        _ = try? await hub[Pouch.self, "e"].add(-9)
        try await hub[Pouch.self, "d"].put(.init(owner: "ada", coins: 3, note: "!"))
        try await expect(["e4", "d3!"], of: 5)
        try await hub[Pouch.self, "a"].put(.init(owner: "bob"))
        try await expect(["e4", "d3!"], of: 4)
        let host = try cluster.host(of: "Pouch:e")
        try await cluster.leave(host)
        try await cluster.restart(host)
        try await hub.stop("Pouch:e")
        try await expect(["d3!", "c2"], of: 3)
        try await hub.erase(Pouch.self, "b")
        try await expect(["d3!", "c2"], of: 2)
        try await cluster.advance(by: .seconds(4_200))
        try await expect([], of: 0)
        #expect(!states.all.joined().contains("e-5") && zip(count.all, count.all.dropFirst()).allSatisfy(!=))
    }

    @Test(
        "a list follows calls, stops, erasures and expiries",
        arguments: FullRun.cases([TestStore.shared, .none, .perNode]))
    func changes(store: TestStore) async throws {
        try await withTestCluster(nodes: 2, store: store) {
            $0.processes = [Pouch.self]
        } body: {
            try await followChanges(in: $0)
        }
    }

    @Test("it does on PostgreSQL, and never shows half of a transaction", .needs(.postgresTrait, .postgres))
    func indexed() async throws {
        try await onPostgres(nodes: 2) { cluster in
            try await followChanges(in: cluster)
            let (one, other) = (cluster.hub[Pouch.self, "x"], cluster.hub[Pouch.self, "y"])
            try await one.put(.init(owner: "eve", coins: 20))
            try await other.put(.init(owner: "eve"))
            let list = cluster.hub.query(Pouch.self).where(\.owner == "eve").liveStates()
            let seen = Seen(list) { $0.items.map(\.coins) }
            try await seen.shows([20, 0])
            for _ in 0..<20 {
                try await cluster.hub.transaction {
                    try await one.add(-1)
                    try await other.add(1)
                }
            }
            try await seen.shows([0, 20])
            #expect(seen.all.allSatisfy { $0[0] + $0[1] == 20 } && seen.all.map(\.[1]) == seen.all.map(\.[1]).sorted())
        }
    }

    @Test("a list says when the store is away, and an invalid one throws")
    func outage() async throws {
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = [Pouch.self]
        } body: { cluster in
            let all = cluster.hub.query(Pouch.self)
            let seen = Seen(all.liveCount().updates) { "\($0.value ?? -1) \($0.isLive)" }
            try await seen.shows("0 true")
            try await cluster.setStore(.unavailable)
            try await seen.shows("0 false")
            try await cluster.setStore(.working)
            try await seen.shows("0 true")
            await #expect(throws: HubError.self) { try await all.where(\.note == "").liveKeys().first { _ in true } }
        }
    }

    private func add(in cluster: TestCluster) async throws {
        let all = cluster.hub.query(Pouch.self).limit(1)
        #expect(try await all.sum(\.coins) == 0)
        let prices = ["0.10000000000000000000001", "-1.55", "1e10", "0", ""].map { Decimal(string: $0) }
        for (place, coins) in [Int.max, .max, .min, -5, 0].enumerated() {
            let state = Pouch.State(
                owner: place < 2 ? "ada" : "bob", coins: coins, price: prices[place], serial: place == 0 ? .max : 0,
                weight: 0.25)
            try await cluster.hub[Pouch.self, "\(place)"].put(state)
        }
        #expect(try await all.sum(\.coins) == .max - 6)
        #expect(try await all.sum(\.serial) == .max)
        #expect(try await all.sum(\.price) == Decimal(string: "9999999998.55000000000000000000001"))
        #expect(try await all.where(\.owner == "bob").sum(\.weight) == 0.75)
        let overflow = await #expect(throws: HubError.self) { try await all.where(\.owner == "ada").sum(\.coins) }
        try await cluster.hub[Pouch.self, "huge"].put(.init(price: Decimal(string: "1e40")))
        let loss = await #expect(throws: HubError.self) { try await all.sum(\.price) }
        #expect(overflow?.code == .tooLarge && loss?.code == .tooLarge)
    }

    @Test("a sum is exact, or throws")
    func sums() async throws {
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = [Pouch.self]
        } body: {
            try await add(in: $0)
        }
    }

    @Test("it is in PostgreSQL too", .needs(.postgresTrait, .postgres))
    func indexedSums() async throws { try await onPostgres(nodes: 1, add) }
}
