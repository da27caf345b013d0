// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import ProcessHub
import Synchronization
import TestSupport
import Testing

private distributed actor Pocket: Entity {
    var state = 0
    private var balance = 0
}

extension Entity {
    /// Runs `change` in a task that outlives the call, once the test's log says so.
    fileprivate func later(_ change: @escaping @Sendable (isolated Self) -> Void) {
        Task {
            let log = try context.dependency(Logbook.self)
            try await eventually { log.lines.contains("go") }
            change(self)
            log.add("done")
        }
    }
}

private distributed actor Leaking: Entity {
    static var reads: Set<MethodName> { ["count()", "next()"] }
    static var history: Duration? { .seconds(86_400) }
    var state = 0
    @Transient private var calls: Int?
    private let lock = Mutex(0)

    distributed func addLater() { later { $0.state += 1 } }
    distributed func next() { state += 1 }
    distributed func count() -> Int { state }
    distributed func twice() async throws {
        try await schedule("t", after: .seconds(600)) {
            try? await $0.next()
            try? await $0.next()
        }
    }
}

private distributed actor BarTab: Entity, Journaled {
    /// It has padding, and counts how often it is encoded.
    struct State: Codable {
        static let encodings = Mutex(0)
        var isOpen = true, cents: [Int] = []

        func encode(to encoder: any Encoder) throws {
            Self.encodings.withLock { $0 += 1 }
            var container = encoder.container(keyedBy: CodingKeys.self)
            try container.encode(isOpen, forKey: .isOpen)
            try container.encode(cents, forKey: .cents)
        }
    }
    var state = State()

    func apply(_ change: [Int]) { state.cents += change }
    distributed func total() -> Int { state.cents.reduce(0, +) }
    distributed func refundLater() { later { $0.state.cents.append(-1) } }
    distributed func book(_ cents: [Int], before: Int? = nil, after: Int? = nil) {
        if let before { state.cents.append(before) }
        try? record(cents)
        if let after { state.cents.append(after) }
    }
}

private distributed actor Coupon: Entity {
    static var reads: Set<MethodName> { ["code()"] }
    var state = UUID()

    distributed func code() -> UUID { state }
}

private distributed actor Counting: Entity {
    static var reads: Set<MethodName> { ["line()"] }
    struct State: Codable { var line = Habits.Line(), changes = 0 }
    var state = State() { didSet { state.changes += 1 } }

    distributed func keep(_ line: Habits.Line) { state.line = line }
    distributed func line() -> Habits.Line { state.line }
    distributed func changes() -> Int { state.changes }
    distributed func fail() throws { throw Habits.Oops() }
}

@Suite("Changes that an entity's code could lose", .live)
struct UnsavedChangeTests {
    private let log = Logbook()

    private func run(_ kind: any Entity.Type, store: TestStore = .shared, _ body: (TestCluster) async throws -> Void)
        async throws
    {
        try await withTestCluster(nodes: 3, store: store) { [log] in
            ($0.processes, $0.dependencies[Logbook.self]) = ([kind], log)
        } body: {
            try await body($0)
        }
    }

    private func letTaskRun() async throws {
        log.add("go")
        try await eventually { log.lines.contains("done") }
    }

    @Test("a hub and the check of a release refuse a variable beside the state")
    func otherProperty() async {
        let made = #expect(throws: HubError.self) {
            try Hub("h", on: Node(name: "a")) { ($0.processes, $0.store) = ([Pocket.self], MemoryStore()) }
        }
        let checked = await #expect(throws: HubError.self) {
            try await Hub.checkRelease("h") { ($0.processes, $0.store) = ([Pocket.self], MemoryStore()) }
        }
        for error in [made, checked] { #expect(error?.message.contains("@Transient var balance") == true) }
    }

    @Test(
        "a task's late change is saved", .needs(.fullRun),
        arguments: ["timer", "clock", "read", "sleep", "move", "leave"])
    func lateChange(before event: String) async throws {
        try await run(Leaking.self) { cluster in
            try await cluster.hub[Leaking.self, "a"].addLater()
            // The polls let the entity count as quiet, so that it falls asleep when its node leaves.
            if event == "leave" { try await cluster.advance(by: .seconds(70)) }
            try await letTaskRun()
            let host = try cluster.host(of: "Leaking:a")
            switch event {
            case "timer":
                try await eventually { try await cluster.hub.history(of: Leaking.self, "a").entries.count == 1 }
            case "clock": try await cluster.advance(by: .seconds(1))
            case "read": _ = try await cluster.hub[Leaking.self, "a"].count()
            case "sleep": try await cluster.advance(by: .seconds(600))
            case "move": try await cluster.hub.move("Leaking:a", to: host == "a" ? "b" : "a")
            default: try await cluster.leave(host)
            }
            if let host = try? cluster.host(of: "Leaking:a") { try await cluster.crash(host) }
            #expect(try await cluster.hub[Leaking.self, "a"].count() == 1)
        }
    }

    @Test("a change by a method in reads is saved, and a second call for a timer is refused")
    func mistakes() async throws {
        try await run(Leaking.self) { cluster in
            for _ in 1...3 { try await cluster.hub[Leaking.self, "a"].next() }
            try await cluster.crash(cluster.host(of: "Leaking:a"))
            #expect(try await cluster.hub[Leaking.self, "a"].count() == 3)
            let error = await #expect(throws: RemoteError.self) { try await cluster.hub[Leaking.self, "a"].twice() }
            #expect("\(error as Any)".contains("more than one"))
        }
    }

    @Test("a journaled entity refuses a direct change, and encodes no state to find one")
    func journal() async throws {
        try await run(BarTab.self) { cluster in
            let tab = cluster.hub[BarTab.self, "a"]
            for cents in [Array(repeating: 1_000, count: 5_000), [0], [0]] { try await tab.book(cents) }
            let encodings = BarTab.State.encodings.withLock { $0 }
            for _ in 1...5 { try await tab.book([1]) }
            #expect(BarTab.State.encodings.withLock { $0 } == encodings)
            for (before, after) in [(7, nil), (nil, 7)] {
                let error = await #expect(throws: HubError.self) {
                    try await tab.book([1], before: before, after: after)
                }
                #expect(error?.message.contains("record(_:)") == true && error?.outcome == .notExecuted)
            }
            try await tab.refundLater()
            try await letTaskRun()
            let error = await #expect(throws: HubError.self) { try await tab.total() }
            #expect(error?.message.contains("a Task") == true)
            #expect(try await tab.total() == 5_000_005)
        }
    }

    @Test("a random initial state is stored before its first answer, and no query finds it")
    func initialState() async throws {
        try await run(Coupon.self) { cluster in
            let code = try await cluster.hub[Coupon.self, "a"].code()
            try await cluster.crash(cluster.host(of: "Coupon:a"))
            #expect(try await cluster.hub[Coupon.self, "a"].code() == code)
            #expect(try await cluster.hub.query(Coupon.self).count() == 0)
        }
    }

    @Test("a local call shares no object, and an observer does not alter a state that the hub assigns")
    func objects() async throws {
        try await run(Counting.self) { cluster in
            _ = try await cluster.hub[Counting.self, "a"].changes()
            let host = try cluster.host(of: "Counting:a")
            let (local, line) = (try cluster.hub(on: host)[Counting.self, "a"], Habits.Line())
            try await local.keep(line)
            line.cents = 1
            try await local.line().cents = 2
            #expect(try await local.line().cents == 0)
            try await local.cast { try await $0.keep(line) }
            line.cents = 3
            await #expect(throws: RemoteError.self) { try await local.fail() }
            #expect(try await local.line().cents == 1)
            #expect(try await local.changes() == 2)
            try await cluster.crash(host)
            #expect(try await cluster.hub[Counting.self, "a"].changes() == 2)
        }
    }

    @Test("a replica shares no object with a caller on its node")
    func objectsOfReplicas() async throws {
        try await withTestCluster(nodes: 2, store: .shared) {
            ($0.processes, $0.redundancy) = ([Counting.self], .replicated(2))
        } body: { cluster in
            try await cluster.hub[Counting.self, "a"].keep(Habits.Line())
            for node: NodeName in ["a", "b"] {
                let entity = try cluster.hub(on: node)[Counting.self, "a"]
                try await entity.read { try await $0.line() }.value.cents = 1
                #expect(try await entity.read { try await $0.line() }.value.cents == 0)
            }
        }
    }
}
