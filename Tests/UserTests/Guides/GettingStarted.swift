// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubCommand
import HubTesting
import ProcessHub
import ServiceLifecycle
import TestSupport
import Testing

enum GettingStartedGuide {
    // Doc: GettingStarted.md
    distributed actor Cart: Entity {
        var state: [String] = []

        distributed func add(_ item: String) -> Int { state.append(item); return state.count }
        distributed var contents: [String] { state }
    }
    // Doc: end

    distributed actor Account: Entity { var state = 0 }
    distributed actor Notebook: Entity { var state = 0 }
    static func makeServer(for hub: Hub) async throws -> some Service { hub.node }

    static func main() async {
        // Doc: GettingStarted.md
        @Sendable func configure(_ configuration: inout HubConfiguration) {
            configuration.processes = [Account.self, Notebook.self, Cart.self]
        }

        await HubNodeCommand.main("shop", release: "1", directory: ".data", storeVariable: "DATABASE_URL", configure) {
            [try await makeServer(for: $0)]
        }
        // Doc: end
    }

    protocol Stock: Sendable {
        func take(_ item: String) async -> Bool
    }

    distributed actor Checkout: Entity {
        static var dependencies: [any Any.Type] { [Stock.self] }
        var state = 0

        distributed func buy(_ item: String) async throws -> Bool {
            try await context.dependency(Stock.self).take(item)
        }
    }

    static func hub(on node: Node, _ stock: any Stock) throws -> Hub {
        try Hub("shop", on: node) { hub in
            hub.processes += [Checkout.self]
            hub.store = .memory
            hub.dependencies[Stock.self] = stock
        }
    }

    static func program() async throws {
        // Doc: WithoutTheStarter.md
        let name = CommandLine.arguments.dropFirst().first ?? "a"
        let ports = ["a": 7951, "b": 7952, "c": 7953]
        let node = Node(
            name: NodeName(name), listen: .loopback(ports[name] ?? 0),
            discovery: .seeds(ports.values.map { "127.0.0.1:\($0)" }))
        let hub = try Hub("shop", on: node) {
            $0.processes = [Cart.self]
            $0.store = .directory(".data/\(name)")
        }

        try await node.run {
            let cart = hub[Cart.self, "ada"]
            while true {
                print("the cart holds", try await cart.add("tea"))
                try await Task.sleep(for: .seconds(1))
            }
        }
        // Doc: end
    }

}

@Suite("Getting started", .live)
struct GettingStartedTests {
    typealias Cart = GettingStartedGuide.Cart

    private struct OnlyTea: GettingStartedGuide.Stock {
        func take(_ item: String) -> Bool { item == "tea" }
    }

    @Test func keepsItemsInADeploy() async throws {
        try await withTestCluster(nodes: 2, configure: { $0.processes = [Cart.self] }) { cluster in
            let cart = cluster.hub[Cart.self, "ada"]
            _ = try await cart.add("tea")
            try await cluster.leave(cluster.host(of: cart.id.child))
            #expect(try await cart.contents == ["tea"])
        }
    }

    @Test("a checkout asks the stock that its hub was given")
    func stock() async throws {
        let node = Node(name: "test")
        let hub = try GettingStartedGuide.hub(on: node, OnlyTea())
        try await node.run {
            let checkout = hub[GettingStartedGuide.Checkout.self, "c"]
            let bought = try await [checkout.buy("tea"), checkout.buy("milk")]
            #expect(bought == [true, false])
        }
    }
}
