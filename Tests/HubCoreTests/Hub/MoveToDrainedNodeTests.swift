// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@Suite("A move to a node that begins to drain", .computing)
struct MoveToDrainedNodeTests {
    @Test(
        "the process runs once, whether or not the drain is over before the source commits", arguments: [false, true])
    func targetDrains(isOver: Bool) throws {
        let cluster = HubCluster()
        let names: [NodeName] = ["a", "b", "c"]
        cluster.settings.migration = ColdSwap()
        for name in names { cluster.boot(name) }
        cluster.view(of: names)
        cluster.start([Child(id: "x", kind: "ok")], on: "a")
        cluster.run(.seconds(2))
        let source = try #require(cluster.hosts(of: "x").first)
        let target = try #require(names.first { $0 != source })
        cluster.lingering = Set(cluster[source].instances.keys)
        _ = cluster.ask(source) { .moveAsked($0, "x", to: target, deadline: .seconds(5)) }
        try #require(cluster.run(.seconds(1)) { !cluster[source].stops.isEmpty })

        cluster.view(of: names, draining: [target])
        cluster.post(.drainAsked(deadline: isOver ? .milliseconds(10) : .seconds(30)), to: target)
        cluster.run(.milliseconds(100))
        for instance in exchange(&cluster.lingering, with: []) {
            cluster.post(.instanceEnded(instance, .stopped), to: source)
        }
        cluster.run(.seconds(10))
        #expect(cluster.runsOnceEverywhere(["x"]) && cluster.hosts(of: "x") != [target])
        #expect(cluster.doubled.isEmpty && cluster.faults.isEmpty)
    }
}
