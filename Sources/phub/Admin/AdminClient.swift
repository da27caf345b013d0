// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubAdmin
internal import NIOCore
internal import NIOHTTP1
internal import ProcessHub
internal import phubSupport

/// A client for one node's admin API.
struct AdminClient: Sendable {
    let target: AdminTarget

    /// Sends a request and returns the JSON response.
    ///
    /// - Parameters:
    ///   - path: the path components, not yet percent-encoded.
    ///   - repeated: parameters of the query whose names may repeat, and whose order counts.
    ///   - time: the timeout.
    /// - Throws: ``AdminTarget/Fault`` with the node's error, or the reason why it did not respond.
    func ask(
        _ method: HTTPMethod, _ path: [String], query: [String: String?] = [:], repeated: [(String, String)] = [],
        body: JSONValue? = nil,
        headers: [String: String] = [:], within time: Duration = .seconds(30)
    ) async throws -> Data {
        let request = AdminExchange.Request(
            method: method, path: Self.path(path, query, repeated), body: try body.map { try JSONEncoder().encode($0) },
            headers: headers)
        return try await ask(request, within: time)
    }

    func ask(_ request: AdminExchange.Request, within time: Duration) async throws -> Data {
        let method = request.method
        let answer: AdminExchange.Answer
        do {
            answer = try await Progress.showing("asking \(target.name)") {
                let answer = try await limited(to: time) { try await AdminExchange(target).perform(request) }
                guard let answer else { throw CancellationError() }
                return answer
            }
        } catch let failure as AdminExchange.Failure {
            throw fault(failure, after: method)
        } catch is CancellationError {
            throw fault(AdminExchange.Failure(why: "timed out after \(short(time))", wasSent: true), after: method)
        }
        guard answer.status >= 300 else { return answer.body }
        throw Self.fault(answer)
    }

    func ask<Answer: Decodable>(
        _ type: Answer.Type, _ method: HTTPMethod, _ path: [String], query: [String: String?] = [:],
        body: JSONValue? = nil, within time: Duration = .seconds(30)
    ) async throws -> Answer {
        try Self.decode(type, from: try await ask(method, path, query: query, body: body, within: time))
    }

    static func decode<Answer: Decodable>(_ type: Answer.Type, from data: Data) throws -> Answer {
        do {
            return try JSONDecoder().decode(type, from: data)
        } catch {
            throw AdminTarget.Fault(description: "this version of phub cannot decode the node's response")
        }
    }

    func events(_ body: @escaping @Sendable (String) async throws -> Void) async throws {
        try await stream(["v1", "events"]) { line in
            if line.hasPrefix("data: ") { try await body(String(line.dropFirst(6))) }
        }
    }

    /// Calls `body` with each line of a response until it ends.
    func stream(
        _ path: [String], query: [String: String?] = [:], _ body: @escaping @Sendable (String) async throws -> Void
    ) async throws {
        let request = AdminExchange.Request(method: .GET, path: Self.path(path, query), body: nil)
        do {
            let answer = try await AdminExchange(target).perform(request, onLine: body)
            if answer.status >= 300 { throw Self.fault(answer) }
        } catch let failure as AdminExchange.Failure {
            throw fault(failure, after: .GET)
        }
    }

    static func path(_ parts: [String], _ query: [String: String?], _ repeated: [(String, String)] = []) -> String {
        // Percent-encode everything but unreserved characters, so that any name arrives intact.
        let plain = CharacterSet(charactersIn: "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.~")
        func quoted(_ text: String) -> String { text.addingPercentEncoding(withAllowedCharacters: plain) ?? "" }
        let items =
            query.compactMap { name, value in value.map { "\(name)=\(quoted($0))" } }.sorted()
            + repeated.map { "\($0)=\(quoted($1))" }
        let question = items.isEmpty ? "" : "?" + items.joined(separator: "&")
        return "/" + parts.map(quoted).joined(separator: "/") + question
    }

    /// Turns an error response into a message that also says whether the request may have taken effect.
    static func fault(_ answer: AdminExchange.Answer) -> AdminTarget.Fault {
        guard let fault = try? JSONDecoder().decode(FaultAnswer.self, from: answer.body).error else {
            return AdminTarget.Fault(description: "the node answers with status \(answer.status)")
        }
        let fate =
            switch fault.outcome {
            case "executed" where fault.code == "thrown": ""
            case "executed": " The request was executed anyway."
            case "unknown": " The request may have been executed, or may still be."
            default: ""
            }
        return AdminTarget.Fault(
            description: "\(fault.message.escaped) (\(fault.code.escaped)).\(fate)", json: answer.body, code: fault.code
        )
    }

    private func fault(_ failure: AdminExchange.Failure, after method: HTTPMethod) -> AdminTarget.Fault {
        let fate = method != .GET && failure.wasSent ? " The outcome of the request is unknown." : ""
        return AdminTarget.Fault(
            description: "node \(target.name) at \(target.host):\(target.port) does not answer: \(failure.why).\(fate) "
                .escaped + "`phub nodes` lists the running nodes", code: "noAnswer",
            outcome: fate.isEmpty ? "notExecuted" : "unknown")
    }
}
