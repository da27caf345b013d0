// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

/// What became of one attempt of a send.
package enum Delivery: Equatable, Sendable {
    /// The receiver has committed it.
    case committed
    /// The receiver's method threw.
    case threw(String)
    /// No such process exists.
    case unknown(String)
    /// The receiver could not be reached, or could not commit.
    case missed(String, Outcome)
    /// This node can make no more calls.
    case impossible(String, Outcome)
}

/// Where the sends to each receiver stand. A receiver with sends is in exactly one queue, or has an attempt under way.
struct Courier: Sendable {
    struct Lane: Sendable {
        /// Attempts in a row that the receiver's method did not answer.
        var misses = 0
        var missingSince: Instant?
        var strangers = 0
        var mayHaveRun = false
        /// The first commit that has the news that its first send is given up.
        var serial: UInt64 = 0
    }

    var lastNumber: UInt64 = 0
    var ready: Deque<Receiver> = []
    /// They wait for a commit.
    var parked: [Receiver] = []
    var paused = DueQueue<Receiver>()
    /// Ordered by ``WallTime``, as is `ended`.
    var failed = DueQueue<Receiver>()
    var lanes: [Receiver: Lane] = [:]
    var underWay = 0

    var ended = DueQueue<EndedSend.Key>()
    /// Those that are in `ended`, or in `forgettable` with the commit that they wait for, or are being told.
    var watched: Set<EndedSend.Key> = []
    var forgettable: Deque<(send: EndedSend, serial: UInt64)> = []
    var tellsToForget = true
    var isLeaving = false

    init() {}

    /// Attempts that are under way end without effect.
    init(after old: Courier) { (lastNumber, underWay) = (old.lastNumber, old.underWay) }

    /// A receiver that stays out of reach is not work that ends by itself.
    var isWorking: Bool { underWay > 0 || !ready.isEmpty || lanes.values.contains { $0.strangers > 0 } }

    mutating func unpark() {
        ready += parked
        parked = []
    }

    mutating func watch(_ send: EndedSend) {
        if watched.insert(send.key).inserted { ended.add(send.key, at: Instant(nanoseconds: send.due)) }
    }
}

// A send leaves after its commit, and the next one to that receiver after the receiver's. The receiver remembers the
// last number of each origin, and is told to forget it once no instance can repeat the send. For that, an attempt
// begins only within `Limits.sendConfirmation` of a commit, which an instance that was replaced cannot get.
extension Agenda {
    package mutating func send(_ call: KeptCall, to receiver: Receiver, start: Child?) throws(HubError) {
        let send = KeptSend(SendID(origin, courier.lastNumber + 1), to: receiver, call, start: start)
        guard state.sendCount < Limits.outboxSends, state.sendBytes + send.byteCount <= Limits.outboxBytes else {
            let size = "\(state.sendCount) sends with \(state.sendBytes) bytes"
            throw HubError(.overloaded, "the process's outbox is full: \(size)", outcome: .notExecuted)
        }
        courier.lastNumber += 1
        if state.sends[receiver] == nil { courier.ready.append(receiver) }
        record(.send(send))
        wantsCommit = true
    }

    mutating func resumeSends() {
        courier = Courier(after: courier)
        courier.ready = Deque(state.sends.keys.sorted())
        for (_, send) in state.endedSends.sorted(by: { $0.key < $1.key }) { courier.watch(send) }
    }

    var dueOfSends: WallTime? {
        var due =
            state.endedSends.isEmpty ? nil : courier.forgettable.isEmpty ? courier.ended.next?.nanoseconds ?? 0 : 0
        for lane in state.sends.values {
            guard let first = lane.first, first.abandoned == nil, first.failures.retryAt > 0 else { return 0 }
            due = min(due ?? .max, first.failures.retryAt)
        }
        return due
    }

    mutating func nextSends(_ step: inout Step, at now: Instant, wall: WallTime) {
        if state.sends.isEmpty, courier.watched.isEmpty, courier.ready.isEmpty { return }
        while let receiver = courier.paused.popDue(at: now) ?? courier.failed.popDue(at: Instant(nanoseconds: wall)) {
            courier.ready.append(receiver)
        }
        while courier.underWay < Limits.sendsUnderWay, let receiver = courier.ready.popFirst() {
            if let send = state.sends[receiver]?.first { attempt(send, &step, at: now, wall: wall) }
        }
        if courier.tellsToForget { nextEnded(&step, at: wall) }
        if commitsUnderWay == 0, !courier.parked.isEmpty { wantsCommit = true }
        Instant.lower(&step.wake, to: courier.paused.next)
        step.ring(at: courier.failed.next?.nanoseconds)
    }

    private mutating func attempt(_ send: KeptSend, _ step: inout Step, at now: Instant, wall: WallTime) {
        var send = send
        if courier.isLeaving, send.abandoned == nil {
            (send.abandoned, send.failures.last) = (.unknown, "the sender has ended, and its node leaves")
        }
        if send.abandoned == nil, send.failures.retryAt > wall {
            return courier.failed.add(send.receiver, at: Instant(nanoseconds: send.failures.retryAt))
        }
        let isCommitted = committed.map { commit in
            (send.id.origin != origin || send.id.number <= commit.sends)
                && commit.serial >= courier.lanes[send.receiver]?.serial ?? 0
                && commit.since.duration(to: now) < Limits.sendConfirmation
        }
        guard isOrphan || isCommitted == true else { return courier.parked.append(send.receiver) }
        courier.underWay += 1
        if send.abandoned == nil { step.sends.append(send) } else { step.abandoned.append(send) }
    }

    package mutating func delivered(_ send: KeptSend, _ delivery: Delivery, at now: Instant, wall: WallTime) {
        courier.underWay -= 1
        let receiver = send.receiver
        guard var failures = state.sends[receiver]?.first.flatMap({ $0.id == send.id ? $0.failures : nil }) else {
            return
        }
        var lane = courier.lanes[receiver] ?? Courier.Lane(mayHaveRun: send.id.origin != origin)
        var isGivenUp = false
        switch delivery {
        case .committed: return remove(send, at: wall)
        case .threw(let error):
            failures.add(error, backOff: Limits.sendBackOff, at: wall)
            // The receiver would not have run it if an earlier attempt had succeeded.
            (lane, isGivenUp) = (Courier.Lane(), failures.count >= Limits.sendFailures)
        case .unknown(let why):
            (failures.last, failures.retryAt) = (why, 0)
            (lane.misses, lane.strangers) = (lane.strangers + 1, lane.strangers + 1)
            isGivenUp = lane.strangers >= Limits.sendsToStranger
        case .missed(let why, let outcome), .impossible(let why, let outcome):
            (failures.last, failures.retryAt) = (why, 0)
            (lane.misses, lane.strangers, lane.missingSince) = (lane.misses + 1, 0, lane.missingSince ?? now)
            if outcome != .notExecuted { lane.mayHaveRun = true }
            if case .impossible = delivery, isOrphan { isGivenUp = true }
            if let since = lane.missingSince, since.duration(to: now) >= Limits.sendPatience { isGivenUp = true }
        }
        apply(.sendFailed(receiver, failures, abandoned: isGivenUp ? (lane.mayHaveRun ? .unknown : .notExecuted) : nil))
        // A successor must not make a send that was reported as given up.
        if isGivenUp { (lane.serial, lane.strangers) = (lastSerial + 1, 0) }
        courier.lanes[receiver] = lane
        guard !isGivenUp, lane.misses > 0 else { return courier.ready.append(receiver) }
        let pause = Limits.sendPause.lowerBound * (1 << min(lane.misses - 1, 20))
        courier.paused.add(receiver, at: now.advanced(by: min(pause, Limits.sendPause.upperBound)))
    }

    /// The node leaves, and no other has the sends of this orphan. Those that are not under way are given up.
    package mutating func abandonSends() {
        courier.isLeaving = true
        while let receiver = courier.paused.popDue(at: .distantFuture) ?? courier.failed.popDue(at: .distantFuture) {
            courier.ready.append(receiver)
        }
    }

    package mutating func reported(_ send: KeptSend, at wall: WallTime) {
        courier.underWay -= 1
        guard state.sends[send.receiver]?.first?.id == send.id else { return }
        remove(send, at: wall)
        isChanged = true
    }

    /// The next snapshot saves this. If none does, the successor repeats the send, and the receiver ignores it.
    private mutating func remove(_ send: KeptSend, at wall: WallTime) {
        apply(.sendRemoved(send.receiver))
        let quiet = wall.later(by: Limits.sendConfirmation + settings.callDeadline + Limits.sendMargin)
        let ended = EndedSend(send.id, to: send.receiver, method: send.call.method, due: quiet)
        apply(.sendEnded(ended))
        courier.watch(ended)
        courier.lanes[send.receiver] = nil
        if state.sends[send.receiver] != nil { courier.ready.append(send.receiver) }
    }
}

// MARK: - Telling receivers to forget

extension Agenda {
    private mutating func nextEnded(_ step: inout Step, at wall: WallTime) {
        while let key = courier.ended.popDue(at: Instant(nanoseconds: wall)) {
            guard let send = state.endedSends[key] else {
                courier.watched.remove(key)
                continue
            }
            if send.due > wall {
                courier.ended.add(key, at: Instant(nanoseconds: send.due))
            } else {
                courier.forgettable.append((send, lastSerial + 1))
            }
        }
        step.ring(at: courier.ended.next?.nanoseconds)
        while courier.underWay < Limits.sendsUnderWay, let (send, serial) = courier.forgettable.first {
            guard isOrphan || serial <= committed?.serial ?? 0 else {
                if commitsUnderWay == 0 { wantsCommit = true }
                return
            }
            courier.forgettable.removeFirst()
            courier.underWay += 1
            step.ended.append(send)
        }
    }

    package mutating func noteForgetSent(_ send: EndedSend, _ delivery: Delivery, at wall: WallTime) {
        courier.underWay -= 1
        courier.watched.remove(send.key)
        guard var known = state.endedSends[send.key] else { return }
        if known.id == send.id {
            guard case .missed = delivery, known.attempts < Limits.sendFailures else {
                return record(.receiverForgot(send.key))
            }
            known.due = wall.later(by: Limits.sendMargin * (1 << known.attempts))
            known.attempts += 1
            apply(.sendEnded(known))
        }
        courier.watch(known)
    }
}
