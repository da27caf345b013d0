// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

private distributed actor Patron: Entity {
    struct State: Codable { var hasJoined = false, visits = 0, refuses = false }
    struct Refusal: Error {}

    static var fields: [Field<State>] { [Field("visits", \.visits)] }
    var state = State()

    distributed func join(refusing: Bool) {
        state.hasJoined = true
        state.refuses = refusing
    }

    distributed func visit() throws {
        if state.refuses { throw Refusal() }
        state.visits += 1
    }
}

@Suite("Backfills", .live)
struct BackfillTests {
    /// Its pages have two keys. The call changes the field that the query is sorted by, which must not matter.
    private static func visit(perSecond: Int = 20) -> Backfill {
        Backfill("visit", of: Patron.self, perSecond: perSecond) {
            $0.sorted(by: \.visits)
        } call: {
            try await $0.visit()
        }
    }

    private func add(_ count: Int, to cluster: TestCluster, refusing: Int? = nil) async throws {
        for key in 0..<count { try await cluster.hub[Patron.self, "\(key)"].join(refusing: key == refusing) }
    }

    private func deploy(_ backfills: [Backfill], to cluster: TestCluster) async throws {
        try await cluster.deploy {
            $0.processes = [Patron.self]
            $0.backfills = backfills
        }
    }

    private func visits(in cluster: TestCluster) async throws -> [Int] {
        try await cluster.hub.query(Patron.self).states().items.map(\.visits)
    }

    @discardableResult
    private func finish(in cluster: TestCluster) async throws -> BackfillProgress {
        try await eventually {
            try await cluster.advance(by: .seconds(5))
            return try await cluster.hub.progress(ofBackfill: "visit").isDone
        }
        return try await cluster.hub.progress(ofBackfill: "visit")
    }

    @Test(
        "it waits for all members, and stays done through a rollback", .needs(.fullRun),
        arguments: FullRun.cases([TestStore.shared, .perNode]))
    func releases(store: TestStore) async throws {
        try await withTestCluster(nodes: 2, store: store) { hub, node in
            hub.processes = [Patron.self]
            hub.backfills = node == "b" ? [Self.visit()] : []
        } body: { cluster in
            try await add(5, to: cluster)
            try await cluster.advance(by: .seconds(60))
            #expect(try await visits(in: cluster) == [0, 0, 0, 0, 0])
            #expect(
                await cluster.hub.jobs().map(\.progress) == ["0 calls made; it waits, since it is not declared on a"])
            for backfills in [[Self.visit()], [], [Self.visit()]] {
                try await deploy(backfills, to: cluster)
                if !backfills.isEmpty { #expect(try await finish(in: cluster).calls == 5) }
                try await cluster.advance(by: .seconds(60))
                #expect(try await visits(in: cluster) == [1, 1, 1, 1, 1])
            }
        }
    }

    @Test("it goes on where it was after crashes and a rollback", .needs(.fullRun))
    func interruptions() async throws {
        try await withTestCluster(nodes: 2, store: .shared) {
            $0.processes = [Patron.self]
        } body: { cluster in
            try await add(9, to: cluster)
            try await deploy([Self.visit(perSecond: 1)], to: cluster)
            try await cluster.advance(by: .seconds(2))
            try await cluster.restartAll(crashing: true)
            try await cluster.advance(by: .seconds(1))
            try await deploy([], to: cluster)
            let before = try await visits(in: cluster)
            try await cluster.advance(by: .seconds(60))
            #expect(try await visits(in: cluster) == before)
            try await deploy([Self.visit()], to: cluster)
            try await finish(in: cluster)
            #expect(try await visits(in: cluster) == Array(repeating: 1, count: 9))
        }
    }

    @Test("a call that throws holds up no other, and is reported as a dead letter")
    func failure() async throws {
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = [Patron.self]
        } body: { cluster in
            try await add(5, to: cluster, refusing: 0)
            try await deploy([Self.visit()], to: cluster)
            try await eventually {
                try await cluster.advance(by: .milliseconds(100))
                return try await visits(in: cluster) == [0, 1, 1, 1, 1]
            }
            #expect(try await cluster.hub.deadLetters().isEmpty)
            let progress = try await finish(in: cluster)
            #expect("\(progress)" == "done after 5 calls, 1 failed" && Array(progress.errors.keys) == ["0"])
            #expect(await cluster.hub.jobs().first?.failure?.contains("Refusal") == true)
        }
    }

    @Test("one that code runs throws after the last call, and a second run makes only the calls that failed")
    func fromCode() async throws {
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = [Patron.self]
        } body: { cluster in
            try await add(3, to: cluster, refusing: 0)
            let failure = await #expect(throws: BackfillFailure.self) { try await cluster.hub.run(Self.visit()) }
            #expect(failure?.progress.failed == 1 && failure?.progress.matches == 3)
            #expect(try await visits(in: cluster) == [0, 1, 1])
            try await cluster.hub[Patron.self, "0"].join(refusing: false)
            try await cluster.hub.run(Self.visit())
            #expect(try await visits(in: cluster) == [1, 1, 1])
        }
    }

    @Test("a wrong backfill is refused with its name and the reason")
    func mistakes() {
        let unknown = Backfill("visit", of: Patron.self) {
            $0.where(\.refuses == true)
        } call: {
            try await $0.visit()
        }
        let cases: [([Backfill], [any HubProcess.Type], String)] = [
            ([Self.visit(), Self.visit()], [Patron.self], "same name"), ([Self.visit()], [], "not among the hub's"),
            ([Self.visit(perSecond: 0)], [Patron.self], "perSecond"),
            ([unknown], [Patron.self], "not among its fields"),
        ]
        for (backfills, processes, reason) in cases {
            let error = #expect(throws: HubError.self) {
                try Hub("h", on: Node(name: "a")) {
                    $0.processes = processes
                    $0.backfills = backfills
                }
            }
            #expect(
                error?.message.hasPrefix(#"the backfill "visit": "#) == true && error?.message.contains(reason) == true)
        }
    }
}
