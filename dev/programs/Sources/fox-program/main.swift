// SPDX-License-Identifier: Apache-2.0

// The server of dev/nodes/fox.mjs: a gateway on a port of its own, beside a web server that is not Hummingbird. A token
// is its user's name.

import Distributed
import FlyingFox
import FlyingSocks
import Foundation
import HTTPTypes
import HubClient
import HubCommand
import HubGateway
import ProcessHub
import ServiceLifecycle

struct User: Identifiable { let id: String }

distributed actor Tally: Entity, Publishing {
    typealias Event = Int
    var state = 0

    distributed var count: Int { state }

    /// It is slow, so that a signal always finds commands that have begun.
    distributed func add() async throws -> Int {
        try await Task.sleep(for: .milliseconds(20))
        state += 1
        publish(state)
        return state
    }
}

/// Answers `GET /count?user=ada` from the same entities.
struct Website: Service {
    let hub: Hub

    func run() async throws {
        let server = HTTPServer(address: try .inet(ip4: "127.0.0.1", port: 0), logger: .disabled)
        await server.appendRoute("GET /count") { request in
            let count = try await hub[Tally.self, request.query["user"] ?? ""].count
            return FlyingFox.HTTPResponse(statusCode: .ok, body: Data("\(count)".utf8))
        }
        // FlyingFox ends with an error when it is stopped.
        async let _ = server.run()
        try await server.waitUntilListening()
        if case .ip4(_, let port) = await server.listeningAddress { say("website: \(port)") }
        try await gracefulShutdown()
        await server.stop(timeout: 1)
    }
}

func say(_ line: String) { FileHandle.standardOutput.write(Data("\(line)\n".utf8)) }

@Sendable func isOwner(_ user: User, of key: String) -> Bool { user.id == key }

await HubNodeCommand.main("fox-program", release: "1") {
    $0.processes = [Tally.self]
    $0.store = .memory
} services: { hub in
    var limits = GatewayLimits()
    limits.requestsPerSecond = 1_000
    let server = try GatewayServer(hub, port: 0, limits: limits) { port in
        say("gateway: \(port)")
    } authenticate: { request in
        request.headerFields[.authorization].map(User.init)
    }
    let tallies = server.gateway[Tally.self]
    try tallies.expose(Command<Nothing, Int, Never>("add"), allow: isOwner) { tally, _, _ in try await tally.add() }
    try tallies.expose(Live<Int, Int>("count") { $0 = $1 }, allow: isOwner) { try await $0.count }
    return [Website(hub: hub), server]
}
