// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

/// The longest waits that a world has seen, to compare with the limits of the ``LivenessChecker``.
package struct Delays: Sendable, CustomStringConvertible {
    /// From the end of a fault until the last call that failed or was slow.
    package var recovery: Time = 0
    /// The longest response time of a call that no fault has affected.
    package var answer: Time = 0
    /// The longest delay of a timer, a send or an expiry, since it was due or the last fault ended.
    package var work: Time = 0

    func joined(with other: Delays) -> Delays {
        Delays(recovery: max(recovery, other.recovery), answer: max(answer, other.answer), work: max(work, other.work))
    }

    package var description: String {
        let recovery = recovery / 1_000_000
        let answer = answer / 1_000_000
        let work = work / 1_000_000
        return "longest: recovery \(recovery) ms, answer \(answer) ms, timer, send or expiry \(work) ms"
    }
}

/// Checks that calls, timers, sends and expiries happen in time. Joins, drains and leaves excuse nothing.
struct LivenessChecker {
    /// A call that begins this long after the last fault must be answered.
    static let recovery: Time = .seconds(10)
    /// A call that begins this long after the start of the run must be answered.
    static let startUp: Time = .seconds(4)
    /// How long that answer may take.
    static let answer: Time = .milliseconds(1_500)
    /// How late a timer, a send or an expiry may be, counted from the end of the last fault if that is later.
    static let work: Time = .seconds(12)
    /// How long the entities of a node that alone has lost the database may be away, besides the lease time.
    static let takeover: Time = .seconds(10)
    /// How long a reader may lack an event whose call was answered.
    static let event: Time = .seconds(3)
    static let auditInterval: Time = .milliseconds(500)

    private(set) var faultsEnd: Time = 0
    /// The time from which calls must be answered promptly.
    private(set) var calmFrom = Self.startUp
    /// Since when no node is paused, cut off, gone or waiting for the database.
    private(set) var contactFrom: Time = 0
    /// When the database returns for a node whose entities the others must have taken over by `calmFrom`.
    private var ownOutageEnd: Time = 0
    /// `nil` if the others would be no majority.
    private let takeover: Time?
    private(set) var delays = Delays()
    /// When each seat that is not back yet was asked to leave.
    private var leaving: [Int: Time] = [:]
    private var kills: [Time] = []
    /// The calls of the ``StopChecker``'s sends that have neither arrived nor been reported.
    var openSends: [(call: Int, then: Int?)] = []
    var lastCalls: [ChildID: Time] = [:]

    init(_ plan: Plan) {
        takeover = plan.nodes > 2 ? Self.takeover + Time(plan.conditions.hubs.leaseTime ?? .zero) : nil
    }

    /// Records a fault of the scenario, and postpones the time limits accordingly. `isOrderly` marks a graceful change,
    /// which excuses nothing.
    mutating func struck(by planned: Planned, isOrderly: Bool) {
        // With a second node in trouble or away, there may be no majority that can save.
        if ownOutageEnd > planned.time { extend(to: exchange(&ownOutageEnd, with: 0)) }
        // A hub that starts says nothing until it has read the database.
        if case .outage(_, hangs: true, _) = planned.fault { contactFrom = max(contactFrom, planned.lasts) }
        switch planned.fault {
        case .leave(let seat, _?): leaving[seat] = planned.time
        case .outage(_?, _, let span):
            guard let takeover, span > takeover, planned.time >= calmFrom, leaving.isEmpty else { break }
            ownOutageEnd = planned.end
            faultsEnd = planned.time + takeover
            calmFrom = planned.time + takeover
            return
        case .outage, .delay, .loadSpike: break
        default: if !isOrderly { contactFrom = max(contactFrom, planned.lasts) }
        }
        if !isOrderly { extend(to: planned.lasts) }
    }

    /// Records that a node has started. If its leave overlapped a fault, the fault counts as lasting until now, because
    /// the others may have lacked a quorum without it.
    mutating func started(_ seat: Int, at now: Time) {
        if let since = leaving.removeValue(forKey: seat), since < calmFrom, faultsEnd > 0 { extend(to: now) }
    }

    /// Nothing could happen while no node ran, so that time counts as a fault.
    mutating func startedFromNone(at now: Time) { extend(to: now) }

    /// Records that a node is killed and not replaced. If the recently killed nodes are at least as many as the
    /// survivors, the longer limit of the ``ServiceChecker`` applies.
    mutating func killed(leaving survivors: Int, at now: Time) {
        kills = kills.filter { now - $0 < Self.recovery } + [now]
        if kills.count >= survivors { extend(to: now + ServiceChecker.recovery - Self.recovery) }
    }

    func excusesSlowStore(at now: Time) -> Bool { now < faultsEnd && now >= ownOutageEnd }

    /// Whether a slow commit may be injected now. It blocks its entities for seconds, which must be over before
    /// response times are checked again.
    func excusesSlowCommit(at now: Time) -> Bool { now < faultsEnd && now + .seconds(5) < calmFrom }

    private mutating func extend(to end: Time) {
        faultsEnd = max(faultsEnd, min(end, .seconds(86_400)))
        calmFrom = max(calmFrom, faultsEnd + Self.recovery)
    }

    /// - Returns: what is wrong with the end of a call.
    mutating func ended(callOf began: Time, isAnswered: Bool, at now: Time) -> String? {
        let isSlow = now - began > Self.answer
        if faultsEnd > 0, !isAnswered || isSlow {
            delays.recovery = max(delays.recovery, (isAnswered ? now : began) - faultsEnd)
        }
        guard began >= calmFrom else { return nil }
        delays.answer = max(delays.answer, now - began)
        if isAnswered, !isSlow { return nil }
        return "\(isAnswered ? "is answered" : "fails") after \((now - began) / 1_000_000) ms, \(since(at: began))"
    }

    /// Notes something that is due and has not happened.
    ///
    /// - Returns: what is wrong with that.
    mutating func waits(since due: Time, at now: Time) -> String? {
        let delay = now - max(due, faultsEnd)
        delays.work = max(delays.work, delay)
        return delay > Self.work ? "is \((now - due) / 1_000_000) ms late, \(since(at: now))" : nil
    }

    private func since(at time: Time) -> String {
        faultsEnd == 0 ? "without any fault" : "\((time - faultsEnd) / 1_000_000) ms after the last fault"
    }
}

extension HubWorld {
    /// Looks in the database for what is overdue.
    func audit(at time: Time) {
        now = time
        auditService()
        guard let hub = hubs(of: Self.name(0)).first, let faultsEnd = liveness?.faultsEnd, faultsEnd < now else {
            return
        }
        auditTimers(on: hub)
        auditSends(on: hub)
        auditDifferences(on: hub)
        for hub in hubs(of: hub.id) { hub.auditReaders() }
        for (child, called) in liveness?.lastCalls.sorted(by: { $0.key < $1.key }) ?? [] {
            // An expiry may be an eighth late, because an exact one would need a save for every read.
            guard let expiry = expiry(of: child), case let due = called + Time(expiry) * 9 / 8, due < now else {
                continue
            }
            guard hub.store.states[child]?.value.isEmpty == false else { continue }
            if let fault = liveness?.waits(since: due, at: now) {
                hub.complain(.overdue, "the expiry of \(child) \(fault)")
            }
        }
    }

    private func auditTimers(on hub: HostedHub) {
        let wall = Time(hub.node.clock.instant(at: now).wallMilliseconds) * 1_000_000
        for child in hub.store.due(before: wall) {
            let systemState = hub.store.state(of: child, at: 0).flatMap {
                try? $0.state.systemState()
            }
            guard let timer = systemState?.allTimers.min(by: { $0.due < $1.due }) else { continue }
            // A job's timer fires and fails while no node that declares the job can host it, so only its next attempt
            // can be late. `checkJobs` bounds the time until the job runs.
            let due = hub.isJob(child) ? timer.next : timer.due
            guard let fault = liveness?.waits(since: now - (wall - due), at: now) else { continue }
            hub.complain(.overdue, "the timer \(timer.name) of \(child) \(fault)")
        }
    }

    private func auditSends(on hub: HostedHub) {
        var open: [(call: Int, then: Int?)] = []
        for send in liveness?.openSends ?? [] {
            guard let message = once.pendingMessages[send.call] else { continue }
            guard let state = stops.fault(of: send.call, message, then: send.then, in: self) else {
                if !stops.isSaved(message.increment) { open.append(send) }
                continue
            }
            open.append(send)
            guard let fault = liveness?.waits(since: message.madeAt, at: now) else { continue }
            hub.complain(
                .overdue, "send \(send.call) from \(message.sender) to \(message.receiver) \(state): it \(fault)")
        }
        liveness?.openSends = open
    }
}
