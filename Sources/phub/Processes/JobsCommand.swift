// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import Foundation
internal import HubAdmin
internal import NIOHTTP1
internal import ProcessHub
internal import phubSupport

/// Lists the scheduled jobs with their next times and last runs, or runs one now.
struct JobsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "jobs", abstract: "Shows the jobs with their next times and last runs, or runs one now.",
        discussion:
            "Times are local. Backfills are listed too, with their progress. They run by themselves, unless you halt them."
    )

    @Argument(help: "Only this job, with all the runs that it remembers.") var name: String?
    @Flag(help: "Begins a run of that job, and does not wait for it. Its times stay as they are.") var runNow = false
    @Flag(help: "Halts that backfill until --resume, also through deploys. It keeps its place.") var halt = false
    @Flag(help: "Lets that halted backfill go on.") var resume = false
    @Option(help: "Only those of this hub.") var hub: String?
    @OptionGroup var admin: AdminOptions

    private var routes: [String] { [("run", runNow), ("halt", halt), ("resume", resume)].filter(\.1).map(\.0) }

    func validate() throws {
        if routes.count > 1 { throw ValidationError("pass only one of --run-now, --halt and --resume") }
        if let route = routes.first, name == nil {
            throw ValidationError("name the \(runNow ? "job" : "backfill") to \(route)")
        }
    }

    func run() async throws {
        guard let route = routes.first, let name else { return try await list() }
        let data = try await admin.client().ask(.POST, ["v1", "jobs", route], query: ["hub": hub, "name": name])
        try admin.tell(data) { (answer: ChangeAnswer) in
            runNow ? "a run of \(name) begins" : answer.words(name, "is not halted")
        }
    }

    private func list() async throws {
        var answer = try await admin.client().ask(JobsAnswer.self, .GET, ["v1", "jobs"], query: ["hub": hub])
        answer.jobs.removeAll { name != nil && $0.name != name }
        if let name, answer.jobs.isEmpty {
            throw AdminTarget.Fault(description: "no member declares the job \"\(name.escaped)\"", code: "unknownJob")
        }
        if admin.json { return Screen.print(try JSONEncoder().encode(answer)) }
        print(answer.jobs.isEmpty ? "no jobs" : answer.jobs.flatMap(lines).map(\.escaped).joined(separator: "\n"))
    }

    private func lines(of job: JobsAnswer.Row) -> [String] {
        let period = job.timer?.periodSeconds.map { "every \(short(.seconds($0)))" }
        let rule = job.progress == nil ? job.timer?.rule ?? period : "a backfill"
        let waiting = job.current.flatMap { $0.isRunning ? nil : "a run \($0.progress)" }
        let current = waiting ?? (job.isRunning ? "a run is under way" : nil)
        let facts: [String?] = [
            job.failure.map { "FAILING: \($0)" },
            job.timer.map { "next: \(LocalTime.text($0.nextAttempt)) (\(ShownTime.distance(of: $0.nextAttempt)))" },
            job.progress ?? current ?? (job.runs.isEmpty ? "no runs yet" : nil),
        ]
        let runs = job.runs.prefix(name == nil ? 1 : .max).map { run in
            let place = run.result == "skipped" ? "" : " on \(run.node) after \(short(.seconds(run.seconds)))"
            return "\(LocalTime.text(run.time))  \(run.result)\(place)\(run.error.map { ": \($0)" } ?? "")"
        }
        let head = "\(job.name) in hub \(job.hub)\(rule.map { ", \($0)" } ?? "")"
        return [head] + (facts.compactMap(\.self) + runs).map { "  \($0)" }
    }
}
