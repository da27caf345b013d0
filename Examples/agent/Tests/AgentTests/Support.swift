// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubTesting
import Hummingbird
import Logging
import ProcessHub
import Testing

@testable import Agent

typealias Responder = @Sendable (Request, BasicRequestContext) async throws -> Response

/// A server that is cancelled logs an error, and so does a model that fails.
private let quiet = Logger(label: "quiet") { _ in SwiftLogNoOpLogHandler() }

/// Serves these routes on a free port, and gives `body` its URL.
func withServer(_ router: Router<BasicRequestContext>, _ body: (String) async throws -> Void) async throws {
    let (ports, opened) = AsyncStream.makeStream(of: Int.self)
    let server = Application(
        router: router, configuration: .init(address: .hostname("127.0.0.1", port: 0)),
        onServerRunning: { opened.yield($0.localAddress?.port ?? 0) }, logger: quiet)
    try await withThrowingTaskGroup { group in
        group.addTask {
            defer { opened.finish() }
            try await server.run()
        }
        defer { group.cancelAll() }
        let port = try #require(await ports.first { _ in true })
        try await body("http://127.0.0.1:\(port)")
    }
}

func withModel(_ respond: @escaping Responder = StandIn(pause: .zero).respond, _ body: (Model) async throws -> Void)
    async throws
{
    let router = Router()
    router.post("chat/completions", use: respond)
    try await withServer(router) { try await body(Model(url: $0, continues: true, logger: quiet)) }
}

func withAgent(
    _ model: Model, nodes: Int = 1, _ body: @escaping @Sendable (TestCluster, Conversation) async throws -> Void
) async throws {
    try await withTestCluster(nodes: nodes, store: .shared) {
        configure(&$0, model: model)
    } body: { cluster in
        try await body(cluster, cluster.hub[Conversation.self, "ada.first"])
    }
}

/// A stream of events that comes in these pieces. With `staysOpen`, only comments follow until the client leaves.
func stream(_ pieces: [String], staysOpen: Bool = false) -> Response {
    let body = ResponseBody { writer in
        for piece in pieces { try await writer.write(ByteBuffer(string: piece)) }
        while staysOpen {
            try await Task.sleep(for: .milliseconds(50))
            try await writer.write(ByteBuffer(string: ":\n\n"))
        }
        try await writer.finish(nil)
    }
    return Response(status: .ok, headers: [.contentType: "text/event-stream"], body: body)
}

func event(_ delta: String) -> String { #"data: {"choices":[{"delta":\#(delta)}]}"# + "\n\n" }

extension TestCluster {
    /// Lets time pass until the turn has ended or waits for the user.
    func rest(_ chat: Conversation) async throws -> Turn {
        for _ in 0..<60 {
            try await settle()
            let turn = try await chat.current()
            if turn.activity == nil { return turn }
            try await advance(by: .seconds(5))
        }
        throw Refusal(why: "the turn does not end")
    }

    func ask(_ text: String, in chat: Conversation) async throws -> Turn {
        try await withIdempotencyKey(text) { try await chat.say(text) }
        return try await rest(chat)
    }

    func decide(_ turn: Turn, in chat: Conversation, isApproved: Bool) async throws -> Turn {
        let approval = try #require(turn.approval)
        try await withIdempotencyKey(approval) {
            try await chat.decide(Decision(approval: approval, isApproved: isApproved))
        }
        return try await rest(chat)
    }

    var ada: Account { hub[Account.self, "ada"] }
}
