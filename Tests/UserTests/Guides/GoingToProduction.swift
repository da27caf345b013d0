// SPDX-License-Identifier: Apache-2.0

import HubAdmin
import HubPostgres
import ProcessHub

enum ProductionGuide {
    typealias Order = TimersAndSendsGuide.Order
    typealias Shelf = TimersAndSendsGuide.Shelf

    #if Postgres
        static func hub(named name: String) throws -> Hub {
            // Doc: GoingToProduction.md
            let node = Node(
                name: NodeName(name), listen: .address("0.0.0.0", 7946), discovery: .dns("shop-nodes", port: 7946),
                tls: TLS(
                    certificateChain: "certs/\(name).pem", privateKey: "certs/\(name).key", authority: "certs/ca.pem"))
            let hub = try Hub("shop", on: node) {
                $0.processes = [Order.self, Shelf.self]
                $0.store = .postgres("postgresql://shop@db/shop")
                $0.partition = .sharedStore
            }
            try node.serveAdmin(AdminConfiguration(listen: .address("0.0.0.0", 7980)))
            // Doc: end
            return hub
        }
    #endif
}
