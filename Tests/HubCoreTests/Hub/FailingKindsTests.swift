// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@Suite("HubMachine, a kind that fails on one node", .serialized, .computing)
struct FailingKindsTests {
    private let ids = (1...30).map { ChildID("x\($0)") }

    /// Thirty children run on `a` and `b`. Then `c` joins, on which they fail.
    private func joined(_ setUp: (HubCluster) -> Void = { _ in }) -> HubCluster {
        let cluster = HubCluster()
        setUp(cluster)
        for name in ["a", "b", "c"] as [NodeName] { cluster.boot(name) }
        cluster.view(of: ["a", "b"])
        cluster.start(ids.map { Child(id: $0, kind: "ok") }, on: "a")
        cluster.run { cluster.runsOnceEverywhere(ids) }
        cluster.failingNodes = ["c"]
        cluster.view(of: ["a", "b", "c"])
        return cluster
    }

    private func notes(_ cluster: HubCluster, on node: NodeName = "c") -> [String] {
        cluster[node].notes.compactMap {
            switch $0 {
            case .failingKind(.lacked(_, let pause, _)): "\(pause.components.seconds)"
            case .failingKind(.offered(_, let reason)): "\(reason)"
            default: nil
            }
        }
    }

    private struct Custom: DistributionStrategy {
        func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]] {
            RendezvousHashing().owners(of: children, copies: copies, in: view)
        }
    }

    @Test("the node gives its children back, and tries again after a pause that doubles", arguments: [false, true])
    func pause(isCustom: Bool) {
        let cluster = joined { if isCustom { $0.settings.distribution = Custom() } }
        cluster.run(.seconds(10))
        #expect(notes(cluster) == ["300"] && cluster.runsOnceEverywhere(ids))
        let more = (1...9).map { ChildID("y\($0)") }
        cluster.start(more.map { Child(id: $0, kind: "ok") }, on: "c")
        cluster.run(.seconds(310))
        #expect(notes(cluster) == ["300", "timeIsUp", "600"] && cluster.runsOnceEverywhere(ids + more))
        cluster.failingNodes = []
        cluster.run(.seconds(610))
        #expect(cluster["c"].running.count > 5 && cluster.runsOnceEverywhere(ids + more) && cluster.faults.isEmpty)
    }

    @Test("the last node that takes children keeps the kind")
    func last() {
        let cluster = joined()
        cluster.run(.seconds(10))
        cluster.view(of: ["a", "b", "c"], draining: ["a", "b"])
        for name in ["a", "b"] as [NodeName] { cluster.post(.drainAsked(deadline: .seconds(10)), to: name) }
        cluster.run(.seconds(30))
        #expect(cluster["a"].drained?.failed == [] && cluster["b"].drained?.failed == [])
        #expect(notes(cluster) == ["300", "nowhereSteady"])
    }

    @Test("in an outage of all nodes, none lacks the kind")
    func outage() {
        let cluster = joined()
        cluster.run(.seconds(10))
        cluster.failingNodes = ["a", "b", "c"]
        cluster.crashAll()
        cluster.run(.seconds(120))
        #expect(notes(cluster) == ["300", "nowhereSteady"] && notes(cluster, on: "a") + notes(cluster, on: "b") == [])
    }

    @Test("children that fail wherever they are come back, and stay for the rest of the pause")
    func ownFault() {
        let cluster = joined()
        cluster.failingNodes = []
        cluster.run(.seconds(5))
        cluster.failingChildren = Set(cluster["c"].running)
        for instance in cluster["c"].instances.keys.sorted(by: { $0.epoch < $1.epoch }) {
            cluster.post(.instanceEnded(instance, .failed("offline")), to: "c")
        }
        cluster.run(.seconds(200))
        #expect(notes(cluster) == ["300", "failsElsewhere"])
    }

    @Test("a short failure changes nothing, and neither does a long one beside a member of 1.6")
    func unchanged() {
        let short = joined()
        short.run(.seconds(2))
        short.failingNodes = []
        short.run(.seconds(60))
        let mixed = joined { $0.censor = { if case .kinds(.steady) = $0 { nil } else { $0 } } }
        mixed.run(.seconds(60))
        #expect(notes(short) == [] && short.runsOnceEverywhere(ids) && notes(mixed) == [])
    }
}
