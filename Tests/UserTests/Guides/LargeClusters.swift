// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub
import TestSupport
import Testing

enum LargeClustersGuide {
    typealias Cart = StateHandoverGuide.Cart

    static func host(in hub: Hub) async throws -> ChildHost? {
        let host = try await hub.locate("Cart:ada")?.host
        return host
    }

    static func hub(on node: Node) throws -> Hub {
        let hub = try Hub("carts", on: node) {
            $0.processes = [Cart.self]
            $0.synchronization = .gossip(fanout: 3)
        }
        return hub
    }

    struct ByZone: SynchronizationStrategy {
        func recipients(of node: Member, among members: [Member]) -> [NodeName] {
            let near = members.filter { $0.traits.zone == node.traits.zone }
            guard node.name == near.first?.name else { return near.map(\.name) }
            var zones: Set<String?> = []
            let first = members.filter { zones.insert($0.traits.zone).inserted }
            return (near + first).map(\.name)
        }
    }
}

@Suite("Guide to large clusters", .live)
struct LargeClustersTests {
    /// One node tells everybody, the others one member each.
    private func hub(on node: Node) throws -> Hub {
        if node.name == "a" { return try LargeClustersGuide.hub(on: node) }
        return try Hub("carts", on: node) {
            $0.processes = [LargeClustersGuide.Cart.self]
            $0.synchronization = node.name == "b" ? .pubSub() : .gossip(fanout: 1)
        }
    }

    @Test("a process started on one node can be called from all others")
    func gossip() async throws {
        try await GuideCluster.run(["a", "b", "c", "d"], hub: hub) { hubs in
            try await hubs[0].start(LargeClustersGuide.Cart.self, id: "c-1")
            for hub in hubs { try await eventually { hub.knownChild("c-1")?.hosts.count == 1 } }
            for (place, hub) in hubs.enumerated() {
                let cart = try hub.process("c-1", as: LargeClustersGuide.Cart.self)
                #expect(try await cart.add("tea") == place + 1)
            }
        }
    }

    @Test("a strategy that would never compare anything is refused")
    func interval() {
        let node = Node(name: "a")
        #expect(throws: HubError.self) {
            try Hub("carts", on: node) { $0.synchronization = .gossip(interval: .zero) }
        }
    }
}
