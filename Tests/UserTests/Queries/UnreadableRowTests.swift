// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubPostgres
import HubTesting
import ProcessHub
import TestPostgres
import TestSupport
import Testing

private distributed actor Card: Entity {
    struct State: Codable {
        enum Sort: String, Codable { case plain }
        var owner = "", title = "", sort = Sort.plain
    }

    static var kind: ProcessKind { "Card" }
    static var fields: [Field<State>] { [Field("owner", \.owner)] }
    var state = State()

    distributed func write() { state = State(owner: "ada") }
}

private distributed actor CardWithCase: Entity {
    struct State: Codable {
        enum Sort: String, Codable { case plain, urgent }
        var owner = "", title = "", sort = Sort.plain
    }

    static var kind: ProcessKind { "Card" }
    static var fields: [Field<State>] { [Field("owner", \.owner)] }
    var state = State()

    distributed func write() { state = State(owner: "ada", sort: .urgent) }
}

private distributed actor RenamedCard: Entity {
    struct State: Codable {
        var owner = "", heading = "", sort = Card.State.Sort.plain
    }

    static var kind: ProcessKind { "Card" }
    static var fields: [Field<State>] { [Field("owner", \.owner)] }
    var state = State()

    distributed func write() { state = State(owner: "ada", heading: "new") }
}

private distributed actor LaterCard: Entity {
    struct State: Codable {
        var owner = "", title = "", sort = Card.State.Sort.plain
    }

    static var kind: ProcessKind { "Card" }
    static var stateVersion: Int { 2 }
    static var fields: [Field<State>] { [Field("owner", \.owner)] }
    var state = State()

    distributed func write() { state = State(owner: "ada") }
}

@Suite("Lists with a state that another release has written", .live)
struct UnreadableRowTests {
    enum Change: CaseIterable {
        case newCase, rename, laterVersion

        fileprivate var kind: any HubProcess.Type {
            switch self {
            case .newCase: CardWithCase.self
            case .rename: RenamedCard.self
            case .laterVersion: LaterCard.self
            }
        }
    }

    @Test(
        "a list shows the other rows, says so and recovers, and a query throws", .needs(.fullRun),
        arguments: FullRun.cases([TestStore.shared, .none, .perNode]), Change.allCases)
    func scanned(store: TestStore, change: Change) async throws {
        try await withTestCluster(nodes: 2, store: store) {
            $0.processes = [Card.self]
        } body: { cluster in
            try await cluster.deploy { $0.processes = [$1 == "a" ? Card.self : change.kind] }
            try await check(cluster, countReadsStates: true)
        }
    }

    @Test("it does with an index", .needs(.postgresTrait, .postgres), arguments: FullRun.cases(Change.allCases))
    func indexed(change: Change) async throws {
        #if Postgres
            let server = try await PostgresServer()
            defer { server.end() }
            let address = server.address()
            try await withTestCluster(nodes: 2) {
                $0.processes = [Card.self]
                $0.store = .postgres(address)
            } body: { cluster in
                try await cluster.deploy {
                    $0.processes = [$1 == "a" ? Card.self : change.kind]
                    $0.store = .postgres(address)
                }
                try await check(cluster, countReadsStates: change == .laterVersion)
            }
        #endif
    }

    private func check(_ cluster: TestCluster, countReadsStates: Bool) async throws {
        let hub = try cluster.hub(on: "a")
        let query = hub.query(Card.self).where(\.owner == "ada")
        var loop = query.liveStates().makeAsyncIterator()
        var old: [String] = []
        var new: [String] = []
        while old.isEmpty || new.isEmpty {
            let key = "\(100 + old.count + new.count)"
            try await hub[Card.self, key].write()
            if try cluster.host(of: ChildID("Card:\(key)")) == "a" { old.append(key) } else { new.append(key) }
        }
        while let page = try await loop.next(), page.items.map(\.key) != old || page.unreadable != new.count {}

        let rows = try cluster.follow(query.liveStates())
        let partial = try await rows.update()
        #expect(partial.value?.items.map(\.key) == old && partial.unreadable == new.count && !partial.isLive)
        #expect(new.contains { partial.failure?.message.contains("Card:\($0)") == true })
        await #expect(throws: HubError.self) { try await rows.value() }
        #expect(try await cluster.follow(query.allowingGaps().liveStates()).value().unreadable == new.count)
        let error = await #expect(throws: HubError.self) { try await query.states() }
        #expect(error?.code == .undecodableResult)

        let count = try cluster.follow(query.liveCount())
        let counted = try await count.update()
        let all = old.count + new.count
        #expect(counted.isLive != countReadsStates && counted.value == all - counted.unreadable)
        #expect((try? await query.count()) == (countReadsStates ? nil : all))
        #expect((try? await query.keys().items.count) == (countReadsStates ? nil : all))

        let start = ContinuousClock.now
        for key in new { try await hub.stop(ChildID("Card:\(key)")) }
        while let page = try await loop.next(), page.unreadable > 0 {}
        #expect(start.duration(to: .now) < .seconds(35), "it does not wait for a refresh")
        #expect(try await rows.value().items.map(\.key) == old)
        #expect(try await count.value() == old.count)
    }
}
