// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import Foundation
internal import HubAdmin
internal import NIOHTTP1
internal import ProcessHub
internal import Synchronization

/// The options of a command that changes one process, or all with a tag.
///
/// For a tag, it gets the complete list from a node, and then sends the request for one process to each. So each gets
/// the same checks, and its own line in the audit log.
struct ProcessSelection: ParsableArguments {
    /// How many requests are in flight. Each has a connection of its own.
    private static let concurrency = 16

    @Option(help: "Instead of an id: all processes with this tag, also those that sleep.") var tag: String?
    @Flag(help: "With --tag: only shows which processes have it.") var dryRun = false
    @Option(help: "The hub, if several have a process of this id or tag.") var hub: String?
    @OptionGroup var admin: AdminOptions

    func check(id: String?) throws {
        guard (id == nil) != (tag == nil) else { throw ValidationError("give either the id of a process or --tag") }
        // An unset variable of a script leaves the tag empty.
        if tag == "" { throw ValidationError("--tag is empty") }
        if dryRun, tag == nil { throw ValidationError("--dry-run needs --tag") }
    }

    func process(_ id: String, in hub: String? = nil) -> ProcessOptions {
        var process = ProcessOptions()
        process.id = id
        process.hub = hub ?? self.hub
        process.admin = admin
        return process
    }

    /// Changes every process with the tag, and fails at the end if any was left out.
    ///
    /// - Parameters:
    ///   - done: says what has happened to a process, such as "stopped".
    ///   - confirm: gets the number of processes, and throws if they must not be changed.
    func changeAll(
        _ done: String, confirm: (Int) throws -> Void = { _ in },
        _ change: @escaping @Sendable (ProcessOptions) async throws -> Void
    ) async throws {
        let run = try BulkRun(nil, in: hub, admin)
        let list = try await run.ask(.GET, ["tagged"], ["tag": tag]) as TaggedAnswer
        var failures = Dictionary(list.unreadable.map { ($0, "it may have the tag, but cannot be read") }) { $1 }
        if dryRun {
            for id in list.ids where !admin.json { print(id.escaped) }
            return try tell(list.ids, "would be \(done)", failures)
        }
        if !list.ids.isEmpty { try confirm(list.ids.count) }
        let results = try await run.perform(advice: "repeat the command to finish it") {
            let count = Atomic(0)
            let results = await list.ids.results(atOnce: Self.concurrency) { id in
                try Task.checkCancellation()
                try await change(process(id, in: list.hub))
                run.show("\(count.add(1, ordering: .relaxed).newValue) \(done)")
            }
            try Task.checkCancellation()
            return results
        }
        for case (let id, .failure(let error)) in results { failures[id] = "\(error)" }
        try tell(list.ids.filter { failures[$0] == nil }, done, failures)
    }

    private struct Summary: Encodable {
        let ids: [String]
        let failures: [String: String]
    }

    private func tell(_ ids: [String], _ done: String, _ failures: [String: String]) throws {
        if admin.json {
            print(String(decoding: try JSONEncoder().encode(Summary(ids: ids, failures: failures)), as: UTF8.self))
        } else {
            for (id, why) in failures.sorted(by: <) { StandardError.print("\(id.escaped): \(why)") }
            print("\(dryRun ? "nothing was changed; " : "")\(ids.count) \(done)")
        }
        if !failures.isEmpty { throw skipped("\(failures.count) left out") }
    }
}
