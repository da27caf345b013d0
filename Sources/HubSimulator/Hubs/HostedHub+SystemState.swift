// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Drives each instance's production `Scheduler`, which manages its system state. A simulated method increments the
// state and publishes an event. Some also set a timer or send to another process.
//
// A parameter `number` identifies an instance on this hub. An *orphan* is the scheduler of an ended instance, which
// still delivers its sends. Each timer and send has a call number (`owed`), by which the checkers follow it. Here a
// *call-back* is the call of an answer method.

struct SimulatedSystemState {
    var writer: FramedStateWriter
    var publisher = Publisher(after: .start)
    /// When its scheduler is asked next.
    var wake: Instant?
    let isJournaled: Bool
    /// Whether its state is a ``LargeState``.
    let isLarge: Bool
    let savesDifferences: Bool
    var history: SimulatedHistory?
    var waitingTimers: [TurnID: SavedTimer] = [:]
    var dueTimers: [TurnID: DueTimers] = [:]

    /// Replaces the system state by the one in a saved or handed-over state.
    mutating func take(_ handed: HandedState?) {
        writer.forgetJournal()
        history?.take(handed)
        let handed = handed ?? HandedState(bytes: [], mailbox: MailboxCopy(epoch: .none, version: 0, since: .none))
        if let contents = try? FramedStateContents(handed) { writer.adopt(handed, contents) }
        publisher = Publisher(after: writer.scheduler.state.events.end)
    }

    mutating func snapshot(of state: [UInt8], with mailbox: MailboxCopy, at now: Instant) -> HandedState? {
        let bytes = isLarge ? LargeState.bytes(of: CallChecker.state(in: state)) : state
        let wall = Int64(clamping: now.wallMilliseconds) * 1_000_000
        let terms = FramedStateWriter.RunTerms(secrets: [], savesDifferences: savesDifferences, at: wall)
        var handed =
            try? writer.snapshot(with: mailbox, at: now)
            ?? writer.snapshot(of: (1, bytes), with: mailbox, at: now, terms)
        handed?.history = history?.tail(after: CallChecker.state(in: state), at: now)
        return handed
    }
}

/// Why a call is made, unless it is a user's plain call. This decides its deduplication token (`Once`), and what
/// happens when it ends.
enum OncePurpose {
    /// A user's call with an idempotency key made at `born`. It is retried up to `attempts` times.
    case key(attempts: Int, born: WallTime = 0)
    /// Delivers a message from an instance's outbox.
    case send(SavedSend, of: UInt64)
    /// Tells a receiver that it need no longer remember a send for deduplication.
    case forget(EndedSend, of: UInt64)
    /// Gives an outbox drainer the pending messages of a stopping instance.
    case handoff(before: [SavedCall], ChildID, of: UInt64, WorkID)
    /// Reports an attempt of an activity, or only wakes its process.
    case activity((HostedHub, ActivityReporting.Answer) -> Void)

    /// A call without a key, of an erasure or to a wallet.
    case plain((HostedHub, OngoingCall, CallChecker.End) -> Void)
    /// Takes a transaction to its first entity, or from one to the next.
    indirect case step(Once?, CallPriority, from: Participant?, (HostedHub, OngoingCall, CallChecker.End) -> Void)

    func once(_ call: Int) -> Once? {
        switch self {
        case .key(_, let born): .key("\(call)", fingerprint: 1, KeyTerms(born: born))
        case .send(let send, _): send.once
        case .forget(let ended, _): .forget(ended.id)
        case .handoff, .plain: nil
        case .activity: .activity
        case .step(let key, _, _, _): key
        }
    }
}

extension HostedHub {
    var wall: WallTime { Int64(clamping: now.wallMilliseconds) * 1_000_000 }

    func makeSystemState(for child: Child, under epoch: Epoch) -> SimulatedSystemState? {
        guard world.plan.conditions.hubs.hasSystemState, hasCopies, Behaviour(child.kind).handsOver else {
            return nil
        }
        var settings = SchedulerSettings(kind: child.kind, keys: world.plan.conditions.hubs.keys)
        settings.epoch = epoch
        settings.isSynchronous = true
        settings.events = EventRetention(count: 40)
        settings.expiry = world.expiry(of: child.id)
        if world.meddler?.differenceBug != .neverEnds { settings.differenceTime = LargeState.differenceTime }
        if world.plan.conditions.hubs.hasActivities { settings.activities = ActivityLedger.terms }
        var scheduler = Scheduler(producer: epoch.stamp, settings)
        if settings.isDrainer { scheduler.scheduleReview(at: wall.later(by: Limits.drainerReview)) }
        let isJournaled = !world.isRecommended || (!child.id.isSystem && (child.id.rawValue.utf8.last ?? 0) % 2 == 1)
        let least = world.isRecommended ? Limits.leastJournalBytes : 12 << 10
        return SimulatedSystemState(
            writer: FramedStateWriter(scheduler, isJournaled: isJournaled, leastJournalBytes: least),
            isJournaled: isJournaled, isLarge: hasLargeStates && !isJournaled && !child.id.isSystem,
            savesDifferences: copying.savesDifferences, history: makeHistory(of: child.id))
    }

    /// Applies `body` to the scheduler of an instance or an orphan. Returns `nil` if there is none.
    @discardableResult
    func change<Value>(schedulerOf number: UInt64, _ body: (inout Scheduler) -> Value) -> Value? {
        guard var systemState = instances[number]?.systemState.take() else {
            guard var orphan = orphans.removeValue(forKey: number) else { return nil }
            defer { orphans[number] = orphan }
            return body(&orphan.scheduler)
        }
        defer { instances[number]?.systemState = systemState }
        return body(&systemState.writer.scheduler)
    }

    func beginSystemState(_ number: UInt64) {
        if let commit = change(schedulerOf: number, { $0.begin(since: now, at: wall) }) { turnEnded(number, commit) }
        if instances[number]?.systemState?.writer.scheduler.state.isStopAsked == true {
            _ = postponeStopIfNeeded(number)
            post(.stopAsked(isPostponed: true), to: number)
        }
    }

    func askToStop(_ number: UInt64) {
        let isParent = instances[number].map { machine.hasChildren($0.id.child) } == true
        if isParent { post(.parentStops, to: number) }
        let mayPostpone = instances[number]?.life.mayPostponeStop == true
        post(.stopAsked(isPostponed: mayPostpone ? postponeStopIfNeeded(number, isParent) : nil), to: number)
        wakeScheduler(number, after: 0)
    }

    private func postponeStopIfNeeded(_ number: UInt64, _ isParent: Bool = false) -> Bool {
        let drainer = instances[number].flatMap { self.drainer(of: $0.id.child) }
        return change(schedulerOf: number) { $0.postponeStopIfNeeded(drainer: drainer, isParent: isParent, at: wall) }
            == true
    }

    // MARK: Turns

    /// Runs a call's method, unless its deduplication token shows that it has run before.
    ///
    /// - Returns: `false` if the system state refuses the call.
    func execute(_ caller: CallWaiter, in number: UInt64) -> Bool {
        guard let once = caller.once else {
            noteCall(in: number, runs: true)
            invoke(caller.number, in: number, mayOwe: true)
            return true
        }
        if once == .activity {
            takeReport(caller.number, in: number)
            return true
        }
        let verdict = change(schedulerOf: number) { $0.admit(once, at: wall) }
        let runs = verdict == .run || world.meddler?.ignoresSystemState == true
        if once.isPipelined { world.coverage.reach(.systemState(verdict == .notNext ? .refusedSend : .pipelinedSend)) }
        if verdict == .notNext, !runs { return false }
        if case .forget = once {} else { noteCall(in: number, runs: runs) }
        guard runs else {
            world.coverage.reach(.systemState(verdict == .expired ? .expiredKey : .repetition))
            return verdict != .expired && verdict != .full
        }
        if case .forget = once { return true }
        world.once.willExecute(caller.number, on: instances[number]?.state ?? 0, in: self, isSend: once.awaitsCommit)
        let hasReturned = invoke(caller.number, in: number, mayOwe: !once.awaitsCommit)
        if world.hasStops, !world.isScripted, hasReturned { mayStop(number) }
        change(schedulerOf: number) {
            $0.finish(once, keeping: StoredReply(bytes: [], isFailure: !hasReturned), at: wall)
        }
        return true
    }

    /// Runs the method of a call.
    ///
    /// - Returns: `false` if it has thrown.
    @discardableResult
    private func invoke(_ call: Int, in number: UInt64, mayOwe: Bool) -> Bool {
        guard let idle = world.idleCalls[call] else {
            execute(call, in: number, mayOwe: mayOwe)
            return true
        }
        if idle.isUndone { undoCall(in: number) }
        return !idle.isUndone
    }

    /// The simulated method. With `mayOwe`, it may also set a timer, send or request an activity.
    private func execute(_ call: Int, in number: UInt64, mayOwe: Bool) {
        guard let child = instances[number]?.id.child else { return }
        if world.erasingCalls[call] != nil { return eraseAnswers(for: call, in: number) }
        if child.isSystem { return takeHandoff(call, in: number) }
        let state = world.calls.execute(call, in: number, on: self)
        instances[number]?.state = state
        // An instance whose stop has been answered may still run a last turn on an empty state. The history that this
        // turn begins may be lost, so it counts as stopped.
        if world.calls.first(of: state) == state, let since = instances[number]?.openSince,
            world.stops.mayHaveStopped(child, since: since), instances[number]?.life.phase != .serving
        {
            world.lives.asksToStop(in: state, world.calls)
        }
        let bytes = CallChecker.bytes(of: state)
        // Long changes make the store cut chunks.
        let sizes = world.isRecommended ? [0, 0, 0, 300] : [0, 0, 600, 3_000]
        let padding = [UInt8](repeating: 0, count: speculates ? 0 : storeChance.pick(sizes))
        let isJournaled = instances[number]?.systemState?.isJournaled == true
        world.once.previousEvents[state] = change(schedulerOf: number) { scheduler in
            let log = scheduler.state.events
            if isJournaled { scheduler.record(.change(version: 1, bytes + padding)) }
            scheduler.publish(bytes)
            return log.count == 0 ? 0 : CallChecker.state(in: log[log.count - 1].bytes)
        }
        if let receiver = world.restores.payments[call] { return sendPayment(to: receiver, in: number) }
        if isJob(child) { return declare(for: call, in: number) }
        if hasUpkeep { mayChangeReminder(in: number) }
        if world.isScripted { return runScriptedMethod(of: call, in: number) }
        if mayOwe, !world.isClosing { mayWatch(in: number) }
        if mayOwe, world.plan.conditions.hubs.hasActivities, !world.isClosing { mayPerform(in: number) }
        guard mayOwe, !world.isClosing, storeChance.below(2) == 0,
            let receiver = storeChance.below(2) == 0 ? child : world.someChild(of: id, &storeChance)
        else { return }
        if world.hasStops, receiver != child { return makeSends(from: number, to: receiver) }
        owe(receiver, in: number)
    }

    /// Sets a timer if the receiver is the instance's own child, and sends otherwise.
    func owe(_ receiver: ChildID, in number: UInt64, after delay: Time? = nil) {
        guard let child = instances[number]?.id.child, let state = instances[number]?.state else { return }
        let owed = world.calls.begin(receiver, of: self)
        let message = OnceChecker.PendingMessage(
            hub: id, sender: child, increment: state, receiver: receiver, madeAt: world.now)
        world.once.add(message, as: owed)
        let kept = SavedCall("owed", CallChecker.bytes(of: owed))
        let due = wall + (delay ?? storeChance.within(0...(.seconds(6))))
        change(schedulerOf: number) { scheduler in
            if receiver == child { return try? scheduler.schedule(SavedTimer("\(owed)", kept, at: due)) }
            return try? scheduler.send(
                kept, to: Receiver(receiver, of: id, kind: "any"), start: speculates ? spec(of: receiver) : nil)
        }
    }

    /// Tells the ``StopChecker`` when the copies have the instance's state.
    func noteSave(of number: UInt64) {
        guard let instance = instances[number], world.hasStops, !instance.id.child.isSystem else { return }
        ask(.save(instance.state, of: instance.id.child)) {
            .replyWaits(number, $0, changed: instance.stream?.changed ?? 0)
        }
    }

    /// Polls the scheduler after a turn. If there is a `commit`, the scheduler is also told when the state is saved.
    func turnEnded(_ number: UInt64, _ commit: Scheduler.Commit?) {
        guard let instance = instances[number], instance.systemState != nil else { return }
        noteSave(of: number)
        if let commit {
            ask(.commit(number, commit)) { .replyWaits(number, $0, changed: instance.stream?.changed ?? 0) }
        }
        wakeScheduler(number, after: 0)
    }

    func committed(_ commit: Scheduler.Commit, of number: UInt64, isCopied: Bool) {
        change(schedulerOf: number) { $0.ended(commit, isCopied: isCopied, at: now) }
        sendEvents(of: number)
        wakeScheduler(number, after: 0)
    }

    /// Schedules a poll of the scheduler, unless an earlier one is scheduled already.
    func wakeScheduler(_ number: UInt64, after span: Time) {
        let time = now.advanced(by: .nanoseconds(max(1_000, span)))
        guard (instances[number]?.systemState?.wake ?? orphans[number]?.wake).map({ time < $0 }) ?? true else { return }
        instances[number]?.systemState?.wake = time
        orphans[number]?.wake = time
        errands.add(.scheduler(number), at: time.nanoseconds)
    }

    /// Polls the scheduler, and does what is due: activities, a stop, timers and sends.
    func schedulerIsDue(_ number: UInt64) {
        guard let wake = instances[number]?.systemState?.wake ?? orphans[number]?.wake, wake <= now else { return }
        instances[number]?.systemState?.wake = nil
        orphans[number]?.wake = nil
        let instance = instances[number].flatMap { $0.life.phase == .serving ? $0 : nil }
        guard let child = instance?.id.child ?? orphans[number]?.child else { return }
        if isClosed(child) { return holdBack(number) }
        let isInTurn = instance?.mailbox.runningCount ?? 0 > 0
        let isMember = { [view] (incarnation: Incarnation) in
            view?.members.contains { $0.incarnation == incarnation } ?? true
        }
        guard
            let step = change(
                schedulerOf: number, { $0.next(at: now, wall: wall, isInTurn: isInTurn, isMember: isMember) })
        else { return }
        perform(step.activities, of: child, in: number)
        pass(step.watches)
        if orphans[number]?.scheduler.isDone == true { return orphans[number] = nil }
        if step.stops { askToStop(number) }
        for timer in step.timers { fire(timer, in: number) }
        for send in step.sends {
            world.coverage.reach(.systemState(.send))
            let receiver = send.receiver.child
            let owed = receiver.isSystem ? pack(send.call, for: receiver) : CallChecker.state(in: send.call.arguments)
            call(receiver, owed, for: .send(send, of: number), mayStart: send.start != nil)
        }
        for ended in step.ended { tellToForget(ended, of: number) }
        for sends in step.abandoned {
            for send in sends { world.once.giveUp(CallChecker.state(in: send.call.arguments)) }
            let box = world.hasStops ? SystemTarget(spec(of: .deadLetters), of: id, for: child) : nil
            change(schedulerOf: number) { $0.reported(sends, toHook: false, keptBy: box, at: wall) }
        }
        if step.touches {
            let isRun = runOwnTurn(number)
            change(schedulerOf: number) { $0.touched(isRun: isRun, at: now) }
        }
        if step.touches || !step.timers.isEmpty || !step.abandoned.isEmpty { wakeScheduler(number, after: 0) }
        if let wake = step.wake { wakeScheduler(number, after: Time(now.duration(to: wake))) }
        if let alarm = step.alarm { wakeScheduler(number, after: min(alarm - wall + 1_000_000, .seconds(1))) }
    }

    private func tellToForget(_ ended: EndedSend, of number: UInt64) {
        world.coverage.reach(.systemState(.forget))
        let receiver = ended.receiver.child
        if world.hasStops, rows[receiver.drainer] != nil {
            call(receiver.drainer, world.calls.begin(receiver.drainer, of: self), for: .forget(ended, of: 0))
        }
        if rows[receiver] == nil, recentRoute(of: receiver) == nil {
            return report(.committed, for: .forget(ended, of: number))
        }
        call(receiver, world.calls.begin(receiver, of: self), for: .forget(ended, of: number))
    }

    /// Runs a timer now if the mailbox is free, and queues it otherwise.
    private func fire(_ timer: SavedTimer, in number: UInt64) {
        if runOwnTurn(number, { run(timer, in: number) }) { return }
        let turn = resident.mintTurn()
        instances[number]?.systemState?.waitingTimers[turn] = timer
        let deadline = now.advanced(by: Limits.callDeadline)
        guard !resident.isHolding, isOwned,
            case .waiting? = instances[number]?.mailbox.arrive(
                turn, from: .local(expected: .none), chain: [], deadline: deadline, at: now)
        else { return refuseTimers([turn], of: number) }
    }

    /// Tells the scheduler that these queued timers did not fire.
    func refuseTimers(_ turns: [TurnID], of number: UInt64) {
        for turn in turns {
            instances[number]?.systemState?.dueTimers[turn] = nil
            guard let timer = instances[number]?.systemState?.waitingTimers.removeValue(forKey: turn) else { continue }
            change(schedulerOf: number) { $0.notFired(timer.name, at: now) }
            wakeScheduler(number, after: 0)
        }
    }

    func fireWaitingTimer(_ turn: TurnID, in number: UInt64) {
        guard instances[number]?.mailbox.runs(turn) == true else { return refuseTimers([turn], of: number) }
        if resident.isHolding { return heldTurns.append(.resumes { $0.fireWaitingTimer(turn, in: number) }) }
        if let timer = instances[number]?.systemState?.waitingTimers.removeValue(forKey: turn) {
            run(timer, in: number)
        }
        if var due = instances[number]?.systemState?.dueTimers.removeValue(forKey: turn), isOwned,
            case let timer?? = change(schedulerOf: number, { $0.takeTimer(of: &due) })
        {
            run(admitted: timer, in: number)
            if instances[number]?.systemState?.writer.scheduler.nextTimer(of: due) != nil {
                admit(due, to: number, continues: true)
            }
        }
        finish(turn, of: number, for: nil)
    }

    /// Starts or queues a turn for the timers that run before a call.
    func admit(_ due: DueTimers, to number: UInt64, continues: Bool = false) {
        let turn = resident.mintTurn()
        guard let admission = instances[number]?.mailbox.admit(turn, for: due, continues: continues) else { return }
        instances[number]?.systemState?.dueTimers[turn] = due
        if admission == .run { later(.resumes { $0.fireWaitingTimer(turn, in: number) }, after: 0) }
    }

    private func run(_ timer: SavedTimer, in number: UInt64) {
        if change(schedulerOf: number, { $0.admit(timer: timer.name) }) == true { run(admitted: timer, in: number) }
    }

    private func run(admitted timer: SavedTimer, in number: UInt64) {
        var error: String?
        defer { change(schedulerOf: number) { $0.fired(timer, error: error, began: wall, at: wall) } }
        if timer.name == UpkeepChecker.reminder { return }
        if timer.name == SimulatedJobs.timer { return error = tick(number) }
        if instances[number]?.id.child.isSystem == true { return review(number) }
        if timer.name == SavedTimer.expiryName { return expire(number) }
        if timer.call.method == "then" { world.coverage.reach(.systemState(.callBack)) }
        let call = CallChecker.state(in: timer.call.arguments)
        world.coverage.reach(.systemState(.timer))
        world.once.timers.insert(call)
        world.once.willExecute(call, on: instances[number]?.state ?? 0, in: self, isSend: false)
        execute(call, in: number, mayOwe: false)
        if timer.call.method == "ended" { noteEnd(timer.call, in: number) }
        if timer.call.method == "done", let state = instances[number]?.state {
            world.activities.answers[state] = Array(timer.call.arguments.dropFirst(8))
        }

    }

    func ended(_ ongoing: OngoingCall, _ purpose: OncePurpose, _ end: CallChecker.End) {
        if case .plain(let goOn) = purpose { return goOn(self, ongoing, end) }
        if case .step(_, _, _, let goOn) = purpose { return goOn(self, ongoing, end) }
        if case .activity(let goOn) = purpose { return goOn(self, answer(toReport: ongoing, end)) }
        if world.hasStops, case .send(let send, let number) = purpose { return ended(send, of: number, ongoing, end) }
        if world.hasStops, case .key = purpose, end == .answered { world.calls.end(ongoing.number, end, on: self) }
        if case .key(let attempts, let born) = purpose, end == .failed(.unknown), attempts > 0 {
            call(
                ongoing.child, ongoing.number, for: .key(attempts: attempts - 1, born: born), mayStart: ongoing.mayStart
            )
        }
        report(end == .answered ? .committed : .missed("failed", .unknown), for: purpose)
    }

    func report(_ delivery: Delivery, for purpose: OncePurpose) {
        switch purpose {
        case .key, .activity, .plain, .step: break
        case .handoff(let rest, let drainer, let number, let work):
            guard delivery == .committed else { return post(.done(work, failure: "missed"), to: number) }
            deliver(rest, to: drainer, of: number, as: work)
        case .send(let send, let number):
            change(schedulerOf: number) { $0.delivered(send, delivery, at: now, wall: wall) }
            wakeScheduler(number, after: 0)
        case .forget(let ended, let number):
            change(schedulerOf: number) { $0.noteForgetSent(ended, delivery, at: wall) }
            wakeScheduler(number, after: 0)
        }
    }
}
