// SPDX-License-Identifier: Apache-2.0

import ProcessHub
import TestSupport
import Testing

@Suite("The conflict hook", .live)
struct ConflictHookTests {
    @Test(
        "nodes that ran the same children apart report a conflict for each", .needs(.fullRun), arguments: [2, 3],
        [false, true])
    func everyConflict(count: Int, handsOver: Bool) async throws {
        let journal = Journal()
        let hubs = try (["a", "b", "c"] as [NodeName]).map { name in
            try Hub("h", on: testNode(name)) {
                $0.processes = [Other.self, Chronicle.self]
                $0.hooks = [.on(.conflictResolved, id: "note") { journal.note("\($0.child)") }]
            }
        }
        let ids = (1...40).map { ChildID("c-\($0)") }
        try await running(hubs[0].node, hubs[1].node, hubs[2].node) {
            let apart = Array(hubs.prefix(count))
            for (side, hub) in apart.enumerated() {
                try await hub.start(ids.map { handsOver ? Child(Chronicle.self, id: $0) : Child(Other.self, id: $0) })
                    .result.get()
                // The instance that served a call wins, on whichever side it is.
                for (place, id) in ids.enumerated() where place % (count + 1) == side {
                    _ =
                        handsOver
                        ? try await hub.process(id, as: Chronicle.self).length()
                        : try await hub.process(id, as: Other.self).increment(by: 1)
                }
            }
            let address = try await hubs[0].node.whenListening()
            for hub in apart.dropFirst() { try hub.node.connect(to: address) }
            try await eventually { apart.allSatisfy { $0.members.count == count && !$0.isRedistributing } }
            try await Cluster(hubs: apart).agree(on: Set(ids))
            try await eventually(within: 20) { Set(journal.entries).count == ids.count }
        }
        if count == 2 { #expect(journal.entries.sorted() == ids.map(\.rawValue).sorted()) }
    }
}
