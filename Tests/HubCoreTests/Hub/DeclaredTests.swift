// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@Suite("HubMachine, declared children", .computing)
struct DeclaredTests {
    private var declaration: StartOptions {
        var options = StartOptions(existing: .keep)
        options.isDeclared = true
        return options
    }

    /// Three nodes that all name one child.
    private func cluster(_ child: Child) -> HubCluster {
        let cluster = HubCluster()
        cluster.settings.declared = [child.id]
        cluster.settings.registry.tombstoneLifetime = .seconds(40)
        for name: NodeName in ["a", "b", "c"] { cluster.boot(name) }
        cluster.view(of: ["a", "b", "c"])
        for name: NodeName in ["a", "b", "c"] { cluster.start([child], on: name, declaration) }
        cluster.run(.seconds(2))
        return cluster
    }

    @Test("a stopped declared child stays stopped across node restarts until it is started explicitly")
    func stopped() {
        let child = Child(id: "x", kind: "ok")
        let cluster = cluster(child)
        #expect(cluster.runsOnceEverywhere([child.id]))
        let stop = cluster.stop([child.id], on: "b")
        #expect(cluster.run(.seconds(5)) { cluster.finished[stop] == false })
        for name: NodeName in ["a", "b", "c", "a"] {
            cluster.run(.seconds(50))
            cluster.kill(name)
            cluster.boot(name)
            cluster.view(of: ["a", "b", "c"])
            let again = cluster.start([child], on: name, declaration)
            #expect(cluster.run(.seconds(10)) { cluster.finished[again] == false })
            #expect(cluster.answers[again] == [child.id: .failed(.unknown)])
            #expect(cluster.areGone([child.id]))
        }
        let start = cluster.start([child], on: "c")
        #expect(cluster.run(.seconds(5)) { cluster.finished[start] == false })
        cluster.run(.seconds(200))
        #expect(cluster.runsOnceEverywhere([child.id]))
        #expect(cluster.faults == [])
    }

    @Test("the renewal of a stop erases no state of a start that has just been made elsewhere")
    func renewedStop() throws {
        let child = Child(id: "x", kind: "ok")
        let cluster = cluster(child)
        cluster.stop([child.id], on: "b")
        cluster.run(.seconds(2))
        let first = try #require(cluster["a"].erased[child.id])
        try #require(cluster.run(.seconds(40)) { cluster["a"].erased[child.id] != first })
        let erased = try #require(cluster["a"].erased[child.id])
        let secondAgo = (cluster.now.wallMilliseconds - 1_000) << 16
        #expect(first < erased && erased.time < secondAgo)
    }

    @Test("a higher revision from any node replaces the running instance, and a lower one does not")
    func revised() {
        var child = Child(id: "x", kind: "ok")
        let cluster = cluster(child)
        var running = cluster.live.flatMap(\.instances.keys)
        for (name, revision, isNewer) in [("b", 2, true), ("c", 1, false), ("a", 2, false), ("a", 3, true)] {
            child.revision = revision
            let start = cluster.start([child], on: NodeName(name), declaration)
            #expect(cluster.run(.seconds(5)) { cluster.finished[start] == false })
            cluster.run(.seconds(5))
            #expect(cluster.runsOnceEverywhere([child.id]))
            let now = cluster.live.flatMap(\.instances.keys)
            #expect((now != running) == isNewer, "revision \(revision)")
            running = now
        }
        #expect(cluster.faults == [])
    }

    @Test("a child whose first initializer throws is tried again until it runs")
    func failing() {
        let cluster = HubClusterTests().cluster(3)
        cluster.isOutage = true
        let child = Child(id: "x", kind: "client")
        let start = cluster.start([child], on: "a", declaration)
        #expect(cluster.run(.seconds(5)) { cluster.finished[start] == false })
        cluster.run(.seconds(2))
        cluster.isOutage = false
        #expect(cluster.run(.seconds(10)) { cluster.runsOnceEverywhere([child.id]) })
        #expect(cluster.faults == [])
    }

    @Test("a child that no member declares any more is stopped after the configured delay")
    func leftOut() {
        let (old, kept) = (Child(id: "x", kind: "ok"), Child(id: "y", kind: "ok"))
        let cluster = HubCluster()
        cluster.settings.undeclared = .stop(after: .seconds(20))
        cluster.settings.declared = [old.id, kept.id]
        for name: NodeName in ["a", "b"] { cluster.boot(name) }
        cluster.view(of: ["a", "b"])
        cluster.start([old, kept], on: "a", declaration)
        cluster.run(.seconds(2))
        cluster.settings.declared = [kept.id]
        for name: NodeName in ["a", "b"] {
            cluster.run(.seconds(30))
            #expect(cluster.runsOnceEverywhere([old.id, kept.id]))
            cluster.kill(name)
            cluster.view(of: [name == "a" ? "b" : "a"])
            cluster.run(.seconds(5))
            cluster.boot(name)
            cluster.view(of: ["a", "b"])
        }
        cluster.run(.seconds(30))
        #expect(cluster.areGone([old.id]))
        #expect(cluster.runsOnceEverywhere([kept.id]))
        #expect(cluster.live.flatMap(\.notes).count { $0 == .undeclared("x") } == 1)
        #expect(cluster.faults == [])
    }
}
