// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub

struct Message: Codable, Sendable {
    var number: Int
    var author: String
    var text: String
}

/// What a visitor sees. As an event, it has only the new messages, and the list of users if that has changed.
struct Scene: Codable, Sendable {
    var messages: [Message] = []
    var online: [String]?
}

/// A room of the chat. It keeps its last messages for those who enter, and knows who is there.
distributed actor Room: PresenceTracking {
    typealias Event = Scene
    var state: [Message] = []

    distributed var scene: Scene { Scene(messages: state, online: present) }

    distributed func post(_ text: String, by author: String) -> Int {
        let message = Message(number: (state.last?.number ?? 0) + 1, author: author, text: text)
        state = state.suffix(99) + [message]
        publish(Scene(messages: [message]))
        return message.number
    }

    func presenceChanged(joined: [String], left: [String]) { publish(Scene(online: present)) }
}
