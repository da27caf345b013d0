// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub

/// The entity in the kept stores since format 3. They name its methods and hold its state, so neither may change.
distributed actor Passbook: Entity {
    static var kind: ProcessKind { "passbook" }
    static var keyRetention: KeyRetention { KeyRetention(time: Chronicle.century, count: 100, digests: 1_000) }
    /// More than the kind keeps answers for.
    static let keys = 150

    var state: [String] = []

    distributed func read() -> [String] { state }

    distributed func add(_ line: String) -> Int {
        state.append(line)
        return state.count
    }

    distributed func ask(_ line: String, of other: Passbook) async throws {
        try await send(to: other) {
            try await $0.receive(line)
        } then: {
            try await $0.answered($1)
        }
    }

    distributed func write(_ line: String, into other: Chronicle) async throws {
        try await send(to: other) { try await $0.write(line) }
    }

    distributed func close(passing line: String, to other: Passbook) async throws -> String {
        try await send(to: other) { try await $0.receive(line) }
        context.stop()
        return "closed with \(state.count) lines"
    }

    distributed func receive(_ line: String) async throws -> String {
        try await context.dependency(Chronicle.Arrival.self).wait(line)
        state.append(line)
        return "\(key) has it"
    }

    distributed func answered(_ answer: SendAnswer<String>) {
        if case .value(let text) = answer { state.append(text) } else { state.append("\(answer)") }
    }
}
