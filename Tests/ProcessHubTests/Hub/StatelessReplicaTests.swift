// SPDX-License-Identifier: Apache-2.0

import HubStores
import ProcessHub
import TestSupport
import Testing

@Suite("Replicas of a kind that is not Replicated", .live)
struct StatelessReplicaTests {
    @Test("a Handover process moves with its state when its node leaves", arguments: [2, 3])
    func leaves(copies: Int) async throws {
        let store = MemoryStore()
        try await Cluster.run(3) {
            ($0.processes, $0.redundancy, $0.store) = ([Meter.self], .replicated(copies), store)
        } body: { cluster in
            #expect(try await cluster.hubs[0].start(Meter.self, id: "m").add(1) == 1)
            try await cluster.agree(on: ["m"])
            let host = cluster.hubs[0].knownChild("m")?.host?.node
            let other = try #require(cluster.hubs.first { $0.node.name != host })
            try #require(cluster.nodes.first { $0.name == host }).leave()
            try await eventually { other.members.count == 2 }
            #expect(try await other.process("m", as: Meter.self).add(1) == 2)
            #expect(try other.replicas("m", as: Meter.self).count == 2)
        }
    }
}
