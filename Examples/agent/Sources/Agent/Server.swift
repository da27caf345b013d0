// SPDX-License-Identifier: Apache-2.0

import Crypto
import Foundation
import HubClient
import HubGateway
import Hummingbird
import ProcessHub

struct Heading: Codable { var id: String, title: String }

/// A guest. The page makes up a secret token, and its hash is the user's id.
struct User: Identifiable {
    let id: String

    init?(_ request: Request) {
        guard let token = request.headers[.authorization]?.wholeMatch(of: #/Bearer (\S{32,})/#)?.1 else { return nil }
        id = SHA256.hash(data: Data(token.utf8)).prefix(16).map { String(format: "%02x", $0) }.joined()
    }
}

func configure(_ configuration: inout HubConfiguration, model: Model) {
    configuration.processes = [Account.self, Conversation.self, Page.self]
    configuration.activities = [Ask.self, UseTool.self, Erase.self]
    configuration.dependencies[Model.self] = model
}

func makeRouter(for hub: Hub) throws -> Router<BasicRequestContext> {
    let router = Router()
    router.add(middleware: FileMiddleware("public", searchForIndexHtml: true))
    router.get("ready") { _, _ -> HTTPResponse.Status in hub.node.whyNotReady == nil ? .ok : .serviceUnavailable }
    let gateway = Gateway(hub, on: router) { request, _ in User(request) }
    let (accounts, chats) = (gateway[Account.self], gateway[Conversation.self])
    @Sendable func owns(_ user: User, _ key: String) async throws -> Bool {
        owner(of: key) == user.id ? try await hub[Account.self, user.id].isOpen() : false
    }

    try accounts.expose(Lookup<Nothing, String>("account.id"), allow: { _, _ in true }) { _, _, user in user.id }
    try accounts.expose(Command<Nothing, Nothing, Never>("account.erase"), allow: { $0.id == $1 }) { account, _, _ in
        try await account.close()
    }
    try chats.expose(Command<String, Nothing, Refusal>("chat.say"), allow: owns) { chat, text, _ in
        try await chat.say(text)
    }
    try chats.expose(Command<Int, Nothing, Never>("chat.stop"), allow: owns) { chat, turn, _ in
        try await chat.stop(turn: turn)
    }
    try chats.expose(Command<Decision, Nothing, Never>("chat.decide"), allow: owns) { chat, decision, _ in
        try await chat.decide(decision)
    }
    try chats.expose(Live<Turn, Turn>("chat.current") { $0 = $1 }, allow: owns) { try await $0.current() }
    try chats.expose(Lookup<Int, [Turn]>("chat.before"), allow: owns) { chat, number, _ in
        try await turns(of: chat.key, before: number, in: hub)
    }
    try gateway.expose(LiveList<Nothing, [Heading]>("chat.all"), allow: { _, _ in true }) { _, user in
        hub.query(Conversation.self).where(\.user == user.id).sorted(by: \.time, .descending).limit(100)
            .liveFields(\.title)
    } show: { page, _ in
        page.items.map { key, title in Heading(id: key, title: title) }
    }
    return router
}
