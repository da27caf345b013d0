// SPDX-License-Identifier: Apache-2.0

import Foundation
import HTTPTypes
import HubTesting
import Logging
import ProcessHub
import ServiceLifecycle
import TestSupport
import Testing

@testable import HubClient
@testable import HubGateway

#if canImport(FoundationNetworking)
    import FoundationNetworking
#endif

@Suite("GatewayServer", .live)
struct GatewayServerTests {
    /// A server in a plain service group. The command `add` waits while the gate is closed.
    private struct Running {
        let hub: Hub
        let port: Int
        let group: ServiceGroup
        let task: Task<Void, any Error>
        let gate: Shared<(isClosed: Bool, arrivals: Int)>

        var url: URL { get throws { try #require(URL(string: "http://127.0.0.1:\(port)/api")) } }
        var client: GatewayClient { get throws { GatewayClient(try url, user: "ada") { "ada" } } }

        func response(to method: String, _ route: String, _ headers: [String: String], body: String? = nil)
            async throws -> HTTPURLResponse
        {
            var request = URLRequest(url: try url.appending(path: "v1/\(route)"))
            request.httpMethod = method
            request.allHTTPHeaderFields = headers
            request.httpBody = body.map { Data($0.utf8) }
            return try #require(try await URLSession.shared.data(for: request).1 as? HTTPURLResponse)
        }
    }

    private func run(origins: [String] = [], _ body: (Running) async throws -> Void) async throws {
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = [Pad.self]
        } body: { cluster in
            let hub = cluster.hub
            let port = Shared(0)
            let gate = Shared((isClosed: false, arrivals: 0))
            var limits = GatewayLimits()
            limits.bodyBytes = 500
            let server = try GatewayServer(hub, port: 0, at: "api", origins: origins, limits: limits) { bound in
                port.change { $0 = bound }
            } authenticate: { request in
                request.headerFields[.authorization].map { Person(id: String($0.dropFirst(7))) }
            }
            let pads = server.gateway.processes { try hub.process(ChildID($0), as: Pad.self, orStart: .init()) }
            try pads.expose(API.text, allow: { _, _ in true }) { try await $0.text }
            try pads.expose(API.add, allow: { _, _ in true }) { pad, text, user in
                gate.change { $0.arrivals += 1 }
                try await eventually { !gate.value.isClosed }
                return try await pad.add("\(user.id):\(text)")
            }
            let group = ServiceGroup(services: [server], logger: Logger(label: "") { _ in SwiftLogNoOpLogHandler() })
            let task = Task { try await group.run() }
            defer { task.cancel() }
            try await eventually { port.value != 0 }
            try await body(Running(hub: hub, port: port.value, group: group, task: task, gate: gate))
        }
    }

    @Test("it serves commands and live values to those who sign in, within its limits")
    func serves() async throws {
        try await run { server throws in
            let watcher = Watcher("pad", try server.client)
            #expect(try await server.client.call(API.add, "pad", "a") == 5)
            try await watcher.shows("ada:a live")
            #expect(try await server.response(to: "GET", "time", [:]).statusCode == 401)
            let headers = ["Authorization": "Bearer ada", "Content-Type": "application/json"]
            let large = String(repeating: " ", count: 501)
            #expect(try await server.response(to: "POST", "call", headers, body: large).statusCode == 413)
        }
    }

    @Test("a graceful shutdown ends the streams, and answers a command that has begun")
    func shutdown() async throws {
        try await run { server throws in
            let client = try server.client
            let watcher = Watcher("pad", client)
            try await watcher.shows(" live")
            server.gate.change { $0.isClosed = true }
            async let length = client.call(API.add, "pad", "a", within: .zero)
            try await eventually { server.gate.value.arrivals == 1 }
            await server.group.triggerGracefulShutdown()
            try await watcher.shows(" unreachable")
            server.gate.change { $0.isClosed = false }
            #expect(try await length == 5)
            try await server.task.value
        }
    }

    @Test("cancellation ends it, although a stream is open")
    func cancellation() async throws {
        try await run { server in
            let watcher = Watcher("pad", try server.client)
            try await watcher.shows(" live")
            server.task.cancel()
            _ = await server.task.result
            try await watcher.shows(" unreachable")
        }
    }

    @Test("a port that is taken is named, with the reason")
    func portTaken() async throws {
        try await run { first in
            let second = try GatewayServer<Person>(first.hub, port: first.port) { _ in nil }
            let error = try #require(await #expect(throws: HubError.self) { try await second.run() })
            #expect(error.code == .listenFailed)
            #expect(error.message.contains("port \(first.port) of 127.0.0.1") && error.message.contains("in use"))
        }
    }

    @Test("only the pages of named origins pass a preflight and read answers", arguments: [[], ["https://a.example"]])
    func origins(allowed: [String]) async throws {
        try await run(origins: allowed) { server in
            for origin in ["https://a.example", "https://a.example.b.example", "http://a.example", "null"] {
                let isAllowed = allowed.contains(origin)
                let asked = "authorization,content-type,traceparent"
                let preflight = try await server.response(
                    to: "OPTIONS", "call",
                    [
                        "Origin": origin, "Access-Control-Request-Method": "POST",
                        "Access-Control-Request-Headers": asked,
                    ])
                #expect(preflight.statusCode == (isAllowed ? 204 : 403))
                #expect(
                    preflight.value(forHTTPHeaderField: "Access-Control-Allow-Headers") == (isAllowed ? asked : nil))
                // A page must see a 401, to renew its token.
                let refusal = try await server.response(to: "GET", "time", ["Origin": origin])
                let script = try await server.response(to: "GET", "client.js", ["Origin": origin])
                #expect(refusal.statusCode == 401 && script.statusCode == 200)
                for response in [preflight, refusal, script] {
                    let granted = ["Origin", "Credentials"].compactMap {
                        response.value(forHTTPHeaderField: "Access-Control-Allow-\($0)")
                    }
                    #expect(granted == (isAllowed ? [origin, "true"] : []))
                }
            }
        }
    }

    @Test("a host, a port or an origin that cannot work is refused")
    func mistakes() throws {
        let hub = try Hub("pads", on: Node(name: "a"))
        func code(host: String = "::1", port: Int = 0, origin: String = "http://[::1]:8080") -> HubError.Code? {
            do {
                _ = try GatewayServer<Person>(hub, host: host, port: port, origins: [origin]) { _ in nil }
                return nil
            } catch {
                return error.code
            }
        }
        #expect(code() == nil && code(origin: "capacitor://localhost") == nil)
        #expect([code(host: ""), code(port: -1), code(port: 65_536)].allSatisfy { $0 == .invalidConfiguration })
        for origin in [
            "", "*", "null", "a.example", "https://", "https://a.example/", "https://*.example", "https://A.example",
            "https://a.example:443", "https://a.example https://b.example", "https://ä.example",
        ] {
            #expect(code(origin: origin) == .invalidConfiguration, "\(origin)")
        }
    }
}
