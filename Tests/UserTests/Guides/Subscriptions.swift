// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

enum SubscriptionsGuide {
    // Doc: Subscriptions.md
    distributed actor Room: Entity, Publishing {
        enum Event: Codable, Sendable, Equatable { case joined(String), said(String) }
        var state: [String] = []

        distributed var members: [String] { state }
        distributed func say(_ text: String) { publish(.said(text)) }

        distributed func join(_ name: String) {
            state.append(name)
            publish(.joined(name))
        }
    }
    // Doc: end

    static func follow(_ room: Room, show: (Room.Event) -> Void) async throws {
        // Doc: Subscriptions.md
        for try await event in room.events() { show(event.value) }
        // Doc: end
    }
}

@Suite("Guide to subscriptions", .live)
struct SubscriptionsGuideTests {
    @Test("a reader gets the members and what follows, and another resumes from there")
    func runs() async throws {
        try await withTestCluster {
            $0.processes = [SubscriptionsGuide.Room.self]
        } body: { cluster in
            let room = cluster.hub[SubscriptionsGuide.Room.self, "lobby"]
            try await room.join("ann")
            // Doc: Subscriptions.md
            let (members, changes) = try await room.subscribe { try await $0.members }
            // Doc: end
            try await room.say("hello")
            #expect(members == ["ann"])
            #expect(try await changes.take(1) == [.said("hello")])
            let lastEventID = try #require(changes.start).description
            // Doc: Subscriptions.md
            let events = room.events(after: EventCursor(lastEventID))
            // Doc: end
            #expect(try await events.take(1) == [.said("hello")])
        }
    }
}

extension SubscriptionsGuide.Room {
    // Doc: Subscriptions.md
    static var eventRetention: EventRetention { EventRetention(count: 10_000, bytes: 4 << 20) }
    // Doc: end
}
