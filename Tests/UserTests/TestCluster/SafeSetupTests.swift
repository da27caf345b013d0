// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import ProcessHub
import TestSupport
import Testing

private distributed actor Clicks: Entity {
    var state = 0

    distributed func add(_ amount: Int) -> Int {
        state += amount
        return state
    }
}

private distributed actor Lobby: Handover {
    private var guests = 0
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func add(_ amount: Int) -> Int {
        guests += amount
        return guests
    }
    func prepareHandoverState() -> Int { guests }
    func alterHandoverState(_ received: Int) { guests = received }
}

private distributed actor Match: Replicated {
    private var moves = 0
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func add(_ amount: Int) -> Int {
        moves += amount
        return moves
    }
    func prepareHandoverState() -> Int { moves }
    func alterHandoverState(_ received: Int) { moves = received }
}

private struct ReplicateVital: RedundancyStrategy {
    func copies(of child: Child, in view: PlacementView) -> Int { child.id == "vital" ? 2 : 1 }
}

@Suite("Setups in which the user has chosen nothing", .live, .timeLimit(.minutes(30)))
struct SafeSetupTests {
    private let keys = (1...8).map { "k\($0)" }

    private func add(_ amount: Int, in hub: Hub) async -> [Int?] {
        await withTaskGroup { group in
            for key in keys { group.addTask { try? await hub[Clicks.self, key].add(amount) } }
            return await group.reduce(into: []) { $0.append($1) }
        }
    }

    @Test("a node that hosts entities needs a store, or the choice of memory")
    func store() throws {
        let error = #expect(throws: HubError.self) {
            try Hub("h", on: Node(name: "a")) { $0.processes = [Clicks.self] }
        }
        #expect([".directory", ".postgres", ".memory"].allSatisfy { error?.message.contains($0) == true })
        _ = try Hub("h", on: Node(name: "a")) { ($0.processes, $0.store) = ([Clicks.self], .memory) }
        _ = try Hub("h", on: Node(name: "a", traits: NodeTraits(weight: 0))) { $0.processes = [Clicks.self] }
    }

    @Test("replicas that would get no state are refused")
    func emptyReplicas() async throws {
        let error = #expect(throws: HubError.self) {
            try Hub("h", on: Node(name: "a")) { ($0.processes, $0.redundancy) = ([Lobby.self], .replicated(2)) }
        }
        #expect(error?.message.contains("Replicated") == true)
        try await withTestCluster(nodes: 2) {
            ($0.processes, $0.redundancy) = ([Lobby.self], ReplicateVital())
        } body: { cluster in
            _ = try await cluster.hub.start(Lobby.self, id: "plain")
            let error = await #expect(throws: HubError.self) { try await cluster.hub.start(Lobby.self, id: "vital") }
            #expect(error?.message.contains("Replicated") == true)
        }
    }

    @Test("a supervised process has saved its state when it answers", arguments: [false, true])
    func savesFirst(isReplicated: Bool) async throws {
        try await withTestCluster(nodes: 3, store: isReplicated ? .none : .shared) {
            $0.processes = isReplicated ? [Match.self] : [Lobby.self]
            if isReplicated { $0.redundancy = .replicated(2) }
        } body: { cluster in
            let add: @Sendable (Int) async throws -> Int
            if isReplicated {
                let match = try await cluster.hub.start(Match.self, id: "p")
                add = { try await match.add($0) }
            } else {
                let lobby = try await cluster.hub.start(Lobby.self, id: "p")
                add = { try await lobby.add($0) }
            }
            for _ in 1...3 { _ = try await add(1) }
            try await cluster.crash(cluster.host(of: "p"))
            #expect(try await add(0) == 3)
        }
    }

    @Test("without a store, a process with a state stays awake")
    func staysAwake() async throws {
        try await withTestCluster(nodes: 1, store: .none) {
            $0.processes = [Lobby.self]
        } body: { cluster in
            let lobby = try cluster.hub.process("p", as: Lobby.self, orStart: .init(), idle: .seconds(1))
            _ = try await lobby.add(1)
            try await cluster.advance(by: .seconds(60))
            #expect(try await lobby.add(0) == 1)
        }
    }

    @Test("the survivor of two directories waits, whatever other nodes there are, and names the remedy")
    func twoNodes() async throws {
        try await withTestCluster(nodes: 2, store: .perNode) {
            $0.processes = [Clicks.self]
        } body: { cluster in
            #expect(await add(1, in: cluster.hub).allSatisfy { $0 == 1 })
            try await cluster.crash("b")
            let error = await #expect(throws: HubError.self) { try await cluster.hub[Clicks.self, "k1"].add(1) }
            #expect(error?.message.contains("phub reset-size") == true)
            cluster.hub.resetClusterSize()
            try await eventually { await add(0, in: cluster.hub).allSatisfy { $0 == 1 } }
        }
    }

    @Test("nodes that have left answer nothing without the one that went on alone", .needs(.fullRun))
    func lastNode() async throws {
        try await withTestCluster(nodes: 3, store: .perNode) {
            $0.processes = [Clicks.self]
        } body: { cluster in
            #expect(await add(1, in: cluster.hub).allSatisfy { $0 == 1 })
            for name: NodeName in ["a", "b"] { try await cluster.leave(name) }
            #expect(await add(1, in: cluster.hub).allSatisfy { $0 == 2 })
            try await cluster.crash("c")
            for name: NodeName in ["a", "b"] { try await cluster.restart(name) }
            #expect(await add(0, in: cluster.hub).allSatisfy { $0 == nil })
            try await cluster.restart("c")
            try await eventually { await add(0, in: cluster.hub).allSatisfy { $0 == 2 } }
        }
    }

    @Test(
        "an empty node that reaches nobody waits, unless the cluster's size is chosen or reset", .needs(.fullRun),
        arguments: [Discovery.seeds(["127.0.0.1:1"]), .dns("localhost", port: 1)], [false, true])
    func emptyNode(discovery: Discovery, hasSize: Bool) async throws {
        let node = Node(name: "a", discovery: discovery, logger: Logbook().logger)
        let hub = try Hub("h", on: node) {
            ($0.processes, $0.store, $0.redundancy) = ([Clicks.self], .memory, .replicated(2))
            if hasSize { $0.partition = .majority(initialSize: 1) }
        }
        try await node.run {
            if !hasSize {
                try await eventually { hub.isPartitioned }
                #expect(node.whyNotReady?.contains("initialSize") == true)
                #expect(await add(1, in: hub).allSatisfy { $0 == nil })
                hub.resetClusterSize()
            }
            try await eventually { node.whyNotReady == nil }
            #expect(await add(1, in: hub).allSatisfy { $0 == 1 })
        }
    }
}
