// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub
import TestSupport
import Testing

private distributed actor Careless: Handover {
    static let errors = [Declined.self]
    static var saving: CopyPace { .synchronous }
    static var reads: Set<MethodName> { ["next()"] }
    private var count = 0
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func next() { count += 1 }

    distributed func blunder() throws { throw Declined() }

    func prepareHandoverState() -> Int { count }
    func alterHandoverState(_ received: Int) { count = received }
}

private distributed actor Crowded: Entity {
    static var turns: Turns { .concurrent }
    var state = 0
}

private distributed actor Restless: Entity {
    var state = 0
    distributed var count: Int { state }

    func run() async throws {
        let log = try context.dependency(Logbook.self)
        while !log.lines.contains("go") { try await Task.sleep(for: .milliseconds(5)) }
        state += 1
        log.add("done")
    }
}

@Suite("Warnings of kinds", .live, .timeLimit(.minutes(30)))
struct KindWarningTests {
    private let log = Logbook()

    private func run(
        _ configure: (inout HubConfiguration) -> Void, body: @escaping @Sendable (Hub) async throws -> Void
    ) async throws {
        let node = Node(name: "a", logger: log.logger)
        let hub = try Hub("h", on: node) {
            $0.store = .memory
            configure(&$0)
        }
        try await node.run { try await body(hub) }
    }

    private func count(_ words: String...) -> Int { log.lines.count { line in words.allSatisfy { line.contains($0) } } }

    @Test("each mistake is logged once, with its kind")
    func mistakes() async throws {
        try await run {
            $0.processes = [Careless.self, Jar.self, Notebook.self]
        } body: { hub in
            let careless = try await hub.start(Careless.self, id: "c")
            for _ in 1...2 { try? await careless.blunder() }
            #if DEBUG
                // Reads are checked once the kind has turned out to have no `run()`.
                while count(".changingRead", "next()") == 0 { try await careless.next() }
            #endif
        }
        #expect([count("unregisteredError"), count("unregisteredError", "Careless")] == [1, 1])
        #expect(count("Careless loses all its state") == 1)
    }

    @Test("an entity may not have concurrent turns, guided distribution or a run() that changes its state")
    func refusals() async throws {
        let error = #expect(throws: HubError.self) {
            try Hub("h", on: Node(name: "a")) { $0.processes = [Crowded.self] }
        }
        #expect(error?.message.contains("concurrent") == true)
        let guided = #expect(throws: HubError.self) {
            try Hub("h", on: Node(name: "a")) { ($0.processes, $0.distribution) = ([Jar.self], .guided) }
        }
        #expect(guided?.message.contains("guided") == true)
        try await run {
            ($0.processes, $0.dependencies[Logbook.self]) = ([Restless.self], log)
        } body: { hub in
            _ = try await hub[Restless.self, "a"].count
            log.add("go")
            while !log.lines.contains("done") { try await Task.sleep(for: .milliseconds(5)) }
            let error = await #expect(throws: HubError.self) { try await hub[Restless.self, "a"].count }
            #expect(error?.message.contains("use a timer") == true && error?.outcome == .notExecuted)
            #expect(try await hub[Restless.self, "a"].count == 0)
        }
        #expect(count("refused a change that run() made") == 1)
    }
}
