// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

/// Records all calls, outcomes and states, and checks that no acknowledged call is lost (S3, S4), none runs twice (S6),
/// and callers get true outcomes (S7).
///
/// Each process is a counter. Its state is its last increment, which links to the previous one. A state is therefore
/// one number, and two states can be traced back to where they diverged. The S numbers name rules in `PROMISES.md`. A
/// *world* is one simulation run. A child is *divided* if two of its instances may have served side by side.
/// `idleCalls` are the calls that change no state.
struct CallChecker {
    /// The number of an increment; 0 is the state of a process that has executed none.
    typealias State = Int

    enum End: Equatable {
        case answered
        case failed(Outcome)
        case forgotten
    }

    private struct Call {
        let key: HubChild
        var increment: State = 0
        /// The hub boot and the instance that executed it last.
        var executor: (boot: Int, instance: UInt64)?
        var end: End?
    }

    private struct Increment {
        let call: Int
        let before: State
        /// The increment with which its history began.
        let first: State
        let time: Time
        /// The states that were merged into `before`.
        var merged: [State] = []
        /// Its history began in an instance whose start is rolled back.
        var isDoomed = false
    }

    private struct Entry {
        var state: State = 0
        /// The hub boots that hold the state.
        var holders: Set<Int> = []
        /// What was executed up to this increment may be lost.
        var loses: State = 0
    }

    private var calls: [Call] = []
    private var increments = [Increment(call: -1, before: 0, first: 0, time: 0)]
    private var entries: [HubChild: Entry] = [:]
    /// The latest acknowledged state, in worlds that allow no loss.
    private var answered: [HubChild: State] = [:]
    /// All answered increments, in worlds whose histories may fork.
    private var acknowledged: [HubChild: Set<State>] = [:]
    private(set) var ended: UInt64 = 0
    var turnTimes: [HubChild: Time] = [:]

    private var last: State { increments.count - 1 }

    // MARK: - Calls

    mutating func begin(_ child: ChildID, of hub: HostedHub) -> Int {
        calls.append(Call(key: HubChild(hub: hub.id, child: child)))
        return calls.count - 1
    }

    /// Records the execution of a call.
    ///
    /// - Returns: the new state.
    mutating func execute(_ number: Int, in instance: UInt64, on hub: HostedHub) -> State {
        let child = calls[number].key.child
        let state = hub.instances[instance]?.state ?? 0
        hub.world.note(call: number, hub, "to \(child) is executed on state \(state)")
        // Only another instance may run a call again, on a state that lacks it: the successor of one that could not
        // save it, or the instance on the other side of a partition.
        if let executor = calls[number].executor,
            executor == (hub.bootNumber, instance) || contains(state, calls[number].increment)
                || (!hub.hasCopies && !hub.world.isDivided(child, of: hub.id))
        {

            hub.complain(.twice, "call \(number) to \(child) is executed twice (S6)")
        }
        calls[number].executor = (hub.bootNumber, instance)
        if calls[number].end == .failed(.notExecuted) {
            hub.complain(.outcome, "call \(number) to \(child) is executed, and was said never to be (S7)")
        }
        goesOn(child, with: state, on: hub)
        let isDoomed = state > 0 ? increments[state].isDoomed : hub.instances[instance]?.isDoomed == true
        append(number, to: state, at: hub.world.now, isDoomed: isDoomed)
        let increment = last
        calls[number].increment = increment
        entries[HubChild(hub: hub.id, child: child)]?.state = increment
        return increment
    }

    private mutating func append(_ call: Int, to state: State, at time: Time, isDoomed: Bool = false) {
        let first = state > 0 ? increments[state].first : increments.count
        increments.append(Increment(call: call, before: state, first: first, time: time, isDoomed: isDoomed))
    }

    /// Records how a call ended for its caller, and checks that against what was executed.
    mutating func end(_ number: Int, _ end: End, on hub: HostedHub) {
        guard calls[number].end == nil else { return }
        calls[number].end = end
        ended += 1
        hub.world.note(call: number, hub, "ends: \(end)")
        let child = calls[number].key.child
        let increment = calls[number].increment
        switch end {
        case .answered where hub.world.idleCalls[number] != nil: break
        case .answered where increment == 0, .failed(.executed) where increment == 0:
            hub.complain(.outcome, "call \(number) to \(child) is said to be executed, and was not (S7)")
        case .failed(.notExecuted) where increment > 0:
            hub.complain(.outcome, "call \(number) to \(child) was executed, and is said never to be (S7)")
        case .answered where hub.world.losesNothing: break  // checked when it was sent
        case .answered:
            guard let entry = entries[calls[number].key], increment > entry.loses,
                !contains(entry.state, increment), !hub.world.isDivided(child, of: hub.id)
            else { return }
            hub.complain(.lost, "call \(number) to \(child) is answered, and its effect is lost (S3)")
        default: break
        }
    }

    /// In a lossless world, checks that all answers of a child come from one linear history (S4).
    mutating func answers(_ number: Int, from state: State, on hub: HostedHub) {
        let key = calls[number].key
        let reached = increment(of: number, in: state)
        if increments[reached].isDoomed { return }
        if hub.world.mayFork {
            if reached > 0 { acknowledged[key, default: []].insert(reached) }
            return
        }
        let last = answered[key] ?? 0
        if !keeps(max(last, reached), min(last, reached)) {
            hub.complain(.lost, "\(key.child) answers from state \(reached), and did from \(last) of another line (S4)")
        }
        answered[key] = max(last, reached)
    }

    /// Records that an instance has stopped itself. The answered calls may be forgotten only if its state had them all.
    mutating func givesUp(_ state: State, of child: ChildID, on hub: HostedHub) {
        let key = HubChild(hub: hub.id, child: child)
        if let last = answered[key], contains(state, last) { answered[key] = nil }
    }

    func isOutdated(_ state: State, of child: ChildID, on hub: HostedHub) -> Bool {
        answered[HubChild(hub: hub.id, child: child)].map { !contains(state, $0) } ?? false
    }

    /// In a lossless world, checks that the surviving state includes every answered call.
    func checkKept(_ state: State, of child: ChildID, on hub: HostedHub) {
        if hub.world.mayFork { return checkNothingDestroyed(state, of: child, on: hub) }
        guard let last = answered[HubChild(hub: hub.id, child: child)], !keeps(state, last) else { return }
        hub.complain(.lost, "\(child) goes on without call \(increments[last].call), which was answered (S4)")
    }

    /// Checks that each answered call is in the surviving state, or in one that was set aside after a conflict.
    private func checkNothingDestroyed(_ state: State, of child: ChildID, on hub: HostedHub) {
        let asides = hub.store.statesSetAside.filter { $0.child?.id == child }.map { Self.state(of: $0.state) }
        let kept = origins(of: [state] + asides)
        guard let lost = acknowledged[HubChild(hub: hub.id, child: child)]?.subtracting(kept).min() else { return }
        hub.complain(.lost, "call \(increments[lost].call) to \(child) was answered, and is in no state (S4)")
    }

    /// Whether an increment is in the history of a state, or in one that was merged into it.
    func keeps(_ state: State, _ increment: State) -> Bool {
        contains(state, increment) || origins(of: [state]).contains(increment)
    }

    /// Returns all increments that these states were built from, including merged ones.
    func origins(of states: [State]) -> Set<State> {
        var kept = Set<State>()
        var open = states
        while let next = open.popLast() {
            if next > 0, kept.insert(next).inserted { open += [increments[next].before] + increments[next].merged }
        }
        return kept
    }

    func answering(in hub: HubID) -> [ChildID] {
        (Array(answered.keys) + acknowledged.keys).filter { $0.hub == hub }.map(\.child).sorted()
    }

    mutating func merge(_ theirs: [State], into mine: State, at time: Time) -> State {
        append(-1, to: mine, at: time)
        increments[last].merged = theirs
        return last
    }

    /// The last event that the history of a state has published. A merge publishes none.
    func lastEvent(of state: State) -> State {
        var state = state
        while state > 0, !increments[state].merged.isEmpty { state = increments[state].before }
        return state
    }

    /// The increment that a call has made in the history of a state; 0 if there is none.
    func increment(of call: Int, in state: State) -> State {
        var state = state
        while state > 0, increments[state].call != call { state = increments[state].before }
        return state
    }

    func has(_ state: State, executed call: Int) -> Bool { increment(of: call, in: state) > 0 }

    func first(of state: State) -> State { increments[state].first }

    func time(of increment: State) -> Time { increments[increment].time }

    func lastAnswer(of child: ChildID, on hub: HostedHub) -> State {
        answered[HubChild(hub: hub.id, child: child)] ?? 0
    }

    /// The call that made a state, and the state before it.
    func step(to state: State) -> (call: Int, before: State) { (increments[state].call, increments[state].before) }

    func wasExecuted(_ call: Int) -> Bool { calls[call].increment > 0 }

    /// Whether an increment is in the direct history of a state. Merged histories do not count.
    func contains(_ state: State, _ increment: State) -> Bool {
        var state = state
        while state > increment { state = increments[state].before }
        return state == increment
    }

    // MARK: - States

    /// Records that a child continues from `state`, and checks that no acknowledged call is lost.
    mutating func goesOn(_ child: ChildID, with state: State, on hub: HostedHub) {
        let key = HubChild(hub: hub.id, child: child)
        var entry = entries[key] ?? Entry()
        if entry.state != state {
            if hub.world.isDivided(child, of: hub.id) { entry.loses = last }
            if !hub.world.losesNothing, let call = lostCall(between: entry, and: state) {
                hub.complain(.lost, "\(child) goes on without call \(call), which was answered (S3)")
            }
            entry.state = state
        }
        if entry.holders != [hub.bootNumber] { entry.holders = [hub.bootNumber] }
        entries[key] = entry
    }

    /// An acknowledged call that the old state holds and the new one does not.
    private func lostCall(between old: Entry, and state: State) -> Int? {
        var mine = old.state
        var theirs = state
        while mine != theirs {
            if mine < theirs {
                theirs = increments[theirs].before
                continue
            }
            let call = increments[mine].call
            if mine > old.loses, call >= 0, calls[call].end == .answered { return call }
            mine = increments[mine].before
        }
        return nil
    }

    func hasAnswered(_ child: ChildID, of hub: HostedHub) -> Bool {
        answered[HubChild(hub: hub.id, child: child)] != nil
    }

    /// Whether the child ever ran.
    func knows(_ child: ChildID, of hub: HostedHub) -> Bool { entries[HubChild(hub: hub.id, child: child)] != nil }

    /// Records that the target of a move, which takes no calls yet, has received the state.
    mutating func took(_ state: State, of child: ChildID, on hub: HostedHub) {
        let key = HubChild(hub: hub.id, child: child)
        if entries[key]?.state == state { entries[key]?.holders.insert(hub.bootNumber) }
    }

    /// Records that an instance which had the state has ended, so that this hub no longer holds it.
    mutating func dropped(_ child: ChildID, on hub: HostedHub) {
        entries[HubChild(hub: hub.id, child: child)]?.holders.remove(hub.bootNumber)
    }

    /// Allows the child's state so far to be lost, because it was stopped or ended by itself.
    mutating func beginsAnew(_ child: ChildID, on hub: HostedHub) {
        let newest = last
        entries[HubChild(hub: hub.id, child: child), default: Entry()].loses = newest
    }

    /// A hub ended. States that only it held are lost.
    mutating func died(_ hub: HostedHub) {
        let newest = last
        for (key, entry) in entries where entry.holders.contains(hub.bootNumber) {
            entries[key]?.holders.remove(hub.bootNumber)
            if entry.holders.count == 1 { entries[key]?.loses = newest }
        }
    }
}

extension CallChecker {
    static func bytes(of state: State) -> [UInt8] {
        var writer = ByteWriter(capacity: 8)
        writer.u64(UInt64(state))
        return writer.bytes
    }

    static func state(of handed: HandedState) -> State {
        guard handed.isFramed else { return state(in: handed.bytes) }
        let contents = try? FramedStateContents(handed)
        return state(in: (contents?.changes.last ?? contents?.state)?.bytes ?? [])
    }

    static func state(in bytes: [UInt8]) -> State {
        bytes.withUnsafeBytes { memory in
            var reader = ByteReader(memory)
            return (try? reader.u64()).map { State(truncatingIfNeeded: $0) } ?? 0
        }
    }
}
