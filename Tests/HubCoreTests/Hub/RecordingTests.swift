// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@Suite("HubMachine, persisted desired state", .serialized, .computing)
struct RecordingTests {
    private static let names: [NodeName] = ["a", "b", "c"]

    /// Three nodes that run 40 children, of which 10 were stopped.
    private func cluster(seed: UInt64 = 1) -> (HubCluster, runs: [ChildID], stopped: [ChildID]) {
        let cluster = HubCluster(seed: seed)
        cluster.settings.registry.isRecorded = true
        for name in Self.names { cluster.boot(name) }
        cluster.view(of: Self.names)
        cluster.run(.seconds(2))
        let all = (0..<40).map { ChildID("c-\($0)") }
        let start = cluster.start(all.map { Child(id: $0, kind: "ok") }, on: "a")
        #expect(cluster.run(.seconds(5)) { cluster.finished[start] == false })
        let stop = cluster.stop(Array(all.prefix(10)), on: "b")
        #expect(cluster.run(.seconds(5)) { cluster.finished[stop] == false })
        return (cluster, Array(all.dropFirst(10)), Array(all.prefix(10)))
    }

    @Test("after all nodes stop at once, desired children run again and stopped ones do not", arguments: 1...5)
    func allGone(seed: Int) {
        let (cluster, runs, stopped) = cluster(seed: UInt64(seed))
        for name in Self.names { cluster.kill(name) }
        for name in Self.names { cluster.boot(name) }
        cluster.view(of: Self.names)
        #expect(cluster.run(.seconds(5)) { cluster.runsOnceEverywhere(runs) })
        cluster.run(.seconds(60))
        #expect(cluster.runsOnceEverywhere(runs) && cluster.areGone(stopped))
        #expect(cluster.faults == [])
    }

    @Test("the first node to restart waits a limited time for the others")
    func first() {
        let (cluster, runs, _) = cluster()
        for name in Self.names { cluster.kill(name) }
        cluster.boot("a")
        cluster.view(of: ["a"])
        cluster.run(.seconds(20))
        #expect(cluster["a"].instances.isEmpty)
        // What is started now is nobody's past.
        let start = cluster.start([Child(id: "new", kind: "ok")], on: "a")
        #expect(cluster.run(.seconds(2)) { cluster.finished[start] == false })
        #expect(cluster.run(.seconds(20)) { cluster.runsOnceEverywhere(runs) })
        #expect(cluster.faults == [])
    }

    @Test("a new start on the first node to restart does not end the wait of the second")
    func second() {
        let (cluster, runs, _) = cluster()
        for name in Self.names { cluster.kill(name) }
        cluster.boot("a")
        cluster.view(of: ["a"])
        let start = cluster.start([Child(id: "new", kind: "ok")], on: "a")
        #expect(cluster.run(.seconds(5)) { cluster.finished[start] == false })
        cluster.boot("b")
        cluster.view(of: ["a", "b"])
        cluster.run(.seconds(10))
        #expect(cluster.live.flatMap(\.running) == ["new"])
        cluster.boot("c")
        cluster.view(of: Self.names)
        #expect(cluster.run(.seconds(5)) { cluster.runsOnceEverywhere(runs) })
    }

    @Test("a restarted node does not wait for missing nodes if a member stayed up")
    func alive() {
        let (cluster, runs, _) = cluster()
        cluster.kill("a")
        cluster.view(of: ["b", "c"])
        #expect(cluster.run(.seconds(10)) { cluster.runsOnceEverywhere(runs) })
        cluster.boot("a")
        cluster.kill("c")
        cluster.view(of: ["a", "b"])
        #expect(cluster.run(.seconds(10)) { cluster.runsOnceEverywhere(runs) })
        #expect(!cluster["a"].instances.isEmpty)
        #expect(cluster.faults == [])
    }

    /// Ends the instances of these children as if nobody had called them.
    private func putToSleep(_ children: [ChildID], in cluster: HubCluster) {
        for node in cluster.live {
            for instance in node.instances.keys.sorted(by: { $0.child < $1.child })
            where children.contains(instance.child) {
                cluster.post(.instanceSlept(instance), to: node.name)
            }
        }
    }

    @Test("a sleeping child runs nowhere, soon leaves the registry and runs again when started")
    func sleeps() {
        let (cluster, runs, _) = cluster()
        let stopped = cluster["a"].machine.registry.counts.stopped
        let children = Array(runs.prefix(20))
        putToSleep(children, in: cluster)
        #expect(
            cluster.run(.seconds(5)) { cluster.live.allSatisfy { $0.running.count <= 10 } && cluster.areGone(children) }
        )
        cluster.run(.seconds(120))
        #expect(cluster.areGone(children))
        for node in cluster.live { #expect(node.machine.registry.counts.stopped == stopped) }
        let start = cluster.start(children.map { Child(id: $0, kind: "ok") }, on: "c")
        #expect(cluster.run(.seconds(5)) { cluster.finished[start] == false })
        #expect(cluster.run(.seconds(5)) { cluster.runsOnceEverywhere(runs) })
        #expect(cluster.faults == [])
    }

    @Test("a member that was away when a child went to sleep hears of it, or runs it again")
    func sleepsUnheard() {
        for (time, isHeard) in [(5, true), (100, false)] {
            let (cluster, runs, _) = cluster()
            for name: NodeName in ["a", "b"] { cluster.cut("c", name) }
            let child = runs.first { cluster.hosts(of: $0) != ["c"] }
            guard let child else { return }
            putToSleep([child], in: cluster)
            cluster.run(.seconds(time))
            cluster.heal()
            for name: NodeName in ["a", "b"] {
                cluster.post(.linkUp("c", cluster["c"].incarnation), to: name)
                cluster.post(.linkUp(name, cluster[name].incarnation), to: "c")
            }
            if isHeard {
                #expect(cluster.run(.seconds(30)) { cluster.areGone([child]) })
                cluster.run(.seconds(40))
                #expect(cluster.areGone([child]))
            } else {
                #expect(cluster.run(.seconds(60)) { cluster.runsOnceEverywhere([child]) })
            }
            #expect(cluster.faults == [])
        }
    }
}
