// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@Suite("HubMachine, stops that wait for an heir", .computing)
struct HeldStopTests {
    private let cart = Child(id: "cart", kind: "cart")
    private let cluster: HubCluster

    init() {
        var settings = HubSettings()
        (settings.hasHeirs, settings.handovers, settings.kinds) = (true, ["cart"], ["cart", "ok", "hang"])
        cluster = HubClusterTests().cluster(3, settings)
    }

    /// Answers the checks that have been asked for.
    @discardableResult
    private func answer(owing: [ChildID] = []) -> [DebtCheck] {
        var checks: [DebtCheck] = []
        for node in cluster.live {
            for case .debtsAsked(let check) in exchange(&node.notes, with: []) {
                cluster.post(.debtsChecked(check.number, owing: owing), to: node.name)
                checks.append(check)
            }
        }
        cluster.run(.milliseconds(100))
        return checks
    }

    private func startAndStop() -> UInt64 {
        cluster.start([cart], on: "a")
        cluster.run(.seconds(1))
        let stop = cluster.stop([cart.id], on: "b")
        cluster.run(.seconds(2))
        return stop
    }

    @Test("a stop is recorded once the host owes nothing, and a later start does not overtake it")
    func order() {
        let stop = startAndStop()
        let (hosts, start) = (cluster.hosts(of: cart.id), cluster.start([cart], on: "b"))
        cluster.run(.milliseconds(100))
        #expect(answer(owing: [cart.id]).map(\.host) == hosts)
        #expect(cluster.live.allSatisfy { $0.stops.isEmpty } && cluster.finished[start] == nil)
        #expect(answer().map(\.children) == [[cart.id]])
        cluster.run(.seconds(2))
        #expect(HubCluster.started(cluster.answers[start]?[cart.id]) && cluster.finished[stop] != nil)
        #expect(cluster[hosts[0]].stops.count == 1 && cluster.runsOnceEverywhere([cart.id]))
    }

    @Test("the check of an instance does not count for its successor")
    func successor() {
        let stop = startAndStop()
        cluster.crashAll()
        cluster.run(.seconds(2))
        answer()
        #expect(cluster.finished[stop] == nil && cluster.runsOnceEverywhere([cart.id]))
        answer()
        #expect(HubCluster.stopped(cluster.answers[stop]?[cart.id]))
    }

    @Test("a held stop stops nothing after its deadline, or once its requester is cut off", arguments: [false, true])
    func stale(isCutOff: Bool) throws {
        cluster.start([cart], on: "a")
        cluster.run(.seconds(1))
        let host = try #require(cluster.hosts(of: cart.id).first)
        let asker: NodeName = host == "a" ? "b" : "a"
        let stop = cluster.stop([cart.id], on: asker, StopOptions(deadline: .seconds(isCutOff ? 10 : 1)))
        cluster.run(.milliseconds(700))
        if isCutOff { cluster.cut(asker, host) }
        cluster.run(.seconds(isCutOff ? 2 : 0.5))
        #expect(answer().count == 1 && answer().isEmpty)
        #expect(!HubCluster.stopped(cluster.answers[stop]?[cart.id]) && cluster.hosts(of: cart.id) == [host])
    }

    @Test("the last node finishes a rollback before it leaves")
    func leaving() {
        let options = StartOptions(deadline: .seconds(1), onFailure: .rollBack)
        cluster.view(of: ["a"])
        cluster.start([cart, Child(id: "never", kind: "hang")], on: "a", options)
        cluster.run(.seconds(2))
        cluster.view(of: ["a"], draining: ["a"])
        cluster.post(.drainAsked(deadline: .seconds(20)), to: "a")
        cluster.run(.seconds(5))
        #expect(cluster["a"].drained == nil)
        while !answer().isEmpty {}
        #expect(cluster["a"].drained != nil && cluster["a"].rows[cart.id] == .gone)
    }

    @Test("a rollback waits only for a child with a state, and beyond its deadline", arguments: ["a", "b", "c"])
    func rollback(asker: NodeName) {
        let others = [Child(id: "plain", kind: "ok"), Child(id: "never", kind: "hang")]
        cluster.start([cart] + others, on: asker, StartOptions(deadline: .seconds(1), onFailure: .rollBack))
        for _ in 1...3 {
            cluster.run(.seconds(30))
            #expect(cluster.areGone(others.map(\.id)) && cluster.runsOnceEverywhere([cart.id]))
            #expect(answer(owing: [cart.id]).map(\.isRollback) == [true])
        }
        answer()
        cluster.run(.seconds(5))
        #expect(cluster.areGone([cart.id]) && cluster.faults.isEmpty)
    }
}
