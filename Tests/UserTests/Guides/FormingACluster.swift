// SPDX-License-Identifier: Apache-2.0

import HubAdmin
import HubPostgres
import HubSecret
import ProcessHub

enum FormingGuide {
    typealias Order = TimersAndSendsGuide.Order
    typealias Shelf = TimersAndSendsGuide.Shelf

    #if Postgres
        static func hub(secret: String) throws -> Hub {
            // Doc: WithoutTheStarter.md
            let node = Node(name: .automatic, listen: .allInterfaces, discovery: .sharedStore, tls: try .secret(secret))
            let hub = try Hub("shop", on: node) {
                $0.processes = [Order.self, Shelf.self]
                $0.store = .postgres("postgresql://shop@db/shop")
            }
            try node.serveAdmin()
            // Doc: end
            return hub
        }
    #endif
}
