// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub

/// The entity in the kept stores of format 7. They name its methods and hold its state, so neither may change.
distributed actor KeptTill: Entity {
    struct State: Codable {
        var branch = ""
        var pin = ""
        var sales = 0
        var bonuses = 0
    }

    static var kind: ProcessKind { "till" }
    static var fields: [Field<State>] { [Field("branch", \.branch)] }
    static var history: Duration? { Chronicle.century }
    static var secretProperties: [String] { ["pin"] }
    static var keyRetention: KeyRetention { KeyRetention(time: Chronicle.century) }
    /// The tills of the branch `north`.
    static let keys = (0..<10).map { "t\($0)" }
    static var audit: Job { Job("audit", every: .seconds(86_400)) { _ in } }

    static func bonus(perSecond: Int) -> Backfill {
        Backfill("bonus", of: KeptTill.self, perSecond: perSecond) {
            $0.where(\.branch == "north")
        } call: {
            try await $0.grantBonus()
        }
    }

    var state = State()

    distributed func read() -> State { state }
    distributed func open(in branch: String) { state.branch = branch }
    distributed func lock(with pin: String) { state.pin = pin }
    distributed func grantBonus() { state.bonuses += 1 }
    distributed func countSale() { state.sales += 1 }

    distributed func sell(with other: String) async throws -> String {
        state.sales += 1
        try await include(context.hub[KeptTill.self, other]) { try await $0.countSale() }
        return "sale \(state.sales)"
    }

    distributed func pass(_ line: String, to other: Passbook) async throws {
        try await send(to: other) { try await $0.receive(line) }
    }
}

/// Was last saved by a release that lacks the items' `note`.
distributed actor KeptCrate: Entity {
    struct Item: Codable, Equatable {
        var id: String
        var count: Int
        var note: String?
    }

    static var kind: ProcessKind { "crate" }
    var state: [Item] = []

    distributed func read() -> [Item] { state }
    distributed func add(_ id: String, note: String) { state.append(Item(id: id, count: 1, note: note)) }
}
