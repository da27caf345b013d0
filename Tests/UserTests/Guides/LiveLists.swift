// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubClient
import HubGateway
import HubTesting
import Hummingbird
import ProcessHub
import Synchronization
import TestSupport
import Testing

enum LiveListsGuide {
    typealias Order = QueriesGuide.Order

    struct User: Identifiable {
        let id: String
        var tenant: String { String(id.prefix(1)) }
    }

    static func follow(_ hub: Hub, show: ([FoundEntity<Order.State>]) throws -> Void) async throws {
        // Doc: LiveLists.md
        let mine = hub.query(Order.self).where(\.user == "ada").sorted(by: \.total, .descending).limit(10)
        for try await page in mine.liveStates() { try show(page.items) }
        // Doc: end
    }

    // Doc: LiveLists.md
    enum Orders {
        static let mine = LiveList<Order.Status, [Int]>("orders.mine")
    }
    // Doc: end

    static func expose(_ hub: Hub, through gateway: Gateway<User>) throws {
        // Doc: LiveLists.md
        try gateway.expose(Orders.mine, allow: { _, _ in true }) { status, user in
            hub.query(Order.self).where(\.user == user.id).where(\.status == status).liveFields(\.total)
        } show: { page, _ in
            page.items.map { _, total in total }
        }
        // Doc: end
        // Doc: GatewayReference.md
        gateway.limit(requestsPerSecond: 200) { user in user.tenant }
        // Doc: end
    }

    @MainActor static func show(with client: GatewayClient) async {
        // Doc: LiveLists.md
        let totals = Following<[Int]>()
        await totals.follow(Orders.mine, .open, with: client)
        // Doc: end
    }

    static func place(with client: GatewayClient, _ place: Command<Int, Nothing, Never>) async throws {
        // Doc: LiveLists.md
        let update = Orders.mine.optimistic { totals, status in if status == .open { totals.append(20) } }
        try await client.call(place, "o-1", 20, optimistic: [update])
        // Doc: end
    }

    static func spent(_ hub: Hub) async throws -> Int {
        // Doc: Queries.md
        let spent = try await hub.query(Order.self).where(\.user == "ada").sum(\.total)
        // Doc: end
        return spent
    }

    static func configure(_ configuration: inout HubConfiguration) {
        // Doc: Timers.md
        configuration.jobs = [
            Job("drop empty orders", every: DateComponents(hour: 3), in: .gmt, deadline: .seconds(600)) { hub in
                let empty = hub.query(Order.self).where(\.total == 0).limit(100)
                while case let keys = try await empty.keys().items, !keys.isEmpty {
                    for key in keys { try await hub[Order.self, key].dropIfEmpty() }
                }
            }
        ]
        // Doc: end
    }
}

extension QueriesGuide.Order {
    // Doc: Timers.md
    distributed func dropIfEmpty() { if state.total == 0 { context.stop() } }
    // Doc: end
}

@Suite("The guide to live lists", .live)
struct LiveListsGuideTests {
    private typealias Order = LiveListsGuide.Order
    private struct Enough: Error {}

    @Test("a list shows an order, until the nightly job drops it")
    func runs() async throws {
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = [Order.self]
            LiveListsGuide.configure(&$0)
        } body: { cluster in
            // Doc: LiveLists.md
            let count = try cluster.follow(cluster.hub.query(Order.self).liveCount())
            try await cluster.hub[Order.self, "1"].place(for: "ada", total: 20)
            #expect(try await count.value() == 1)
            // Doc: end
            try await cluster.hub[Order.self, "2"].place(for: "ada", total: 0)
            await #expect(throws: Enough.self) {
                try await LiveListsGuide.follow(cluster.hub) { if $0.map(\.total) == [20, 0] { throw Enough() } }
            }
            try await cluster.advance(by: .seconds(86_401))
            try await cluster.hub[Order.self, "1"].dropIfEmpty()
            #expect(try await count.value() == 1)
            #expect(try await LiveListsGuide.spent(cluster.hub) == 20)
        }
    }
}
