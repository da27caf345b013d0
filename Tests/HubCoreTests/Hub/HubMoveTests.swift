// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

/// Children that take their state along: every call that was answered is in it (S3).
@Suite("HubMachine, moves with state", .serialized, .computing)
struct HubMoveTests {
    static let names: [NodeName] = ["a", "b", "c", "d", "e"]

    func cluster(_ count: Int, seed: UInt64 = 1) -> HubCluster {
        let cluster = HubCluster(seed: seed)
        cluster.settings.handovers = ["cart", "heavy"]
        for name in Self.names.prefix(count) { cluster.boot(name) }
        cluster.view(of: Array(Self.names.prefix(count)))
        cluster.run(.seconds(2))
        return cluster
    }

    func carts(_ count: Int, kind: ProcessKind = "cart") -> [Child] {
        (0..<count).map { Child(id: ChildID("\(kind)-\($0)"), kind: kind) }
    }

    /// Calls all children again and again while time passes.
    ///
    /// - Returns: how many calls of each were answered.
    func call(_ children: [Child], in cluster: HubCluster, for time: Duration, every pause: Duration = .milliseconds(5))
        -> [ChildID: Int]
    {
        var answered: [ChildID: Int] = [:]
        let end = cluster.now.advanced(by: time)
        while cluster.now < end {
            for child in children where cluster.increment(child.id) { answered[child.id, default: 0] += 1 }
            cluster.run(pause)
        }
        return answered
    }

    func expectAll(_ answered: [ChildID: Int], in cluster: HubCluster, _ note: Comment? = nil) {
        for (child, count) in answered {
            #expect(cluster.counts(of: child) == [count], "\(child) \(note ?? "")")
        }
    }

    /// So many milliseconds, or steps, into a move something happens.
    private static let moments = Thorough.extent(Array(0...12), otherwise: [0, 4, 8, 11])

    @Test("moves beyond the target's concurrency limit wait for a slot, and all finish quickly", .needs(.fullRun))
    func manyByHand() {
        let cluster = cluster(4)
        let all = carts(210)
        cluster.start(all, on: "a")
        cluster.run(.seconds(3))
        for round in 0..<2 {
            let moves = all.enumerated().map { place, child in
                cluster.ask("d") { number in
                    .moveAsked(number, child.id, to: Self.names[(place / 70 + round) % 3], deadline: .seconds(10))
                }
            }
            #expect(cluster.run(.seconds(3)) { moves.allSatisfy { cluster.finished[$0] != nil } }, "round \(round)")
        }
        #expect(cluster.runsOnceEverywhere(all.map(\.id)))
        #expect(cluster.faults == [])
    }

    @Test(
        "a joiner gets its share, and every answered call is in the state (S3)", .needs(.fullRun),
        arguments: ["cart", "heavy"])
    func join(kind: String) {
        let cluster = cluster(2)
        let all = carts(60, kind: ProcessKind(kind))
        cluster.start(all, on: "a")
        cluster.run(.seconds(3))
        cluster.boot("c")
        cluster.view(of: ["a", "b", "c"])
        let answered = call(all, in: cluster, for: .seconds(3))
        #expect(cluster.run(.seconds(10)) { cluster.runsOnceEverywhere(all.map(\.id)) })
        #expect(cluster["c"].running.count > 8)
        expectAll(answered, in: cluster)
        let moved = cluster["c"].notes.filter {
            if case .activated(_, .handedOver, .move) = $0 { true } else { false }
        }
        #expect(moved.count == cluster["c"].running.count)
        #expect(cluster.faults == [])
    }

    @Test("a joiner that is offered more than it takes at a time has its share within moments")
    func crowdedJoin() {
        let cluster = HubCluster()
        cluster.settings.handovers = ["cart"]
        cluster.settings.parallelMoves = 4
        for name in Self.names.prefix(3) { cluster.boot(name) }
        cluster.view(of: ["a", "b", "c"])
        let all = carts(100)
        cluster.start(all, on: "a")
        #expect(cluster.run(.seconds(10)) { cluster.runsOnceEverywhere(all.map(\.id)) })
        cluster.boot("d")
        cluster.view(of: ["a", "b", "c", "d"])
        let joined = cluster.now
        func isHome(_ child: Child) -> Bool {
            cluster["a"].machine.home(of: child.id).map { cluster[$0].running.contains(child.id) } ?? false
        }
        #expect(cluster.run(.seconds(60)) { cluster["d"].running.count > 15 && all.allSatisfy(isHome) })
        #expect(joined.duration(to: cluster.now) < .seconds(3))
        #expect(cluster.faults == [])
    }

    @Test("a node that leaves gives everything away with its state (S3)", .needs(.fullRun))
    func leave() {
        let cluster = cluster(3)
        let all = carts(80)
        cluster.start(all, on: "a")
        cluster.run(.seconds(3))
        cluster.post(.drainAsked(deadline: .seconds(25)), to: "c")
        cluster.view(of: ["a", "b", "c"], draining: ["c"])
        let answered = call(all, in: cluster, for: .seconds(3))
        #expect(cluster.run(.seconds(20)) { cluster["c"].drained != nil })
        #expect(cluster["c"].drained?.failed == [])
        expectAll(answered, in: cluster)
        #expect(cluster.faults == [])
    }

    /// A cart that has answered one call on `a`, which now drains to `b`.
    private func drainOne(within deadline: Duration) -> HubCluster {
        let cluster = cluster(2)
        cluster.view(of: ["a", "b"], cordoned: ["b"])
        cluster.start(carts(1), on: "a")
        cluster.run(.seconds(3))
        #expect(cluster.increment("cart-0"))
        cluster.view(of: ["a", "b"], draining: ["a"])
        cluster.post(.drainAsked(deadline: deadline), to: "a")
        return cluster
    }

    @Test("a move that is committed when a drain's deadline passes keeps its state (S3)")
    func committedAtDeadline() {
        let cluster = drainOne(within: .seconds(1))
        cluster.weather.delay = 5_000_000...5_000_000
        #expect(cluster.run(.seconds(1)) { cluster["b"].counts.values.contains(1) })
        cluster.run(.milliseconds(4))
        cluster.cut("a", "b")
        #expect(cluster.run(.seconds(2)) { cluster["a"].drained != nil })
        #expect(cluster.hosts(of: "cart-0") == [])
        cluster.heal()
        cluster.run(.seconds(20))
        #expect(cluster.counts(of: "cart-0") == [1])
    }

    @Test("a target that has begun to leave does not decline a child that it runs already (S3)")
    func repeatedOffer() throws {
        let cluster = drainOne(within: .seconds(25))
        #expect(cluster.run(.seconds(1)) { cluster.hosts(of: "cart-0") == ["b"] })
        let epoch = try #require(cluster["b"].instances.keys.first).epoch
        cluster.post(.drainAsked(deadline: .seconds(25)), to: "b")
        cluster.run(.microseconds(10))
        var effects: [HubEffect] = []
        let offer = HubMessage.move(.offered("cart-0", epoch, makesFirst: true, ownsState: false))
        cluster["b"].machine.handle(
            .received(offer, from: "a", cluster["a"].incarnation), at: cluster.now, into: &effects)
        #expect(effects.contains { if case .send(.move(.accepted), _) = $0 { true } else { false } })
    }

    @Test("a leaving node waits a few seconds for its only peer to be uncordoned", arguments: [true, false])
    func awaitsUncordon(isUncordoned: Bool) {
        let cluster = cluster(2)
        let all = carts(10)
        cluster.view(of: ["a", "b"], cordoned: ["b"])
        cluster.start(all, on: "a")
        cluster.run(.seconds(3))
        cluster.post(.drainAsked(deadline: .seconds(25)), to: "a")
        cluster.view(of: ["a", "b"], draining: ["a"], cordoned: ["b"])
        let answered = call(all, in: cluster, for: .seconds(3))
        if isUncordoned { cluster.view(of: ["a", "b"], draining: ["a"]) }
        #expect(cluster.run(.seconds(3)) { cluster["a"].drained != nil })
        #expect(cluster["a"].drained?.failed.count == (isUncordoned ? 0 : all.count))
        if isUncordoned { expectAll(answered, in: cluster) }
        #expect(cluster.faults == [])
    }

    @Test("a node that is uncordoned during a drain takes over children again at once")
    func takenBack() {
        let cluster = cluster(3)
        let all = carts(60)
        cluster.start(all, on: "a")
        cluster.run(.seconds(3))
        cluster.cut("a", "b")
        cluster.cut("a", "c")
        cluster.post(.emptyAsked(deadline: .seconds(60)), to: "a")
        cluster.view(of: ["a", "b", "c"], cordoned: ["a"])
        cluster.run(.seconds(1))
        #expect(cluster["a"].drained == nil)
        cluster.heal()
        cluster.view(of: ["a", "b", "c"])
        cluster.run(.seconds(1))
        #expect(cluster["a"].drained != nil)
        cluster.kill("c")
        cluster.view(of: ["a", "b"])
        #expect(cluster.run(.seconds(10)) { cluster.runsOnceEverywhere(all.map(\.id)) })
        #expect(cluster.faults == [])
    }

    @Test(
        "amid loss, repetition and delay nothing is lost or runs twice", .needs(.fullRun),
        arguments: Thorough.extent(1...10, otherwise: 1...2) as ClosedRange<UInt64>)
    func weather(seed: UInt64) {
        let cluster = cluster(3, seed: seed)
        let all = carts(40)
        cluster.start(all, on: "a")
        cluster.run(.seconds(3))
        cluster.weather = HubCluster.Weather(loss: 0.1, duplication: 0.1, delay: 100_000...60_000_000)
        cluster.boot("d")
        cluster.view(of: ["a", "b", "c", "d"])
        var answered = call(all, in: cluster, for: .seconds(5), every: .milliseconds(20))
        cluster.post(.drainAsked(deadline: .seconds(25)), to: "a")
        cluster.view(of: ["a", "b", "c", "d"], draining: ["a"])
        answered.merge(call(all, in: cluster, for: .seconds(5), every: .milliseconds(20))) { $0 + $1 }
        cluster.weather = HubCluster.Weather()
        #expect(cluster.run(.seconds(30)) { cluster["a"].drained != nil })
        #expect(cluster.run(.seconds(30)) { cluster.runsOnceEverywhere(all.map(\.id)) })
        expectAll(answered, in: cluster)
        #expect(cluster.faults == [])
    }

    @Test("a target that stalls does not run the state that a leaving node has since given to another")
    func targetStalls() {
        let cluster = cluster(3)
        let all = carts(60)
        cluster.start(all, on: "a")
        cluster.run(.seconds(3))
        let (own, leaving) = (Set(cluster["b"].running), Set(cluster["c"].running))
        var answered = call(all, in: cluster, for: .milliseconds(50))
        cluster.post(.drainAsked(deadline: .seconds(25)), to: "c")
        cluster.view(of: ["a", "b", "c"], draining: ["c"])
        #expect(cluster.run(.seconds(1)) { cluster["b"].counts.keys.contains { leaving.contains($0.child) } })
        for name: NodeName in ["a", "c"] { cluster.cut("b", name) }
        #expect(cluster.run(.seconds(10)) { cluster["c"].drained != nil })
        cluster.departures = [Departure("c", cluster["c"].incarnation, .left)]
        cluster.kill("c")
        cluster.view(of: ["a", "b"])
        answered.merge(call(all, in: cluster, for: .milliseconds(200))) { $0 + $1 }
        #expect(Set(cluster["b"].running) == own)
        cluster.heal()
        cluster.post(.linkUp("b", cluster["b"].incarnation), to: "a")
        cluster.run(.seconds(10))
        expectAll(answered, in: cluster)
        #expect(cluster.faults == [])
    }

    @Test(
        "a target that dies during moves loses no state of children that it never ran (S3)",
        arguments: Self.moments)
    func targetDies(after milliseconds: Int) {
        let cluster = cluster(2)
        let all = carts(60)
        cluster.start(all, on: "a")
        cluster.run(.seconds(3))
        let before = call(all, in: cluster, for: .milliseconds(50))
        cluster.boot("c")
        cluster.view(of: ["a", "b", "c"])
        cluster.run(.microseconds(400 * milliseconds))
        let lost = Set(cluster["c"].running)
        cluster.kill("c")
        cluster.run(.milliseconds(500))
        cluster.view(of: ["a", "b"])
        #expect(cluster.run(.seconds(20)) { cluster.runsOnceEverywhere(all.map(\.id)) })
        for child in all where !lost.contains(child.id) {
            #expect(cluster.counts(of: child.id) == [before[child.id] ?? 0], "\(child.id)")
        }
        #expect(cluster.faults == [])
    }

    @Test("a source that dies in the middle of moves leaves no child out, and none runs twice", arguments: Self.moments)
    func sourceDies(after milliseconds: Int) {
        let cluster = cluster(2)
        let all = carts(60)
        cluster.start(all, on: "a")
        cluster.run(.seconds(3))
        cluster.boot("c")
        cluster.view(of: ["a", "b", "c"])
        cluster.run(.microseconds(400 * milliseconds))
        cluster.kill("a")
        cluster.run(.milliseconds(500))
        cluster.view(of: ["b", "c"])
        #expect(cluster.run(.seconds(20)) { cluster.runsOnceEverywhere(all.map(\.id)) })
        #expect(cluster.live.allSatisfy { $0.instances.allSatisfy { $0.value == .running } })
        #expect(cluster.faults == [])
    }

    @Test("state that reached its target survives a quick restart of the source (S3)")
    func sourceIsBack() {
        let cluster = cluster(2)
        let all = carts(60)
        cluster.start(all, on: "a")
        cluster.run(.seconds(3))
        let answered = call(all, in: cluster, for: .milliseconds(50))
        let onSource = Set(cluster["a"].running)
        cluster.boot("c")
        cluster.view(of: ["a", "b", "c"])
        var arrived: [InstanceID] = []
        cluster.run(.seconds(1)) {
            let hidden = cluster["c"].instances.filter { $0.value == .hidden && onSource.contains($0.key.child) }
            arrived = hidden.map(\.key).filter { cluster["c"].counts[$0] != nil }
            return !arrived.isEmpty
        }
        #expect(!arrived.isEmpty)
        cluster.run(.microseconds(60))
        cluster.kill("a")
        for instance in arrived {
            let message = HubMessage.move(.declined(instance.child, instance.epoch))
            cluster.post(.received(message, from: "a", Incarnation(rawValue: 1_000)), to: "c", after: 2_000_000)
        }
        cluster.run(.milliseconds(500))
        cluster.view(of: ["b", "c"])
        #expect(cluster.run(.seconds(20)) { cluster.runsOnceEverywhere(all.map(\.id)) })
        for instance in arrived { #expect(cluster.counts(of: instance.child) == [answered[instance.child] ?? 0]) }
        #expect(cluster.faults == [])
    }

    @Test("a leaving node does not restart children that it stopped for lack of a target")
    func nobodyTakes() {
        let cluster = HubCluster()
        cluster.settings.handovers = ["cart"]
        cluster.settings.authority = .asked
        for name in Self.names.prefix(2) { cluster.boot(name) }
        cluster.settings.kinds = ["ok"]
        cluster.boot("c")
        cluster.view(of: ["a", "b", "c"])
        cluster.start(carts(20), on: "a")
        cluster.run(.seconds(5))
        cluster.post(.drainAsked(deadline: .seconds(25)), to: "b")
        cluster.view(of: ["a", "b", "c"], draining: ["b"])
        #expect(cluster.run(.seconds(5)) { cluster["b"].running.isEmpty })
        let count = cluster["a"].running.count
        cluster.post(.drainAsked(deadline: .seconds(25)), to: "a")
        cluster.view(of: ["a", "b", "c"], draining: ["a", "b"])
        let before = cluster.delivered
        cluster.run(.seconds(5)) { cluster["a"].drained != nil || cluster.delivered > before + 20_000 }
        #expect(count > 10 && cluster["a"].drained?.failed.count == count)
        #expect(cluster.faults == [])
    }

    @Test("a process that is moved repeatedly serves between moves for longer than its callers waited")
    func sentOn() {
        let cluster = cluster(3)
        cluster.weather.delay = 60_000_000...60_000_000
        let cart = carts(1)
        cluster.start(cart, on: "a")
        cluster.run(.seconds(3))
        var served = 0
        for step in 0..<1_000 {
            if step % 10 == 0 {
                let target = Self.names[step / 10 % 3]
                _ = cluster.ask("a") { .moveAsked($0, cart[0].id, to: target, deadline: .seconds(10)) }
            }
            cluster.run(.milliseconds(10))
            if cluster.increment(cart[0].id) { served += 1 }
        }
        #expect(served > 550)
        #expect(cluster.faults == [])
    }

    @Test("a node that started alone does not take over the children of members it is about to join")
    func beganAlone() {
        let cluster = cluster(2)
        let all = halfTemporary(40)
        cluster.start(all, on: "a")
        cluster.run(.seconds(3))
        let answered = call(all, in: cluster, for: .milliseconds(50))
        cluster.boot("c")
        cluster.view(of: ["c"], for: ["c"])
        cluster.run(.milliseconds(100))
        cluster.post(.linkUp("b", cluster["b"].incarnation), to: "c")
        cluster.post(.linkUp("c", cluster["c"].incarnation), to: "b")
        cluster.run(.milliseconds(500))
        #expect(all.contains { cluster["c"].machine.registry.peek($0.id) != nil })
        #expect(cluster["c"].instances.isEmpty)
        cluster.view(of: ["a", "b", "c"])
        #expect(cluster.run(.seconds(20)) { cluster.runsOnceEverywhere(all.map(\.id)) })
        expectAll(answered, in: cluster)
        #expect(cluster.faults == [])
    }

    private func halfTemporary(_ count: Int) -> [Child] {
        var all = carts(count)
        for place in stride(from: 0, to: count, by: 2) { all[place].restart = .temporary }
        return all
    }

    @Test("a node that joins takes nothing from a member that is slow to connect")
    func slowMember() {
        let cluster = cluster(2)
        let all = halfTemporary(40)
        cluster.start(all, on: "a")
        cluster.run(.seconds(3))
        let theirs = Set(cluster["b"].running)
        cluster.boot("c")
        cluster.cut("b", "c")
        cluster.view(of: ["a", "b", "c"], for: ["a"])
        cluster.view(of: ["a", "c"], for: ["c"], isPartial: true)
        #expect(!cluster.run(.seconds(7)) { !theirs.isDisjoint(with: cluster["c"].running) })
        cluster.heal()
        cluster.view(of: ["a", "b", "c"])
        #expect(cluster.run(.seconds(20)) { cluster.runsOnceEverywhere(all.map(\.id)) })
        #expect(cluster.faults == [])
    }

    @Test("a node that joins takes over once all members have reported, or after 8 s", arguments: [true, false])
    func lateReport(isHealed: Bool) {
        let cluster = cluster(3)
        let all = carts(60)
        cluster.start(all, on: "a")
        cluster.run(.seconds(3))
        let lost = Set(cluster["c"].running)
        cluster.kill("c")
        cluster.boot("d")
        cluster.cut("b", "d")
        cluster.view(of: ["a", "b", "d"])
        func isTakenOver() -> Bool { !lost.isDisjoint(with: cluster["d"].running) }
        #expect(!cluster.run(.seconds(isHealed ? 2 : 7), until: isTakenOver))
        if isHealed {
            cluster.heal()
            cluster.post(.linkUp("d", cluster["d"].incarnation), to: "b")
        }
        #expect(cluster.run(.seconds(2), until: isTakenOver))
        #expect(cluster.faults == [])
    }

    @Test("a child that fails to initialize on the new node stays where it is, with its state")
    func cannotBeMade() {
        let cluster = cluster(1)
        cluster.settings.handovers = ["cart", "only-a"]
        let all = carts(40, kind: "only-a")
        cluster.start(all, on: "a")
        cluster.run(.seconds(3))
        cluster.boot("b")
        cluster.view(of: ["a", "b"])
        let answered = call(all, in: cluster, for: .seconds(3))
        #expect(cluster["a"].running.count == 40)
        expectAll(answered, in: cluster)
        #expect(cluster.faults == [])
    }

    @Test(
        "a leaving node waits for a member to take a refused state only if no store keeps it",
        arguments: [true, false], [2, 3])
    func refusedState(hasStore: Bool, nodes: Int) {
        let (cluster, names, all) = (HubCluster(seed: 1), Array(Self.names.prefix(nodes)), carts(12))
        (cluster.settings.handovers, cluster.settings.registry.isRecorded) = (["cart"], hasStore)
        cluster.refusingStates = ["b"]
        for name in names { cluster.boot(name) }
        cluster.view(of: names, cordoned: Array(names.dropFirst()))
        cluster.run(.seconds(2))
        cluster.start(all, on: "a")
        cluster.run(.seconds(2))
        cluster.view(of: names)
        cluster.run(.seconds(8))
        cluster.post(.drainAsked(deadline: .seconds(20)), to: "a")
        cluster.view(of: names, draining: ["a"])
        #expect(cluster.run(.seconds(nodes == 2 ? 1 : 7)) { cluster["a"].drained != nil } == (hasStore || nodes == 3))
        if hasStore { #expect(cluster["a"].drained?.failed.count == (nodes == 2 ? all.count : 0)) }
        #expect(cluster.faults == [])
    }

    @Test("a child that is stopped while it moves is gone everywhere (S9)", .needs(.fullRun), arguments: Self.moments)
    func stopped(after milliseconds: Int) {
        let cluster = cluster(2)
        let all = carts(60)
        cluster.start(all, on: "a")
        cluster.run(.seconds(3))
        cluster.boot("c")
        cluster.view(of: ["a", "b", "c"])
        cluster.run(.microseconds(400 * milliseconds))
        let stop = cluster.stop(all.map(\.id), on: "b")
        #expect(cluster.run(.seconds(10)) { cluster.finished[stop] != nil })
        cluster.run(.seconds(5))
        #expect(cluster.areGone(all.map(\.id)))
        #expect(cluster.faults == [])
    }

    @Test("after a partition the instance with updated state survives, not the fresh one")
    func split() {
        let cluster = cluster(2)
        let all = carts(30)
        cluster.start(all, on: "a")
        cluster.run(.seconds(3))
        let answered = call(all, in: cluster, for: .milliseconds(100))
        cluster.cut("a", "b")
        cluster.view(of: ["a"], for: ["a"])
        cluster.view(of: ["b"], for: ["b"])
        cluster.run(.seconds(5))
        cluster.heal()
        cluster.view(of: ["a", "b"])
        #expect(cluster.run(.seconds(20)) { cluster.runsOnceEverywhere(all.map(\.id)) })
        expectAll(answered, in: cluster)
        #expect(cluster.faults == [])
    }

    @Test("after a partition the counts of both sides are merged into the surviving instance")
    func merged() {
        let cluster = cluster(2)
        let all = carts(30)
        cluster.start(all, on: "a")
        cluster.run(.seconds(3))
        let before = call(all, in: cluster, for: .milliseconds(50))
        cluster.cut("a", "b")
        cluster.view(of: ["a"], for: ["a"])
        cluster.view(of: ["b"], for: ["b"])
        cluster.run(.seconds(5))
        let since = call(all, in: cluster, for: .milliseconds(100))
        cluster.heal()
        cluster.view(of: ["a", "b"])
        #expect(cluster.run(.seconds(20)) { cluster.runsOnceEverywhere(all.map(\.id)) })
        cluster.run(.seconds(1))
        expectAll(before.merging(since, uniquingKeysWith: +), in: cluster)
        #expect(cluster.faults == [])
    }
}
