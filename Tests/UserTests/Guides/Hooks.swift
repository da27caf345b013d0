// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub
import Testing

private func page(_ text: String) async throws {}

struct Receipt: Sendable { var total: Int }

enum HooksGuide {
    distributed actor Cart: HubProcess {
        struct Arguments: Codable, Sendable { var currency = "USD" }
        private let currency: String
        init(_ arguments: Arguments, actorSystem: HubActorSystem) {
            self.actorSystem = actorSystem
            currency = arguments.currency
        }
        distributed func isStamped() -> Bool { currency == "EUR" && context.metadata["cause"] == "start" }
    }

    static func make(on node: Node) throws -> Hub {
        // Doc: Hooks.md
        let hub = try Hub("carts", on: node) {
            $0.processes = [Cart.self]
            $0.hooks = [
                .on(.preClusterJoin, id: "log") { print("\($0.name) joins") },
                .on(.childrenMigrated, id: "log") { print($0.children, "moved to", $0.to) },
                .on(.childKeepsFailing, id: "page", priority: 10) {
                    try await page("\($0.child) failed \($0.failures) times")
                },
            ]
        }
        // Doc: end
        return hub
    }

    static func alter(in hub: Hub) throws {
        // Doc: Hooks.md
        let stamp = Hook.alter(id: "stamp") { child, cause in
            child.metadata["cause"] = .string("\(cause)")
            try child.changeArguments(of: Cart.self) { $0.currency = "EUR" }
        }
        // Doc: end
        try hub.addHooks([stamp])
        print(hub.hooks(of: .childDataAlter).map(\.id))
        hub.removeHook("stamp", of: .childDataAlter)
        try hub.addHooks([stamp])
    }

    static func read(_ hub: Hub) async {
        for await event in hub.events {
            if event.missed > 0 { print("missed \(event.missed) events") }
            if let child = event[.activated] { print(child.child, "runs here") }
        }
    }
}

extension HookKey where Payload == Receipt {
    static var paid: Self { Self("paid") }
}

extension HooksGuide {
    static func pay(in hub: Hub) throws {
        try hub.addHooks([.on(.paid, id: "mail") { print("thank you for", $0.total) }])
        hub.tell(.paid, Receipt(total: 12))
    }
}

@Suite("Guide to hooks")
struct HooksGuideTests {
    @Test("the guide's code behaves as described")
    func run() async throws {
        let node = Node(name: "a")
        let hub = try HooksGuide.make(on: node)
        try HooksGuide.alter(in: hub)
        try HooksGuide.pay(in: hub)
        let reading = Task { await HooksGuide.read(hub) }
        try await node.run {
            let cart = try await hub.start(HooksGuide.Cart.self, id: "c", .init())
            #expect(try await cart.isStamped())
        }
        await reading.value
    }
}
