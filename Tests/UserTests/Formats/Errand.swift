// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import ProcessHub

/// The entity in the kept stores since format 4. They name its methods and hold its state, so neither may change.
distributed actor Errand: Entity {
    struct State: Codable, Equatable {
        var owner = ""
        var activityKey = ""
        var result = ""
    }

    struct Fetch: Activity {
        static var name: String { "fetch" }
        var thing: String

        func run(_ context: ActivityContext) async throws -> String {
            try await context.dependency(Chronicle.Arrival.self).wait(thing)
            return "\(thing) under \(context.key)"
        }
    }

    static var kind: ProcessKind { "errand" }
    static var fields: [Field<State>] { [Field("owner", \.owner)] }
    static let zone = TimeZone(secondsFromGMT: 3_600)!

    var state = State()

    distributed func read() -> State { state }

    distributed func fetch(_ thing: String, for owner: String) async throws {
        state.owner = owner
        state.activityKey = try await perform(Fetch(thing: thing)) { try await $0.fetched($1) }
    }

    distributed func fetched(_ answer: SendAnswer<String>) {
        if case .value(let text) = answer { state.result = text } else { state.result = "\(answer)" }
    }

    distributed func repeatMonthly(for owner: String) async throws {
        state.owner = owner
        try await schedule("monthly", every: DateComponents(day: 1, hour: 9), in: Self.zone) { try await $0.read() }
    }

    distributed func pass(_ line: String, to other: Passbook) async throws {
        try await send(to: other, deadline: .seconds(90)) { try await $0.receive(line) }
    }
}
