// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("Recipe for a transfer", .live)
struct MakingATransferTests {
    // Doc: Transactions.md
    struct Refused: Error, Codable {}

    distributed actor Account: Entity {
        static var errors: [any (Error & Codable & Sendable).Type] { [Refused.self] }
        var state = 0

        distributed func balance() -> Int { state }
        distributed func deposit(_ cents: Int) { state += cents }
        distributed func withdraw(_ cents: Int) throws {
            guard cents > 0, cents <= state else { throw Refused() }
            state -= cents
        }
    }
    // Doc: end

    private func pay(in hub: Hub) async throws {
        // Doc: Transactions.md
        try await withIdempotencyKey("transfer-17") {
            try await hub.transaction {
                try await hub[Account.self, "ada"].withdraw(30)
                try await hub[Account.self, "bob"].deposit(30)
            }
        }
        // Doc: end
    }

    @Test("a repeated transfer moves the money once, wherever a crash falls", .needs(.fullRun))
    func crashes() async throws {
        let steps = try await withCrashAtEverySave(logger: GuideCluster.logger) {
            try await withTestCluster(nodes: 2, store: .shared, options: .init(callDeadline: .seconds(120))) {
                $0.processes = [Account.self]
                $0.allowsTransactions = true
            } body: { cluster in
                let (ada, bob) = (cluster.hub[Account.self, "ada"], cluster.hub[Account.self, "bob"])
                try await withIdempotencyKey("open") { try await ada.deposit(100) }
                for _ in 1...2 { try await pay(in: cluster.hub) }
                try await cluster.settle()
                try #require(await [ada.balance(), bob.balance()] == [70, 30])
            }
        }
        // Bob's first save is the commit.
        #expect(steps.count { $0.process == "Account:bob" && $0.save == 1 } == 2)
    }
}
