// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import Baselines
internal import Foundation
internal import HTTPTypes
internal import Harness
internal import HubClient
internal import HubGateway
internal import Hummingbird
internal import NIOCore
internal import ProcessHub
internal import Synchronization

/// An entity that keeps the last note that an app has sent.
distributed actor Notebook: Entity {
    var state = Tally.State(ballast: "")

    distributed func write(_ note: String) -> Int {
        state.count = state.count + 1
        state.ballast = note
        return state.count
    }
}

/// Commands as an app sends them: over HTTP to the gateway, each with its own key.
enum Commands {
    private struct User: Identifiable { let id: String }

    private static let write = Command<String, Int, Never>("note.write")
    private static let bodyBytes = 550

    /// Serves the gateway until the program ends.
    ///
    /// - Returns: its port.
    static func serve(_ hub: Hub) async throws -> Int {
        var limits = GatewayLimits()
        limits.requestsPerSecond = 1e6
        limits.newIDsPerSecond = 1e6
        let router = Router()
        let gateway = Gateway(hub, on: router, limits: limits) { request, _ in
            request.headers[.authorization].map(User.init)
        }
        try gateway[Notebook.self].expose(write, allow: { _, _ in true }) { book, note, _ in try await book.write(note)
        }
        try gateway[Ticker.self].expose(Followers.live, allow: { _, _ in true }) { try await $0.snapshot() }
        return try await serve(router)
    }

    static func serve(_ router: Router<BasicRequestContext>) async throws -> Int {
        let (ports, bound) = AsyncStream.makeStream(of: Int?.self)
        let application = Application(
            router: router, configuration: .init(address: .hostname("127.0.0.1", port: 0)),
            onServerRunning: { bound.yield($0.localAddress?.port) }, logger: .quiet)
        Task {
            defer { bound.finish() }
            try await application.run()
        }
        guard case let port?? = await ports.first(where: { _ in true }) else { throw WrongAnswer() }
        return port
    }

    struct Load {
        /// How many entities get the commands in turn.
        var ids = 1_000
        /// How many concurrent commands share a request.
        var together = 1
    }

    /// Keeps 64 commands under way. The figures are those of the requests.
    static func send(_ load: Load, to port: Int, for time: Duration) async throws -> Sample {
        var connected: [HTTPCaller] = []
        for _ in 0..<64 / load.together { connected.append(try await HTTPCaller(port: port)) }
        let callers = connected
        let next = Atomic(0)
        return try await Callers(callers.count, timesEach: true).run(for: time) { caller in
            /// - Parameter quote: is escaped in a command that another carries.
            func fields(quote q: String) -> String {
                let id = next.add(1, ordering: .relaxed).oldValue % load.ids
                let born = Int(Date().timeIntervalSince1970 * 1e3)
                let start =
                    "\(q)name\(q):\(q)\(write.name)\(q),\(q)id\(q):\(q)\(id)\(q),\(q)key\(q):\(q)\(UUID())\(q),"
                    + "\(q)born\(q):\(born),\(q)input\(q):\(q)"
                return start + String(repeating: "n", count: bodyBytes - start.utf8.count - 3) + q
            }
            let others = (1..<load.together).map { _ in #""{\#(fields(quote: #"\""#))}""# }
            let shared = others.isEmpty ? "" : #""concurrent":true,"next":[\#(others.joined(separator: ","))],"#
            let body = "{\(shared)\(fields(quote: "\""))}"
            try await callers[caller].post(body, to: "/hub/v1/call", token: "user-\(caller)")
        }
    }
}
