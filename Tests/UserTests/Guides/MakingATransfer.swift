// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("Recipe for a transfer", .live)
struct MakingATransferTests {
    // Doc: MakingATransfer.md
    struct Refused: Error, Codable {}

    distributed actor Account: Entity {
        struct Transfer: Codable, Equatable { var id: String, receiver: String, cents: Int }
        struct State: Codable, Equatable { var isOpen = false, balance = 0, underWay: [Transfer] = [] }
        static var errors: [any (Error & Codable & Sendable).Type] { [Refused.self] }
        var state = State()

        distributed func statement() -> State { state }
        distributed func open(with cents: Int) { if !state.isOpen { state = State(isOpen: true, balance: cents) } }

        distributed func begin(_ transfer: Transfer) async throws {
            guard transfer.cents > 0, transfer.cents <= state.balance else { throw Refused() }
            state.balance -= transfer.cents
            state.underWay.append(transfer)
            try await send(to: context.hub[Account.self, transfer.receiver]) {
                try await $0.credit(transfer.cents)
            } then: {
                try await $0.ended(transfer, $1)
            }
        }

        distributed func credit(_ cents: Int) throws {
            guard state.isOpen else { throw Refused() }
            state.balance += cents
        }

        distributed func ended(_ transfer: Transfer, _ answer: SendAnswer<Void>) {
            switch answer {
            case .value, .givenUp(.executed): break
            case .thrown, .givenUp(.notExecuted): state.balance += transfer.cents
            case .givenUp: return  // The money may have arrived, so it stays under way.
            }
            state.underWay.removeAll { $0.id == transfer.id }
        }
    }
    // Doc: end

    private func pay(_ receiver: String, in hub: Hub) async throws {
        // Doc: MakingATransfer.md
        let transfer = Account.Transfer(id: "transfer-17", receiver: receiver, cents: 30)
        try await withIdempotencyKey(transfer.id) { try await hub[Account.self, "ada"].begin(transfer) }
        // Doc: end
    }

    private func withAccounts(_ body: (TestCluster, Account, Account) async throws -> Void) async throws {
        try await withTestCluster(nodes: 1, store: .shared, configure: { $0.processes = [Account.self] }) { cluster in
            let (ada, bob) = (cluster.hub[Account.self, "ada"], cluster.hub[Account.self, "bob"])
            try await withIdempotencyKey("open") {
                try await ada.open(with: 100)
                try await bob.open(with: 0)
            }
            try await body(cluster, ada, bob)
        }
    }

    @Test("a repeated transfer moves the money once, wherever a crash falls")
    func crashes() async throws {
        try await withCrashAtEverySave(logger: GuideCluster.logger) {
            try await withAccounts { cluster, ada, bob in
                for _ in 1...2 { try await pay("bob", in: cluster.hub) }
                try await cluster.advance(by: .seconds(60))
                try #require(await ada.statement() == Account.State(isOpen: true, balance: 70))
                try #require(await bob.statement() == Account.State(isOpen: true, balance: 30))
            }
        }
    }

    @Test("money for an account that is not open comes back, and an overdraft is refused")
    func refusals() async throws {
        try await withAccounts { cluster, ada, _ in
            try await pay("nobody", in: cluster.hub)
            await #expect(throws: Refused.self) { try await ada.begin(.init(id: "t", receiver: "bob", cents: 101)) }
            try await cluster.advance(by: .seconds(60))
            #expect(try await ada.statement() == Account.State(isOpen: true, balance: 100))
        }
    }
}
