// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

enum ErasingDataGuide {
    distributed actor Customer: Entity {
        var state: String?

        distributed func move(to address: String) { state = address }
        distributed var address: String? { state }
    }

    static func forget(in hub: Hub) async throws {
        // Doc: ErasingData.md
        try await hub.erase(Customer.self, "ada")
        try await hub.erase("import-17", deadline: .seconds(120))
        // Doc: end
    }
}

@Suite("The guide to erasing data", .live)
struct ErasingDataGuideTests {
    @Test("an erased entity begins empty, and an unknown id is no error", arguments: [false, true])
    func forgets(hasStore: Bool) async throws {
        try await withTestCluster(nodes: 2, store: hasStore ? .shared : .none) {
            $0.processes = [ErasingDataGuide.Customer.self]
        } body: { cluster in
            let ada = cluster.hub[ErasingDataGuide.Customer.self, "ada"]
            try await ada.move(to: "1 Elm Street")
            try await ErasingDataGuide.forget(in: cluster.hub)
            #expect(try await ada.address == nil)
        }
    }
}
