// SPDX-License-Identifier: Apache-2.0

import ProcessHub
import TestSupport
import Testing

enum RegistryAndTagsGuide {
    static func look(in hub: Hub) {
        if let entry = hub.knownChild("lobby") {
            print(entry.kind, entry.host?.node ?? "being started", entry.tags, entry.metadata)
        }
    }

    static func tags(in hub: Hub) async throws {
        // Doc: RegistryAndTags.md
        try await hub.start(Room.self, id: "chess-1", .init(seats: 2), tags: ["chess", "open"])
        for entry in hub.tagged("open") {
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
    @Test("children are found by tag with their latest metadata on the node that updated them")
    func rooms() async throws {
        try await GuideCluster.run(["a", "b"], hub: StartingAndStoppingGuide.hub) { hubs in
            RegistryAndTagsGuide.look(in: hubs[0])
            try await RegistryAndTagsGuide.tags(in: hubs[0])
            try await RegistryAndTagsGuide.metadata(in: hubs[0])
            #expect(Set(hubs[0].tagged("chess").map(\.id)) == ["chess-1", "chess-2"])
            #expect(hubs[0].knownChild("chess-2")?.metadata["owner"] == "grace")
        }
    }
}
