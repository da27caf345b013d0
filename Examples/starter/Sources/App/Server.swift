// SPDX-License-Identifier: Apache-2.0

import HubGateway
import Hummingbird
import ProcessHub

func makeServer(for hub: Hub) async throws -> some ApplicationProtocol {
    let settings = try Settings()
    return Application(
        router: try await makeRouter(for: hub, tokens: Tokens(secrets: settings.secrets)),
        server: .http1WithSafeShutdown(),
        configuration: .init(address: .hostname(settings.host, port: settings.port)))
}

func makeRouter(for hub: Hub, tokens: Tokens) throws -> Router<BasicRequestContext> {
    let router = Router()
    router.add(middleware: FileMiddleware("public", searchForIndexHtml: true))
    router.get("ready") { _, _ -> HTTPResponse.Status in hub.node.whyNotReady == nil ? .ok : .serviceUnavailable }
    SignIn(hub: hub, tokens: tokens).addRoutes(to: router)

    let gateway = Gateway(hub, on: router) { request, _ in await tokens.user(of: request) }
    let notebooks = gateway[Notebook.self]
    try notebooks.expose(Notes.add, allow: isOwner) { notebook, text, _ in try await notebook.add(text) }
    try notebooks.expose(Notes.remove, allow: isOwner) { notebook, id, _ in try await notebook.remove(id) }
    try notebooks.expose(Notes.all, allow: isOwner) { try await $0.notes() }
    try gateway.expose(Notes.fullest, allow: { _, _ in true }) { _, _ in
        hub.query(Notebook.self).sorted(by: \.notes.count, .descending).limit(3).liveStates()
    } show: { page, user in
        page.items.map { Rank(notes: $0.notes.count, isMine: $0.key == user.id) }
    }
    return router
}

private func isOwner(_ user: User, of key: String) -> Bool { user.id == key }
