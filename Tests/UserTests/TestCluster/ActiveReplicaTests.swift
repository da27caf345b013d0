// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

/// Its replicas are made well after its start has returned.
distributed actor SlowCache: HubProcess {
    private var calls = 0

    init(_: NoArguments, actorSystem: HubActorSystem) async throws {
        self.actorSystem = actorSystem
        try await Task.sleep(for: .milliseconds(200))
    }

    distributed func count() -> Int {
        calls += 1
        return calls
    }

    distributed func miss() throws {
        calls += 1
        throw HubError(.unknownProcess, "another process", outcome: .notExecuted)
    }
}

@Suite("Calls to active replicas", .live)
struct ActiveReplicaTests {
    private func withCaches(_ body: (TestCluster) async throws -> Void) async throws {
        try await withTestCluster {
            $0.processes = [SlowCache.self]
            $0.redundancy = .replicated(3, model: .activeActive)
        } body: {
            try await body($0)
        }
    }

    @Test("each replica answers right after the start, on the caller's node and on others")
    func afterStart() async throws {
        try await withCaches { cluster in
            for node in cluster.nodes + [TestCluster.caller] {
                let hub = try cluster.hub(on: node)
                try await hub.start(SlowCache.self, id: "of-\(node)")
                let replicas = try hub.replicas("of-\(node)", as: SlowCache.self)
                #expect(replicas.count == 3)
                for replica in replicas.filter({ $0.node == node }) + replicas.filter({ $0.node != node }) {
                    #expect(try await replica.call { try await $0.count() } == 1)
                }
            }
        }
    }

    @Test("a method's own error is not retried, and a stopped replica's error shows no internal id")
    func errors() async throws {
        try await withCaches { cluster in
            try await cluster.hub.start(SlowCache.self, id: "c")
            try await cluster.settle()
            let node = try #require(try cluster.hub.replicas("c", as: SlowCache.self).last?.node)
            let replicas = try [cluster.hub, cluster.hub(on: node)].map { try $0.replicas("c", as: SlowCache.self)[2] }
            for replica in replicas {
                await #expect(throws: (any Error).self) { try await replica.call { try await $0.miss() } }
            }
            #expect(try await replicas[0].call { try await $0.count() } == 3)
            try await cluster.hub.stop("c")
            for replica in replicas {
                try await eventually {
                    do { _ = try await replica.call { try await $0.count() } } catch let error as HubError {
                        #expect(error.message.hasPrefix("test/c"), "\(error)")
                        return error.code == .unknownProcess
                    }
                    return false
                }
            }
        }
    }
}
