// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@Suite("HubMachine, new arguments", .computing)
struct UpdateTests {
    /// Three nodes, with the child "x" running with the arguments `[1]`.
    private func cluster(_ kind: ProcessKind = "cart", seed: UInt64 = 1, declared: [ChildID] = []) -> HubCluster {
        var settings = HubSettings()
        settings.handovers = ["cart", "heavy"]
        settings.declared = declared
        let cluster = HubClusterTests().cluster(3, seed: seed, settings)
        cluster.start([Child(id: "x", kind: kind, arguments: [1], tags: ["t"])], on: "a")
        cluster.run(.seconds(2))
        return cluster
    }

    private func ask(_ cluster: HubCluster, _ arguments: [UInt8], kind: ProcessKind = "cart", on node: NodeName = "b")
        -> UInt64
    {
        let options = StartOptions(deadline: .seconds(60), existing: .update)
        return cluster.start([Child(id: "x", kind: kind, arguments: arguments)], on: node, options)
    }

    private func outcome(_ cluster: HubCluster, of operation: UInt64) -> ChildOutcome? {
        cluster.run { cluster.finished[operation] != nil }
        cluster.run(.seconds(8))
        #expect(cluster.runsOnceEverywhere(["x"]))
        #expect(cluster.faults == [])
        return cluster.answers[operation]?["x"]
    }

    private func entries(_ cluster: HubCluster) -> [(child: Child?, since: Stamp)] {
        cluster.live.compactMap { node in
            let registry = node.machine.registry
            return registry.peek("x").map { (registry.child(of: $0), registry.since(of: $0)) }
        }
    }

    /// The arguments of the running instance and of all registries.
    private func arguments(_ cluster: HubCluster) -> Set<[UInt8]?> {
        let instances = cluster.live.flatMap(\.instances.keys)
        return Set(instances.map { cluster.arguments[$0] } + entries(cluster).map(\.child?.arguments))
    }

    @Test(
        "an update keeps the state, the tags and the stamp of the start, whichever messages are lost", arguments: 1...6)
    func updates(seed: Int) {
        let cluster = cluster(seed: UInt64(seed))
        for _ in 1...3 { #expect(cluster.increment("x")) }
        let before = entries(cluster)[0].since
        cluster.weather.loss = 0.3
        cluster.weather.duplication = 0.3
        let update = ask(cluster, [2])
        cluster.run { cluster.finished[update] != nil }
        cluster.weather = HubCluster.Weather()
        #expect(HubCluster.started(outcome(cluster, of: update)))
        #expect(arguments(cluster) == [[2]])
        #expect(cluster.counts(of: "x") == [3])
        #expect(cluster.arguments.count == 2)
        #expect(entries(cluster).allSatisfy { $0.since == before && $0.child?.tags == ["t"] })
    }

    @Test("equal arguments make no instance, and another kind is refused")
    func unchanged() {
        let cluster = cluster()
        #expect(HubCluster.started(outcome(cluster, of: ask(cluster, [1]))))
        guard case .failed(.alreadyStarted)? = outcome(cluster, of: ask(cluster, [1], kind: "ok")) else {
            Issue.record("another kind was accepted")
            return
        }
        #expect(cluster.arguments.count == 1)
    }

    @Test("a declared child keeps its arguments")
    func declared() {
        let cluster = cluster(declared: ["x"])
        #expect(outcome(cluster, of: ask(cluster, [2])) == .failed(.refused(Declarations.refusalOfUpdate)))
        #expect(arguments(cluster) == [[1]])
    }

    @Test("while a member runs 1.6, an update is refused")
    func olderMember() {
        let cluster = cluster()
        cluster.boot("d")
        let old = cluster["d"].incarnation
        cluster.censor = { message in
            guard case .registry(var registry) = message, registry.birth.incarnation == old else { return message }
            if case .compare(var summary) = registry.body {
                summary.knowsParents = false
                registry.body = .compare(summary)
            } else if case .compared(var summary, let buckets) = registry.body {
                summary.knowsParents = false
                registry.body = .compared(summary, buckets: buckets)
            }
            return .registry(registry)
        }
        cluster.view(of: ["a", "b", "c", "d"], idle: ["d"])
        cluster.run(.seconds(5))
        #expect("\(outcome(cluster, of: ask(cluster, [2])) as Any)".contains("upgrade it first"))
        #expect(arguments(cluster) == [[1]])
    }

    @Test("a parent and its child are updated, and stay a tree")
    func tree() {
        let cluster = cluster()
        var child = Child(id: "y", kind: "cart", arguments: [1])
        child.link = ParentLink(to: "x")
        cluster.start([child], on: "a")
        cluster.run(.seconds(2))
        #expect(HubCluster.started(outcome(cluster, of: ask(cluster, [2]))))
        cluster.start([Child(id: "y", kind: "cart", arguments: [2])], on: "c", StartOptions(existing: .update))
        cluster.run(.seconds(5))
        #expect(cluster.runsOnceEverywhere(["x", "y"]) && arguments(cluster) == [[2]])
        cluster.stop(["x"], on: "b")
        #expect(cluster.run { cluster.areGone(["x", "y"]) })
    }

    @Test("refused arguments reach no registry, cost no state, and count as no failure")
    func refused() {
        let cluster = cluster()
        #expect(cluster.increment("x"))
        let update = ask(cluster, HubCluster.refusedArguments)
        cluster.run {
            #expect(entries(cluster).allSatisfy { $0.child?.arguments == [1] })
            #expect(cluster.live.allSatisfy { $0.failures["x"] == 0 })
            return cluster.finished[update] != nil
        }
        let host = cluster.live.first { !$0.stops.isEmpty }?.name ?? "none"
        #expect(outcome(cluster, of: update) == .failed(.startFailed(.initializerThrew("arguments"), on: host)))
        #expect(arguments(cluster) == [[1]])
        #expect(cluster.counts(of: "x") == [1])
    }

    @Test("an update raises a sleeper's revision, and an entry from before it falls asleep instead of starting")
    func sleeper() throws {
        let cluster = HubClusterTests().cluster(3)
        var old = Child(id: "x", kind: "heavy", arguments: [1])
        old.idle = .seconds(60)
        cluster.start([old], on: "a")
        cluster.run(.seconds(2))
        #expect(HubCluster.started(outcome(cluster, of: ask(cluster, [2], kind: "heavy"))))
        let new = try #require(entries(cluster)[0].child)
        #expect(new.revision == 1 && cluster.arguments.count == 2)

        let host = cluster[cluster.hosts(of: "x")[0]]
        _ = cluster.ask(host.name) { .restartAsked($0, "x", deadline: .milliseconds(50)) }
        cluster.run(.milliseconds(100))
        let starting = try #require(host.instances.first { $0.value == .made }).key
        cluster.post(.instanceFailed(starting, .outdatedSpecification), to: host.name)
        cluster.run(.milliseconds(50))
        #expect(cluster.desiredEntries(for: ["x"]).isEmpty && host.erased.isEmpty)
    }

    @Test("two updates at once both end, and all agree on one of them")
    func concurrent() {
        let cluster = cluster("heavy")
        let updates = [ask(cluster, [2], kind: "heavy", on: "a"), ask(cluster, [3], kind: "heavy", on: "c")]
        #expect(updates.allSatisfy { HubCluster.started(outcome(cluster, of: $0)) })
        #expect([[[2]], [[3]]].contains(arguments(cluster)))
    }

    @Test("an update whose host crashes is finished on the next", arguments: [0, 1, 100, 201, 203])
    func crash(after milliseconds: Int) {
        let cluster = cluster("heavy")
        let host = cluster.hosts(of: "x")[0]
        let others = cluster.live.map(\.name).filter { $0 != host }
        let update = ask(cluster, [2], kind: "heavy", on: others[0])
        cluster.run(.milliseconds(milliseconds))
        cluster.kill(host)
        cluster.view(of: others)
        #expect(HubCluster.started(outcome(cluster, of: update)))
        #expect(arguments(cluster) == [[2]])
    }

    @Test("an update that meets a move arrives with the state", arguments: [0, 1, 100, 201, 203])
    func move(after milliseconds: Int) {
        for movesFirst in [true, false] {
            let cluster = cluster("heavy")
            #expect(cluster.increment("x"))
            let target = cluster.live.map(\.name).filter { $0 != cluster.hosts(of: "x")[0] }[0]
            func move() -> UInt64 { cluster.ask("a") { .moveAsked($0, "x", to: target, deadline: .seconds(60)) } }
            let first = movesFirst ? move() : ask(cluster, [2], kind: "heavy")
            cluster.run(.milliseconds(milliseconds))
            let second = movesFirst ? ask(cluster, [2], kind: "heavy") : move()
            #expect([first, second].allSatisfy { outcome(cluster, of: $0)?.isFailure == false })
            #expect(arguments(cluster) == [[2]])
            #expect(cluster.hosts(of: "x") == [target] && cluster.counts(of: "x") == [1])
        }
    }

    @Test("an update does not bring back a child that is stopped meanwhile")
    func stop() {
        let cluster = cluster("heavy")
        _ = ask(cluster, [2], kind: "heavy")
        cluster.run(.milliseconds(100))
        let since = entries(cluster)[0].since
        let stop = cluster.stop(["x"], on: "c")
        cluster.run(.seconds(10))
        #expect(HubCluster.stopped(cluster.answers[stop]?["x"]))
        // The update's retry may start the id anew, as any start would.
        #expect(entries(cluster).allSatisfy { $0.child == nil || $0.since > since })
        #expect(cluster.faults == [])
    }

    @Test("the instance that survives a split gets the arguments that the other side was given")
    func split() {
        let cluster = cluster()
        let host = cluster.hosts(of: "x")[0]
        let others = cluster.live.map(\.name).filter { $0 != host }
        for _ in 1...5 { #expect(cluster.increment("x")) }
        for other in others { cluster.cut(host, other) }
        cluster.view(of: [host])
        cluster.view(of: others)
        cluster.run(.seconds(10))
        let update = ask(cluster, [2], on: others[0])
        cluster.run(.seconds(5))
        cluster.heal()
        cluster.view(of: ["a", "b", "c"])
        #expect(HubCluster.started(outcome(cluster, of: update)))
        #expect(arguments(cluster) == [[2]])
    }
}
