// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Synchronization

/// Tracks an operation, such as a start or a stop of several children, from the request until every child has an
/// outcome. The hub's machine answers child by child, and the caller awaits ``outcome()``.
final class OperationTracker: Sendable {
    private struct State {
        /// The machine's answers so far.
        var answers: [ChildAnswer] = []
        /// The children that were refused before the machine was asked, by index.
        var refused: [Int: ChildFailure] = [:]
        /// The children whose own code awaits this stop, and that therefore cannot end before the operation does.
        var ownStops: [ChildID: ChildOutcome] = [:]
        /// How many children the machine was asked to stop, if some may await their own stop.
        var stopping = Int.max
        var timer: (id: TimerID, deadlines: Deadlines)?
        var isRolledBack = false
        /// Why no child was tried.
        var fault: HubError?
        /// The error for children that never got an outcome.
        var leftover: HubError?
        var isOver = false
        /// The children with an answer; `nil` until deadlock detection asks for them.
        var answered: Set<ChildID>?
        /// The index of the first child that may still lack an answer.
        var firstOpen = 0

        /// Whether only children remain that are themselves waiting for this operation.
        var isDecided: Bool { !ownStops.isEmpty && answers.count + ownStops.count >= stopping }
    }

    /// In request order, including duplicates.
    let children: [ChildID]
    private let state: Mutex<State>
    private let ended = Latch()
    private let onAnswer: (@Sendable ([ChildAnswer]) -> Void)?

    /// - Parameter refused: the children for which the machine is not asked, by their index in the request.
    init(
        _ children: [ChildID], refusing refused: [Int: ChildFailure] = [:],
        onAnswer: (@Sendable ([ChildAnswer]) -> Void)? = nil
    ) {
        self.children = children
        self.onAnswer = onAnswer
        state = Mutex(State(refused: refused))
    }

    /// Whether the machine has nothing to decide, which includes an empty list.
    var areAllRefused: Bool { state.withLock { $0.refused.count == children.count } }

    // MARK: Progress

    /// Schedules an action, which is cancelled if the operation ends first.
    func arm(_ deadlines: Deadlines, at instant: Instant, _ action: @escaping @Sendable () -> Void) {
        let timer = deadlines.add(.action(action), at: instant)
        let isOver = state.withLock { state in
            if !state.isOver { state.timer = (timer, deadlines) }
            return state.isOver
        }
        if isOver { deadlines.cancel(timer) }
    }

    func answer(_ answers: [ChildAnswer]) {
        onAnswer?(answers)
        let isDecided = state.withLock { state in
            // Reserve once, to avoid repeated reallocation for large operations.
            if state.answers.isEmpty { state.answers.reserveCapacity(children.count - state.refused.count) }
            state.answers.append(contentsOf: answers)
            state.answered?.formUnion(answers.lazy.map(\.child))
            if !state.ownStops.isEmpty { for answer in answers { state.ownStops[answer.child] = nil } }
            return state.isDecided
        }
        if isDecided { finish(isRolledBack: false) }
    }

    /// Records that a stop reached a child whose own code may be awaiting this operation. The child counts as stopped,
    /// because it ends once that code returns.
    ///
    /// - Parameter count: how many children the machine was asked to stop.
    func stopArrived(at child: ChildID, on node: NodeName, of count: Int) {
        let isDecided = state.withLock { state in
            guard !state.answers.contains(where: { $0.child == child }) else { return false }
            state.ownStops[child] = .stopped(hosts: [node], holders: 1)
            state.stopping = count
            return state.isDecided
        }
        if isDecided { finish(isRolledBack: false) }
    }

    func finish(isRolledBack: Bool) {
        end { $0.isRolledBack = isRolledBack }
    }

    func fail(_ fault: HubError) {
        end { $0.fault = fault }
    }

    /// Ends the operation, failing all undecided children with `leftover`.
    func abandon(_ leftover: HubError) {
        end { $0.leftover = leftover }
    }

    private func end(_ change: (inout State) -> Void) {
        let timer = state.withLock { state -> (id: TimerID, deadlines: Deadlines)? in
            guard !state.isOver else { return nil }
            change(&state)
            state.answers += state.ownStops.map { ChildAnswer($0.key, $0.value) }
            state.isOver = true
            return state.timer.take()
        }
        ended.open()
        if let timer { timer.deadlines.cancel(timer.id) }
    }

    // MARK: Outcome

    /// Waits for the end of a start, stop or restart. If a process is the caller, the wait is registered, so that
    /// deadlock detection can follow it.
    func outcome(in hub: HubID, _ calls: CallDriver) async throws(HubError) -> OperationOutcome {
        try calls.refuseBeforeStart("hub \(hub)", as: .unknown)
        let ticket = CallFrame.current.turn.map { calls.note(.operation { self.awaited(in: hub) }, in: $0) }
        defer { calls.waits.remove(ticket) }
        CallFrame.current.turn?.outermost.transition?.awaits(children, of: hub)
        return try await outcome()
    }

    /// The first children without an outcome, for deadlock detection. Later ones may not have begun.
    private func awaited(in hub: HubID) -> WaitProbe.Awaited {
        state.withLock { state in
            let answered = state.answered ?? Set(state.answers.map(\.child))
            state.answered = answered
            var open: [ChildID] = []
            for index in state.firstOpen..<children.count {
                let child = children[index]
                if state.refused[index] != nil || state.ownStops[child] != nil || answered.contains(child) { continue }
                if open.isEmpty { state.firstOpen = index }
                open.append(child)
                if open.count == WaitProbe.Awaited.limit { break }
            }
            return WaitProbe.Awaited(open, of: hub)
        }
    }

    func outcome() async throws(HubError) -> OperationOutcome {
        if !ended.isOpen { Placement.waitsForHub() }
        await ended.wait()
        let state = state.withLock { $0 }
        if let fault = state.fault { throw fault }
        let awaited = Dictionary(state.answers.lazy.compactMap { answer in answer.awaited.map { (answer.child, $0) } })
        { $1 }
        let decided = byIndex(state.answers, state.refused) ?? byChild(state.answers)
        var outcome = OperationOutcome(isRolledBack: state.isRolledBack)
        outcome.children.reserveCapacity(children.count)
        for (index, child) in children.enumerated() {
            if let failure = state.refused[index] {
                outcome.children.append((child, .failed(failure)))
            } else if !awaited.isEmpty, let awaited = awaited[child], case .failed(let fault)? = decided(index, child) {
                var error = HubError(fault, of: child)
                error.message += ". It waits for \(awaited)"
                outcome.children.append((child, .failed(ChildFailure(child, error))))
            } else if let decision = decided(index, child) {
                outcome.children.append((child, .done(decision)))
            } else {
                let error = state.leftover ?? HubError(.internalFault, "no result for \(child)", outcome: .unknown)
                outcome.children.append((child, .failed(ChildFailure(child, error))))
            }
        }
        return outcome
    }

    /// Matches the answers to the request by index; `nil` unless each child has its own answer. That fails if the
    /// request names an id twice and it was submitted only once.
    private func byIndex(
        _ answers: [ChildAnswer], _ refused: [Int: ChildFailure]
    ) -> ((Int, ChildID) -> ChildOutcome?)? {
        guard answers.count == children.count - refused.count else { return nil }
        let asked = refused.isEmpty ? nil : children.indices.filter { refused[$0] == nil }
        var answerOf = [Int32](repeating: -1, count: children.count)
        for (number, answer) in answers.enumerated() {
            guard answer.place < answers.count else { return nil }
            let place = asked?[answer.place] ?? answer.place
            guard children[place] == answer.child, answerOf[place] < 0 else { return nil }
            answerOf[place] = Int32(number)
        }
        return { place, _ in answerOf[place] < 0 ? nil : answers[Int(answerOf[place])].outcome }
    }

    private func byChild(_ answers: [ChildAnswer]) -> (Int, ChildID) -> ChildOutcome? {
        var places: [ChildID: Int] = Dictionary(minimumCapacity: answers.count)
        for (place, answer) in answers.enumerated() where places[answer.child] == nil { places[answer.child] = place }
        return { _, child in places[child].map { answers[$0].outcome } }
    }
}
