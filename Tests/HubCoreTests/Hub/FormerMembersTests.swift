// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@Suite("The members that a node waits for after a restart", .computing)
struct FormerMembersTests {
    @Test("a second restart does not end the wait, but its time does")
    func secondRestart() {
        var settings = HubSettings()
        settings.registry.isRecorded = true
        settings.partition = .divergence
        let cluster = HubClusterTests().cluster(3, settings)
        cluster.start([Child(id: "x", kind: "ok")], on: "a")
        cluster.run(.seconds(3))
        for name: NodeName in ["b", "c"] { cluster.kill(name) }
        for _ in 0..<2 {
            cluster.kill("a")
            cluster.boot("a")
            cluster.view(of: ["a"])
            cluster.run(.seconds(5))
            #expect(cluster["a"].running.isEmpty && cluster["a"].disk.members == ["a", "b", "c"])
        }
        cluster.run(Limits.formerMembersTime)
        #expect(cluster["a"].running == ["x"] && cluster["a"].disk.members == ["a"])
    }
}
