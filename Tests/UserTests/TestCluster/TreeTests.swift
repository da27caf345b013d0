// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("Trees of processes", .live)
struct TreeTests {
    distributed actor Tally: Handover {
        private var count = 0

        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        distributed func add() -> Int {
            count += 1
            return count
        }

        distributed func keys() -> [String] { context.metadata.keys.sorted() }
        distributed func stop(_ id: ChildID) async throws { try await context.hub.stop(id) }

        func prepareHandoverState() -> Int { count }
        func alterHandoverState(_ received: Int) { count = received }
    }

    /// The ids sort from the leaf to the root, which is the order of a backup.
    private static let tree = [
        Child(Tally.self, id: "z"), Child(Tally.self, id: "m", parent: "z", metadata: ["own": 1]),
        Child(Tally.self, id: "a", parent: "m", shutdown: .seconds(600)),
    ]

    private func withTree(store: TestStore = .shared, _ body: (TestCluster) async throws -> Void) async throws {
        try await withTestCluster(store: store, configure: { $0.processes = [Tally.self] }) { cluster in
            _ = try await cluster.hub.start(Self.tree).result.get()
            #expect(try await counts(cluster) == [1, 1, 1])
            try await body(cluster)
        }
    }

    private func counts(_ cluster: TestCluster) async throws -> [Int] {
        var counts: [Int] = []
        for child in Self.tree { counts.append(try await cluster.hub.process(child.id, as: Tally.self).add()) }
        return counts
    }

    private func code(of work: () async throws -> Void) async -> HubError.Code? {
        await #expect(throws: HubError.self) { try await work() }?.code
    }

    @Test("a tree keeps its states through a move and a power cut, and loses them with its root's stop")
    func life() async throws {
        try await withTree { cluster in
            try await cluster.hub.move("z", to: "c")
            try await cluster.settle()
            #expect(try Self.tree.map { try cluster.host(of: $0.id) } == ["c", "c", "c"])
            try await cluster.restartAll(crashing: true)
            #expect(try await counts(cluster) == [2, 2, 2])
            #expect(cluster.hub.knownChildren(of: "z").map(\.id) == ["m"])
            try await cluster.hub.stop("z")
            _ = try await cluster.hub.start(Self.tree).result.get()
            #expect(try await counts(cluster) == [1, 1, 1])
        }
    }

    @Test(
        "the children of a temporary parent end when it loses its node", .needs(.fullRun),
        arguments: [TestStore.none, .shared])
    func orphans(store: TestStore) async throws {
        try await withTestCluster(store: store, configure: { $0.processes = [Tally.self] }) { cluster in
            try await cluster.hub.start(Tally.self, id: "z", restart: .temporary)
            _ = try await cluster.hub.start(Array(Self.tree.dropFirst())).result.get()
            try await cluster.crash(cluster.host(of: "z"))
            try await eventually { cluster.hub.knownChildren().isEmpty }
        }
    }

    @Test("a descendant that stops its root does not wait for itself", arguments: [TestStore.none, .shared])
    func fromBelow(store: TestStore) async throws {
        try await withTree(store: store) { cluster in
            try await cluster.hub.process("a", as: Tally.self).stop("z")
            try await eventually { cluster.hub.knownChildren().isEmpty }
        }
    }

    @Test("the parent is no part of the metadata, and outlasts its update")
    func hidden() async throws {
        try await withTree(store: .none) { cluster in
            let hub = cluster.hub
            #expect(hub.knownChild("m")?.metadata == ["own": 1] && hub.specification(of: "m") == Self.tree[1])
            #expect(try await hub.process("m", as: Tally.self).keys() == ["own"])
            try await hub.update("m", metadata: [:])
            #expect(hub.knownChild("m")?.metadata == [:] && hub.knownChild("m")?.parent == "z")
            #expect(await code { try await hub.update("z", metadata: ["$hub.parent": "m"]) } == .invalidName)
        }
    }

    @Test("the largest metadata fits beside the longest parent, and what cannot work is refused")
    func refusals() async throws {
        try await withTree(store: .none) { cluster in
            let hub = cluster.hub
            func text(_ count: Int) -> [String: MetadataValue] { ["k": .string(String(repeating: "x", count: count))] }
            func refusal(_ child: Child) async -> HubError.Code? {
                try? await hub.start([child]).result.errors.first?.error.code
            }
            let long = ChildID(String(repeating: "p", count: 255))
            try await hub.start(Tally.self, id: long)
            try await hub.start(Tally.self, id: "full", parent: long, metadata: text(3_573))
            #expect(await refusal(Child(Tally.self, id: "x", parent: long, metadata: text(3_574))) == .tooLarge)
            #expect(await code { try await hub.update("full", metadata: text(4_000)) } == .invalidConfiguration)
            #expect(await code { try await hub.move("m", to: "a") } == .invalidConfiguration)
            #expect(await refusal(Child(Tally.self, id: "x", parent: "nobody")) == .unknownProcess)
            #expect(await refusal(Child(Tally.self, id: "x", parent: "")) == .invalidName)
            var sleeper = Child(Tally.self, id: "x", parent: "z")
            sleeper.idle = .seconds(1)
            for child in [
                sleeper, Child(Tally.self, id: "x", parent: "x"), Child(Tally.self, id: "x", parent: "z", on: ["a"]),
            ] {
                #expect(await refusal(child) == .invalidConfiguration)
            }
        }
    }

    @Test("a hub with replicas refuses a parent")
    func replicas() async throws {
        try await withTestCluster(store: .shared) {
            $0.processes = [Tally.self]
            $0.redundancy = .replicated(2)
        } body: { cluster in
            let errors = try await cluster.hub.start(Array(Self.tree.prefix(2))).result.errors
            #expect(errors.map(\.child) == ["m"] && errors.first?.error.message.contains("replicas") == true)
        }
    }

    @Test(
        "a restore brings a tree back, and refuses to lose a child or to bring one without its parent",
        .needs(.fullRun),
        arguments: [TestStore.shared, .perNode])
    func restore(store: TestStore) async throws {
        let path = FileManager.default.temporaryDirectory.appendingPathComponent("tree-\(UUID())").path
        defer { try? FileManager.default.removeItem(atPath: path) }
        try await withTree(store: store) { cluster in
            let hub = cluster.hub
            try await hub.start(Tally.self, id: "fleeting", restart: .temporary)
            try await hub.start(Tally.self, id: "left-out", parent: "fleeting")
            try await cluster.settle()
            #expect(try await hub.backup(to: path) == 3)
            _ = try await counts(cluster)
            func restore(_ options: RestoreOptions) async throws {
                _ = try await hub.restoreBackup(from: path, options: options)
            }
            #expect(await code { try await restore(RestoreOptions(existing: .overwrite, only: "z")) } == .refused)
            try await restore(RestoreOptions(existing: .overwrite))
            #expect(try await counts(cluster) == [2, 2, 2])
            try await hub.stop("z")
            #expect(await code { try await restore(RestoreOptions(only: "m")) } == .refused)
            try await restore(RestoreOptions())
            try await cluster.restartAll()
            #expect(try await counts(cluster) == [2, 2, 2])
            #expect(cluster.hub.knownChild("a")?.parent == "m")
        }
    }

    @Test("an erasure of the root erases its descendants")
    func erase() async throws {
        try await withTree { cluster in
            try await cluster.hub.start(Tally.self, id: "sibling", parent: "z")
            try await cluster.hub.erase("z")
            #expect(cluster.hub.knownChildren().isEmpty)
            _ = try await cluster.hub.start(Self.tree).result.get()
            #expect(try await counts(cluster) == [1, 1, 1])
        }
    }
}
