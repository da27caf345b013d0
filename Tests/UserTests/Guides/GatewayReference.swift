// SPDX-License-Identifier: Apache-2.0

import Distributed
import HTTPTypes
import HubClient
import HubGateway
import ProcessHub

enum GatewayReferenceGuide {
    typealias Cart = EntitiesGuide.Cart

    static func expose(through gateway: Gateway<AppsGuide.Account>) throws {
        // Doc: GatewayReference.md
        let add = Command<String, Int, Never>("cart.add")
        try gateway[Cart.self].expose(add, allow: { user, key in key == user.id }) { cart, item, _ in
            try await cart.add(item)
        }
        // Doc: end
    }

    static func server(for hub: Hub, user: @escaping @Sendable (String?) async throws -> AppsGuide.Account?) throws
        -> GatewayServer<AppsGuide.Account>
    {
        // Doc: WithoutTheStarter.md
        let server = try GatewayServer(hub, port: 8081, origins: ["https://example.com"]) { request in
            try await user(request.headerFields[.authorization])
        }
        // Doc: end
        return server
    }
}
