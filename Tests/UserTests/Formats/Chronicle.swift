// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub

/// The kind in the kept stores. They name its methods and hold its state, so neither may change.
distributed actor Chronicle: Journaled, Publishing {
    /// Runs before a timer or a send takes effect.
    struct Arrival: Sendable { let wait: @Sendable (String) async throws -> Void }

    typealias Event = String
    static var kind: ProcessKind { "chronicle" }
    static var saving: CopyPace { .synchronous }
    static var keyRetention: KeyRetention { KeyRetention(time: century) }
    static let century = Duration.seconds(100 * 365 * 86_400)
    /// The first causes a snapshot, and the others fill a piece of the journal.
    static let pages = (1...6).map { "\($0)" + String(repeating: ".", count: $0 == 1 ? 8_000 : 900) }

    private var lines: [String]
    private var applied = 0

    init(_ title: String, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        lines = [title]
    }

    distributed func read() -> [String] { lines }
    /// How many lines this instance has from changes, and not from a snapshot.
    distributed func changes() -> Int { applied }
    distributed func write(_ line: String) throws { try record(line) }

    distributed func announce(_ line: String) throws -> Int {
        try record(line)
        publish(line)
        return lines.count
    }

    distributed func remind(_ line: String, at time: Duration) async throws {
        try await schedule(line, at: HubClock.Instant(since1970: time)) { try await $0.receive(line) }
    }

    distributed func remind(_ line: String, every period: Duration) async throws {
        try await schedule(line, every: period) { try await $0.receive(line) }
    }

    distributed func pass(_ line: String, to other: Chronicle) async throws {
        try await send(to: other) { try await $0.receive(line) }
    }

    distributed func receive(_ line: String) async throws {
        try await context.dependency(Arrival.self).wait(line)
        try record(line)
    }

    func apply(_ change: String) {
        lines.append(change)
        applied += 1
    }

    func prepareHandoverState() -> [String] { lines }
    func alterHandoverState(_ received: [String]) { lines = received }
}
