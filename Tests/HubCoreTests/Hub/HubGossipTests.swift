// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

/// Hubs in which each node tells a few others what changes.
@Suite("HubMachine, gossip", .computing)
struct HubGossipTests {
    private static let names = (10..<18).map { NodeName("n\($0)") }
    private let children = (0..<12).map { Child(id: ChildID("c-\($0)"), kind: "cart") }
    private var ids: [ChildID] { children.map(\.id) }

    /// Zones of three: everybody tells its own, and the first node of each the first ones of the others.
    struct ByZone: SynchronizationStrategy {
        func recipients(of node: Member, among members: [Member]) -> [NodeName] {
            let zones = members.indices.filter { $0 % 3 == 0 }.map { members[$0..<min($0 + 3, members.count)] }
            let near = zones.first { $0.contains { $0.name == node.name } } ?? []
            return near.map(\.name) + (near.first?.name == node.name ? zones.compactMap(\.first?.name) : [])
        }
    }

    private func cluster(
        _ strategy: any SynchronizationStrategy, pubSub: Int = 0, loss: Double = 0, on names: [NodeName] = names
    ) -> HubCluster {
        let cluster = HubCluster(seed: 3)
        cluster.settings.handovers = ["cart"]
        for (place, name) in names.enumerated() {
            cluster.settings.synchronization = place < pubSub ? .pubSub() : strategy
            cluster.boot(name)
        }
        cluster.view(of: names)
        cluster.run(.milliseconds(1_200))
        cluster.weather.loss = loss
        return cluster
    }

    /// Rounds come each 15 seconds: what is known everywhere before the first was told and passed on.
    private func expectNews(_ cluster: HubCluster, within limit: Duration = .seconds(1)) {
        let start = cluster.start(children, on: "n10")
        #expect(cluster.run(limit) { cluster.runsOnceEverywhere(ids) })
        #expect(cluster.run(limit) { cluster.finished[start] == false })
        let stop = cluster.stop(ids, on: "n15")
        #expect(cluster.run(limit) { cluster.areGone(ids) })
        #expect(cluster.run(limit) { cluster.finished[stop] == false })
        #expect(cluster.faults == [])
    }

    @Test("starts and stops reach all nodes quickly with a small fanout")
    func news() { expectNews(cluster(.gossip(fanout: 3))) }

    @Test("starts and stops reach all nodes with a custom strategy")
    func ownStrategy() { expectNews(cluster(ByZone())) }

    @Test("broadcasting nodes and gossiping nodes form one cluster")
    func mixed() { expectNews(cluster(.gossip(fanout: 2), pubSub: 4)) }

    @Test("lost updates are resent")
    func loss() { expectNews(cluster(.gossip(fanout: 2), loss: 0.2), within: .seconds(10)) }

    @Test("children move to a node that joins, with their states, as quickly as ever")
    func moves() {
        let cluster = cluster(.gossip(fanout: 2), on: Array(Self.names.dropLast()))
        cluster.start(children, on: "n10")
        #expect(cluster.run(.seconds(1)) { cluster.runsOnceEverywhere(ids) })
        for id in ids { _ = cluster.increment(id) }
        cluster.boot("n17")
        cluster.view(of: Self.names)
        #expect(cluster.run(.seconds(3)) { !cluster["n17"].running.isEmpty && cluster.runsOnceEverywhere(ids) })
        #expect(ids.allSatisfy { cluster.counts(of: $0) == [1] })
        #expect(cluster.faults == [])
    }
}
