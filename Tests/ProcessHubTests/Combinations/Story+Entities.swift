// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub

distributed actor StoryEntity: Entity {
    var state = 0

    distributed func add(_ number: Int) throws -> Int {
        state += number
        if number < 0 { throw Story.Fault(description: "negative") }
        return state
    }
}

extension Combination {
    /// An entity has one state, and names no nodes.
    var hasEntities: Bool { !isActiveActive && distribution != .guided }
}

extension Story {
    /// An entity goes to the node that is killed next. Each node adds one to it, after a call that throws.
    func useEntities() async throws {
        guard settings.hasEntities else { return }
        let id = hub[StoryEntity.self, "e"].id.child
        _ = try await hub[StoryEntity.self, "e"].add(0)
        try await hub.move(id, to: "c")
        for (place, hub) in nodes.hubs.enumerated() {
            _ = try? await hub[StoryEntity.self, "e"].add(-10)
            let count = try await hub[StoryEntity.self, "e"].add(1)
            try demand(count == place + 1, "the entity counts \(count), not \(place + 1)")
        }
    }

    func countEntities() async throws {
        guard settings.hasEntities else { return }
        let count = try await hub[StoryEntity.self, "e"].add(0)
        let kept = settings.store != .noStore || settings.instances > 1 ? 3 : 0
        try demand(count == kept, "the entity counts \(count), not \(kept)")
    }
}
