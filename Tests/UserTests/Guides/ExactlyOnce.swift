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
        // Doc: ExactlyOnce.md
        let balance = try await withIdempotencyKey(request.id) { try await account.withdraw(100) }
        // Doc: end
        return balance
    }

    distributed actor Account: Entity {
        static var errors: [any (Error & Codable & Sendable).Type] { [Overdrawn.self] }
        // Doc: ExactlyOnce.md
        static var keyRetention: KeyRetention { KeyRetention(time: .seconds(7 * 86_400), count: 10_000) }
        // Doc: end
        var state = 500
        distributed func withdraw(_ amount: Int) -> Int { state -= amount; return state }

        static func withdraw(from account: Account, key: String, firstTried: Date) async throws -> Int {
            // Doc: ExactlyOnce.md
            try await withIdempotencyKey(key, born: firstTried) { try await account.withdraw(100) }
            // Doc: end
        }

        // Doc: Sends.md
        distributed func transfer(_ amount: Int, to other: Account) async throws {
            guard amount <= state else { throw Overdrawn() }
            state -= amount
            try await send(to: other) { try await $0.credit(amount) }
        }
        // Doc: end

        distributed func credit(_ amount: Int) { state += amount }

        distributed func charge(_ amount: Int) throws -> Int {
            guard amount <= state else { throw Overdrawn() }
            return withdraw(amount)
        }
    }

    distributed actor Stock: Entity {
        var state = 1
        distributed func reserve() { state -= 1 }
        distributed func release() { state += 1 }
        distributed func count() -> Int { state }
    }

    distributed actor Order: Entity {
        enum Status: Codable { case open, paid, declined, inDoubt }
        var state = Status.open
        private var stock: Stock { context.hub[Stock.self, "stock"] }
        private var account: Account { context.hub[Account.self, "one"] }
        distributed func look() -> Status { state }

        // swift-format-ignore
        distributed func place() async throws {
            try await send(to: stock) { try await $0.reserve() } then: { try await $0.reserved($1) }
        }

        // swift-format-ignore
        distributed func reserved(_ answer: SendAnswer<Void>) async throws {
            guard case .value = answer else { return state = .declined }
            try await send(to: account) { try await $0.charge(900) } then: { try await $0.charged($1) }
        }

        distributed func charged(_ answer: SendAnswer<Int>) async throws {
            switch answer {
            case .value: state = .paid
            case .thrown, .givenUp(.notExecuted):
                try await send(to: stock) { try await $0.release() }
                state = .declined
            case .givenUp: state = .inDoubt
            }
        }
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
            let one = cluster.hub[ExactlyOnceGuide.Account.self, "one"]
            let two = cluster.hub[ExactlyOnceGuide.Account.self, "two"]
            for _ in 0..<2 { #expect(try await ExactlyOnceGuide.withdraw(from: one, for: .init(id: "r")) == 400) }
            try await one.transfer(50, to: two)
            try await eventually { try await two.withdraw(0) == 550 }
            #expect(try await ExactlyOnceGuide.Account.withdraw(from: two, key: "k", firstTried: Date()) == 450)

            let stock = cluster.hub[ExactlyOnceGuide.Stock.self, "stock"]
            let order = cluster.hub[ExactlyOnceGuide.Order.self, "order"]
            try await order.place()
            try await eventually { try await order.look() == .declined }
            try await eventually { try await stock.count() == 1 }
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
