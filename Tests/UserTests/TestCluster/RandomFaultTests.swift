// SPDX-License-Identifier: Apache-2.0

import HubTesting
import ProcessHub
import TestSupport
import Testing

/// Eight notebooks on four nodes, which get a line after each step and must never lose one.
private final class FaultStory {
    struct Settings: Sendable {
        let store: TestStore
        let needsMajority: Bool
        let hasReplicas: Bool

        @Sendable func configure(_ hub: inout HubConfiguration) {
            hub.processes = [Notebook.self]
            if needsMajority { hub.partition = .majority }
            if hasReplicas || store == .none { hub.redundancy = .replicated(2) }
        }
    }

    private let cluster: TestCluster
    private let settings: Settings
    private var notebooks: [Notebook] = []
    private var steps: [String] = []

    init(_ cluster: TestCluster, _ settings: Settings) async throws {
        self.cluster = cluster
        self.settings = settings
        for number in 0..<8 {
            let id = ChildID("n-\(number)")
            if settings.store != .none, number.isMultiple(of: 2) {
                notebooks.append(try cluster.hub.process(id, as: Notebook.self, orStart: .init(), idle: .seconds(60)))
            } else {
                notebooks.append(try await cluster.hub.start(Notebook.self, id: id))
            }
        }
        try await step("begin") {}
    }

    func causeFault() async throws {
        let nodes = cluster.nodes.shuffled()
        let node = nodes[0]
        switch Int.random(in: 0..<7) {
        case 0:
            try await step("crash \(node)") { try await cluster.crash(node) }
            try await step("restart \(node)") { try await cluster.restart(node) }
        // Without a quorum, both sides would take a shared store's records from each other.
        case 1 where settings.needsMajority || settings.store != .shared:
            try await step("cut off \(node)") { try await cluster.partition([node]) }
            try await step("heal") { try await cluster.heal() }
        case 2:
            try await step("pause \(node)") { try await cluster.pause(node) }
            if Bool.random() { try await step("restart \(nodes[1])") { try await cluster.restart(nodes[1]) } }
            try await step("resume \(node)") { try await cluster.resume(node) }
        case 3:
            try await step("add a node") { try await cluster.addNode() }
            try await step("leave \(node)") { try await cluster.leave(node) }
        case 4: try await step("deploy") { try await cluster.deploy(settings.configure) }
        case 5 where settings.store != .none:
            let crashing = Bool.random()
            try await step("restart all, crashing: \(crashing)") { try await cluster.restartAll(crashing: crashing) }
        default: try await step("advance") { try await cluster.advance(by: .seconds(60)) }
        }
    }

    private func step(_ name: String, _ body: () async throws -> Void) async throws {
        steps.append(name)
        do {
            try await body()
            for notebook in notebooks {
                try await notebook.write(name)
                let lines = try await notebook.read()
                try #require(lines == steps, "\(notebook.id)")
            }
        } catch {
            Issue.record("after these steps: \(steps)")
            throw error
        }
    }
}

@Suite("Random faults", .serialized, .enabled(if: Thorough.isOn, "dev/long/faults.sh runs them"))
struct RandomFaultTests {
    @Test("no acknowledged call is lost", arguments: [TestStore.none, .shared, .perNode], 0..<4)
    func story(store: TestStore, variant: Int) async throws {
        let settings = FaultStory.Settings(store: store, needsMajority: variant < 2, hasReplicas: variant % 2 == 0)
        try await withTestCluster(nodes: 4, store: store, configure: settings.configure) { cluster in
            let story = try await FaultStory(cluster, settings)
            for _ in 0..<6 { try await story.causeFault() }
        }
    }

    @Test("the guide's crash test passes 200 times in a row")
    func inARow() async throws {
        for _ in 0..<200 { try await TestingYourProcessesTests().survivesACrash() }
    }

    @Test("the guide's crash test passes 20 times at once")
    func atOnce() async throws {
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<20 { group.addTask { try await TestingYourProcessesTests().survivesACrash() } }
        }
    }
}
