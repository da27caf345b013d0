// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import Logging
import ProcessHub
import TestSupport
import Testing

distributed actor OldNotebook: Entity {
    struct Note: Codable { var text = "" }
    enum Tone: Codable { case plain }
    static var kind: ProcessKind { "Notebook" }
    static var history: Duration? { .seconds(86_400) }
    var state: [Note] = []

    distributed func add(_ text: String, tone: Tone) { state.append(Note(text: text)) }
    distributed func shout() { state[0].text += "!" }
    distributed func begin() -> String {
        state.append(Note(text: "begun"))
        return "no number"
    }
    distributed func write(to other: OldNotebook) async throws {
        try await send(to: other) { try await $0.add("old", tone: .plain) }
    }
    distributed func anonymise(fails: Bool) throws {
        forgetUnknownProperties()
        if fails { throw CancellationError() }
    }
}

distributed actor NewNotebook: Entity {
    struct Note: Codable { var text = "", author: String? }
    enum Tone: Codable { case plain, loud }
    static var kind: ProcessKind { "Notebook" }
    static var history: Duration? { .seconds(86_400) }
    var state: [Note] = []

    distributed func add(_ text: String, tone: Tone) { state.append(Note(text: text)) }
    distributed func shout() { state[0].text += "!" }
    distributed func anonymise(fails: Bool) throws {}
    distributed func sign() { state.append(Note(text: "hi", author: "ada")) }
    distributed func begin() -> Int { 0 }
    distributed func write(to other: NewNotebook) {}
    distributed func refuse() throws { throw CancellationError() }
    distributed func pester(_ other: NewNotebook) async throws { try await send(to: other) { try await $0.refuse() } }
    distributed func signAnother() async throws -> String {
        let key = "\(Int.random(in: 0 ... .max))"
        try await include(context.hub[NewNotebook.self, key]) { try await $0.sign() }
        return key
    }
    distributed func signLater() async throws {
        try await schedule("sign", after: .seconds(600)) { try await $0.sign() }
    }
    distributed func askToSign(_ other: NewNotebook) async throws { try await send(to: other) { try await $0.sign() } }
    distributed func yell(at other: NewNotebook) async throws {
        try await send(to: other) { try await $0.add("hey", tone: .loud) }
    }
}

private distributed actor PlainMeter: Entity {
    struct State: Codable { var count = 0 }
    static var kind: ProcessKind { "Meter" }
    var state = State()
    distributed func bump() { state.count += 1 }
}

private distributed actor CanaryMeter: Entity {
    struct State: Codable { var count = 0, spare = 0 }
    static var kind: ProcessKind { "Meter" }
    var state = State()
    distributed func bump() { state.spare += 1 }
}

private distributed actor NextMeter: Entity {
    struct State: Codable { var count = 0, limit = 0 }
    static var kind: ProcessKind { "Meter" }
    var state = State()
    distributed func bump() { state.limit += 1 }
}

@Suite("Two releases in one cluster", .live)
struct MixedReleaseTests {
    /// Node `a` has the old release and owns all entities. The others, such as `b`, have the new one.
    private func withCanary(_ body: (TestCluster) async throws -> Void) async throws {
        let options = TestCluster.Options(logger: Logger(label: "quiet") { _ in SwiftLogNoOpLogHandler() })
        try await withTestCluster(nodes: 1, store: .shared, options: options) { hub, node in
            hub.processes = node == "a" ? [OldNotebook.self] : [NewNotebook.self]
            hub.allowsTransactions = true
        } body: { cluster in
            try await cluster.addNode(traits: NodeTraits(weight: 0.001))
            try await body(cluster)
        }
    }

    private func notes(_ key: String, _ cluster: TestCluster) async throws -> [String] {
        let state = try await cluster.hub.query(NewNotebook.self).states().items.first { $0.key == key }?.state
        return state?.map { $0.text + ($0.author.map { " by \($0)" } ?? "") } ?? []
    }

    @Test("calls, casts, sends, transactions and timers move an entity to a node that has their method")
    func follows() async throws {
        try await withCanary { cluster in
            let hub = cluster.hub
            @Sendable func book(_ key: String) -> NewNotebook { hub[NewNotebook.self, key] }
            try await book("call").sign()
            for _ in 0..<2 { try await withIdempotencyKey("k") { try await book("key").sign() } }
            try await book("cast").cast { try await $0.sign() }
            try await book("call").askToSign(book("send"))
            try await hub.transaction { for key in ["t1", "t2", "t3"] { try await book(key).sign() } }
            for key in ["call", "key", "cast", "send", "t1", "t2", "t3"] {
                try await eventually { try await notes(key, cluster) == ["hi by ada"] }
                #expect(try cluster.host(of: book(key).id.child) == "b")
            }
            try await book("timer").signLater()
            try await cluster.advance(by: .seconds(300))
            try await eventually {
                try await cluster.advance(by: .seconds(100))
                return try await notes("timer", cluster) == ["hi by ada"]
            }
        }
    }

    @Test("a lead moves the entities that it includes, and a result that the caller cannot read has committed")
    func leads() async throws {
        try await withCanary { cluster in
            let hub = cluster.hub
            let key = try await hub.transaction(from: hub[NewNotebook.self, "x"]) { try await $0.signAnother() }
            #expect(try await notes(key, cluster) == ["hi by ada"])
            let error = await #expect(throws: HubError.self) {
                try await hub.transaction(from: hub[NewNotebook.self, "y"]) { try await $0.begin() }
            }
            #expect(error?.code == .undecodableResult && error?.outcome == .executed)
            #expect(try await notes("y", cluster) == ["begun"])
        }
    }

    @Test("pins and cordons hold, and the entities spread again after the deploy")
    func placement() async throws {
        try await withCanary { cluster in
            let pinned = cluster.hub[NewNotebook.self, "pinned"]
            let free = cluster.hub[NewNotebook.self, "free"]
            try await pinned.add("x", tone: .plain)
            try await cluster.hub.move(pinned.id.child, to: "a")
            #expect(await #expect(throws: HubError.self) { try await pinned.sign() }?.code == .unknownMethod)
            try await cluster.hub.move(pinned.id.child, to: "b")

            try cluster.hub(on: "b").node.cordon()
            try await eventually { cluster.hub.members.contains { $0.service == .damped } }
            #expect(await #expect(throws: HubError.self) { try await free.sign() }?.code == .unknownMethod)
            try cluster.hub(on: "b").node.uncordon()
            try await eventually { (try? await free.sign()) != nil }

            let third = try await cluster.addNode()
            #expect(try cluster.host(of: free.id.child) == "b" && !cluster.hub.isFullyDeployed)
            try await cluster.leave("a")
            #expect(cluster.hub.isFullyDeployed)
            try await eventually {
                try await free.add("x", tone: .plain)
                return (try? cluster.host(of: free.id.child)) == third
            }
            #expect(try cluster.host(of: pinned.id.child) == "b")
        }
    }

    @Test(
        "after a rollback, sends to a new method become dead letters once another send waits behind them",
        .needs(.fullRun))
    func absentMethod() async throws {
        let options = TestCluster.Options(logger: Logger(label: "quiet") { _ in SwiftLogNoOpLogHandler() })
        try await withTestCluster(nodes: 1, store: .shared, options: options) {
            $0.processes = [NewNotebook.self]
        } body: { cluster in
            for _ in 0..<5 { try await cluster.hub[NewNotebook.self, "x"].pester(cluster.hub[NewNotebook.self, "y"]) }
            try await cluster.hub[NewNotebook.self, "alone"].pester(cluster.hub[NewNotebook.self, "y"])
            try await cluster.deploy { $0.processes = [OldNotebook.self] }
            try await cluster.hub[OldNotebook.self, "x"].write(to: cluster.hub[OldNotebook.self, "y"])
            try await cluster.advance(by: .seconds(1))
            try await eventually { try await cluster.hub.stuckSends(atLeast: .zero).count == 2 }
            #expect(try await cluster.hub.deadLetters().isEmpty)
            try await cluster.advance(by: .seconds(30))
            try await eventually {
                try await cluster.hub.query(OldNotebook.self).states().items.contains { !$0.state.isEmpty }
            }
            try await eventually { try await cluster.hub.deadLetters().count == 5 }
            #expect(try await cluster.hub.stuckSends(atLeast: .zero).map(\.sender) == ["Notebook:alone"])
        }
    }

    @Test("a host that lacks a method still answers the repeat of a call that another release has run")
    func repeatAfterRollback() async throws {
        try await withCanary { cluster in
            let book = cluster.hub[NewNotebook.self, "x"]
            try await withIdempotencyKey("k") { try await book.sign() }
            try await cluster.leave("b")
            try await withIdempotencyKey("k") { try await book.sign() }
            let error = await #expect(throws: HubError.self) {
                try await withIdempotencyKey("other") { try await book.sign() }
            }
            #expect(error?.code == .unknownMethod)
            #expect(try await notes("x", cluster) == ["hi by ada"])
        }
    }

    @Test("a node that does not get on makes a call or a lead late, and nobody is told to finish the deploy")
    func lateMove() async throws {
        try await withCanary { cluster in
            let book = cluster.hub[NewNotebook.self, "x"]
            try await book.add("", tone: .plain)
            try await cluster.setStore(.slow(.seconds(3)), on: "b")
            let calls: [@Sendable () async throws -> Void] = [
                { _ = try await cluster.hub.transaction(from: book) { try await $0.signAnother() } },
                { try await book.sign() },
            ]
            for call in calls {
                let error = await #expect(throws: HubError.self) {
                    try await withCallDeadline(.milliseconds(500), call)
                }
                #expect(error?.code == .deadlineExceeded && error?.message.contains("deploy") == false)
            }
            try await cluster.setStore(.working, on: "b")
        }
    }

    @Test(
        "the release after a withdrawn canary wakes all entities if an old node has restarted",
        arguments: [true, false])
    func afterCanary(restarts: Bool) async throws {
        let options = TestCluster.Options(logger: Logger(label: "quiet") { _ in SwiftLogNoOpLogHandler() })
        try await withTestCluster(nodes: 1, store: .shared, options: options) { hub, node in
            hub.processes = [["b": CanaryMeter.self, "c": NextMeter.self][node] ?? PlainMeter.self as any Entity.Type]
        } body: { cluster in
            try await cluster.addNode(traits: NodeTraits(weight: 1_000))
            try await cluster.hub[PlainMeter.self, "x"].bump()
            try await cluster.leave("b")
            if restarts { try await cluster.restart("a") }
            try await cluster.addNode()
            try await cluster.leave("a")
            #expect(((try? await cluster.hub[PlainMeter.self, "x"].bump()) != nil) == restarts)
        }
    }

    @Test("an argument that the host cannot decode moves nothing, and a send with it waits for the deploy")
    func arguments() async throws {
        try await withCanary { cluster in
            let book = cluster.hub[NewNotebook.self, "x"]
            let error = await #expect(throws: HubError.self) { try await book.add("no", tone: .loud) }
            #expect(try error?.code == .undecodableArguments && cluster.host(of: book.id.child) == "a")
            try await cluster.hub[NewNotebook.self, "y"].yell(at: book)
            try await cluster.advance(by: .seconds(600))
            #expect(try await notes("x", cluster) == [])
            try await cluster.leave("a")
            try await eventually { try await notes("x", cluster) == ["hey"] }
        }
    }

    @Test("a nested property outlasts the old release's calls, transactions, edits and history, until it is forgotten")
    func kept() async throws {
        try await withCanary { cluster in
            try await cluster.hub[NewNotebook.self, "x"].sign()
            try await cluster.leave("b")
            let hub = try cluster.hub(on: "a")
            let book = hub[OldNotebook.self, "x"]
            let other = hub[OldNotebook.self, "y"]
            try await hub.transaction { for one in [book, other] { try await one.add("two", tone: .plain) } }
            let calls: [@Sendable () async throws -> Void] = [
                { try await book.shout() }, { try await cluster.hub[NewNotebook.self, "x"].shout() },
                { try await hub.transaction { for one in [book, other] { try await one.shout() } } },
            ]
            for call in calls {
                let error = await #expect(throws: HubError.self) { try await call() }
                #expect(error?.code == .unsavableState && error?.outcome == .notExecuted)
            }
            await #expect(throws: (any Error).self) { try await book.anonymise(fails: true) }
            _ = try await hub.edit(book.id.child, of: OldNotebook.kind, StateEdit(["0.text": #""ho""#]))
            #expect(try await notes("x", cluster) + notes("y", cluster) == ["ho by ada", "two", "two"])
            let entries = try await cluster.hub.history(of: NewNotebook.self, "x").entries
            #expect(entries.map { $0.after?.first?.author } == ["ada", "ada", "ada"])

            try await book.anonymise(fails: false)
            #expect(try await notes("x", cluster) == ["ho", "two"])
            var back = StateEdit()
            back.goBack(to: try #require(UInt64("\(entries[0].id)")))
            _ = try await hub.edit(book.id.child, of: OldNotebook.kind, back)
            #expect(try await notes("x", cluster) == ["ho by ada", "two"])
        }
    }
}
