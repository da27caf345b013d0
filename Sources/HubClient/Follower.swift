// SPDX-License-Identifier: Apache-2.0

internal import Foundation

/// One feed of a stream: a type-erased ``FeedMachine``, with the sequence that it yields to.
protocol Follower: AnyObject {
    var request: Wire.Feed { get }
    var isList: Bool { get }
    /// Whether the gateway's results come in time: the feed is live or `incomplete`.
    var isCurrent: Bool { get }
    /// The commands that a list may lack. The sequence gets any change of what the list shows.
    var pending: PendingCommands { get set }
    /// Passes the present state to the list's view.
    var showing: @Sendable () async -> Void { get }
    /// Applies an event. Returns `false` if the stream must be reopened for a snapshot.
    func take(_ message: EventParser.Message) -> Bool
    func fail(_ code: String)
}

extension Follower {
    /// Adds a command to a list, with those of its updates that are for this list.
    func expect(_ key: String, _ optimistic: [OptimisticUpdate]) {
        let updates = optimistic.filter { $0.list == request.name }.compactMap { $0.update(request.id) }
        let all: PendingCommands.Update = { value in for update in updates { update(&value) } }
        pending.add(key, updates.isEmpty ? nil : all)
    }

    /// Returns whether the list is live or `incomplete`, and has yet to show the command with this key.
    func lacks(_ key: String) -> Bool { isCurrent && !pending.isBehind && pending.lacks(key) }
}

final class TypedFollower<Value: Codable & Sendable, Event: Codable & Sendable>: Follower {
    let isList: Bool
    private var machine: FeedMachine<Value, Event>
    private var commands = PendingCommands()
    /// The value of `commands`, and its version.
    private var list: (value: Value?, version: Int) = (nil, 0)
    private var changes = 0
    private let source: AsyncStream<LiveState<Value>>.Continuation
    private let show: @Sendable (LiveState<Value>) async -> Void

    init(
        _ machine: FeedMachine<Value, Event>, _ source: AsyncStream<LiveState<Value>>.Continuation, isList: Bool,
        show: @escaping @Sendable (LiveState<Value>) async -> Void
    ) {
        self.machine = machine
        self.source = source
        self.isList = isList
        self.show = show
    }

    var request: Wire.Feed { machine.request }
    var isCurrent: Bool { machine.state.isLive || machine.state.failure == Wire.incomplete }
    var showing: @Sendable () async -> Void { { [show, state] in await show(state) } }

    var pending: PendingCommands {
        get { commands }
        set {
            let isNews = newValue.version != commands.version || newValue.isBehind != commands.isBehind
            commands = newValue
            if isNews { publish() }
        }
    }

    func take(_ message: EventParser.Message) -> Bool {
        if message.name == "shown" {
            let keys = (try? Wire.decode([String].self, at: "keys", in: message.data)) ?? []
            pending.shown(keys, isFailing: !isCurrent && machine.state.failure != Wire.behind)
            return true
        }
        let isTaken = machine.take(message)
        let isResult = isList && ["snapshot", "event"].contains(message.name) && machine.request.after != nil
        if isResult, let result = machine.state.value { commands.received(result) }
        publish()
        return isTaken
    }

    func fail(_ code: String) {
        guard machine.state.failure != code else { return }
        machine.state.failure = code
        publish()
    }

    private var state: LiveState<Value> {
        let failure = commands.isBehind && isCurrent ? Wire.behind : machine.state.failure
        return LiveState(value: isList ? list.value : machine.state.value, failure: failure, number: changes)
    }

    private func publish() {
        if list.version != commands.version { list = (commands.value.flatMap { $0 as? Value }, commands.version) }
        changes += 1
        source.yield(state)
    }
}
