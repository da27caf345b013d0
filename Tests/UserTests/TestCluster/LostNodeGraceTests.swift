// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("A kind's grace period for a lost node", .live)
struct LostNodeGraceTests {
    distributed actor Index: Handover {
        static var lostNodeGrace: Duration { .seconds(3_600) }
        private var count = 0

        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        distributed func add() -> Int {
            count += 1
            return count
        }

        func prepareHandoverState() -> Int { count }
        func alterHandoverState(_ received: Int) { count = received }
    }

    distributed actor Cart: Entity {
        static var lostNodeGrace: Duration { .seconds(1) }
        var state = 0
    }

    private func afterCrash(_ body: (TestCluster, NodeName, Index) async throws -> Void) async throws {
        try await withTestCluster(store: .shared, configure: { $0.processes = [Index.self] }) { cluster in
            let index = try await cluster.hub.start(Index.self, id: "x")
            #expect(try await index.add() == 1)
            let node = try cluster.host(of: "x")
            try await cluster.crash(node)
            #expect(cluster.hub.knownChild("x").map { $0.host == nil } == true)
            try await body(cluster, node, index)
        }
    }

    @Test("a call waits, and is answered by the node when that returns")
    func returns() async throws {
        try await afterCrash { cluster, node, index in
            async let count = index.add()
            try await cluster.restart(node)
            #expect(try await count == 2)
            #expect(try cluster.host(of: "x") == node)
        }
    }

    @Test("the period ends by the test's clock")
    func expires() async throws {
        try await afterCrash { cluster, _, index in
            try await cluster.advance(by: .seconds(1_800))
            #expect(cluster.hub.knownChild("x")?.host == nil)
            try await cluster.advance(by: .seconds(1_800))
            #expect(cluster.hub.knownChild("x")?.host != nil)
            #expect(try await index.add() == 2)
        }
    }

    @Test("a stop erases the state of a waiting process")
    func stop() async throws {
        try await afterCrash { cluster, _, _ in
            try await cluster.hub.stop("x")
            #expect(try await cluster.hub.start(Index.self, id: "x").add() == 1)
        }
    }

    @Test("entities and replicas are refused", arguments: ["entities", "replicas"])
    func refusals(cause: String) async {
        let error = await #expect(throws: HubError.self) {
            try await withTestCluster(nodes: 1, store: .shared) {
                $0.processes = cause == "entities" ? [Cart.self] : [Index.self]
                if cause == "replicas" { $0.redundancy = .replicated(2) }
            } body: { _ in
            }
        }
        #expect(error?.code == .invalidConfiguration && error?.message.contains(cause) == true)
    }
}
