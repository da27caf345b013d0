// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Synchronization

/// This node's part of the wait-for graph that deadlock probes follow: the calls and operations that each turn waits
/// for.
///
/// Calls that already run on this node are left out, since their ``TurnScope`` links them to their caller.
/// `Transitions.swift` explains how an `init` or a `terminate` can wait like a turn.
final class Waits: Sendable {
    enum Wait: Sendable {
        /// A call that is queued in a mailbox of this node.
        case queued(TurnID, Instance, caller: TurnID)
        case remote(RemoteCall)
        /// A start, stop or restart.
        case operation(@Sendable () -> WaitProbe.Awaited)
    }

    struct Ticket {
        fileprivate let number: UInt64
        fileprivate let turns: [TurnID]
        /// The process whose transition is the first of `turns`.
        fileprivate let transition: ProcessID?
    }

    /// What an instance's mailbox, or a transition, is watched for.
    enum Purpose { case callBacks, cycles }

    private struct Watch: Hashable {
        let object: ObjectIdentifier
        let purpose: Purpose
    }

    private struct Waiting {
        let wait: Wait
        /// The turn that made the call.
        let scope: TurnScope
        /// Whether that turn is certain to wait for it.
        let isAwaited: Bool
        let since = Clock.elapsed()
    }

    private struct Entry {
        var waits: [UInt64: Waiting] = [:]
        var newest: UInt64 = 0
        /// The latest probes that have visited this turn, so that none loops.
        var probes: [TurnID] = []
    }

    private struct State {
        var entries: [TurnID: Entry] = [:]
        var lastNumber: UInt64 = 0
        /// The instances and transitions that have a timer for their next probe.
        var watched: Set<Watch> = []
        /// The transitions that have an entry.
        var transitions: [ProcessID: Set<TurnID>] = [:]
        /// The transitions whose probes have found a waiting child since they last sent one.
        var awaitingChildren: Set<ProcessID> = []
        var broadcasts = (until: Instant(nanoseconds: .min), names: 0)
    }

    private let state = Mutex(State())

    /// Records a wait for a turn and for the local turns that wait for it. Pass the result to ``remove(_:)``.
    func add(_ wait: Wait, in scope: TurnScope) -> Ticket {
        let turns = scope.localChain
        let transition = scope.outermost.transition?.id
        let wait = Waiting(wait: wait, scope: scope, isAwaited: scope.awaitsCurrentTask)
        return state.withLock { state in
            state.lastNumber += 1
            let number = state.lastNumber
            for turn in turns {
                state.entries[turn, default: Entry()].waits[number] = wait
                state.entries[turn]?.newest = number
            }
            if let transition { state.transitions[transition, default: []].insert(turns[0]) }
            return Ticket(number: number, turns: turns, transition: transition)
        }
    }

    func remove(_ ticket: Ticket?) {
        guard let ticket else { return }
        state.withLock { state in
            for turn in ticket.turns {
                state.entries[turn]?.waits[ticket.number] = nil
                if state.entries[turn]?.waits.isEmpty == true { state.entries[turn] = nil }
            }
            guard let id = ticket.transition, state.entries[ticket.turns[0]] == nil else { return }
            state.transitions[id]?.remove(ticket.turns[0])
            if state.transitions[id]?.isEmpty == true { state.transitions[id] = nil }
        }
    }

    func transitions(of id: ProcessID) -> [TurnID] { state.withLock { $0.transitions[id]?.sorted() ?? [] } }

    /// - Returns: the process's transition, if it waits on this node.
    func noteAwaitedChild(by id: ProcessID) -> ProcessCode? {
        state.withLock { state in
            guard let turn = state.transitions[id]?.max() else { return nil }
            state.awaitingChildren.insert(id)
            return state.entries[turn]?.waits.values.first?.scope.outermost.transition
        }
    }

    func hasAwaitedChild(_ id: ProcessID) -> Bool { state.withLock { $0.awaitingChildren.remove(id) != nil } }

    /// Counts `names` process ids against the rate limit on broadcast probes, and returns whether they may be sent.
    func admitsBroadcast(of names: Int, at now: Instant) -> Bool {
        state.withLock { state in
            if now >= state.broadcasts.until { state.broadcasts = (now.advanced(by: ProbeLimits.broadcastRound), 0) }
            defer { state.broadcasts.names += names }
            return state.broadcasts.names < ProbeLimits.broadcastNames
        }
    }

    /// The waits of a turn, oldest first; none if this probe has asked before.
    func visit(_ turn: TurnID, by probe: TurnID) -> [Wait] { waiting(in: turn, for: probe).map(\.wait) }

    /// Like `visit`, but without the calls of tasks that the turn may not be waiting for.
    ///
    /// - Returns: each wait with the local turns that lead to it, outermost first, and when it began.
    func visitAwaited(_ turn: TurnID, by probe: TurnID) -> [(Wait, [TurnScope], Instant)] {
        waiting(in: turn, for: probe).compactMap { waiting in
            waiting.isAwaited ? waiting.scope.awaitingTurns(from: turn).map { (waiting.wait, $0, waiting.since) } : nil
        }
    }

    private func waiting(in turn: TurnID, for probe: TurnID) -> [Waiting] {
        state.withLock { state in
            guard let probes = state.entries[turn]?.probes, !probes.contains(probe) else { return [] }
            state.entries[turn]?.probes = (probes + [probe]).suffix(Limits.rememberedProbes)
            return state.entries[turn]?.waits.sorted { $0.key < $1.key }.map(\.value) ?? []
        }
    }

    /// A number that changes when one of these turns begins another wait; `nil` if none waits.
    func newest(of turns: [TurnID]) -> UInt64? {
        state.withLock { state in turns.compactMap { state.entries[$0]?.newest }.max() }
    }

    /// Marks an object as having a probe timer, and returns `false` if it already has one.
    func watch(_ object: AnyObject, for purpose: Purpose) -> Bool {
        state.withLock { $0.watched.insert(Watch(object: ObjectIdentifier(object), purpose: purpose)).inserted }
    }

    func unwatch(_ object: AnyObject, for purpose: Purpose) {
        state.withLock { _ = $0.watched.remove(Watch(object: ObjectIdentifier(object), purpose: purpose)) }
    }
}
