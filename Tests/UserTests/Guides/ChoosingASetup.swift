// SPDX-License-Identifier: Apache-2.0

import ProcessHub

enum ChoosingASetupGuide {
    typealias Game = GettingStartedGuide.Cart
    typealias Invoice = KeepingStateGuide.Invoice

    static func games(on node: Node) throws -> Hub {
        let hub = try Hub("games", on: node) {
            $0.processes = [Game.self]
            $0.redundancy = .replicated(2)
            $0.store = .memory
        }
        return hub
    }

    static func invoices(on node: Node) throws -> Hub {
        let hub = try Hub("invoices", on: node) {
            $0.processes = [Invoice.self]
            $0.store = .directory("/var/lib/shop")
        }
        return hub
    }
}
