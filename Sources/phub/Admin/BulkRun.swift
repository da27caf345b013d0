// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import Foundation
internal import NIOHTTP1
internal import ProcessHub
internal import Synchronization
internal import phubSupport

/// One run of a command for many processes: its requests to the node, its progress, and what it says if it ends early.
final class BulkRun: Sendable {
    /// A step repeats its work for each entity through a crash or an overload, so it may take long.
    private static let stepTime: Duration = .seconds(300)

    private let client: AdminClient
    private let query: [String: String?]
    private let done = Mutex<String?>(nil)

    init(_ kind: String?, in hub: String?, _ admin: AdminOptions) throws {
        client = try admin.client()
        query = ["kind": kind, "hub": hub]
    }

    /// Refuses a condition without a field or a value, as an unset variable of a script leaves it.
    static func check(_ conditions: [String]) throws {
        for text in conditions {
            let rest = text.drop { !"=!<>~".contains($0) }
            guard rest.count < text.count, !rest.isEmpty, !["=", "!=", "<", "<=", ">", ">=", "~"].contains(rest) else {
                throw ValidationError("\"\(text.escaped)\" is no condition: it needs a field, an operator and a value")
            }
        }
    }

    private struct Partial<Answer: Decodable>: Decodable { let value: Answer }

    /// Sends a request to a route below `/v1/entities`. A step that has failed for some entities is an error with its
    /// answer, which this returns so that the run can go on.
    func ask<Answer: Decodable>(
        _ method: HTTPMethod, _ route: String, _ more: [String: String?] = [:], where conditions: [String] = [],
        body: Data? = nil
    ) async throws -> Answer {
        try await ask(method, ["entities", route], more, where: conditions, body: body)
    }

    /// The same for any route below `/v1`.
    func ask<Answer: Decodable>(
        _ method: HTTPMethod, _ route: [String], _ more: [String: String?], where conditions: [String] = [],
        body: Data? = nil
    ) async throws -> Answer {
        let path = AdminClient.path(["v1"] + route, query.merging(more) { $1 }, conditions.map { ("where", $0) })
        do {
            let request = AdminExchange.Request(method: method, path: path, body: body)
            return try AdminClient.decode(Answer.self, from: try await client.ask(request, within: Self.stepTime))
        } catch let fault as AdminTarget.Fault {
            let partial = fault.json.flatMap { try? JSONDecoder().decode([String: Partial<Answer>].self, from: $0) }
            guard let answer = partial?["error"]?.value else { throw fault }
            return answer
        }
    }

    /// Notes how far the command has come, and shows that if standard error is a terminal.
    func show(_ progress: String) {
        done.withLock { $0 = progress }
        StandardError.replaceLine(with: progress)
    }

    /// Runs `work` until it ends or is interrupted, and returns its result. Otherwise it says how far that has come.
    ///
    /// - Parameter advice: what to do after an early end.
    func perform<Value: Sendable>(advice: String, _ work: @escaping @Sendable () async throws -> Value) async throws
        -> Value
    {
        let task = Task(operation: work)
        let interrupts = Interrupts { task.cancel() }
        let result = await task.result
        withExtendedLifetime(interrupts) {}
        StandardError.replaceLine(with: "")
        do { return try result.get() } catch {
            let progress = done.withLock { $0 }
            if task.isCancelled {
                StandardError.print("interrupted\(progress.map { " after at least \($0)" } ?? ""); \(advice)")
                throw ExitCode(130)
            }
            if let progress { StandardError.print("stopped after at least \(progress); \(advice)") }
            guard let error = error as? HubError else { throw error }
            throw AdminTarget.Fault(description: error.message, code: "\(error.code)", outcome: "\(error.outcome)")
        }
    }
}
