// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@Suite("HubMachine, sleeping children", .serialized, .computing)
struct SleepingTests {
    private static let names: [NodeName] = ["a", "b", "c"]

    /// Cuts a child's host off. Its instance falls asleep while the other side runs a new one. Then the network heals.
    private func healed(hasStore: Bool, seed: Int) throws -> (cluster: HubCluster, successor: HubCluster.Node) {
        let cluster = HubCluster(seed: UInt64(seed))
        cluster.settings.registry.isRecorded = hasStore
        for name in Self.names { cluster.boot(name) }
        cluster.view(of: Self.names)
        var child = Child(id: "c-\(seed)", kind: "ok")
        child.idle = .seconds(15)
        cluster.start([child], on: "a")
        cluster.run(.seconds(2))
        let host = try #require(cluster.live.first { !$0.running.isEmpty })
        let others = Self.names.filter { $0 != host.name }
        for other in others { cluster.cut(host.name, other) }
        for side in [[host.name], others] { cluster.view(of: side) }
        cluster.run(.seconds(15))
        let successor = try #require(others.map { cluster[$0] }.first { !$0.running.isEmpty })
        cluster.post(.instanceSlept(try #require(host.instances.keys.first)), to: host.name)
        cluster.run(.seconds(5))
        #expect(cluster.increment(child.id))
        cluster.heal()
        cluster.renew(host.name)
        cluster.view(of: Self.names, cordoned: [host.name])
        cluster.run(.seconds(40))
        #expect(cluster.faults == [])
        return (cluster, successor)
    }

    @Test("an instance is not stopped because its predecessor fell asleep behind a partition", arguments: 1...5)
    func withoutStore(seed: Int) throws {
        let (cluster, successor) = try healed(hasStore: false, seed: seed)
        #expect(successor.stops.isEmpty && cluster.counts(of: "c-\(seed)") == [1])
        #expect(cluster.live.allSatisfy { $0.rows["c-\(seed)"] != .gone })
    }

    @Test("a wake that read the store before a stop does not undo that stop")
    func lateWake() {
        let cluster = HubCluster()
        cluster.settings.registry.isRecorded = true
        for name in Self.names { cluster.boot(name) }
        cluster.view(of: Self.names)
        let slept = Epoch(Stamp(time: 5, incarnation: Incarnation(rawValue: 1)))
        cluster.stored["c"] = Sleeper(epoch: slept)
        let waking = WakeMachine<String>.options(sleepers: ["c": slept])
        let stop = cluster.stop(["c"], on: "a")
        #expect(cluster.run(.seconds(5)) { cluster.answers[stop]?["c"]?.isFailure == false })
        let wake = cluster.start([Child(id: "c", kind: "ok")], on: "b", waking)
        cluster.run(.seconds(5))
        #expect(cluster.answers[wake]?["c"] == .failed(.unknown) && cluster.live.flatMap(\.running).isEmpty)
    }

    @Test("with a store, it ends in a way that saves its state", arguments: 1...5)
    func withStore(seed: Int) throws {
        let (_, successor) = try healed(hasStore: true, seed: seed)
        #expect(successor.stops.map(\.cause) == [.superseded(nil)])
    }
}
