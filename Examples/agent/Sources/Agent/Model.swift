// SPDX-License-Identifier: Apache-2.0

import AsyncHTTPClient
import Foundation
import Logging
import NIOCore
import ProcessHub

struct Message: Codable, Equatable {
    enum Role: String, Codable { case system, user, assistant, tool }
    var role: Role, content: String, toolCalls: [ToolCall]? = nil, toolCallId: String? = nil
    var isEmpty: Bool { role != .tool && toolCalls == nil && content.allSatisfy(\.isWhitespace) }
}

struct ToolCall: Codable, Equatable {
    struct Function: Codable, Equatable { var name = "", arguments = "" }
    var id = "", type = "function", function = Function()
    /// Gemini signs its calls here, and wants the signature back.
    var extraContent: [String: [String: String]]? = nil
}

/// What the model has said so far. `tokens` is an estimate until the server counts. `note` says why it is not whole.
struct Reply: Codable { var text = "", calls: [ToolCall] = [], tokens = 0, note: String? = nil }

/// A client for OpenAI's protocol of chat completions.
struct Model {
    /// A value whose form differs between servers.
    private struct Lenient<Value: Decodable>: Decodable {
        let value: Value?
        init(from decoder: any Decoder) { value = try? decoder.singleValueContainer().decode(Value.self) }
    }

    private struct Chunk: Decodable {
        struct Function: Decodable { var name, arguments: String? }
        struct Call: Decodable {
            var index: Int?, id: String?, function: Function?, extraContent: Lenient<[String: [String: String]]>?
        }
        struct Delta: Decodable { var content: String?, toolCalls: [Call]? }
        struct Choice: Decodable { var delta: Delta?, finishReason: String? }
        struct Usage: Decodable { var totalTokens: Int }
        struct Fault: Decodable { var code: UInt }
        var choices: [Choice]?, usage: Usage?, error: Lenient<Fault>?
    }

    struct Failed: Error { var why: String }

    /// `HTTPClient.shared` opens only eight connections to a host. HTTP/2 uses one, which may carry only 100 answers.
    private static let client = {
        var configuration = HTTPClient.Configuration()
        configuration.httpVersion = .http1Only
        configuration.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = Ask.concurrency
        return HTTPClient(configuration: configuration)
    }()
    /// A turn has up to eight answers, and must fit into an event.
    private static let mostTextBytes = 50_000
    private static let cutOff = "The answer was cut off at its limit of length."

    var url: String, name = "stand-in", key: String? = nil
    /// Whether the server continues a last message of the assistant. Otherwise an interrupted answer begins again.
    var continues = false
    /// The limit of one answer. It includes the model's reasoning.
    var mostTokens = 2_000
    /// A JSON object whose members replace those of each request. `null` removes one.
    var options = "{}"
    var logger = Logger(label: "agent")

    /// Asks for the rest of `reply`. After each chunk, `heard` gets the reply so far and the chunk's text.
    func complete(_ prompt: [Message], from start: Reply, heard: (Reply, String) throws -> Void) async throws -> Reply {
        let messages = (prompt + [Message(role: .assistant, content: start.text)]).filter { !$0.isEmpty }
        let body = try await respond(to: messages)
        var reply = Reply(text: start.text, tokens: messages.reduce(start.tokens) { $0 + $1.content.utf8.count / 4 })
        var (data, chunks) = ("", 0)
        for try await line in body.splitUTF8Lines(omittingEmptySubsequences: false, maximumBufferSize: 1 << 20) {
            if line.utf8.starts(with: "data:".utf8) { data += line.dropFirst(5) }
            guard line.isEmpty, !data.isEmpty else { continue }
            if data.trimmingCharacters(in: .whitespaces) == "[DONE]" { return reply }
            let chunk = try decode(chunk: data)
            let choice = chunk.choices?.first
            reply.text += choice?.delta?.content ?? ""
            for part in choice?.delta?.toolCalls ?? [] { try add(part, to: &reply.calls) }
            reply.tokens = chunk.usage.map { start.tokens + $0.totalTokens } ?? reply.tokens + 1
            if choice?.finishReason == "length" { reply.note = Self.cutOff }
            if choice?.finishReason == "content_filter" { reply.note = "The server's filter has ended the answer." }
            try heard(reply, choice?.delta?.content ?? "")
            (data, chunks) = ("", chunks + 1)
            // Some servers ignore the limit. All but a few chunks have at least one token.
            guard chunks > mostTokens + 20 || reply.text.utf8.count > Self.mostTextBytes else { continue }
            reply.note = Self.cutOff
            return reply
        }
        throw Failed(why: "the stream has ended without [DONE]")
    }

    private func decode(chunk data: String) throws -> Chunk {
        let decoder = JSONDecoder()
        decoder.keyDecodingStrategy = .convertFromSnakeCase
        let chunk = try decoder.decode(Chunk.self, from: Data(data.utf8))
        if chunk.error == nil, !["error", "abort"].contains(chunk.choices?.first?.finishReason) { return chunk }
        throw failure(status: chunk.error?.value?.code ?? 500, body: data)
    }

    private func add(_ part: Chunk.Call, to calls: inout [ToolCall]) throws {
        let name = part.function?.name ?? ""
        // Gemini sends no index. A name then begins the next call.
        let index = part.index ?? calls.count - (name.isEmpty ? 1 : 0)
        if index == calls.count { calls.append(ToolCall(id: part.id.flatMap { $0.isEmpty ? nil : $0 } ?? "\(UUID())")) }
        guard calls.indices.contains(index) else { throw Failed(why: "a tool call is missing") }
        calls[index].function.name += name
        calls[index].function.arguments += part.function?.arguments ?? ""
        calls[index].extraContent = part.extraContent?.value ?? calls[index].extraContent
    }

    private func respond(to messages: [Message]) async throws -> HTTPClientResponse.Body {
        let encoder = JSONEncoder()
        encoder.keyEncodingStrategy = .convertToSnakeCase
        var body: [String: Any] = [
            "model": name, "messages": try JSONSerialization.jsonObject(with: encoder.encode(messages)),
            "tools": Tool.allCases.map(\.declaration), "max_completion_tokens": mostTokens,
            "stream": true, "stream_options": ["include_usage": true],
        ]
        for (name, value) in jsonObject(options) ?? [:] { body[name] = value is NSNull ? nil : value }
        var request = HTTPClientRequest(url: "\(url)/chat/completions")
        request.method = .POST
        request.headers = ["Content-Type": "application/json"]
        if let key { request.headers.add(name: "Authorization", value: "Bearer \(key)") }
        request.body = .bytes(try JSONSerialization.data(withJSONObject: body))
        let response = try await Self.client.execute(request, deadline: .distantFuture)
        if response.status == .ok { return response.body }
        let reason = (try? await response.body.collect(upTo: 1 << 20)) ?? ByteBuffer()
        let pause = response.headers.first(name: "Retry-After").flatMap(Int.init)
        throw failure(status: response.status.code, body: String(buffer: reason), pause: pause)
    }

    /// The server's reason goes only to the log, because it may quote the key.
    private func failure(status: UInt, body: String, pause: Int? = nil) -> any Error {
        let reason = String(decoding: body.utf8.prefix(1_024), as: UTF8.self).debugDescription
        logger.warning("the model's server reports an error", metadata: ["status": "\(status)", "body": "\(reason)"])
        return switch (status, pause) {
        case (429, let pause?), (503, let pause?): RetryLater(after: .seconds(min(max(pause, 1), 120)))
        case (408, _), (429, _), (500..., _): Failed(why: "status \(status)")
        default: Refusal(why: "The model's server has answered \(status). The agent's log has the reason.")
        }
    }
}

func jsonObject(_ text: String) -> [String: Any]? {
    (try? JSONSerialization.jsonObject(with: Data(text.utf8))) as? [String: Any]
}
