// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("Recipe for erasing a user", .live)
struct ErasingAUserTests {
    distributed actor Customer: Entity {
        var state: String?

        distributed func move(to address: String) { state = address }
        distributed func address() -> String? { state }
    }

    distributed actor Order: Entity {
        struct State: Codable { var user = "", item = "" }
        static var fields: [Field<State>] { [Field("user", \.user)] }
        static var history: Duration? { .seconds(3_600) }
        var state = State()

        distributed func place(_ item: String, for user: String) { state = State(user: user, item: item) }
    }

    // Doc: ErasingAUser.md
    distributed actor Room: Entity, Publishing {
        struct Event: Codable, Sendable { var user: String, text: String }
        struct State: Codable { var lines: [Event] = [], authors: [String] = [] }
        static var fields: [Field<State>] { [Field("authors", \.authors)] }
        var state = State()

        distributed func say(_ line: Event) {
            state.lines.append(line)
            if !state.authors.contains(line.user) { state.authors.append(line.user) }
            publish(line)
        }

        distributed func forget(_ user: String) throws {
            state.lines.removeAll { $0.user == user }
            state.authors.removeAll { $0 == user }
            try dropEvents()
        }
    }
    // Doc: end

    // Doc: ErasingAUser.md
    distributed actor Erasure: Entity {
        var state = false

        distributed func isDone() -> Bool { state }

        distributed func begin() async throws {
            state = false
            try await schedule("step", after: .seconds(1), deadline: .seconds(600)) { try await $0.step() }
        }

        distributed func step() async throws {
            let hub = context.hub
            try await hub.erase(Customer.self, key)
            let rooms = try await hub.query(Room.self).where(\.authors, contains: key).limit(100).keys().items
            for room in rooms { try await hub[Room.self, room].forget(key) }
            let orders = hub.query(Order.self).where(\.user == key)
            guard try await orders.eraseAll() == 0, rooms.isEmpty else { return try await begin() }
            state = true
        }
    }
    // Doc: end

    @Test(
        "a user's entities are erased and another's stay, although a step is lost in a crash",
        arguments: [CrashStep.before(save: 2, of: "Erasure:u-1"), .before(save: 3, of: "Erasure:u-1")])
    func erases(step: CrashStep) async throws {
        try await withCrashAtEverySave(only: step, logger: GuideCluster.logger) {
            try await withTestCluster(nodes: 1, store: .shared) {
                $0.processes = [Customer.self, Order.self, Room.self, Erasure.self]
            } body: { cluster in
                let hub = cluster.hub
                try await hub[Customer.self, "u-1"].move(to: "1 Elm Street")
                let room = hub[Room.self, "lobby"]
                try await room.say(.init(user: "u-1", text: "hello"))
                for (order, user) in ["o-1": "u-1", "o-2": "u-1", "o-3": "u-2"] {
                    try await hub[Order.self, order].place("tea", for: user)
                }
                try await hub.stop("Order:o-2")
                // Doc: ErasingAUser.md
                try await hub[Erasure.self, "u-1"].begin()
                // Doc: end
                try await cluster.advance(by: .seconds(60))
                #expect(try await hub[Erasure.self, "u-1"].isDone())
                #expect(try await hub[Customer.self, "u-1"].address() == nil)
                #expect(try await hub.query(Order.self).keys().items == ["o-3"])
                #expect(try await hub.history(of: Order.self, "o-2").entries.isEmpty)
                let error = await #expect(throws: HubError.self) {
                    for try await _ in room.events(after: .start) { break }
                }
                #expect(error?.code == .fellBehind)
            }
        }
    }
}
