// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub

struct Message: Codable, Sendable {
    var number: Int
    var author: String
    var text: String
}

/// A room of the chat: its last messages, numbered without a gap.
distributed actor Room: Handover {
    /// Long-polling readers must not block posts.
    static var turns: Turns { .concurrent }
    /// Reading twice does no harm.
    static var idempotent: Set<MethodName> { ["messages(after:)"] }

    private var messages: [Message] = []
    private var listeners: [CheckedContinuation<Void, Never>] = []

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func post(_ text: String, by author: String) -> Int {
        let number = (messages.last?.number ?? 0) + 1
        messages.append(Message(number: number, author: author, text: text))
        if messages.count > 1_000 { messages.removeFirst() }
        wakeListeners()
        return number
    }

    /// Returns the messages after the given one, waiting briefly if there are none.
    distributed func messages(after number: Int) async -> [Message] {
        if (messages.last?.number ?? 0) <= number {
            await withCheckedContinuation { listeners.append($0) }
        }
        return messages.filter { $0.number > number }
    }

    /// Keep polls short: a room can move only after its running calls finish.
    func run() async throws {
        defer { wakeListeners() }
        while true {
            try await Task.sleep(for: .milliseconds(250))
            wakeListeners()
        }
    }

    private func wakeListeners() {
        for listener in listeners { listener.resume() }
        listeners = []
    }

    func prepareHandoverState() -> [Message] { messages }
    func alterHandoverState(_ received: [Message]) { messages = received }
}
