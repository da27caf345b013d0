// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@Suite("Three duplicates of a process", .computing)
struct ThreeDuplicatesTests {
    @Test("the target of a move does not start the process again and again after it has lost the conflict")
    func targetLoses() throws {
        let cluster = HubCluster()
        let names: [NodeName] = ["a", "b", "c"]
        cluster.settings.partition = .divergence
        // An entity's instances are duplicates at once, whichever start they come from.
        cluster.settings.entities = ["ok"]
        for name in names {
            cluster.boot(name)
            cluster.view(of: [name])
            cluster.start([Child(id: "x", kind: "ok")], on: name)
        }
        cluster.run(.seconds(2))
        for instance in cluster["b"].instances.keys { cluster["b"].counts[instance] = 1 }
        cluster.lingering = Set(cluster["c"].instances.keys)

        // The instance on a yields to the one on b, which does not hear of that yet.
        let owner = cluster["a"].incarnation
        cluster.view(of: ["a", "b"], for: ["b"], idle: ["b"])
        cluster.post(.linkUp("b", cluster["b"].incarnation), to: "a")
        cluster.run(.zero)
        cluster.censor = { if case .registry(let sent) = $0, sent.birth.incarnation == owner { nil } else { $0 } }
        cluster.view(of: ["a", "b"], for: ["a"], idle: ["b"])
        try #require(cluster.run(.seconds(1)) { cluster["a"].running.isEmpty })
        cluster.cut("a", "b")
        cluster.censor = { $0 }

        // The instance on c, which knows nothing of b, begins to move to a.
        cluster.view(of: names, for: ["a"], idle: ["b", "c"])
        cluster.view(of: ["a", "c"], for: ["c"], idle: ["c"])
        try #require(cluster.run(.seconds(2)) { cluster["c"].running.isEmpty })
        cluster.heal()
        cluster.view(of: names, idle: ["b", "c"])
        cluster.run(.seconds(2))

        for instance in cluster.lingering { cluster.post(.instanceEnded(instance, .stopped), to: "c") }
        let before = cluster["a"].activated.count
        cluster.run(.seconds(10)) { cluster["a"].activated.count > 20 }
        #expect(cluster["a"].activated.count <= before + 2, "once for the move from c, and once for that from b")
        #expect(cluster.runsOnceEverywhere(["x"]))
        #expect(cluster.faults.isEmpty)
    }
}
