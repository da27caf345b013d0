// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Checks that each timer, each send and each call with an idempotency key takes effect exactly once, and that the
/// sends from one process to another arrive in order.
///
/// All three are calls of the ``CallChecker``, in which a process's state is a chain of numbered *increments*. Where
/// histories may fork, nothing is promised.
struct OnceChecker {
    /// A timer or a send. It must be executed if and only if its sender's surviving history includes `increment`.
    struct PendingMessage {
        let hub: HubID
        let sender: ChildID
        let increment: CallChecker.State
        let receiver: ChildID
        let madeAt: Time
        var isGivenUp = false
    }

    /// A sender and a receiver, between which sends keep their order.
    private struct Lane: Hashable {
        let sender: HubChild
        let receiver: ChildID

        init(_ message: PendingMessage) {
            sender = HubChild(hub: message.hub, child: message.sender); receiver = message.receiver
        }
    }

    /// How long a timer or a send may stay pending: the longest timer, and the time to wake its process.
    static let timeout: Time = .seconds(10)

    private(set) var pendingMessages: [Int: PendingMessage] = [:]
    /// The sends from one process to another, in the order in which they were made.
    private var lanes: [Lane: [Int]] = [:]
    /// For each event, which is an increment, the one before it in its log.
    var previousEvents: [CallChecker.State: CallChecker.State] = [:]

    /// The timers and call-backs that have fired.
    var timers: Set<Int> = []

    mutating func add(_ message: PendingMessage, as call: Int) {
        pendingMessages[call] = message
        if message.sender != message.receiver { lanes[Lane(message), default: []].append(call) }
    }

    mutating func giveUp(_ call: Int) { pendingMessages[call]?.isGivenUp = true }

    /// Checks for duplicates and for reordered sends. Call this before a timer, a send or a call with a key is
    /// executed.
    func willExecute(_ call: Int, on state: CallChecker.State, in hub: HostedHub, isSend: Bool) {
        let calls = hub.world.calls
        guard hub.world.losesNothing, !hub.world.mayFork else { return }
        if calls.has(state, executed: call) {
            hub.complain(.twice, "call \(call) takes effect twice")
        }
        guard isSend, let message = pendingMessages[call] else { return }
        // A state that lacks an answered call can never answer, which the ``CallChecker`` checks.
        if calls.isOutdated(state, of: message.receiver, on: hub) { return }
        let mayBeStopped = hub.world.mayBeStopped(message.receiver)
        for earlier in lanes[Lane(message)] ?? [] where earlier < call {
            // A receiver that stops may have got it in an earlier life.
            guard !(mayBeStopped ? calls.wasExecuted(earlier) : calls.has(state, executed: earlier)),
                let other = pendingMessages[earlier], !other.isGivenUp,
                calls.contains(message.increment, other.increment)
            else { continue }
            hub.complain(.lost, "send \(call) to \(message.receiver) overtakes send \(earlier)")
        }
    }

    /// At rest, a call was executed if and only if the history that made it has survived.
    ///
    /// - Parameter late: timers and sends that are still in their system states, and are judged later.
    func check(_ states: [ChildID: CallChecker.State], late: Set<Int>, on hub: HostedHub) {
        let calls = hub.world.calls
        let now = hub.world.now
        for (call, message) in pendingMessages.sorted(by: { $0.key < $1.key })
        where message.hub == hub.id && !message.isGivenUp {
            guard let sender = states[message.sender], let receiver = states[message.receiver] else { continue }
            let isOwed = calls.contains(sender, message.increment)
            let isDone = calls.has(receiver, executed: call)
            // A merge keeps the timers and sends of both states.
            if isDone, !isOwed, calls.keeps(sender, message.increment) { continue }
            // A message that ran although its cause was lost is wrong at once. One that has not run is wrong after the
            // timeout.
            if isOwed != isDone, isDone || (message.madeAt + Self.timeout <= now && !late.contains(call)) {
                let words = isOwed ? "is owed and was never executed" : "was executed, and its cause is undone"
                return hub.complain(.lost, "call \(call) from \(message.sender) to \(message.receiver) \(words)")
            }
        }
    }
}
