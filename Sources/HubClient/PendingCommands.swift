// SPDX-License-Identifier: Apache-2.0

/// Decides what a list shows while the client's commands are under way: a result, and over it the optimistic updates of
/// the commands that it lacks. `client.js` has the same machine.
///
/// A result that comes while a command may have run does not say whether it has the command. So it is held back until
/// that is known of each command with an update: from `shown`, a failure, or a stream opened after the answer.
struct PendingCommands {
    typealias Update = @Sendable (inout any Sendable) -> Void

    private enum Stage {
        /// No attempt can have run. Next: `sent`.
        case unsent
        /// An attempt may have run. Next: any other.
        case sent
        /// It has run. Next: `due` or `shown`.
        case answered
        /// The next result has it. Next: `shown`.
        case due
        /// The newest result has it. It is removed when the list takes that result.
        case shown

        var isUnanswered: Bool { self == .unsent || self == .sent }
    }

    private struct Command {
        let key: String
        var update: Update?
        var stage = Stage.unsent
        /// Whether the newest result came when it may have run.
        var isUnclear = false
        /// Since its answer.
        var ticks = 0
    }

    /// The result under the updates, and a newer one.
    private var base: (any Sendable)?
    private var held: (any Sendable)?
    private var heldTicks = 0
    /// In the order of the calls.
    private var commands: [Command] = []
    /// Grows whenever ``value`` may have changed.
    private(set) var version = 0

    var value: (any Sendable)? {
        guard var value = base else { return nil }
        for command in commands { command.update?(&value) }
        return value
    }

    var isEmpty: Bool { commands.isEmpty }
    var isBehind: Bool { heldTicks >= ClientLimits.behindTicks }
    /// Whether an answered command has waited so long that its `shown` is probably lost.
    var needsStream: Bool { commands.contains { $0.stage == .answered && $0.ticks >= ClientLimits.answerTicks } }

    /// Whether the caller of a command still has to wait for the list.
    func lacks(_ key: String) -> Bool {
        commands.contains { $0.key == key && !($0.stage == .shown && $0.update != nil) }
    }

    mutating func add(_ key: String, _ wanted: Update?) {
        let update = commands.count { $0.stage != .shown } < ClientLimits.pendingCommands ? wanted : nil
        commands.append(Command(key: key, update: update))
        if update != nil { version += 1 }
    }

    /// An attempt is about to leave, or none so far has run.
    mutating func attempted(_ key: String, mayRun: Bool) {
        guard let index = unanswered(key) else { return }
        commands[index].stage = mayRun ? .sent : .unsent
        if !mayRun { commands[index].isUnclear = false }
        settle()
    }

    mutating func answered(_ key: String) {
        if let index = unanswered(key) { commands[index].stage = .answered }
    }

    /// The caller waits no longer, and the list lacks the command.
    ///
    /// - Returns: whether to reopen the stream.
    mutating func timedOut(_ key: String) -> Bool {
        if held != nil { heldTicks = max(heldTicks, ClientLimits.behindTicks) }
        return commands.contains { $0.key == key && $0.stage != .shown }
    }

    /// The call has returned or failed. The update of a command that has run stays.
    mutating func ended(_ key: String) {
        remove { $0.key == key && ($0.update == nil || $0.stage.isUnanswered) }
        settle()
    }

    /// All later results are of a stream that is requested from now on.
    mutating func reopened() {
        for index in commands.indices where commands[index].stage == .answered { commands[index].stage = .due }
    }

    mutating func received(_ result: any Sendable) {
        held = result
        for index in commands.indices {
            if commands[index].stage == .due { commands[index].stage = .shown }
            commands[index].isUnclear = [.sent, .answered].contains(commands[index].stage)
            // A list without a value does not wait. It shows the command when a result has it.
            if commands[index].isUnclear, base == nil { commands[index].update = nil }
        }
        settle()
    }

    /// - Parameter isFailing: whether the gateway has sent an error in place of the result.
    mutating func shown(_ keys: [String], isFailing: Bool) {
        for index in commands.indices where commands[index].stage != .shown && keys.contains(commands[index].key) {
            commands[index].stage = isFailing ? .due : .shown
        }
        settle()
    }

    mutating func tick() {
        for index in commands.indices where commands[index].stage == .answered { commands[index].ticks += 1 }
        if held != nil { heldTicks += 1 }
        guard heldTicks >= ClientLimits.holdTicks else { return }
        // Guess that the result has the commands that have run, and lacks the others.
        for index in commands.indices where commands[index].isUnclear {
            if !commands[index].stage.isUnanswered { commands[index].update = nil }
            commands[index].isUnclear = false
        }
        settle()
    }

    /// Takes the newest result, and removes the commands that it has, unless it is unclear which those are.
    private mutating func settle() {
        if commands.contains(where: { $0.update != nil && $0.isUnclear && $0.stage != .shown }) { return }
        remove { $0.stage == .shown }
        guard let result = held.take() else { return }
        base = result
        heldTicks = 0
        version += 1
    }

    private func unanswered(_ key: String) -> Int? { commands.firstIndex { $0.key == key && $0.stage.isUnanswered } }

    private mutating func remove(where matches: (Command) -> Bool) {
        if commands.contains(where: { matches($0) && $0.update != nil }) { version += 1 }
        commands.removeAll(where: matches)
    }
}
