// SPDX-License-Identifier: Apache-2.0

import AsyncHTTPClient
import Foundation
import HubTesting
import Hummingbird
import ProcessHub
import Synchronization
import Testing

@testable import Agent

@Test("a crash at any save loses no message, and neither runs a tool nor charges an answer twice")
func crashes() async throws {
    try await withModel { model in
        try await withCrashAtEverySave {
            try await withAgent(model) { cluster, chat in
                _ = try await cluster.ask("Count to 2", in: chat)
                let waiting = try await cluster.ask("Remember tea", in: chat)
                _ = try await cluster.decide(waiting, in: chat, isApproved: true)
                try await cluster.advance(by: .seconds(60))

                let texts = try await turns(of: chat.key, in: cluster.hub).flatMap(\.messages).map(\.content)
                try #require(
                    texts == ["Count to 2", "1 2 ", "Remember tea", "", "It is saved.", "The tool says: It is saved. "])
                try #require(await cluster.ada.instructions().content.ranges(of: "tea").count == 1)
                // The three requests cost 10, 14 and 26 tokens.
                try #require(await cluster.ada.spent() == 50)
            }
        }
    }
}

@Test("an erasure that meets a crash at any save removes the user's data, and nobody else's")
func erasure() async throws {
    try await withModel { model in
        try await withCrashAtEverySave {
            try await withAgent(model) { cluster, chat in
                let hub = cluster.hub
                for user in ["ada", "bob"] {
                    let page = hub[Page.self, "\(user).other.1"]
                    try await withIdempotencyKey("page") { try await page.fill(with: .init(user: user)) }
                }
                _ = try await withIdempotencyKey("fact") { try await cluster.ada.remember("tea") }
                _ = try await cluster.ask("Count to 1", in: chat)
                try await withIdempotencyKey("close") { try await cluster.ada.close() }
                try await cluster.advance(by: .seconds(120))

                try #require(await hub.query(Conversation.self).count() == 0)
                try #require(await hub.query(Page.self).keys().items == ["bob.other.1"])
                try #require(await hub.query(Account.self).states().items.map(\.state.facts) == [[]])
            }
        }
    }
}

/// Says "1 2 " and then nothing. It leaves later requests to the stand-in.
private func silent() -> Responder {
    first(stream([event(#"{"content":"1 2 "}"#)], staysOpen: true), then: StandIn(pause: .zero).respond)
}

private func first(_ response: Response, then respond: @escaping Responder) -> Responder {
    let isFirst = Mutex(true)
    return { request, context in
        let wasFirst = isFirst.withLock { exchange(&$0, with: false) }
        return wasFirst ? response : try await respond(request, context)
    }
}

private func begin(_ chat: Conversation) async throws {
    let outputs = chat.activityOutput(of: Ask.self, as: String.self)
    try await chat.say("Count to 4")
    try #require(try await outputs.first { !$0.values.isEmpty }?.values == ["1 2 "])
}

@Test("a broken answer goes on, or begins again if the model cannot continue", arguments: [true, false])
func resuming(continues: Bool) async throws {
    let (ends, end) = AsyncStream.makeStream(of: Void.self)
    let respond = first(stream([event(#"{"content":"Tea "}"#)])) { request, context in
        let messages = try await request.decode(as: Prompt.self, context: context).messages
        #expect(messages.last?.content == (continues ? "Tea " : "Hello"))
        let body = ResponseBody { writer in
            try await writer.write(ByteBuffer(string: event(#"{"content":"time"}"#)))
            for await _ in ends {}
            try await writer.write(ByteBuffer(string: "data: [DONE]\n\n"))
            try await writer.finish(nil)
        }
        return Response(status: .ok, body: body)
    }
    try await withModel(respond) { model in
        try await withAgent(Model(url: model.url, continues: continues)) { cluster, chat in
            async let turn = cluster.ask("Hello", in: chat)
            let output = try await chat.activityOutput(of: Ask.self, as: String.self).first { $0.values.last == "time" }
            end.finish()
            let text = continues ? "Tea time" : "time"
            #expect(output?.values.joined() == text)
            #expect(try await turn.messages.map(\.content) == ["Hello", text])
        }
    }
}

private struct Prompt: Decodable { var messages: [Message] }

@Test("Stop keeps the text so far and charges for it, and a late Stop leaves the next turn alone")
func stopping() async throws {
    try await withModel(silent()) { model in
        try await withAgent(model, nodes: 3) { cluster, chat in
            try await begin(chat)
            await #expect(throws: Refusal.self) { try await chat.say("Hello") }
            try await chat.stop(turn: 1)
            let turn = try await cluster.rest(chat)
            #expect(turn.messages.map(\.content) == ["Count to 4", "1 2 "] && turn.note == "Stopped.")
            #expect(try await cluster.ada.spent() > 0)

            let next = try await cluster.ask("Remember tea", in: chat)
            try await chat.stop(turn: 1)
            #expect(try await chat.current() == next)
        }
    }
}

@Test("an erasure does not wait for an answer")
func erasingWhileAnswering() async throws {
    try await withModel(silent()) { model in
        try await withAgent(model) { cluster, chat in
            try await begin(chat)
            try await cluster.ada.close()
            try await cluster.settle()
            #expect(try await chat.current() == Turn())
        }
    }
}

@Test("a tool that is declined or stopped does not run, and its call still gets a result")
func declining() async throws {
    try await withModel { model in
        try await withAgent(model) { cluster, chat in
            let first = try await cluster.ask("Remember tea", in: chat)
            #expect(
                try await cluster.decide(first, in: chat, isApproved: false).messages[2].content
                    == "The user has declined.")

            let second = try await cluster.ask("Remember milk", in: chat)
            try await chat.decide(Decision(approval: #require(first.approval), isApproved: true))
            try await chat.stop(turn: second.number)
            let messages = try await cluster.rest(chat).messages
            #expect(messages.map(\.role) == [.user, .assistant, .tool] && messages[2].toolCallId == second.call?.id)
            #expect(try await cluster.ada.instructions().content == "You are a helpful assistant.")

            let third = try await cluster.ask("Time in Asia/Tokyo", in: chat)
            #expect(third.messages[2].content.hasSuffix("+0900"))
        }
    }
}

@Test("a model that keeps calling tools is stopped")
func looping() async throws {
    let call = event(#"{"tool_calls":[{"index":0,"id":"a","function":{"name":"fly","arguments":"{"}}]}"#)
    try await withModel({ _, _ in stream([call, "data: [DONE]\n\n"]) }) { model in
        try await withAgent(model) { cluster, chat in
            let turn = try await cluster.ask("Hello", in: chat)
            #expect(turn.note == "The model has called too many tools." && turn.messages.count == 17)
        }
    }
}

@Test(
    "a turn that ends badly says why, saves no empty message, and spoils no later one",
    arguments: [
        (#"{"choices":[{"delta":{"content":" "},"finish_reason":"stop"}]}"#, "said nothing"),
        (#"{"choices":[{"delta":{"reasoning":"Hm"},"finish_reason":"length"}]}"#, "cut off"),
        (#"{"choices":[{"delta":{"tool_calls":[{"function":{"name":"time"}}]},"finish_reason":"length"}]}"#, "cut off"),
        (#"{"choices":[{"finish_reason":"content_filter"}]}"#, "filter"),
        (#"{"error":{"code":402}}"#, "402"),
    ])
func badTurn(chunk: String, note: String) async throws {
    let bad = stream(["data: \(chunk)\n\n", "data: [DONE]\n\n"])
    try await withModel(first(bad, then: StandIn(pause: .zero).respond)) { model in
        try await withAgent(model) { cluster, chat in
            let turn = try await cluster.ask("Hello", in: chat)
            #expect(turn.note?.contains(note) == true && turn.messages.map(\.role) == [.user])
            #expect(try await cluster.ask("Count to 2", in: chat).messages.last?.content == "1 2 ")
        }
    }
}

@Test("broken arguments stay in the turn, and do not go back to the server")
func brokenArguments() async throws {
    try await withModel { model in
        try await withAgent(model) { cluster, chat in
            let turn = try await cluster.ask("Break a call", in: chat)
            #expect(turn.note == nil && turn.messages.map(\.role) == [.user, .assistant, .tool, .assistant])
            #expect(StandIn.fault(of: turn.messages) == "Arguments are broken.")
            #expect(try await cluster.ask("Count to 2", in: chat).messages.last?.content == "1 2 ")
        }
    }
}

@Test("the agent stops after eight attempts, even if each gets further or is told to wait", arguments: [true, false])
func givingUp(getsFurther: Bool) async throws {
    let requests = Mutex(0)
    try await withModel({ _, _ in
        requests.withLock { $0 += 1 }
        return getsFurther
            ? stream([event(#"{"content":"a"}"#)]) : Response(status: .tooManyRequests, headers: [.retryAfter: "1"])
    }) { model in
        try await withAgent(model) { cluster, chat in
            let turn = try await cluster.ask("Hello", in: chat)
            #expect(turn.note == "The model does not answer.")
        }
    }
    #expect(requests.withLock { $0 } == 8)
}

@Test("a spent budget ends each turn until the next day")
func budget() async throws {
    try await withModel { model in
        try await withAgent(model) { cluster, chat in
            try await cluster.ada.spend(Account.tokensPerDay)
            #expect(try await cluster.ask("Count to 1", in: chat).note == "Your budget for today is spent.")
            try await cluster.advance(by: .seconds(86_400))
            #expect(try await cluster.ask("Count to 2", in: chat).messages.last?.content == "1 2 ")
        }
    }
}

@Test("earlier turns leave the conversation, and are read ten at a time")
func paging() async throws {
    try await withModel { model in
        try await withAgent(model) { cluster, chat in
            for number in 1...12 { _ = try await cluster.ask("Count to \(number)", in: chat) }
            #expect(try await chat.recent().map(\.number) == [12])
            #expect(try await turns(of: chat.key, in: cluster.hub).map(\.number) == Array(3...12))
            #expect(try await turns(of: chat.key, before: 3, in: cluster.hub).map(\.number) == [1, 2])
        }
    }
}

@Test("only its owner reaches a conversation, until the account is closed")
func access() async throws {
    try await withAgent(Model(url: "")) { cluster, _ in
        try await withServer(makeRouter(for: cluster.hub)) { url in
            func read(_ name: String, _ id: String, as token: String) async throws -> HTTPClientResponse {
                var request = HTTPClientRequest(url: "\(url)/hub/v1/call")
                request.method = .POST
                request.headers = ["Content-Type": "application/json", "Authorization": "Bearer \(token)"]
                let input = name == "account.id" ? "{}" : "1"
                request.body = .bytes(ByteBuffer(string: #"{"name":"\#(name)","id":"\#(id)","input":\#(input)}"#))
                return try await HTTPClient.shared.execute(request, timeout: .seconds(30))
            }
            struct Answer: Decodable { var result: String }
            let token = UUID().uuidString
            let answer = try await read("account.id", "me", as: token).body.collect(upTo: 1_000)
            let user = try JSONDecoder().decode(Answer.self, from: Data(answer.readableBytesView)).result

            #expect(try await read("chat.before", "\(user).a", as: token).status == .ok)
            #expect(try await read("chat.before", "\(user).a", as: "short").status == .unauthorized)
            #expect(try await read("chat.before", "\(user).a", as: user).status == .forbidden)
            try await cluster.hub[Account.self, user].close()
            #expect(try await read("chat.before", "\(user).a", as: token).status == .forbidden)
        }
    }
}
