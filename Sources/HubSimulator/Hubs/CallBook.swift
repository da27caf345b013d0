// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// The increments that callers asked for, what they were told of them, and which states hold them: the history that S3, S6,
/// S7 and L4 are checked on.
///
/// A process counts. Its state is the last increment that it executed, and each knows the one before: so a copy of a state is
/// one number, and two states show where they parted.
struct CallBook {
    /// The number of an increment; 0 is the state of a process that has executed none.
    typealias State = Int

    enum End: Equatable {
        case answered
        case failed(Outcome)
        /// The caller's process ended: nobody was told anything.
        case forgotten
    }

    private struct Call {
        let key: HubChild
        var increment: State = 0
        var end: End?
    }

    private struct Increment {
        let call: Int
        let before: State
    }

    private struct Record {
        /// With which the child goes on.
        var state: State = 0
        /// The lives of hubs that have it.
        var holders: Set<Int> = []
        /// What was executed up to this increment may be lost.
        var loses: State = 0
    }

    private var calls: [Call] = []
    private var increments = [Increment(call: -1, before: 0)]
    private var records: [HubChild: Record] = [:]
    /// Where nothing may be lost: the latest state that an answer told of.
    private var answered: [HubChild: State] = [:]
    private(set) var ended: UInt64 = 0

    private var last: State { increments.count - 1 }

    // MARK: - Calls

    mutating func begin(_ child: ChildID, of hub: HostedHub) -> Int {
        calls.append(Call(key: HubChild(hub: hub.id, child: child)))
        return calls.count - 1
    }

    /// The turn of a call had its effect.
    ///
    /// - Returns: the state after it.
    mutating func execute(_ number: Int, on state: State, of child: ChildID, on hub: HostedHub) -> State {
        hub.world.note(call: number, hub, "to \(child) is executed on state \(state)")
        // Two processes of one child may each execute it, while nodes that live do not see each other: one of them goes.
        // And a copy executes again what its lost predecessor had not passed on.
        if case let old = calls[number].increment, old > 0,
            contains(state, old) || (hub.copies == nil && !hub.world.isDivided(hub.id))
        {
            hub.complain(.twice, "call \(number) to \(child) is executed twice (S6)")
        }
        if calls[number].end == .failed(.notExecuted) {
            hub.complain(.outcome, "call \(number) to \(child) is executed, and was said never to be (S7)")
        }
        goesOn(child, with: state, on: hub)
        increments.append(Increment(call: number, before: state))
        let increment = last
        calls[number].increment = increment
        records[HubChild(hub: hub.id, child: child)]?.state = increment
        return increment
    }

    mutating func end(_ number: Int, _ end: End, on hub: HostedHub) {
        guard calls[number].end == nil else { return }
        calls[number].end = end
        ended += 1
        hub.world.note(call: number, hub, "ends: \(end)")
        let (child, increment) = (calls[number].key.child, calls[number].increment)
        switch end {
        case .answered where increment == 0, .failed(.executed) where increment == 0:
            hub.complain(.outcome, "call \(number) to \(child) is said to be executed, and was not (S7)")
        case .failed(.notExecuted) where increment > 0:
            hub.complain(.outcome, "call \(number) to \(child) was executed, and is said never to be (S7)")
        case .answered where hub.world.losesNothing: break  // judged when it was sent
        case .answered:
            guard let record = records[calls[number].key], increment > record.loses,
                !contains(record.state, increment), !hub.world.isDivided(hub.id)
            else { return }
            hub.complain(.lost, "call \(number) to \(child) is answered, and its effect is lost (S3)")
        default: break
        }
    }

    /// An answer leaves a process that may lose nothing: all answers of a child tell of one line of states (S4).
    mutating func answers(_ number: Int, from state: State, on hub: HostedHub) {
        var told = state
        while told > 0, increments[told].call != number { told = increments[told].before }
        let key = calls[number].key
        let last = answered[key] ?? 0
        if !contains(max(last, told), min(last, told)) {
            hub.complain(.lost, "\(key.child) answers from state \(told), and did from \(last) of another line (S4)")
        }
        answered[key] = max(last, told)
    }

    /// The state that is left of such a process holds all that it answered.
    func checkKept(_ state: State, of child: ChildID, on hub: HostedHub) {
        guard let last = answered[HubChild(hub: hub.id, child: child)], !contains(state, last) else { return }
        hub.complain(.lost, "\(child) goes on without call \(increments[last].call), which was answered (S4)")
    }

    private func contains(_ state: State, _ increment: State) -> Bool {
        var state = state
        while state > increment { state = increments[state].before }
        return state == increment
    }

    // MARK: - States

    /// A child goes on with a state, in which nothing is missing that a caller was told.
    mutating func goesOn(_ child: ChildID, with state: State, on hub: HostedHub) {
        let key = HubChild(hub: hub.id, child: child)
        var record = records[key] ?? Record()
        if record.state != state {
            if hub.world.isDivided(hub.id) { record.loses = last }
            if !hub.world.losesNothing, let call = lostCall(between: record, and: state) {
                hub.complain(.lost, "\(child) goes on without call \(call), which was answered (S3)")
            }
            record.state = state
        }
        if record.holders != [hub.life] { record.holders = [hub.life] }
        records[key] = record
    }

    /// An acknowledged call that the old state holds and the new one does not.
    private func lostCall(between old: Record, and state: State) -> Int? {
        var (mine, theirs) = (old.state, state)
        while mine != theirs {
            if mine < theirs {
                theirs = increments[theirs].before
                continue
            }
            let call = increments[mine].call
            if mine > old.loses, calls[call].end == .answered { return call }
            mine = increments[mine].before
        }
        return nil
    }

    /// Whether the child ever ran.
    func knows(_ child: ChildID, of hub: HostedHub) -> Bool { records[HubChild(hub: hub.id, child: child)] != nil }

    /// A hidden instance took the state in.
    mutating func took(_ state: State, of child: ChildID, on hub: HostedHub) {
        let key = HubChild(hub: hub.id, child: child)
        if records[key]?.state == state { records[key]?.holders.insert(hub.life) }
    }

    /// A hidden instance that took it ends without ever having been in service.
    mutating func dropped(_ child: ChildID, on hub: HostedHub) {
        records[HubChild(hub: hub.id, child: child)]?.holders.remove(hub.life)
    }

    /// Nobody expects anything of what the child held up to now: it was stopped, or ended by itself.
    mutating func beginsAnew(_ child: ChildID, on hub: HostedHub) {
        let newest = last
        records[HubChild(hub: hub.id, child: child), default: Record()].loses = newest
    }

    /// A life of a hub is over. What it alone held is lost.
    mutating func died(_ hub: HostedHub) {
        let newest = last
        for (key, record) in records where record.holders.contains(hub.life) {
            records[key]?.holders.remove(hub.life)
            if record.holders.count == 1 { records[key]?.loses = newest }
        }
    }
}
