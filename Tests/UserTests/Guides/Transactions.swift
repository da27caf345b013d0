// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("Guide to transactions", .live)
struct TransactionsGuideTests {
    private typealias Account = MakingATransferTests.Account

    // Doc: Transactions.md
    distributed actor Ticket: Entity {
        var state = ""
        distributed func open(_ title: String) { state = title }
    }

    distributed actor Tenant: Entity {
        var state = 0

        distributed func open(_ title: String) async throws -> Int {
            state += 1
            try await include(context.hub[Ticket.self, "\(key).\(state)"]) { try await $0.open(title) }
            return state
        }
    }
    // Doc: end

    private func open(_ title: String, at tenant: Tenant, in hub: Hub) async throws -> Int {
        // Doc: Transactions.md
        let number = try await hub.transaction(from: tenant) { try await $0.open(title) }
        // Doc: end
        return number
    }

    @Test("a repeat gets the same number and opens one ticket, wherever a crash falls", .needs(.fullRun))
    func numbers() async throws {
        let steps = try await withCrashAtEverySave(logger: GuideCluster.logger) {
            try await withTestCluster(nodes: 2, store: .shared, options: .init(callDeadline: .seconds(120))) {
                $0.processes = [Tenant.self, Ticket.self]
                $0.allowsTransactions = true
            } body: { cluster in
                let hub = cluster.hub
                for _ in 1...2 {
                    let number = try await withIdempotencyKey("k") {
                        try await open("Help", at: hub[Tenant.self, "acme"], in: hub)
                    }
                    try #require(number == 1)
                }
                try await cluster.settle()
                try #require(await hub.query(Ticket.self).keys().items == ["acme.1"])
            }
        }
        #expect(steps.count { $0.process == "Ticket:acme.1" && $0.save == 1 } == 2)
    }

    @Test("one node commits to its directory, and finds both changes after a restart")
    func directory() async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
        defer { try? FileManager.default.removeItem(atPath: folder) }
        for run in 1...2 {
            let node = Node(name: "a", callDeadline: .seconds(300), logger: GuideCluster.logger)
            let hub = try Hub("bank", on: node) {
                $0.processes = [Account.self]
                $0.store = .directory(folder)
                $0.allowsTransactions = true
            }
            try await node.run {
                let (ada, bob) = (hub[Account.self, "ada"], hub[Account.self, "bob"])
                try await ada.deposit(7)
                try await withIdempotencyKey("run \(run)") {
                    try await hub.transaction {
                        try await ada.withdraw(5)
                        try await bob.deposit(5)
                    }
                }
                let balances = try await [ada.balance(), bob.balance()]
                #expect(balances == [2 * run, 5 * run])
            }
        }
    }
}
