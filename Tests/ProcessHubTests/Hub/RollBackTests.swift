// SPDX-License-Identifier: Apache-2.0

import ProcessHub
import TestSupport
import Testing

@Suite("Rollback", .live)
struct RollBackTests {
    @Test(
        "a rollback does not list the children that existed before",
        arguments: [StartOptions.ExistingPolicy.refuse, .keep], [false, true])
    func rollBack(existing: StartOptions.ExistingPolicy, isInvalid: Bool) async throws {
        try await Cluster.run(2) { cluster in
            let hub = cluster.hubs[0]
            let (old, new) = ((1...8).map { ChildID("old-\($0)") }, (1...8).map { ChildID("new-\($0)") })
            try await hub.start(old.map { Child(Bench.self, id: $0, .init(start: 1)) }).result.get()
            let bad = Child(Bench.self, id: "bad", .init(refuses: true), tags: isInvalid ? [""] : [])
            let batch = [bad] + (old + new).map { Child(Bench.self, id: $0, .init()) }
            let result = try await hub.start(batch, options: .init(onFailure: .rollBack, existing: existing)).result
            #expect(result.isRolledBack && result.rolledBack.filter { $0 != "bad" } == new)
            #expect(result.ids == (existing == .keep ? old : []))
            let refused = result.errors.filter { $0.error.code == .alreadyStarted }.map(\.child)
            #expect(refused == (existing == .keep ? [] : old))
            #expect(await failure { try result.get() }?.outcome == .notExecuted)
            try await cluster.agree(on: Set(old))
        }
    }
}
