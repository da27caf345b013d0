// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import Foundation
internal import HubCore
internal import Logging

/// The entity that schedules one ``Job``: a timer calls `tick()`, which starts a ``JobRun`` activity.
///
/// The key is the job's name, and the state describes the schedule that the timer is set to. The entity follows the
/// configuration of its current node, so the last deployed release wins, also after a rollback. Recent runs are kept as
/// events.
distributed actor JobEntity: Entity, Publishing {
    typealias Event = JobStatus.Run

    static var kind: ProcessKind { .job }
    static var idle: Duration? { .seconds(10) }
    static var idempotent: Set<MethodName> { ["declare()"] }
    static var eventRetention: EventRetention { EventRetention(count: ObservationLimits.jobRuns) }

    var state = ""

    private var job: Job? { (try? context.dependency(JobTable.self))?.jobs[key] }

    /// Sets the timer to the schedule that this node configures for the job.
    ///
    /// - Returns: `false` if this node has no such job.
    distributed func declare() async throws -> Bool {
        guard let job else { return false }
        // Do not replace a timer that is already due. Its `tick()` updates the schedule afterwards.
        if !context.timers.contains(where: { $0.due <= context.clock.now }) { try await follow(job) }
        // The timer may have failed on nodes that lack the job, and would otherwise pause for up to minutes.
        try changeScheduler { scheduler throws(HubError) in scheduler.endBackOff(ofTimer: "next") }
        return true
    }

    /// Handles the timer: starts a run, unless the last one has not ended. Stops the entity if no member declares the
    /// job any longer.
    distributed func tick() async throws {
        guard let job else {
            try await context.dependency(JobTable.self).checkIsRemoved(key)
            return context.stop()
        }
        if context.pendingActivities.isEmpty { try await perform(JobRun(job: key)) } else { skip() }
        try await follow(job)
    }

    /// Starts a run outside the schedule, or the next attempt of a run that pauses after a failure.
    ///
    /// - Returns: `false` if an attempt is under way.
    distributed func runNow() async throws -> Bool {
        if let run = context.pendingActivities.first {
            if run.isRunning { return false }
            try changeScheduler { [hub = id.hub] scheduler throws(HubError) in
                scheduler.endBackOff(ofActivity: run.key, in: hub)
            }
            return true
        }
        try await perform(JobRun(job: key))
        _ = try await declare()
        return true
    }

    /// Records a finished attempt as an event. An empty state means that no schedule is set, and nothing is recorded.
    distributed func note(_ run: JobStatus.Run) { if !state.isEmpty { publish(run) } }

    private func skip() {
        let calls = actorSystem.calls
        publish(JobStatus.Run(began: calls.wall, ended: calls.wall, node: calls.name.rawValue, result: .skipped))
        calls.meters.count(.skippedJobRun)
        calls.logger.notice(
            "a job skips a time, because its last run has not ended", metadata: ["job": "\(Escaped(key))"])
    }

    /// Sets the timer to the job's schedule, unless it already has that schedule.
    private func follow(_ job: Job) async throws {
        guard state != job.times.description else { return }
        state = job.times.description
        switch job.times {
        case .calendar(let components, let zone):
            try await schedule("next", every: components, in: zone) { try await $0.tick() }
        case .period(let period): try await schedule("next", every: period) { try await $0.tick() }
        }
    }
}

/// One run of a job. As an activity, it is retried after a failure or a crash, and becomes a dead letter if all
/// attempts fail.
struct JobRun: ObservedActivity {
    static var name: String { ProcessKind.job.rawValue }
    static var deadline: Duration { Limits.activityDeadline }
    /// Jobs that hang must not hold up the others.
    static var concurrency: Int { Limits.runningJobs }
    static var retry: ActivityRetry { .attempts(10) }

    let job: String

    func run(_ context: ActivityContext) async throws {
        let table = try context.dependency(JobTable.self)
        guard let run = table.jobs[job]?.run else { return try await table.checkIsRemoved(job) }
        guard let hub = table.hub else { throw CancellationError() }
        try await withOrigin(hub.node.calls.kinds.origin(.job, named: job)) { try await run(hub) }
    }

    func deadline(in environment: HubEnvironment) -> Duration? {
        (try? environment.dependency(JobTable.self))?.jobs[job]?.deadline
    }

    /// Records each attempt in the job's entity. The callback of `perform(_:then:)` would not do: it learns only of the
    /// last attempt.
    func attemptEnded(_ times: ClosedRange<WallTime>, error: String?, in environment: HubEnvironment) async {
        guard let table = try? environment.dependency(JobTable.self), table.jobs[job] != nil, let hub = table.hub else {
            return
        }
        let run = JobStatus.Run(
            began: times.lowerBound, ended: times.upperBound, node: hub.node.name.rawValue,
            result: error == nil ? .succeeded : .failed, error: error?.capped(bytes: ObservationLimits.errorBytes))
        try? await hub[JobEntity.self, job].note(run)
    }
}

extension Job.Times {
    /// The schedule as text that is identical on every platform. It is the state of the job's entity.
    var description: String {
        switch self {
        case .period(let period): return "every \(period.wholeNanoseconds) ns"
        case .calendar(let components, let zone):
            let units: [Calendar.Component] = [.year, .month, .day, .weekday, .weekdayOrdinal, .hour, .minute, .second]
            let values = units.map { components.value(for: $0).map(String.init) ?? "*" }
            return (values + [zone.identifier]).joined(separator: " ")
        }
    }
}
