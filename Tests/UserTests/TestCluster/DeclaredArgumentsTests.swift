// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

distributed actor PlainTill: HubProcess {
    struct Arguments: Codable, Sendable {
        var price: Int
        var brand: String
    }

    init(_ arguments: Arguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
}

/// A later release of ``PlainTill``, whose arguments have gained a property and lost one.
distributed actor LabelledTill: HubProcess {
    struct Arguments: Codable, Sendable {
        var label: String?
        var price: Int
    }

    static var kind: ProcessKind { PlainTill.kind }

    init(_ arguments: Arguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
}

@Suite("The arguments of a declared child", .live)
struct DeclaredArgumentsTests {
    private typealias Configure = @Sendable (inout HubConfiguration) -> Void

    /// - Parameter price: `nil` to declare nothing.
    private func release(price: Int?, revision: Int = 0) -> Configure {
        { hub in
            hub.processes = [PricedTill.self]
            guard let price else { return }
            let brands = (0..<20).map(String.init).shuffled()
            let discounts = Dictionary(uniqueKeysWithValues: brands.map { ($0, 1) })
            let arguments = PricedTill.Arguments(price: price, brands: Set(brands), discounts: discounts)
            hub.children = [Child(PricedTill.self, id: "t", arguments, revision: revision)]
        }
    }

    private func withTill(store: TestStore = .none, _ body: (TestCluster) async throws -> Void) async throws {
        try await withTestCluster(nodes: 2, store: store, configure: release(price: 1)) { cluster in
            try await cluster.hub.process("t", as: PricedTill.self).sell()
            try await body(cluster)
        }
    }

    private func show(_ cluster: TestCluster) async throws -> [Int] {
        try await cluster.hub.process("t", as: PricedTill.self).show()
    }

    @Test("a deploy of other arguments stops at its first node, and loses no state", arguments: [false, true])
    func refused(afterChanges: Bool) async throws {
        try await withTill { cluster in
            if afterChanges {
                try await cluster.hub.update("t", metadata: ["owner": "ada"])
                try await cluster.hub.move("t", to: "b")
            }
            let error = await #expect(throws: HubError.self) { try await cluster.deploy(release(price: 2)) }
            #expect(error?.code == .invalidConfiguration && error?.message.contains("`revision: 1`") == true)
            #expect(cluster.nodes == ["b"])
            #expect(try await show(cluster) == [1, 1])
        }
    }

    @Test("a node that finds other arguments in its store does not run its body")
    func fromStore() async throws {
        let store = MemoryStore()
        func run(price: Int, revision: Int, expecting: Int?) async throws {
            let node = Node(name: "a", logger: GuideCluster.logger)
            let hub = try Hub("tills", on: node) {
                release(price: price, revision: revision)(&$0)
                $0.store = store
            }
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await node.run() }
                defer { node.leave() }
                if (try? await node.whenReady()) != nil {
                    let price = try #require(expecting)
                    try await eventually { try await hub.process("t", as: PricedTill.self).show()[0] == price }
                    node.leave()
                }
                try await group.waitForAll()
            }
        }
        try await run(price: 1, revision: 0, expecting: 1)
        let error = await #expect(throws: HubError.self) { try await run(price: 2, revision: 0, expecting: nil) }
        #expect(error?.message.contains("revision") == true)
        try await run(price: 1, revision: 0, expecting: 1)
        try await run(price: 2, revision: 1, expecting: 2)
    }

    @Test("equal values, a higher revision and its rollback are accepted")
    func accepted() async throws {
        try await withTill(store: .shared) { cluster in
            try await cluster.restartAll()
            try await cluster.deploy(release(price: 2, revision: 1))
            try await cluster.deploy(release(price: 1))
            #expect(try await show(cluster) == [2, 1])
        }
    }

    @Test("arguments are compared as values of the new type")
    func otherType() async throws {
        try await withTestCluster(nodes: 2) {
            $0.processes = [PlainTill.self]
            $0.children = [Child(PlainTill.self, id: "t", .init(price: 1, brand: "gone"))]
        } body: { cluster in
            try await cluster.deploy {
                $0.processes = [LabelledTill.self]
                $0.children = [Child(LabelledTill.self, id: "t", .init(price: 1))]
            }
        }
    }

    @Test("arguments that a user has chosen keep no node from starting", arguments: [false, true])
    func overridden(byUpdate: Bool) async throws {
        try await withTill(store: .shared) { cluster in
            if byUpdate { try await cluster.deploy(release(price: nil)) } else { try await cluster.hub.stop("t") }
            let options = StartOptions(existing: byUpdate ? .update : .refuse)
            try await cluster.hub.start(PricedTill.self, id: "t", .init(price: 5), options: options)
            try await cluster.deploy(release(price: 1))
            try await cluster.hub.update("t", metadata: ["owner": "ada"])
            try await cluster.hub.move("t", to: "b")
            try await cluster.restartAll()
            #expect(try await show(cluster).first == 5)
            try await cluster.deploy(release(price: 2, revision: 1))
            #expect(try await show(cluster).first == 2)
        }
    }
}
