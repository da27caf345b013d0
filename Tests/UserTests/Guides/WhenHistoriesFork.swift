// SPDX-License-Identifier: Apache-2.0

import ProcessHub

/// `ForkTests` runs these calls on nodes whose histories fork.
enum WhenHistoriesForkGuide {
    typealias Cart = StateHandoverGuide.Cart

    static func review(_ hub: Hub) async throws {
        // Doc: WhenHistoriesFork.md
        for state in hub.forkedStates() where state.kind == Cart.kind {
            let items = try await hub.read(state, as: Cart.self)
            print(state.child, "had", items, "after", state.turns, "calls")
            if items.contains("paid") { try await hub.restore(state) }
            try await hub.discard(state)
        }
        // Doc: end
    }
}
