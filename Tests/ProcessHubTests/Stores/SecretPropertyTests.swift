// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import HubWire
import TestSupport
import Testing

@testable import ProcessHub

@Suite("Secret properties", .live)
struct SecretPropertyTests {
    struct Card: Codable { var number: String? }
    struct Profile: Codable { var visits = 0, token = "none", card: Card? }

    distributed actor Login: Entity {
        static var history: Duration? { .seconds(8_000) }
        static var secretProperties: [String] { ["token", "card.number"] }
        var state = Profile()

        distributed func set(_ token: String) { state.token = token }
        distributed func visit() { state.visits += 1 }
        distributed func addCard() { state.card = Card(number: "hush card") }
        distributed func read() -> Profile { state }
    }

    distributed actor EarlierLogin: Entity {
        struct State: Codable { var visits = 0, password = "none" }
        static var kind: ProcessKind { Login.kind }
        static var history: Duration? { .seconds(8_000) }
        var state = State()

        distributed func set(_ token: String) { state.password = token }
    }

    distributed actor JournaledLogin: Entity, Journaled {
        static var kind: ProcessKind { Login.kind }
        static var history: Duration? { .seconds(8_000) }
        static var secretProperties: [String] { ["token"] }
        static var formerProperties: [FormerProperty] { [.renamed("password", to: "token")] }
        var state = Profile()

        func apply(_ change: String) { state.token = change }
        distributed func set(_ token: String) throws { try record(token) }
    }

    distributed actor Mistyped: Entity {
        static var secretProperties: [String] { ["tokn"] }
        var state = Profile()
    }

    /// All that the store has of an entity's history.
    private func stored(in hub: Hub) async throws -> String {
        let steps = try await hub.runtime.histories.read { history in
            var steps: [PastStep] = []
            try await history.walk("Login:a") { step in
                steps.append(step)
                return true
            }
            return steps
        }
        return String(decoding: steps.flatMap { $0.change.bytes + ($0.before?.bytes ?? []) }, as: UTF8.self)
    }

    private func shown(in hub: Hub) async throws -> [String] {
        try await hub.changes(HistorySearch(.entity("Login:a"))).entries.flatMap { $0.difference?.changes ?? [] }
            .map { "\($0.path) \($0.old ?? "") \($0.new ?? "")" }
    }

    @Test("an entry says only that a secret has changed, and going back leaves it alone")
    func entries() async throws {
        try await withTestCluster(nodes: 2, store: .shared) {
            $0.processes = [Login.self]
            $0.allowsTransactions = true
        } body: { cluster in
            let hub = cluster.hub
            let login = hub[Login.self, "a"]
            try await login.set("hush 1")
            try await cluster.advance(by: .seconds(1_500))
            try await login.visit()
            try await hub.transaction { for key in ["a", "b"] { try await hub[Login.self, key].set("hush 2") } }
            let page = try await hub.history(of: Login.self, "a")
            #expect(page.entries.map(\.changedSecrets) == [["token"], [], ["token"]] && !page.endsInGap)
            #expect(page.entries.allSatisfy { $0.calls.count == 1 && $0.after?.token == "none" && !$0.followsGap })
            #expect(try await shown(in: hub).prefix(2) == [#"token "(secret)" "(changed)""#, "visits 0 1"])

            var back = StateEdit()
            back.goBack(to: try #require(page.entries.last.flatMap { UInt64($0.id) }))
            _ = try await hub.edit(login.id.child, of: Login.kind, back)
            let state = try await login.read()
            #expect(state.visits == 0 && state.token == "hush 2")
            try await login.addCard()
            let error = await #expect(throws: HubError.self) {
                try await hub.edit(login.id.child, of: Login.kind, back)
            }
            #expect(error?.message.contains("card.number") == true)

            var search = HistorySearch(.kind(Login.kind))
            search.release = "1"
            search.property = "card"
            let refusal = await #expect(throws: HubError.self) { try await hub.revert(search, isPreview: true) }
            #expect(refusal?.message.contains("secret") == true)

            try await cluster.advance(by: .seconds(1_500))
            try await hub.stop(login.id.child)
            let all = try await stored(in: hub)
            #expect(all.contains("(stop)") && all.contains("visits") && !all.contains("hush"))
        }
    }

    @Test("earlier entries hide it under its former name, and the stop of a sleeping journal stores none")
    func declaredLater() async throws {
        try await withTestCluster(nodes: 1, store: .shared, configure: { $0.processes = [EarlierLogin.self] }) {
            cluster in
            try await cluster.hub[EarlierLogin.self, "a"].set("early")
            try await cluster.deploy { $0.processes = [JournaledLogin.self] }
            for round in 1...3 { try await cluster.hub[JournaledLogin.self, "a"].set("hush \(round)") }
            try await cluster.advance(by: .seconds(1_500))
            try await cluster.hub.stop("Login:a")
            let all = try await stored(in: cluster.hub)
            #expect(all.contains("(stop)") && !all.contains("hush"))
            let lines = try await shown(in: cluster.hub)
            #expect(lines.count { $0.contains("(changed)") } == 4 && !lines.joined().contains("early"), "\(lines)")
        }
    }

    @Test("a path that the state lacks is refused")
    func mistyped() {
        let error = #expect(throws: HubError.self) {
            try Hub("h", on: Node(name: "a")) { $0.processes = [Mistyped.self] }
        }
        #expect(error?.message.contains("tokn") == true)
    }
}
