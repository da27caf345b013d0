// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub

enum ManualDistributionGuide {
    distributed actor Shop: HubProcess {
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    }

    // Doc: Strategies.md
    distributed actor SearchIndex: HubProcess {
        static var lostNodeGrace: Duration { .seconds(60) }

        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    }
    // Doc: end

    static func startInEurope(_ hub: Hub) async throws {
        // Doc: Strategies.md
        try await hub.start(Shop.self, id: "paris", requires: ["region": "eu"])
        // Doc: end
    }

    static func balance(_ hub: Hub) async throws {
        // Doc: Strategies.md
        try await hub.start(Shop.self, id: "flagship", cost: 20)
        // Doc: end
        // Doc: Strategies.md
        let result = try await hub.rebalance()
        for (move, error) in result.failures { print("\(move.id) is not on \(move.to): \(error)") }
        // Doc: end
    }

    static func hub(on node: Node) throws -> Hub {
        // Doc: Strategies.md
        let hub = try Hub("shops", on: node) {
            $0.processes = [Shop.self]
            $0.distribution = .guided
            $0.children = [Child(Shop.self, id: "head-office", on: ["berlin"])]
        }
        // Doc: end
        return hub
    }
}
