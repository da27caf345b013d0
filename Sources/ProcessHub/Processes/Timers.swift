// SPDX-License-Identifier: Apache-2.0

internal import Distributed
public import Foundation
public import HubCore
internal import Synchronization

// Durable timers: calls that a process records now, and that are saved with its state until they are due.

extension HubProcess {
    /// Has the process call one of its own methods once at the given time, even if it moves, sleeps or restarts until
    /// then.
    ///
    /// ```swift
    /// try await schedule("close", at: terms.closes) { try await $0.close() }
    /// ```
    ///
    /// The timer belongs to the process's state. See <doc:Timers>.
    ///
    /// A process may have 10,000 timers, with 16 MiB of arguments in all. They follow the system's time. If that is set
    /// forward, the timers that have become due fire within a second. If it is set back, timers wait longer.
    ///
    /// - Parameters:
    ///   - name: a timer of this name is replaced.
    ///   - time: on ``ProcessContext/clock``. A time that has passed means now.
    ///   - deadline: how long the method may run; by default, the node's call deadline.
    ///   - call: its first call to the given process is kept with its arguments, and no code after that runs.
    /// - Throws: ``HubError`` if the name is invalid, the arguments cannot be encoded, or the process has too many
    ///   timers.
    public func schedule<T>(
        _ name: String, at time: HubClock.Instant, deadline: Duration? = nil, _ call: @Sendable (Self) async throws -> T
    ) async throws {
        try await schedule(name, at: time.since1970.wholeNanoseconds, every: nil, deadline: deadline, call)
    }

    /// Has the process call one of its own methods at a date, as it does at an instant of ``ProcessContext/clock``.
    public func schedule<T>(
        _ name: String, at date: Date, deadline: Duration? = nil, _ call: @Sendable (Self) async throws -> T
    ) async throws {
        guard !date.timeIntervalSince1970.isNaN else {
            throw HubError(.invalidConfiguration, "a timer's date is not a number", outcome: .notExecuted)
        }
        try await schedule(name, at: HubClock.Instant(date), deadline: deadline, call)
    }

    /// Has the process call one of its own methods whenever the clocks of a time zone match some date components.
    ///
    /// A time of day fires once on the days on which the clocks change. See <doc:Timers>.
    ///
    /// When the clocks go back, a time that comes twice fires only the first time. When they go forward, a time that
    /// they skip fires late: 02:30 becomes 03:30. A timer for every minute or hour keeps its pace through both changes.
    /// The zone's rules come from `/usr/share/zoneinfo`, or from the folder that `TZDIR` names.
    ///
    /// `day: 31` fires only in the months that have this day. `weekday: 2, weekdayOrdinal: 1` fires at midnight, as the
    /// first Monday of each month begins.
    ///
    /// - Parameters:
    ///   - name: a timer of this name is replaced.
    ///   - components: of the Gregorian calendar. Smaller units than those given are 0. A negative `day` or
    ///     `weekdayOrdinal` counts from the end of the month, so -1 is the last.
    ///   - zone: whose clocks must match, by the system's rules for it.
    ///   - deadline: how long the method may run; by default, the node's call deadline.
    ///   - call: its first call to the given process is kept with its arguments, and no code after that runs.
    /// - Throws: ``HubError`` as other timers do, or if a component is out of range or no time to come matches.
    public func schedule<T>(
        _ name: String, every components: DateComponents, in zone: TimeZone, deadline: Duration? = nil,
        _ call: @Sendable (Self) async throws -> T
    ) async throws {
        let rules = ZoneRules(zone)
        rules.warnOfDifference(after: actorSystem.calls.wall, in: actorSystem.calls.logger)
        let (first, period, rule) = try CalendarRule(components, in: rules).timing(after: actorSystem.calls.wall)
        try await schedule(name, at: first, every: period, deadline: deadline, isAligned: true, calendar: rule, call)
    }

    /// Has the process call one of its own methods after a time. See `schedule(_:at:deadline:_:)`.
    ///
    /// - Parameters:
    ///   - name: a timer of this name is replaced.
    ///   - time: counted from now, on ``ProcessContext/clock``.
    ///   - deadline: how long the method may run; by default, the node's call deadline.
    ///   - call: makes one call to the given process, which is kept with its arguments.
    /// - Throws: ``HubError`` as `schedule(_:at:deadline:_:)` does.
    public func schedule<T>(
        _ name: String, after time: Duration, deadline: Duration? = nil, _ call: @Sendable (Self) async throws -> T
    ) async throws {
        try await schedule(name, at: actorSystem.calls.wall.later(by: time), every: nil, deadline: deadline, call)
    }

    /// Has the process call one of its own methods again and again. See `schedule(_:at:deadline:_:)`.
    ///
    /// Ticks that pass while the process cannot run are not made up for: ``ProcessContext/missedTicks`` counts them.
    ///
    /// - Parameters:
    ///   - name: a timer of this name is replaced.
    ///   - period: at least a millisecond.
    ///   - first: the time of the first call; by default, one period from now.
    ///   - deadline: how long the method may run; by default, the node's call deadline.
    ///   - call: its first call to the given process is kept with its arguments, and no code after that runs.
    /// - Throws: ``HubError`` as `schedule(_:at:deadline:_:)` does, or if the period is too short.
    public func schedule<T>(
        _ name: String, every period: Duration, first: HubClock.Instant? = nil, deadline: Duration? = nil,
        _ call: @Sendable (Self) async throws -> T
    ) async throws {
        guard period >= Limits.shortestPeriod else {
            throw HubError(.invalidConfiguration, "a timer's period must be at least 1 ms", outcome: .notExecuted)
        }
        let due = first?.since1970.wholeNanoseconds ?? actorSystem.calls.wall.later(by: period)
        try await schedule(
            name, at: due, every: .nanoseconds(period.wholeNanoseconds), deadline: deadline, isAligned: first != nil,
            call)
    }

    /// Removes a timer, if the process has one of this name. In an initializer, this also removes a timer that is
    /// restored with the saved state.
    public func cancel(timer name: String) {
        guard let info = id.info, info.systemState != nil || Placement.current?.initializing === info else { return }
        try? changeScheduler { scheduler throws(HubError) in scheduler.cancel(timer: name) }
    }

    private func schedule<T>(
        _ name: String, at due: WallTime, every period: Duration?, deadline: Duration?, isAligned: Bool = false,
        calendar: [UInt8] = [],
        _ call: @Sendable (Self) async throws -> T
    ) async throws {
        try TimerName(name).validate()
        guard deadline.map({ $0 > .zero }) ?? true else {
            throw HubError(.invalidConfiguration, "a timer's deadline must be positive", outcome: .notExecuted)
        }
        try await keep(call, to: self) { kept, _, scheduler throws(HubError) in
            var timer = SavedTimer(name, kept, at: max(0, due), every: period)
            timer.deadline = deadline
            timer.isAligned = isAligned
            timer.calendar = calendar
            try scheduler.schedule(timer)
        }
    }

    /// Records the call that a closure makes, and lets `body` add it to the system state, where the library keeps the
    /// process's timers and outbox. No snapshot is taken meanwhile, so the call is saved together with the changes that
    /// the caller makes just before and after.
    func keep<Other: HubProcess, T>(
        _ call: @Sendable (Other) async throws -> T, to process: Other,
        _ body: @escaping @Sendable (SavedCall, ProcessKind, inout Scheduler) throws(HubError) -> Void
    ) async throws {
        let systemState = blockSnapshotsForCall()
        defer { systemState.release(1) }
        let (kept, kind) = try await capture(call, to: process)
        try changeScheduler { scheduler throws(HubError) in try body(kept, kind, &scheduler) }
    }

    /// Holds back snapshots while a call is added to the system state. Release the result afterwards.
    func blockSnapshotsForCall() -> SystemStateCell {
        let systemState = ownSystemState
        systemState.state.withLock {
            $0.blocks = $0.blocks + 1; $0.keptCalls = $0.keptCalls + 1
        }
        return systemState
    }

    /// Runs the closure, and returns its first call to `process` instead of making that call.
    func capture<Other: HubProcess, T>(_ call: @Sendable (Other) async throws -> T, to process: Other) async throws
        -> (call: SavedCall, kind: ProcessKind)
    {
        let target = try Other.resolve(id: process.id, using: actorSystem)
        let purpose = CallPurpose(.keep(process.id))
        var frame = CallFrame.current
        frame.purpose = purpose
        do {
            // The reference throws `CastSent` once it has recorded the call, which ends the closure.
            try await CallFrame.$current.withValue(frame) { _ = try await call(target) }
        } catch is CastSent {}
        guard case (let kept?, let kind?, _) = purpose.result.withLock(\.self) else {
            throw HubError(
                .invalidConfiguration, "the closure made no call to the process it was given, or more than one",
                outcome: .notExecuted)
        }
        return (kept, kind)
    }

    /// The process's system state, which is created on first use.
    nonisolated var ownSystemState: SystemStateCell {
        actorSystem.calls.server.systemState(of: id.info ?? InstanceInfo(), actorSystem.plan(of: Self.self))
    }

    /// Changes the timers, outbox or events of this process. In an entity's call, `body` runs on a draft, and again
    /// when the call has succeeded.
    nonisolated func changeScheduler(onlyAppends: Bool = false, _ body: @escaping SchedulerDraft.Edit) throws(HubError)
    {
        if Replay.isUnderWay { return }
        // Refuse changes in `terminate`, because the last snapshot is taken before `terminate` runs.
        let isTerminating = ProcessCode.current.map { $0.site == .termination && $0.child == id.child } ?? false
        try ownSystemState.change { state throws(HubError) in
            guard !state.isClosed, !isTerminating || CallFrame.current.turn?.isCall == true else {
                throw HubError(.processStopped, "\(id): the instance has ended", outcome: .notExecuted)
            }
            let drafted: Void? = try id.info?.inOpenCall { call throws(HubError) in
                try call.draft.add(body, onlyAppends: onlyAppends, over: state.scheduler)
            }
            if drafted == nil { try body(&state.scheduler) }
        }
    }
}

private struct TimerName: TextName {
    static let noun = "timer name"
    let rawValue: String
}

/// A timer that has yet to fire.
public struct ScheduledTimer: Hashable, Sendable {
    /// The name that it was scheduled with.
    public let name: String
    /// The method that it calls.
    public let method: MethodName
    /// When it is due. This is in the past if the timer is late or keeps failing.
    public let due: HubClock.Instant
    /// `nil` unless it repeats. For a timer with a calendar, it is the usual time between two ticks.
    public let period: Duration?
    /// How often its method has failed in a row.
    public let failures: Int
    /// A description of the last of those errors.
    public let lastError: String?
    /// When its method is called next, which is after `due` if it has failed.
    public let nextAttempt: HubClock.Instant
    private let calendar: [UInt8]

    /// The rule of a timer with a calendar, in words.
    package var rule: String? { CalendarRule.words(for: calendar) }

    init(_ timer: SavedTimer) {
        calendar = timer.calendar
        name = timer.name
        method = timer.call.method
        period = timer.period
        failures = timer.failures.count
        lastError = timer.failures.count > 0 ? timer.failures.last : nil
        due = HubClock.Instant(since1970: .nanoseconds(timer.due))
        nextAttempt = HubClock.Instant(since1970: .nanoseconds(timer.next))
    }
}

extension ProcessContext {
    /// The process's timers, the next one first. One that is firing is listed until its method returns.
    public var timers: [ScheduledTimer] {
        id.info?.readSystemState(\.allTimers)?.filter { !$0.isOfLibrary }.map(ScheduledTimer.init) ?? []
    }

    /// In the method of a timer, a send or a call with an idempotency key: an id that stays the same if a crash makes
    /// the call run again. Pass it to other services, together with the process's id, to make their effects happen
    /// once.
    public var callID: String? { onceCall?.id }

    /// In the method of a periodic timer: how many more ticks have passed than the one that it is called for.
    public var missedTicks: Int { onceCall?.missedTicks ?? 0 }

    var onceCall: OnceCall? { OnceCall.current.flatMap { $0.process === id.info ? $0 : nil } }
}
