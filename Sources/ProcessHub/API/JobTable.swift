// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Logging
internal import Synchronization

/// The jobs and backfills that a hub's configuration declares on this node.
///
/// Each job is scheduled by a ``JobEntity``. Whenever the members change, the table calls `declare()` on each entity,
/// so that it picks up the current schedule. While members declare different jobs, as during a deploy, the table pins
/// the entity to a member that has its job (see `JobPlacement`). In the same round, it resumes each ``BackfillEntity``
/// whose backfill all members declare.
final class JobTable: Sendable {
    private struct State {
        weak var runtime: HubRuntime?
        weak var node: Node?
        /// The members and the last restore at the last round of `declare()` calls, and whether that round succeeded.
        var last: (members: [Member], restore: RestoreStatus, isDeclared: Bool)?
        /// The backfills of each member, as last asked.
        var backfills: [(member: Member, backfills: Set<String>)] = []
    }

    let jobs: [String: Job]
    let backfills: [String: Backfill]
    private let state = Mutex(State())

    /// Adds this table, and the kinds and the activity that it needs, to the configuration; `nil` if it would be empty.
    init?(addedTo configuration: inout HubConfiguration) throws(HubError) {
        if configuration.jobs.isEmpty { configuration.ignoredKinds.insert(.job) }
        if configuration.backfills.isEmpty { configuration.ignoredKinds.insert(.backfill) }
        if configuration.jobs.isEmpty, configuration.backfills.isEmpty { return nil }
        for job in configuration.jobs { try Self.check(job, among: configuration.jobs) }
        jobs = Dictionary(configuration.jobs.map { ($0.name, $0) }) { $1 }
        backfills = Dictionary(configuration.backfills.map { ($0.name, $0) }) { $1 }
        if !jobs.isEmpty {
            configuration.processes.append(JobEntity.self)
            configuration.activities.append(JobRun.self)
        }
        if !backfills.isEmpty { configuration.processes.append(BackfillEntity.self) }
        configuration.dependencies[JobTable.self] = self
    }

    /// Throws if a declared backfill is invalid. Its query can be checked only with a hub.
    func checkBackfills(in hub: Hub) throws(HubError) {
        let names = hub.runtime.backfillNames + hub.runtime.jobNames
        for backfill in backfills.values {
            try backfill.check(in: hub) {
                if names.count(where: { $0 == backfill.name }) > 1 { return "a job or backfill has the same name" }
                let earlier = sequence(first: backfill) { $0.after.flatMap { self.backfills[$0] } }.dropFirst()
                if earlier.prefix(backfills.count).contains(where: { $0.name == backfill.name }) {
                    return "it waits for a backfill that waits for it"
                }
                if backfill.after.map(hub.runtime.jobNames.contains) == true { return "it cannot run after a job" }
                if let first = backfill.after, backfills[first] == nil {
                    hub.runtime.logger.notice(
                        "a backfill runs after one that is not declared, and waits only if that has begun earlier",
                        metadata: ["backfill": "\(Escaped(backfill.name))", "after": "\(Escaped(first))"])
                }
                let kind = backfill.work.kind
                return hub.runtime.kinds.contains(kind) ? nil : "\(kind) is not among the hub's processes"
            }
        }
    }

    private static func check(_ job: Job, among all: [Job]) throws(HubError) {
        do throws(HubError) {
            try ChildID(job.name).validate()
            try ChildID(entity: job.name, of: .job).validate()
            guard all.count(where: { $0.name == job.name }) == 1 else {
                throw HubError(.invalidConfiguration, "another has the same name", outcome: .notExecuted)
            }
            guard job.deadline > .zero, job.deadline <= Limits.activityDeadline else {
                let why = "its deadline must be positive, and at most a day"
                throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
            }
            switch job.times {
            case .calendar(let components, let zone):
                _ = try CalendarRule(components, in: ZoneRules(zone)).timing(after: 0)
            case .period(let period):
                if period >= .seconds(1) { return }
                throw HubError(.invalidConfiguration, "its period must be at least a second", outcome: .notExecuted)
            }
        } catch {
            let why = "the job \"\(Escaped(job.name))\": \(error.message)"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
    }

    var hub: Hub? {
        state.withLock { state in state.runtime.flatMap { runtime in state.node.map { Hub(runtime, on: $0) } } }
    }

    /// Whether a round of `declare()` calls has finished since the members last changed, successfully or not.
    var hasTried: Bool { state.withLock { $0.last?.members } == hub?.runtime.inquiries.membersForJobs }

    func start(in hub: Hub) {
        state.withLock { $0 = State(runtime: hub.runtime, node: hub.node) }
        // The task ends with the hub.
        Task.detached {
            while let pause = await self.declare() { try? await Task.sleep(for: pause) }
        }
    }

    /// Declares all jobs if the members have changed, a restore may have removed their entities, or the last round
    /// failed.
    ///
    /// - Returns: the pause before the next check; `nil` if the hub has ended.
    private func declare() async -> Duration? {
        guard let hub, !hub.runtime.isOver else { return nil }
        let members = hub.runtime.inquiries.membersForJobs
        let last = state.withLock { $0.last }
        let restore = hub.runtime.deliveries.restoreStatus
        let isDue =
            last?.members != members || last?.isDeclared == false
            || (last?.restore != restore && restore.phase == .open)
        guard hub.runtime.isInformed, isDue else { return Limits.jobPollInterval }
        let answers = await hub.runtime.inquiries.jobs(of: members)
        let isDeclared = await withTaskGroup(of: Bool.self) { group in
            for name in backfills.keys { group.addTask { (try? await self.resume(backfill: name, in: hub)) != nil } }
            for name in jobs.keys {
                group.addTask { await self.declare(name, JobPlacement(of: name, among: answers), in: hub) }
            }
            return await group.reduce(answers.count == members.count) { $0 && $1 }
        }
        state.withLock { $0.last = (members, restore, isDeclared) }
        return isDeclared ? Limits.jobPollInterval : Limits.declaredRetry
    }

    private func resume(backfill name: String, in hub: Hub) async throws {
        guard hub.node.traits.weight > 0, try await isDeclaredByAll(name) else { return }
        try await hub[BackfillEntity.self, name].resume()
    }

    /// Whether all members that take processes declare the backfill. They are asked again only when they have changed.
    ///
    /// - Throws: ``HubError`` if a member does not answer.
    func isDeclaredByAll(_ backfill: String) async throws -> Bool {
        guard let hub else { throw CancellationError() }
        let members = hub.runtime.members
        var answers = state.withLock { $0.backfills }
        if answers.count != members.count || !answers.allSatisfy({ members.contains($0.member) }) {
            answers = await hub.runtime.inquiries.backfills(of: members)
            state.withLock { [answers] in $0.backfills = answers }
        }
        guard answers.count == members.count else {
            throw HubError(.deadlineExceeded, "not all members say whether they declare it", outcome: .notExecuted)
        }
        return BackfillPace.members(lacking: backfill, among: answers).isEmpty
    }

    /// Declares one job, and moves its entity if the placement pins it.
    ///
    /// - Returns: `false` if this must be retried.
    private func declare(_ name: String, _ placement: JobPlacement, in hub: Hub) async -> Bool {
        let entity = hub[JobEntity.self, name]
        // A pin to a node ends when the idle entity is passivated, so keep the entity awake unless it may run anywhere.
        hub.runtime.environment.keptAwake.withLock { awake in
            if placement == .anywhere { awake.remove(entity.id.child) } else { awake.insert(entity.id.child) }
        }
        // Leave the declaration to the members that can run the job. A node of weight 0 hosts no processes.
        if placement == .waiting || hub.node.traits.weight == 0 { return true }
        do {
            // The call also starts the entity, which must run before it can move.
            let isDeclared = try await entity.declare()
            guard case .pinned(let host) = placement else { return isDeclared }
            try await hub.move(entity.id.child, to: host, deadline: Limits.callDeadline)
            return try await entity.declare()
        } catch {
            return false
        }
    }

    /// Throws unless no member declares the job. Called when a job's timer or run is due on a node that lacks the job.
    ///
    /// - Throws: ``HubError`` if a member may still declare the job, so that the work is retried. If that member can
    ///   take the job's entity, the entity moves there.
    func checkIsRemoved(_ name: String) async throws {
        guard let hub else { throw CancellationError() }
        let members = hub.runtime.inquiries.membersForJobs
        let answers = await hub.runtime.inquiries.jobs(of: members)
        if JobPlacement.drops(name, after: answers, of: members) { return }
        let why: String
        switch JobPlacement(of: name, among: answers) {
        case .removed: why = "not all members say whether they have it"
        case .waiting, .anywhere: why = "waits for a member that has it and takes processes"
        case .pinned(let host):
            why = "passes it to \(host)"
            // Detached, because the move waits for the entity's current call to end. The move's deadline ends the task.
            Task.detached { try? await hub.move(ChildID(entity: name, of: .job), to: host) }
        }
        throw HubError(.invalidConfiguration, "\(hub.node.name) lacks the job, and \(why)", outcome: .notExecuted)
    }
}
