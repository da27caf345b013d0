// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@Suite("HubMachine, alone", .serialized, .computing)
struct HubAloneTests {
    func cluster(_ settings: HubSettings = HubSettings()) -> HubCluster {
        let cluster = HubCluster()
        cluster.settings = settings
        cluster.boot("a")
        cluster.view(of: ["a"])
        return cluster
    }

    @Test("a child is started, found and stopped, and each answer comes once")
    func lifeOfAChild() {
        let cluster = cluster()
        let start = cluster.start([Child(id: "c", kind: "ok")], on: "a")
        #expect(cluster.run { cluster.finished[start] == false })
        #expect(HubCluster.started(cluster.answers[start]?["c"]))
        #expect(cluster.runsOnceEverywhere(["c"]))
        let stop = cluster.stop(["c"], on: "a")
        #expect(cluster.run { cluster.finished[stop] == false })
        #expect(HubCluster.stopped(cluster.answers[stop]?["c"]))
        #expect(cluster.areGone(["c"]))
        #expect(cluster.faults == [])
    }

    @Test("an instance that the hub does not know is stopped, so it cannot leak (S9)")
    func stray() {
        let cluster = cluster()
        let instance = InstanceID(child: "c", epoch: Epoch(Stamp(time: 7, incarnation: Incarnation(rawValue: 1))))
        var effects: [HubEffect] = []
        cluster["a"].machine.handle(.instancesStarted([instance]), at: cluster.now, into: &effects)
        let stopped = effects.flatMap { effect in
            if case .stopInstances(let orders) = effect { orders.map(\.instance) } else { [InstanceID]() }
        }
        #expect(stopped == [instance])
        effects = []
        cluster["a"].machine.handle(.instanceEnded(instance, .stopped), at: cluster.now, into: &effects)
        #expect(effects.isEmpty)
    }

    @Test("hooks hear of a recovered state, even if the instance is about to end", arguments: [false, true])
    func recovered(isStopped: Bool) throws {
        let cluster = cluster()
        cluster.start([Child(id: "c", kind: "slow")], on: "a")
        cluster.run { !cluster["a"].instances.isEmpty }
        let instance = try #require(cluster["a"].instances.keys.first)
        if isStopped { cluster.stop(["c"], on: "a") }
        cluster.run(.milliseconds(10))
        let restored = Activation.restored(version: 2, age: .zero)
        var effects: [HubEffect] = []
        cluster["a"].machine.handle(
            .instancesStarted([instance], recovered: [instance: restored]), at: cluster.now, into: &effects)
        #expect(effects.contains(.tell(.activated(instance, restored, .start))))
    }

    @Test("requests wait until the node is serving")
    func beforeServing() {
        let cluster = HubCluster()
        cluster.boot("a")
        let start = cluster.start([Child(id: "c", kind: "ok")], on: "a")
        cluster.run(.seconds(2))
        #expect(cluster.finished[start] == nil)
        cluster.view(of: ["a"])
        #expect(cluster.run { cluster.finished[start] == false })
        #expect(HubCluster.started(cluster.answers[start]?["c"]))
    }

    @Test("a request that can never proceed fails at its deadline")
    func never() {
        let cluster = HubCluster()
        cluster.boot("a")
        let start = cluster.start([Child(id: "c", kind: "ok")], on: "a")
        #expect(cluster.run(.seconds(11)) { cluster.finished[start] != nil })
        #expect(cluster.answers[start] == ["c": .failed(.deadlinePassed(accepted: false))])
    }

    @Test("a start of a child that runs is refused, or kept if that was asked")
    func existing() {
        let cluster = cluster()
        cluster.start([Child(id: "c", kind: "ok")], on: "a")
        cluster.run(.seconds(1))
        let again = cluster.start([Child(id: "c", kind: "ok")], on: "a")
        let keep = cluster.start([Child(id: "c", kind: "ok")], on: "a", StartOptions(existing: .keep))
        let other = cluster.start([Child(id: "c", kind: "slow")], on: "a", StartOptions(existing: .keep))
        cluster.run(.seconds(1))
        guard case .failed(.alreadyStarted(let route)) = cluster.answers[again]?["c"] else {
            Issue.record("not refused: \(String(describing: cluster.answers[again]))")
            return
        }
        #expect(route?.node == "a")
        #expect(HubCluster.started(cluster.answers[keep]?["c"]))
        #expect(cluster.answers[other]?["c"] == .failed(.alreadyStarted(route)))
        #expect(cluster.faults == [])
    }

    @Test("a batch that names a child twice starts it once")
    func duplicates() {
        let cluster = cluster()
        let start = cluster.start(["c", "d", "c"].map { Child(id: $0, kind: "ok") }, on: "a")
        cluster.run { cluster.finished[start] != nil }
        #expect(HubCluster.started(cluster.answers[start]?["d"]))
        #expect(cluster.hosts(of: "c") == ["a"])
        #expect(cluster.faults == [])
    }

    @Test("a child that cannot be started fails alone, and is not desired afterwards")
    func failing() {
        let cluster = cluster()
        let start = cluster.start([Child(id: "bad", kind: "fail"), Child(id: "good", kind: "ok")], on: "a")
        #expect(cluster.run { cluster.finished[start] == false })
        #expect(cluster.answers[start]?["bad"] == .failed(.startFailed(.initializerThrew("no"), on: "a")))
        #expect(HubCluster.started(cluster.answers[start]?["good"]))
        cluster.run(.seconds(30))
        #expect(cluster.areGone(["bad"]))
        #expect(cluster.runsOnceEverywhere(["good"]))
    }

    @Test("one failure rolls back the whole batch, and only the batch")
    func rollback() {
        let cluster = cluster()
        cluster.start([Child(id: "before", kind: "ok")], on: "a")
        cluster.run(.seconds(1))
        let batch = [Child(id: "x", kind: "ok"), Child(id: "before", kind: "ok"), Child(id: "bad", kind: "fail")]
        let start = cluster.start(batch, on: "a", StartOptions(onFailure: .rollBack))
        #expect(cluster.run { cluster.finished[start] == true })
        #expect(cluster.answers[start]?["x"] == .failed(.rolledBack))
        #expect(cluster.answers[start]?["bad"]?.isFailure ?? false)
        cluster.run(.seconds(1))
        #expect(cluster.areGone(["x"]))
        #expect(cluster.areGone(["bad"]), "\(cluster["a"].instances) \(cluster["a"].rows)")
        #expect(cluster.runsOnceEverywhere(["before"]))
        #expect(cluster.faults == [])
    }

    @Test("a hanging initializer fails at its operation's deadline and blocks nothing else")
    func hanging() {
        let cluster = cluster()
        let start = cluster.start([Child(id: "hang", kind: "hang"), Child(id: "good", kind: "ok")], on: "a")
        cluster.run(.seconds(1))
        #expect(HubCluster.started(cluster.answers[start]?["good"]))
        #expect(cluster.run(.seconds(11)) { cluster.finished[start] != nil })
        #expect(cluster.answers[start]?["hang"]?.isFailure ?? false)
        #expect(cluster.faults == [])
    }

    @Test("metadata and tags change, and readers see it before the caller is told")
    func change() {
        let cluster = cluster()
        cluster.start([Child(id: "c", kind: "ok", tags: ["old"])], on: "a")
        cluster.run(.seconds(1))
        let change = cluster.ask("a") {
            .changeAsked($0, "c", metadata: ["k": 1], tags: ["new"], deadline: .seconds(10))
        }
        #expect(cluster.run { cluster.finished[change] == false })
        #expect(cluster.answers[change]?["c"] == .changed(holders: 1))
        guard case .desired(_, let metadata, let tags, let hosts) = cluster["a"].rows["c"] else {
            Issue.record("not wished")
            return
        }
        #expect(metadata == ["k": 1] && tags == ["new"] && hosts.count == 1)
        let none = cluster.ask("a") { .changeAsked($0, "nobody", metadata: nil, tags: [], deadline: .seconds(10)) }
        cluster.run { cluster.finished[none] != nil }
        #expect(cluster.answers[none]?["nobody"] == .failed(.unknown))
    }

    @Test("a child that crashes again and again is restarted for ever, at longer and longer intervals")
    func crashing() {
        let cluster = cluster()
        cluster.start([Child(id: "c", kind: "crash"), Child(id: "good", kind: "ok")], on: "a")
        cluster.run(.seconds(20))
        #expect(cluster["a"].notes.contains(.keepsFailing("c", failures: 10)))
        #expect(cluster.runsOnceEverywhere(["good"]))
        let before = cluster["a"].activated.keys.filter { $0.child == "c" }.count
        #expect((8...12).contains(before))
        cluster.run(.seconds(300))
        let after = cluster["a"].activated.keys.filter { $0.child == "c" }.count
        #expect((before + 9...before + 15).contains(after))
        // Who asks for it does not wait.
        cluster.start([Child(id: "c", kind: "crash")], on: "a", StartOptions(existing: .keep))
        cluster.run(.seconds(1))
        #expect(cluster["a"].activated.keys.filter { $0.child == "c" }.count > after)
        #expect(cluster.faults == [])
    }

    @Test("a long backoff is no stall")
    func backoff() {
        var settings = HubSettings()
        (settings.restarts.shortestWait, settings.restarts.longestWait) = (.seconds(600), .seconds(600))
        let cluster = cluster(settings)
        cluster.start([Child(id: "c", kind: "crash")], on: "a")
        cluster.run(.seconds(20))
        #expect(cluster["a"].failures["c"] == 2 && cluster["a"].machine.stalledChildren(at: .distantFuture) == [])
    }

    @Test("a child that asks to stop is stopped regardless of its restart policy", arguments: RestartPolicy.allCases)
    func normalEnd(policy: RestartPolicy) {
        let cluster = cluster()
        let start = cluster.start([Child(id: "c", kind: "exit", restart: policy)], on: "a")
        cluster.run(.seconds(1))
        #expect(cluster.finished[start] != nil)
        #expect(cluster["a"].rows["c"] == .gone && cluster["a"].instances.isEmpty)
        #expect(cluster.faults == [])
    }

    @Test("of a thousand children that crash at once none waits for another")
    func storm() {
        let cluster = cluster()
        let children = (0..<1_000).map { Child(id: ChildID("c-\($0)"), kind: "ok") }
        cluster.start(children, on: "a")
        cluster.run(.seconds(1))
        for (instance, _) in cluster["a"].instances {
            cluster.post(.instanceEnded(instance, .failed("x")), to: "a")
        }
        cluster.run(.seconds(1))
        #expect(cluster.runsOnceEverywhere(children.map(\.id)))
        #expect(cluster.faults == [])
    }

    @Test("a new child is not mistaken for the removed child that it replaces (S13, S11)")
    func reusedSlot() throws {
        var settings = HubSettings()
        settings.registry.tombstoneLifetime = .zero
        let cluster = cluster(settings)
        cluster.start([Child(id: "old", kind: "ok")], on: "a")
        cluster.run(.seconds(1))
        cluster.stop(["old"], on: "a")
        #expect(cluster.run(.seconds(1)) { cluster["a"].instances.values.contains(.ending) })
        let old = try #require(cluster["a"].instances.keys.first)
        // The end is read while the starts wait for the next batch.
        let many = (0..<2_000).map { Child(id: ChildID("new-\($0)"), kind: "ok") }
        let start = cluster.start(many, on: "a")
        cluster.post(.instanceEnded(old, .stopped), to: "a")
        #expect(cluster.run(.seconds(5)) { cluster.finished[start] == false })
        cluster.run(.seconds(1))
        #expect(cluster.runsOnceEverywhere(many.map(\.id)))
        #expect(cluster.faults == [])
    }

    @Test(
        "thousands of children in one batch, then in two at once: bounded work between continuations", .needs(.fullRun))
    func large() {
        let count = Thorough.extent(10_000, otherwise: 1_500)
        for batches in [1, 2] {
            let cluster = cluster()
            let ids = (0..<batches).map { batch in (0..<count).map { ChildID("c-\(batch)-\($0)") } }
            let starts = ids.map { cluster.start($0.map { Child(id: $0, kind: "ok") }, on: "a") }
            #expect(cluster.run { starts.allSatisfy { cluster.finished[$0] != nil } })
            #expect(cluster["a"].running.count == batches * count)
            let stops = ids.map { cluster.stop($0, on: "a") }
            #expect(cluster.run { stops.allSatisfy { cluster.finished[$0] != nil } })
            #expect(cluster["a"].instances.isEmpty)
            let bound = 8 * UInt64(Limits.batchWork)
            #expect(cluster["a"].worstBatch < bound, "\(cluster["a"].worstBatch) accesses")
            #expect(cluster["a"].machine.registry.totalWork > 2 * bound, "all of it would be too much for one batch")
            #expect(cluster.faults == [])
        }
    }

    @Test("concurrent initializers stay within the hub's limit")
    func parallelStarts() {
        var settings = HubSettings()
        settings.parallelStarts = 4
        let cluster = cluster(settings)
        let all = (0..<50).map { Child(id: ChildID("s-\($0)"), kind: "slow") }
        let start = cluster.start(all, on: "a")
        var most = 0
        while cluster.finished[start] == nil, cluster.now < Instant(nanoseconds: 60_000_000_000) {
            cluster.run(.milliseconds(20))
            most = max(most, cluster["a"].instances.values.filter { $0 == .made }.count)
        }
        #expect(most == 4)
        #expect(cluster.finished[start] == false && cluster["a"].running.count == 50)
        #expect(cluster.faults == [])
    }

    @Test("twice as many children take twice the work, and not more", .needs(.fullRun))
    func proportional() {
        let work = [1_000, 2_000].map { count -> UInt64 in
            let cluster = cluster()
            let ids = (0..<count).map { ChildID("c-\($0)") }
            let start = cluster.start(ids.map { Child(id: $0, kind: "ok") }, on: "a")
            #expect(cluster.run { cluster.finished[start] == false })
            let stop = cluster.stop(ids, on: "a")
            #expect(cluster.run { cluster.finished[stop] == false })
            return cluster["a"].machine.registry.totalWork
        }
        #expect(work[1] > work[0] && work[1] < work[0] * 5 / 2, "\(work)")
    }
}
