// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@testable import HubCore

@Suite("HubMachine, with a grace period for a lost node", .serialized, .computing)
struct GracePeriodTests {
    private static let ids = (0..<24).map { ChildID("x-\($0)") }
    private static let strategies: [any DistributionStrategy] = [RendezvousHashing(), .loadBalancer()]

    /// Three nodes with children that wait for a minute, and those of them that run on `c`.
    private func cluster(strategy: Int = 0) -> (HubCluster, [ChildID]) {
        let cluster = HubCluster()
        cluster.settings.distribution = Self.strategies[strategy]
        cluster.settings.registry.lostNodeGrace = ["ok": .seconds(60)]
        for name in ["a", "b", "c"] as [NodeName] { cluster.boot(name) }
        cluster.view(of: ["a", "b", "c"])
        cluster.run(.seconds(2))
        cluster.start(Self.ids.map { Child(id: $0, kind: "ok") }, on: "a")
        cluster.run(.seconds(2))
        #expect(cluster["c"].running.count > 2)
        return (cluster, cluster["c"].running)
    }

    private func lose(_ cluster: HubCluster) {
        cluster.kill("c")
        cluster.view(of: ["a", "b"])
        cluster.run(.seconds(10))
    }

    @Test("children wait for the name, also on a node that joins meanwhile, and start there", arguments: [0, 1])
    func returns(strategy: Int) {
        let (cluster, lost) = cluster(strategy: strategy)
        lose(cluster)
        cluster.kill("b")
        cluster.boot("b")
        cluster.view(of: ["a", "b"])
        cluster.run(.seconds(20))
        #expect(
            lost.flatMap(cluster.hosts).isEmpty && cluster.runsOnceEverywhere(Self.ids.filter { !lost.contains($0) }))
        let awaited = cluster["b"].machine.awaitedForPlacement(by: lost[0], at: cluster.now)
        #expect(awaited?.hasPrefix("its lost node c to return, for at most 3") == true)
        cluster.boot("c")
        cluster.view(of: ["a", "b", "c"])
        #expect(cluster.run(.seconds(10)) { cluster["c"].running == lost && cluster.runsOnceEverywhere(Self.ids) })
        #expect(cluster.doubled.isEmpty && cluster.live.allSatisfy { $0.machine.gracePeriodEnds.isEmpty })
    }

    @Test("children start elsewhere when the time is over", arguments: [0, 1])
    func expires(strategy: Int) {
        let (cluster, lost) = cluster(strategy: strategy)
        lose(cluster)
        cluster.run(.seconds(49))
        #expect(lost.flatMap(cluster.hosts).isEmpty)
        #expect(cluster.run(.seconds(2)) { cluster.runsOnceEverywhere(Self.ids) })
    }

    @Test("a node that restarts before its old incarnation has left the view is waited for")
    func quickRestart() {
        let (cluster, lost) = cluster()
        cluster.kill("c")
        cluster.boot("c")
        for name in ["a", "b"] as [NodeName] { cluster.post(.linkUp("c", cluster["c"].incarnation), to: name) }
        cluster.view(of: ["a", "b", "c"], for: ["c"])
        cluster.run(.milliseconds(100))
        lose(cluster)
        #expect(lost.flatMap(cluster.hosts).isEmpty)
    }

    @Test("a node that has left in order is not waited for")
    func left() {
        let (cluster, _) = cluster()
        cluster.departures = [Departure("c", cluster["c"].incarnation, .left)]
        lose(cluster)
        #expect(cluster.runsOnceEverywhere(Self.ids))
    }

    @Test("a move, or a stop and a new start, end the wait of one child", arguments: [0, 1])
    func operations(strategy: Int) {
        let (cluster, lost) = cluster(strategy: strategy)
        lose(cluster)
        _ = cluster.ask("a") { .moveAsked($0, lost[0], to: "b", deadline: .seconds(10)) }
        let stop = cluster.stop([lost[1]], on: "a")
        cluster.run(.seconds(2))
        #expect(cluster.hosts(of: lost[0]) == ["b"] && HubCluster.stopped(cluster.answers[stop]?[lost[1]]))
        cluster.start([Child(id: lost[1], kind: "ok")], on: "a")
        cluster.run(.seconds(2))
        #expect(cluster.hosts(of: lost[1]).count == 1 && cluster.hosts(of: lost[2]).isEmpty)
    }

    @Test("a child of another kind does not wait, unless its root does")
    func otherKinds() {
        let (cluster, lost) = cluster()
        var leaf = Child(id: "leaf", kind: "slow")
        leaf.parent = lost[0]
        cluster.start([leaf, Child(id: "single", kind: "slow")], on: "a")
        cluster.run(.seconds(2))
        _ = cluster.ask("a") { .moveAsked($0, "single", to: "c", deadline: .seconds(10)) }
        cluster.run(.seconds(2))
        lose(cluster)
        #expect(cluster.hosts(of: "single").count == 1 && cluster.hosts(of: "leaf").isEmpty)
        #expect(cluster.run(.seconds(60)) { cluster.runsOnceEverywhere(["leaf", lost[0]]) })
    }
}
