// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub
import TestSupport
import Testing

@testable import HubTesting

@Suite("A broadcast with a silent member", .live)
struct SilentMemberTests {
    distributed actor Gong: Handover {
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed func strike() {}
        func prepareHandoverState() -> Int { 0 }
        func alterHandoverState(_: Int) {}
    }

    @Test("it calls those that the others list, and names the member", arguments: [TestStore.none, .perNode, .shared])
    func silent(store: TestStore) async throws {
        try await withTestCluster(store: store, configure: { $0.processes = [Gong.self] }) { cluster in
            let hub = try cluster.hub(on: "a")
            try await hub.start((0..<24).map { Child(Gong.self, id: "gong-\($0)", tags: ["all"]) }).result.get()
            try await cluster.settle()
            // The others are not told, so it stays a member.
            cluster.network.cutOff(["c"])
            await cluster.cutLinks(of: cluster.live)
            let result = try await withCallDeadline(.seconds(2)) {
                try await hub.broadcast(tagged: "all", as: Gong.self) { $0.id.child }
            }
            #expect(result.silentMembers == ["c"] && result.values.count == 24)
            #expect(#expect(throws: HubError.self) { try result.get() }?.code == .partitioned)
            try await cluster.heal()
        }
    }
}
