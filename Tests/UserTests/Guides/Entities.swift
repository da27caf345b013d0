// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

enum EntitiesGuide {
    distributed actor Cart: Entity {
        var state: [String] = []
        distributed func add(_ item: String) -> Int { state.append(item); return state.count }
    }

    static func addTea(in hub: Hub) async throws -> Int {
        let count = try await hub[Cart.self, "ada"].add("tea")
        return count
    }

    // Doc: Entities.md
    struct SoldOut: Error, Codable {}

    distributed actor Concert: Entity {
        static var errors: [any (Error & Codable & Sendable).Type] { [SoldOut.self] }
        var state: [Int: String] = [:]

        distributed func book(_ seats: [Int], for buyer: String) async throws {
            for seat in seats {
                guard state[seat] == nil else { throw SoldOut() }
                state[seat] = buyer
                let ticket = "\(key), seat \(seat)"
                try await send(to: context.hub[Cart.self, buyer]) { try await $0.add(ticket) }
            }
        }
    }
    // Doc: end

    // Doc: Entities.md
    distributed actor Session: Entity {
        static var idle: Duration? { .seconds(30) }
        static var expiry: Duration? { .seconds(86_400) }
        var state: String?

        distributed func logIn(_ user: String) { state = user }
        distributed func logOut() { context.stop() }
        distributed var user: String? { state }
    }
    // Doc: end
}

@Suite("The guide to entities", .live)
struct EntitiesGuideTests {
    private typealias Guide = EntitiesGuide

    @Test("a booking with a taken seat books none, and a session ends")
    func shop() async throws {
        try await withTestCluster(nodes: 2, store: .shared, options: .movingAfterEveryCall) {
            $0.processes = [Guide.Cart.self, Guide.Concert.self, Guide.Session.self]
        } body: { cluster in
            let (concert, session) = (cluster.hub[Guide.Concert.self, "jazz"], cluster.hub[Guide.Session.self, "s"])
            try await concert.book([2], for: "bob")
            await #expect(throws: Guide.SoldOut.self) { try await concert.book([1, 2], for: "ada") }
            try await concert.book([1], for: "ada")
            try await cluster.settle()
            #expect(try await Guide.addTea(in: cluster.hub) == 2)
            #expect(try await session.user == nil)
            try await session.logIn("ada")
            #expect(try await session.user == "ada")
            try await session.logOut()
            #expect(try await session.user == nil)
        }
    }
}
