// SPDX-License-Identifier: Apache-2.0

internal import HTTPTypes
internal import Hummingbird
internal import HummingbirdCore
internal import ProcessHub

/// Admin routes that list the scheduled jobs which members declare, and run one on request.
struct JobRoutes: Sendable {
    let hubs: KnownHubs

    var all: [AdminRoute] {
        [
            .get("/v1/jobs", query: ["hub"]) { .json(await JobsAnswer(of: try hubs.named($0.hub()))) },
            .post("/v1/jobs/run", query: ["hub", "name"]) { try await run($0) },
        ]
    }

    private func run(_ request: AdminRequest) async throws -> Response {
        _ = try await request.body(NoBody.self)
        guard let name = request["name"] else { throw AdminFault.bad("the parameter \"name\" is needed") }
        var found: [Hub] = []
        for hub in try hubs.named(request.hub()) where await hub.jobNames().contains(name) { found.append(hub) }
        guard let hub = found.first else {
            throw AdminFault(.notFound, "unknownJob", "no member declares the job \"\(name)\"")
        }
        guard found.count == 1 else {
            let names = found.map(\.id.rawValue).joined(separator: ", ")
            throw AdminFault(.conflict, "severalHubs", "several hubs have this job: set ?hub= to one of \(names)")
        }
        guard try await hub.run(job: name) else {
            throw AdminFault(.conflict, "stillRunning", "the last run of \"\(name)\" has not ended")
        }
        return .json(ChangeAnswer())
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
        package let failure: String?
        /// Set only for a backfill.
        package let progress: String?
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
                        node: $0.node, result: $0.result.rawValue, error: $0.error)
                }
                return Row(
                    hub: hub.id.rawValue, id: job.id.rawValue, name: job.name,
                    timer: job.timer.map(ShownPending.Timer.init), isRunning: job.current != nil, failure: job.failure,
                    progress: job.progress, runs: runs)
            }
        }
    }

    /// The jobs that are failing, for the overview.
    var failing: [FailingWork] {
        jobs.compactMap { job in
            job.failure.map { FailingWork(.job, of: ProcessID(hub: HubID(job.hub), child: ChildID(job.id)), $0) }
        }
    }
}
