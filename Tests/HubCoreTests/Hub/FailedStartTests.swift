// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@Suite("HubMachine, a start that fails", .computing)
struct FailedStartTests {
    @Test("a start that fails on one side of a split leaves the other side's instance alone", arguments: [true, false])
    func otherSide(failsLast: Bool) {
        let cluster = HubClusterTests().cluster(3)
        let children = HubClusterTests().children(20, kind: "client")
        for name: NodeName in ["a", "b"] { cluster.cut("c", name) }
        cluster.view(of: ["a", "b"])
        cluster.view(of: ["c"])
        cluster.run(.seconds(5))
        for fails in [!failsLast, failsLast] {
            cluster.isOutage = fails
            let start = cluster.start(children, on: fails ? "c" : "a")
            #expect(cluster.run(.seconds(5)) { cluster.finished[start] == false })
            #expect(children.allSatisfy { HubCluster.started(cluster.answers[start]?[$0.id]) != fails })
            cluster.run(.milliseconds(100))
        }
        cluster.isOutage = false
        cluster.heal()
        cluster.view(of: ["a", "b", "c"], idle: ["c"])
        cluster.run(.seconds(20))
        #expect(cluster.runsOnceEverywhere(children.map(\.id)))
        #expect(cluster.live.allSatisfy { $0.stops.isEmpty && $0.erased.isEmpty })
        #expect(cluster.faults == [])

        let stop = cluster.stop(children.map(\.id), on: "c")
        #expect(cluster.run(.seconds(5)) { cluster.finished[stop] == false && cluster.areGone(children.map(\.id)) })
        #expect(cluster.live.allSatisfy { $0.erased.count == children.count })
    }

    @Test("a host that missed a stop ends its instance although a start has failed since")
    func missedStop() {
        let cluster = HubClusterTests().cluster(3)
        let children = HubClusterTests().children(20, kind: "client")
        let first = cluster.start(children, on: "a")
        #expect(cluster.run(.seconds(5)) { cluster.finished[first] == false })
        for name: NodeName in ["a", "b"] { cluster.cut("c", name) }
        cluster.view(of: ["a", "b"])
        cluster.run(.seconds(5))
        let stop = cluster.stop(children.map(\.id), on: "a")
        #expect(cluster.run(.seconds(5)) { cluster.finished[stop] == false })
        cluster.isOutage = true
        for _ in 0..<2 {
            let start = cluster.start(children, on: "a")
            #expect(cluster.run(.seconds(5)) { cluster.finished[start] == false })
        }
        cluster.isOutage = false
        #expect(!cluster["c"].running.isEmpty)
        cluster.heal()
        cluster.view(of: ["a", "b", "c"])
        cluster.run(.seconds(20))
        #expect(cluster.areGone(children.map(\.id)))
    }
}
