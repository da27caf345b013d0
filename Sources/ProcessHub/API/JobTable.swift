// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Logging
internal import Synchronization

/// A hub's jobs on this node. It has their keepers look at the configuration again whenever the members change.
final class JobTable: Sendable {
    private struct State {
        weak var runtime: HubRuntime?
        weak var node: Node?
        /// The members under which the keepers were last asked, and whether all have answered.
        var last: (members: [Incarnation], isDeclared: Bool)?
    }

    let jobs: [String: Job]
    private let state = Mutex(State())

    /// Adds what the jobs need to the configuration; `nil` if it has none.
    init?(addedTo configuration: inout HubConfiguration) throws(HubError) {
        guard !configuration.jobs.isEmpty else {
            configuration.ignoredKinds.insert(.job)
            return nil
        }
        for job in configuration.jobs { try Self.check(job, among: configuration.jobs) }
        jobs = Dictionary(configuration.jobs.map { ($0.name, $0) }) { $1 }
        configuration.processes.append(JobKeeper.self)
        configuration.activities.append(JobRun.self)
        configuration.dependencies[JobTable.self] = self
    }

    private static func check(_ job: Job, among all: [Job]) throws(HubError) {
        do throws(HubError) {
            try ChildID(job.name).validate()
            try ChildID(entity: job.name, of: .job).validate()
            guard all.count(where: { $0.name == job.name }) == 1 else {
                throw HubError(.invalidConfiguration, "another has the same name", outcome: .notExecuted)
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

    /// Whether the keepers have been asked since the members last changed.
    var hasTried: Bool { state.withLock { $0.last?.members } == hub?.runtime.members.map(\.incarnation) }

    func start(in hub: Hub) {
        state.withLock { $0 = State(runtime: hub.runtime, node: hub.node) }
        // The task ends with the hub.
        Task.detached {
            while let pause = await self.declare() { try? await Task.sleep(for: pause) }
        }
    }

    /// - Returns: when to look again; `nil` if the hub has ended.
    private func declare() async -> Duration? {
        guard let hub, !hub.runtime.isOver else { return nil }
        let (members, last) = (hub.runtime.members.map(\.incarnation), state.withLock { $0.last })
        guard hub.runtime.isInformed, last?.members != members || last?.isDeclared == false else {
            return Limits.jobLook
        }
        var isDeclared = true
        // A keeper whose node lacks the job is asked again until it has moved.
        for name in jobs.keys.sorted() where (try? await hub[JobKeeper.self, name].declare()) != true {
            isDeclared = false
        }
        state.withLock { [isDeclared] in $0.last = (members, isDeclared) }
        return isDeclared ? Limits.jobLook : Limits.declaredRetry
    }
}
