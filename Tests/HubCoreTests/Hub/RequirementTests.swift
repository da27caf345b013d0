// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@testable import HubCore

@Suite("HubMachine, with required labels", .serialized, .computing)
struct RequirementTests {
    private static let europe = ["region": "eu"]
    private static let ids = (0..<12).map { ChildID("x-\($0)") }

    /// `c` and `d` are in Europe.
    private func cluster(_ names: [NodeName], _ distribution: any DistributionStrategy = RendezvousHashing())
        -> HubCluster
    {
        let cluster = HubCluster()
        cluster.settings.distribution = distribution
        cluster.settings.entities = ["entity"]
        cluster.labels = ["b": ["region": "us"], "c": Self.europe, "d": ["region": "eu", "gpu": "yes"]]
        for name in names { cluster.boot(name) }
        cluster.view(of: names)
        cluster.run(.seconds(2))
        return cluster
    }

    private func child(_ id: ChildID, _ requires: [String: String] = europe, kind: ProcessKind = "ok") -> Child {
        var child = Child(id: id, kind: kind)
        child.requires = requires
        return child
    }

    private func outcome(_ operation: UInt64, _ cluster: HubCluster) -> ChildOutcome? {
        cluster.run(.seconds(20)) { cluster.finished[operation] != nil }
        return cluster.answers[operation]?.values.first
    }

    private func refusal(_ operation: UInt64, _ cluster: HubCluster) -> String {
        if case .failed(.refused(let why)) = outcome(operation, cluster) { why } else { "" }
    }

    /// Runs until each child is on one of the nodes, and checks all the time that none is on an unfit node.
    private func gather(on nodes: Set<NodeName>, _ cluster: HubCluster) -> Bool {
        var isStray = false
        let isDone = cluster.run(.seconds(30)) {
            if ["a", "b"].contains(where: { !cluster[$0].instances.isEmpty }) { isStray = true }
            return Set(Self.ids.flatMap(cluster.hosts)) == nodes && cluster.runsOnceEverywhere(Self.ids)
        }
        return isDone && !isStray
    }

    @Test("children stay on fit nodes through a drain, wait without one, and return with it", arguments: 0..<4)
    func life(strategy: Int) {
        let all: [any DistributionStrategy] = [RendezvousHashing(), .loadBalancer(), Hashing(), .guided]
        let cluster = cluster(["a", "b", "c", "d"], all[strategy])
        var children = Self.ids.map { child($0) }
        for index in children.indices where strategy == 3 { children[index].nodes = [.anywhere] }
        #expect(HubCluster.started(outcome(cluster.start(children, on: "a"), cluster)))
        #expect(gather(on: ["c", "d"], cluster))
        cluster.view(of: ["a", "b", "c", "d"], draining: ["c"])
        cluster.post(.drainAsked(deadline: .seconds(20)), to: "c")
        #expect(gather(on: ["d"], cluster))
        cluster.kill("c")
        cluster.view(of: ["a", "b", "d"], draining: ["d"])
        cluster.post(.drainAsked(deadline: .seconds(20)), to: "d")
        #expect(cluster.run(.seconds(5)) { cluster["d"].drained != nil })
        cluster.kill("d")
        cluster.view(of: ["a", "b"])
        cluster.run(.seconds(15))
        #expect(cluster.live.allSatisfy { $0.instances.isEmpty })
        let awaited = cluster["b"].machine.awaitedForPlacement(by: "x-0", at: cluster.now)
        #expect(awaited == "a member in service with the labels region=eu")
        cluster.boot("c")
        cluster.view(of: ["a", "b", "c"])
        #expect(gather(on: ["c"], cluster) && cluster.faults.isEmpty)
    }

    @Test("a start without a fit node is recorded, can be stopped, and succeeds when one joins", arguments: 0..<3)
    func early(strategy: Int) {
        let all: [any DistributionStrategy] = [RendezvousHashing(), .loadBalancer(), Hashing()]
        let cluster = cluster(["a", "b"], all[strategy])
        let hasty = cluster.start([child("hasty")], on: "a", StartOptions(deadline: .seconds(1)))
        #expect(outcome(hasty, cluster) == .failed(.deadlinePassed(accepted: true)))
        #expect(HubCluster.stopped(outcome(cluster.stop(["hasty"], on: "b"), cluster)))
        let start = cluster.start(Self.ids.map { child($0) }, on: "a")
        cluster.run(.seconds(2))
        cluster.boot("c")
        cluster.view(of: ["a", "b", "c"])
        #expect(gather(on: ["c"], cluster) && HubCluster.started(outcome(start, cluster)))
        #expect(cluster.areGone(["hasty"]))
    }

    @Test("of two starts of one id with different requirements, one succeeds")
    func race() {
        let cluster = cluster(["a", "b", "c", "d"])
        let starts = [(Self.europe, "a"), (["region": "us"], "c"), ([:], "d")].map {
            (labels: [String: String], node: NodeName) in cluster.start(Self.ids.map { child($0, labels) }, on: node)
        }
        cluster.run(.seconds(5))
        #expect(Self.ids.allSatisfy { id in starts.count { HubCluster.started(cluster.answers[$0]?[id]) } == 1 })
        #expect(cluster.doubled.isEmpty)
    }

    @Test("a strategy is asked once for each set of fit members, however many requirements there are")
    func grouped() throws {
        let labels = Dictionary(uniqueKeysWithValues: (0..<30).map { ("k\($0)", "v") })
        let members = [PlacementView.Candidate(name: "a"), .init(name: "b", labels: labels)]
        let children = (0..<30).map { child(ChildID("x\($0)"), ["k\($0)": "v"]) } + [child("free", [:]), child("none")]
        let question = PlacementQuestion(
            reason: .start(OperationID(1)), children: children,
            view: PlacementView(version: 1, node: "a", members: members))
        let strategy = Hashing { ids, view in #expect((ids.count, view.members.count) == (30, 1) || ids == ["free"]) }
        let rows = try question.answer(of: strategy).rows
        #expect(rows.prefix(30).allSatisfy { $0 == ["b"] } && rows.last == [.anywhere])
    }

    @Test("a revision that makes the host unfit restarts the child on a fit node")
    func revision() {
        let cluster = cluster(["a", "b", "c"])
        var options = StartOptions(existing: .keep)
        options.isDeclared = true
        _ = outcome(cluster.start([child("x", ["region": "us"])], on: "a", options), cluster)
        #expect(cluster.hosts(of: "x") == ["b"])
        var revised = child("x")
        revised.revision = 1
        cluster.start([revised], on: "a", options)
        #expect(cluster.run(.seconds(20)) { cluster.hosts(of: "x") == ["c"] })
    }

    @Test("each refusal names its cause")
    func refusals() {
        let cluster = cluster(["a", "b", "c"])
        _ = outcome(cluster.start([child("x")], on: "a"), cluster)
        let move = cluster.ask("a") { .moveAsked($0, "x", to: "b", deadline: .seconds(10)) }
        #expect(refusal(move, cluster).hasPrefix("it requires region=eu, which b lacks"))
        let other = cluster.start([child("x", ["region": "us"])], on: "a", StartOptions(existing: .keep))
        #expect(refusal(other, cluster).contains("cannot change"))
        #expect(refusal(cluster.start([child("y", kind: "entity")], on: "a"), cluster).hasPrefix("an entity"))
        var fleeting = child("y", ["gpu": "yes"])
        fleeting.restart = .temporary
        #expect(refusal(cluster.start([fleeting], on: "a"), cluster).contains("cannot wait"))
    }

    @Test("while a member runs 1.6, no such child is started, and that member is the last resort")
    func olderMember() {
        let cluster = cluster(["a", "b", "c"])
        _ = outcome(cluster.start(Self.ids.map { child($0) }, on: "a"), cluster)
        cluster.boot("d")
        cluster.pretendOlder("d")
        cluster.view(of: ["a", "b", "c", "d"])
        cluster.run(.seconds(20))
        #expect(gather(on: ["c"], cluster))
        #expect(refusal(cluster.start([child("y")], on: "a"), cluster).contains("1.6"))
    }
}

/// A custom strategy that records nothing.
private struct Hashing: DistributionStrategy {
    var asked: @Sendable ([ChildID], PlacementView) -> Void = { _, _ in }

    func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]] {
        asked(children, view)
        return RendezvousHashing().owners(of: children, copies: copies, in: view)
    }
}
