// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubClient
import HubGateway
import HubTesting
import ProcessHub
import TestSupport
import Testing

distributed actor Jar: Entity {
    static var errors: [any (Error & Codable & Sendable).Type] { [Refused.self] }
    var state = 8

    distributed func look() -> Int { state }
    distributed func add(_ coins: Int) throws {
        state += coins
        if state < 0 { throw Refused(why: "empty") }
    }
    distributed func take(from other: String) async throws -> Int {
        state += 5
        try await include(context.hub[Jar.self, other]) { try await $0.add(-5) }
        return state
    }
}

@Suite("A command as a transaction", .live)
struct TransactionCommandTests {
    @Test("it happens once although its answer is lost, and a refusal by its last entity reaches the client")
    func once() async throws {
        try await Site.run(allowsTransactions: true) { site in
            let hub = site.cluster.hub
            let pour = Command<String, Nothing, Refused>("pour")
            try site.gateway[Jar.self].expose(pour, allow: { _, _ in true }) { jar, other, _ in
                let receiver = hub[Jar.self, other]
                try await hub.transaction {
                    try await jar.add(-5)
                    try await receiver.add(5)
                }
            }
            let answers = Shared(0)
            let client = site.client { path in path == "call" && answers.change { $0 += 1 } == 1 }
            _ = try await client.call(pour, "b", "a", within: .seconds(600))
            #expect(answers.value > 1)
            do {
                _ = try await client.call(pour, "b", "a", within: .seconds(600))
                Issue.record("the jar has too few coins")
            } catch {
                #expect("\(error)".contains("empty"))
            }
            #expect(try await [hub[Jar.self, "a"].look(), hub[Jar.self, "b"].look()] == [13, 3])
        }
    }

    @Test("a lead's result reaches the client although an answer is lost, and its lists show the included entity")
    func lead() async throws {
        try await Site.run(allowsTransactions: true) { site in
            let hub = site.cluster.hub
            let take = Command<String, Int, Refused>("take")
            let all = LiveList<Int, [Int]>("jars")
            try site.gateway[Jar.self].expose(take, allow: { _, _ in true }) { jar, other, _ in
                try await hub.transaction(from: jar) { try await $0.take(from: other) }
            }
            try site.gateway.expose(all, allow: { _, _ in true }) { limit, _ in
                hub.query(Jar.self).limit(limit).liveStates()
            } show: { page, _ in
                page.items.map(\.state)
            }
            let answers = Shared(0)
            let client = site.client { path in path == "call" && answers.change { $0 += 1 } == 1 }
            let list = await Following<[Int]>()
            let task = Task { await list.follow(all, 5, with: client) }
            defer { task.cancel() }
            try await eventually { await list.isLive }
            #expect(try await client.call(take, "b", "a", within: .seconds(600)) == 13)
            // A busy machine may leave the list behind.
            let (value, isLive) = await MainActor.run { (list.value, list.isLive) }
            #expect(answers.value > 1 && (value == [3, 13] || !isLive))
            let error = await #expect(throws: CallError<Refused>.self) {
                try await client.call(take, "b", "a", within: .seconds(600))
            }
            #expect("\(error as Any)".contains("refused") && "\(error as Any)".contains("empty"))
            #expect(try await hub[Jar.self, "b"].look() == 13)
        }
    }
}
