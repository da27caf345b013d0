// SPDX-License-Identifier: Apache-2.0

import ProcessHub
import TestSupport
import Testing

@Suite("Settings together", .live)
struct SettingsTests {
    @Test("a node without seeds has quorum from the start, and never reports a partition")
    func withoutSeeds() async throws {
        let (node, journal) = (testNode("a"), Journal())
        let hub = try Hub("h", on: node) {
            $0.processes = [Bench.self]
            $0.partition = .majority
            $0.hooks = [.on(.partitionChanged, id: "note") { journal.note("\($0)") }]
        }
        try await running(node) {
            try await hub.whenReady()
            #expect(hub.members.map(\.name) == ["a"] && !hub.isPartitioned)
            try await hub.start(Bench.self, id: "c", .init())
        }
        #expect(journal.entries.isEmpty)
    }

    @Test("replicas are on the listed nodes in their order, also after a move")
    func guidedReplicas() async throws {
        try await Cluster.run(4) {
            $0.processes = [Bench.self]
            $0.distribution = .guided
            $0.redundancy = .replicated(3)
        } body: { cluster in
            let hub = cluster.hubs[0]
            func nodes(of id: ChildID) throws -> [NodeName] { try hub.replicas(id, as: Bench.self).map(\.node) }
            let lists: [[NodeName]] = [["d", "b", "c", "a"], ["c", "b"], ["b"], ["c", "d", .anywhere]]
            let children = lists.enumerated().map { Child(Bench.self, id: ChildID("c-\($0)"), .init(), on: $1) }
            try await hub.start(children).result.get()
            #expect(try nodes(of: "c-0") == ["d", "b", "c"] && nodes(of: "c-1") == ["c", "b"])
            #expect(try nodes(of: "c-2") == ["b"])
            #expect(try nodes(of: "c-3").count == 3 && nodes(of: "c-3").starts(with: ["c", "d"]))
            try await hub.move("c-1", to: "a")
            #expect(try nodes(of: "c-1") == ["a", "c", "b"])
        }
    }

    @Test("a temporary child ends with its node although no other node may run it", arguments: [false, true])
    func guidedTemporary(leaves: Bool) async throws {
        try await Cluster.run(3) {
            $0.processes = [Bench.self]
            $0.distribution = .guided
        } body: { cluster in
            let hub = cluster.hubs[0]
            let ids = (1...10).map { ChildID("t-\($0)") }
            let children = ids.map { Child(Bench.self, id: $0, .init(), on: ["c"], restart: .temporary) }
            let others = [
                Child(Bench.self, id: "waits", .init(), on: ["c"]),
                Child(Bench.self, id: "stays", .init(), on: ["b"], restart: .temporary),
            ]
            try await hub.start(children + others).result.get()
            cluster.nodes[1].cordon()
            if leaves { cluster.nodes[2].leave() } else { await cluster.hubs[2].crash() }
            for hub in cluster.hubs.prefix(2) {
                try await eventually(within: 30) { Set(hub.knownChildren().map(\.id)) == ["waits", "stays"] }
            }
            #expect(await failure { try await hub.process("t-1", as: Bench.self).value }?.code == .unknownProcess)
            #expect(try await hub.process("stays", as: Bench.self).value == 0)
        }
    }

    @Test("results and lookups list every active instance", arguments: RedundancyModel.allCases)
    func activeInstances(model: RedundancyModel) async throws {
        try await Cluster.run(3) {
            $0.processes = [Bench.self]
            $0.redundancy = .replicated(2, model: model)
            $0.authority = nil
        } body: { cluster in
            let hub = cluster.hubs[0]
            let child = Child(Bench.self, id: "c", .init(), metadata: ["n": 1], tags: ["t"])
            let result = try await hub.start([child]).result
            let active = try hub.replicas("c", as: Bench.self).filter { $0.role == .active }.map(\.node)
            #expect(active.count == (model == .activeActive ? 2 : 1) && result.nodes == active)
            let entries = [
                hub.knownChild("c"), hub.knownChildren().first, hub.knownChildren(tagged: "t").first,
                hub.knownChildren(with: ["n": 1]).first,
            ]
            #expect(entries.allSatisfy { $0?.hosts.map(\.node) == active })
            #expect(cluster.nodes.map(\.name).filter { !hub.knownChildren(on: $0).isEmpty } == active.sorted())
            #expect(try await hub.stop(["c"]).result.nodes == active)
        }
    }
}
