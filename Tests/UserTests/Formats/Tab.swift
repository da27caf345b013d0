// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import ProcessHub

/// The entity in the kept stores of format 5. They name its methods and hold its state, so neither may change.
distributed actor Tab: Entity {
    struct State: Codable {
        var owner = ""
        var amount = Decimal.zero
    }

    static var kind: ProcessKind { "tab" }
    static var fields: [Field<State>] { [Field("owner", \.owner), Field("amount", \.amount)] }
    static var indexes: [FieldIndex] { [FieldIndex("owner", sortedBy: "amount")] }

    var state = State()

    distributed func read() -> Decimal { state.amount }

    distributed func add(_ amount: Decimal, for owner: String) {
        state.owner = owner
        state.amount += amount
    }

    distributed func repeatOnLastDays() async throws {
        try await schedule("last", every: DateComponents(day: -1, hour: 9), in: Errand.zone) { try await $0.read() }
    }
}
