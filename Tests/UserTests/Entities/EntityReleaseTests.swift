// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

private distributed actor First: Entity {
    struct State: Codable { var items: [String] = [] }
    static var kind: ProcessKind { "Basket" }
    static var expiry: Duration? { .seconds(8_000) }
    var state = State()

    distributed func add(_ item: String) -> [String] {
        state.items.append(item)
        return state.items
    }
}

private distributed actor Grown: Entity {
    struct State: Codable { var items: [String] = [], coupons = ["welcome"] }
    static var kind: ProcessKind { "Basket" }
    static var expiry: Duration? { .seconds(80_000) }
    var state = State()

    distributed func grant(_ coupon: String) -> [String] {
        state.coupons.append(coupon)
        return state.items + state.coupons
    }
}

private distributed actor Renamed: Entity {
    struct State: Codable { var goods: [String] = [] }
    static var kind: ProcessKind { "Basket" }
    var state = State()
    distributed func goods() -> [String] { state.goods }
}

private distributed actor Migrated: Entity {
    static var kind: ProcessKind { "Basket" }
    static var stateVersion: Int { 2 }
    var state = Renamed.State()
    distributed func goods() -> [String] { state.goods }

    static func migrate(_ old: EncodedState) throws -> Renamed.State {
        .init(goods: try old.decode(First.State.self).items)
    }
}

@Suite("Entities in a new release", .live)
struct EntityReleaseTests {
    @Test("a property is added, outlasts a rollback, and is renamed only by a migration; a longer expiry applies")
    func releases() async throws {
        try await withTestCluster(nodes: 1, store: .shared, configure: { $0.processes = [First.self] }) { cluster in
            func deploy<E: Entity>(_ type: E.Type) async throws -> E {
                try await cluster.advance(by: .seconds(200))
                try await cluster.deploy { $0.processes = [type] }
                return cluster.hub[type, "a"]
            }
            _ = try await cluster.hub[First.self, "a"].add("tea")
            let grown = try await deploy(Grown.self)
            try await cluster.advance(by: .seconds(20_000))
            #expect(try await grown.grant("ten") == ["tea", "welcome", "ten"])
            #expect(try await deploy(First.self).add("jam") == ["tea", "jam"])
            #expect(try await deploy(Grown.self).grant("two") == ["tea", "jam", "welcome", "ten", "two"])
            let error = await #expect(throws: HubError.self) { try await deploy(Renamed.self).goods() }
            #expect(error?.message.contains("migrate") == true)
            let migrated = try await deploy(Migrated.self)
            try await cluster.advance(by: .seconds(200_000))
            #expect(try await migrated.goods() == ["tea", "jam"])
        }
    }
}
