// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub

struct Message: Codable, Sendable {
    var number: Int
    var author: String
    var text: String
}

/// A room of the chat. It keeps its last messages for those who enter, and publishes each new one.
distributed actor Room: Publishing {
    typealias Event = Message
    private var messages: [Message] = []

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed var recent: [Message] { messages }

    distributed func post(_ text: String, by author: String) -> Int {
        let message = Message(number: (messages.last?.number ?? 0) + 1, author: author, text: text)
        messages = messages.suffix(99) + [message]
        publish(message)
        return message.number
    }

    func prepareHandoverState() -> [Message] { messages }
    func alterHandoverState(_ received: [Message]) { messages = received }
}
