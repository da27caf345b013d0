// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubAdmin
import NIOHTTP1
import ProcessHub
import TestSupport
import Testing

@Suite("Backfills and the tools", .live)
struct BackfillToolsTests {
    distributed actor Member: Entity {
        struct State: Codable { var visits = 0, refuses = false }
        struct Refusal: Error, Codable {}
        static var fields: [Field<State>] { [Field("visits", \.visits)] }
        static var errors: [any (Error & Codable & Sendable).Type] { [Refusal.self] }
        static var keyRetention: KeyRetention { KeyRetention(count: 1) }
        var state = State()

        distributed func refuse(_ refuses: Bool) { state.refuses = refuses }

        distributed func visit() throws {
            if state.refuses { throw Refusal() }
            state.visits += 1
        }
    }

    private let stage = MatrixStage()

    private static func visit(_ name: String = "visit", perSecond: Int = 1_200, limit: Int? = nil) -> Backfill {
        Backfill(name, of: Member.self, perSecond: perSecond) { query in
            limit.map(query.limit) ?? query
        } call: {
            try await $0.visit()
        }
    }

    private func run(_ backfills: [Backfill] = [], _ body: @Sendable (AdminCluster) async throws -> Void) async throws {
        try await stage.run(release: "1", [Member.self], configure: { $0.backfills = backfills }, body)
    }

    private func add(_ count: Int) async throws {
        try await run { cluster in
            for key in 0..<count { try await cluster.hub.importEntity(Member.self, "\(key)", state: .init()) }
        }
    }

    private func visits(in cluster: AdminCluster) async throws -> [Int] {
        try await cluster.hub.query(Member.self).states().items.map(\.visits)
    }

    private func finish(_ name: String = "visit", in cluster: AdminCluster) async throws {
        try await ask(until: \.isDone) { try await cluster.hub.progress(ofBackfill: name) }
    }

    @Test(
        "a backfill that is halted, stopped or erased keeps its place through a deploy, and holds up the next",
        .needs(.fullRun),
        arguments: FullRun.cases([
            ["stop", "HubBackfill:visit"], ["erase", "HubBackfill:visit"], ["jobs", "visit", "--halt"],
        ]))
    func halting(words: [String]) async throws {
        try await add(60)
        let second = Backfill("second", of: Member.self, after: "visit") {
            $0.where(\.visits == 1)
        } call: {
            try await $0.visit()
        }
        try await run([Self.visit(perSecond: 1), second]) { cluster in
            try await ask(until: { $0.calls > 0 }) { try await cluster.hub.progress(ofBackfill: "visit") }
            #expect(try await cluster.phub(words).output.hasPrefix("the backfill visit is halted"))
            #expect(try await cluster.hub.stop(["HubBackfill:visit"]).result.stopped.isEmpty)
        }
        try await run([Self.visit(), second]) { cluster in
            let jobs = try await cluster.phub("jobs").output
            #expect(jobs.contains("halted with") && jobs.contains("it waits for visit, which is halted"), "\(jobs)")
            #expect(try await cluster.send(.GET, "/v1/overview").text.contains("the backfill visit: halted with"))
            let third = Backfill("third", of: Member.self, after: "visit") { try await $0.visit() }
            await #expect(throws: HubError.self) { try await cluster.hub.run(third) }
            #expect(try await visits(in: cluster).contains(0))
            #expect(try await cluster.phub("jobs", "visit", "--resume").status == 0)
            try await finish("second", in: cluster)
            #expect(try await visits(in: cluster) == Array(repeating: 2, count: 60))
            #expect(try await cluster.phub(words).output.contains("has made all its calls already"))
        }
    }

    @Test("a declared backfill with too low a limit fails visibly, and runs once the limit is gone")
    func limit() async throws {
        try await add(3)
        try await run([Self.visit(limit: 2)]) { cluster in
            try await ask(until: { $0.contains("FAILING") && $0.contains("more than 2") }) {
                try await cluster.phub("jobs").output
            }
            #expect(try await visits(in: cluster) == [0, 0, 0])
        }
        try await run([Self.visit()]) { cluster in
            try await finish(in: cluster)
            #expect(try await visits(in: cluster) == [1, 1, 1])
        }
    }

    @Test("backfills that wait for each other are refused")
    func circle() {
        #expect(throws: HubError.self) {
            try Hub("demo", on: Node(name: "a")) {
                $0.processes = [Member.self]
                $0.backfills = [("a", "b"), ("b", "a")].map { name, first in
                    Backfill(name, of: Member.self, after: first) { try await $0.visit() }
                }
            }
        }
    }

    @Test("a run from code calls again those that have thrown, and does not take a forgotten answer for a success")
    func again() async throws {
        try await add(3)
        try await run { cluster in
            try await cluster.hub[Member.self, "1"].refuse(true)
            await #expect(throws: BackfillFailure.self) { try await cluster.hub.run(Self.visit()) }
            try await cluster.hub[Member.self, "1"].refuse(false)
            try await cluster.hub.run(Self.visit())
            #expect(try await visits(in: cluster) == [1, 1, 1])

            try await withIdempotencyKey("later") { try await cluster.hub[Member.self, "2"].refuse(false) }
            let error = await #expect(throws: BackfillFailure.self) { try await cluster.hub.run(Self.visit()) }
            #expect(error?.progress.errors.keys.sorted() == ["2"])
            #expect(try await visits(in: cluster) == [1, 1, 1])
        }
    }

    @Test("a backfill that a restore has removed runs again without a deploy")
    func restored() async throws {
        try await add(3)
        try await run { try await $0.hub.backup(to: stage.file("backup")) }
        try await run([Self.visit()]) { cluster in
            try await finish(in: cluster)
            #expect(
                try await cluster.phub("restore", stage.file("backup"), "--overwrite", "--remove-others").status == 0)
            try await finish(in: cluster)
            #expect(try await visits(in: cluster) == [1, 1, 1])
        }
    }
}
