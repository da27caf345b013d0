// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

/// Without a shared store, every node erases its own copies when it gets a tombstone.
@Suite("A tombstone that is written late", .computing)
struct LateTombstoneTests {
    private let cart = Child(id: "cart", kind: "cart")
    private let cluster: HubCluster
    private let host: NodeName
    private let others: [NodeName]
    private let instance: InstanceID

    init() throws {
        var settings = HubSettings()
        (settings.savedKinds, settings.handovers, settings.kinds) = (["cart"], ["cart"], ["cart", .heir])
        cluster = HubClusterTests().cluster(3, settings)
        cluster.start([cart], on: "a")
        cluster.run(.seconds(1))
        let host = try #require(cluster.hosts(of: cart.id).first)
        self.host = host
        others = ["a", "b", "c"].filter { $0 != host }
        instance = try #require(cluster[host].instances.keys.first)
    }

    /// The others go on without the host. They stop the cart, and start it again.
    ///
    /// - Returns: the epoch of the new cart.
    private func startAgainElsewhere() throws -> Epoch {
        for node in others { cluster.cut(host, node) }
        cluster.view(of: others)
        cluster.run(.seconds(5))
        cluster.stop([cart.id], on: others[0])
        cluster.run(.seconds(1))
        for node in others {
            for instance in exchange(&cluster[node].savingStops, with: []) {
                cluster.post(.stopEnded(instance, .stopped, isFinished: true), to: node)
            }
        }
        cluster.run(.seconds(1))
        let start = cluster.start([cart], on: others[0])
        cluster.run(.seconds(2))
        try #require(HubCluster.started(cluster.answers[start]?[cart.id]))
        return try #require(others.flatMap { cluster[$0].instances.keys }.first { $0.child == cart.id }).epoch
    }

    /// Asks for a stop, and keeps the request from the host.
    private func holdStopRequest() throws -> OperationRequest {
        var requests: [OperationRequest] = []
        cluster.censor = { message in
            guard case .operation(let held) = message else { return message }
            if case .asked(let request) = held { requests.append(request) }
            return nil
        }
        cluster.stop([cart.id], on: others[0], StopOptions(deadline: .milliseconds(100)))
        cluster.run(.seconds(1))
        cluster.censor = { $0 }
        return try #require(requests.first)
    }

    private func deliver(_ request: OperationRequest) {
        cluster.post(.received(.operation(.asked(request)), from: others[0], cluster[others[0]].incarnation), to: host)
        cluster.run(.milliseconds(100))
    }

    private func finishOnHost(_ exit: ExitReason) {
        cluster[host].savingStops = []
        cluster.post(.stopEnded(instance, exit, isFinished: true), to: host)
        cluster.run(.milliseconds(100))
    }

    @Test("a host that was paused in a stop erases its own instance, and not the id's next process")
    func pausedInStop() throws {
        cluster.stop([cart.id], on: others[0])
        cluster.run(.milliseconds(100))
        try #require(cluster[host].savingStops == [instance])
        let next = try startAgainElsewhere()
        finishOnHost(.stopped)
        let erased = try #require(cluster[host].erased[cart.id])
        #expect(instance.epoch.stamp <= erased && erased < next.stamp)
    }

    @Test("a request that has lain in that host does not extend the process's own stop to the next process")
    func oldRequest() throws {
        let request = try holdStopRequest()
        let next = try startAgainElsewhere()
        finishOnHost(.normal)
        deliver(request)
        var registry = cluster[host].machine.registry
        let slot = registry.slot(of: cart.id)
        try #require(slot.map(registry.origin) == request.operation)
        let erased = try #require(cluster[host].erased[cart.id])
        #expect(instance.epoch.stamp <= erased && erased < next.stamp)
    }

    @Test("a restore's stop erases nothing if it has lain in a paused node", arguments: [0, 10])
    func pausedInRestore(seconds: Int) throws {
        let closed = try #require(RestoreStatus().closed(by: 1, only: nil, at: 1))
        for node in cluster.live { cluster.post(.restoreChanged(closed), to: node.name) }
        let request = try holdStopRequest()
        cluster.run(.seconds(seconds))
        deliver(request)
        #expect((cluster[host].erased[cart.id] == nil) == (seconds > 0))
    }

    @Test("a stop still erases what the other side of a partition had started before it")
    func laterStop() throws {
        let earlier = try startAgainElsewhere()
        cluster.stop([cart.id], on: host)
        cluster.run(.milliseconds(100))
        finishOnHost(.stopped)
        cluster.heal()
        cluster.view(of: ["a", "b", "c"])
        cluster.run(.seconds(10))
        #expect(cluster.areGone([cart.id]))
        #expect(cluster.live.allSatisfy { $0.erased[cart.id] ?? .zero >= earlier.stamp })
    }
}
