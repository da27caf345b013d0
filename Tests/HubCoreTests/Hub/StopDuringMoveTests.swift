// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@Suite("A stop during a move", .computing)
struct StopDuringMoveTests {
    @Test("a stop returns only after the target's new instance has ended (S9)")
    func targetIsMaking() throws {
        let cluster = HubCluster()
        let children = (0..<8).map { Child(id: ChildID("c-\($0)"), kind: "slow") }
        cluster.settings.handovers = ["slow"]
        cluster.boot("a")
        cluster.view(of: ["a"])
        cluster.start(children, on: "a")
        cluster.run(.seconds(2))
        cluster.boot("b")
        cluster.view(of: ["a", "b"])
        try #require(cluster.run(.seconds(5)) { !cluster["b"].instances.isEmpty })

        let stop = cluster.stop(children.map(\.id), on: "a")
        try #require(cluster.run(.seconds(5)) { cluster.finished[stop] != nil })
        #expect(cluster["a"].instances.isEmpty && cluster["b"].instances.isEmpty)
        #expect(cluster["b"].activated.isEmpty)
    }
}
