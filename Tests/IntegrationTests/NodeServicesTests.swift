// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubCommand
import ProcessHub
import ServiceLifecycle
import TestSupport
import Testing

@Suite("A node's services", .live)
struct NodeServicesTests {
    struct Mishap: Error {}

    struct Work: Service {
        let body: @Sendable () async throws -> Void
        func run() async throws { try await body() }
    }

    distributed actor Tally: Entity {
        var state = 0
        distributed func add() -> Int { state += 1; return state }
    }

    @Test("a service finishes its calls after its node was asked to leave")
    func finishes() async throws {
        let node = Node(name: "a")
        let hub = try Hub("h", on: node) { ($0.processes, $0.store) = ([Tally.self], .memory) }
        try await confirmation { finished in
            let server = Work {
                _ = try await hub[Tally.self, "t"].add()
                node.leave()
                try await gracefulShutdown()
                #expect(node.isAskedToLeave && !Task.isCancelled)
                if try await hub[Tally.self, "t"].add() == 2 { finished() }
            }
            try await node.run { try await node.runServices([server]) }
        }
    }

    @Test("a call that the node's start would wait for fails at once, and one from a task of its own waits")
    func tooEarly() async throws {
        let node = Node(name: "a", callDeadline: .seconds(120))
        let hub = try Hub("h", on: node) { ($0.processes, $0.store) = ([Tally.self], .memory) }
        let later = await node.beforeRunning {
            let errors = [
                await #expect(throws: HubError.self) { try await hub[Tally.self, "t"].add() },
                await #expect(throws: HubError.self) { try await hub.whenReady() },
                await #expect(throws: HubError.self) { try await hub.stop("other") },
            ]
            #expect(errors.allSatisfy { $0?.message.contains("the hub has not started") == true })
            return Task { try await hub[Tally.self, "t"].add() }
        }
        try await node.run {
            let count = try await later.value
            #expect(count == 1)
        }
    }

    @Test("a service that ignores the shutdown is cancelled")
    func stubborn() async throws {
        let node = Node(name: "a")
        let sleeper = Work {
            node.leave()
            await #expect(throws: CancellationError.self) { try await Task.sleep(for: .seconds(120)) }
        }
        try await node.run { try await node.runServices([sleeper], grace: .milliseconds(10)) }
    }

    @Test("a service that throws shuts the others down, and ends the node with its error")
    func fails() async {
        let node = Node(name: "a")
        let other = Work { await #expect(throws: Never.self) { try await gracefulShutdown() } }
        await #expect(throws: Mishap.self) {
            try await node.run { try await node.runServices([other, Work { throw Mishap() }], grace: .seconds(60)) }
        }
    }

    @Test("a program's defaults yield to the settings, and name only a node that is alone")
    func defaults() throws {
        let defaults = ProgramDefaults(release: "7", directory: ".data")
        var settings = NodeConfiguration()
        #expect(defaults.name(for: settings) == "local" && defaults.labels(for: settings) == ["version": "7"])
        #expect(ProgramDefaults().name(for: settings) == nil)

        settings.seeds = ["127.0.0.1:7946"]
        settings.labels = ["version": "8"]
        #expect(defaults.name(for: settings) == nil && defaults.labels(for: settings) == ["version": "8"])

        settings.labels = Dictionary(uniqueKeysWithValues: (1...Limits.labelsPerNode).map { ("\($0)", "") })
        #expect(defaults.labels(for: settings) == settings.labels)
    }
}
