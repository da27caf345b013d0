// SPDX-License-Identifier: Apache-2.0

import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("The partition strategy of a hub with a shared store", .live)
struct SharedStoreDefaultTests {
    /// Chooses the default of production, which a test cluster would replace.
    private static let new: @Sendable (inout HubConfiguration) -> Void = { hub in
        hub.processes = [PricedTill.self]
        let usual = hub.partition
        hub.partition = usual
    }

    @Test("by default, only one side of a split serves")
    func oneSide() async throws {
        try await withTestCluster(store: .shared, configure: Self.new) { cluster in
            try await cluster.hub.start(PricedTill.self, id: "t", .init(price: 1)).sell()
            let host = try cluster.host(of: "t")
            try await cluster.partition([host])
            try await eventually { try cluster.hub(on: host).isPartitioned }
            let error = await #expect(throws: HubError.self) {
                try await cluster.hub(on: host).process("t", as: PricedTill.self).sell()
            }
            #expect(error?.code == .partitioned)
            #expect(try await cluster.hub.process("t", as: PricedTill.self).show() == [1, 1])
        }
    }

    @Test("nodes with the default of 2.0 form one cluster with these, in a deploy and in its rollback")
    func deploy() async throws {
        let old: @Sendable (inout HubConfiguration) -> Void = {
            $0.processes = [PricedTill.self]
            $0.partition = .divergence
        }
        try await withTestCluster(store: .shared, configure: old) { cluster in
            let till = try await cluster.hub.start(PricedTill.self, id: "t", .init(price: 1))
            try await cluster.deploy { hub, node in
                if node == "a" { Self.new(&hub) } else { old(&hub) }
            }
            try await cluster.hub.move("t", to: "a")
            try await till.sell()
            try await cluster.deploy(Self.new)
            try await till.sell()
            try await cluster.deploy(old)
            #expect(try await till.show() == [1, 2])
        }
    }
}
