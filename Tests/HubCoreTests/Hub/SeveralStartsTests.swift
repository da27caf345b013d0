// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@testable import HubCore

@Suite("HubMachine, several starts of one id", .computing)
struct SeveralStartsTests {
    private static let names: [NodeName] = ["a", "b", "c"]

    private func cluster(seed: Int = 1, _ configure: (inout HubSettings) -> Void = { _ in }) -> HubCluster {
        let cluster = HubCluster(seed: UInt64(seed))
        cluster.settings.handovers = ["cart", "heavy"]
        configure(&cluster.settings)
        // Twice, because the first incarnations are those by which a tombstone encodes its reason.
        for name in Self.names + Self.names { cluster.boot(name) }
        cluster.view(of: Self.names)
        cluster.run(.seconds(2))
        return cluster
    }

    private func child(_ id: ChildID = "x", _ kind: ProcessKind = "cart", _ arguments: UInt8, under: ChildID? = nil)
        -> Child
    {
        var child = Child(id: id, kind: kind, arguments: [arguments])
        child.parent = under
        return child
    }

    @discardableResult
    private func outcome(_ operation: UInt64, _ cluster: HubCluster) -> ChildOutcome? {
        cluster.run(.seconds(20)) { cluster.finished[operation] != nil }
        return cluster.answers[operation]?.values.first
    }

    private func start(_ child: Child, on node: NodeName, calls: Int = 0, _ cluster: HubCluster) {
        #expect(HubCluster.started(outcome(cluster.start([child], on: node), cluster)))
        cluster.run(.milliseconds(100))
        for _ in 0..<calls { #expect(cluster.increment(child.id)) }
    }

    /// Cuts a node off, and returns another.
    private func isolate(_ node: NodeName, _ cluster: HubCluster) -> NodeName {
        let others = Self.names.filter { $0 != node }
        for other in others { cluster.cut(node, other) }
        cluster.view(of: others)
        cluster.view(of: [node])
        cluster.run(.seconds(10))
        return others[0]
    }

    private func heal(_ node: NodeName, _ cluster: HubCluster) {
        cluster.heal()
        cluster.renew(node)
        cluster.view(of: Self.names)
        cluster.run(.seconds(30))
    }

    private func instances(of id: ChildID, _ cluster: HubCluster) -> [InstanceID] {
        cluster.live.flatMap(\.instances.keys).filter { $0.child == id }
    }

    private func arguments(_ cluster: HubCluster) -> [[UInt8]?] {
        instances(of: "x", cluster).map { cluster.arguments[$0] }
    }

    private func isAlreadyStarted(_ outcome: ChildOutcome?) -> Bool {
        if case .failed(.alreadyStarted)? = outcome { true } else { false }
    }

    // MARK: - A node that was away

    @Test(
        "an instance of a stopped start neither wins against its successor nor is merged into it",
        arguments: [false, true], 1...4)
    func stoppedStart(stopsItself: Bool, seed: Int) throws {
        let cluster = cluster(seed: seed)
        start(child("x", "cart", 1), on: "a", calls: 5, cluster)
        let far = try #require(cluster.hosts(of: "x").first)
        let near = isolate(far, cluster)
        if stopsItself {
            let host = try #require(cluster.hosts(of: "x").first { $0 != far })
            cluster.post(.instanceEnded(try #require(cluster[host].instances.keys.first), .normal), to: host)
            cluster.run(.seconds(1))
        } else {
            #expect(HubCluster.stopped(outcome(cluster.stop(["x"], on: near), cluster)))
        }
        start(child("x", "cart", 1), on: near, calls: 1, cluster)
        heal(far, cluster)
        #expect(cluster.runsOnceEverywhere(["x"]) && cluster.counts(of: "x") == [1])
        #expect(cluster[far].stops.first.map { $0.cause == .stopped && $0.hasSuccessor } == true)
        #expect(cluster.faults == [])
    }

    @Test("a stop on a shared store ends an instance that has taken a higher epoch since")
    func renewedInstance() throws {
        let cluster = cluster {
            ($0.savedKinds, $0.kinds, $0.sharesStore) = (["cart"], ["cart", .drainer], true)
        }
        start(child("x", "cart", 1), on: "a", cluster)
        let far = try #require(cluster.hosts(of: "x").first)
        let near = isolate(far, cluster)
        let stop = cluster.stop(["x"], on: near)
        cluster.run(.seconds(1))
        for node in cluster.live {
            for instance in exchange(&node.savingStops, with: []) {
                cluster.post(.stopEnded(instance, .stopped, isFinished: true), to: node.name)
            }
        }
        try #require(HubCluster.stopped(outcome(stop, cluster)))
        let old = instances(of: "x", cluster)
        cluster.renew(far)
        cluster.view(of: [far])
        try #require(cluster.run(.seconds(20)) { instances(of: "x", cluster) != old })
        heal(far, cluster)
        #expect(cluster.areGone(["x"]) && cluster.desiredEntries(for: ["x"]) == [])
    }

    @Test("the later of two sides' starts decides the kind and the arguments", arguments: [false, true], 1...4)
    func bothSides(isOtherKind: Bool, seed: Int) {
        let cluster = cluster(seed: seed)
        let near = isolate("c", cluster)
        start(child("x", isOtherKind ? "heavy" : "cart", 1), on: near, calls: 3, cluster)
        start(child("x", "cart", 2), on: "c", calls: 1, cluster)
        heal("c", cluster)
        #expect(cluster.runsOnceEverywhere(["x"]) && arguments(cluster) == [[2]])
        #expect(cluster.counts(of: "x") == [isOtherKind ? 1 : 4])
        #expect(cluster.faults == [])
    }

    @Test("a repeated declaration ends no start, even if its arguments are encoded otherwise")
    func repeatedDeclaration() {
        let cluster = cluster { $0.declared = ["x"] }
        var options = StartOptions(existing: .keep)
        options.isDeclared = true
        let near = isolate("c", cluster)
        outcome(cluster.start([child("x", "ok", 1)], on: near, options), cluster)
        for _ in 1...3 { #expect(cluster.increment("x")) }
        outcome(cluster.start([child("x", "ok", 2)], on: "c", options), cluster)
        let host = cluster.hosts(of: "x").first { $0 != "c" }
        cluster.heal()
        cluster.view(of: Self.names, idle: Self.names.filter { $0 != host })
        cluster.run(.seconds(30))
        #expect(cluster.counts(of: "x") == [3] && arguments(cluster) == [[1]])
    }

    @Test("a start that fails on the other side of a split ends none of the running process's children")
    func overrideKeepsChildren() {
        let cluster = cluster()
        let near = isolate("c", cluster)
        start(child("x", "ok", 1), on: near, cluster)
        start(child("x/a", "ok", 1, under: "x"), on: near, cluster)
        outcome(cluster.start([child("x", "fail", 2)], on: "c"), cluster)
        heal("c", cluster)
        #expect(cluster.runsOnceEverywhere(["x", "x/a"]))
    }

    @Test("the records of a node that runs 2.0 name no start, and count as before")
    func withoutStarts() throws {
        let cluster = cluster()
        start(child("x", "cart", 1), on: "a", cluster)
        var registry = cluster["a"].machine.registry
        let slot = try #require(registry.peek("x"))
        let epoch = registry.mintEpoch(at: cluster.now)
        let earlier = Stamp(time: 1, incarnation: Incarnation(rawValue: 1))
        #expect(registry.asSeen(HubCore.Copy(epoch: epoch, status: .active), of: slot).status == .active)
        #expect(registry.asSeen(HubCore.Copy(epoch: epoch, status: .active, start: earlier), of: slot).status == .idle)
    }

    // MARK: - Operations that overlap

    @Test("of two kinds that start at once under a strategy without records, one is refused", arguments: 1...12)
    func twoKinds(seed: Int) {
        let cluster = HubCluster(seed: UInt64(seed))
        cluster.settings.distribution = FirstMember()
        for (name, kind) in zip(Self.names, ["other", "ok", "cart"] as [ProcessKind]) {
            cluster.settings.kinds = [kind]
            cluster.boot(name)
        }
        cluster.view(of: Self.names)
        cluster.run(.seconds(2))
        for number in 0..<10 {
            let id = ChildID("x-\(number)")
            let starts = [cluster.start([child(id, "ok", 1)], on: "b"), cluster.start([child(id, "cart", 2)], on: "c")]
            let outcomes = starts.map { outcome($0, cluster) }
            #expect(outcomes.count(where: HubCluster.started) == 1 && outcomes.count(where: isAlreadyStarted) == 1)
            #expect(cluster.arguments.keys.count { $0.child == id } == 1)
        }
    }

    @Test("a plain start is refused during a backoff, and one that keeps the child ends the backoff")
    func backoff() {
        let cluster = cluster { ($0.restarts.shortestWait, $0.restarts.longestWait) = (.seconds(30), .seconds(30)) }
        start(child("x", "ok", 1), on: "a", cluster)
        cluster.failingChildren = ["x"]
        cluster.crashAll()
        cluster.run(.seconds(2))
        cluster.failingChildren = []
        for kind: ProcessKind in ["ok", "cart"] {
            #expect(isAlreadyStarted(outcome(cluster.start([child("x", kind, 2)], on: "b"), cluster)))
        }
        #expect(cluster.hosts(of: "x") == [])
        let keep = cluster.start([child("x", "ok", 2)], on: "b", StartOptions(existing: .keep))
        #expect(HubCluster.started(outcome(keep, cluster)) && arguments(cluster) == [[1]])
    }

    @Test("a child that has given up fails the starts that would keep it, and a refused update does not revive it")
    func gaveUp() throws {
        let cluster = cluster { $0.restarts.giveUpAfter = 2 }
        start(child("x", "ok", 1), on: "a", cluster)
        let host = try #require(cluster.hosts(of: "x").first)
        cluster.failingChildren = ["x"]
        cluster.crashAll()
        cluster.run(.seconds(5))
        cluster.failingChildren = []
        for existing in [StartOptions.ExistingPolicy.keep, .update] {
            let start = cluster.start([child("x", "ok", 1)], on: "b", StartOptions(existing: existing))
            #expect(outcome(start, cluster) == .failed(.startFailed(.gaveUp, on: host)))
        }
        #expect(StartFault.gaveUp.refusal?.code == .gaveUp)
        let refused = Child(id: "x", kind: "ok", arguments: HubCluster.refusedArguments)
        #expect(outcome(cluster.start([refused], on: "b", StartOptions(existing: .update)), cluster)?.isFailure == true)
        cluster.run(.seconds(5))
        #expect(cluster.hosts(of: "x") == [])
        let update = cluster.start([child("x", "ok", 2)], on: "b", StartOptions(existing: .update))
        #expect(HubCluster.started(outcome(update, cluster)) && arguments(cluster) == [[2]])
    }

    @Test(
        "a stop waits for each instance of its tree, although their ids are started again",
        arguments: ["x", "x/a", "x/a/a"] as [ChildID], [false, true])
    func stopAndStart(slow: ChildID, restartsChild: Bool) throws {
        let cluster = cluster()
        start(child("x", "ok", 1), on: "a", cluster)
        start(child("x/a", "ok", 1, under: "x"), on: "a", cluster)
        start(child("x/a/a", "ok", 1, under: "x/a"), on: "a", cluster)
        let host = try #require(cluster.hosts(of: slow).first)
        let instance = try #require(instances(of: slow, cluster).first)
        cluster.lingering = [instance]
        let stop = cluster.stop(["x"], on: "a")
        cluster.run(.milliseconds(500))
        let starts = ["x"] + (restartsChild ? ["x/a"] : []) as [ChildID]
        for id in starts { cluster.start([child(id, "ok", 2)], on: "b") }
        cluster.run(.seconds(3))
        #expect(cluster.finished[stop] == nil)
        cluster.post(.instanceEnded(instance, .stopped), to: host)
        #expect(cluster.run(.milliseconds(500)) { cluster.finished[stop] != nil })
        #expect(HubCluster.stopped(cluster.answers[stop]?["x"]))
        cluster.run(.seconds(5))
        #expect(cluster.runsOnceEverywhere(starts) && cluster.areGone(["x/a/a"]) && arguments(cluster) == [[2]])
        #expect(cluster.live.allSatisfy { $0.machine.registry.families.isEmpty })
    }

    @Test("a start succeeds if its process is moved during the initializer", arguments: 1...4)
    func startAndMove(seed: Int) throws {
        let cluster = cluster(seed: seed)
        cluster.weather.slowness = 10
        let start = cluster.start([child("x", "slow", 1)], on: "a")
        try #require(cluster.run(.seconds(1)) { !instances(of: "x", cluster).isEmpty })
        cluster.run(.milliseconds(200))
        let target = try #require(cluster.live.filter(\.instances.isEmpty).map(\.name).first)
        _ = cluster.ask("a") { .moveAsked($0, "x", to: target, deadline: .seconds(20)) }
        #expect(HubCluster.started(outcome(start, cluster)))
        #expect(cluster.run(.seconds(20)) { cluster.hosts(of: "x") == [target] })
    }

    @Test("an update is applied once while the metadata changes")
    func updateAndMetadata() {
        let cluster = cluster()
        start(child("x", "heavy", 1), on: "a", calls: 2, cluster)
        let update = cluster.start([child("x", "heavy", 2)], on: "b", StartOptions(existing: .update))
        for number: Int64 in 1...10 {
            cluster.run(.milliseconds(50))
            _ = cluster.ask("c") {
                .changeAsked($0, "x", metadata: ["n": .integer(number)], tags: nil, deadline: .seconds(5))
            }
        }
        #expect(HubCluster.started(cluster.answers[update]?["x"]))
        cluster.run(.seconds(5))
        #expect(cluster.arguments.count == 2 && arguments(cluster) == [[2]] && cluster.counts(of: "x") == [2])
        for registry in cluster.live.map(\.machine.registry) {
            let child = registry.peek("x").flatMap(registry.child(of:))
            #expect(child?.arguments == [2] && child?.metadata == ["n": 10])
        }
    }

    @Test("an update applies the tags that it gives, and restarts only for arguments", arguments: [1, 2] as [UInt8])
    func updateTags(arguments: UInt8) {
        let cluster = cluster()
        start(Child(id: "x", kind: "cart", arguments: [1], tags: ["old"]), on: "a", cluster)
        let tagged = Child(id: "x", kind: "cart", arguments: [arguments], tags: ["new"])
        #expect(HubCluster.started(outcome(cluster.start([tagged], on: "b", .init(existing: .update)), cluster)))
        let registry = cluster["b"].machine.registry
        #expect(registry.peek("x").map(registry.tags(of:)) == ["new"])
        #expect(cluster.arguments.count == Int(arguments))
    }
}

/// A strategy that records no placement.
private struct FirstMember: DistributionStrategy {
    func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]] {
        children.map { _ in view.members.prefix(1).map(\.name) }
    }
}
