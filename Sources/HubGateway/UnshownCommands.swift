// SPDX-License-Identifier: Apache-2.0

internal import HubClient
internal import ProcessHub
internal import Synchronization

/// For the gateway's metrics, measures how long a client's live lists take to show each of its commands. A command's
/// time ends when the last of the client's lists in this stream has shown it, failed or ended.
final class UnshownCommands: Sendable {
    /// The command's name and duration, from the gateway that answered it.
    struct Answered: Codable {
        let name: String
        let microseconds: UInt32
    }

    private struct Command {
        let meter: EndpointMeter
        let answer: Duration
        let since = ContinuousClock.now
        var lists: Set<Int>
    }

    private struct State {
        /// The client of each list, by the index of the list's feed.
        var clients: [Int: String] = [:]
        var commands: [String: Command] = [:]
        /// Hashes of the recent keys, so that a slow list does not start timing a command that has already ended.
        var begun: [Int] = []
    }

    private let state = Mutex(State())

    func add(list: Int, of client: String?) { state.withLock { $0.clients[list] = client } }

    func remove(list: Int) {
        state.withLock { $0.clients[list] = nil }
        end(in: list) { _ in true }
    }

    /// Starts timing a command. Each of the client's lists calls this, and only the first call counts.
    func begin(_ key: String, _ answered: Answered, of client: String?, on meter: EndpointMeter) {
        state.withLock { state in
            guard !state.begun.contains(key.hashValue), state.commands.count < Limits.awaitedCommands else { return }
            state.begun = state.begun.suffix(Limits.awaitedCommands) + [key.hashValue]
            let lists = Set(state.clients.filter { $0.value == client }.keys)
            state.commands[key] = Command(meter: meter, answer: .microseconds(answered.microseconds), lists: lists)
        }
    }

    /// Notes that a list has shown the commands with these keys. Also ends the commands that clients no longer wait
    /// for.
    func end(in list: Int, where hasKey: (String) -> Bool) {
        let ended = state.withLock { state in
            for key in state.commands.keys where hasKey(key) { state.commands[key]?.lists.remove(list) }
            let ended = state.commands.filter { $1.lists.isEmpty || $1.since + ClientLimits.listTime < .now }
            for key in ended.keys { state.commands[key] = nil }
            return ended
        }
        for command in ended.values {
            command.meter.record(lists: min(.now - command.since, ClientLimits.listTime), after: command.answer)
        }
    }
}
