// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import ProcessHub
import TestSupport
import Testing

enum KeepingStateGuide {
    distributed actor Cart: Handover {
        private var items: [String] = []
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed func add(_ item: String) { items.append(item) }
        func prepareHandoverState() -> [String] { items }
        func alterHandoverState(_ received: [String]) { items = received }
    }

    static func hub(on node: Node) throws -> Hub {
        // Doc: OtherStores.md
        let hub = try Hub("carts", on: node) {
            $0.processes = [Cart.self]
            $0.store = .directory("/var/lib/shop")
        }
        // Doc: end
        return hub
    }

    distributed actor Invoice: Handover {
        private var lines: [String] = []
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed func add(_ line: String) -> Int { lines.append(line); return lines.count }
        func prepareHandoverState() -> [String] { lines }
        func alterHandoverState(_ received: [String]) { lines = received }
    }
}

private typealias Invoice = KeepingStateGuide.Invoice

// Doc: WhatSurvives.md
extension Invoice {
    static var saving: CopyPace { .every(.seconds(1)) }
}
// Doc: end

@Suite("Guide to stores", .live)
struct KeepingStateTests {
    @Test("a restarted program resumes with its acknowledged state")
    func again() async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "shop-\(UUID())").path
        defer { try? FileManager.default.removeItem(atPath: folder) }
        for run in 1...2 {
            let make: @Sendable (Node) throws -> Hub = {
                try Hub("invoices", on: $0) {
                    $0.processes = [Invoice.self]
                    $0.store = .directory(folder)
                }
            }
            try await GuideCluster.run(["a"], hub: make) { hubs in
                let invoice = try hubs[0].process("i-1", as: Invoice.self, orStart: .init(), idle: .seconds(600))
                #expect(try await invoice.add("a line") == run)
            }
        }
    }
}
