// SPDX-License-Identifier: Apache-2.0

import HubCore
import ProcessHub
import TestSupport
import Testing

/// What users of process hubs expect of one, on one node and on three.
@Suite("Hub introspection", .live)
struct HubScenarioTests {
    @Test(
        "children, members and states are the same from every node",
        arguments: [1, 3])
    func views(count: Int) async throws {
        try await Cluster.run(count) { cluster in
            let hub = cluster.hubs[0]
            #expect(hub.knownChildren().isEmpty && !hub.isPartitioned)
            #expect(hub.members.map(\.name) == cluster.nodes.map(\.name))
            let operation = hub.start([Child(Bench.self, id: "a text", .init(start: 3), tags: ["t"])])
            #expect(try await operation.result.ids == ["a text"])
            #expect(try await operation.result.ids == ["a text"])
            try await cluster.agree(on: ["a text"])
            for hub in cluster.hubs {
                #expect(hub.knownChild("a text") != nil && hub.knownChild("another") == nil)
                #expect(cluster.nodes.flatMap { hub.knownChildren(on: $0.name) } == hub.knownChildren())
                let made = try #require(hub.specification(of: "a text"))
                #expect(made.kind == Bench.kind && made.tags == ["t"])
                #expect(try made.arguments(of: Bench.self)?.start == 3)
                try await eventually { !hub.isRedistributing }
            }
            #expect(try await hub.stop(["a text"]).result.ids == ["a text"])
            try await cluster.agree(on: [])
        }
    }

    @Test("a hub refuses an invalid configuration and stops only once")
    func ends() async throws {
        let node = testNode("a")
        #expect(throws: HubError.self) { try Hub("", on: node) }
        let hub = try Hub("h", on: node) { $0.processes = [Bench.self] }
        #expect(throws: HubError.self) { try Hub("h", on: node) }
        try await running(node) {
            _ = try await hub.start(Bench.self, id: "b", .init())
            await hub.shutDown()
            await hub.shutDown()
            #expect(await failure { try await hub.start(Bench.self, id: "c", .init()) }?.code == .nodeStopped)
            _ = try Hub("h", on: node)
        }
    }
}
