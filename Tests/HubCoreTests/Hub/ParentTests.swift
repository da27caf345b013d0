// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@testable import HubCore

@Suite("HubMachine, with parents", .serialized, .computing)
struct ParentTests {
    private static let names: [NodeName] = ["a", "b", "c"]
    private static let below: [ChildID] = (0..<8).map { ChildID("c-\($0)") } + ["grandchild"]

    private func child(_ id: ChildID, under parent: ChildID? = nil, kind: ProcessKind = "ok") -> Child {
        var child = Child(id: id, kind: kind)
        child.parent = parent
        return child
    }

    /// Three nodes with the tree of `root` and `below`, all started in one batch.
    private func tree(_ configure: (inout HubSettings) -> Void = { _ in }) -> HubCluster {
        let cluster = HubCluster()
        configure(&cluster.settings)
        for name in Self.names { cluster.boot(name) }
        cluster.view(of: Self.names)
        cluster.run(.seconds(2))
        let all = [child("root")] + Self.below.map { child($0, under: $0 == "grandchild" ? "c-0" : "root") }
        let start = cluster.start(all, on: "a")
        // Less than the time after which a request is repeated.
        #expect(cluster.run(.milliseconds(400)) { cluster.finished[start] != nil })
        #expect(all.allSatisfy { HubCluster.started(cluster.answers[start]?[$0.id]) })
        cluster.run(.seconds(1))
        return cluster
    }

    private func outcome(_ operation: UInt64, _ cluster: HubCluster) -> ChildOutcome? {
        cluster.run(.seconds(20)) { cluster.finished[operation] != nil }
        return cluster.answers[operation]?.values.first
    }

    private func isTogether(_ cluster: HubCluster, on node: NodeName? = nil) -> Bool {
        let hosts = node.map { [$0] } ?? cluster.hosts(of: "root")
        return hosts.count == 1 && (["root"] + Self.below).allSatisfy { cluster.hosts(of: $0) == hosts }
    }

    private func move(_ id: ChildID, to node: NodeName, _ cluster: HubCluster) -> ChildOutcome? {
        outcome(cluster.ask("a") { .moveAsked($0, id, to: node, deadline: .seconds(10)) }, cluster)
    }

    private func refusal(_ outcome: ChildOutcome?) -> String {
        if case .failed(.refused(let why)) = outcome { why } else { "\(String(describing: outcome))" }
    }

    /// Puts the tree on `c`, and cuts that node off.
    private func isolateTree(_ cluster: HubCluster) {
        _ = move("root", to: "c", cluster)
        cluster.run(.seconds(2))
        for name in ["a", "b"] as [NodeName] { cluster.cut("c", name) }
        cluster.view(of: ["a", "b"])
        cluster.view(of: ["c"])
        cluster.run(.seconds(10))
    }

    private func heal(_ cluster: HubCluster) {
        cluster.heal()
        cluster.renew("c")
        cluster.view(of: Self.names)
        cluster.run(.seconds(30))
    }

    @Test("children wait for their root's move only once no member runs 2.0", arguments: [false, true])
    func deferred(hasOlderMember: Bool) throws {
        let cluster = tree()
        _ = move("root", to: "a", cluster)
        let older = cluster["c"].incarnation
        cluster.censor = { message in
            guard hasOlderMember, case .registry(var registry) = message, registry.birth.incarnation == older else {
                return message
            }
            if case .compare(var summary) = registry.body {
                summary.knowsStarts = false
                registry.body = .compare(summary)
            } else if case .compared(var summary, let buckets) = registry.body {
                summary.knowsStarts = false
                registry.body = .compared(summary, buckets: buckets)
            }
            return .registry(registry)
        }
        cluster.run(.seconds(60))
        let root = try #require(cluster["a"].instances.keys.first { $0.child == "root" })
        cluster.post(.instanceDefersMoves(root, atMost: .seconds(30)), to: "a")
        #expect(move("root", to: "b", cluster) == .failed(.startFailed(.deferredMove, on: "a")))
        #expect(cluster.hosts(of: "root") == ["a"] && cluster.hosts(of: "grandchild") == [hasOlderMember ? "b" : "a"])
        cluster.run(.seconds(25))
        #expect(isTogether(cluster, on: "b"))
    }

    @Test("a stop that meets a pause while the children end is given up, and they start again")
    func givenUp() throws {
        let cluster = tree()
        _ = move("root", to: "c", cluster)
        cluster.run(.seconds(2))
        let slow = try #require(cluster["c"].instances.keys.first { $0.child == "c-1" })
        cluster.lingering = [slow]
        _ = outcome(cluster.stop(["root"], on: "a", StopOptions(deadline: .seconds(1))), cluster)
        #expect(cluster.hosts(of: "root") == ["c"] && cluster.hosts(of: "grandchild").isEmpty)
        cluster.renew("c")
        cluster.view(of: Self.names)
        cluster["c"].instances[slow] = nil
        cluster.post(.instanceEnded(slow, .stopped), to: "c", after: 100_000_000)
        cluster.run(.seconds(20))
        #expect(isTogether(cluster))
    }

    @Test("children wait for the grace period of a parent inside the tree")
    func grace() {
        let cluster = tree { $0.registry.lostNodeGrace = ["patient": .seconds(20)] }
        let all = [child("mid", under: "root", kind: "patient"), child("leaf", under: "mid")]
        _ = outcome(cluster.start(all, on: "a"), cluster)
        _ = move("root", to: "c", cluster)
        cluster.run(.seconds(2))
        cluster.kill("c")
        cluster.view(of: ["a", "b"])
        cluster.run(.seconds(15))
        #expect(isTogether(cluster) && all.allSatisfy { cluster.hosts(of: $0.id).isEmpty })
        cluster.run(.seconds(10))
        #expect(all.allSatisfy { cluster.hosts(of: $0.id) == cluster.hosts(of: "root") })
    }

    @Test("a tree follows its root through a move, a drain and a crash", arguments: [0, 1, 2])
    func placement(strategy: Int) throws {
        let strategies: [any DistributionStrategy] = [RendezvousHashing(), .loadBalancer(), FirstMember()]
        let cluster = tree { $0.distribution = strategies[strategy] }
        #expect(isTogether(cluster))
        for node in Self.names {
            _ = move("root", to: node, cluster)
            #expect(cluster.run(.seconds(5)) { isTogether(cluster, on: node) })
        }
        cluster.view(of: Self.names, draining: ["c"])
        cluster.post(.drainAsked(deadline: .seconds(20)), to: "c")
        #expect(cluster.run(.seconds(20)) { cluster["c"].drained != nil && isTogether(cluster) })
        #expect(cluster["c"].drained?.failed == [])
        cluster.kill("c")
        cluster.kill(try #require(cluster.hosts(of: "root").first))
        cluster.view(of: cluster.live.map(\.name))
        #expect(cluster.run(.seconds(30)) { isTogether(cluster) })
    }

    @Test("a stop is answered once all descendants have ended, also if it names some of them")
    func stop() throws {
        let cluster = tree()
        let host = try #require(cluster.hosts(of: "root").first)
        let last = try #require(cluster[host].instances.keys.first { $0.child == "grandchild" })
        cluster.lingering = [last]
        let stop = cluster.stop(["root", "c-3"], on: "b")
        cluster.run(.seconds(2))
        #expect(cluster.answers[stop]?["root"] == nil)
        cluster.post(.instanceEnded(last, .stopped), to: host)
        #expect(cluster.run(.milliseconds(100)) { cluster.finished[stop] != nil })
        #expect(cluster.answers[stop]?.values.count(where: HubCluster.stopped) == 2)
        cluster.run(.seconds(1))
        #expect(cluster.areGone(Self.below) && cluster.live.allSatisfy(\.machine.registry.families.isEmpty))
    }

    @Test("a large tree stops in bounded steps, although its root's tombstone is collected meanwhile")
    func large() {
        let cluster = tree {
            $0.registry.tombstones = 4
            $0.registry.logRows = 8
        }
        let many = (0..<3_000).map { child(ChildID("m-\($0)"), under: "root") }
        #expect(HubCluster.started(outcome(cluster.start(many, on: "a"), cluster)))
        cluster.run(.seconds(5))
        for node in cluster.live { node.worstBatch = 0 }
        cluster.stop(["root"], on: "a")
        #expect(cluster.run(.seconds(60)) { cluster.live.allSatisfy(\.instances.isEmpty) })
        #expect(cluster.live.allSatisfy { $0.worstBatch < 30 * Limits.batchWork })
    }

    @Test("children outlive their parent's failures, give-up, changes and new revision")
    func outlive() {
        let cluster = tree { $0.restarts.giveUpAfter = 2 }
        func instances() -> Set<InstanceID> {
            Set(cluster.live.flatMap(\.instances.keys).filter { $0.child != "root" })
        }
        let before = instances()
        cluster.failingChildren = ["root"]
        _ = outcome(cluster.ask("a") { .restartAsked($0, "root", deadline: .seconds(5)) }, cluster)
        cluster.run(.seconds(20))
        #expect(cluster.hosts(of: "root") == [])
        cluster.failingChildren = []
        for id in ["root", "c-0"] as [ChildID] {
            _ = outcome(
                cluster.ask("b") { .changeAsked($0, id, metadata: ["x": 1], tags: nil, deadline: .seconds(5)) }, cluster
            )
        }
        var revised = child("root")
        revised.revision = 1
        var options = StartOptions(existing: .keep)
        options.isDeclared = true
        cluster.start([revised], on: "c", options)
        cluster.run(.seconds(20))
        #expect(isTogether(cluster) && instances() == before)
        cluster.stop(["root"], on: "a")
        #expect(cluster.run(.seconds(5)) { cluster.areGone(Self.below) })
    }

    @Test("a child that was started behind a split ends with its parent", arguments: [false, true])
    func split(isStartedAgain: Bool) {
        let cluster = tree()
        isolateTree(cluster)
        if !isStartedAgain { #expect(HubCluster.stopped(outcome(cluster.stop(["root"], on: "a"), cluster))) }
        #expect(HubCluster.started(outcome(cluster.start([child("late", under: "root")], on: "c"), cluster)))
        cluster.run(.seconds(1))
        if isStartedAgain {
            #expect(HubCluster.stopped(outcome(cluster.stop(["root"], on: "a"), cluster)))
            #expect(
                HubCluster.started(
                    outcome(cluster.start([child("root"), child("c-1", under: "root")], on: "a"), cluster)))
        }
        heal(cluster)
        #expect(cluster.desiredEntries(for: Self.below + ["late"]) == (isStartedAgain ? ["c-1"] : []))
        #expect(Set(cluster.live.flatMap(\.running)) == (isStartedAgain ? ["root", "c-1"] : []))
    }

    @Test("a node that boots alone and declares the parent anew stops no child")
    func redeclared() {
        let cluster = tree { $0.declared = ["root"] }
        cluster.boot("d")
        cluster.view(of: ["d"])
        #expect(HubCluster.started(outcome(cluster.start([child("root")], on: "d"), cluster)))
        cluster.view(of: Self.names + ["d"])
        cluster.run(.seconds(30))
        #expect(isTogether(cluster))
    }

    @Test(
        "after a full restart, a child waits while the store lacks its parent or has an earlier tombstone of that id",
        arguments: [false, true])
    func unknown(hasTombstone: Bool) throws {
        let cluster = tree { $0.registry.isRecorded = true }
        let root = try #require(cluster["a"].disk.desiredEntries["root"])
        let earlier = Stamp(time: root.since.time - 1, incarnation: root.since.incarnation)
        let tombstone = DesiredChild(id: "root", stamp: earlier, operationID: root.operationID, content: .stopped)
        for name in Self.names {
            cluster[name].disk.desiredEntries["root"] = hasTombstone ? tombstone : nil
            cluster.boot(name)
        }
        cluster.view(of: Self.names)
        cluster.run(.seconds(60))
        #expect(cluster.desiredEntries(for: Self.below) == Self.below && cluster.live.allSatisfy(\.instances.isEmpty))
        let stall = cluster["a"].machine.stalls(of: ["c-1"], at: cluster.now).first
        #expect(stall?.awaited.hasPrefix("its ancestor root") == true)
        cluster.post(.recalled(DesiredRecords(desiredEntries: [root]), members: []), to: "b")
        #expect(cluster.run(.seconds(60)) { isTogether(cluster) })
    }

    @Test("a child waits while its root's node lacks its kind")
    func lacking() {
        let cluster = tree()
        _ = move("root", to: "a", cluster)
        #expect(
            HubCluster.started(outcome(cluster.start([child("rare", under: "root", kind: "only-a")], on: "b"), cluster))
        )
        _ = move("root", to: "b", cluster)
        cluster.run(.seconds(10))
        #expect(cluster.hosts(of: "rare") == ["a"])
        #expect(
            cluster["a"].machine.awaitedForPlacement(by: "rare", at: cluster.now)?.hasSuffix("which b does not") == true
        )
        cluster.stop(["root"], on: "c")
        #expect(cluster.run(.seconds(5)) { cluster.areGone(["rare"]) })
    }

    @Test("of two starts of one id under different parents, one fails")
    func race() {
        let cluster = tree()
        _ = outcome(cluster.start([child("other")], on: "a"), cluster)
        _ = (move("root", to: "a", cluster), move("other", to: "b", cluster))
        cluster.run(.seconds(2))
        let ids = (0..<20).map { ChildID("x-\($0)") }
        let starts = [("root", "a"), ("other", "b")].map { (parent: ChildID, node: NodeName) in
            cluster.start(ids.map { child($0, under: parent) }, on: node)
        }
        cluster.run(.seconds(5))
        #expect(ids.allSatisfy { id in starts.count { HubCluster.started(cluster.answers[$0]?[id]) } == 1 })
    }

    @Test("each refusal names its cause")
    func refusals() {
        let cluster = tree { $0.entities = ["cart"] }
        func start(_ child: Child) -> ChildOutcome? {
            outcome(cluster.start([child], on: "b", StartOptions(existing: .keep)), cluster)
        }
        #expect(start(child("x", under: "nobody")) == .failed(.unknownParent("nobody")))
        #expect(refusal(start(child("c-1", under: "c-2"))).hasPrefix("its parent is root"))
        #expect(refusal(start(child("root", under: "c-2"))).hasPrefix("its parent is none"))
        #expect(refusal(start(child("x", under: "root", kind: "cart"))).hasPrefix("an entity cannot"))
        #expect(refusal(start(child("x", under: "cart:ada"))).contains("is an entity"))
        #expect(refusal(move("grandchild", to: "a", cluster)).hasSuffix("move root"))
        var sleeper = child("sleeper")
        sleeper.idle = .seconds(60)
        _ = start(sleeper)
        #expect(refusal(start(child("x", under: "sleeper"))).contains("sleeps when idle"))
        for depth in 1...Limits.treeDepth {
            let parent = depth == 1 ? "root" : ChildID("d\(depth - 1)")
            #expect(HubCluster.started(start(child(ChildID("d\(depth)"), under: parent))))
        }
        #expect(refusal(start(child("x", under: ChildID("d\(Limits.treeDepth)")))).contains("at most 8 ancestors"))
    }

    @Test("while a member runs 1.6, no child is started and each is placed by its own id")
    func olderMember() {
        let cluster = tree()
        cluster.boot("d")
        cluster.pretendOlder("d")
        cluster.view(of: Self.names + ["d"], idle: ["d"])
        cluster.run(.seconds(20))
        #expect(Set(Self.below.flatMap(cluster.hosts)).count > 1 && cluster.runsOnceEverywhere(Self.below))
        #expect(refusal(outcome(cluster.start([child("x", under: "root")], on: "a"), cluster)).contains("1.6"))
        cluster.kill("d")
        cluster.view(of: Self.names)
        #expect(cluster.run(.seconds(20)) { isTogether(cluster) })
    }
}

/// A custom strategy that records nothing.
private struct FirstMember: DistributionStrategy {
    func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]] {
        children.map { id in (id == "root" ? view.members.first : view.members.last).map { [$0.name] } ?? [] }
    }
}
