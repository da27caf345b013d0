// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

extension Logbook {
    /// Two words, of which the first attempt gets only one until it is cancelled.
    fileprivate func words() async -> String {
        add("attempt")
        let (words, source) = AsyncStream.makeStream(of: String.self)
        source.yield("half")
        if lines.count(where: { $0 == "attempt" }) > 1 {
            source.yield(" and half")
            source.finish()
        }
        defer { withExtendedLifetime(source) { add("ended") } }
        return await words.reduce("", +)
    }
}

private struct Listen: Activity {
    static var deadline: Duration { .milliseconds(300) }
    func run(_ context: ActivityContext) async throws -> String { try await context.dependency(Logbook.self).words() }
}

private struct ListenLong: Activity {
    func run(_ context: ActivityContext) async throws -> String { try await context.dependency(Logbook.self).words() }
}

private struct ListenShielded: Activity {
    static var deadline: Duration { .milliseconds(300) }
    static var finishesWhenCancelled: Bool { true }
    func run(_ context: ActivityContext) async throws -> String { try await context.dependency(Logbook.self).words() }
}

private distributed actor Listener: Entity {
    var state: [String] = []

    distributed func heard() -> [String] { state }
    distributed func listen() async throws { state.append(try await context.dependency(Logbook.self).words()) }
    distributed func note(_ text: String) { state.append(text) }
    distributed func abort(_ key: String) { cancel(activity: key) }

    distributed func begin(_ way: String) async throws -> String {
        switch way {
        case "activity": return try await perform(Listen()) { try await $0.answered($1) }
        case "long": return try await perform(ListenLong()) { try await $0.answered($1) }
        case "shielded": return try await perform(ListenShielded()) { try await $0.answered($1) }
        case "timer": try await schedule("t", after: .zero, deadline: .milliseconds(300)) { try await $0.listen() }
        default: try await send(to: self, deadline: .milliseconds(300)) { try await $0.listen() }
        }
        return ""
    }

    distributed func answered(_ answer: SendAnswer<String>) {
        if case .value(let text) = answer { state.append(text) } else { state.append("given up") }
    }
}

@Suite("Work that returns after its cancellation", .live)
struct CancelledWorkTests {
    private let log = Logbook()

    private func run(_ body: (TestCluster, Listener) async throws -> Void) async throws {
        try await withTestCluster(nodes: 2, store: .shared, options: TestCluster.Options(logger: log.logger)) { [log] in
            $0.processes = [Listener.self]
            $0.activities = [Listen.self, ListenLong.self, ListenShielded.self]
            $0.dependencies[Logbook.self] = log
        } body: {
            try await body($0, $0.hub[Listener.self, "a"])
        }
    }

    @Test(
        "it is no success, and is made again", .needs(.fullRun), arguments: ["activity", "timer", "send", "shielded"])
    func again(way: String) async throws {
        try await run { cluster, listener in
            _ = try await listener.begin(way)
            try await eventually { log.lines.contains("ended") }
            try await eventually {
                if way != "shielded" { try await cluster.advance(by: .seconds(2)) }
                return try await !listener.heard().isEmpty
            }
            #expect(try await listener.heard() == [way == "shielded" ? "half" : "half and half"])
            let isLogged = log.lines.contains { $0.contains("came late") || $0.contains("after it was cancelled") }
            #expect(isLogged == (way != "shielded"))
        }
    }

    @Test("a call is undone, unless its caller was cancelled before it began", arguments: [false, true])
    func call(isLocal: Bool) async throws {
        try await run { cluster, remote in
            try await remote.note("first")
            let local = try cluster.hub(on: cluster.host(of: "Listener:a"))[Listener.self, "a"]
            let call = Task { try await (isLocal ? local : remote).listen() }
            try await eventually { log.lines.contains("attempt") }
            call.cancel()
            await #expect(throws: (any Error).self) { try await call.value }
            let cleanUp = Task {
                withUnsafeCurrentTask { $0?.cancel() }
                try await local.note("last")
            }
            try await cleanUp.value
            #expect(try await remote.heard() == ["first", "last"])
        }
    }

    @Test("a cancellation reaches an attempt on the node that its entity has left")
    func elsewhere() async throws {
        try await run { cluster, listener in
            let key = try await listener.begin("long")
            try await eventually { log.lines.contains("attempt") }
            try await cluster.hub.move("Listener:a", to: cluster.host(of: "Listener:a") == "a" ? "b" : "a")
            try await listener.abort(key)
            try await eventually { try await listener.heard() == ["given up"] }
            #expect(log.lines.count { $0 == "attempt" } == 1 && !log.lines.contains { $0.contains("has failed") })
        }
    }
}
