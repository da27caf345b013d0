// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub

/// Has what is new in format 6: a history, and a timer with call values.
distributed actor KeptShelf: Entity {
    static var kind: ProcessKind { "shelf" }
    static var history: Duration? { .seconds(100 * 365 * 86_400) }
    var state: [String: Int] = [:]

    distributed func read() -> [String: Int] { state }
    distributed func add(_ item: String) { state[item, default: 0] += 1 }
    distributed func addTenant() { add(CallValues.current["tenant"] ?? "nobody") }
    distributed func remind() async throws { try await schedule("t", after: .seconds(5)) { try await $0.addTenant() } }
}
