// SPDX-License-Identifier: Apache-2.0

import ProcessHub
import TestSupport
import Testing

enum ConfiguringTheHubGuide {
    typealias Cart = ReplicatingProcessesGuide.Cart

    static func hub(on node: Node) throws -> Hub {
        // Doc: ConfiguringTheHub.md
        let hub = try Hub("carts", on: node) {
            $0.processes = [Cart.self]
            $0.children = [Child(Cart.self, id: "lost-and-found")]
            $0.redundancy = .replicated(2)
            $0.partition = .majority
            $0.restarts.longestWait = .seconds(10)
        }
        // Doc: end
        return hub
    }
}

@Suite("Guide to the configuration of a hub", .live)
struct ConfiguringTheHubTests {
    @Test("each value in the guide's tables is valid, and a declared child runs")
    func values() async throws {
        _ = try Hub("all", on: Node(name: "n")) {
            $0.undeclaredChildren = .stop(after: .seconds(60))
            $0.distribution = .loadBalancer(
                history: 30, decay: 0.9, interval: .seconds(10), movesOnJoin: false)
            $0.migration = .hotSwap(retention: .seconds(5), handover: true)
            $0.migration = .coldSwap
            $0.redundancy = .everywhere(model: .activePassive, signal: .all)
            $0.partition = .staticQuorum(3, confirmAtStart: false)
            $0.partition = .dynamicQuorum(percent: 50, threshold: .seconds(30))
            $0.partition = .majority(initialSize: 1, tracksGrowth: true)
            $0.synchronization = .pubSub(interval: .seconds(15))
            $0.synchronization = .gossip(fanout: 3, interval: .seconds(15))
        }
        try await GuideCluster.run(["a"], hub: ConfiguringTheHubGuide.hub) { hubs in
            try await eventually { hubs[0].knownChild("lost-and-found")?.host != nil }
        }
    }
}
