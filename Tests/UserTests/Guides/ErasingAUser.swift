// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("Recipe for erasing a user", .live)
struct ErasingAUserTests {
    // Doc: ErasingAUser.md
    distributed actor Customer: Entity {
        var state: String?

        distributed func move(to address: String) { state = address }
        distributed func address() -> String? { state }
    }

    distributed actor Order: Entity {
        struct State: Codable { var user = "", item = "" }
        static var fields: [Field<State>] { [Field("user", \.user)] }
        var state = State()

        distributed func place(_ item: String, for user: String) { state = State(user: user, item: item) }
    }
    // Doc: end

    // Doc: ErasingAUser.md
    distributed actor Erasure: Entity {
        struct State: Codable { var orders: [String] = [], isDone = false }
        var state = State()

        distributed func isDone() -> Bool { state.isDone }

        distributed func begin() async throws {
            state.isDone = false
            try await scheduleStep()
        }

        distributed func step() async throws {
            let hub = context.hub
            for order in state.orders { try await hub.erase(Order.self, order) }
            try await hub.erase(Customer.self, key)
            state.orders = try await hub.query(Order.self).where(\.user == key).limit(10).keys().items
            state.isDone = state.orders.isEmpty
            if !state.isDone { try await scheduleStep() }
        }

        private func scheduleStep() async throws {
            try await schedule("step", after: .seconds(1), deadline: .seconds(120)) { try await $0.step() }
        }
    }
    // Doc: end

    @Test(
        "a user's entities are erased and another's stay, although a step is lost in a crash",
        arguments: [CrashStep.before(save: 2, of: "Erasure:u-1"), .before(save: 3, of: "Erasure:u-1")])
    func erases(step: CrashStep) async throws {
        try await withCrashAtEverySave(only: step, logger: GuideCluster.logger) {
            try await withTestCluster(nodes: 1, store: .shared) {
                $0.processes = [Customer.self, Order.self, Erasure.self]
            } body: { cluster in
                let hub = cluster.hub
                try await hub[Customer.self, "u-1"].move(to: "1 Elm Street")
                for (order, user) in ["o-1": "u-1", "o-2": "u-1", "o-3": "u-2"] {
                    try await hub[Order.self, order].place("tea", for: user)
                }
                // Doc: ErasingAUser.md
                try await hub[Erasure.self, "u-1"].begin()
                // Doc: end
                try await cluster.advance(by: .seconds(60))
                #expect(try await hub[Erasure.self, "u-1"].isDone())
                #expect(try await hub[Customer.self, "u-1"].address() == nil)
                #expect(try await hub.query(Order.self).keys().items == ["o-3"])
            }
        }
    }
}
