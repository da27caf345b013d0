// SPDX-License-Identifier: Apache-2.0

import HubCore
import Synchronization
import TestSupport
import Testing

/// Places children by chance, so that no two answers are the same.
private final class AtRandom: DistributionStrategy {
    private let chance = Mutex(SeededGenerator(seed: 7))

    func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]] {
        children.map { _ in view.members.first.map { [$0.name] } ?? [] }
    }
    func place(
        _ children: [Child], _ options: StartOptions?, copies: Int, in view: PlacementView
    ) -> [[NodeName]]? {
        chance.withLock { chance in
            children.map { _ in [view.members[Int(chance.next() % UInt64(view.members.count))].name] }
        }
    }
}

/// Nearly every owner changes with the number of members.
private struct ByRemainder: DistributionStrategy {
    func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]] {
        children.map { [view.members[$0.rawValue.utf8.reduce(0) { $0 + Int($1) } % view.members.count].name] }
    }
}

extension HubCluster {
    /// Runs until the condition holds, which is looked at now and then: with many children that takes longer than all else.
    fileprivate func settles(in limit: Duration, _ isDone: () -> Bool) -> Bool {
        let end = now.advanced(by: limit)
        while !isDone() {
            if now >= end { return false }
            run(.milliseconds(20))
        }
        return true
    }
}

/// What a strategy said is recorded, and holds until its nodes are lost.
@Suite("HubMachine, placing by a strategy", .serialized, .computing)
struct PlacingTests {
    static let names: [NodeName] = ["a", "b", "c", "d", "e"]

    @Test("the children of a lost node run again although the others disagree about a flapping member")
    func flapping() {
        let cluster = HubCluster()
        cluster.settings.distribution = ByRemainder()
        for name in Self.names { cluster.boot(name) }
        cluster.view(of: Self.names)
        let ids = (0..<100).map { ChildID("c-\($0)") }
        cluster.start(ids.map { Child(id: $0, kind: "ok") }, on: "a")
        #expect(cluster.settles(in: .seconds(5)) { cluster.runsOnceEverywhere(ids) })
        cluster.kill("e")
        cluster.view(of: ["a", "b", "c", "d"], for: ["a", "c"], flapping: ["b"])
        cluster.view(of: ["a", "b", "c", "d"], for: ["b", "d"])
        cluster.run(.seconds(10))
        #expect(cluster.live.flatMap(\.running).sorted() == ids.sorted())
    }

    private func cluster(
        _ count: Int, _ strategy: any DistributionStrategy, seed: UInt64 = 1, handovers: Set<ProcessKind> = []
    ) -> HubCluster {
        let cluster = HubCluster(seed: seed)
        cluster.settings.distribution = strategy
        cluster.settings.handovers = handovers
        for name in Self.names.prefix(count) { cluster.boot(name) }
        cluster.view(of: Array(Self.names.prefix(count)))
        cluster.run(.seconds(2))
        return cluster
    }

    private func children(_ count: Int, kind: ProcessKind = "ok", on nodes: [NodeName] = []) -> [Child] {
        (0..<count).map { number in
            var child = Child(id: ChildID("c-\(number)"), kind: kind)
            child.nodes = nodes
            return child
        }
    }

    @Test("a strategy is asked once per start, and its answer still applies after nodes join")
    func once() {
        let cluster = cluster(3, AtRandom())
        let all = children(120)
        let start = cluster.start(all, on: "a")
        #expect(cluster.settles(in: .seconds(5)) { cluster.finished[start] == false })
        #expect(cluster.settles(in: .seconds(5)) { cluster.runsOnceEverywhere(all.map(\.id)) })
        #expect(cluster.questions.count == 1 && cluster.questions[0].children.count == 120)
        #expect(cluster.live.allSatisfy { $0.running.count > 20 })
        let before = cluster.live.map(\.running)
        cluster.boot("d")
        cluster.view(of: ["a", "b", "c", "d"])
        cluster.run(.seconds(20))
        #expect(cluster.live.map(\.running) == before + [[]])
        #expect(cluster.questions.count == 1)
        #expect(cluster.faults == [])
    }

    @Test(
        "each child of a lost node is placed again by exactly one remaining node",
        arguments: 1...3 as ClosedRange<UInt64>)
    func lost(seed: UInt64) {
        let cluster = cluster(4, AtRandom(), seed: seed)
        let all = children(80)
        cluster.start(all, on: "a")
        #expect(cluster.settles(in: .seconds(5)) { cluster.runsOnceEverywhere(all.map(\.id)) })
        let lost = Set(cluster["d"].running)
        let left: [NodeName] = ["a", "b", "c"]
        let kept = left.map { cluster[$0].running }
        cluster.kill("d")
        cluster.view(of: ["a", "b", "c"])
        #expect(cluster.settles(in: .seconds(20)) { cluster.runsOnceEverywhere(all.map(\.id)) })
        let asked = cluster.questions.dropFirst().flatMap(\.children)
        #expect(asked.count == lost.count && Set(asked.map(\.id)) == lost)
        #expect(asked.allSatisfy { $0.nodes == ["d"] })
        for (name, running) in zip(left, kept) {
            #expect(Set(running).isSubset(of: cluster[name].running))
        }
        cluster.run(.seconds(20))
        #expect(cluster.runsOnceEverywhere(all.map(\.id)))
        #expect(cluster.faults == [])
    }

    @Test("a leaving node moves its children where the strategy says")
    func leaving() {
        let cluster = cluster(3, AtRandom(), handovers: ["cart"])
        let all = children(60, kind: "cart")
        cluster.start(all, on: "a")
        #expect(cluster.settles(in: .seconds(5)) { cluster.runsOnceEverywhere(all.map(\.id)) })
        for child in all { #expect(cluster.increment(child.id)) }
        cluster.post(.drainAsked(deadline: .seconds(25)), to: "c")
        cluster.view(of: ["a", "b", "c"], draining: ["c"])
        #expect(cluster.settles(in: .seconds(20)) { cluster["c"].drained != nil })
        #expect(cluster["c"].drained?.failed == [] && cluster["c"].running.isEmpty)
        for child in all { #expect(cluster.counts(of: child.id) == [1], "\(child.id)") }
        #expect(cluster.faults == [])
    }

    @Test("all children of a start run even if nodes leave and join during it", arguments: 1...3 as ClosedRange<UInt64>)
    func middle(seed: UInt64) {
        let cluster = cluster(4, AtRandom(), seed: seed)
        let all = children(120)
        let start = cluster.start(all, on: "a")
        cluster.run(.microseconds(1_000 + 300 * Int64(seed)))
        #expect(cluster.finished[start] == nil)
        cluster.kill("d")
        cluster.boot("e")
        cluster.run(.milliseconds(600))
        cluster.view(of: ["a", "b", "c", "e"])
        #expect(cluster.settles(in: .seconds(9)) { cluster.finished[start] == false })
        let outcomes = cluster.answers[start]?.values.filter { HubCluster.started($0) } ?? []
        #expect(outcomes.count == all.count)
        #expect(cluster.settles(in: .seconds(20)) { cluster.runsOnceEverywhere(all.map(\.id)) })
        #expect(cluster.faults == [])
    }

    @Test("a child that two nodes start at once with different placements is started once")
    func atOnce() {
        let cluster = cluster(3, AtRandom())
        // What one node tells another arrives in order, as it does on a connection.
        cluster.weather.delay = 400_000...400_000
        for number in 0..<60 {
            let child = Child(id: ChildID("r-\(number)"), kind: "ok")
            let starts = [cluster.start([child], on: "a"), cluster.start([child], on: "b")]
            #expect(cluster.settles(in: .seconds(5)) { starts.allSatisfy { cluster.finished[$0] != nil } })
            let outcomes = starts.map { cluster.answers[$0]?[child.id] }
            #expect(outcomes.count { HubCluster.started($0) } == 1, "\(outcomes)")
        }
        cluster.run(.seconds(2))
        #expect(cluster.runsOnceEverywhere((0..<60).map { ChildID("r-\($0)") }))
        #expect(cluster.faults == [])
    }

    @Test("a guided child waits for its node, however long, and runs there again")
    func guided() {
        let cluster = cluster(3, .guided)
        let all = children(40, on: ["c"])
        let start = cluster.start(all, on: "a")
        #expect(cluster.settles(in: .seconds(5)) { cluster.finished[start] == false })
        #expect(cluster["c"].running.count == 40)
        cluster.kill("c")
        cluster.view(of: ["a", "b"])
        cluster.run(.seconds(60))
        #expect(cluster["a"].running.isEmpty && cluster["b"].running.isEmpty)
        // It is desired all the same, and can be stopped.
        let again = cluster.start([all[0]], on: "b")
        let stop = cluster.stop([all[1].id], on: "a")
        #expect(cluster.settles(in: .seconds(5)) { cluster.finished[stop] != nil && cluster.finished[again] != nil })
        #expect(HubCluster.stopped(cluster.answers[stop]?[all[1].id]))
        cluster.boot("c")
        cluster.view(of: ["a", "b", "c"])
        let left = all.map(\.id).filter { $0 != all[1].id }
        #expect(cluster.settles(in: .seconds(20)) { cluster.runsOnceEverywhere(left) })
        #expect(Set(cluster["c"].running) == Set(left))
        #expect(cluster.faults == [])
    }

    @Test("a guided child that may run anywhere does so while its node is away, and then goes back")
    func anywhere() {
        let cluster = cluster(3, .guided, handovers: ["cart"])
        let all = children(30, kind: "cart", on: ["c", .anywhere])
        cluster.start(all, on: "a")
        #expect(cluster.settles(in: .seconds(5)) { cluster["c"].running.count == 30 })
        cluster.kill("c")
        cluster.view(of: ["a", "b"])
        #expect(cluster.settles(in: .seconds(20)) { cluster.runsOnceEverywhere(all.map(\.id)) })
        #expect(!cluster["a"].running.isEmpty && !cluster["b"].running.isEmpty)
        cluster.boot("c")
        cluster.view(of: ["a", "b", "c"])
        #expect(cluster.settles(in: .seconds(20)) { cluster["c"].running.count == 30 })
        #expect(cluster.faults == [])
    }

    @Test("nothing starts if the strategy refuses or returns an invalid placement")
    func refused() {
        for strategy in [Nonsense.few, .none, .strange] {
            let cluster = cluster(2, strategy)
            let start = cluster.start(children(10), on: "a")
            #expect(cluster.settles(in: .seconds(1)) { cluster.finished[start] == false })
            #expect(cluster.answers[start]?.isEmpty == true)
            cluster.run(.seconds(5))
            #expect(cluster.live.allSatisfy { $0.instances.isEmpty && $0.rows.isEmpty })
        }
    }

    @Test("lost children fall back to the strategy's owners if it returns no placement")
    func fallback() {
        let cluster = cluster(3, Nonsense.later)
        let all = children(30)
        let start = cluster.start(all, on: "b")
        #expect(cluster.settles(in: .seconds(5)) { cluster.finished[start] == false })
        cluster.kill("c")
        cluster.view(of: ["a", "b"])
        #expect(cluster.settles(in: .seconds(20)) { cluster["a"].running.count == 30 })
        #expect(cluster.faults == [])
    }

    @Test("a custom owner rule runs outside the state machine and is applied on membership changes")
    func owners() {
        let cluster = cluster(3, ByName(), handovers: ["cart"])
        let all = children(40, kind: "cart")
        let start = cluster.start(all, on: "b")
        #expect(cluster.settles(in: .seconds(5)) { cluster.finished[start] == false })
        #expect(cluster["c"].running.count == 40 && cluster.questions.count { $0.options != nil } == 1)
        for child in all { #expect(cluster.increment(child.id)) }
        cluster.boot("d")
        cluster.view(of: ["a", "b", "c", "d"])
        #expect(cluster.settles(in: .seconds(20)) { cluster["d"].running.count == 40 })
        cluster.post(.drainAsked(deadline: .seconds(25)), to: "d")
        cluster.view(of: ["a", "b", "c", "d"], draining: ["d"])
        #expect(cluster.settles(in: .seconds(20)) { cluster["d"].drained != nil })
        #expect(cluster["d"].drained?.failed == [] && cluster["c"].running.count == 40)
        for child in all { #expect(cluster.counts(of: child.id) == [1], "\(child.id)") }
        cluster.kill("c")
        cluster.view(of: ["a", "b"])
        #expect(cluster.settles(in: .seconds(20)) { cluster["b"].running.count == 40 })
        #expect(cluster.faults == [])
    }

    @Test("a load balancer that moves on join gives a joiner its share")
    func rebalanced() {
        let cluster = cluster(2, .loadBalancer(movesOnJoin: true))
        let all = children(150)
        cluster.start(all, on: "a")
        #expect(cluster.settles(in: .seconds(5)) { cluster.runsOnceEverywhere(all.map(\.id)) })
        cluster.boot("c")
        cluster.view(of: ["a", "b", "c"])
        #expect(cluster.settles(in: .seconds(20)) { cluster["c"].running.count > 30 })
        #expect(cluster.settles(in: .seconds(20)) { cluster.runsOnceEverywhere(all.map(\.id)) })
        #expect(cluster.faults == [])
    }

    @Test("children go where nodes say that they have room")
    func load() {
        let cluster = cluster(3, .loadBalancer(history: 1))
        cluster.post(.loadMeasured(NodeLoad(processors: 1, memory: 0.1, waitingCalls: 0)), to: "a")
        for name: NodeName in ["b", "c"] {
            cluster.post(.loadMeasured(NodeLoad(processors: 0.1, memory: 0.1, waitingCalls: 0)), to: name)
        }
        cluster.run(.seconds(1))
        let all = children(300)
        cluster.start(all, on: "a")
        #expect(cluster.settles(in: .seconds(5)) { cluster.runsOnceEverywhere(all.map(\.id)) })
        #expect(cluster["a"].running.count < 15)
        #expect(cluster["b"].running.count > 110 && cluster["c"].running.count > 110)
        #expect(cluster.faults == [])
    }
}

/// The member whose name comes last.
private struct ByName: DistributionStrategy {
    func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]] {
        children.map { _ in view.members.suffix(1).map(\.name) }
    }
}

/// Answers that no start can use.
private enum Nonsense: DistributionStrategy {
    case few, none, strange
    /// Only lost children get none.
    case later

    func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]] {
        children.map { _ in view.members.first.map { [$0.name] } ?? [] }
    }

    func place(
        _ children: [Child], _ options: StartOptions?, copies: Int, in view: PlacementView
    ) -> [[NodeName]]? {
        switch self {
        case .few: [["a"]]
        case .none: children.map { _ in [] }
        case .strange: children.map { _ in ["nobody"] }
        case .later: options == nil ? [] : children.map { _ in ["c"] }
        }
    }
}
