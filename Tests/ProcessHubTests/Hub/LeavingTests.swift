// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubCore
import HubTesting
import ProcessHub
import ServiceLifecycle
import TestSupport
import Testing

/// Tells another process that it ends.
distributed actor Guest: HubProcess {
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    func terminate(_ reason: TerminationReason) async {
        _ = try? await context.hub.process("book", as: Tally.self).add()
    }
}

/// A server that waits for a connection which nobody closes.
private struct WaitingServer: Service {
    func run() async throws { try? await Task.sleep(for: .seconds(3_600)) }
}

/// What processes and their callers may do while nodes leave.
@Suite("Nodes that leave", .serialized, .live)
struct LeavingTests {
    @Test("two of three nodes leave at once: no call fails, and the third has all processes with their states")
    func together() async throws {
        try await Cluster.run(3) {
            $0.processes = [Tally.self]
        } body: { cluster in
            let hub = cluster.hubs[2]
            let ids = (0..<60).map { ChildID("t-\($0)") }
            _ = try await hub.start(ids.map { Child(Tally.self, id: $0, .init()) }).result.get()
            for id in ids { _ = try await hub.process(id, as: Tally.self).add() }
            cluster.nodes[0].leave()
            cluster.nodes[1].leave()
            for id in ids { #expect(try await hub.process(id, as: Tally.self).add() == 2) }
            try await eventually(within: 30) { hub.knownChildren(on: "c").count == ids.count && hub.members.count == 1 }
            for id in ids { #expect(try await hub.process(id, as: Tally.self).add() == 3) }
        }
    }

    @Test("a process that terminates because its node leaves can still call others, even on that node")
    func lastWords() async throws {
        try await withTestCluster(nodes: 2, configure: { $0.processes = [Tally.self, Guest.self] }) { cluster in
            let hub = cluster.hub
            let book = try await hub.start(Tally.self, id: "book")
            try await hub.move("book", to: "a")
            _ = try await hub.start((0..<20).map { Child(Guest.self, id: "g-\($0)", .init()) }).result.get()
            let guests = hub.knownChildren(on: "a").count - 1
            try await cluster.leave("a")
            #expect(guests > 0)
            #expect(try await book.value == guests)
        }
    }

    @Test("a node still hands over its processes when its service group gives up waiting for a server")
    func waitingServer() async throws {
        try await Cluster.run(1) {
            $0.processes = [Tally.self]
        } body: { cluster in
            let hub = cluster.hubs[0]
            let ids = (0..<60).map { ChildID("t-\($0)") }
            _ = try await hub.start(ids.map { Child(Tally.self, id: $0, .init()) }).result.get()
            let node = testNode("z", discovery: .seeds([try await cluster.nodes[0].whenListening()]))
            let other = try Hub("h", on: node) { $0.processes = [Tally.self] }
            var settings = ServiceGroupConfiguration(services: [node, WaitingServer()], logger: quietLogger())
            settings.maximumGracefulShutdownDuration = .milliseconds(20)
            let services = ServiceGroup(configuration: settings)
            async let end: Void = services.run()
            try await eventually(within: 30) { other.knownChildren(on: "z").count > 10 }
            for id in ids { _ = try await hub.process(id, as: Tally.self).add() }
            await services.triggerGracefulShutdown()
            try await end
            for id in ids { #expect(try await hub.process(id, as: Tally.self).value == 1) }
        }
    }
}
