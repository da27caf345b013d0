// SPDX-License-Identifier: Apache-2.0

import HubTesting
import ProcessHub
import TestSupport
import Testing

enum RegistryAndTagsGuide {
    typealias Cart = EntitiesGuide.Cart

    static func find(in hub: Hub) async throws -> (host: NodeName?, carts: [String]) {
        // Doc: RegistryAndTags.md
        let cart = hub[Cart.self, "ada"]
        _ = try await cart.add("tea")

        let host = try await hub.locate("Cart:ada")?.host?.node
        let carts = try await hub.query(Cart.self).keys().items
        // Doc: end
        return (host, carts)
    }

    static func tags(in hub: Hub) async throws {
        // Doc: RegistryAndTags.md
        try await hub.start(Room.self, id: "chess-1", .init(seats: 2), tags: ["chess", "open"])
        for entry in hub.knownChildren(tagged: "open") {
            try await hub.process(entry.id, as: Room.self).announce("closing in ten minutes")
        }
        // Doc: end
    }

    static func metadata(in hub: Hub) async throws {
        // Doc: RegistryAndTags.md
        try await hub.start(Room.self, id: "chess-2", .init(seats: 2), metadata: ["owner": "ada", "rated": true])
        try await hub.update("chess-2", metadata: ["owner": "grace", "rated": true], tags: ["chess"])
        // Doc: end
    }
}

@Suite("Guide to registry and tags", .live)
struct RegistryAndTagsTests {
    @Test("an entity on another node is located and queried")
    func entity() async throws {
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = [RegistryAndTagsGuide.Cart.self]
        } body: { cluster in
            let found = try await RegistryAndTagsGuide.find(in: cluster.hub)
            #expect(found.host == "a")
            #expect(found.carts == ["ada"])
        }
    }

    @Test("children are found by tag with their latest metadata on the node that updated them")
    func rooms() async throws {
        try await GuideCluster.run(["a", "b"], hub: StartingAndStoppingGuide.hub) { hubs in
            try await RegistryAndTagsGuide.tags(in: hubs[0])
            try await RegistryAndTagsGuide.metadata(in: hubs[0])
            #expect(Set(hubs[0].knownChildren(tagged: "chess").map(\.id)) == ["chess-1", "chess-2"])
            #expect(hubs[0].knownChild("chess-2")?.metadata["owner"] == "grace")
        }
    }
}
