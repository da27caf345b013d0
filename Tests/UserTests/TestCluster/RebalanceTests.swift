// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("The load balancer's costs and rebalancing", .live)
struct RebalanceTests {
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

    private static let ids = (0..<12).map { ChildID("x-\($0)") }

    private func withBalancer(nodes: Int, _ body: (TestCluster) async throws -> Void) async throws {
        try await withTestCluster(nodes: nodes, store: .shared) {
            $0.processes = [Tally.self]
            $0.distribution = .loadBalancer()
        } body: {
            try await body($0)
        }
    }

    private func spread(_ cluster: TestCluster) throws -> [Int] {
        let hosts = try Self.ids.map { try cluster.host(of: $0) }
        return cluster.nodes.map { node in hosts.count { $0 == node } }
    }

    @Test("a rebalancing fills the node that a rolling deploy has left empty, and keeps the states")
    func deploy() async throws {
        try await withBalancer(nodes: 3) { cluster in
            for id in Self.ids { _ = try await cluster.hub.start(Tally.self, id: id, 0).add() }
            for node in cluster.nodes { try await cluster.restart(node) }
            let before = try spread(cluster)
            let planned = try await cluster.hub.rebalance(dryRun: true).moves
            #expect(try before.last == 0 && spread(cluster) == before)
            #expect(planned.count == before.reduce(0) { $0 + max(0, $1 - 4) })
            #expect(try await cluster.hub.rebalance(deadline: .seconds(60)).get() == planned)
            try await cluster.settle()
            #expect(try spread(cluster) == [4, 4, 4])
            #expect(try await cluster.hub.rebalance().get().isEmpty)
            for id in Self.ids { #expect(try await cluster.hub.process(id, as: Tally.self).add() == 2) }
        }
    }

    @Test("a rebalancing respects weights, and a cancelled one lists what it has left out")
    func weights() async throws {
        try await withBalancer(nodes: 1) { cluster in
            try await cluster.hub.start(Self.ids.map { Child(Tally.self, id: $0, 0) }).result.get()
            _ = try await cluster.addNode(traits: NodeTraits(weight: 3))
            let cancelled = try await Task { [hub = cluster.hub] in
                withUnsafeCurrentTask { $0?.cancel() }
                return try await hub.rebalance()
            }.value
            #expect(
                cancelled.moves.isEmpty
                    && cancelled.failures.map(\.error.code) == Array(repeating: .cancelled, count: 9))
            try await cluster.hub.rebalance(deadline: .seconds(60)).get()
            try await cluster.settle()
            #expect(try spread(cluster) == [3, 9])
        }
    }

    @Test("a cost must make sense, is no part of the metadata, and outlasts updates, a power cut and a restore")
    func cost() async throws {
        let path = FileManager.default.temporaryDirectory.appendingPathComponent("cost-\(UUID())").path
        defer { try? FileManager.default.removeItem(atPath: path) }
        try await withBalancer(nodes: 2) { cluster in
            for cost in [0, -1, 1_000_001, .max] {
                let error = await #expect(throws: HubError.self) {
                    try await cluster.hub.start(Tally.self, id: "x", 0, cost: cost)
                }
                #expect(error?.code == .invalidConfiguration)
            }
            _ = try await cluster.hub.start(Tally.self, id: "x", 0, cost: 20, metadata: ["own": 1]).add()
            #expect(cluster.hub.knownChild("x")?.metadata == ["own": 1])
            try await cluster.hub.update("x", metadata: [:])
            try await cluster.hub.start(Tally.self, id: "x", 7, options: StartOptions(existing: .update))
            try await cluster.restartAll(crashing: true)
            #expect(try await cluster.hub.backup(to: path) == 1)
            try await cluster.hub.stop("x")
            _ = try await cluster.hub.restoreBackup(from: path)
            let child = try #require(cluster.hub.specification(of: "x"))
            #expect(child.cost == 20 && child.metadata.isEmpty)
        }
    }

    @Test("another distribution refuses a rebalancing, and says why")
    func refusal() async throws {
        try await withTestCluster(nodes: 1, configure: { $0.processes = [Tally.self] }) { cluster in
            let error = await #expect(throws: HubError.self) { try await cluster.hub.rebalance(dryRun: true) }
            #expect(error?.code == .invalidConfiguration && error?.description.contains("hashing") == true)
        }
    }
}
