// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub

enum SleepingProcessesGuide {
    typealias Cart = KeepingStateGuide.Cart

    static func add(in hub: Hub) async throws {
        // Doc: SleepTimersAndSends.md
        let cart = try hub.process("cart-17", as: Cart.self, orStart: .init(), idle: .seconds(600))
        try await cart.add("book")
        // Doc: end
    }
}
