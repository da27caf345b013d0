// SPDX-License-Identifier: Apache-2.0

import Foundation
import ProcessHub

/// One request to the model. It fetches the messages itself, because its properties are saved with the conversation.
struct Ask: Activity {
    /// Each attempt is paid. `retry` alone would not count those that get further, or are told to wait.
    static let mostAttempts = 8
    static var deadline: Duration { .seconds(600) + Settings.silence }
    static var silenceDeadline: Duration? { Settings.silence }
    static var concurrency: Int { Settings.concurrency }
    static var retry: ActivityRetry { .attempts(mostAttempts, backOff: .seconds(1) ... .seconds(20)) }
    static var errors: [any (Error & Codable & Sendable).Type] { [Refusal.self] }
    var conversation: String

    func run(_ context: ActivityContext) async throws -> Reply {
        guard context.attempt <= Self.mostAttempts else { throw Refusal(why: "The model does not answer.") }
        let model = try context.dependency(Model.self)
        var start = try context.lastCheckpoint(as: Reply.self) ?? Reply()
        if !model.continues { start.text = "" }
        try context.report(text: start.text)
        let instructions = try await context.hub[Account.self, owner(of: conversation)].instructions()
        let messages = try await prompt(of: turns(of: conversation, in: context.hub))
        return try await model.complete([instructions] + messages, from: start) { reply, text in
            try context.checkpoint(reply)
            try context.report(text: text)
        }
    }
}

/// The messages of these turns, in a form that strict servers take. One bad turn must not make all later ones fail.
func prompt(of turns: [Turn]) -> [Message] {
    turns.flatMap { turn in
        var messages = turn.messages.filter { !$0.isEmpty }
        for index in messages.indices { messages[index].toolCalls = messages[index].toolCalls?.map(\.repaired) }
        // After a Stop or a failure, two messages of the user would follow each other.
        let isUnanswered = turn.number != turns.last?.number && messages.last.map { $0.role != .assistant } == true
        return isUnanswered ? messages + [Message(role: .assistant, content: "(No answer.)")] : messages
    }
}

extension ToolCall {
    /// Servers parse the calls of a prompt, and refuse broken ones, although their own model has made them.
    fileprivate var repaired: ToolCall {
        var call = self
        let object = jsonObject(function.arguments) ?? [:]
        let data = try? JSONSerialization.data(withJSONObject: object, options: [.sortedKeys, .withoutEscapingSlashes])
        call.function.arguments = data.map { String(decoding: $0, as: UTF8.self) } ?? "{}"
        if Tool(rawValue: function.name) == nil { call.function.name = "unknown" }
        return call
    }
}

extension ActivityContext {
    /// Reports the text in parts, because one value may have only 16 KiB.
    fileprivate func report(text: String) throws {
        if !text.isEmpty { try report(String(text.unicodeScalars.prefix(2_000))) }
        if text.unicodeScalars.count > 2_000 { try report(text: String(text.unicodeScalars.dropFirst(2_000))) }
    }
}

/// What the model may call. Each tool takes one text.
enum Tool: String, CaseIterable {
    case time, remember

    var needsApproval: Bool { self == .remember }
    var declaration: [String: Any] {
        let purpose =
            switch self {
            case .time: "Tells the time. The text is a time zone, such as Europe/Paris."
            case .remember: "Keeps a short fact about the user for all later conversations."
            }
        let schema: [String: Any] = [
            "type": "object", "properties": ["text": ["type": "string"]], "required": ["text"],
        ]
        return ["type": "function", "function": ["name": rawValue, "description": purpose, "parameters": schema]]
    }
}

/// Runs a tool. A mistake of the model is a result too, so that it can try again.
struct UseTool: Activity {
    private struct Arguments: Decodable { var text: String }
    static var retry: ActivityRetry { .attempts(4) }
    var call: ToolCall.Function, user: String

    func run(_ context: ActivityContext) async throws -> String {
        let text = try? JSONDecoder().decode(Arguments.self, from: Data(call.arguments.utf8)).text
        guard let text, let tool = Tool(rawValue: call.name) else { return "The name or the arguments are wrong." }
        switch tool {
        case .time:
            guard let zone = TimeZone(identifier: text) else { return "There is no such time zone." }
            return context.clock.date.formatted(Date.ISO8601FormatStyle(timeZone: zone))
        case .remember:
            let account = context.hub[Account.self, user]
            return try await withIdempotencyKey(context.key) { try await account.remember(text) }
        }
    }
}
