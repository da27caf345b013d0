// SPDX-License-Identifier: Apache-2.0

import DemoProcesses
import Foundation
import ProcessHub
import TestSupport
import Testing

@Suite("phub rebalance", .live)
struct RebalanceCommandTests {
    @Test("it shows its moves, makes them, and then has none")
    func moves() async throws {
        try await AdminCluster.run(["a", "b"], configure: { $0.distribution = .loadBalancer() }) { cluster in
            let hub = cluster.hubs[0]
            #expect(try await cluster.phub("cordon", "b").status == 0)
            try await eventually { hub.members.last?.service != .inService }
            try await hub.start(["x", "y"].map { Child(Counter.self, id: $0, .init()) }).result.get()
            try await hub.move("y", to: "a")
            #expect(try await cluster.phub("uncordon", "b").status == 0)
            try await eventually { try await hub.rebalance(dryRun: true).moves.count == 1 }
            let preview = try await cluster.phub("rebalance", "--dry-run")
            #expect(preview.output == "x: from a to b\nnothing was changed; 1 would be moved\n")
            #expect(try await cluster.phub("rebalance").output == "x: from a to b\n1 moved\n")
            #expect(hub.knownChild("x")?.host?.node == "b")
            #expect(try await cluster.phub("rebalance").output == "0 moved\n")
        }
    }

    @Test("it fails under another distribution")
    func refusal() async throws {
        try await AdminCluster.run { cluster in
            let refused = try await cluster.phub("rebalance")
            #expect(refused.status == 1 && refused.output.contains("`.loadBalancer()`"), "\(refused)")
        }
    }
}
