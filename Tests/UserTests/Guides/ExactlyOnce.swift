// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import ProcessHub
import TestSupport
import Testing

enum ExactlyOnceGuide {
    struct Overdrawn: Error, Codable {}
    struct Request { var id: String }

    static func withdraw(from account: Account, for request: Request) async throws -> Int {
        let balance = try await withIdempotencyKey(request.id) { try await account.withdraw(100) }
        return balance
    }

    distributed actor Account: Handover {
        static var errors: [any (Error & Codable & Sendable).Type] { [Overdrawn.self] }
        // Doc: ExactlyOnce.md
        static var keyRetention: KeyRetention { KeyRetention(time: .seconds(7 * 86_400), count: 10_000) }
        // Doc: end
        private var balance = 500
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed func withdraw(_ amount: Int) -> Int { balance -= amount; return balance }

        static func withdraw(from account: Account, key: String, firstTried: Date) async throws -> Int {
            // Doc: ExactlyOnce.md
            try await withIdempotencyKey(key, born: firstTried) { try await account.withdraw(100) }
            // Doc: end
        }

        distributed func transfer(_ amount: Int, to other: Account) async throws {
            guard amount <= balance else { throw Overdrawn() }
            try await send(to: other) { try await $0.credit(amount) }
            balance -= amount
        }

        distributed func credit(_ amount: Int) { balance += amount }

        distributed func charge(_ amount: Int) throws -> Int {
            guard amount <= balance else { throw Overdrawn() }
            return withdraw(amount)
        }

        func prepareHandoverState() -> Int { balance }
        func alterHandoverState(_ received: Int) { balance = received }
    }

    distributed actor Stock: HubProcess {
        private var free = 1
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed func reserve() { free -= 1 }
        distributed func release() { free += 1 }
        distributed func count() -> Int { free }
    }

    distributed actor Order: HubProcess {
        enum Status: Codable { case open, paid, declined, inDoubt }
        private var status = Status.open
        private var stock: Stock { get throws { try context.hub.process("stock", as: Stock.self) } }
        private var account: Account { get throws { try context.hub.process("one", as: Account.self) } }
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed func look() -> Status { status }

        // swift-format-ignore
        distributed func place() async throws {
            try await send(to: stock) { try await $0.reserve() } then: { try await $0.reserved($1) }
        }

        // swift-format-ignore
        // Doc: ExactlyOnce.md
        distributed func reserved(_ answer: SendAnswer<Void>) async throws {
            guard case .value = answer else { return status = .declined }
            try await send(to: account) { try await $0.charge(900) } then: { try await $0.charged($1) }
        }

        distributed func charged(_ answer: SendAnswer<Int>) async throws {
            switch answer {
            case .value: status = .paid
            case .thrown, .givenUp(.notExecuted):
                try await send(to: stock) { try await $0.release() }
                status = .declined
            case .givenUp: status = .inDoubt
            }
        }
        // Doc: end
    }
}

@Suite("Guide to exactly once", .live)
struct ExactlyOnceGuideTests {
    @Test("a repeated withdrawal counts once, and a transfer arrives")
    func runs() async throws {
        try await withTestCluster {
            $0.processes = [ExactlyOnceGuide.Account.self, ExactlyOnceGuide.Stock.self, ExactlyOnceGuide.Order.self]
            $0.hooks = [
                .on(.sendFailed, id: "alert") { failed in
                    let amount = try failed.arguments(Int.self)
                    print(amount, "from", failed.sender, "did not reach", failed.send.receiver, failed.outcome)
                }
            ]
        } body: { cluster in
            let one = try await cluster.hub.start(ExactlyOnceGuide.Account.self, id: "one")
            let two = try await cluster.hub.start(ExactlyOnceGuide.Account.self, id: "two")
            for _ in 0..<2 { #expect(try await ExactlyOnceGuide.withdraw(from: one, for: .init(id: "r")) == 400) }
            try await one.transfer(50, to: two)
            try await GuideCluster.until { try await two.withdraw(0) == 550 }
            #expect(try await ExactlyOnceGuide.Account.withdraw(from: two, key: "k", firstTried: Date()) == 450)

            let stock = try await cluster.hub.start(ExactlyOnceGuide.Stock.self, id: "stock")
            let order = try await cluster.hub.start(ExactlyOnceGuide.Order.self, id: "order")
            try await order.place()
            try await GuideCluster.until { try await order.look() == .declined }
            try await GuideCluster.until { try await stock.count() == 1 }
            try await ExactlyOnceGuide.retryAll(in: cluster.hub)
        }
    }
}

extension ExactlyOnceGuide {
    static func retryAll(in hub: Hub) async throws {
        for letter in try await hub.deadLetters() where !letter.needsForce {
            try await hub.retry(deadLetter: letter.id)
        }
    }
}
