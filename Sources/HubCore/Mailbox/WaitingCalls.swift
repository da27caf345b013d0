// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

/// A ``Mailbox``'s queue of calls, and the retries of requests that are queued or running.
///
/// A retry *joins* the first attempt of its request, and gets the same reply. Call-backs go to the front of the queue.
/// A turn's id also identifies the attempt.
struct WaitingCalls: Hashable, Sendable {
    private struct Queued: Hashable, Sendable {
        var turn: Turn
        /// For a call-back, the turns that wait for it; empty for any other call.
        var chain: [TurnID] = []
        /// The call's deadline; `nil` if no call may overtake this one.
        var deadline: Instant?
        /// The call is a step of a transaction that holds other entities.
        var carriesRows = false
    }

    /// The call-backs, then the other calls, each in the order they arrived. But see ``CallPriority/Place``.
    private var queue: Deque<Queued> = []
    private var callBacks = 0
    private var underWay = RequestsUnderWay()

    var isEmpty: Bool { queue.isEmpty }
    var count: Int { queue.count }

    var hasCallBacks: Bool { callBacks > 0 }
    var callBackChains: [[TurnID]] { queue.prefix(callBacks).map(\.chain) }

    func isCallBack(_ turn: TurnID) -> Bool { queue.prefix(callBacks).contains { $0.turn.id == turn } }

    func turn(of request: RequestID) -> TurnID? { underWay[request]?.turn }

    func isUnderWay(_ request: RequestID) -> Bool {
        underWay[request] != nil
    }

    /// Queues a call at the end or, if its priority says so, ahead of calls with later deadlines.
    mutating func append(_ call: Turn, for priority: CallPriority) {
        var position = queue.count
        while priority.place == .byDeadline, position > 0, let other = queue[position - 1].deadline,
            other > priority.deadline
        {
            position -= 1
        }
        queue.insert(Queued(turn: call, deadline: priority.place == .ofCast ? nil : priority.deadline), at: position)
        if let request = call.request { begin(request, as: call.id) }
    }

    /// Queues a turn for due timers, at the end or right behind the call-backs.
    mutating func append(forTimers turn: Turn, isNext: Bool) {
        queue.insert(Queued(turn: turn), at: isNext ? callBacks : queue.count)
    }

    /// Queues a call that a running turn waits for.
    mutating func append(_ call: Turn, callingBack chain: [TurnID]) {
        queue.insert(Queued(turn: call, chain: chain), at: callBacks)
        callBacks += 1
        if let request = call.request { begin(request, as: call.id) }
    }

    mutating func begin(_ request: RequestID, as turn: TurnID) {
        underWay.set(request, RequestUnderWay(turn: turn))
    }

    /// Adds a retry to a request that is queued or running. Returns `false` if too many retries already wait.
    mutating func join(_ request: RequestID, _ turn: TurnID) -> Bool {
        guard let count = underWay[request]?.joined.count, count < Limits.joinedSendings else { return false }
        underWay[request]?.joined.append(turn)
        return true
    }

    mutating func popFirst() -> Turn? {
        if callBacks > 0 { callBacks -= 1 }
        return queue.popFirst()?.turn
    }

    /// Takes the first call-back that this turn waits for.
    mutating func popCallBack(of turn: TurnID) -> Turn? {
        (0..<callBacks).first { queue[$0].chain.contains(turn) }.map { remove(at: $0) }
    }

    mutating func remove(_ turn: TurnID) -> Turn? {
        queue.firstIndex { $0.turn.id == turn }.map { remove(at: $0) }
    }

    private mutating func remove(at index: Int) -> Turn {
        if index < callBacks { callBacks -= 1 }
        return queue.remove(at: index).turn
    }

    /// Ends a request that ran.
    ///
    /// - Returns: the attempts that joined it.
    mutating func end(_ request: RequestID) -> [TurnID] {
        underWay.remove(request)?.joined ?? []
    }

    /// Empties the queue.
    ///
    /// - Returns: every attempt that waited for a turn.
    mutating func removeAll() -> [TurnID] {
        var sendings: [TurnID] = []
        while let call = popFirst() {
            sendings.append(call.id)
            if let request = call.request { sendings += end(request) }
        }
        return sendings
    }
}

extension WaitingCalls {
    /// Marks a request, if it is queued.
    mutating func noteRows(of request: RequestID) {
        if let index = queue.lastIndex(where: { $0.turn.request == request }) { queue[index].carriesRows = true }
    }

    /// Removes the marked requests.
    ///
    /// - Returns: all their attempts.
    mutating func removeStepsWithRows() -> [TurnID] {
        queue.filter(\.carriesRows).flatMap { step in
            _ = remove(step.turn.id)
            return [step.turn.id] + (step.turn.request.map { end($0) } ?? [])
        }
    }

    mutating func withdraw(_ turn: TurnID) -> Withdrawn {
        Withdrawn(refused: remove(turn) == nil ? [] : [turn])
    }

    /// Removes one attempt of a request.
    ///
    /// Only the reply to the newest attempt can still reach the caller. Withdrawing that attempt abandons the request;
    /// withdrawing an older one does not.
    mutating func withdraw(_ turn: TurnID, of request: RequestID) -> Withdrawn {
        guard let entry = underWay[request] else { return Withdrawn() }
        if turn == entry.newest { return abandon(request, entry) }
        if turn == entry.turn { return replaceFirst(of: request, entry) }
        guard let index = entry.joined.firstIndex(of: turn) else { return Withdrawn() }
        underWay[request]?.joined.remove(at: index)
        return Withdrawn(refused: [turn])
    }

    /// Removes the request if it is queued. A running request is cancelled and finishes on its own.
    private mutating func abandon(_ request: RequestID, _ entry: RequestUnderWay) -> Withdrawn {
        guard remove(entry.turn) != nil else {
            underWay[request]?.joined = []
            return Withdrawn(refused: entry.joined, cancelled: entry.turn)
        }
        _ = underWay.remove(request)
        return Withdrawn(refused: [entry.turn] + entry.joined)
    }

    private mutating func replaceFirst(of request: RequestID, _ entry: RequestUnderWay) -> Withdrawn {
        guard let index = queue.firstIndex(where: { $0.turn.id == entry.turn }), let next = entry.joined.first else {
            return Withdrawn()
        }
        queue[index].turn.id = next
        underWay[request] = RequestUnderWay(turn: next, joined: Array(entry.joined.dropFirst()))
        return Withdrawn(refused: [entry.turn])
    }
}

private struct RequestUnderWay: Hashable, Sendable {
    var turn: TurnID
    /// Later attempts, in order.
    var joined: [TurnID] = []

    var newest: TurnID { joined.last ?? turn }
}

/// The requests that wait or run: often one, which needs no table.
private struct RequestsUnderWay: Hashable, Sendable {
    private struct Only: Hashable, Sendable {
        var request: RequestID
        var entry: RequestUnderWay
    }

    /// `nil` if there are none or several.
    private var only: Only?
    /// Empty if there is one or none.
    private var several: [RequestID: RequestUnderWay] = [:]

    subscript(request: RequestID) -> RequestUnderWay? {
        get {
            if let only { return only.request == request ? only.entry : nil }
            return several.isEmpty ? nil : several[request]
        }
        _modify {
            var entry = self[request]
            yield &entry
            if let entry { set(request, entry) } else { _ = remove(request) }
        }
    }

    mutating func set(_ request: RequestID, _ entry: RequestUnderWay) {
        if several.isEmpty, only == nil || only?.request == request {
            only = Only(request: request, entry: entry)
            return
        }
        if let only { several[only.request] = only.entry }
        only = nil
        several[request] = entry
    }

    mutating func remove(_ request: RequestID) -> RequestUnderWay? {
        if let only {
            guard only.request == request else { return nil }
            self.only = nil
            return only.entry
        }
        guard let entry = several.removeValue(forKey: request) else { return nil }
        if several.count == 1, let last = several.popFirst() { only = Only(request: last.key, entry: last.value) }
        return entry
    }
}
