// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

/// Where one process's sends to a clerk go.
package struct Clerk: Equatable, Sendable {
    package let receiver: Receiver
    package let start: Child
    package let sender: ChildID

    package init(_ start: Child, of hub: HubID, for sender: ChildID) {
        (receiver, self.start, self.sender) = (Receiver(start.id, of: hub, kind: start.kind), start, sender)
    }
}

/// How far an instance's record is with its stop.
struct RecordEnding: Sendable {
    /// `nil` in a hub that cannot run clerks.
    var heir: Clerk?
    /// It has asked for the stop itself.
    var leavesKeys = false
    var hasLeftMemory = false
    /// How many sends a process that stops itself has left, and when it stops waiting for the next to be delivered.
    var delivering: (left: Int, until: Instant)?
    /// When a stop from outside was announced first, and when it is no longer expected.
    var announced: ClosedRange<Instant>?
    /// The announced stop has waited long enough for a snapshot. A process that gives none must be stoppable too.
    var isImpatient = false

    /// What it has not saved may never have happened.
    var isInDoubt = false

    var isStopComing: Bool { announced != nil }
}

// A stop erases the record. What the process still owes goes to its *heir* first: its outbox, its receipts and, if it
// stops itself, its keys. They travel as sends that replace them in one snapshot, so exactly one of the two has them.
extension Agenda {
    /// The process asks for its stop. If it owes anything, the request is saved, and this instance or a successor stops
    /// once that is delivered or with the heir.
    package mutating func postponesStop(heir: Clerk? = nil, at wall: WallTime = 0) -> Bool {
        guard settings.hasCopies, !isOrphan else { return false }
        if let heir, !ending.leavesKeys { (ending.heir, ending.leavesKeys, ending.hasLeftMemory) = (heir, true, false) }
        let remembers = owesMemory && (!running.isEmpty || state.memoryEnds > wall)
        guard remembers || owesCallBacks || !state.sends.isEmpty else { return false }
        saveStopRequest()
        return true
    }

    /// A stop from outside is about to come. Until it does, the process neither makes nor takes sends.
    package mutating func expectStop(heir: Clerk, at now: Instant) {
        if ending.announced == nil, !ending.leavesKeys { ending.hasLeftMemory = false }
        ending.heir = heir
        ending.announced = min(ending.announced?.lowerBound ?? now, now)...now.advanced(by: Limits.stopExpected)
    }

    /// Whether a stop would erase nothing that is owed. A send that no snapshot has is not acknowledged either.
    package var owesNothing: Bool {
        if owesCallBacks { return false }
        guard !owesMemory, ending.isImpatient else { return !owesMemory && state.sends.isEmpty }
        return state.sends.allSatisfy { !$0.key.kind.isClerk && $0.value.first.map(isSaved) != true }
    }

    /// Whether a reply must wait, because it would acknowledge something that a stop may erase.
    ///
    /// - Parameter isStopAnnounced: see ``AnnouncedStops``.
    package func holdsReplies(isStopAnnounced: @autoclosure () -> Bool) -> Bool {
        guard owesMemory || !state.sends.isEmpty || courier.isLeaving else { return false }
        return ending.isStopComing || isStopAnnounced()
    }

    /// Whether an heir would get anything to deliver or to report.
    package var hasDebts: Bool { !state.sends.isEmpty || state.timerOrder.contains(where: CallBack.isTimer) }

    private var owesCallBacks: Bool {
        ending.heir != nil && settings.kind != nil && state.timerOrder.contains(where: CallBack.isTimer)
    }

    private func isSaved(_ send: KeptSend) -> Bool {
        isOrphan || send.id.origin != origin || send.id.number <= committed?.sends ?? 0
    }

    /// Whether a send that is made now could be erased before it is safe.
    package var isOutboxClosed: Bool { ending.isStopComing || state.hasLeftSends }

    /// Receipts alone need no commit, because they are only copied.
    var skipsCommit: Bool { ending.isStopComing && (ending.isImpatient || !state.hasLeftSends) }

    private var owesMemory: Bool { ending.heir != nil && !ending.hasLeftMemory }

    package mutating func saveStopRequest() {
        if state.isStopAsked || isOrphan { return }
        for name in state.timerOrder where !CallBack.isTimer(name) { cancel(timer: name) }
        record(.stopAsked)
    }

    /// Takes out what is to go to the heir now. The caller must pass it to ``send(_:to:)`` before anything else.
    package mutating func takeDebts(at now: Instant, wall: WallTime, isInTurn: Bool) -> (Clerk, [RecordChange])? {
        guard let heir = ending.heir else { return nil }
        if let times = ending.announced, !isOrphan {
            if times.upperBound <= now { ending.announced = nil }
            ending.isImpatient = ending.isStopComing && (ending.isImpatient || patience(after: times, isInTurn) <= now)
        }
        let isQuiet = !isInTurn && running.isEmpty
        guard isOrphan || isOutboxClosed || (state.isStopAsked && isQuiet) else { return nil }
        var debts = ending.hasLeftMemory ? [] : state.memory(withKeys: ending.leavesKeys, at: wall)
        ending.hasLeftMemory = true
        debts += takeCallBacks(for: heir)
        // A process that stops itself delivers its own sends while they make progress. A receiver may be stopping too,
        // and take no calls until this process has ended. Repeats of its keys do not wait for a send that has failed.
        let left = state.sends.reduce(0) { $0 + ($1.key.kind.isClerk ? 0 : $1.value.count) }
        if state.isStopAsked, ending.delivering?.left != left {
            ending.delivering = (left, now.advanced(by: Limits.pauseLimit))
        }
        let isStuck = ending.delivering.map { $0.until <= now } == true
        let isFailing = courier.lanes.keys.contains { state.sends[$0]?.first?.failures.count ?? 0 > 0 }
        guard isOutboxClosed || isStuck || (isFailing && !state.keys.isEmpty) else { return (heir, debts) }
        for receiver in state.sends.keys.sorted() where !receiver.kind.isClerk {
            // One that is given up stays until it is reported, unless that waits for a snapshot.
            while let send = state.sends[receiver]?.first, isSaved(send), send.abandoned == nil || ending.isImpatient {
                var debt = send.passedOn(by: heir.sender)
                debt.isUntried =
                    courier.lanes.removeValue(forKey: receiver)?.mayHaveRun != true && send.id.origin == origin
                    && !courier.attempts.contains(send.id)
                debts.append(.send(debt))
                apply(.sendRemoved(receiver))
                noteSendsLeft()
            }
        }
        return (heir, debts)
    }

    /// The stop has met an instance that may have been replaced. Its sends may be in no other record, or be delivered
    /// and forgotten long ago, so it can neither drop nor make them.
    ///
    /// - Returns: the sends and call-backs that a reply may have acknowledged, and the parcels for clerks.
    package mutating func orphanInDoubt(for clerk: Clerk) -> [KeptSend] {
        var owed = state.allSends.filter { isSaved($0) || !settings.isSynchronous || $0.receiver.kind.isClerk }
        if let kind = settings.kind { owed += state.callBacks.map { KeptSend(unmade: $0, of: kind, clerk, .unknown) } }
        discardSends()
        orphan(isAlone: false)
        ending.isInDoubt = true
        return owed
    }

    /// Without them it cannot go on, so it stops itself if the announced stop is lost.
    private mutating func noteSendsLeft() {
        saveStopRequest()
        if !state.hasLeftSends { record(.sendsLeft) }
    }

    /// One that has its turn already gets a moment to end.
    private mutating func takeCallBacks(for heir: Clerk) -> [RecordChange] {
        guard let kind = settings.kind else { return [] }
        return state.callBacks.compactMap { timer in
            let isFiring = firing[timer.name] != nil
            if isFiring, !ending.isImpatient, !isOrphan { return nil }
            cancel(timer: timer.name)
            noteSendsLeft()
            return .send(KeptSend(unmade: timer, of: kind, heir, isFiring ? .unknown : .notExecuted))
        }
    }

    mutating func nextOfStop(_ step: inout Step, at now: Instant, isInTurn: Bool) {
        step.stops = state.isStopAsked && owesNothing && !isOrphan && !ending.isStopComing
        if let (left, until) = ending.delivering, left > 0, until > now { Instant.lower(&step.wake, to: until) }
        guard let times = ending.announced, !isOrphan else { return }
        let waits = !ending.isImpatient && (!state.sends.isEmpty || owesCallBacks)
        Instant.lower(&step.wake, to: waits ? patience(after: times, isInTurn) : times.upperBound)
        if skipsCommit { courier.unpark() }
    }

    private func patience(after times: ClosedRange<Instant>, _ isInTurn: Bool) -> Instant {
        times.lowerBound.advanced(by: isInTurn ? Limits.pauseLimit / 4 : Limits.pauseLimit)
    }

    /// Whether a stopped predecessor may know calls that this record does not. Any key or receipt came after that look.
    package var mayInherit: Bool {
        !hasInherited && settings.hasCopies && state.keys.isEmpty && state.received.isEmpty
    }

    /// Takes over debts: as an heir, or the memory of an heir as a successor. What it has already changes nothing.
    package mutating func inherit(_ debts: [RecordChange], at wall: WallTime) {
        hasInherited = true
        var known = Set(debts.isEmpty ? [] : state.allSends.map(\.id))
        for debt in debts {
            switch debt {
            case .key(let name, let answer) where state.keys[name]?.expires ?? 0 < answer.expires: record(debt)
            case .digests: record(debt)
            case .received(let id, _, _) where state.received[id.origin]?.number ?? 0 < id.number: record(debt)
            case .send(var send) where known.insert(send.id).inserted:
                let ended = state.endedSends[EndedSend.Key(send.receiver, send.id.origin)]
                guard ended.map({ $0.id < send.id }) ?? true else { continue }
                if exchange(&send.isUntried, with: false) { courier.untried.insert(send.id) }
                enqueue(send)
                courier.inheritedSerial = lastSerial + 1
            default: break
            }
        }
        forgetKeys(at: wall)
    }

    /// When an heir looks again whether it is needed; `nil` if it is not.
    ///
    /// - Parameters:
    ///   - since: when it last inherited.
    ///   - sleeps: whether waiting costs it no memory.
    package func nextReview(since: WallTime, sleeps: Bool, at wall: WallTime) -> WallTime? {
        let soon = wall.later(by: max(Limits.heirReview, .nanoseconds(max(0, wall - since))))
        let sent = state.endedSends.values.lazy.map { $0.due.later(by: Limits.owedReceiptTime) }.max() ?? 0
        guard case let end = max(state.memoryEnds, sent), end > wall else { return state.sends.isEmpty ? nil : soon }
        return sleeps ? end : min(end, soon)
    }
}

extension LibraryState {
    /// When the last of its ``memory(withKeys:at:)`` expires.
    var memoryEnds: WallTime {
        let receipts = received.values.lazy.map { $0.at.later(by: Limits.owedReceiptTime) }.max() ?? 0
        return max(receipts, keysEnd)
    }

    /// Only a key that was revoked ends before the digests.
    private var keysEnd: WallTime {
        max(keys.values.lazy.map(\.expires).max() ?? 0, digests.byName.values.lazy.map(\.expires).max() ?? 0)
    }

    /// What keeps calls that have run from running again.
    package func memory(withKeys: Bool, at wall: WallTime) -> [RecordChange] {
        let receipts = receiptChanges { $0.at.later(by: Limits.owedReceiptTime) > wall }
        return withKeys && keysEnd > wall ? keyChanges + receipts : receipts
    }

    fileprivate var callBacks: [KeptTimer] { timerOrder.reversed().filter(CallBack.isTimer).compactMap { timers[$0] } }

    /// The call-backs that are due, as its heir gets them.
    package func unmadeCallBacks(of kind: ProcessKind, for heir: Clerk) -> [RecordChange] {
        callBacks.map { .send(KeptSend(unmade: $0, of: kind, heir, .notExecuted)) }
    }

    /// What a process owes that is stopped from outside while it has no instance.
    package func debts(of child: ChildID, at wall: WallTime) -> [RecordChange] {
        memory(withKeys: isStopAsked, at: wall) + allSends.map { .send($0.passedOn(by: child)) }
    }
}

extension KeptSend {
    /// A call-back as a send of the stopped process to itself, which is given up. Its id follows from the timer's name,
    /// so an heir that gets it twice reports it once.
    fileprivate init(unmade timer: KeptTimer, of kind: ProcessKind, _ heir: Clerk, _ outcome: Outcome) {
        let origin = Stamp(time: 1, incarnation: Incarnation(rawValue: XXHash64.hash(timer.name)))
        self.init(
            SendID(origin, 1), to: Receiver(heir.sender, of: heir.receiver.hub, kind: kind), timer.call, start: nil)
        (sender, abandoned, failures.last) = (heir.sender, outcome, "the process was stopped before this call-back")
    }
}
