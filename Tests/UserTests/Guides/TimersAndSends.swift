// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

enum TimersAndSendsGuide {
    // Doc: TimersAndSends.md
    struct Refused: Error, Codable {}

    distributed actor Shelf: Entity {
        static var errors: [any (Error & Codable & Sendable).Type] { [Refused.self] }
        var state = 10

        distributed func count() -> Int { state }
        distributed func change(by amount: Int) throws {
            state += amount
            if state < 0 { throw Refused() }
        }
    }

    distributed actor Order: Entity {
        struct State: Codable { var item = "", isReserved = false }
        static var errors: [any (Error & Codable & Sendable).Type] { [Refused.self] }
        var state = State()
        var shelf: Shelf { context.hub[Shelf.self, state.item] }

        distributed func place(_ item: String) async throws {
            state.item = item
            try await send(to: shelf) {
                try await $0.change(by: -1)
            } then: {
                try await $0.reserved($1)
            }
        }

        distributed func reserved(_ answer: SendAnswer<Void>) async throws {
            guard case .value = answer else { return }
            state.isReserved = true
            try await schedule("lapse", after: .seconds(3600)) { try await $0.lapse() }
        }

        distributed func pay() throws {
            guard state.isReserved else { throw Refused() }
            cancel(timer: "lapse")
        }

        distributed func lapse() async throws {
            state.isReserved = false
            try await send(to: shelf) { try await $0.change(by: 1) }
        }
    }
    // Doc: end

    static func place(in hub: Hub) async throws {
        // Doc: TimersAndSends.md
        try await withIdempotencyKey("request-17") { try await hub[Order.self, "o-1"].place("tea") }
        // Doc: end
    }
}

@Suite("Guide to timers and sends", .live)
struct TimersAndSendsTests {
    typealias Order = TimersAndSendsGuide.Order
    typealias Shelf = TimersAndSendsGuide.Shelf

    @Test("an order that is placed twice with its key, and paid, keeps one item")
    func paid() async throws {
        try await withTestCluster(nodes: 1, configure: { $0.processes = [Order.self, Shelf.self] }) { cluster in
            for _ in 1...2 { try await TimersAndSendsGuide.place(in: cluster.hub) }
            try await cluster.settle()
            try await cluster.hub[Order.self, "o-1"].pay()
            try await cluster.advance(by: .seconds(3600))
            #expect(try await cluster.hub[Shelf.self, "tea"].count() == 9)
        }
    }
}
