// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import ProcessHub
import Synchronization
import TestSupport
import Testing

@Suite("Required labels", .live)
struct RequiredLabelTests {
    distributed actor Tally: Handover {
        private var count = 0

        init(_: Int, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        distributed func add() -> Int {
            count += 1
            return count
        }

        func prepareHandoverState() -> Int { count }
        func alterHandoverState(_ received: Int) { count = received }
    }

    /// Notes the nodes that have made an instance or a replica.
    distributed actor Witness: HubProcess {
        static let systems = Mutex<Set<ObjectIdentifier>>([])

        init(_: NoArguments, actorSystem: HubActorSystem) {
            self.actorSystem = actorSystem
            Self.systems.withLock { _ = $0.insert(ObjectIdentifier(actorSystem)) }
        }
    }

    private static let europe = ["region": "eu"]
    private static let child = Child(Tally.self, id: "x", 0, requires: europe, metadata: ["own": 1])

    /// Starts the child on a node in Europe, beside two others.
    private func withChild(store: TestStore, _ body: (TestCluster, NodeName, Tally) async throws -> Void) async throws {
        try await withTestCluster(nodes: 2, store: store, configure: { $0.processes = [Tally.self] }) { cluster in
            let node = try await cluster.addNode(traits: NodeTraits(labels: Self.europe))
            _ = try await cluster.hub.start([Self.child]).result.get()
            let tally = try cluster.hub.process("x", as: Tally.self)
            #expect(try await tally.add() == 1 && cluster.host(of: "x") == node)
            try await body(cluster, node, tally)
        }
    }

    @Test("a process waits with its state when the last fit node leaves", arguments: [TestStore.shared, .perNode])
    func waits(store: TestStore) async throws {
        try await withChild(store: store) { cluster, node, tally in
            try await cluster.leave(node)
            #expect(cluster.hub.knownChild("x").map { $0.host == nil } == true)
            let next = try await cluster.addNode(traits: NodeTraits(labels: Self.europe))
            #expect(try await tally.add() == 2 && cluster.host(of: "x") == next)
        }
    }

    @Test("a stop of a waiting process erases its state")
    func stop() async throws {
        try await withChild(store: .shared) { cluster, node, tally in
            try await cluster.crash(node)
            try await cluster.hub.stop("x")
            try await cluster.hub.start(Tally.self, id: "x", 0)
            #expect(try await tally.add() == 1)
        }
    }

    @Test("the requirement is no part of the metadata, and outlasts updates, a power cut and a restore")
    func lasts() async throws {
        let path = FileManager.default.temporaryDirectory.appendingPathComponent("labels-\(UUID())").path
        defer { try? FileManager.default.removeItem(atPath: path) }
        try await withChild(store: .shared) { cluster, node, _ in
            #expect(cluster.hub.knownChild("x")?.metadata == ["own": 1])
            #expect(cluster.hub.specification(of: "x") == Self.child)
            try await cluster.hub.update("x", metadata: [:])
            try await cluster.hub.start(Tally.self, id: "x", 7, options: StartOptions(existing: .update))
            try await cluster.restartAll(crashing: true)
            #expect(try await cluster.hub.backup(to: path) == 1)
            try await cluster.hub.stop("x")
            _ = try await cluster.hub.restoreBackup(from: path)
            #expect(try await cluster.hub.process("x", as: Tally.self).add() == 2)
            #expect(cluster.hub.specification(of: "x") == Child(Tally.self, id: "x", 7, requires: Self.europe))
            #expect(try cluster.host(of: "x") == node)
        }
    }

    @Test("replicas are only on fit nodes")
    func replicas() async throws {
        try await withTestCluster(nodes: 2, store: .shared) {
            $0.processes = [Tally.self, Witness.self]
            $0.redundancy = .replicated(3)
        } body: { cluster in
            var fit: [NodeName] = []
            for _ in 0..<2 { fit.append(try await cluster.addNode(traits: NodeTraits(labels: Self.europe))) }
            let tally = try await cluster.hub.start(Tally.self, id: "x", 0, requires: Self.europe)
            #expect(try await tally.add() == 1)
            try await cluster.hub.start(Witness.self, id: "w", requires: Self.europe)
            try await cluster.settle()
            let systems = try Set(fit.map { ObjectIdentifier(try cluster.hub(on: $0).node.actorSystem) })
            try await eventually { Witness.systems.withLock { $0 == systems } }
            try await cluster.crash(cluster.host(of: "x"))
            #expect(try await tally.add() == 2 && fit.contains(cluster.host(of: "x")))
        }
    }

    @Test("the largest requirement fits beside the largest metadata, and what cannot work is refused")
    func refusals() async throws {
        try await withTestCluster(nodes: 1) {
            $0.processes = [Tally.self]
            $0.distribution = .guided
        } body: { cluster in
            let labels = Dictionary(uniqueKeysWithValues: (0..<8).map { ("k\($0)", String(repeating: "v", count: 46)) })
            let node = try await cluster.addNode(traits: NodeTraits(labels: labels))
            func refusal(_ change: (inout Child) -> Void) async -> HubError.Code? {
                var child = Child(Tally.self, id: "x", 0, on: [node], requires: labels)
                change(&child)
                do { return try await cluster.hub.start([child]).result.errors.first?.error.code } catch {
                    return error.code
                }
            }
            func text(_ count: Int) -> [String: MetadataValue] { ["k": .string(String(repeating: "x", count: count))] }
            #expect(await refusal { $0.requires["k0"]? += "v" } == .tooLarge)
            #expect(await refusal { $0.metadata = text(3_574) } == .tooLarge)
            #expect(await refusal { $0.idle = .seconds(1) } == .invalidConfiguration)
            #expect(await refusal { ($0.parent, $0.nodes) = ("y", []) } == .invalidConfiguration)
            #expect(await refusal { $0.nodes = ["a"] } == .invalidConfiguration)
            #expect(await refusal { $0.metadata = text(3_573) } == nil)
            let error = await #expect(throws: HubError.self) { try await cluster.hub.move("x", to: "a") }
            #expect(try error?.code == .invalidConfiguration && cluster.host(of: "x") == node)
        }
    }
}
