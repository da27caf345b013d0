// SPDX-License-Identifier: Apache-2.0

import Distributed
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
}
