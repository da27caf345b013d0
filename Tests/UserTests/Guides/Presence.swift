// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubClient
import HubGateway
import ProcessHub

/// `PresenceTests` runs such a room.
enum PresenceGuide {
    // Doc: Presence.md
    distributed actor Room: PresenceTracking {
        typealias Event = [String]
        var state: [String: HubClock.Instant] = [:]

        distributed var online: [String] { present }
        distributed func lastSeen(_ user: String) -> HubClock.Instant? { state[user] }

        func presenceChanged(joined: [String], left: [String]) {
            for user in left { state[user] = context.clock.now }
            publish(present)
        }
    }
    // Doc: end

    static func expose(through gateway: Gateway<AppsGuide.Account>) throws {
        // Doc: Presence.md
        let online = Live<[String], [String]>("room.online") { users, event in users = event }
        try gateway[Room.self].expose(online, allow: { _, _ in true }) { try await $0.online }
        // Doc: end
    }
}
