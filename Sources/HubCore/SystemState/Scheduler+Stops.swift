// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

// The system state's part in a stop; `StopMachine.swift` describes the whole. A stopped process hands its unfinished
// work to its outbox drainer: its outbox, its call-backs, the receipts of the sends that it has run and, if it stops
// itself, its idempotency keys.
//
// A *call-back* tells a send's sender its result, and a *receipt* lets the receiver recognize a duplicate. An *orphan*
// is an instance that has ended while its sends go on. `hasCopies` says that replicas or a store get the process's
// states.
//
// A send's *producer* is the instance that made it, and `relay` has the progress of deliveries. A *digest* is what
// stays of a key without its answer. `record` applies a change and has it saved, while `apply` leaves it to the next
// snapshot.

/// The address of a system process, how to start it, and the process on whose behalf it is called.
package struct SystemTarget: Equatable, Sendable {
    package let receiver: Receiver
    package let start: Child
    package let sender: ChildID

    package init(_ start: Child, of hub: HubID, for sender: ChildID) {
        receiver = Receiver(start.id, of: hub, kind: start.kind)
        self.start = start
        self.sender = sender
    }
}

/// The keys that a stop from outside leaves to the outbox drainer. A process that stops itself leaves all.
package enum KeysForDrainer: Sendable {
    case none
    /// Only the keys of transactions. A transaction has changed other entities too, and only its first entity remembers
    /// the key. All digests stay as well, because a digest does not show whether it belongs to a transaction.
    case ofTransactions
    case all

    /// - Parameter isAsked: see ``StopOptions/leavesKeys``.
    package init(isAsked: Bool, hasTransactions: Bool) {
        self = isAsked ? .all : hasTransactions ? .ofTransactions : .none
    }
}

/// The progress of an instance's stop, as far as its system state is concerned.
struct SystemStateEnding: Sendable {
    /// `nil` in a hub that cannot run system processes.
    var drainer: SystemTarget?
    /// How many sends a process that stops itself has left, and when it stops waiting for the next to be delivered.
    var delivering: (left: Int, until: Instant)?
    /// Whether an earlier instance asked to stop. Callers may have waited for that one already.
    var isInherited = false
    /// Whether the process has asked to stop, and the stop waits for its unfinished work.
    var isPostponed = false
    /// The process has finished delivering, or left the rest to its outbox drainer, and may end.
    var isDue = false
    /// Whether the outbox must stay as it was saved with the stop entry. A successor would not learn of later changes.
    var isFrozen = false
    /// The instance may have been replaced, so its unsaved changes may never have happened.
    var isInDoubt = false
}

extension Scheduler {
    /// Handles a process's request to stop itself, and returns whether the stop must wait. If the process has
    /// unfinished work, the request is saved, and this instance or a successor stops once it has delivered its sends.
    ///
    /// - Parameter isParent: its children end first, and the request must survive a crash in that time.
    package mutating func postponeStopIfNeeded(
        drainer: SystemTarget? = nil, isParent: Bool = false, at wall: WallTime = 0
    ) -> Bool {
        guard settings.hasCopies, !isOrphan, !ending.isDue else { return false }
        ending.drainer = drainer ?? ending.drainer
        let remembersCalls = !state.received.isEmpty || state.keysEnd > wall
        let needsDrainer = !running.isEmpty || remembersCalls || !state.callBacks.isEmpty || state.hasStopEntry
        guard isParent || !state.sends.isEmpty || (needsDrainer && ending.drainer != nil) else { return false }
        saveStopRequest()
        ending.isPostponed = true
        return true
    }

    /// Saves that the process has asked to stop, and cancels its timers except for call-backs.
    package mutating func saveStopRequest() {
        if state.isStopAsked || isOrphan { return }
        for name in state.timerOrder where !CallBack.isTimer(name) { cancel(timer: name) }
        record(.stopAsked)
    }

    /// Whether this instance must not deliver its sends, because the outbox drainer does, or may have begun to.
    var leavesSendsToDrainer: Bool { state.hasStopEntry && ending.drainer != nil && !isOrphan }

    /// Decides whether a process that stops itself may end now. It delivers its own sends first, so that they precede
    /// those of the next process with its id. It leaves them to the drainer once they make no progress for
    /// ``Limits/pauseLimit``: a receiver may be stopping too, and take no calls until this process has ended. It also
    /// does so if a send fails while the process has keys, so that repeated calls do not wait for that send.
    mutating func pollStop(_ step: inout Step, at now: Instant, isInTurn: Bool) {
        guard state.isStopAsked, !isOrphan, !isInTurn, running.isEmpty else { return }
        // Activities may take days, so they go to the outbox drainer at once.
        let left = state.sendCount - (ending.drainer == nil ? 0 : state.activityCount)
        if ending.delivering?.left != left {
            // A successor waits its full time only once a send has got through. Otherwise each move would add a wait.
            let patience = ending.isInherited && ending.delivering == nil ? Limits.pauseLimit / 4 : Limits.pauseLimit
            ending.delivering = (left, now.advanced(by: patience))
        }
        let until = ending.delivering?.until ?? now
        let isFailing = relay.lanes.keys.contains {
            $0.kind != .activity && state.sends[$0]?.first?.failures.count ?? 0 > 0
        }
        let needsDrainer = until <= now || state.hasStopEntry || (isFailing && !state.keys.isEmpty)
        step.stops = left == 0 || (needsDrainer && ending.drainer != nil)
        ending.isDue = step.stops && ending.isPostponed
        if !step.stops, until > now { Instant.lower(&step.wake, to: until) }
    }

    /// Adds the stop entry, and keeps the outbox from changing. Call this before the last state is taken.
    package mutating func freeze(for drainer: SystemTarget?, leaving keys: KeysForDrainer) {
        ending.drainer = drainer
        ending.isFrozen = drainer != nil
        for change in state.stopEntry(leaving: keys) { apply(change) }
    }

    /// Removes and returns what goes to the outbox drainer: receipts, keys, call-backs and sends.
    ///
    /// - Parameter drainer: `nil` for the one given to ``freeze(for:leaving:)``.
    package mutating func takePendingMessages(for drainer: SystemTarget? = nil, at wall: WallTime) -> (
        SystemTarget, [SystemStateChange]
    )? {
        guard let drainer = drainer ?? ending.drainer else { return nil }
        var pendingMessages = state.memory(withKeys: state.isStopAsked, at: wall)
        for timer in state.callBacks {
            if let kind = settings.kind {
                pendingMessages.append(.send(SavedSend(unmade: timer, of: kind, drainer, .notExecuted)))
            }
            apply(.timerRemoved(timer.name))
        }
        for send in state.allSends {
            var message = send.passedOn(by: drainer.sender)
            // No attempt can have run if this instance made the send, none is in flight, and none had an unknown
            // outcome.
            message.isUntried =
                relay.lanes.removeValue(forKey: send.receiver)?.mayHaveRun != true && send.id.producer == producer
                && !relay.attempts.contains(send.id) && relay.pipelines[send.receiver]?.hasDoubt(about: send.id) != true
            if send.isActivity { message.isUntried = send.failures.count == 0 }
            noteLostAnswer(of: send)
            pendingMessages.append(.send(message))
            apply(.sendRemoved(send.receiver))
        }
        ending = SystemStateEnding()
        resumeSends()
        return (drainer, pendingMessages)
    }

    package var hasPendingMessages: Bool { !state.sends.isEmpty || !state.callBacks.isEmpty }

    /// Ends an instance that finds a tombstone and may have been replaced. Its sends may exist nowhere else, or may
    /// have been delivered and forgotten long ago. So it can neither drop nor deliver them, and returns them instead.
    ///
    /// - Returns: the sends and call-backs that a reply may have acknowledged, and the handoffs for system processes.
    package mutating func orphanInDoubt(for target: SystemTarget) -> [SavedSend] {
        var owed = state.allSends.filter { send in
            let isSaved = send.id.producer != producer || send.id.number <= committed?.sends ?? 0
            return isSaved || !settings.isSynchronous || send.receiver.kind.isSystem
        }
        if let kind = settings.kind {
            owed += state.callBacks.map { SavedSend(unmade: $0, of: kind, target, .unknown) }
        }
        discardSends()
        orphan(isAlone: false)
        ending.isInDoubt = true
        return owed
    }

    /// Whether to check if a stopped process with the same id has left keys or receipts. If this system state has any
    /// key or receipt, the check was made before.
    package var mayInherit: Bool {
        !hasInherited && settings.hasCopies && state.keys.isEmpty && state.received.isEmpty
    }

    /// Whether the outbox drainer must be asked about a send even if nothing shows a stop. The send is so old that a
    /// store may have deleted the tombstone, as after a late restore.
    package func needsDrainer(toJudge once: Once, at wall: WallTime) -> Bool {
        guard case .send(let id, _, _, _) = once, settings.hasCopies, !hasAskedDrainer else { return false }
        let horizon = TimerIndexEntry.time(of: wall.later(by: .zero - Limits.trustedTombstone))
        // The shift turns a stamp's time into milliseconds.
        return id.producer.time >> 16 < horizon && state.verdict(on: once, at: wall) == nil
    }

    /// Takes over pending messages as an outbox drainer, or a drainer's keys and receipts as a successor. This is
    /// idempotent.
    package mutating func inherit(_ pendingMessages: [SystemStateChange], at wall: WallTime) {
        hasInherited = true
        var known = Set(pendingMessages.isEmpty ? [] : state.allSends.map(\.id))
        for change in pendingMessages {
            switch change {
            case .key(let name, let answer) where hasDropped(answer, toKey: name): break
            case .key(let name, let answer) where state.keys[name]?.expires ?? 0 < answer.expires: record(change)
            case .digests: record(change)
            case .received(let id, _, _) where state.received[id.producer]?.number ?? 0 < id.number: record(change)
            case .send(var send) where known.insert(send.id).inserted:
                let ended = state.endedSends[EndedSend.Key(send.receiver, send.id.producer)]
                guard ended.map({ $0.id < send.id }) ?? true else { continue }
                // The stopped process's state may have been read while an old instance could still save, so count one
                // attempt.
                if send.isActivity, !send.isUntried { send.failures.count = max(1, send.failures.count) }
                if exchange(&send.isUntried, with: false) { relay.untried.insert(send.id) }
                enqueue(send)
                relay.inheritedSerial = lastSerial + 1
                relay.inheritedAt = nil
            default: break
            }
        }
        forgetKeys(at: wall)
        if settings.isDrainer { sweepReceipts(at: wall) }
    }

    /// Returns when an outbox drainer next checks whether it is still needed; `nil` if it may stop now.
    ///
    /// Its receipts get their ``Limits/receiptGrace`` only from a time at which it has run.
    ///
    /// - Parameters:
    ///   - since: when it last inherited, or began that grace.
    ///   - sleeps: whether waiting costs it no memory.
    package func nextReview(since: inout WallTime, sleeps: Bool, at wall: WallTime) -> WallTime? {
        var end = state.keysEnd
        if let last = (state.received.values.map(\.at) + state.endedSends.values.map(\.due)).max() {
            let graceBegins = last.later(by: Limits.drainerReceiptTime - Limits.receiptGrace)
            if since < graceBegins, graceBegins <= wall { since = wall }
            end = since < graceBegins ? graceBegins : max(end, since.later(by: Limits.receiptGrace))
        }
        let soon = wall.later(by: max(Limits.drainerReview, .nanoseconds(max(0, wall - since))))
        guard end > wall else { return state.sends.isEmpty ? nil : soon }
        return sleeps ? end : min(end, soon)
    }
}

extension SystemState {
    /// When the last key or digest expires. Only a revoked key expires before the digests.
    fileprivate var keysEnd: WallTime {
        max(keys.values.lazy.map(\.expires).max() ?? 0, digests.byName.values.lazy.map(\.expires).max() ?? 0)
    }

    /// Returns the receipts, and optionally the keys, that keep executed calls from running again.
    package func memory(withKeys: Bool, at wall: WallTime) -> [SystemStateChange] {
        let horizon = receiptHorizon(keeping: Limits.drainerReceiptTime, at: wall)
        let receipts = receiptChanges { $0.at >= horizon }
        return withKeys && keysEnd > wall ? keyChanges + receipts : receipts
    }

    fileprivate var callBacks: [SavedTimer] { timerOrder.reversed().filter(CallBack.isTimer).compactMap { timers[$0] } }

    /// The changes that make this the last state of a stopped process.
    package func stopEntry(leaving left: KeysForDrainer) -> [SystemStateChange] {
        if hasStopEntry { return [] }
        switch isStopAsked ? .all : left {
        case .all: return [.sendsLeft]
        case .none: return [.keysForgotten(keys.count), .digests([], dropped: digests.count, horizon: 0), .sendsLeft]
        case .ofTransactions:
            let kept = keyOrder.filter(Once.mayBeOfTransaction).compactMap { name in
                keys[name].map { SystemStateChange.key(name, $0) }
            }
            return [.keysForgotten(keys.count)] + kept + [.sendsLeft]
        }
    }
}

extension SavedSend {
    /// Turns a call-back that will never run into a given-up send from the stopped process to itself. Its id is derived
    /// from the timer's name, so an outbox drainer that gets it twice reports it once.
    fileprivate init(unmade timer: SavedTimer, of kind: ProcessKind, _ drainer: SystemTarget, _ outcome: Outcome) {
        let producer = Stamp(time: 1, incarnation: Incarnation(rawValue: XXHash64.hash(timer.name)))
        self.init(
            SendID(producer, 1), to: Receiver(drainer.sender, of: drainer.receiver.hub, kind: kind), timer.call,
            start: nil)
        sender = drainer.sender
        abandoned = outcome
        failures.last = "the process was stopped before this answer"
    }
}
