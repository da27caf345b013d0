// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import ProcessHub
import TestSupport
import Testing

enum TimersGuide {
    // Doc: Timers.md
    distributed actor Auction: Entity {
        struct State: Codable { var price = 0, isOpen = true }
        var state = State()

        distributed func bid(_ price: Int) async throws {
            guard state.isOpen, price > state.price else { return }
            state.price = price
            try await schedule("close", after: .seconds(60)) { try await $0.close() }
        }

        distributed func close() { state.isOpen = false }
        distributed var isOpen: Bool { state.isOpen }
    }
    // Doc: end

    distributed actor Meter: Entity {
        var state = 0
        distributed var total: Int { state }

        // Doc: Timers.md
        distributed func watch() async throws {
            try await schedule("report", every: .seconds(3600)) { try await $0.report() }
        }

        distributed func report() { state += 1 + context.missedTicks }
        // Doc: end

        // Doc: Timers.md
        distributed func subscribe(in zone: TimeZone) async throws {
            try await schedule("digest", every: DateComponents(hour: 9), in: zone) { try await $0.report() }
        }
        // Doc: end
    }
}

@Suite("Guide to timers", .live)
struct TimersGuideTests {
    @Test("an auction closes a minute after its last bid, and a meter counts hours")
    func runs() async throws {
        try await withTestCluster {
            $0.processes = [TimersGuide.Auction.self, TimersGuide.Meter.self]
        } body: { cluster in
            let auction = cluster.hub[TimersGuide.Auction.self, "a"]
            let meter = cluster.hub[TimersGuide.Meter.self, "m"]
            try await meter.watch()
            for price in 1...2 {
                try await auction.bid(price)
                try await cluster.advance(by: .seconds(40))
                #expect(try await auction.isOpen)
            }
            try await cluster.advance(by: .seconds(7200))
            #expect(try await !auction.isOpen)
            #expect(try await meter.total == 2)
        }
    }
}
