// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

/// The settings of a process's ``Scheduler``, which come from its kind and its node.
package struct SchedulerSettings: Equatable, Sendable {
    package var keys: KeyRetention
    package var events = EventRetention()
    package var isConcurrent = false
    /// Whether readers get an event only once it is committed.
    package var isSynchronous = false
    /// Whether replicas or a store get its states.
    package var hasCopies = true
    /// The process's kind, for the dead letters of its call-backs; `nil` for a type that this node does not know.
    package var kind: ProcessKind?
    /// The instance's rank among the instances of its process when it began. The cursors of its events include it.
    package var epoch = Epoch.none
    /// How long an entity lives without a call.
    package var expiry: Duration?
    /// How long one attempt of a send may take.
    package var callDeadline = Limits.callDeadline
    package var differenceTime = Limits.differenceTime
    package var activities: [MethodName: ActivityTerms] = [:]

    /// - Parameter keys: how long the kind keeps keys. An outbox drainer keeps as many as any kind may leave it.
    package init(kind: ProcessKind?, keys: KeyRetention = KeyRetention()) {
        self.kind = kind
        self.keys = kind == .drainer ? KeyRetention(count: Limits.keys, digests: Limits.keys) : keys
    }

    /// Whether the process is an outbox drainer, which takes over the sends of a stopped process. A drainer never tells
    /// receivers to forget a send: if the stop was lost, the original process may repeat it.
    package var isDrainer: Bool { kind == .drainer }
}

/// Decides, for one instance, which timers fire, which sends leave, which calls are duplicates, and which events
/// readers may see. All of it is in the ``SystemState``, and so takes effect together with the process's own state.
///
/// A *commit* is a snapshot that all copies hold. Nothing leaves the process before its commit, because a crash could
/// still undo it. The driver reports each turn's end, waits for the copies if that returns a ``Commit``, and then
/// performs ``next(at:wall:isInTurn:isMember:)``.
///
/// An instance's *predecessor* and *successor* are the instances of the same process before and after a move or a
/// restart.
package struct Scheduler: Sendable {
    /// Describes one requested save: its serial number, and the numbers of the last send and event that it includes.
    package struct Commit: Equatable, Sendable {
        let serial: UInt64
        let sends: UInt64
        let events: UInt64
        /// When the save was requested. Its success proves that no other instance had taken over by then.
        let since: Instant
    }

    /// The work that the driver must perform after a poll of the scheduler.
    package struct Step: Hashable, Sendable {
        /// The due timers. Run a turn for each, with ``Scheduler/admit(timer:)`` and then
        /// ``Scheduler/fired(_:error:began:next:at:)`` inside it.
        package var timers: [SavedTimer] = []
        /// The sends to deliver. Call each receiver, and report with ``Scheduler/delivered(_:_:at:wall:)``. A
        /// send with ``SavedSend/previous`` should leave right after the one before it in this list.
        package var sends: [SavedSend] = []
        /// The sends that were given up, grouped by receiver. Tell the hooks of those without a call-back, and then
        /// call ``Scheduler/reported(_:at:)``.
        package var abandoned: [[SavedSend]] = []
        /// The finished sends that their receivers may forget. Call each receiver with
        /// ``Once/forget(_:)``, and report with ``Scheduler/noteForgetSent(_:_:at:)``.
        package var ended: [EndedSend] = []
        package var activities = Activities()
        /// What to tell the hub, whose reports go to ``Scheduler/heard(_:_:)``.
        package var watches: [WatchChange] = []
        /// Whether to run an empty turn, so that a snapshot follows. Report with ``Scheduler/touched(isRun:at:)``.
        package var touches = false
        /// The stop that ``Scheduler/postponeStopIfNeeded(drainer:at:)`` has put off is due.
        package var stops = false
        /// When to ask again, on the continuous clock and on the process's.
        package var wake: Instant?
        package var alarm: WallTime?
        package var warnings = Warnings()

        package init() {}
    }

    package struct Warnings: Hashable, Sendable {
        /// The timers that keep their old period although the initializer now asks for another, because a method may
        /// have set the old one.
        package var unchangedTimers: [String] = []
        /// A timer whose method has set it again ``Limits/timerLoop`` times in a row, for a time that is no later.
        package var loopingTimer: String?
    }

    /// Whether a call with a key, or a send, may run.
    package enum Verdict: Equatable, Sendable {
        case run
        /// The call has run before, and gets the kept reply.
        case answer(CachedReply)
        /// The key was used for another call.
        case mismatch
        /// The same call is running in another turn.
        case busy
        /// The key is not known, and is older than one that was forgotten.
        case expired
        /// The key is new and has no time of birth, and the process can remember no more such keys.
        case full
        /// The send is in a pipeline, and must come again: the one before it has not succeeded here, or took long.
        case notNext
    }

    package var settings: SchedulerSettings
    package private(set) var state = SystemState()
    /// The changes since the last snapshot; `nil` if the next snapshot is written anew anyway.
    package var changes: [SystemStateChange]?
    package var differences = DifferenceRun()
    /// The timers that an initializer has set at some time in the process's life.
    package private(set) var initialTimers: [String] = []
    /// The timers that this instance's initializer has set; `nil` once the instance has begun.
    private var initial: [SavedTimer]? = []
    /// The timers that the initializer has cancelled. A predecessor's state may still contain them.
    private var cancelled: Set<String> = []
    /// Identifies this instance in the ids of its sends and events.
    package let producer: Stamp

    /// The system state has changed since the last turn ended.
    var isChanged = false
    /// Whether something waits for a commit, so that the end of the next turn must request one.
    var wantsCommit = false
    private(set) var lastSerial: UInt64 = 0
    private(set) var commitsUnderWay = 0
    private(set) var committed: Commit?
    /// When that commit was first seen, on the clock by which receivers are told to forget.
    private(set) var committedAt: WallTime?
    /// Whether an empty turn has been requested, and has not ended.
    private var isTouching = false
    /// No timer fires and no empty turn runs before this time, after a failed save or a turn that could not run.
    var pausedUntil = Instant(nanoseconds: .min)
    /// Whether the instance has ended, so that nothing can be committed any more. Only its sends go on.
    package private(set) var isOrphan = false

    var ending = SystemStateEnding()
    /// Whether the keys and receipts that a stopped predecessor may have left were taken over.
    var hasInherited = false
    package var hasAskedDrainer = false
    var warnings = Warnings()

    /// The calls with a key, and the incoming sends, whose turns are running.
    var running: Set<Once> = []
    /// The timers that wait for their turns, and those whose methods run. The value is `false` if the timer was
    /// cancelled or replaced since, or another turn has taken it.
    private var awaitingTurn: [String: Bool] = [:]
    var firing: [String: Bool] = [:]
    /// A timer whose method keeps setting it for a time that is no later, and how often it has.
    private var loop: (timer: String, count: Int)?
    var relay = OutboxRelay()
    var activities = ActivityTable()
    var watching = WatchProgress()
    /// The number of remembered incoming sends at which the old ones are next dropped.
    var receiptsToSweep = 0

    /// - Parameter producer: unique to this instance.
    package init(producer: Stamp, _ settings: SchedulerSettings) {
        self.producer = producer
        self.settings = settings
    }

    /// A scheduler in the same phase and with the same settings, whose system state is empty.
    var emptied: Scheduler {
        var empty = Scheduler(producer: producer, settings)
        empty.initial = initial
        return empty
    }

    /// Whether the timers and sends of both schedulers together are within the limits.
    func hasRoom(forAllOf other: Scheduler) -> Bool {
        state.timers.count + other.state.timers.count <= Limits.timers
            && state.timerBytes + other.state.timerBytes <= Limits.timerBytes
            && state.sendCount + other.state.sendCount <= Limits.outboxSends
            && state.sendBytes + other.state.sendBytes <= Limits.outboxBytes
    }

    mutating func apply(_ change: SystemStateChange) {
        state.apply(change)
        changes?.append(change)
    }

    /// Applies a change that must be saved even if no turn follows.
    package mutating func record(_ change: SystemStateChange) {
        apply(change)
        isChanged = settings.hasCopies
    }
}

// MARK: - Beginning and ending

extension Scheduler {
    /// Replaces the system state by that of a predecessor. Of the initializer's changes, only its timers are kept.
    package mutating func adopt(_ new: SystemState, initialTimers: [String]) {
        state = new
        self.initialTimers = initialTimers
        relay = OutboxRelay(after: relay)
        differences = DifferenceRun()
        watching.areInherited = true
        for name in Array(awaitingTurn.keys) + firing.keys { disown(timer: name) }
        isChanged = false
        wantsCommit = false
        if initial == nil { resumeSends() }
    }

    /// Applies what the predecessor has changed since the state that was adopted.
    package mutating func follow(_ changes: [SystemStateChange], initialTimers: [String]) {
        for change in changes { state.apply(change) }
        watching.areInherited = true
        self.initialTimers = initialTimers
    }

    /// Starts the scheduler when the instance begins to take calls, and merges the initializer's timers with the saved
    /// ones.
    ///
    /// - Parameter since: a time before its first snapshot; `nil` if that may have been taken.
    /// - Returns: the commit of that snapshot, if anything waits for it.
    package mutating func begin(since: Instant?, at wall: WallTime = 0) -> Commit? {
        for name in exchange(&cancelled, with: []).sorted() where state.timers[name] != nil {
            record(.timerRemoved(name))
            // After a rollback, the earlier initializer sets it again.
            initialTimers.removeAll { $0 == name }
        }
        for timer in initial.take() ?? [] {
            guard !initialTimers.contains(timer.name) else {
                revise(timer, at: wall)
                continue
            }
            initialTimers = (initialTimers + [timer.name]).suffix(Limits.initialTimers)
            if state.timers[timer.name] == nil { record(.timer(timer)) }
        }
        beginExpiry(at: wall)
        resumeSends()
        ending.isInherited = state.isStopAsked
        guard let since else { return nil }
        isChanged = false
        return settings.isSynchronous || !state.sends.isEmpty ? beginCommit(since: since) : nil
    }

    /// Gives a timer that an earlier initializer has set the period and the method that this one asks for.
    private mutating func revise(_ new: SavedTimer, at wall: WallTime) {
        guard var kept = state.timers[new.name], kept.setter != .method else { return }
        // If the schedule is unchanged, update only the method, or note that the initializer has set the timer.
        guard kept.calendar != new.calendar || (new.calendar.isEmpty && kept.period != new.period) else {
            if kept.setter == .initializer, kept.call.method != new.call.method {
                kept.call = new.call
                kept.failures = Failures()
            } else {
                guard kept.setter == .unknown, kept.call == new.call else { return }
                kept.setter = .initializer
            }
            return record(.timer(kept))
        }
        guard kept.setter == .initializer else { return warnings.unchangedTimers.append(new.name) }
        var timer = new
        // Counted from the last tick, so that a period which differs at every start cannot put it off for ever.
        if let old = kept.period, let period = new.period, !new.isAligned {
            timer.due = kept.due <= wall ? kept.due : min(new.due, kept.due.later(by: max(.zero, period - old)))
        }
        if !new.calendar.isEmpty, kept.due <= wall { timer.due = kept.due }
        record(.timer(timer))
    }

    /// Makes the instance an *orphan*: the process's state is gone, and only its sends go on.
    ///
    /// - Parameter isAlone: no successor has its sends, so receivers may be told to forget them.
    package mutating func orphan(isAlone: Bool) {
        isOrphan = true
        changes = nil
        relay.tellsToForget = isAlone
        for name in state.timerOrder where !CallBack.isTimer(name) { apply(.timerRemoved(name)) }
        apply(.keysForgotten(state.keys.count))
        apply(.digests([], dropped: state.digests.count, horizon: 0))
        relay.unpark()
        resumeActivities()
    }

    package var isDone: Bool { state.sends.isEmpty && (state.endedSends.isEmpty || !tellsToForget) }

    /// Whether something is under way that ends by itself.
    package var isWorking: Bool {
        isTouching || commitsUnderWay > 0 || !awaitingTurn.isEmpty || !firing.isEmpty || relay.isWorking
            || !activities.claims.isEmpty
    }

    /// Describes the work that ``isWorking`` refers to. The text stays the same while a timer loops.
    package var work: String {
        if let name = loop?.timer ?? firing.keys.min() ?? awaitingTurn.keys.min() { return "the timer \(name)" }
        guard let send = state.sends.keys.min().flatMap({ state.sends[$0]?.first }) else { return "a save" }
        return send.isActivity
            ? "the activity \(send.call.method)" : "a send of \(send.call.method) to \(send.receiver.child)"
    }

    /// When the process must be awake again; 0 for at once.
    package var due: WallTime? {
        if state.isStopAsked || !state.watches.isEmpty { return 0 }
        return [nextTimer, dueOfSends].compactMap(\.self).min()
    }

    /// Stands for the pending sends, activities and watches and the next timer, whatever has become of their attempts.
    /// `nil` without an activity or a watch: only those keep a process due for long without a save.
    package var workDigest: UInt64? {
        if state.activityCount == 0, state.watches.isEmpty { return nil }
        return (state.sendDigest ^ state.watches.digest) &+ UInt64(truncatingIfNeeded: nextTimer ?? 0)
    }

    /// Returns whether the process has no work that keeps it awake.
    ///
    /// - Parameter isStored: whether a store would wake it.
    package func maySleep(isStored: Bool, at wall: WallTime) -> Bool {
        // Sends other than activities keep it awake, because the stop of a sleeping process would drop them unnoticed.
        guard !isWorking, !isChanged, state.sendCount == state.activityCount else { return false }
        guard isStored else { return state.timers.isEmpty && state.sends.isEmpty && state.watches.isEmpty }
        return due.map { $0 > wall.later(by: Limits.shortestSleep) } ?? true
    }
}

// MARK: - Commits

extension Scheduler {
    /// Call this just before a turn ends.
    ///
    /// - Returns: whether a snapshot must follow even if the method is read-only, and the commit to wait for.
    package mutating func turnEnds(at now: Instant) -> (isChanged: Bool, commit: Commit?) {
        defer { isChanged = false }
        thinDigests()
        return wantsCommit ? (true, beginCommit(since: now)) : (isChanged, nil)
    }

    private mutating func beginCommit(since: Instant) -> Commit {
        lastSerial = lastSerial + 1
        commitsUnderWay = commitsUnderWay + 1
        wantsCommit = false
        return Commit(serial: lastSerial, sends: relay.lastNumber, events: state.events.end.number, since: since)
    }

    /// Handles the end of a commit. `isCopied` is `false` if the replicas or the store have failed to take it.
    package mutating func ended(_ commit: Commit, isCopied: Bool, at now: Instant) {
        commitsUnderWay -= 1
        if isCopied, commit.serial > committed?.serial ?? 0 { committed = commit; committedAt = nil }
        if !isCopied { wantsCommit = true; pausedUntil = now.advanced(by: Limits.copyRetry) }
        relay.unpark()
    }

    /// Handles the end of the empty turn that ``Step/touches`` asked for, or its failure to run.
    package mutating func touched(isRun: Bool, at now: Instant) {
        isTouching = false
        if !isRun { pausedUntil = now.advanced(by: Limits.copyRetry) }
    }

    /// Returns the work that is due now, and when to ask again.
    ///
    /// - Parameters:
    ///   - isInTurn: a turn runs that no other can run beside, so its end comes before any snapshot.
    ///   - isMember: whether this incarnation of a node is in the view.
    package mutating func next(
        at now: Instant, wall: WallTime, isInTurn: Bool, isMember: (Incarnation) -> Bool = { _ in true }
    ) -> Step {
        var step = Step()
        if committedAt == nil { committedAt = wall }
        // Wait until the newest key has expired too, because a few expired keys are not worth a snapshot.
        if let last = state.keyOrder.last.flatMap({ state.keys[$0]?.expires }) {
            if last <= wall { forgetKeys(at: wall) } else { step.alarm = last }
        }
        swap(&step.warnings, &warnings)
        pollDifferences(&step, at: wall)
        pollStop(&step, at: now, isInTurn: isInTurn)
        // This comes first, because it may end an activity with a call-back or leave it to the outbox relay.
        if !step.stops, !leavesSendsToDrainer { pollActivities(&step, at: now, wall: wall, isMember: isMember) }
        pollWatches(&step, at: wall)
        if pausedUntil <= now, !state.isStopAsked, !isOrphan { nextTimers(&step, at: wall) }
        if !step.stops, !leavesSendsToDrainer { pollSends(&step, at: now, wall: wall) }
        if pausedUntil > now {
            Instant.lower(&step.wake, to: pausedUntil)
        } else if isChanged || wantsCommit, !isTouching, !isOrphan, !isInTurn, !step.stops {
            isTouching = true
            step.touches = true
        }
        return step
    }
}

extension Scheduler.Step {
    /// Sets `alarm` to `time`, unless it is earlier already.
    mutating func ring(at time: WallTime?) { if let time { alarm = min(time, alarm ?? time) } }
}

// MARK: - Timers

extension Scheduler {
    package mutating func schedule(_ timer: SavedTimer) throws(HubError) {
        guard state.timers.count < Limits.timers || state.timers[timer.name] != nil else {
            throw HubError(.overloaded, "the process has \(Limits.timers) timers already", outcome: .notExecuted)
        }
        let growth = timer.call.arguments.count - (state.timers[timer.name]?.call.arguments.count ?? 0)
        guard state.timerBytes + growth <= Limits.timerBytes else {
            let why = "the arguments of the process's timers would exceed \(Limits.timerBytes) bytes"
            throw HubError(.overloaded, why, outcome: .notExecuted)
        }
        initial?.removeAll { $0.name == timer.name }
        guard initial?.count ?? 0 < Limits.initialTimers else {
            let why = "an initializer may set \(Limits.initialTimers) timers"
            throw HubError(.overloaded, why, outcome: .notExecuted)
        }
        var timer = timer
        timer.setter = initial == nil ? .method : .initializer
        initial?.append(timer)
        cancelled.remove(timer.name)
        disown(timer: timer.name)
        record(.timer(timer))
    }

    package mutating func cancel(timer name: String) {
        initial?.removeAll { $0.name == name }
        if initial != nil { cancelled.insert(name) }
        disown(timer: name)
        if state.timers[name] != nil { record(.timerRemoved(name)) }
    }

    /// Makes the turns that wait for a timer, or fire it, leave it alone.
    mutating func disown(timer name: String) {
        if awaitingTurn[name] != nil { awaitingTurn[name] = false }
        if firing[name] != nil { firing[name] = false }
    }

    /// Lets a timer that has failed fire again at once, because the cause is gone.
    package mutating func endBackOff(ofTimer name: String) {
        guard var timer = state.timers[name], timer.next > timer.due else { return }
        timer.failures.retryAt = 0
        record(.timer(timer))
    }

    private var nextTimer: WallTime? { state.timerOrder.last.flatMap { state.timers[$0]?.next } }

    /// Picks the due timers. They fire one at a time, and so in the order of their times, unless turns are concurrent.
    private mutating func nextTimers(_ step: inout Step, at wall: WallTime) {
        for name in state.timerOrder.reversed() where awaitingTurn[name] == nil && firing[name] == nil {
            guard awaitingTurn.count + firing.count < (settings.isConcurrent ? Limits.firingTimers : 1),
                let timer = state.timers[name]
            else { return }
            guard timer.next <= wall else { return step.ring(at: timer.next) }
            awaitingTurn[name] = true
            step.timers.append(timer)
        }
    }

    /// Returns whether to call the timer's method: it was not cancelled, replaced or fired while its turn waited.
    package mutating func admit(timer name: String) -> Bool {
        guard awaitingTurn.removeValue(forKey: name) == true else { return false }
        firing[name] = true
        return true
    }

    /// Reschedules or removes a timer that has fired. Call this in the timer's turn, if it was admitted.
    ///
    /// - Parameters:
    ///   - began: when its method was called.
    ///   - next: the following tick of a timer with a calendar; `nil` if it has none.
    ///   - changed: this process, if the method has failed and what it changed stays, or if the timer
    ///     ``SavedTimer/isOnLastAttempt``. The method is then not called again: a repeating timer goes on to its next
    ///     tick, and any other becomes a dead letter.
    /// - Returns: the timer, if it has failed. It is tried again unless its method has replaced or cancelled it.
    @discardableResult
    package mutating func fired(
        _ timer: SavedTimer, error: String?, began: WallTime, next: WallTime? = nil, changed: Receiver? = nil,
        at wall: WallTime
    ) -> SavedTimer? {
        var timer = timer
        let name = timer.name
        if let error { timer.failures.add(error, backOff: Limits.timerBackOff, at: wall) }
        if error == nil { watchForLoop(after: timer) }
        let failed = error == nil ? nil : timer
        guard firing.removeValue(forKey: name) == true, state.timers[name] != nil else { return failed }
        if error != nil, changed == nil {
            record(.timer(timer))
            return timer
        }
        let tick = timer.period.map { timer.due.later(by: $0 * (timer.missedTicks(at: began) + 1)) }
        if let due = timer.calendar.isEmpty ? tick : next {
            timer.due = due
            timer.failures = Failures()
            record(.timer(timer))
        } else {
            record(.timerRemoved(name))
            if let changed, let failed { giveUp(failed, of: changed) }
        }
        return failed
    }

    /// Counts how often in a row a timer's method has set the timer again for no later time, in order to warn of a
    /// loop.
    private mutating func watchForLoop(after timer: SavedTimer) {
        let count = loop?.timer == timer.name ? loop?.count ?? 0 : 0
        guard firing[timer.name] == false, let due = state.timers[timer.name]?.due, due <= timer.due else {
            if count > 0 { loop = nil }
            return
        }
        loop = (timer.name, count + 1)
        if count + 1 == Limits.timerLoop { warnings.loopingTimer = timer.name }
    }

    /// Handles a timer that got no turn, as when the process is moving. It is tried again after a pause.
    package mutating func notFired(_ name: String, at now: Instant) {
        awaitingTurn[name] = nil
        pausedUntil = now.advanced(by: Limits.copyRetry)
    }
}

// MARK: - Events

extension Scheduler {
    /// The place before the first event, in a form that also names this instance. No log has it.
    package var firstCursor: EventCursor {
        EventCursor(history: EventCursor.history(of: producer, in: settings.epoch), number: 0)
    }

    package mutating func publish(_ bytes: [UInt8]) {
        record(.event(LoggedEvent(bytes, history: firstCursor.history)))
        if case let surplus = state.events.surplus(over: settings.events), surplus > 0 {
            record(.eventsDropped(surplus))
        }
        if settings.isSynchronous { wantsCommit = true }
    }

    /// The number of the last event that readers may see; `nil` until the first commit.
    package var visibleEvents: UInt64? {
        settings.isSynchronous && (!isOrphan || ending.isInDoubt) ? committed?.events : state.events.end.number
    }
}
