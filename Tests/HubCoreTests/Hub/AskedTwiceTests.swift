// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@Suite("HubMachine, duplicate local requests", .computing)
struct AskedTwiceTests {
    /// `a` keeps what runs on it, and waits for a majority to hold it; meanwhile it hears from `c`, which was alone, that all
    /// of it was stopped.
    private func waiting() -> (cluster: HubCluster, start: UInt64, children: [Child]) {
        let cluster = HubClusterTests().cluster(5)
        let others: [NodeName] = ["b", "d", "e"]
        let all = HubClusterTests().children(60)
        let first = cluster.start(all, on: "a")
        #expect(cluster.run(.seconds(5)) { cluster.finished[first] == false })
        let children = all.filter { cluster.hosts(of: $0.id) == ["a"] }
        for name in others + ["a"] { cluster.cut("c", name) }
        cluster.view(of: others + ["a"])
        cluster.view(of: ["c"])
        cluster.run(.seconds(5))
        let stop = cluster.stop(children.map(\.id), on: "c")
        #expect(cluster.run(.seconds(5)) { cluster.finished[stop] == false })
        for name in others { cluster.cut("a", name) }
        cluster.run(.milliseconds(100))  // so that clocks say what was asked first
        let start = cluster.start(children, on: "a", .init(deadline: .seconds(60), existing: .keep))
        cluster.run(.milliseconds(50))
        cluster.heal()
        for name in others { for side: NodeName in ["a", "c"] { cluster.cut(name, side) } }
        cluster.view(of: others + ["a", "c"], for: ["a", "c"])
        cluster.run(.milliseconds(400))
        return (cluster, start, children)
    }

    @Test("a request repeated while its answer is in flight is not decided again and starts nothing (S9)")
    func answeredMeanwhile() {
        let (cluster, start, children) = waiting()
        #expect(!children.isEmpty)
        #expect(cluster.finished[start] == nil)
        #expect(Set(cluster["a"].running).isDisjoint(with: children.map(\.id)))
        // The two are a majority now, and in the same moment everything is asked again.
        cluster.view(of: ["a", "c"], for: ["a"])
        #expect(cluster.run(.seconds(5)) { cluster.finished[start] == false })
        cluster.run(.seconds(2))
        #expect(children.allSatisfy { HubCluster.started(cluster.answers[start]?[$0.id]) })
        #expect(Set(cluster["a"].running).isDisjoint(with: children.map(\.id)))
        #expect(cluster.faults == [])
    }

    @Test("a start is not repeated to a new owner while the former one may have begun it", arguments: [true, false])
    func ownerChanged(formerReturns: Bool) {
        let cluster = HubClusterTests().cluster(3)
        let children = HubClusterTests().children(30)
        cluster.view(of: ["a", "b", "c"], idle: ["a", "c"])
        cluster.run(.seconds(1))
        let start = cluster.start(children, on: "a", .init(deadline: .seconds(20)))
        // `b` gets the request, and then stalls.
        cluster.run(.microseconds(50))
        for name: NodeName in ["a", "c"] { cluster.cut("b", name) }
        cluster.view(of: ["a", "b", "c"], for: ["a", "c"], idle: ["a"])
        cluster.run(.seconds(2))
        #expect(cluster["b"].running.count == children.count)
        #expect(cluster["c"].running == [])
        guard formerReturns else { return #expect(cluster.run(.seconds(2)) { !cluster["c"].running.isEmpty }) }
        cluster.heal()
        cluster.view(of: ["a", "b", "c"], idle: ["a"])
        #expect(cluster.run(.seconds(5)) { cluster.finished[start] == false })
        #expect(cluster.run(.seconds(5)) { cluster.runsOnceEverywhere(children.map(\.id)) })
        #expect(cluster.faults == [])
    }

    @Test("a start that two owners decided in turn is rolled back, whichever instance went on")
    func rolledBackAfterBoth() {
        let cluster = HubClusterTests().cluster(3)
        let children = HubClusterTests().children(30, kind: "slow")
        cluster.view(of: ["a", "b", "c"], idle: ["a", "c"])
        cluster.run(.seconds(1))
        let options = StartOptions(deadline: .seconds(4), onFailure: .rollBack)
        let start = cluster.start(children + [Child(id: "other", kind: "hang")], on: "a", options)
        cluster.run(.milliseconds(2))
        for name: NodeName in ["a", "c"] { cluster.cut("b", name) }
        cluster.view(of: ["a", "b", "c"], for: ["a", "c"], idle: ["a", "b"])
        cluster.run(.seconds(1))
        cluster.heal()
        cluster.view(of: ["a", "b", "c"], idle: ["a", "c"])
        cluster.run(.seconds(30))
        #expect(cluster.finished[start] == true)
        #expect(cluster.areGone(children.map(\.id)))
    }

    @Test("a start that is rolled back while its former owner stalls leaves nothing running")
    func rolledBackMeanwhile() {
        let cluster = HubClusterTests().cluster(3)
        let children = HubClusterTests().children(30)
        cluster.view(of: ["a", "b", "c"], idle: ["a", "c"])
        cluster.run(.seconds(1))
        let start = cluster.start(children, on: "a", .init(deadline: .seconds(2), onFailure: .rollBack))
        cluster.run(.microseconds(50))
        for name: NodeName in ["a", "c"] { cluster.cut("b", name) }
        cluster.view(of: ["a", "b", "c"], for: ["a", "c"], idle: ["a"])
        cluster.run(.seconds(3))
        cluster.heal()
        cluster.view(of: ["a", "b", "c"], idle: ["a"])
        cluster.run(.seconds(20))
        #expect(cluster.finished[start] == true)
        #expect(cluster.live.flatMap(\.running) == [])
    }
}
