// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@Suite("StopMachine", .computing)
struct StopMachineTests {
    private let cart = Child(id: "cart", kind: "cart")
    private let cluster: HubCluster

    init() {
        var settings = HubSettings()
        (settings.savedKinds, settings.handovers, settings.kinds) = (
            ["cart"], ["cart"], ["cart", "ok", "hang", .drainer]
        )
        (settings.sharesStore, settings.registry.isRecorded) = (true, true)
        cluster = HubClusterTests().cluster(3, settings)
    }

    /// Ends the instances that are saving a stop.
    @discardableResult
    private func end(isFinished: Bool = true) -> [InstanceID] {
        var ended: [InstanceID] = []
        for node in cluster.live {
            for instance in exchange(&node.savingStops, with: []) {
                cluster.post(.stopEnded(instance, .stopped, isFinished: isFinished), to: node.name)
                ended.append(instance)
            }
        }
        cluster.run(.milliseconds(400))
        return ended
    }

    private func startAndStop(_ options: StopOptions = StopOptions()) throws -> (stop: UInt64, host: NodeName) {
        cluster.start([cart], on: "a")
        cluster.run(.seconds(1))
        let host = try #require(cluster.hosts(of: cart.id).first)
        let stop = cluster.stop([cart.id], on: host == "a" ? "b" : "a", options)
        cluster.run(.milliseconds(700))
        return (stop, host)
    }

    @Test("a node that learns only from a failed start that it lacks a kind finishes a stop (L1)")
    func lackedKind() throws {
        var settings = cluster.settings
        settings.kinds = nil
        let cluster = HubClusterTests().cluster(3, settings)
        cluster.view(of: ["a", "b", "c"], idle: ["b", "c"])
        var child = Child(id: "x", kind: "only-a")
        child.restart = .temporary
        cluster.start([child], on: "a")
        cluster.run(.seconds(2))
        try #require(cluster.hosts(of: "x") == ["a"])
        cluster.kill("a")
        cluster.view(of: ["b", "c"])
        cluster.run(.seconds(30))
        for node in cluster.live {
            for instance in node.savingStops {
                cluster.post(.stopEnded(instance, .stopped, isFinished: true), to: node.name)
            }
        }
        cluster.run(.seconds(2))
        #expect(cluster.areGone(["x"]))
    }

    @Test("the tombstone follows the saved stop, erases only its epoch, and a later start waits for it")
    func order() throws {
        let (stop, host) = try startAndStop()
        let start = cluster.start([cart], on: "b")
        cluster.run(.seconds(2))
        #expect(cluster.finished.keys.max() ?? 0 < stop && cluster.live.allSatisfy(\.erased.isEmpty))
        let instance = try #require(end().first)
        #expect(cluster[host].erased[cart.id] == Stamp(erasingUpTo: instance.epoch.stamp.time))
        #expect(
            HubCluster.stopped(cluster.answers[stop]?[cart.id]) && HubCluster.started(cluster.answers[start]?[cart.id]))
        #expect(cluster.runsOnceEverywhere([cart.id]) && cluster.faults.isEmpty)
    }

    @Test("a state-only instance finishes a stop that the process could not save")
    func forced() throws {
        let (stop, host) = try startAndStop()
        end(isFinished: false)
        #expect(cluster.finished[stop] == nil && cluster[host].husks == Set(cluster[host].savingStops))
        #expect(end().count == 1 && HubCluster.stopped(cluster.answers[stop]?[cart.id]) && cluster.areGone([cart.id]))
    }

    @Test(
        "a stop that is not saved is given up after its deadline, or once its caller is cut off",
        arguments: [false, true])
    func stale(isCutOff: Bool) throws {
        let (stop, host) = try startAndStop(StopOptions(deadline: .seconds(isCutOff ? 10 : 1)))
        if isCutOff { cluster.cut(host == "a" ? "b" : "a", host) }
        cluster.run(.seconds(2))
        #expect(end(isFinished: false).count == 1 && end().isEmpty)
        #expect(!HubCluster.stopped(cluster.answers[stop]?[cart.id]) && cluster.hosts(of: cart.id) == [host])
    }

    @Test("a request that has lain in a paused node stops nothing")
    func late() throws {
        var requests: [HubMessage] = []
        cluster.censor = { message in
            guard case .operation(.asked(let request)) = message, case .stop = request.work else { return message }
            requests.append(message)
            return nil
        }
        let (_, host) = try startAndStop(StopOptions(deadline: .milliseconds(100)))
        cluster.run(.seconds(30))
        cluster.boot("d")
        guard case .operation(.asked(var request))? = requests.first else { throw CancellationError() }
        request.operation = RequestID(caller: cluster["d"].incarnation, sequence: 9)
        cluster.post(.received(.operation(.asked(request)), from: request.asker, cluster["d"].incarnation), to: host)
        cluster.run(.seconds(1))
        #expect(end().isEmpty && cluster.hosts(of: cart.id) == [host])
    }

    @Test("a rollback goes on beyond its deadline, and its caller is told that it is open", arguments: ["a", "b", "c"])
    func rollback(asker: NodeName) throws {
        let others = [Child(id: "plain", kind: "ok"), Child(id: "never", kind: "hang")]
        let start = cluster.start([cart] + others, on: asker, StartOptions(deadline: .seconds(1), onFailure: .rollBack))
        cluster.run(.milliseconds(500))
        let host = cluster[try #require(cluster.hosts(of: cart.id).first)]
        let instance = try #require(host.instances.keys.first { $0.child == cart.id })
        cluster.post(.instanceFenced(instance, isEmpty: true), to: host.name)
        for _ in 1...3 {
            cluster.run(.seconds(30))
            #expect(cluster.areGone(others.map(\.id)) && end(isFinished: false).count == 1)
        }
        #expect(cluster.answers[start]?[cart.id] == .failed(.deadlinePassed(accepted: true)))
        #expect(cluster.answers[start]?["plain"] == .failed(.rolledBack))
        end()
        #expect(cluster.areGone([cart.id]) && cluster.faults.isEmpty)
    }

    @Test("a node that cannot save passes on a stop that nobody will ask for again", arguments: [false, true])
    func evacuation(isRollback: Bool) throws {
        let options = StartOptions(deadline: .seconds(1), onFailure: .rollBack)
        cluster.start([cart] + (isRollback ? [Child(id: "never", kind: "hang")] : []), on: "a", options)
        cluster.run(.milliseconds(500))
        let host = cluster[try #require(cluster.hosts(of: cart.id).first)]
        let instance = try #require(host.instances.keys.first { $0.child == cart.id })
        cluster.post(.instanceFenced(instance, isEmpty: true), to: host.name)
        if !isRollback {
            _ = cluster.stop([cart.id], on: host.name, StopOptions(deadline: .milliseconds(200)))
            cluster.run(.milliseconds(100))
            cluster.post(.instanceLetGo(instance), to: host.name)
        }
        cluster.run(.seconds(5))
        cluster.probeTime = { [name = host.name] in $0 == name ? nil : .milliseconds(2) }
        cluster.post(.saving(.doubted), to: host.name)
        let others = cluster.live.filter { $0 !== host }
        for _ in 0..<25 where others.allSatisfy(\.savingStops.isEmpty) { end(isFinished: false) }
        let next = try #require(others.first { !$0.savingStops.isEmpty })
        #expect(next.husks == Set(next.savingStops) && host.savingStops.isEmpty)
        #expect(end().count == 1)
        #expect(cluster.run(.seconds(10)) { cluster.areGone([cart.id]) } && cluster.faults.isEmpty)
    }

    @Test("many sleepers are stopped in turns, which leave their outbox drainers room to start", .needs(.fullRun))
    func sleepers() {
        let ids = (0..<1_000).map { ChildID("c\($0)") }
        for id in ids { cluster.stored[id] = Sleeper(epoch: .none) }
        let stop = cluster.stop(ids, on: "a")
        cluster.run(.milliseconds(100))
        #expect(cluster.live.allSatisfy { $0.savingStops.count == Limits.parallelStops })
        while !end().isEmpty {}
        #expect(ids.allSatisfy { HubCluster.stopped(cluster.answers[stop]?[$0]) })
    }
}
