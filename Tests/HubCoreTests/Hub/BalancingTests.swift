// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@testable import HubCore

@Suite("HubMachine, with the load balancer", .serialized, .computing)
struct BalancingTests {
    private static let names: [NodeName] = ["a", "b", "c", "d"]

    /// Starts the children on `a` alone. Then the other nodes join.
    private func cluster(
        _ count: Int, with children: [Child], movesOnJoin: Bool = false, pinning pinned: [ChildID] = []
    ) -> HubCluster {
        let cluster = HubCluster()
        cluster.settings.distribution = .loadBalancer(movesOnJoin: movesOnJoin)
        cluster.labels = ["a": ["old": "yes"]]
        cluster.boot("a")
        cluster.view(of: ["a"])
        cluster.run(.seconds(2))
        finish([cluster.start(children, on: "a")], cluster)
        finish(pinned.map { id in cluster.ask("a") { .moveAsked($0, id, to: "a", deadline: .seconds(5)) } }, cluster)
        for name in Self.names[1..<count] { cluster.boot(name) }
        cluster.view(of: Array(Self.names.prefix(count)))
        cluster.run(.seconds(10))
        return cluster
    }

    private func children(_ prefix: String, _ count: Int, _ change: (inout Child) -> Void = { _ in }) -> [Child] {
        (0..<count).map { number in
            var child = Child(id: ChildID("\(prefix)-\(number)"), kind: "ok")
            change(&child)
            return child
        }
    }

    private func finish(_ operations: [UInt64], _ cluster: HubCluster) {
        #expect(cluster.run(.seconds(20)) { operations.allSatisfy { cluster.finished[$0] != nil } })
        cluster.run(.seconds(1))
        #expect(cluster.faults == [])
    }

    private func spread(_ cluster: HubCluster) -> [Int] {
        cluster.live.map { ($0.name, $0.running.count) }.sorted(by: <).map(\.1)
    }

    private func plan(_ cluster: HubCluster) throws -> [RebalanceMove] {
        try cluster["b"].machine.rebalancing().get().moves
    }

    private func perform(_ moves: [RebalanceMove], _ cluster: HubCluster) {
        let asked = moves.map { move in
            cluster.ask("b") { .rebalanceAsked($0, move.id, to: move.to, deadline: .seconds(10)) }
        }
        finish(asked, cluster)
    }

    @Test("a full node gets nothing, whether the starts come as one batch or all at once", arguments: [true, false])
    func fills(isBatch: Bool) {
        let cluster = cluster(3, with: children("old", 60))
        let new = children("new", 60)
        finish(isBatch ? [cluster.start(new, on: "a")] : new.map { cluster.start([$0], on: "b") }, cluster)
        #expect(spread(cluster) == [60, 30, 30])
    }

    @Test("a cost and a tree weigh on their node, and a stopped or refused child does not")
    func costs() {
        let cluster = cluster(
            2, with: children("root", 1) + children("leaf", 2) { ($0.parent, $0.cost) = ("root-0", 5) })
        finish(
            [cluster.start(children("orphan", 1) { $0.parent = "none" }, on: "b", StartOptions(deadline: .seconds(1)))],
            cluster)
        #expect(cluster["b"].machine.registry.costs.cost(below: "none") == 0)
        finish([cluster.start(children("x", 13), on: "b")], cluster)
        #expect(spread(cluster) == [4, 12])
        finish([cluster.stop(["root-0"], on: "b")], cluster)
        finish([cluster.start(children("y", 11), on: "b")], cluster)
        #expect(spread(cluster) == [12, 12])
    }

    @Test("the children of a lost or drained node even the others out", arguments: [true, false])
    func lost(isCrash: Bool) {
        let cluster = cluster(2, with: children("x", 60))
        finish([cluster.start(children("y", 15), on: "a")], cluster)
        for name in Self.names[2...] { cluster.boot(name) }
        cluster.view(of: Self.names)
        cluster.run(.seconds(5))
        if isCrash { cluster.kill("a") } else { cluster.post(.drainAsked(deadline: .seconds(25)), to: "a") }
        cluster.view(of: isCrash ? ["b", "c", "d"] : Self.names, draining: isCrash ? [] : ["a"])
        cluster.run(.seconds(15))
        #expect(spread(cluster).suffix(3) == [25, 25, 25] && cluster.faults == [])
    }

    @Test("a rebalancing leaves pins and requirements alone, pins nothing, and then has nothing to do")
    func rebalances() throws {
        let bound = children("bound", 3) { $0.requires = ["old": "yes"] }
        let pinned = children("pinned", 3)
        let tree = children("root", 1) + children("leaf", 3) { $0.parent = "root-0" }
        let cluster = cluster(2, with: bound + pinned + tree + children("x", 14), pinning: pinned.map(\.id))
        perform(try plan(cluster), cluster)
        #expect(try spread(cluster) == [12, 12] && plan(cluster).isEmpty)
        #expect(tree.allSatisfy { cluster.hosts(of: $0.id) == ["b"] })
        for name in Self.names[2...] { cluster.boot(name) }
        cluster.view(of: Self.names)
        cluster.run(.seconds(5))
        perform(try plan(cluster), cluster)
        #expect(spread(cluster) == [6, 6, 6, 6])
        #expect((bound + pinned).allSatisfy { cluster.hosts(of: $0.id) == ["a"] })
    }

    @Test("a pin that comes after the plan wins")
    func latePin() throws {
        let cluster = cluster(2, with: children("x", 2))
        let moves = try plan(cluster)
        let id = try #require(moves.first?.id)
        finish([cluster.ask("a") { .moveAsked($0, id, to: "a", deadline: .seconds(5)) }], cluster)
        perform(moves, cluster)
        #expect(spread(cluster) == [2, 0])
    }

    @Test("with movesOnJoin, joiners get their share, and a pinned child stays")
    func joins() {
        let pinned = children("z", 5)
        let cluster = cluster(3, with: children("x", 25) + pinned, movesOnJoin: true, pinning: pinned.map(\.id))
        #expect(spread(cluster) == [10, 10, 10] && pinned.allSatisfy { cluster.hosts(of: $0.id) == ["a"] })
    }

    @Test("a child counts on the node that runs it, if the chosen one turns out to lack its kind")
    func lacking() throws {
        let cluster = cluster(2, with: children("x", 10))
        cluster.settings.kinds = ["other"]
        cluster.boot("c")
        cluster.view(of: ["a", "b", "c"])
        cluster.run(.seconds(5))
        finish([cluster.start(children("y", 10), on: "a")], cluster)
        #expect(Self.names.prefix(3).map(cluster["a"].machine.registry.costs.cost(on:)) == spread(cluster))
        perform(try plan(cluster), cluster)
        #expect(spread(cluster) == [10, 10, 0])
    }

    @Test("a rebalancing is refused while a member runs 1.6")
    func older() {
        let cluster = cluster(2, with: children("x", 2))
        cluster.boot("c")
        cluster.pretendOlder("c")
        cluster.view(of: ["a", "b", "c"])
        cluster.run(.seconds(5))
        #expect(throws: HubError.self) { try plan(cluster) }
    }
}
