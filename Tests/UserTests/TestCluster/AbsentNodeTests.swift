// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import Synchronization
import TestSupport
import Testing

@Suite("Processes on a node that is cut off or paused", .live)
struct AbsentNodeTests {
    /// The roles that each node's instance was told, with `context.role` at that moment.
    final class Told: Sendable {
        let roles = Mutex<[NodeName: [[Role]]]>([:])
        func last(on node: NodeName) -> [Role]? { roles.withLock { $0[node]?.last } }
    }

    distributed actor Leader: HubProcess {
        static var dependencies: [any Any.Type] { [Told.self] }
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        func roleChanged(to role: Role) {
            let (node, roles) = (context.hub.node.name, [role, context.role])
            try? context.dependency(Told.self).roles.withLock { $0[node, default: []].append(roles) }
        }
    }

    final class Connections: Sendable { let count = Atomic(0) }

    distributed actor Station: Handover {
        static var saving: CopyPace { .every(.seconds(3_600)) }
        static var dependencies: [any Any.Type] { [Connections.self] }
        private var sum = 0
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        distributed func add(_ amount: Int) -> Int {
            sum += amount
            return sum
        }
        func run() async throws {
            try context.dependency(Connections.self).count.add(1, ordering: .relaxed)
            try await Task.sleep(for: .seconds(3_600))
        }
        func prepareHandoverState() -> Int { sum }
        func alterHandoverState(_ received: Int) { sum = received }
    }

    @Test("a process moves back to a paused node once, although their states fork", arguments: [true, false])
    func returnFromPause(isShared: Bool) async throws {
        let connections = Connections()
        try await withTestCluster(nodes: 3, store: isShared ? .shared : .perNode) {
            $0.processes = [Station.self]
            $0.dependencies[Connections.self] = connections
        } body: { cluster in
            let station = try await cluster.hub.start(Station.self, id: "s")
            try await cluster.settle()
            let host = try cluster.host(of: "s")
            _ = try await station.add(100)
            try await cluster.pause(host)
            for _ in 1...3 { _ = try await station.add(1) }
            try await cluster.resume(host)
            try await eventually { cluster.hub.forkedStates().count == 1 }
            try await cluster.settle()
            #expect(try await station.add(0) == 3 && cluster.host(of: "s") == host)
            try await eventually { connections.count.load(ordering: .relaxed) >= 3 }
            #expect(connections.count.load(ordering: .relaxed) == 3)
        }
    }

    @Test("an active instance is passive while its node has no quorum", arguments: RedundancyModel.allCases)
    func withoutQuorum(model: RedundancyModel) async throws {
        let told = Told()
        try await withTestCluster(nodes: 3) {
            ($0.processes, $0.redundancy) = ([Leader.self], .replicated(3, model: model))
            $0.partition = .majority(initialSize: 3)
            $0.dependencies[Told.self] = told
        } body: { cluster in
            _ = try await cluster.hub.start(Leader.self, id: "l")
            try await cluster.settle()
            let host = try cluster.host(of: "l")
            let others = ["a", "b", "c"].filter { $0 != host }
            let active = model == .activeActive ? [host] + others : [host]
            // No side has a quorum, so nobody takes over.
            try await cluster.partition([host])
            try await cluster.pause(others[0])
            for node in active where node != others[0] {
                try await eventually { told.last(on: node) == [.passive, .passive] }
            }
            try await cluster.resume(others[0])
            try await cluster.heal()
            let successor = try cluster.host(of: "l")
            for node in model == .activeActive ? active : [successor] {
                try await eventually { told.last(on: node) == [.active, .active] }
            }
        }
    }
}
