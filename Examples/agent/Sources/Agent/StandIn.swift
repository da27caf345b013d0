// SPDX-License-Identifier: Apache-2.0

import Foundation
import Hummingbird

/// Answers in place of a model, in the same protocol, and refuses what a strict server would. A word is a token.
struct StandIn {
    private struct Question: Decodable { var messages: [Message], maxCompletionTokens: Int? }
    var pause = Duration.milliseconds(50)

    func respond(to request: Request, context: BasicRequestContext) async throws -> Response {
        let decoder = JSONDecoder()
        decoder.keyDecodingStrategy = .convertFromSnakeCase
        let bytes = try await request.body.collect(upTo: 8 << 20).readableBytesView
        let question = try decoder.decode(Question.self, from: Data(bytes))
        if let fault = Self.fault(of: question.messages) { throw HTTPError(.badRequest, message: fault) }
        let body = ResponseBody { [events = try events(for: question)] writer in
            for event in events {
                try await writer.write(ByteBuffer(string: "data: \(event)\n\n"))
                try await Task.sleep(for: pause)
            }
            try await writer.finish(nil)
        }
        return Response(status: .ok, headers: [.contentType: "text/event-stream"], body: body)
    }

    static func fault(of messages: [Message]) -> String? {
        if messages.contains(where: \.isEmpty) { return "A message is empty." }
        let calls = messages.flatMap { $0.toolCalls ?? [] }
        if calls.contains(where: { jsonObject($0.function.arguments) == nil }) { return "Arguments are broken." }
        if calls.map(\.id) != messages.compactMap(\.toolCallId) { return "Each tool call needs one result." }
        let roles = messages.filter { $0.role != .system && $0.role != .tool && $0.toolCalls == nil }.map(\.role)
        return roles.first == .user && zip(roles, roles.dropFirst()).allSatisfy(!=) ? nil : "The roles must alternate."
    }

    private func events(for question: Question) throws -> [String] {
        let whole = try deltas(after: question.messages)
        let deltas = whole.prefix(max(0, question.maxCompletionTokens ?? .max))
        let events = deltas.map { #"{"choices":[{"index":0,"delta":\#($0)}]}"# }
        let asked = question.messages.last { $0.role == .user }?.content
        if let code = asked?.prefixMatch(of: #/(?i)fail with ([45][0-9][0-9])/#)?.1 {
            return events.prefix(3) + [#"{"error":{"code":\#(code),"message":"The user has asked for that."}}"#]
        }
        let tokens = question.messages.reduce(deltas.count) { $0 + $1.content.split(separator: " ").count }
        let reason = deltas.count < whole.count ? "length" : whole.joined().contains("call-1") ? "tool_calls" : "stop"
        return events + [
            #"{"choices":[{"index":0,"delta":{},"finish_reason":"\#(reason)"}]}"#,
            #"{"choices":[],"usage":{"total_tokens":\#(tokens)}}"#, "[DONE]",
        ]
    }

    private func deltas(after messages: [Message]) throws -> [String] {
        func json(_ value: some Encodable) throws -> String {
            try String(decoding: JSONEncoder().encode(value), as: UTF8.self)
        }
        func call(_ name: String, with arguments: String) throws -> [String] {
            try [["name": name], ["arguments": arguments]].map {
                #"{"tool_calls":[{"index":0,"id":"call-1","function":\#(try json($0))}]}"#
            }
        }
        guard let last = messages.last(where: { $0.role != .assistant }) else { throw HTTPError(.badRequest) }
        var text = "I only stand in for a model. Try “Count to 300”, “Time in Asia/Tokyo” or “Remember I like tea”."
        if last.role == .tool {
            text = "The tool says: \(last.content)"
        } else if let match = last.content.prefixMatch(of: #/(?i)count to ([1-9][0-9]{0,3})/#), let end = Int(match.1) {
            text = (1...end).map(String.init).joined(separator: " ")
        } else if let match = last.content.prefixMatch(of: #/(?i)(time|remember) (?:in )?(.+)/#) {
            return try call(match.1.lowercased(), with: json(["text": String(match.2)]))
        } else if last.content.lowercased().hasPrefix("break a call") {
            return try call("time", with: #"{"text":"Asia"#)
        }
        let said = messages.last?.role == .assistant ? messages.last?.content.split(separator: " ").count ?? 0 : 0
        return try text.split(separator: " ").dropFirst(said).map { try json(["content": "\($0) "]) }
    }
}
