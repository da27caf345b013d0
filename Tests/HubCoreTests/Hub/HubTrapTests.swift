// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@Suite("HubMachine, traps", .serialized, .computing)
struct HubTrapTests {
    private var cluster: HubCluster { box.cluster }
    private let box = Box()

    // Each test has a suite of its own.
    private final class Box: @unchecked Sendable { let cluster = HubCluster() }

    init() {
        for name in ["a", "b", "c"] as [NodeName] { cluster.boot(name) }
        cluster.view(of: ["a", "b", "c"])
        let start = cluster.start([Child(id: "x", kind: "ok")], on: "a")
        cluster.run { cluster.finished[start] != nil && cluster.runsOnceEverywhere(["x"]) }
    }

    /// The instance of `x` traps. Its node stays, which the machines cannot tell from one that is slow to leave.
    private func trap(in code: TrapSite.Code) throws {
        let host = try #require(cluster.hosts(of: "x").first)
        let instance = try #require(cluster[host].instances.keys.first)
        cluster.post(.traps(.trapped("x", "ok", TrapSite(code, "m()"))), to: host)
        cluster.post(.instanceEnded(instance, .failed("trap")), to: host, after: 1)
        cluster.run(.seconds(1))
    }

    private func quarantine() throws {
        try trap(in: .starting)
        cluster.run { cluster.runsOnceEverywhere(["x"]) }
        try trap(in: .starting)
    }

    private func penalty(on node: NodeName) -> Penalty.Cause? {
        for case .traps(.penaltiesChanged(let penalties)) in cluster[node].notes.reversed() {
            return penalties.penalty(of: "x", "ok")?.cause
        }
        return nil
    }

    @Test("a child whose start trapped gets no instance on any node until its back-off is over")
    func backoff() throws {
        let host = try #require(cluster.hosts(of: "x").first)
        try trap(in: .starting)
        cluster.kill(host)
        cluster.view(of: cluster.live.map(\.name))
        cluster.run(.seconds(13))
        #expect(cluster.hosts(of: "x").isEmpty && cluster.live.allSatisfy { $0.failures["x"] == 1 })
        #expect(cluster.run(.seconds(2)) { cluster.runsOnceEverywhere(["x"]) })
    }

    @Test("a quarantine reaches members that missed it or join, fails starts, and ends with a restart")
    func restart() throws {
        let deaf = try #require(cluster.live.map(\.name).first { !cluster.hosts(of: "x").contains($0) })
        try trap(in: .starting)
        cluster.run { cluster.runsOnceEverywhere(["x"]) }
        for node in cluster.live { cluster.cut(deaf, node.name) }
        try trap(in: .starting)
        cluster.heal()
        cluster.run(.seconds(6))
        #expect(penalty(on: deaf) == .child)
        cluster.boot("d")
        cluster.view(of: ["a", "b", "c", "d"])
        cluster.run(.seconds(900))
        #expect(penalty(on: "d") == .child && cluster.hosts(of: "x").isEmpty)
        let start = cluster.start([Child(id: "x", kind: "ok")], on: "d", StartOptions(existing: .keep))
        cluster.run(.seconds(1))
        guard case .failed(.startFailed(let fault, _))? = cluster.answers[start]?["x"] else {
            Issue.record("the start did not fail")
            return
        }
        #expect(fault.trap?.code == .quarantined)
        let restart = cluster.ask("d") { .restartAsked($0, "x", deadline: .seconds(10)) }
        cluster.run(.seconds(1))
        #expect(HubCluster.started(cluster.answers[restart]?["x"]) && cluster.runsOnceEverywhere(["x"]))
        #expect(cluster.live.allSatisfy { penalty(on: $0.name) == nil } && cluster.faults.isEmpty)
    }

    @Test(
        "a quarantined child runs on a member of another release, and only there",
        arguments: ["d", "e", "f"] as [NodeName])
    func release(name: NodeName) throws {
        try quarantine()
        cluster.settings.release = Release(2)
        cluster.boot(name)
        cluster.view(of: ["a", "b", "c", name])
        cluster.run(.seconds(5))
        #expect(cluster.hosts(of: "x") == [name])
        cluster.kill(name)
        cluster.view(of: ["a", "b", "c"])
        cluster.run(.seconds(30))
        #expect(cluster.hosts(of: "x").isEmpty && cluster.faults.isEmpty)
    }

    @Test("a trap is forgiven after ten minutes of running", arguments: [(500, Penalty.Cause.child), (700, .backoff)])
    func steady(seconds: Int, cause: Penalty.Cause) throws {
        try trap(in: .serving)
        cluster.run(.seconds(seconds))
        try trap(in: .serving)
        #expect(cluster.live.allSatisfy { penalty(on: $0.name) == cause })
    }

    @Test("a husk takes the state of a held child off a leaving node, and its next instance gets that state")
    func stateOnly() throws {
        let cluster = HubCluster()
        cluster.settings.handovers = ["cart"]
        for name in ["a", "b"] as [NodeName] { cluster.boot(name) }
        cluster.view(of: ["a"])
        cluster.start([Child(id: "x", kind: "cart")], on: "a")
        cluster.run { cluster.increment("x") }
        cluster.post(.traps(.trapped("x", "cart", TrapSite(.starting, "init"))), to: "a")
        cluster.view(of: ["a", "b"], draining: ["a"])
        cluster.post(.drainAsked(deadline: .seconds(10)), to: "a")
        cluster.run(.seconds(5))
        let stateOnly = try #require(cluster["b"].instances.keys.first)
        #expect(cluster["b"].husks == [stateOnly] && cluster.counts(of: "x") == [1])
        cluster.run(.seconds(15))
        #expect(cluster["b"].husks == [stateOnly] && cluster["b"].instances[stateOnly] == nil)
        #expect(cluster.counts(of: "x") == [1] && cluster.faults.isEmpty)
    }

    @Test("a kind is quarantined at the threshold of the node that trapped, and runs again", arguments: [1, 3, 5])
    func kind(threshold: Int) {
        cluster.settings.restarts.quarantineAfter = threshold
        cluster.boot("d")
        cluster.view(of: ["a", "b", "c", "d"])
        for number in 1...threshold {
            #expect(cluster.live.allSatisfy { penalty(on: $0.name) == nil })
            cluster.post(.traps(.trapped(ChildID("y\(number)"), "ok", TrapSite(.serving, "m()"))), to: "d")
            cluster.run(.seconds(1))
        }
        cluster.run(.seconds(13))
        #expect(cluster.live.allSatisfy { penalty(on: $0.name) == .kind })
        var last: TrapNews?
        cluster.censor = { message in
            if case .traps(let news) = message { last = news }
            return message
        }
        cluster.run(.seconds(2))
        #expect(cluster.live.allSatisfy { penalty(on: $0.name) == nil } && cluster.runsOnceEverywhere(["x"]))
        #expect(last?.traps.allSatisfy(\.isForgivenForKind) == true, "a node of 1.6 learns of the end in this way")
    }

    @Test("a child that was stopped starts with a clean record")
    func stop() throws {
        try quarantine()
        let stop = cluster.stop(["x"], on: "a")
        #expect(cluster.run { cluster.finished[stop] != nil })
        cluster.start([Child(id: "x", kind: "ok")], on: "b")
        #expect(cluster.run(.seconds(1)) { cluster.runsOnceEverywhere(["x"]) })
    }
}
