// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HTTPTypes
import HubTesting
import Hummingbird
import Logging
import NIOCore
import ProcessHub
import ServiceLifecycle
import Synchronization
import TestSupport
import Testing

@testable import HubClient
@testable import HubGateway

struct Refused: Error, Codable, Equatable { var why: String }

struct Person: Identifiable { let id: String }

enum API {
    static let add = Command<String, Int, Refused>("add")
    static let stop = Command<Nothing, Nothing, Never>("stop")
    static let look = Read<String>("look")
    static let text = Live<String, String>("text") { $0 += $1 }
}

distributed actor Pad: Publishing {
    struct Secret: Error {}
    struct Listed: Error, Codable { var secret = 1 }
    typealias Event = String
    static var errors: [any (Error & Codable & Sendable).Type] { [Refused.self, Listed.self] }
    static var saving: CopyPace { .synchronous }
    static var eventRetention: EventRetention { EventRetention(count: 5) }
    private var written = ""

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed var text: String { written }
    distributed func stop() { context.stop() }

    distributed func add(_ more: String) throws -> Int {
        if more.isEmpty { throw Refused(why: "empty") }
        if more == "secret" { throw Secret() }
        if more == "listed" { throw Listed() }
        written += more
        publish(more)
        return written.count
    }

    func prepareHandoverState() -> String { written }
    func alterHandoverState(_ received: String) { written = received }
}

final class Shared<Value: Sendable>: Sendable {
    private let state: Mutex<Value>

    init(_ value: Value) { state = Mutex(value) }

    var value: Value { state.withLock { $0 } }

    @discardableResult
    func change(_ change: (inout Value) -> Void) -> Value {
        state.withLock {
            change(&$0)
            return $0
        }
    }
}

/// Follows a pad's text for as long as it is held.
final class Watcher: Sendable {
    private let shown = Shared("")
    private let task: Task<Void, Never>

    init(_ id: String, _ client: GatewayClient, asList: Bool = false) {
        task = Task { [shown] in
            let list = LiveList<String, String>(API.text.name)
            for await state in asList ? await client.follow(list, id) : await client.follow(API.text, of: id) {
                shown.change { $0 = "\(state.value ?? "") \(state.failure ?? "live")" }
            }
        }
    }

    deinit { task.cancel() }

    func shows(_ text: String, file: String = #fileID, line: Int = #line) async throws {
        try await eventually("\(text), not \(shown.value)", file: file, line: line) { shown.value == text }
    }
}

/// A gateway on a free port, in front of a test cluster. A token is its user's name.
struct Site: Sendable {
    let cluster: TestCluster
    let gateway: Gateway<Person>
    let url: URL
    let banned: Shared<Set<String>>

    static func run(
        nodes: Int = 1, allowsTransactions: Bool = false, isOnHost: Bool = false,
        limits change: (inout GatewayLimits) -> Void = { _ in },
        release: @escaping @Sendable () -> String? = { nil },
        prepare: @escaping @Sendable (Router<BasicRequestContext>) -> Void = { _ in }, body: (Site) async throws -> Void
    ) async throws {
        var limits = GatewayLimits()
        change(&limits)
        var options = TestCluster.Options()
        if allowsTransactions { options.callDeadline = .seconds(600) }
        try await withTestCluster(nodes: nodes, store: .shared, options: options) {
            $0.processes = [Pad.self, Lounge.self, Studio.self, Chore.self]
            $0.activities = [Dictate.self]
            $0.release = release()
            $0.allowsTransactions = allowsTransactions
            if allowsTransactions { $0.processes += [Jar.self, Snail.self] }
        } body: { cluster in
            let (router, banned) = (Router(), Shared<Set<String>>([]))
            prepare(router)
            let hub = isOnHost ? try cluster.hub(on: cluster.nodes[0]) : cluster.hub
            let gateway = Gateway<Person>(hub, on: router, limits: limits) { request, _ in
                if request.headers[.authorization] == "Bearer broken" { throw Pad.Secret() }
                if request.headers[.authorization] == "Bearer decomposed" { return Person(id: "Jose\u{301}") }
                return request.headers[.authorization].map { Person(id: String($0.dropFirst(7))) }
            }
            try expose(hub, through: gateway) { user, _ in !banned.value.contains(user.id) }
            try await serve(router) {
                try await body(Site(cluster: cluster, gateway: gateway, url: $0, banned: banned))
            }
        }
    }

    /// Serves a router on a free port, and gives `body` the address of its gateway.
    static func serve(_ router: Router<BasicRequestContext>, body: (URL) async throws -> Void) async throws {
        let port = Shared(0)
        // It keeps metadata, such as the id of a request, as a real server's logger does.
        var logger = Logger(label: "site") { StreamLogHandler.standardError(label: $0) }
        logger.logLevel = .critical
        let application = Application(
            router: router, server: .http1WithSafeShutdown(),
            configuration: .init(address: .hostname("127.0.0.1", port: 0)),
            onServerRunning: { channel in port.change { $0 = channel.localAddress?.port ?? 0 } }, logger: logger)
        let group = ServiceGroup(services: [application], logger: logger)
        async let served: Void = group.run()
        try await eventually { port.value != 0 }
        try await body(try #require(URL(string: "http://127.0.0.1:\(port.value)/hub")))
        await group.triggerGracefulShutdown()
        try await served
    }

    private static func expose(
        _ hub: Hub, through gateway: Gateway<Person>, allow: @escaping @Sendable (Person, String) -> Bool
    ) throws {
        let pads = gateway.processes { try hub.process(ChildID($0), as: Pad.self, orStart: .init()) }
        try pads.expose(API.add, allow: allow) { pad, text, _ in try await pad.add(text) }
        try pads.expose(API.stop, allow: allow) { pad, _, _ in try await pad.stop() }
        try pads.expose(API.look, allow: allow) { try await $0.text }
        try pads.expose(API.text, allow: allow) { try await $0.text }
    }

    func client(_ user: String = "ada") -> GatewayClient { GatewayClient(url, user: user) { user } }

    /// A client whose requests all arrive, but whose responses are cut at a chunk for which `cuts` is true.
    func client(cutting cuts: @escaping @Sendable (_ path: String) -> Bool) -> GatewayClient {
        let session = SessionTransport(url)
        let transport: Transport = { path, body, token in
            let parts = session.send(path, body, token)
            return ResponseParts {
                let part = try await parts.first { _ in true }
                if case .data = part, cuts(path) { throw TimeIsUp() }
                return part
            }
        }
        return GatewayClient(user: "ada", transport: transport) { "ada" }
    }

    /// The status and the body, up to the end of a stream's first snapshot. Both sides have `'` for quotes.
    func post(
        _ json: String, to path: String = "call", as user: String? = "ada", until last: String = "event: snapshot"
    ) async throws -> String {
        var text = ""
        for try await part in SessionTransport(url).send(path, Data(json.replacing("'", with: "\"").utf8), user) {
            switch part {
            case .status(let code): text += "\(code) "
            case .data(let data): text += String(decoding: data, as: UTF8.self).replacing("\"", with: "'")
            }
            if text.contains(last), text.hasSuffix("\n\n") { break }
        }
        return text
    }
}
