// SPDX-License-Identifier: Apache-2.0

package import HubCore
internal import HubWire

/// A job's next time, current run and recent runs, for operators. It is read from the system state of the `JobEntity`
/// that schedules the job: that entity's saved timer, activities and events.
package struct JobStatus: Sendable {
    /// An attempt that has ended, or a time that was skipped. It is stored, so a new field must be optional.
    package struct Run: Codable, Sendable {
        package enum Result: String, Codable, Sendable { case succeeded, failed, skipped }

        package let began: WallTime
        package let ended: WallTime
        package let node: String
        package let result: Result
        package var error: String?
    }

    package let name: String
    package var timer: ScheduledTimer?
    /// The run that has not ended.
    package var current: PendingActivity?
    /// Newest first.
    package var runs: [Run] = []
    /// Why the job counts as failing; `nil` if it is healthy.
    package var failure: String?
    /// Set only for a ``Backfill``, which is listed with the jobs: how far it has come, in words.
    package var progress: String?
    package var isDone = false
    package var isHalted = false

    package var id: ChildID { ChildID(entity: name, of: progress == nil ? .job : .backfill) }

    /// Fills in the status from the entity's system state, and decides whether the job is failing at the time `wall`.
    fileprivate mutating func read(_ systemState: SystemState, with codec: Codec, at wall: WallTime) {
        timer = systemState.allTimers.first.map(ScheduledTimer.init)
        current = systemState.allSends.first(where: \.isActivity).map(PendingActivity.init)
        runs = (0..<systemState.events.count).reversed().compactMap {
            try? codec.decode(Run.self, from: systemState.events[$0].bytes)
        }
        // A run that has asked to wait is not failing.
        let lastError = systemState.allSends.contains(where: \.failures.isPostponed) ? nil : runs.first?.error
        if let error = timer?.lastError {
            failure = "it cannot begin: \(error)"
        } else if let error = systemState.failures.sends.first?.failures.last ?? lastError {
            failure = "its last attempt failed: \(error)"
        } else if runs.first?.result == .skipped, current != nil {
            failure = "it skips its times, because a run has not ended"
        } else if let due = systemState.allTimers.first?.due {
            if due.later(by: ObservationLimits.lateAttempt) < wall { failure = "it is overdue" }
        } else if runs.isEmpty, current == nil {
            failure = "it has no next time: it was stopped, or no member that declares it takes processes"
        }
    }
}

extension Hub {
    /// The status of every job and backfill that any member declares, sorted by name. Wakes none of their entities.
    package func jobs() async -> [JobStatus] {
        async let jobs = jobNames().concurrentMap { await self.status(ofJob: $0) }
        return await (backfills() + jobs).sorted { $0.name < $1.name }
    }

    package func jobNames() async -> Set<String> {
        Set(await runtime.inquiries.jobs(of: runtime.members).flatMap(\.jobs))
    }

    /// Starts a run now, in addition to the scheduled runs.
    ///
    /// - Returns: `false` if an attempt is under way. A run that pauses after a failure is tried again instead.
    package func run(job name: String) async throws -> Bool { try await self[JobEntity.self, name].runNow() }

    private func status(ofJob name: String) async -> JobStatus {
        var status = JobStatus(name: name)
        let calls = runtime.calls
        switch await calls.deadlines.within(
            ObservationLimits.timeout,
            { [id = status.id] in try await self.savedContents(of: id)?.systemState ?? SystemState() })
        {
        case .success(let systemState)?: status.read(systemState, with: calls.codec, at: calls.wall)
        case .failure(let error)?: status.failure = "its runs cannot be read: \(error)"
        case nil: status.failure = "its runs were not read in time"
        }
        return status
    }

    /// Reads an entity's state and system state from the store, or from its running instance if the hub has no store.
    func savedContents(of entity: ChildID) async throws -> FramedStateContents? {
        var copy = try await runtime.storedCopy(of: entity)
        if runtime.storage == nil, let host = nodeWithInstance(of: entity) {
            copy = try await runtime.inquiries.ask([(host, StoreInquiry(.live, about: [entity]))]).first?.first?.copy()
        }
        guard let copy, copy.hasState, !copy.state.isBlank else { return nil }
        return try FramedStateContents(copy.state)
    }
}
