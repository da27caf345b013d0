// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("The guide to backfills", .live)
struct BackfillsGuideTests {
    // Doc: Backfills.md
    distributed actor Customer: Entity {
        struct State: Codable { var country = "", points = 0 }
        static var fields: [Field<State>] { [Field("country", \.country), Field("points", \.points)] }
        var state = State()

        distributed func join(in country: String) { state.country = country }

        distributed func grant(_ points: Int) {
            guard !state.country.isEmpty else { return }
            state.points += points
        }
    }
    // Doc: end

    static func configure(_ configuration: inout HubConfiguration) {
        configuration.processes = [Customer.self]
        // Doc: Backfills.md
        configuration.backfills = [
            Backfill("anniversary", of: Customer.self) {
                $0.where(\.country == "NZ")
            } call: {
                try await $0.grant(100)
            }
        ]
        // Doc: end
        configuration.backfills += [
            Backfill("thanks", of: Customer.self, after: "anniversary") {
                $0.where(\.points >= 100)
            } call: {
                try await $0.grant(10)
            }
        ]
    }

    static func apologize(in hub: Hub, show: (String) -> Void) async throws {
        let apology = Backfill("apology", of: Customer.self) { try await $0.grant(5) }
        try await hub.run(apology) { progress in show("\(progress)") }
    }

    @Test("each customer gets each bonus once")
    func once() async throws {
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = [Customer.self]
        } body: { cluster in
            for (name, country) in [("ada", "NZ"), ("bob", "UK")] {
                try await cluster.hub[Customer.self, name].join(in: country)
            }
            try await cluster.deploy { Self.configure(&$0) }
            try await eventually {
                try await cluster.advance(by: .seconds(1))
                return try await cluster.hub.progress(ofBackfill: "thanks").isDone
            }
            var shown: [String] = []
            for _ in 0..<2 { try await Self.apologize(in: cluster.hub) { shown.append($0) } }
            #expect(shown == ["done after 2 calls", "done after 2 calls"])
            #expect(try await cluster.hub.query(Customer.self).states().items.map(\.points) == [115, 5])
        }
    }
}
