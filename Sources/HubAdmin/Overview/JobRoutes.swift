// SPDX-License-Identifier: Apache-2.0

internal import HTTPTypes
internal import Hummingbird
internal import HummingbirdCore
internal import ProcessHub

/// Admin routes that list the jobs and backfills which members declare, run a job, and halt or resume a backfill.
struct JobRoutes: Sendable {
    let hubs: KnownHubs

    var all: [AdminRoute] {
        [
            .get("/v1/jobs", query: ["hub"]) { .json(await JobsAnswer(of: try hubs.named($0.hub()))) },
            .post("/v1/jobs/run", query: ["hub", "name"]) { request in
                let (hub, name) = try await find("job", of: request) { await $0.jobNames().contains($1) }
                guard try await hub.run(job: name) else {
                    throw AdminFault(.conflict, "stillRunning", "the last run of \"\(name)\" has not ended")
                }
                return .json(ChangeAnswer())
            }.logged(as: "running a job"),
            .post("/v1/jobs/halt", query: ["hub", "name"]) { request in
                let (hub, name) = try await find("backfill", of: request) { await $0.isDeclared(backfill: $1) }
                return .json(try await ChangeAnswer(halting: name, in: hub))
            }.logged(as: "halting a backfill"),
            .post("/v1/jobs/resume", query: ["hub", "name"]) { request in
                let (hub, name) = try await find("backfill", of: request) { await $0.isDeclared(backfill: $1) }
                try await hub.resume(backfill: name)
                return .json(ChangeAnswer())
            }.logged(as: "resuming a backfill"),
        ]
    }

    /// Finds the hub that declares the job or backfill which a request names.
    private func find(_ sort: String, of request: AdminRequest, declares: (Hub, String) async -> Bool) async throws -> (
        Hub, name: String
    ) {
        _ = try await request.body(NoBody.self)
        guard let name = request["name"] else { throw AdminFault.bad("the parameter \"name\" is needed") }
        var found: [Hub] = []
        for hub in try hubs.named(request.hub()) where await declares(hub, name) { found.append(hub) }
        guard let hub = found.first else {
            throw AdminFault(.notFound, "unknownJob", "no member declares the \(sort) \"\(name)\"")
        }
        guard found.count == 1 else {
            let names = found.map(\.id.rawValue).joined(separator: ", ")
            throw AdminFault(.conflict, "severalHubs", "several hubs have this \(sort): set ?hub= to one of \(names)")
        }
        return (hub, name)
    }
}

extension ChangeAnswer {
    init(halting backfill: String, in hub: Hub) async throws {
        self.init(isHalted: try await hub.halt(backfill: backfill))
    }
}

package struct JobsAnswer: Codable, Sendable {
    package struct Row: Codable, Sendable {
        package let hub: String
        /// The id of the entity that runs the job.
        package let id: String
        package let name: String
        package let timer: ShownPending.Timer?
        /// Whether a run has not ended. It may wait for its next attempt.
        package let isRunning: Bool
        /// That run.
        package let current: ShownPending.Activity?
        package let failure: String?
        /// Set only for a backfill.
        package let progress: String?
        package let isDone: Bool?
        package let isHalted: Bool?
        /// Newest first.
        package let runs: [Run]
    }

    package struct Run: Codable, Sendable {
        package let time: String
        package let seconds: Double
        package let node: String
        package let result: String
        package let error: String?
    }

    package var jobs: [Row] = []

    init(of hubs: [Hub]) async {
        for hub in hubs {
            jobs += await hub.jobs().map { job in
                let runs = job.runs.map {
                    Run(
                        time: ShownTime.text($0.began / 1_000_000), seconds: Double($0.ended &- $0.began) / 1e9,
                        node: $0.node, result: $0.result.rawValue, error: $0.error.map(ErrorText.shown))
                }
                return Row(
                    hub: hub.id.rawValue, id: job.id.rawValue, name: job.name,
                    timer: job.timer.map(ShownPending.Timer.init), isRunning: job.current != nil,
                    current: job.current.map(ShownPending.Activity.init), failure: job.failure.map(ErrorText.shown),
                    progress: job.progress, isDone: job.progress.map { _ in job.isDone },
                    isHalted: job.progress.map { _ in job.isHalted }, runs: runs)
            }
        }
    }

    /// The backfills that are not done, for the overview.
    var progress: [ShownProgress] {
        jobs.filter { $0.isDone == false }.map {
            ShownProgress(hub: $0.hub, text: "the backfill \($0.name): \($0.progress ?? "")")
        }
    }

    /// The jobs that are failing, for the overview.
    var failing: [FailingWork] {
        jobs.compactMap { job in
            job.failure.map { FailingWork(.job, of: ProcessID(hub: HubID(job.hub), child: ChildID(job.id)), $0) }
        }
    }
}
