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
        for entry in hub.knownChildren(tagged: "open") { print(entry.id) }
        // Doc: end
    }

    static func broadcast(in hub: Hub) async throws -> BroadcastResult<Void> {
        // Doc: RegistryAndTags.md
        let result = try await hub.broadcast(tagged: "open", as: Room.self) {
            try await $0.announce("closing in ten minutes")
        }
        for (id, error) in result.failures { print("\(id): \(error)") }
        // Doc: end
        return result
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
            #expect(try await RegistryAndTagsGuide.broadcast(in: hubs[1]).get().map(\.key) == ["chess-1"])
            try await RegistryAndTagsGuide.metadata(in: hubs[0])
            #expect(Set(hubs[0].knownChildren(tagged: "chess").map(\.id)) == ["chess-1", "chess-2"])
            #expect(hubs[0].knownChild("chess-2")?.metadata["owner"] == "grace")
        }
    }
}
