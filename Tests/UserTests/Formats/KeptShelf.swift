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

/// Is stopped in its sleep by another release, so that a chapter of its history begins with a journal.
distributed actor KeptDiary: Entity, Journaled {
    struct Weather: Activity {
        static var name: String { "weather" }
        func run(_ context: ActivityContext) -> String { "rain" }
    }

    static var kind: ProcessKind { "diary" }
    static var history: Duration? { KeptShelf.history }
    static var idle: Duration? { .seconds(1) }
    var state: [String] = []

    distributed func read() -> [String] { state }
    distributed func add(_ line: String) throws { try record(line) }
    distributed func lookOut() async throws { _ = try await perform(Weather()) { try await $0.see($1) } }
    distributed func see(_ answer: SendAnswer<String>) throws { if case .value(let line) = answer { try add(line) } }
    func apply(_ change: String) { state.append(change) }
}
