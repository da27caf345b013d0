// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@Suite("Processes that only their hosts register", .computing)
struct UnregisteredTests {
    private func cluster(_ names: [NodeName], seed: UInt64 = 1, _ change: (inout HubSettings) -> Void = { _ in })
        -> HubCluster
    {
        let cluster = HubCluster(seed: seed)
        (cluster.settings.unregisteredKinds, cluster.settings.handovers) = (["cart"], ["cart"])
        (cluster.settings.sharesStore, cluster.settings.registry.isRecorded) = (true, true)
        change(&cluster.settings)
        for name in names { cluster.boot(name) }
        cluster.view(of: names)
        cluster.run(.milliseconds(200))
        return cluster
    }

    /// An id that hashes to these members, in this order.
    private func id(_ ranking: [NodeName], among names: [NodeName]? = nil) -> ChildID {
        let view = PlacementView(version: 0, node: "a", members: (names ?? ranking).sorted().map { .init(name: $0) })
        return (0...).lazy.map { ChildID("cart:\($0)") }
            .first { RendezvousHashing().owners(of: [$0], copies: ranking.count, in: view) == [ranking] } ?? ""
    }

    @discardableResult
    private func wake(
        _ id: ChildID, _ kind: ProcessKind = "cart", from node: NodeName, in cluster: HubCluster,
        speculates: Bool = true
    ) -> UInt64 {
        var (child, options) = (Child(id: id, kind: kind), StartOptions(existing: .keep))
        (child.idle, options.isSpeculative) = (.seconds(60), speculates)
        return cluster.start([child], on: node, options)
    }

    @Test(
        "a wake and a sleep take two messages, and leave nothing on other nodes",
        arguments: [3, Thorough.extent(50, otherwise: 12)])
    func messages(count: Int) throws {
        let names = (0..<count).map { NodeName("n\($0)") }
        let (cluster, id) = (cluster(names), id(["n1"], among: names))
        let (before, wake) = (cluster.sent, wake(id, from: "n0", in: cluster))
        cluster.run(.milliseconds(20))
        #expect(cluster.answers[wake]?[id]?.unregisteredRoute?.node == "n1")
        cluster.post(.instanceSlept(try #require(cluster["n1"].instances.keys.first)), to: "n1")
        cluster.run(.milliseconds(20))
        #expect(cluster.sent - before == 2)
        #expect(cluster.live.filter { $0.machine.registry.peek(id) != nil }.map(\.name) == ["n1"])
    }

    @Test("exchanges leave it unregistered, and a horizon that has passed its wake does not stop it")
    func horizon() {
        let (cluster, id) = (cluster(["a", "b"]) { $0.registry.tombstoneLifetime = .seconds(5) }, id(["b", "a"]))
        wake(id, from: "a", in: cluster)
        cluster.start([Child(id: "other", kind: "exit")], on: "a")
        cluster.run(.seconds(90))
        #expect(cluster["a"].rows[id] == nil && cluster["a"].machine.registry.horizon > .zero)
        cluster.post(.searchAsked(1, id), to: "a")
        cluster.run(.seconds(90))
        #expect(cluster["a"].notes.contains(.searched(1, .registered)))
        #expect(cluster.runsOnceEverywhere([id]) && cluster["b"].stops.isEmpty)
    }

    @Test("a reader hears of its wake, its sleep and its stop, and another kind is always registered")
    func registered() throws {
        let (cluster, id) = (cluster(["a", "b"]), id(["b", "a"]))
        cluster.post(.followed(id, true), to: "a")
        cluster.run(.seconds(200))
        wake(id, from: "b", in: cluster)
        wake("worker", "ok", from: "a", in: cluster)
        #expect(cluster.run { cluster.runsOnceEverywhere(["worker"]) })
        let first = try #require(cluster["b"].instances.keys.first { $0.child == id })
        cluster.run(.milliseconds(20))
        cluster.post(.instanceSlept(first), to: "b")
        cluster.run(.milliseconds(20))
        wake(id, from: "b", in: cluster)
        cluster.run(.milliseconds(20))
        let second = try #require(cluster["b"].instances.keys.first { $0.child == id })
        cluster.post(.instanceEnded(second, .normal), to: "b")
        cluster.run(.seconds(200))
        let hosts = [first, second].map { EventSubscription.Signal.host(Route(node: "b", epoch: $0.epoch)) }
        #expect(
            signals(on: "a", in: cluster).prefix(5) == [.host(nil), hosts[0], .host(nil), hosts[1], .stopped(on: "b")])
        #expect(cluster["a"].rows[id] == nil)
    }

    @Test("its own stop takes no message, and leaves nothing on other nodes")
    func ownStop() throws {
        let (cluster, id) = (cluster(["a", "b", "c"]), id(["b", "a", "c"]))
        wake(id, from: "b", in: cluster)
        cluster.run(.milliseconds(20))
        let before = cluster.sent
        cluster.post(.stopEnded(try #require(cluster["b"].instances.keys.first), .normal, isFinished: true), to: "b")
        cluster.run(.milliseconds(50))
        #expect(cluster.sent == before && cluster["b"].erased[id] != nil)
        cluster.run(.seconds(100))
        #expect(cluster.live.allSatisfy { $0.machine.registry.peek(id) == nil })
    }

    @Test("a host finishes a stop that has failed once, although the id has a new owner", arguments: [false, true])
    func stopBeforeMove(isAskedFirst: Bool) throws {
        let (cluster, id) = (cluster(["a", "b"]) { $0.savedKinds = ["cart"] }, id(["c", "b", "a"]))
        wake(id, from: "a", in: cluster)
        cluster.run(.seconds(1))
        var stop = isAskedFirst ? cluster.stop([id], on: "a") : nil
        cluster.run(.milliseconds(20))
        cluster.refusingStates = ["c"]
        cluster.boot("c")
        cluster.view(of: ["a", "b", "c"])
        cluster.run(.milliseconds(300))
        stop = stop ?? cluster.stop([id], on: "a")
        cluster.run(.milliseconds(20))
        let first = cluster["b"].savingStops.popLast()
        cluster.post(.stopEnded(try #require(first), .stopped, isFinished: false), to: "b")

        cluster.run(.seconds(2)) {
            for node in cluster.live {
                guard let instance = node.savingStops.popLast() else { continue }
                cluster.post(.stopEnded(instance, .stopped, isFinished: true), to: node.name)
            }
            return false
        }
        #expect(HubCluster.stopped(cluster.answers[try #require(stop)]?[id]))
        #expect(cluster.hosts(of: id) == [])
    }

    @Test(
        "when its owner changes, an idle one sleeps without being registered, and a busy one moves", .needs(.fullRun),
        arguments: [false, true])
    func passivating(joins: Bool) {
        let cluster = cluster(joins ? ["a", "b"] : ["a", "b", "c"])
        let busy = id(joins ? ["c", "b", "a"] : ["b", "c", "a"])
        let ids = (0..<200).map { ChildID("cart:idle\($0)") }
        for id in ids + [busy] { wake(id, from: "a", in: cluster) }
        cluster.run(.seconds(1))
        cluster.idle = Set(ids)
        if joins {
            cluster.boot("c")
            cluster.view(of: ["a", "b", "c"])
        } else {
            cluster.post(.drainAsked(deadline: .seconds(10)), to: "b")
            cluster.view(of: ["a", "b", "c"], draining: ["b"])
        }
        cluster.run(.seconds(3))
        let asleep = ids.filter { cluster.hosts(of: $0).isEmpty }
        #expect(cluster.hosts(of: busy) == ["c"] && (40...100).contains(asleep.count))
        #expect(ids.allSatisfy { id in cluster.live.count { $0.machine.registry.peek(id) != nil } == 1 })
        for id in asleep { wake(id, from: "a", in: cluster) }
        cluster.run(.milliseconds(200))
        #expect(asleep.allSatisfy { cluster.hosts(of: $0).count == 1 && cluster.hosts(of: $0) != ["b"] })
    }

    private func signals(on node: NodeName, in cluster: HubCluster) -> [EventSubscription.Signal] {
        cluster[node].notes.compactMap { if case .signalled(_, let signal) = $0 { signal } else { nil } }
    }

    @Test("a member without the kind has no hash range, and its readers still reach the owner")
    func bystander() {
        let (cluster, id) = (cluster(["a", "b"]), id(["c", "b", "a"]))
        (cluster.settings.unregisteredKinds, cluster.settings.kinds) = ([], [])
        cluster.boot("c")
        cluster.view(of: ["a", "b", "c"])
        cluster.run(.seconds(2))
        wake(id, from: "a", in: cluster)
        cluster.run(.seconds(2))
        #expect(cluster.hosts(of: id) == ["b"] && cluster["c"].rows[id] == nil)
        cluster.post(.followed(id, true), to: "c")
        cluster.run(.seconds(1))
        #expect(
            signals(on: "c", in: cluster)
                == cluster["b"].instances.keys.map { .host(Route(node: "b", epoch: $0.epoch)) })
    }

    @Test("a wrong speculative start reaches no reader, and a start that has waited for it goes on")
    func wrongSpeculation() throws {
        let (cluster, id) = (cluster(["a", "b"]), id(["b", "a"]))
        let speculation = wake(id, "hang", from: "a", in: cluster)
        cluster.run(.milliseconds(20))
        let start = wake(id, "ok", from: "a", in: cluster, speculates: false)
        cluster.run(.milliseconds(20))
        #expect(cluster.live.allSatisfy { $0.rows[id] ?? .gone == .gone })
        cluster.post(.instanceFailed(try #require(cluster["b"].instances.keys.first), .wrongSpeculation), to: "b")
        cluster.run(.milliseconds(20))
        #expect(cluster.answers[speculation]?[id] == .failed(.unknown))
        #expect(HubCluster.started(cluster.answers[start]?[id]) && cluster["b"].erased.isEmpty)
    }

    @Test("an entry from before the last sleep does not take the place of a speculative start")
    func staleEntry() throws {
        let (cluster, id) = (cluster(["a", "b"]), id(["b", "a"]))
        wake(id, from: "a", in: cluster, speculates: false)
        cluster.run(.milliseconds(50))
        let old = try #require(
            cluster["a"].machine.registry.peek(id).flatMap { cluster["a"].machine.registry.desiredEntry(of: $0) })
        cluster.post(.instanceSlept(try #require(cluster["b"].instances.keys.first)), to: "b")
        cluster.run(.milliseconds(50))
        wake(id, "hang", from: "a", in: cluster)
        cluster.run(.milliseconds(50))
        var (registry, actions) = (cluster["b"].machine.registry, [RegistryAction]())
        let slot = try #require(registry.peek(id))
        #expect(registry.take(old, from: "a", at: .zero, into: &actions) == .older(slot))
        #expect(registry.exposure(of: slot) == .announced)
    }

    @Test(
        "a slow wake does not hold up a node that joins with a stored entry of it", arguments: ["a", "z"],
        [false, true])
    func joinDuringWake(joiner: NodeName, isTombstone: Bool) {
        let (names, id) = (["m", joiner], id(["m", joiner]))
        let gained = self.id([joiner, "m"])
        let cluster = cluster(names)
        wake(id, from: "m", in: cluster, speculates: false)
        cluster.run(.milliseconds(50))
        if isTombstone { cluster.stop([id], on: "m") }
        cluster.run(.milliseconds(50))
        cluster.kill(joiner)
        cluster.view(of: ["m"])
        wake(id, from: "m", in: cluster, speculates: false)
        cluster.run(.seconds(2))
        for instance in cluster["m"].instances.keys { cluster.post(.instanceSlept(instance), to: "m") }
        cluster.run(.seconds(1))
        wake(id, "hang", from: "m", in: cluster)
        cluster.run(.milliseconds(50))
        cluster["m"].stops = []
        cluster.boot(joiner)
        cluster.view(of: names)
        cluster.run(.milliseconds(50))
        wake(gained, from: "m", in: cluster)
        #expect(cluster.run(.seconds(1)) { cluster.hosts(of: gained) == [joiner] })
        #expect(cluster["m"].instances.keys.contains { $0.child == id } && cluster["m"].stops.isEmpty)
    }

    /// An entity runs unregistered on `c`, which then loses its quorum.
    private func cutOff() -> (cluster: HubCluster, id: ChildID) {
        let (cluster, id) = (cluster(["a", "b", "c"]) { $0.partition = MajorityQuorum() }, id(["c", "b", "a"]))
        wake(id, from: "c", in: cluster)
        cluster.run(.seconds(1))
        for other in ["a", "b"] as [NodeName] { cluster.cut("c", other) }
        cluster.view(of: ["a", "b"])
        cluster.view(of: ["c"])
        cluster.run(.seconds(1))
        return (cluster, id)
    }

    @Test("without quorum nothing lists it, because the new stamp could outlast a stop", arguments: 0..<3)
    func withoutQuorum(cause: Int) throws {
        let (cluster, id) = cutOff()
        let slot = try #require(cluster["c"].machine.registry.peek(id))
        let stamp = cluster["c"].machine.registry.stamp(of: slot)
        switch cause {
        case 0: cluster.post(.searchAsked(1, id), to: "c")
        case 1: cluster.post(.received(.sought(1, [id]), from: "a", cluster["a"].incarnation), to: "c")
        default: wake(id, from: "c", in: cluster, speculates: false)
        }
        cluster.run(.seconds(1))
        #expect(cluster["c"].machine.registry.stamp(of: slot) == stamp)
        #expect(cause != 0 || cluster["c"].notes.contains(.searched(1, .unsure(.noQuorum))))

        cluster.heal()
        cluster.view(of: ["a", "b", "c"])
        cluster.post(.searchAsked(2, id), to: "a")
        #expect(cluster.run(.seconds(3)) { cluster["a"].notes.contains(.searched(2, .registered)) })
    }

    @Test("one that fails without quorum sleeps, so that it does not return after a stop")
    func failsWithoutQuorum() {
        let (cluster, id) = cutOff()
        cluster.run(.seconds(6))
        cluster.stored[id] = Sleeper(epoch: .none)
        let stop = cluster.stop([id], on: "a")
        cluster.run(.seconds(1))
        #expect(HubCluster.stopped(cluster.answers[stop]?[id]))
        cluster.crashAll()
        cluster.run(.seconds(1))
        cluster.heal()
        cluster.view(of: ["a", "b", "c"])
        cluster.run(.seconds(10))
        #expect(cluster.areGone([id]))
    }

    @Test("a paused member holds back only the ids that have changed owners, and only for three seconds")
    func paused() {
        let (cluster, gained, kept) = (cluster(["a", "b"]), id(["c", "b", "a"]), id(["a", "b", "c"]))
        wake(gained, from: "a", in: cluster)
        cluster.run(.milliseconds(20))
        cluster.boot("c")
        for other in ["a", "c"] as [NodeName] { cluster.cut("b", other) }
        cluster.view(of: ["a", "b", "c"], for: ["a", "c"])
        cluster.run(.seconds(1))
        for id in [gained, kept] { wake(id, from: "a", in: cluster) }
        cluster.run(.milliseconds(1_500))
        #expect(cluster.hosts(of: gained) == ["b"] && cluster.hosts(of: kept) == ["a"])
        #expect(cluster.run(.seconds(1)) { cluster.hosts(of: gained).contains("c") })
        #expect(cluster["c"].notes.contains(.hashRangesUnanswered(by: ["b"])))
        cluster.view(of: ["a", "c"])
        cluster.heal()
        cluster.renew("b")
        cluster.view(of: ["a", "b", "c"])
        #expect(cluster.run { cluster.runsOnceEverywhere([gained]) })
    }

    @Test(
        "a speculative start that waits for the hash ranges gives way to an earlier stop, so that the exchange before them ends"
    )
    func speculativeStartAfterStop() {
        let (cluster, id) = (cluster(["a", "b"]), id(["c", "a", "b"]))
        wake(id, from: "a", in: cluster, speculates: false)
        cluster.run(.milliseconds(50))
        cluster.boot("c")
        cluster.view(of: ["a", "b", "c"])
        cluster.run(.seconds(3))
        for other in ["a", "b"] as [NodeName] { cluster.cut("c", other) }
        cluster.view(of: ["a", "b"])
        cluster.post(.instanceSlept(cluster["c"].instances.keys.first ?? InstanceID(child: id, epoch: .none)), to: "c")
        cluster.run(.seconds(2))
        cluster.stop([id], on: "a")
        cluster.run(.seconds(90))

        // The node returns, and gets a call before it hears of the stop.
        cluster.renew("c")
        cluster.view(of: ["a", "b", "c"])
        let speculation = wake(id, from: "c", in: cluster)
        cluster.run(.milliseconds(10))
        cluster.heal()
        cluster.view(of: ["a", "b", "c"])
        #expect(cluster.run(.seconds(1)) { cluster.answers[speculation]?[id] == .failed(.unknown) })
        wake(id, from: "c", in: cluster, speculates: false)
        #expect(cluster.run(.seconds(1)) { cluster.runsOnceEverywhere([id]) })
        #expect(!cluster.live.flatMap(\.notes).contains { if case .hashRangesUnanswered = $0 { true } else { false } })
    }

    private static func orders(_ steps: [Int]) -> [[Int]] {
        steps.isEmpty ? [[]] : steps.flatMap { first in orders(steps.filter { $0 != first }).map { [first] + $0 } }
    }

    @Test(
        "in every order of three views and two wakes, whole hubs make one instance", .needs(.fullRun),
        arguments: [true, false],
        [100, 5_000])
    func orders(joins: Bool, microseconds: Int) async {
        let all: [NodeName] = ["a", "b", "c"]
        let ids = [id(["b", "a", "c"]), id(["b", "c", "a"])]
        for (seed, order) in Self.orders(Array(0..<5)).enumerated()
        where Thorough.isOn || seed % 7 == 0 || order == [1, 3, 2, 4, 0] {
            let cluster = cluster(joins ? ["a", "c"] : all, seed: UInt64(seed))
            cluster.weather.duplication = 0.2
            if joins { cluster.boot("b") }
            var wakes: [(number: UInt64, id: ChildID)] = []
            for step in order {
                if step < 3 {
                    cluster.view(of: all, for: [all[step]], cordoned: joins ? [] : ["b"])
                } else {
                    wakes += ids.map { (wake($0, from: step == 3 ? "a" : "c", in: cluster), $0) }
                }
                cluster.run(.microseconds(microseconds))
                for (place, (number, id)) in wakes.enumerated() where cluster.answers[number]?[id] == .failed(.unknown)
                {
                    wakes[place].number = wake(id, from: "a", in: cluster, speculates: false)
                }
            }
            #expect(cluster.run(.seconds(3)) { wakes.allSatisfy { cluster.finished[$0.number] != nil } }, "\(order)")
            for id in ids { wake(id, from: "c", in: cluster) }
            let hosts: [[NodeName]] = joins ? [["b"], ["b"]] : [["a"], ["c"]]
            #expect(cluster.run(.seconds(5)) { ids.map(cluster.hosts) == hosts }, "\(order)")
            #expect(cluster.doubled == [] && cluster.faults == [], "\(order)")
            await Task.yield()
        }
    }
}
