// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubTesting
import Hummingbird
import Logging
import ProcessHub
import Synchronization
import Testing

@testable import Agent

extension Model {
    fileprivate func hello() async throws -> Reply {
        try await complete([Message(role: .user, content: "Hello")], from: Reply()) { _, _ in }
    }
}

@Test("a stream may have comments, CRLF, several lines in an event, and interleaved tool calls")
func parsing() async throws {
    let pieces = [
        ": waiting\r\n\r\n", event(#"{"role":"assistant","content":null}"#),
        #"data:{"choices":[{"delta":{"cont"#, #"ent":"Tea\u2028☕"}}],"# + "\r\n", #"data: "usage":null}"# + "\r\n\r\n",
        event(#"{"tool_calls":[{"index":0,"id":"a","type":"function","function":{"name":"time","arguments":""}}]}"#),
        event(#"{"tool_calls":[{"index":1,"id":"b","function":{"name":"remember","arguments":"{}"}}]}"#),
        event(#"{"tool_calls":[{"index":0,"function":{"arguments":"{\"text\":"}}]}"#),
        event(#"{"tool_calls":[{"index":0,"function":{"arguments":"\"UTC\"}"}}]}"#),
        #"data: {"choices":[],"usage":{"total_tokens":42}}"# + "\n\n", "data: [DONE]\n\n",
    ]
    try await withModel({ _, _ in stream(pieces) }) { model in
        let reply = try await model.hello()
        #expect(reply.text == "Tea\u{2028}☕" && reply.tokens == 42 && reply.calls.map(\.id) == ["a", "b"])
        #expect(
            reply.calls.map(\.function) == [
                .init(name: "time", arguments: #"{"text":"UTC"}"#), .init(name: "remember", arguments: "{}"),
            ])
    }
}

@Test("a request has the key, the model's name, the tools, the options and the protocol's names")
func requesting() async throws {
    try await withModel({ request, _ in
        let body = try await String(buffer: request.body.collect(upTo: 10_000))
        #expect(request.headers[.authorization] == "Bearer secret")
        for part in [#""model":"small""#, #""tool_call_id":"a""#, #""include_usage":true"#, #""name":"remember""#] {
            #expect(body.contains(part))
        }
        #expect(body.contains(#""max_tokens":7"#) && !body.contains("max_completion_tokens"))
        return stream(["data: [DONE]\n\n"])
    }) { model in
        let options = #"{"max_tokens":7,"max_completion_tokens":null}"#
        let prompt = [Message(role: .tool, content: "", toolCallId: "a")]
        _ = try await Model(url: model.url, name: "small", key: "secret", options: options).complete(
            prompt, from: Reply()
        ) { _, _ in }
    }
}

@Test(
    "a stream that is cut off, reports an error or skips a tool call fails",
    arguments: [
        [event(#"{"content":"Tea"}"#)],
        [#"data: {"error":{"message":"overloaded"}}"# + "\n\n", "data: [DONE]\n\n"],
        [#"data: {"error":{"code":"server_error"}}"# + "\n\n"], [#"data: {"error":"overloaded"}"# + "\n\n"],
        [#"data: {"choices":[{"finish_reason":"abort"}]}"# + "\n\n", "data: [DONE]\n\n"],
        [event(#"{"tool_calls":[{"index":3}]}"#), "data: [DONE]\n\n"],
    ])
func breaking(pieces: [String]) async throws {
    try await withModel({ _, _ in stream(pieces) }) { model in
        await #expect(throws: Model.Failed.self) { try await model.hello() }
    }
}

@Test("a server's fault is retried, and a refused request is not")
func statuses() async throws {
    try await withModel({ _, _ in Response(status: .badGateway) }) { model in
        await #expect(throws: Model.Failed.self) { try await model.hello() }
    }
    try await withModel({ _, _ in Response(status: .unauthorized) }) { model in
        await #expect(throws: Refusal.self) { try await model.hello() }
    }
}

@Test("tool calls without an index stay apart, and their signature goes back")
func signedCalls() async throws {
    let extra = #""extra_content":{"google":{"thought_signature":"s"}}"#
    let pieces = [
        event(#"{"tool_calls":[{"id":"",\#(extra),"function":{"name":"time","arguments":"{"}}]}"#),
        event(#"{"tool_calls":[{"function":{"arguments":"}"}},{"id":"","extra_content":1,"function":{"name":"b"}}]}"#),
        "data: [DONE]\n\n",
    ]
    try await withModel({ request, _ in
        let body = try await String(buffer: request.body.collect(upTo: 10_000))
        #expect(body.contains("Hello") || body.contains(extra))
        return stream(pieces)
    }) { model in
        let calls = try await model.hello().calls
        #expect(calls.map(\.function) == [.init(name: "time", arguments: "{}"), .init(name: "b")])
        #expect(Set(calls.map(\.id)).count == 2)
        let message = Message(role: .assistant, content: "", toolCalls: calls)
        _ = try await model.complete([message], from: Reply()) { _, _ in }
    }
}

@Test(
    "an answer is cut off at the limit, also if the server ignores that",
    arguments: [("{}", 5), (#"{"max_completion_tokens":null}"#, 26)])
func limiting(options: String, words: Int) async throws {
    try await withModel { model in
        let reply = try await Model(url: model.url, mostTokens: 5, options: options)
            .complete([Message(role: .user, content: "Count to 99")], from: Reply()) { _, _ in }
        #expect(reply.text.split(separator: " ").count == words && reply.note?.contains("cut off") == true)
    }
}

private final class Log: LogHandler {
    let bodies = Mutex<[String]>([])
    var metadata: Logger.Metadata {
        get { [:] }
        set {}
    }
    var logLevel: Logger.Level {
        get { .trace }
        set {}
    }
    subscript(metadataKey _: String) -> Logger.Metadata.Value? {
        get { nil }
        set {}
    }
    func log(event: LogEvent) { bodies.withLock { $0.append(event.metadata?["body"]?.description ?? "") } }
}

@Test("the stand-in refuses what strict servers do, and the log has its reason")
func strictness() async throws {
    #expect(StandIn.fault(of: [Message(role: .user, content: " ")]) == "A message is empty.")
    let log = Log()
    try await withModel { model in
        let model = Model(url: model.url, logger: Logger(label: "test") { _ in log })
        await #expect(throws: Refusal.self) {
            try await model.complete(["a", "b"].map { Message(role: .user, content: $0) }, from: Reply()) { _, _ in }
        }
    }
    #expect(log.bodies.withLock { $0.first?.contains("must alternate") } == true)
}

@Test("after status 429, the next attempt waits as long as Retry-After says")
func waiting() async throws {
    try await withModel({ _, _ in Response(status: .tooManyRequests, headers: [.retryAfter: "40"]) }) { model in
        try await withAgent(model) { cluster, chat in
            try await chat.say("Hello")
            try await cluster.settle()
            let activity = try await cluster.hub.pending(of: chat.id.child).activities.first
            #expect(activity?.nextAttempt == cluster.clock.now.advanced(by: .seconds(40)))
        }
    }
}
