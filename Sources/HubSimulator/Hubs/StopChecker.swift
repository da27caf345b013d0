// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

/// Checks that no call takes effect twice across stops, that every send is delivered or reported, and that a stop does
/// not miss a process that has a saved state.
///
/// A stop erases a process's state, so the final states cannot show what took effect. The ``CallChecker`` gives a number
/// to each state that a call produces, and here a call has taken effect once the replicas or the store have saved that
/// state. Calls and sends are identified by the numbers of the ``CallChecker`` too.
struct StopChecker {
    /// The children that only stop themselves.
    static let selfStopping: [ChildID] = ["e0", "e1"]
    /// The children that callers stop too. That erases their idempotency keys.
    static let stoppedFromOutside: [ChildID] = ["v0", "v1"]

    /// A caller's stop.
    private struct Stop {
        let child: ChildID
        let request: RequestID
        /// Until when it may take effect.
        var end: Time
        /// The first state of the process that the shared store had when the stop was requested.
        let stored: CallChecker.State?
    }

    /// The calls with idempotency keys, which callers repeat at any time. `born` is when the key was made.
    var keys: [(child: ChildID, call: Int, born: WallTime)] = []
    /// Each send, and the call of the sender's answer method that must follow it, if it has one.
    var sends: [(call: Int, then: Int?)] = []
    /// The arguments of calls to system processes, because a simulated call carries only its number.
    var handoffs: [Int: SavedCall] = [:]
    /// When each outbox drainer last took over sends or keys from a stopped process.
    var inherited: [ChildID: WallTime] = [:]
    /// The messages that were reported as undeliverable, each with the outcome that the report gave.
    var deadLetters: [Int: Outcome] = [:]
    /// The sends that a sender was told have arrived.
    var confirmed: Set<Int> = []

    private var saved: Set<CallChecker.State> = []
    /// For each call that has taken effect, the state that it produced.
    private var effects: [Int: CallChecker.State] = [:]
    private var stops: [Stop] = []

    func isSaved(_ state: CallChecker.State) -> Bool { saved.contains(state) }

    func effect(of call: Int) -> CallChecker.State? { effects[call] }

    // MARK: Stops

    /// Whether a caller's stop was under way at that time, or since. Even one that fails can end its process.
    func mayHaveStopped(_ child: ChildID, since time: Time) -> Bool {
        stops.contains { $0.child == child && $0.end >= time }
    }

    /// Records a caller's stop. Unless it ends with a known outcome, it may take effect as long as it can be in flight.
    mutating func asked(_ request: RequestID, toStop child: ChildID, stored: CallChecker.State?, at now: Time) {
        stops.append(Stop(child: child, request: request, end: now + DesiredChecker.longestInFlight, stored: stored))
    }

    mutating func ended(_ request: RequestID, at now: Time) {
        if let index = stops.lastIndex(where: { $0.request == request }) { stops[index].end = now }
    }

    /// Checks a stop that was told that its child does not exist. That is false if the store had the same process
    /// before and after, and no other stop was erasing it.
    func checkUnknown(_ request: RequestID, on hub: HostedHub) {
        guard hub.world.losesNothing, let stop = stops.last(where: { $0.request == request }), stop.stored != nil,
            stop.stored == hub.storedProcess(stop.child)
        else { return }
        let asked = stop.end - DesiredChecker.longestInFlight
        if stops.contains(where: { $0.child == stop.child && $0.request != request && $0.end >= asked }) { return }
        hub.complain(.outcome, "a stop is told that \(stop.child) does not exist, and the store has it")
    }

    // MARK: Calls and sends

    /// Records a state and all earlier ones as saved, and checks that no call takes effect a second time.
    mutating func save(_ state: CallChecker.State, of child: ChildID, on hub: HostedHub) {
        let world = hub.world
        var state = state
        while state > 0, saved.insert(state).inserted {
            let (call, before) = world.calls.step(to: state)
            world.note(call: call, hub, "to \(child) is saved as state \(state)")
            let isRepeated = call >= 0 && effects.updateValue(state, forKey: call) != nil
            // A caller's stop erases the keys, so a call with a key may then run again. A send may not.
            let mayRepeat = Self.stoppedFromOutside.contains(child) && world.once.pendingMessages[call] == nil
            if isRepeated, !mayRepeat, world.losesNothing {
                hub.complain(.twice, "call \(call) to \(child) takes effect again after a stop")
            }
            state = before
        }
    }

    /// Checks the outcome of every send that has had time to end. Call this once the cluster has settled.
    func check(on hub: HostedHub) {
        for (call, then) in sends {
            guard let message = hub.world.once.pendingMessages[call],
                message.madeAt + 2 * OnceChecker.timeout <= hub.world.now,
                let fault = fault(of: call, message, then: then, in: hub.world)
            else { continue }
            hub.complain(.lost, "send \(call) from \(message.sender) to \(message.receiver) \(fault)")
        }
    }

    /// What has yet to happen to a send, or should not have happened; `nil` if all is well.
    ///
    /// - Parameter answerCall: the call of the sender's answer method, if the send has one.
    func fault(of call: Int, _ message: OnceChecker.PendingMessage, then answerCall: Int?, in world: HubWorld)
        -> String?
    {
        let hasTakenEffect = effects[call] != nil
        // A send may leave only after the sender's state that contains it is saved.
        guard saved.contains(message.increment) else { return hasTakenEffect ? "was executed, and never saved" : nil }
        if deadLetters[call] == .notExecuted, hasTakenEffect { return "was executed, and is said not to be" }
        // A sender that is never stopped must get its answer.
        if let answerCall, effects[answerCall] == nil, !world.mayBeStopped(message.sender),
            !world.hasStored(answerCall, of: message)
        {
            return "never calls back"
        }
        // The receiver has refused the send, and the answer has said so.
        if world.idleCalls[call] != nil { return nil }
        // The answer for a sender that has stopped becomes a dead letter itself.
        let isAnswered = answerCall.map { world.calls.wasExecuted($0) || deadLetters[$0] != nil } == true
        let isReported = deadLetters[call] != nil || (message.isGivenUp && isAnswered)
        return hasTakenEffect || isReported ? nil : "was saved, and neither delivered nor reported"
    }
}

extension HostedHub {
    /// The first state of the process that the shared store has under this id, unless it is stopping or cannot sleep.
    /// That state tells it from earlier and later processes with the id.
    func storedProcess(_ child: ChildID) -> CallChecker.State? {
        guard copying.store == .shared, let copy = store.state(of: child, at: 0), copy.hasState, copy.child != nil,
            (try? copy.state.systemState())?.hasStopEntry != true
        else { return nil }
        let first = world.calls.first(of: CallChecker.state(of: copy.state))
        return first > 0 ? first : nil
    }
}

extension HubWorld {
    /// Whether the sender's state in the shared store includes this call. Its node may have crashed before it heard of
    /// that save.
    fileprivate func hasStored(_ call: Int, of message: OnceChecker.PendingMessage) -> Bool {
        guard let copy = stores.all(of: message.hub).first?.state(of: message.sender, at: 0), copy.hasState,
            plan.conditions.hubs.store == .shared
        else { return false }
        var state = CallChecker.state(of: copy.state)
        while state > 0, calls.step(to: state).call != call { state = calls.step(to: state).before }
        return state > 0
    }
}
