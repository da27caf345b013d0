// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

// Delivers a process's outbox. The sends to one receiver form a *lane*, and are delivered in order.
// `Scheduler+Pipelines.swift` lets several of them leave together.
//
// A *commit* is a save that all replicas and stores have acknowledged; commits have rising *serial* numbers. A send
// that is *given up* (`abandoned`) is reported to the application's hook and becomes a dead letter, unless it has a
// *call-back* (`then`), which tells the sender how it ended. An *orphan* is an instance that has ended while its sends
// go on. An *activity* is outside work that is stored as a send; see `Scheduler+Activities.swift`.
//
// `record` applies a change and has it saved, while `apply` leaves it to the next snapshot. `committed` is the last
// commit, and its `sends` is the number of the last send in it. A stop *freezes* the outbox before its last save.

/// What became of one attempt of a send.
package enum Delivery: Equatable, Sendable {
    /// The receiver has committed it.
    case committed
    /// The same, with the encoded result for a call-back; empty if the receiver could not keep it.
    case answered([UInt8])
    /// The receiver has committed a registered error, which is encoded for a call-back.
    case refused([UInt8], String)
    /// The receiver's method threw.
    case threw(String)
    /// The method of a receiver that is no entity threw. What it had changed stays, so it must not run again.
    case failedHalfway(String)
    /// No such process exists.
    case unknown(String)
    /// The receiver could not be reached, or could not commit.
    case missed(String, Outcome)
    /// No member's release has the method, as after a rollback.
    case absentMethod(String)
    /// This node can make no more calls.
    case impossible(String, Outcome)

    /// Classifies the error of a failed attempt. During a rolling upgrade (`releasesDiffer`), a send that its receiver
    /// cannot decode or save is retried, because a host with another release may take it.
    package init(_ error: HubError, _ why: String, releasesDiffer: Bool) {
        self =
            switch (error.code, error.outcome) {
            case (.undecodableArguments, .notExecuted), (.unsavableState, .notExecuted):
                releasesDiffer ? .missed(why, .notExecuted) : .threw(why)
            case (.unsavableState, _), (.refused, .notExecuted): .threw(why)
            case (.refused, .executed): .failedHalfway(why)
            case (.unknownProcess, .notExecuted), (.wrongKind, .notExecuted): .unknown(why)
            default: .missed(why, error.outcome)
            }
    }
}

extension HubError {
    /// The answer to a send that its sender takes as ``Delivery/failedHalfway(_:)``.
    package init(failedHalfway call: String, _ error: String) {
        self.init(
            .refused, "\(call) has failed, and is not repeated because only an entity is undone: \(error)",
            outcome: .executed)
    }
}

/// The delivery progress of each lane, which is not saved. A receiver with sends is in exactly one of the queues, or
/// has an attempt in flight.
struct OutboxRelay: Sendable {
    struct Lane: Sendable {
        /// Attempts in a row that the receiver's method did not answer.
        var misses = 0
        /// Since when the receiver has been unreachable.
        var missingSince: Instant?
        /// Attempts in a row that found that the receiver does not exist.
        var unknownMisses = 0
        /// How many sends the lane had when the receiver was first found not to exist.
        var sendsAtFirstUnknown = 0
        /// Whether an earlier attempt of the lane's first send may have run.
        var mayHaveRun = false
        /// Whether an operator has asked to give up the lane's first send.
        var isDropped = false
        /// The commit that the lane waits for before it goes on. That commit saves either that the first send is given
        /// up, or the answer to the previous send.
        var serial: UInt64 = 0
    }

    /// The number of this instance's newest send.
    var lastNumber: UInt64 = 0
    /// The lanes whose first send can be attempted now.
    var ready: Deque<Receiver> = []
    /// The lanes that wait for a commit.
    var parked: [Receiver] = []
    /// The lanes that back off because their receiver was not reached.
    var paused = DueQueue<Receiver>()
    /// The lanes that back off because their receiver's method threw. Ordered by ``WallTime``, as is `ended`.
    var failed = DueQueue<Receiver>()
    var lanes: [Receiver: Lane] = [:]
    var pipelines: [Receiver: LanePipeline] = [:]
    /// How many sends are in flight behind the first of their lanes. They do not count in `underWay`, so that the
    /// pipelines to slow receivers cannot block other lanes.
    var pipelined = 0
    /// Since when attempts have found that no member has a method, and when the last one did. The lanes share this, so
    /// that many sends of one method do not each wait anew. It has at most one entry for each method of the outbox.
    var absentMethods: [MethodName: (since: WallTime, last: Instant)] = [:]
    /// The activities that this node cannot decode, and why.
    var undecodable: [Receiver: String] = [:]
    /// How many deliveries, reports and notices to forget are in flight.
    var underWay = 0
    /// The retries to unreachable receivers. They may use only half of `Limits.sendsUnderWay`, because each may last
    /// its whole deadline.
    var retries: Set<SendID> = []
    /// The sends that have an attempt in flight.
    var attempts: Set<SendID> = []
    /// The sends that were given up, and of which the hook is being told.
    var reports: [[SavedSend]] = []
    /// The sends that were taken over from a stopped process, and that no other instance has run.
    var untried: Set<SendID> = []
    /// The first commit that has all inherited sends.
    var inheritedSerial: UInt64 = 0
    /// When this instance was first free to attempt an inherited send. No earlier instance gets a commit after that.
    var inheritedAt: WallTime?

    /// The finished sends, by when their receivers may be told to forget them.
    var ended = DueQueue<EndedSend.Key>()
    /// The ended sends that are in `ended` or `forgettable`, or whose receivers are being told to forget them.
    var watched: Set<EndedSend.Key> = []
    /// The finished sends whose receivers are told to forget them after the commit with this serial.
    var forgettable: Deque<(send: EndedSend, serial: UInt64)> = []
    var tellsToForget = true
    /// Whether the process has ended and its node leaves, so that all sends are given up.
    var isLeaving = false

    init() {}

    /// Starts afresh. The attempts that are still in flight end without effect.
    init(after old: OutboxRelay) {
        lastNumber = old.lastNumber
        underWay = old.underWay
        pipelined = old.pipelined
        reports = old.reports
    }

    /// Whether deliveries are in progress. Retries to an unreachable receiver do not count, because they may never end.
    var isWorking: Bool {
        underWay + pipelined > 0 || !ready.isEmpty || lanes.values.contains { $0.unknownMisses > 0 }
    }

    mutating func unpark() {
        ready += parked
        parked = []
    }

    /// Notes that no member has a method, and returns whether that has been so for ``Limits/absentMethod``.
    mutating func noteAbsent(_ method: MethodName, at now: Instant, wall: WallTime) -> Bool {
        absentMethods = absentMethods.filter { $0.value.last.duration(to: now) < Limits.absentMethod }
        let since = absentMethods[method]?.since ?? wall
        absentMethods[method] = (since, now)
        return since.later(by: Limits.absentMethod) <= wall
    }

    /// Counts an attempt that the receiver's method did not answer, and returns whether the send's time is up.
    static func noteMiss(in lane: inout Lane, at now: Instant) -> Bool {
        let since = lane.missingSince ?? now
        lane.misses += 1
        lane.unknownMisses = 0
        lane.missingSince = since
        return since.duration(to: now) >= Limits.sendTimeout
    }

    /// Schedules the notice that the receiver may forget a finished send.
    mutating func watch(_ send: EndedSend) {
        if watched.insert(send.key).inserted { ended.add(send.key, at: Instant(nanoseconds: send.due)) }
    }
}

// A send leaves after the sender has committed it, and ends when the receiver has. To drop duplicates, the receiver
// remembers the last number from each *producer* (sending instance). It is told to forget that number once no instance
// can repeat the send. To bound that time, an attempt begins only within `Limits.sendConfirmation` of a commit, which a
// replaced instance cannot get. Both clocks are checked, because the wall clock can run ahead, as in a test cluster.
extension Scheduler {
    package mutating func send(
        _ call: SavedCall, to receiver: Receiver, start: Child?, then: CallBack? = nil, deadline: Duration? = nil,
        isUrgent: Bool = false
    ) throws(HubError) {
        var send = SavedSend(SendID(producer, relay.lastNumber + 1), to: receiver, call, start: start)
        send.then = then
        send.deadline = deadline
        send.isUrgent = isUrgent
        try add(send)
    }

    /// Retries a dead letter as a new send, on behalf of its original sender.
    package mutating func retry(_ letter: SavedSend) throws(HubError) {
        var send = SavedSend(
            SendID(producer, relay.lastNumber + 1), to: letter.receiver, letter.call, start: letter.start)
        send.sender = letter.sender
        send.deadline = letter.deadline
        send.firstID = letter.firstID ?? letter.id
        send.isUrgent = letter.isUrgent
        try add(send)
    }

    private mutating func add(_ send: SavedSend) throws(HubError) {
        guard send.call.arguments.count + (send.start?.arguments.count ?? 0) <= Limits.argumentBytes else {
            let what =
                send.isActivity
                ? "the properties of an activity" : "the arguments of a send and of its receiver's start"
            let why = "\(what) exceed \(Limits.argumentBytes) bytes"
            throw HubError(.tooLarge, why, outcome: .notExecuted)
        }
        guard hasRoom(for: send) else {
            let size = "\(state.sendCount) sends with \(state.sendBytes) bytes"
            let why =
                "the process's outbox is full for \(send.isActivity ? send.call.method.rawValue : send.receiver.child.rawValue): \(size)"
            throw HubError(.overloaded, why, outcome: .notExecuted)
        }
        relay.lastNumber += 1
        enqueue(send)
    }

    /// Returns whether the outbox accepts the send. A slow receiver cannot block the others. When the outbox is full,
    /// sends to receivers whose lanes are short and not failing are still accepted, up to twice the limit.
    private func hasRoom(for send: SavedSend) -> Bool {
        let bytes = state.sendBytes + send.byteCount
        if state.sendCount < Limits.outboxSends, bytes <= Limits.outboxBytes { return true }
        let lane = state.sends[send.receiver] ?? []
        return state.sendCount < 2 * Limits.outboxSends && bytes <= 2 * Limits.outboxBytes
            && lane.first?.failures.last.isEmpty != false && lane.count < Limits.outboxSends / 4
            && lane.reduce(0) { $0 + $1.byteCount } < Limits.outboxBytes / 4
    }

    /// Queues calls to a system process. The outbox limit does not apply, because the calls replace the sends that they
    /// carry.
    package mutating func send(_ calls: [SavedCall], to target: SystemTarget) {
        for call in calls {
            relay.lastNumber += 1
            enqueue(SavedSend(SendID(producer, relay.lastNumber), to: target.receiver, call, start: target.start))
        }
    }

    /// Makes a dead letter of a timer's call.
    mutating func giveUp(_ timer: SavedTimer, of process: Receiver) {
        relay.lastNumber += 1
        var send = SavedSend(SendID(producer, relay.lastNumber), to: process, timer.call, start: nil)
        send.deadline = timer.deadline
        send.failures = timer.failures
        send.failures.retryAt = 0
        send.abandoned = .unknown
        enqueue(send)
    }

    mutating func enqueue(_ send: SavedSend) {
        if state.sends[send.receiver] == nil { resume(send.receiver) }
        record(.send(send))
        wantsCommit = true
    }

    /// Rebuilds the delivery queues from the saved outbox.
    mutating func resumeSends() {
        relay = OutboxRelay(after: relay)
        relay.ready = Deque(state.sends.keys.filter { $0.kind != .activity }.sorted())
        for (_, send) in state.endedSends.sorted(by: { $0.key < $1.key }) { relay.watch(send) }
        resumeActivities()
    }

    mutating func resumeActivities() {
        activities = ActivityTable(after: activities)
        if state.activityCount == 0 { return }
        let all = state.sends.values.compactMap(\.first).filter(\.isActivity)
        activities.unseen = Deque(all.sorted { $0.id < $1.id }.map(\.receiver))
    }

    /// Goes on with the first send of a lane.
    private mutating func resume(_ receiver: Receiver) {
        if receiver.kind == .activity { activities.unseen.append(receiver) } else { relay.ready.append(receiver) }
    }

    /// When the outbox next needs the process awake; 0 for at once, and `nil` if it is empty.
    var dueOfSends: WallTime? {
        var due = dueOfActivities
        if state.sendCount == state.activityCount { return due }
        for (receiver, lane) in state.sends where receiver.kind != .activity {
            guard let first = lane.first, first.abandoned == nil, first.failures.retryAt > 0 else { return 0 }
            due = min(due ?? .max, first.failures.retryAt)
        }
        return due
    }

    /// Adds to `step` the sends to deliver, to report as given up, and to have forgotten.
    mutating func pollSends(_ step: inout Step, at now: Instant, wall: WallTime) {
        if state.sends.isEmpty, relay.watched.isEmpty, relay.ready.isEmpty { return }
        while let receiver = relay.paused.popDue(at: now) ?? relay.failed.popDue(at: Instant(nanoseconds: wall)) {
            relay.ready.append(receiver)
        }
        while relay.underWay < Limits.sendsUnderWay, let receiver = relay.ready.popFirst() {
            if let send = state.sends[receiver]?.first { attempt(send, &step, at: now, wall: wall) }
        }
        if tellsToForget { nextEnded(&step, at: wall) }
        if commitsUnderWay == 0, !relay.parked.isEmpty { wantsCommit = true }
        Instant.lower(&step.wake, to: relay.paused.next)
        step.ring(at: relay.failed.next?.nanoseconds)
    }

    /// Adds a lane's first send to `step`, or puts the lane into the queue for what it still waits for.
    private mutating func attempt(_ send: SavedSend, _ step: inout Step, at now: Instant, wall: WallTime) {
        // The end of the lane's pipeline resumes it.
        if relay.pipelines[send.receiver]?.sends.isEmpty == false { return }
        var send = send
        if relay.isLeaving, send.abandoned == nil {
            send.abandoned = .unknown
            send.failures.last = "the sender has ended, and its node leaves"
        }
        if send.abandoned == nil, send.failures.retryAt > wall {
            return relay.failed.add(send.receiver, at: Instant(nanoseconds: send.failures.retryAt))
        }
        // The last commit includes the send and whatever its lane waits for, and is recent by both clocks.
        let isCommitted = committed.map { commit in
            (send.id.producer == producer ? send.id.number <= commit.sends : commit.serial >= relay.inheritedSerial)
                && commit.serial >= relay.lanes[send.receiver]?.serial ?? 0
                && commit.since.duration(to: now) < Limits.sendConfirmation
                && wall < (committedAt ?? wall).later(by: Limits.sendConfirmation)
        }
        guard isOrphan || isCommitted == true else { return relay.parked.append(send.receiver) }
        if relay.inheritedAt == nil, mayHaveRun(send) { relay.inheritedAt = wall }
        // If the last attempt throws, the send counts as not executed. So no other may arrive after it.
        if send.abandoned == nil, send.failures.count + 1 >= Limits.sendFailures,
            let end = endOfOtherAttempts(of: send), wall < end
        {
            return relay.failed.add(send.receiver, at: Instant(nanoseconds: end))
        }
        if send.abandoned == nil, relay.lanes[send.receiver]?.missingSince != nil {
            guard relay.retries.count < Limits.sendsUnderWay / 2 else {
                return relay.paused.add(send.receiver, at: now.advanced(by: Limits.sendPause.upperBound / 4))
            }
            relay.retries.insert(send.id)
        }
        relay.underWay += 1
        guard send.abandoned != nil else {
            relay.attempts.insert(send.id)
            return step.sends += [send] + beginPipeline(behind: send)
        }
        var all = [send] + (state.sends[send.receiver] ?? []).dropFirst().prefix { $0.abandoned != nil }
        if !callsBack { for index in all.indices { all[index].then = nil } }
        relay.reports.append(all)
        step.abandoned.append(all)
    }

    /// The first send of each report that is under way. The end of an instance cannot wait for the hook, which may call
    /// the process, so a successor finds these sends in its state.
    package var reportsUnderWay: [SendID] { relay.reports.compactMap { $0.first?.id } }

    package var tellsToForget: Bool { relay.tellsToForget && !settings.isDrainer }

    /// Whether another instance may have delivered the send.
    private func mayHaveRun(_ send: SavedSend) -> Bool {
        send.id.producer != producer && !relay.untried.contains(send.id)
    }

    /// Whether the send may have run before it became the first of its lane.
    private func isInDoubt(_ send: SavedSend) -> Bool {
        mayHaveRun(send) || relay.pipelines[send.receiver]?.hasDoubt(about: send.id) == true
    }

    /// Until when a replaced instance, as on a node that is cut off, may still deliver the send; `nil` if none has it.
    private func endOfOtherAttempts(of send: SavedSend) -> WallTime? {
        mayHaveRun(send) ? relay.inheritedAt?.later(by: timeInFlight(of: send)) : nil
    }

    /// How long after a commit an attempt of the send may still arrive.
    private func timeInFlight(of send: SavedSend) -> Duration {
        Limits.sendConfirmation + (send.deadline ?? settings.callDeadline) + Limits.sendMargin
    }

    /// Whether the process still runs call-backs, which it does not once it stops or has ended.
    private var callsBack: Bool { !isOrphan && !state.isStopAsked }

    /// Schedules the send's call-back as a timer that is due now. It is saved in the same snapshot that removes the
    /// send. Returns `false` if no call-back will be made.
    mutating func callBack(_ send: SavedSend, with answer: CallBack.Answer, at wall: WallTime) -> Bool {
        guard callsBack, var call = send.then?.call(with: answer) else { return false }
        call.values = send.call.values
        if case .value = answer { call.checkpoint = [] } else { call.checkpoint = send.call.checkpoint }
        record(.timer(SavedTimer(CallBack.timer(for: send.id), call, at: wall)))
        return true
    }

    /// The first sends of the lanes whose receivers have not answered for a while, and for how long.
    package func stuckSends(at now: Instant) -> [(send: SavedSend, time: Duration)] {
        relay.lanes.sorted { $0.key < $1.key }.compactMap { receiver, lane in
            guard let send = state.sends[receiver]?.first, send.abandoned == nil else { return nil }
            return lane.missingSince.map { (send, $0.duration(to: now)) }
        }
    }

    /// Gives up the first send of a lane if its next attempt fails too. An activity makes no further attempt.
    ///
    /// - Parameter id: that of a send, or the key of an activity.
    /// - Returns: whether the outbox still has it at the head of a lane.
    package mutating func giveUp(send id: String) -> Bool {
        guard let send = state.firstOfLane(named: id), !send.receiver.kind.isSystem else { return false }
        if send.isActivity, relay.lanes[send.receiver] == nil {
            if send.abandoned == nil, !ending.isFrozen { abandon(send) }
            return true
        }
        let fresh = OutboxRelay.Lane(mayHaveRun: isInDoubt(send))
        relay.lanes[send.receiver, default: fresh].isDropped = true
        return true
    }

    /// Handles the outcome of one attempt.
    package mutating func delivered(_ send: SavedSend, _ delivery: Delivery, at now: Instant, wall: WallTime) {
        if send.previous == nil { relay.underWay -= 1 } else { relay.pipelined -= 1 }
        if ending.isFrozen { return }
        relay.retries.remove(send.id)
        relay.attempts.remove(send.id)
        if collect(delivery, of: send, at: now, wall: wall) || send.previous != nil { return }
        conclude(send, delivery, at: now, wall: wall)
    }

    /// Removes the first send of a lane after an attempt, schedules its retry, or gives it up.
    mutating func conclude(_ send: SavedSend, _ delivery: Delivery, at now: Instant, wall: WallTime) {
        let receiver = send.receiver
        guard var failures = state.sends[receiver]?.first.flatMap({ $0.id == send.id ? $0.failures : nil }) else {
            return
        }
        var lane = relay.lanes[receiver] ?? OutboxRelay.Lane(mayHaveRun: isInDoubt(send))
        var isGivenUp = false
        var count = 1
        var isDropped = lane.isDropped
        switch delivery {
        case .committed: return remove(send, at: wall)
        case .answered(let bytes):
            let fits = (1...Limits.keptReplyBytes).contains(bytes.count)
            _ = callBack(send, with: fits ? .value(bytes) : .givenUp(.executed), at: wall)
            return remove(send, at: wall)
        case .refused(let bytes, let error):
            if callBack(send, with: .thrown(bytes), at: wall) { return remove(send, at: wall) }
            failures.last = error
            lane = OutboxRelay.Lane()
            isGivenUp = true
        case .threw(let error):
            failures.add(error, backOff: Limits.sendBackOff, at: wall)
            // The receiver would not have run it if an earlier attempt had succeeded. Another instance's may follow.
            lane = OutboxRelay.Lane(mayHaveRun: wall < endOfOtherAttempts(of: send) ?? .min)
            isGivenUp = failures.count >= Limits.sendFailures
        case .failedHalfway(let error):
            failures.add(error, backOff: Limits.sendBackOff, at: wall)
            lane = OutboxRelay.Lane(mayHaveRun: true)
            isGivenUp = true
        case .unknown(let why):
            failures.last = why
            failures.retryAt = 0
            lane.misses = lane.unknownMisses + 1
            lane.unknownMisses = lane.unknownMisses + 1
            if lane.unknownMisses == 1 { lane.sendsAtFirstUnknown = state.sends[receiver]?.count ?? 1 }
            isGivenUp = lane.unknownMisses >= Limits.sendsToUnknownReceiver
            if isGivenUp { count = countGivenUp(with: send, in: lane) }
        case .missed(let why, let outcome), .impossible(let why, let outcome):
            failures.last = why
            failures.retryAt = 0
            isGivenUp = OutboxRelay.noteMiss(in: &lane, at: now)
            if outcome != .notExecuted { lane.mayHaveRun = true }
            if case .impossible = delivery, isOrphan { isDropped = true }
        case .absentMethod(let why):
            failures.last = why
            failures.retryAt = 0
            // Alone in its lane, the send harms nobody by waiting for its release to return.
            let blocks = relay.noteAbsent(send.call.method, at: now, wall: wall) && state.sends[receiver]?.count != 1
            isGivenUp = OutboxRelay.noteMiss(in: &lane, at: now) || blocks
        }
        // A send to a system process is given up only if it is dropped, because its content has nowhere else to go.
        isGivenUp = isDropped || (isGivenUp && !receiver.kind.isSystem)
        let outcome: Outcome? = isGivenUp ? (lane.mayHaveRun ? .unknown : .notExecuted) : nil
        apply(.sendFailed(receiver, failures, abandoned: outcome, count: isGivenUp ? count : 1))
        // Report only after the next commit, so that a successor cannot deliver a send that was reported as given up.
        if isGivenUp { lane.serial = lastSerial + 1; lane.unknownMisses = 0 }
        relay.lanes[receiver] = lane
        guard !isGivenUp, lane.misses > 0 else { return relay.ready.append(receiver) }
        let pause = Backoff.pause(doubled: lane.misses - 1, in: Limits.sendPause)
        relay.paused.add(receiver, at: now.advanced(by: pause))
    }

    /// Returns how many sends are given up together, because their receiver does not exist. These are the first send,
    /// and the similar committed sends behind it that have waited just as long.
    private func countGivenUp(with first: SavedSend, in lane: OutboxRelay.Lane) -> Int {
        let last = isOrphan ? UInt64.max : committed?.sends ?? 0
        let alike = state.sends[first.receiver]?.prefix(lane.sendsAtFirstUnknown).prefix { send in
            send.start == first.start && send.id.producer == first.id.producer
                && (send.id.producer != producer || send.id.number <= last) && isInDoubt(send) == lane.mayHaveRun
        }
        return max(1, alike?.count ?? 1)
    }

    /// Gives up the sends that are not in flight. The process has ended, its node leaves, and no other node has these
    /// sends.
    package mutating func abandonSends() {
        relay.isLeaving = true
        resumeActivities()
        while let receiver = relay.paused.popDue(at: .distantFuture) ?? relay.failed.popDue(at: .distantFuture) {
            relay.ready.append(receiver)
        }
    }

    /// Decides whether the hook may be told now of sends that were given up. While the process moves to another node,
    /// the report is postponed: the successor's state may still have the sends, and the hook would be told twice.
    ///
    /// - Parameter isHandingOver: the instance's last state may have been taken.
    /// - Returns: whether to tell the hook, and then call ``reported(_:at:)``. Otherwise the report comes again later.
    package mutating func tryBeginReport(of sends: [SavedSend], isHandingOver: Bool, at now: Instant) -> Bool {
        guard isHandingOver, let first = sends.first, removeReport(of: sends) else { return true }
        relay.underWay -= 1
        relay.paused.add(first.receiver, at: now.advanced(by: Limits.sendPause.lowerBound))
        return false
    }

    private mutating func removeReport(of sends: [SavedSend]) -> Bool {
        guard let index = relay.reports.firstIndex(where: { $0.first?.id == sends.first?.id }) else { return false }
        relay.reports.remove(at: index)
        return true
    }

    /// Removes given-up sends after the hook was told, and schedules their call-backs.
    ///
    /// - Returns: the dead letters among them, which the caller must pass to ``send(_:to:)`` before anything else.
    @discardableResult
    package mutating func reported(_ sends: [SavedSend], at wall: WallTime) -> [SavedSend] {
        relay.underWay -= 1
        _ = removeReport(of: sends)
        if ending.isFrozen { return [] }
        var letters = [SavedSend]()
        var lane = Receiver?.none
        for send in sends where state.sends[send.receiver]?.first?.id == send.id {
            let isTold = callBack(send, with: .givenUp(send.abandoned ?? .unknown), at: wall)
            if isTold, send.isActivity { activities.losses.append(ActivityLoss(send: send, cause: .givenUp)) }
            if !isTold, !send.receiver.kind.isSystem, !relay.isLeaving { letters.append(send) }
            remove(send, at: wall, goesOn: false)
            isChanged = true
            lane = send.receiver
        }
        if let lane, state.sends[lane] != nil { resume(lane) }
        return letters
    }

    /// Removes a send that has ended. The next snapshot saves that. If none does, the successor repeats the send, and
    /// the receiver ignores the duplicate.
    mutating func remove(_ send: SavedSend, at wall: WallTime, goesOn: Bool = true) {
        apply(.sendRemoved(send.receiver))
        relay.untried.remove(send.id)
        if send.isActivity { relay.undecodable[send.receiver] = nil }
        // By this time no duplicate of the send can still be in flight.
        let forgettableAt = wall.later(by: timeInFlight(of: send))
        var ended = EndedSend(send.id, to: send.receiver, method: send.call.method, due: forgettableAt)
        ended.due = max(forgettableAt, state.endedSends[ended.key]?.due ?? 0)
        // An activity leaves no receipt. Only an outbox drainer remembers it, because its handoff may come again.
        if send.receiver.kind != .drainer, !send.isActivity || settings.isDrainer {
            apply(.sendEnded(ended))
            relay.watch(ended)
        }
        relay.lanes[send.receiver] = nil
        guard let next = state.sends[send.receiver]?.first else { return relay.pipelines[send.receiver] = nil }
        guard goesOn else { return }
        countSendAlone(to: send.receiver)
        // The receiver keeps only its last answer, so the next send waits until this answer is committed.
        if send.then != nil, !send.isActivity {
            relay.lanes[send.receiver] = OutboxRelay.Lane(mayHaveRun: isInDoubt(next), serial: lastSerial + 1)
        }
        resume(send.receiver)
    }
}

// MARK: - Telling receivers to forget

extension Scheduler {
    /// Adds to `step` the finished sends that their receivers may now forget.
    private mutating func nextEnded(_ step: inout Step, at wall: WallTime) {
        while let key = relay.ended.popDue(at: Instant(nanoseconds: wall)) {
            guard let send = state.endedSends[key] else {
                relay.watched.remove(key)
                continue
            }
            if send.due > wall {
                relay.ended.add(key, at: Instant(nanoseconds: send.due))
            } else {
                relay.forgettable.append((send, lastSerial + 1))
            }
        }
        step.ring(at: relay.ended.next?.nanoseconds)
        while relay.underWay < Limits.sendsUnderWay, let (send, serial) = relay.forgettable.first {
            guard isOrphan || serial <= committed?.serial ?? 0 else {
                if commitsUnderWay == 0 { wantsCommit = true }
                return
            }
            relay.forgettable.removeFirst()
            relay.underWay += 1
            step.ended.append(send)
        }
    }

    /// Handles the outcome of telling a receiver to forget a send, and retries a few times if it was not reached.
    package mutating func noteForgetSent(_ send: EndedSend, _ delivery: Delivery, at wall: WallTime) {
        relay.underWay -= 1
        relay.watched.remove(send.key)
        guard var known = state.endedSends[send.key] else { return }
        if known.id == send.id {
            guard case .missed = delivery, known.attempts < Limits.sendFailures else {
                // The next snapshot saves this. If none does, the successor tells the receiver again.
                return apply(.receiverForgot(send.key))
            }
            known.due = wall.later(by: Limits.sendMargin * (1 << known.attempts))
            known.attempts += 1
            apply(.sendEnded(known))
        }
        relay.watch(known)
    }
}

/// Receivers that slept when they were to be told to forget a send. They are not woken for that, but told when they are
/// next awake.
package struct PendingForgetNotices: Sendable {
    private var sends: [Receiver: [EndedSend]] = [:]
    private var count = 0

    package init() {}

    /// Remembers a send whose receiver has yet to be told. A full table is emptied. Its receivers then drop their
    /// receipts themselves, after ``Limits/receiptTime``.
    package mutating func add(_ send: EndedSend) {
        if count >= Limits.untoldSends { self = PendingForgetNotices() }
        sends[send.receiver, default: []].append(send)
        count += 1
    }

    /// Removes and returns the sends that a receiver may forget. Call this when the receiver is known to be awake.
    package mutating func take(for receiver: Receiver) -> [EndedSend] {
        guard count > 0, let taken = sends.removeValue(forKey: receiver) else { return [] }
        count -= taken.count
        return taken
    }
}
