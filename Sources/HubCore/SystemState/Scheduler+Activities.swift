// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

// Schedules a process's *activities*: outside work that is retried until it succeeds or runs out of attempts. An
// activity is stored as a send with a *lane* (a queue in the outbox) of its own. So drafts, call-backs, outbox
// drainers, dead letters and backups treat it like any send. The life of one attempt:
//
// 1. The activity is due, and the process asks its node for a permit (``ActivityQueue``).
// 2. The process *claims* the permit: it counts the attempt in its system state, with a stamp that names the node.
// 3. The attempt begins after that commit, which a replaced instance cannot get. So every attempt is counted.
// 4. The node reports the end (``ActivityReport``). One snapshot removes the activity and adds its call-back, so a
//    repeated report changes nothing. If no report comes by the deadline, or the node is lost, the attempt has failed.
//
// While it runs, an attempt may report *checkpoints* (``AttemptProgress``). The last one is saved with the activity.
//
// An attempt that has not begun is no longer counted. All others stay counted, because they may have had their effect.
// But an attempt is *excused*, and uses up no retry, if a shutdown cancels it, if it names the time of the next one, or
// if it has changed the checkpoint. The last two hold only for an activity's first attempts, so that it still ends.
//
// A *commit* is a save that all replicas and stores have acknowledged; commits have rising *serial* numbers. A
// *call-back* gives the result to the process's answer method. An *orphan* is an instance that has ended while its
// outbox still runs. `abandoned` marks an activity that is given up.

/// The retry settings of an activity type in this node's program.
package struct ActivityTerms: Equatable, Sendable {
    package var attempts: Int
    package var backOff: ClosedRange<Duration>
    package var deadline: Duration
    /// The last attempt that progress or a postponement excuses.
    package var lastExcused: Int

    package init(
        attempts: Int, backOff: ClosedRange<Duration>, deadline: Duration, lastExcused: Int = Limits.excusedAttempts
    ) {
        self.attempts = attempts
        self.backOff = backOff
        self.deadline = deadline
        self.lastExcused = lastExcused
    }

    /// Returns whether another attempt may begin. Excused attempts do not count, unless only one attempt is allowed:
    /// that means at most once.
    func allowsAttempt(after failures: Failures) -> Bool {
        failures.count - (attempts > 1 ? failures.excused : 0) < attempts
    }
}

/// The unsaved progress of an instance's activities, each identified by the `Receiver` of its send. An activity that is
/// given up, or that the node cannot run, has a lane in the ``OutboxRelay`` instead of a stage.
struct ActivityTable: Sendable {
    /// The activities of one type that wait for a permit, oldest first.
    struct Line {
        var waiting = UrgentFirst<Receiver>()
        /// When to ask the node again; `nil` until it is asked.
        var reminder: WallTime?
    }

    /// An attempt that has a permit, and waits for the commit that lets it begin.
    struct Claim {
        let attempt: ActivityAttempt
        /// The serial number of the first commit that counts the attempt.
        let serial: UInt64
        let expires: Instant
    }

    var stages = ActivityStages()
    /// The activities that have changed since the last poll.
    var unseen: Deque<Receiver> = []
    /// When to check each activity again, by ``WallTime``. Some entries are obsolete.
    var due = DueQueue<Receiver>()
    var lines: [MethodName: Line] = [:]
    var claims: [Claim] = []
    var losses: [ActivityLoss] = []
    /// No permit is asked for before this commit, so that a process which cannot save does not keep taking them.
    var serial: UInt64 = 0

    init() {}

    /// Starts afresh, but keeps the claims, because their permits must be given back.
    init(after old: ActivityTable) {
        claims = old.claims
        losses = old.losses
        serial = old.serial
    }

    var isEmpty: Bool { stages.isEmpty && unseen.isEmpty && lines.isEmpty && claims.isEmpty }
}

extension SavedSend {
    package var isActivity: Bool { receiver.kind == .activity }

    /// Whether an unanswered activity may have had its effect. An operator's retry (`firstID`) may have run before.
    var outcomeWithoutAnswer: Outcome { failures.count == 0 && firstID == nil ? .notExecuted : .unknown }
}

extension Scheduler.Step {
    package struct Activities: Hashable, Sendable {
        /// The activity types that need a permit. Ask the node, and answer with ``Scheduler/claim(_:as:at:wall:)`` or
        /// ``Scheduler/waits(for:behind:at:)``.
        package var asks: [MethodName] = []
        /// The attempts to run now. Report the end of each.
        package var attempts: [ActivityAttempt] = []
        /// The attempts that must not run after all. Free their permits, and report that they have not begun.
        package var unbegun: [ActivityAttempt] = []
        /// Cancel these, wherever they run.
        package var cancelled: [Stamp] = []

        package var isEmpty: Bool { asks.isEmpty && attempts.isEmpty && unbegun.isEmpty && cancelled.isEmpty }
    }
}

// MARK: - Deciding

extension Scheduler {
    /// Adds to `step` the attempts to begin or cancel, and the permits to ask for.
    mutating func pollActivities(_ step: inout Step, at now: Instant, wall: WallTime, isMember: (Incarnation) -> Bool) {
        if activities.isEmpty { return }
        while let receiver = activities.unseen.popFirst() ?? activities.due.popDue(at: Instant(nanoseconds: wall)) {
            check(at: receiver, &step, wall: wall, isMember: isMember)
        }
        if activities.stages.isEmpty { activities = ActivityTable(after: activities) }
        step.ring(at: activities.due.next?.nanoseconds)
        for claim in exchange(&activities.claims, with: []) { decide(claim, &step, at: now) }
        guard beginsActivities, isOrphan || activities.serial <= committed?.serial ?? 0 else { return }
        for name in activities.lines.keys.sorted() {
            if activities.lines[name]?.reminder ?? .min <= wall {
                activities.lines[name]?.reminder = wall.later(by: Limits.permitReminder.lowerBound)
                step.activities.asks.append(name)
            }
            step.ring(at: activities.lines[name]?.reminder)
        }
    }

    /// Whether new attempts may begin. A process that is stopping leaves its activities to its outbox drainer.
    private var beginsActivities: Bool { !ending.isFrozen && (!state.isStopAsked || ending.drainer == nil || isOrphan) }

    /// Moves one activity on: watches its running attempt, queues it for a permit, or gives it up.
    private mutating func check(
        at receiver: Receiver, _ step: inout Step, wall: WallTime, isMember: (Incarnation) -> Bool
    ) {
        guard var send = state.sends[receiver]?.first else { return activities.stages[receiver] = nil }
        if let attempt = send.failures.attempt, !relay.isLeaving {
            return watch(attempt, of: send, &step, wall: wall, isGone: !isMember(attempt.incarnation))
        }
        // Give up if the node leaves. An orphan with replicas or a store gives up too: it cannot commit, so it could
        // repeat an attempt that a successor begins.
        if send.abandoned == nil, relay.isLeaving || (isOrphan && settings.hasCopies) {
            send.abandoned = send.outcomeWithoutAnswer
            send.failures.last = "its process has ended without an heir"
            update(send)
        }
        if send.abandoned == nil, relay.undecodable[receiver] == nil,
            let terms = settings.activities[send.call.method]
        {
            if terms.allowsAttempt(after: send.failures) { return awaitPermit(send, at: wall) }
            send.abandoned = .unknown
            update(send)
        }
        activities.stages[receiver] = nil
        // A given-up activity ends here, without a dead letter, if it was cancelled or its call-back tells the process.
        if let outcome = send.abandoned, relay.lanes[receiver] == nil || send.failures.isCancelled,
            callBack(send, with: .givenUp(outcome), at: wall) || send.failures.isCancelled
        {
            activities.losses.append(ActivityLoss(send: send, cause: send.failures.isCancelled ? .cancelled : .givenUp))
            return end(send, at: wall)
        }
        // Otherwise the outbox relay treats it as a send: it reports a given-up one, and retries one that cannot run
        // here.
        guard relay.lanes[receiver] == nil else { return }
        relay.lanes[receiver] = OutboxRelay.Lane(
            mayHaveRun: send.outcomeWithoutAnswer == .unknown, serial: lastSerial + 1)
        relay.ready.append(receiver)
    }

    /// Queues the activity for a permit, or lets it pause until its retry time.
    private mutating func awaitPermit(_ send: SavedSend, at wall: WallTime) {
        let receiver = send.receiver
        let time = send.failures.retryAt
        let stage: ActivityStages.Stage = time > wall ? .pauses(until: time) : .queued
        guard activities.stages[receiver] != .queued, exchange(&activities.stages[receiver], with: stage) != stage
        else { return }
        if time > wall { return activities.due.add(receiver, at: Instant(nanoseconds: time)) }
        activities.lines[send.call.method, default: ActivityTable.Line()].waiting.append(
            receiver, isUrgent: send.isUrgent)
        if send.isUrgent { activities.lines[send.call.method]?.reminder = nil }
    }

    /// Checks an attempt in flight. It counts as failed only if two checks in a row find it overdue or its node gone,
    /// because its report may be on its way, and the member list may be out of date.
    private mutating func watch(_ attempt: Stamp, of send: SavedSend, _ step: inout Step, wall: WallTime, isGone: Bool)
    {
        let isOverdue = isGone || send.failures.retryAt <= wall
        if send.abandoned != nil { step.activities.cancelled.append(attempt) }
        if case .watched(let until, let wasOverdue)? = activities.stages[send.receiver] {
            if until > wall { return }
            if wasOverdue, isOverdue {
                step.activities.cancelled.append(attempt)
                return fail(send, isGone ? "its node was lost" : "no answer came by its deadline", at: wall)
            }
        }
        let until = wall.later(by: Limits.attemptPollInterval)
        activities.stages[send.receiver] = .watched(until: until, isOverdue: isOverdue)
        activities.due.add(send.receiver, at: Instant(nanoseconds: until))
    }

    /// Begins a claimed attempt once it is committed, or gives its permit back if the claim is obsolete or has expired.
    private mutating func decide(_ claim: ActivityTable.Claim, _ step: inout Step, at now: Instant) {
        let send = state.sends[claim.attempt.send.receiver]?.first
        guard send?.failures.attempt == claim.attempt.stamp, send?.abandoned == nil, now < claim.expires else {
            activities.serial = lastSerial + 1
            wantsCommit = true
            return step.activities.unbegun.append(claim.attempt)
        }
        // An orphan with copies cannot tell whether its successor counts the attempt.
        if isOrphan, settings.hasCopies { return step.activities.unbegun.append(claim.attempt) }
        if isOrphan || claim.serial <= committed?.serial ?? 0 { return step.activities.attempts.append(claim.attempt) }
        activities.claims.append(claim)
        Instant.lower(&step.wake, to: claim.expires)
    }

    /// Saves the activity's failures, and whether it is given up.
    private mutating func update(_ send: SavedSend) {
        record(.sendFailed(send.receiver, send.failures, abandoned: send.abandoned))
    }

    /// Saves the end of an attempt, and has the next check decide what follows.
    private mutating func conclude(_ send: SavedSend) {
        var send = send
        send.failures.attempt = nil
        send.failures.hasProgressed = false
        update(send)
        activities.stages[send.receiver] = nil
        activities.unseen.append(send.receiver)
    }

    /// Ends the current attempt as failed, and sets the time of the retry.
    private mutating func fail(_ send: SavedSend, _ why: String, at wall: WallTime) {
        var send = send
        if send.failures.hasProgressed { excuse(&send) }
        // The claim has counted the attempt already, and `add` counts it again.
        send.failures.count = max(0, send.failures.count - 1)
        send.failures.add(why, backOff: settings.activities[send.call.method]?.backOff ?? .zero ... .zero, at: wall)
        conclude(send)
    }

    /// Lets the attempt in flight use up no retry, unless the activity has had too many. Its progress resets the pause.
    private func excuse(_ send: inout SavedSend, isInterrupted: Bool = false) {
        let last = settings.activities[send.call.method]?.lastExcused ?? Limits.excusedAttempts
        guard isInterrupted || send.failures.count <= last else { return }
        send.failures.excused += 1
        if send.failures.hasProgressed {
            send.failures.beforeProgress = max(0, send.failures.count - send.failures.excused)
        }
    }

    /// Removes a finished activity.
    private mutating func end(_ send: SavedSend, at wall: WallTime) {
        activities.stages[send.receiver] = nil
        remove(send, at: wall)
        isChanged = settings.hasCopies
    }
}

// MARK: - Permits and reports

extension Scheduler {
    /// The values of `isUrgent` with which to ask for a permit for this activity.
    package func urgencies(of name: MethodName) -> [Bool] {
        guard let waiting = activities.lines[name]?.waiting, !waiting.urgent.isEmpty else { return [false] }
        return waiting.usual.isEmpty ? [true] : [true, false]
    }

    /// Takes a permit that the node offers.
    ///
    /// - Parameter stamp: unique, and minted by this node.
    /// - Returns: `false` if no activity waits for it any more.
    package mutating func claim(
        _ name: MethodName, as stamp: Stamp, isUrgent: Bool = false, at now: Instant, wall: WallTime
    ) -> Bool {
        activities.lines[name]?.reminder = nil
        guard beginsActivities, let terms = settings.activities[name] else { return false }
        defer { if activities.lines[name]?.waiting.isEmpty == true { activities.lines[name] = nil } }
        while let receiver = activities.lines[name]?.waiting.popFirst(preferringUrgent: isUrgent) {
            guard activities.stages[receiver] == .queued, var send = state.sends[receiver]?.first else { continue }
            if send.abandoned != nil { continue }
            send.failures.count += 1
            send.failures.retryAt = wall.later(by: Limits.attemptConfirmation + terms.deadline)
            send.failures.attempt = stamp
            update(send)
            let attempt = ActivityAttempt(send: send, stamp: stamp)
            let expires = now.advanced(by: Limits.attemptConfirmation)
            activities.claims.append(ActivityTable.Claim(attempt: attempt, serial: lastSerial + 1, expires: expires))
            activities.unseen.append(receiver)
            wantsCommit = true
            return true
        }
        return false
    }

    /// Handles the node's answer that no permit is free, and sets when to ask again.
    ///
    /// - Parameter count: what ``ActivityQueue/ask(_:)`` has returned.
    package mutating func waits(for name: MethodName, behind count: Int, at wall: WallTime) {
        guard !ending.isFrozen, let line = activities.lines[name], line.reminder != nil else { return }
        let time = Limits.permitReminder.lowerBound + Limits.permitReminderStep * count
        activities.lines[name]?.reminder = wall.later(by: min(time, Limits.permitReminder.upperBound))
        // Record a change, because the store gets the new due time only with a save.
        guard let last = line.waiting.last, activities.stages[last] == .queued, var send = state.sends[last]?.first
        else { return }
        send.failures.retryAt = wall
        update(send)
    }

    /// Removes and returns the claimed attempts, because the instance ends. Treat them like
    /// ``Step/Activities/unbegun``.
    package mutating func takeClaims() -> [ActivityAttempt] { exchange(&activities.claims, with: []).map(\.attempt) }

    /// Notes that this node cannot decode the activity, which then waits for a node that can. Report the attempt as not
    /// begun afterwards.
    package mutating func cannotDecode(_ send: SavedSend, because why: String) {
        if state.sends[send.receiver] != nil { relay.undecodable[send.receiver] = why }
    }

    package func whyUndecodable(_ send: SavedSend) -> String? { relay.undecodable[send.receiver] }

    package mutating func takeActivityLosses() -> [ActivityLoss] { exchange(&activities.losses, with: []) }

    mutating func noteLostAnswer(of send: SavedSend) {
        if send.isActivity, send.then != nil {
            activities.losses.append(ActivityLoss(send: send, cause: .processEnded))
        }
    }

    /// The incarnations of the nodes that are running attempts for this process.
    package var attemptHosts: [Incarnation] {
        state.activityCount == 0 ? [] : state.allSends.compactMap { $0.failures.attempt?.incarnation }
    }

    /// Applies the report of an attempt. A result counts whichever attempt it comes from. A failure or a checkpoint
    /// counts only if it is that of the current attempt.
    ///
    /// - Returns: whether the system state has the activity.
    package mutating func heard(_ report: ActivityReport, in hub: HubID, at wall: WallTime) -> Bool {
        wantsCommit = true
        guard !ending.isFrozen, var send = activity(report.key, in: hub) else { return false }
        if let checkpoint = report.checkpoint, checkpoint.attempt == send.failures.attempt {
            save(checkpoint, of: &send)
        }
        switch report.end {
        case .value(let bytes):
            if !callBack(send, with: bytes.isEmpty ? .givenUp(.executed) : .value(bytes), at: wall) {
                noteLostAnswer(of: send)
            }
            end(send, at: wall)
        case .thrown(let bytes, let text):
            send.abandoned = .executed
            send.failures.last = text
            if callBack(send, with: .thrown(bytes), at: wall) { end(send, at: wall) } else { conclude(send) }
        case .failed(let why) where report.isInterrupted == true:
            guard send.failures.attempt == report.attempt else { break }
            excuse(&send, isInterrupted: true)
            send.failures.last = why
            send.failures.retryAt = wall.later(by: Limits.interruptionPause)
            conclude(send)
        case .failed(let why): if send.failures.attempt == report.attempt { fail(send, why, at: wall) }
        case .postponed(let why, let time):
            // An attempt that was taken for lost can still lengthen the pause.
            let lengthens = send.failures.attempt == nil && send.abandoned == nil && time > send.failures.retryAt
            guard send.failures.attempt == report.attempt || lengthens else { break }
            if !lengthens { excuse(&send) }
            send.failures.last = why
            send.failures.retryAt = time
            send.failures.isPostponed = true
            conclude(send)
        case .notBegun:
            guard send.failures.attempt == report.attempt else { break }
            send.failures.count = max(0, send.failures.count - 1)
            send.failures.retryAt = 0
            if send.abandoned != nil { send.abandoned = send.outcomeWithoutAnswer }
            conclude(send)
        }
        return true
    }

    /// Replaces an activity's checkpoint, unless the outbox or a handoff to an outbox drainer has no room for it.
    private mutating func save(_ checkpoint: ActivityReport.Checkpoint, of send: inout SavedSend) {
        guard checkpoint.bytes != send.call.checkpoint else { return }
        let growth = checkpoint.bytes.count - send.call.checkpoint.count
        let fits = state.sendBytes + growth <= Limits.outboxBytes && send.byteCount + growth <= Limits.argumentBytes
        guard growth <= 0 || fits else { return activities.losses.append(ActivityLoss(send: send, cause: .noRoom)) }
        send.call.checkpoint = checkpoint.bytes
        send.failures.hasProgressed = checkpoint.isProgress == true
        // Earlier releases could not read a new sort of change. The activity is alone in its lane, so no order changes.
        record(.sendRemoved(send.receiver))
        record(.send(send))
    }

    /// Whether the system state has the activity, or a handoff for an outbox drainer that may have it.
    package func mayPassOn(_ report: ActivityReport, in hub: HubID) -> Bool {
        activity(report.key, in: hub) != nil || state.sends.keys.contains { $0.kind == .drainer }
    }

    /// Cancels an activity, so that no further attempt begins. An attempt in flight may still answer.
    package mutating func cancel(activity key: String, in hub: HubID) {
        guard var send = activity(key, in: hub), !send.failures.isCancelled else { return }
        send.failures.isCancelled = true
        abandon(send)
    }

    /// Lets an activity that pauses after a failure ask for its next attempt at once.
    package mutating func endBackOff(ofActivity key: String, in hub: HubID) {
        guard var send = activity(key, in: hub), send.failures.attempt == nil, send.abandoned == nil,
            activities.stages[send.receiver] != .queued
        else { return }
        send.failures.retryAt = 0
        conclude(send)
    }

    /// Marks an activity as given up. The next check ends it.
    mutating func abandon(_ send: SavedSend) {
        var send = send
        send.abandoned = send.abandoned ?? send.outcomeWithoutAnswer
        update(send)
        activities.unseen.append(send.receiver)
    }

    private func activity(_ key: String, in hub: HubID) -> SavedSend? {
        state.sends[Receiver(ChildID(key), of: hub, kind: .activity)]?.first
    }

    /// When the activities need their process awake; 0 for at once, and `nil` if there are none.
    var dueOfActivities: WallTime? {
        if state.activityCount == 0 { return nil }
        let (queued, paused) = (activities.stages.queuedCount, activities.stages.pauseEnds.count)
        guard activities.unseen.isEmpty, queued + paused == state.activityCount else { return 0 }
        let reminder = queued == 0 ? nil : activities.lines.values.lazy.map { $0.reminder ?? 0 }.min() ?? 0
        return max(0, min(reminder ?? .max, activities.stages.pauseEnds.last ?? .max))
    }
}
