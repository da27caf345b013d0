// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

/// The settings under which a synchronous kind's state survives a crash.
enum Keeping: CaseIterable, Sendable {
    case replicas, sharedStore, directories

    static let tried = FullRun.cases([Keeping.sharedStore, .replicas, .directories])

    func run(
        _ kinds: [any HubProcess.Type], log: Logbook = Logbook(),
        body: (TestCluster) async throws -> Void
    ) async throws {
        let store: TestStore = self == .replicas ? .none : self == .sharedStore ? .shared : .perNode
        try await withTestCluster(store: store, configure: configuration(kinds, log: log), body: body)
    }

    func configuration(_ kinds: [any HubProcess.Type], log: Logbook = Logbook())
        -> @Sendable (inout HubConfiguration) -> Void
    {
        { hub in
            hub.processes = kinds
            hub.dependencies[Logbook.self] = log
            if self != .sharedStore { hub.redundancy = .replicated(2) }
            hub.hooks = [
                .on(.timerFailed, id: "log") { log.add("timer \($0.name) failed \($0.failures)") },
                .on(.sendFailed, id: "log") { failed in
                    log.add(
                        "send of \(try failed.arguments(Int.self)) to \(failed.send.receiver.child) failed: \(failed.outcome)"
                    )
                },
            ]
        }
    }
}

extension TestCluster {
    /// Moves a process to another node.
    func move(_ id: ChildID) async throws {
        let host = try host(of: id)
        try await hub.move(id, to: #require(nodes.first { $0 != host }), deadline: .seconds(120))
        try await settle()
    }

    /// Crashes the host of a process, and starts it again.
    func failOver(_ id: ChildID) async throws {
        let host = try host(of: id)
        try await crash(host)
        try await restart(host)
    }
}

/// Rings when it is told to, and remembers that.
distributed actor Alarm: Replicated {
    struct Jammed: Error {}
    struct State: Codable, Sendable { var rings: [String] = [], jams = 0 }
    static var replication: CopyPace { .synchronous }
    static var saving: CopyPace { .synchronous }
    static var reads: Set<MethodName> { ["rings()", "names()"] }
    private var state = State()

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func set(_ name: String, after time: Duration, says text: String) async throws {
        try await schedule(name, after: time) { try await $0.ring(text) }
    }

    distributed func set(_ name: String, every period: Duration) async throws {
        try await schedule(name, every: period) { try await $0.ring(name) }
    }

    distributed func setNothing() async throws { try await schedule("none", after: .zero) { _ in } }
    distributed func unset(_ name: String) { cancel(timer: name) }
    distributed func jam(_ times: Int) { state.jams = times }
    distributed func rings() -> [String] { state.rings }
    distributed func names() -> [String] { context.timers.map(\.name) }

    distributed func ring(_ text: String) throws {
        try context.dependency(Logbook.self).add("\(text) as \(context.callID ?? "nobody")")
        guard state.jams == 0 else {
            state.jams -= 1
            throw RetryLater(after: .zero, reason: "Jammed")
        }
        state.rings.append(context.missedTicks > 0 ? "\(text)+\(context.missedTicks)" : text)
        if text == "cracked" { throw Jammed() }
    }

    func prepareHandoverState() -> State { state }
    func alterHandoverState(_ received: State) { state = received }
}

/// Holds money, and sends it to others of its kind.
distributed actor Purse: Replicated {
    struct Short: Error, Codable, Equatable { var missing: Int }
    struct State: Codable, Sendable { var balance = 100, credits: [Int] = [] }
    static var errors: [any (Error & Codable & Sendable).Type] { [Short.self] }
    static var replication: CopyPace { .synchronous }
    static var saving: CopyPace { .synchronous }
    static var keyRetention: KeyRetention { KeyRetention(time: .seconds(3600), count: 5) }
    static var reads: Set<MethodName> { ["balance()", "credits()", "pending()"] }
    private var state = State()

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func take(_ amount: Int) throws -> Int {
        guard amount <= state.balance else { throw Short(missing: amount - state.balance) }
        state.balance -= amount
        return state.balance
    }

    distributed func pay(_ amount: Int, to other: Purse) async throws {
        try await send(to: other) { try await $0.credit(amount) }
        state.balance -= amount
    }

    distributed func pay(_ amount: Int, toNew id: ChildID) async throws {
        try await pay(amount, to: context.hub.process(id, as: Purse.self, orStart: .init()))
    }

    /// Pays each amount, and stops before or after that.
    distributed func close(paying amounts: [Int], to id: ChildID, stopsFirst: Bool) async throws {
        if stopsFirst { context.stop() }
        for amount in amounts { try await pay(amount, toNew: id) }
        context.stop()
    }

    distributed func credit(_ amount: Int) throws {
        guard amount >= 0 else { throw RetryLater(after: .zero) }
        state.balance += amount
        state.credits.append(amount)
    }

    /// Throws after it has changed the state.
    distributed func spill() throws {
        state.balance -= 1
        throw Alarm.Jammed()
    }

    distributed func spill(_ other: Purse) async throws { try await send(to: other) { try await $0.spill() } }
    distributed func balance() -> Int { state.balance }
    distributed func credits() -> [Int] { state.credits }
    distributed func pending() -> Int { context.pendingSends.count }

    func prepareHandoverState() -> State { state }
    func alterHandoverState(_ received: State) { state = received }
}

/// Publishes the numbers that it is told, and keeps the last 20.
distributed actor Ticker: Replicated, Publishing {
    typealias Event = Int
    static var replication: CopyPace { .synchronous }
    static var saving: CopyPace { .synchronous }
    static var eventRetention: EventRetention { EventRetention(count: 20) }
    static var reads: Set<MethodName> { ["total()"] }
    private var sum = 0

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func tell(_ number: Int) {
        sum += number
        publish(number)
    }

    distributed func total() -> Int { sum }

    func prepareHandoverState() -> Int { sum }
    func alterHandoverState(_ received: Int) { sum = received }
}

/// A list that only grows. It uses every part of the system state.
distributed actor Scribe: Replicated, Journaled, Publishing {
    typealias Event = String
    enum Change: Codable, Sendable { case wrote(String) }
    static var kind: ProcessKind { "Notebook" }
    static var replication: CopyPace { .synchronous }
    static var saving: CopyPace { .synchronous }
    static var reads: Set<MethodName> { ["read()"] }
    private var lines: [String] = []

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func write(_ line: String) throws { try record(.wrote(line)) }
    distributed func scribble(_ line: String) { lines.append(line) }
    distributed func read() -> [String] { lines }

    distributed func announce(_ line: String) throws {
        try record(.wrote(line))
        publish(line)
    }

    distributed func dictate(_ line: String, to other: ChildID, after time: Duration) async throws {
        try await schedule(line, after: time) { try await $0.pass(line, to: other) }
    }

    distributed func pass(_ line: String, to other: ChildID) async throws {
        let other = try context.hub.process(other, as: Scribe.self, orStart: .init(), idle: .seconds(10))
        try await send(to: other) { try await $0.announce(line) }
    }

    func apply(_ change: Change) { if case .wrote(let line) = change { lines.append(line) } }

    func prepareHandoverState() throws -> [String] {
        try context.dependency(Logbook.self).add("snapshot")
        return lines
    }

    func alterHandoverState(_ received: [String]) { lines = received }
}
