// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import ProcessHub
import TestSupport
import Testing

enum TimersGuide {
    distributed actor Auction: Handover {
        private var isOpen = true

        init(_ closes: HubClock.Instant, actorSystem: HubActorSystem) async throws {
            self.actorSystem = actorSystem
            try await schedule("close", at: closes) { try await $0.close() }
        }

        distributed func extend(by time: Duration) async throws {
            try await schedule("close", after: time) { try await $0.close() }
        }

        distributed func close() { isOpen = false }

        func prepareHandoverState() -> Bool { isOpen }
        func alterHandoverState(_ received: Bool) { isOpen = received }
    }

    distributed actor Meter: Handover {
        private var hours = 0
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed var total: Int { hours }

        // Doc: Timers.md
        distributed func watch() async throws {
            try await schedule("report", every: .seconds(3600)) { try await $0.report() }
        }

        distributed func report() { hours += 1 + context.missedTicks }
        // Doc: end

        // Doc: Timers.md
        distributed func subscribe(in zone: TimeZone) async throws {
            try await schedule("digest", every: DateComponents(hour: 9), in: zone) { try await $0.report() }
        }
        // Doc: end

        func prepareHandoverState() -> Int { hours }
        func alterHandoverState(_ received: Int) { hours = received }
    }
}

@Suite("Guide to timers", .live)
struct TimersGuideTests {
    @Test("an auction closes at its extended time, and a meter counts hours")
    func runs() async throws {
        try await withTestCluster {
            $0.processes = [TimersGuide.Auction.self, TimersGuide.Meter.self]
        } body: { cluster in
            let closes = cluster.clock.now.advanced(by: .seconds(60))
            let auction = try await cluster.hub.start(TimersGuide.Auction.self, id: "a", closes)
            let meter = try await cluster.hub.start(TimersGuide.Meter.self, id: "m")
            try await meter.watch()
            try await auction.extend(by: .seconds(5000))
            try await cluster.advance(by: .seconds(3600))
            #expect(try await cluster.hub.pending(of: "a").timerCount == 1)
            try await cluster.advance(by: .seconds(3600))
            #expect(try await cluster.hub.pending(of: "a").isEmpty)
            #expect(try await meter.total == 2)
        }
    }
}
