// SPDX-License-Identifier: Apache-2.0

import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("A root that waits for a label", .live)
struct WaitingRootTests {
    @Test("a start that keeps its child waits too, and succeeds once a fit node has joined")
    func keepsChild() async throws {
        try await withTestCluster(nodes: 2) {
            $0.processes = [EmptyShelf.self]
        } body: { cluster in
            let (hub, europe) = (cluster.hub, ["region": "eu"])
            let fit = try await cluster.addNode(traits: NodeTraits(labels: europe))
            try await hub.start(EmptyShelf.self, id: "root", requires: europe)
            let child = Child(EmptyShelf.self, id: "child", parent: "root")
            try await hub.start([child]).result.get()
            try await cluster.leave(fit)

            let hurried = try await hub.start([child], options: .init(deadline: .seconds(1), existing: .keep)).result
            #expect(hurried.errors.map(\.error.code) == [.deadlineExceeded])
            #expect(try await hub.start([child]).result.errors.map(\.error.code) == [.alreadyStarted])

            let patient = hub.start([child], options: .init(deadline: .seconds(60), existing: .keep))
            let next = try await cluster.addNode(traits: NodeTraits(labels: europe))
            #expect(try await patient.result.get().map(\.host.node) == [next])
        }
    }
}
