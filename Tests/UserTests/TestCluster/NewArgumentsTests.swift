// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

private struct NegativePrice: Error {}
private struct Sulking: Error {}

/// Its price is an argument, and its total is its state.
distributed actor PricedTill: Replicated {
    struct Arguments: Codable, Sendable {
        var price: Int
        var brands: Set<String> = []
        var discounts: [String: Int] = [:]
        var highestTotal = Int.max
    }

    static var reads: Set<MethodName> { ["show()"] }

    private let arguments: Arguments
    private var total = 0
    private var sulks = false

    init(_ arguments: Arguments, actorSystem: HubActorSystem) throws {
        if arguments.price < 0 { throw NegativePrice() }
        self.actorSystem = actorSystem
        self.arguments = arguments
    }

    distributed func sell() { total += 1 }
    distributed func sulk() { sulks = true }
    distributed func show() -> [Int] { [arguments.price, total] }

    func prepareHandoverState() throws -> Int {
        if sulks { throw Sulking() }
        return total
    }

    func alterHandoverState(_ received: Int) throws {
        if received > arguments.highestTotal { throw Sulking() }
        total = received
    }
}

distributed actor EmptyShelf: HubProcess {
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
}

@Suite("New arguments", .live)
struct NewArgumentsTests {
    private static let update = StartOptions(deadline: .seconds(60), existing: .update)

    private func withTill(store: TestStore = .none, _ body: (TestCluster, PricedTill) async throws -> Void) async throws
    {
        try await withTestCluster(store: store) {
            $0.processes = [PricedTill.self]
        } body: { cluster in
            let till = try await cluster.hub.start(PricedTill.self, id: "t", .init(price: 1), tags: ["shop"])
            try await till.sell()
            try await body(cluster, till)
        }
    }

    private func update(_ hub: Hub, _ arguments: PricedTill.Arguments) async throws(HubError) {
        try await hub.start(PricedTill.self, id: "t", arguments, options: Self.update)
    }

    private func show(_ cluster: TestCluster) async throws -> [Int] {
        try await cluster.hub.process("t", as: PricedTill.self).show()
    }

    @Test(
        "no call is lost while updates succeed and fail", .needs(.fullRun),
        arguments: [TestStore.none, .shared, .perNode])
    func calls(store: TestStore) async throws {
        try await withTill(store: store) { cluster, till in
            try await withThrowingTaskGroup(of: Void.self) { group in
                for name in cluster.nodes {
                    let till = try cluster.hub(on: name).process("t", as: PricedTill.self)
                    group.addTask { for _ in 1...40 { try await till.sell() } }
                }
                for (price, name) in zip(2..., cluster.nodes) {
                    try await update(cluster.hub(on: name), .init(price: price))
                    let error = await #expect(throws: HubError.self) { try await update(cluster.hub, .init(price: -1)) }
                    #expect(error?.code == .startFailed && error?.message.contains("NegativePrice") == true)
                }
                try await group.waitForAll()
            }
            #expect(try await till.show() == [4, 121])
            #expect(cluster.hub.knownChild("t")?.tags == ["shop"])
        }
    }

    @Test("equal sets and dictionaries change nothing, and a new id is started")
    func equal() async throws {
        try await withTill { cluster, _ in
            func arguments(_ names: [String]) -> PricedTill.Arguments {
                var brands = Set<String>(minimumCapacity: names.count * (names[0] == "1" ? 1 : 20))
                brands.formUnion(names)
                return .init(price: 1, brands: brands, discounts: Dictionary(names.map { ($0, $0.count) }) { $1 })
            }
            let names = (1...30).map { "\($0)" }
            try await cluster.hub.start(PricedTill.self, id: "u", arguments(names), options: Self.update)
            let host = try #require(cluster.hub.knownChild("u")?.host)
            try await cluster.hub(on: "c").start(
                PricedTill.self, id: "u", arguments(names.reversed()), options: Self.update)
            #expect(try cluster.hub(on: "c").knownChild("u")?.host == host)
        }
    }

    @Test("a state that cannot be taken or applied stays, and the update fails")
    func state() async throws {
        try await withTill { cluster, till in
            let refused = await #expect(throws: HubError.self) {
                try await update(cluster.hub, .init(price: 2, highestTotal: 0))
            }
            #expect(refused?.code == .startFailed)
            try await till.sulk()
            let kept = await #expect(throws: HubError.self) { try await update(cluster.hub, .init(price: 2)) }
            #expect(kept?.message.contains("it keeps its arguments") == true)
            #expect(try await till.show() == [1, 1])
        }
    }

    @Test("they outlast a failover and a crash of all nodes", arguments: [TestStore.shared, .perNode])
    func crashes(store: TestStore) async throws {
        try await withTill(store: store) { cluster, _ in
            try await update(cluster.hub, .init(price: 2))
            let host = try cluster.host(of: "t")
            try await cluster.crash(host)
            #expect(try await show(cluster) == [2, 1])
            try await cluster.restart(host)
            try await update(cluster.hub, .init(price: 3))
            try await cluster.settle()
            try await cluster.restartAll(crashing: true)
            #expect(try await show(cluster) == [3, 1])
        }
    }

    @Test("a sleeper is updated, and wakes with the new arguments", arguments: [TestStore.shared, .perNode])
    func sleeper(store: TestStore) async throws {
        try await withTestCluster(store: store) {
            $0.processes = [PricedTill.self]
        } body: { cluster in
            func till() throws -> PricedTill {
                try cluster.hub.process("t", as: PricedTill.self, orStart: .init(price: 1), idle: .seconds(60))
            }
            func sleep() async throws {
                try await cluster.advance(by: .seconds(120))
                #expect(cluster.hub.knownChild("t") == nil)
            }
            try await till().sell()
            try await sleep()
            await #expect(throws: HubError.self) { try await update(cluster.hub, .init(price: -1)) }
            try await sleep()
            try await update(cluster.hub, .init(price: 2))
            try await sleep()
            #expect(try await till().show() == [2, 1])
            try await update(cluster.hub, .init(price: 3))
            try await cluster.settle()
            try await cluster.restartAll(crashing: true)
            #expect(try await till().show() == [3, 1])
        }
    }

    @Test("replicas get them too")
    func replicas() async throws {
        try await withTestCluster {
            $0.processes = [PricedTill.self]
            $0.redundancy = .replicated(3)
        } body: { cluster in
            func areAll(_ expected: [Int]) async -> Bool {
                let replicas = (try? cluster.hub.replicas("t", as: PricedTill.self)) ?? []
                for replica in replicas where (try? await replica.call { try await $0.show() }) != expected {
                    return false
                }
                return replicas.count == 3
            }
            try await cluster.hub.start(PricedTill.self, id: "t", .init(price: 1)).sell()
            try await eventually { await areAll([1, 1]) }
            try await update(cluster.hub, .init(price: 2))
            try await eventually { await areAll([2, 1]) }
            try await cluster.crash(cluster.host(of: "t"))
            #expect(try await show(cluster) == [2, 1])
        }
    }

    @Test("another kind, a declared child and a rollback are refused")
    func refusals() async throws {
        try await withTestCluster(nodes: 2) {
            $0.processes = [PricedTill.self, EmptyShelf.self]
            $0.children = [Child(PricedTill.self, id: "t", .init(price: 1))]
        } body: { cluster in
            try await cluster.hub.start(EmptyShelf.self, id: "shelf")
            for (id, policy, words) in [
                ("shelf", .continue, "already started"), ("t", .continue, "raise its revision"),
                ("new", .rollBack, "cannot be rolled back"),
            ] as [(ChildID, StartOptions.FailurePolicy, String)] {
                let options = StartOptions(onFailure: policy, existing: .update)
                let error = await #expect(throws: HubError.self) {
                    try await cluster.hub.start(PricedTill.self, id: id, .init(price: 2), options: options)
                }
                #expect(error?.message.contains(words) == true && error?.outcome == .notExecuted, "\(id)")
            }
            #expect(try await show(cluster) == [1, 0])
        }
    }
}
