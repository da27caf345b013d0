// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

enum ExactlyOnceGuide {
    struct Overdrawn: Error {}
    struct Request { var id: String }

    static func withdraw(from account: Account, for request: Request) async throws -> Int {
        // Doc: ExactlyOnce.md
        let balance = try await withIdempotencyKey(request.id) { try await account.withdraw(100) }
        // Doc: end
        return balance
    }

    distributed actor Account: Handover {
        // Doc: ExactlyOnce.md
        static var keyRetention: KeyRetention { KeyRetention(time: .seconds(7 * 86_400), count: 10_000) }
        // Doc: end
        private var balance = 500
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed func withdraw(_ amount: Int) -> Int { balance -= amount; return balance }

        // Doc: ExactlyOnce.md
        distributed func transfer(_ amount: Int, to other: Account) async throws {
            guard amount <= balance else { throw Overdrawn() }
            try await send(to: other) { try await $0.credit(amount) }
            balance -= amount
        }

        distributed func credit(_ amount: Int) { balance += amount }
        // Doc: end

        func prepareHandoverState() -> Int { balance }
        func alterHandoverState(_ received: Int) { balance = received }
    }
}

@Suite("Guide to exactly once", .live)
struct ExactlyOnceGuideTests {
    @Test("a repeated withdrawal counts once, and a transfer arrives")
    func runs() async throws {
        try await withTestCluster {
            $0.processes = [ExactlyOnceGuide.Account.self]
            // Doc: ExactlyOnce.md
            $0.hooks = [
                .on(.sendFailed, id: "alert") { failed in
                    let amount = try failed.arguments(Int.self)
                    print(amount, "from", failed.sender, "did not reach", failed.send.receiver, failed.outcome)
                }
            ]
            // Doc: end
        } body: { cluster in
            let one = try await cluster.hub.start(ExactlyOnceGuide.Account.self, id: "one")
            let two = try await cluster.hub.start(ExactlyOnceGuide.Account.self, id: "two")
            for _ in 0..<2 { #expect(try await ExactlyOnceGuide.withdraw(from: one, for: .init(id: "r")) == 400) }
            try await one.transfer(50, to: two)
            try await GuideCluster.until { try await two.withdraw(0) == 550 }
        }
    }
}
