// SPDX-License-Identifier: Apache-2.0

import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("Deferrals in trees, updates and drains", .live)
struct DeferralTests {
    private let script = Script()

    /// Runs the tree on `a`, where `holder` defers its moves until it is called again.
    private func deferring(_ holder: ChildID, _ body: (TestCluster) async throws -> Void) async throws {
        script.on(.run, of: holder) { [log = script.log] context in
            let time = try await context.moveIsDue()
            if time <= .seconds(600), context.timeUntilMove != nil { log.add("is told") }
        }
        try await script.run { cluster in
            try await cluster.hub.move("root", to: "a")
            try await cluster.settle()
            script.on(.call, of: holder) { $0.deferMoves(atMost: .seconds(600)) }
            try await cluster.hub.branch(holder).act()
            script.on(.call, of: holder) { $0.allowMoves() }
            _ = script.log.take()
            try await body(cluster)
        }
    }

    private func hosts(_ cluster: TestCluster) -> Set<NodeName?> {
        Set(cluster.hub.knownChildren().map { $0.host?.node })
    }

    @Test(
        "a deferral by any process holds its whole tree, and a move says so", arguments: ["root", "leaf"] as [ChildID])
    func tree(holder: ChildID) async throws {
        try await deferring(holder) { cluster in
            let hub = cluster.hub
            let error = await #expect(throws: HubError.self) {
                try await hub.move("root", to: "b", deadline: .seconds(1))
            }
            #expect(error?.code == .deferred && error?.outcome == .unknown)
            try await hub.start(Branch.self, id: "new", 1, parent: "mid")
            #expect(hosts(cluster) == ["a"] && script.log.lines.contains("is told"))
            try await hub.branch(holder).act()
            try await eventually { hosts(cluster) == ["b"] }
        }
    }

    @Test("an update waits for a deferral, or fails and changes nothing")
    func update() async throws {
        try await deferring("twig") { cluster in
            let hub = try cluster.hub(on: "b")
            @Sendable func update(within deadline: Duration) async throws {
                try await hub.start(
                    Branch.self, id: "twig", 2, parent: "root", options: .init(deadline: deadline, existing: .update))
            }
            let error = await #expect(throws: HubError.self) { try await update(within: .seconds(1)) }
            #expect(error?.code == .deferred && error?.outcome == .notExecuted)
            #expect(script.finished(.`init`).isEmpty && script.log.lines.contains("is told"))
            async let second: Void = update(within: .seconds(60))
            try await Task.sleep(for: .milliseconds(100))
            #expect(try hub.specification(of: "twig")?.arguments(of: Branch.self) == 1)
            try await hub.branch("twig").act()
            try await second
            #expect(script.finished(.`init`) == ["twig"])
        }
    }

    @Test("a drain that cannot wait moves the whole tree, and names the deferral")
    func drain() async throws {
        try await deferring("leaf") { cluster in
            let receipt = try await cluster.hub(on: "a").node.drain(deadline: .milliseconds(6_500))
            #expect(receipt.moved.count == 4 && receipt.overruled.map(\.child) == ["leaf"])
        }
    }
}
