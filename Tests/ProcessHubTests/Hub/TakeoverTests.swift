// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTransport
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

/// Counts, and needs long to take a state in.
distributed actor Ponderer: Replicated {
    static var replication: CopyPace { .synchronous }
    private var count = 0
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func add() -> Int {
        count += 1
        return count
    }

    func prepareHandoverState() -> Int { count }
    func alterHandoverState(_ received: Int) async throws {
        try await Task.sleep(for: .milliseconds(700))
        count = received
    }
}

/// Counts, and needs a while to end.
distributed actor SlowToEnd: Replicated {
    static var replication: CopyPace { .synchronous }
    private var count = 0
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func add() -> Int {
        count += 1
        return count
    }

    func prepareHandoverState() -> Int { count }
    func alterHandoverState(_ received: Int) { count = received }
    func terminate(_ reason: TerminationReason) async { try? await Task.sleep(for: .milliseconds(300)) }
}

distributed actor Till: Replicated {
    private let currency: String
    init(_ currency: String, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        self.currency = currency
    }

    distributed func ownCurrency() -> String { currency }
    func prepareHandoverState() -> Int { 0 }
    func alterHandoverState(_ received: Int) {}
}

@Suite("Copies that take over", .live)
struct TakeoverTests {
    @Test(
        "a replica takes over with the last acknowledged state, even while it is applying an older one",
        .needs(.fullRun))
    func slowCopies() async throws {
        try await Cluster.run(2) {
            ($0.processes, $0.partition) = ([Ponderer.self], .divergence)
            $0.redundancy = .replicated(2)
        } body: { cluster in
            let ids = (0..<10).map { ChildID("p-\($0)") }
            let hub = cluster.hubs[0]
            _ = try await hub.start(ids.map { Child(Ponderer.self, id: $0) }).result.get()
            try await cluster.agree(on: Set(ids))
            for number in 1...20 {
                for id in ids { #expect(try await hub.process(id, as: Ponderer.self).add() == number) }
            }
            await cluster.hubs[1].crash()
            for id in ids { #expect(try await hub.process(id, as: Ponderer.self).add() == 21, "\(id)") }
        }
    }

    @Test("a cordoned node keeps its replicas if no other node can hold them", .needs(.fullRun))
    func cordoned() async throws {
        try await Cluster.run(2) {
            ($0.processes, $0.redundancy, $0.partition) = ([SlowToEnd.self], .replicated(2), .divergence)
        } body: { cluster in
            let counter = try await cluster.hubs[0].start(SlowToEnd.self, id: "c")
            try await cluster.hubs[0].move("c", to: "b")
            cluster.nodes[0].cordon()
            try await eventually { cluster.hubs[1].members.contains { $0.service == .damped } }
            for number in 1...50 { #expect(try await counter.add() == number) }
            await cluster.hubs[1].crash()
            cluster.nodes[0].uncordon()
            try await eventually { cluster.hubs[0].knownChild("c")?.host?.node == "a" }
            #expect(try await counter.add() == 51)
        }
    }

    @Test("the instance that takes over has the arguments from the alter hook")
    func altered() async throws {
        try await Cluster.run(2) {
            ($0.processes, $0.redundancy, $0.partition) = ([Till.self], .replicated(2), .divergence)
            $0.hooks = [.alter(id: "euro") { child, _ in try child.changeArguments(of: Till.self) { $0 = "EUR" } }]
        } body: { cluster in
            let hub = cluster.hubs[0]
            let till = try await hub.start(Till.self, id: "t", "USD")
            try await hub.move("t", to: "b")
            try await eventually { hub.runtime.durability.standbys.isReady("t") }
            await cluster.hubs[1].crash()
            try await eventually { hub.knownChild("t")?.host?.node == "a" }
            #expect(try await till.ownCurrency() == "EUR")
        }
    }

    @Test(
        "a start that keeps existing children recovers the state of a process whose node was just lost",
        .needs(.fullRun))
    func keptStart() async throws {
        try await Cluster.run(2) {
            $0.processes = [SlowToEnd.self]
            $0.redundancy = .replicated(2)
            $0.partition = .divergence
        } body: { cluster in
            let hub = cluster.hubs[0]
            let ids = (0..<6).map { ChildID("p-\($0)") }
            for id in ids {
                #expect(try await hub.start(SlowToEnd.self, id: id).add() == 1)
                try await hub.move(id, to: "b")
            }
            await cluster.hubs[1].crash()
            let children = ids.map { Child(SlowToEnd.self, id: $0) }
            _ = try await hub.start(children, options: .init(deadline: .seconds(30), existing: .keep)).result.get()
            for id in ids { #expect(try await hub.process(id, as: SlowToEnd.self).add() == 2, "\(id)") }
        }
    }

    @Test("after each move a process answers while its old instance ends, and has one passive instance")
    func moves() async throws {
        try await Cluster.run(3) {
            $0.processes = [SlowToEnd.self]
            $0.redundancy = .replicated(2)
        } body: { cluster in
            let hub = cluster.hubs[0]
            let process = try await hub.start(SlowToEnd.self, id: "p")
            let passive = ProcessID(hub: hub.id.ofCopies, child: "p")
            for (count, host) in zip(1..., ["a", "b", "c", "a"] as [NodeName]) {
                try await hub.move("p", to: host)
                #expect(
                    try await withCallDeadline(Limits.copyResend - .seconds(1)) { try await process.add() } == count)
                let named = { @Sendable in try? hub.replicas("p", as: SlowToEnd.self).dropFirst().map(\.node) }
                try await eventually(within: 20) {
                    cluster.nodes.filter { $0.calls.table.instance(passive) != nil }.map(\.name) == named()
                }
            }
        }
    }
}
