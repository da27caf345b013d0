// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("Recipe for an audit trail", .live)
struct KeepingAnAuditTrailTests {
    // Doc: RepairingData.md
    struct Movement: Codable, Sendable {
        var player = "", amount = 0, balance = 0, reason = "", release = "", time = Date.distantPast
    }

    distributed actor AuditEntry: Entity {
        var state = Movement()

        static var fields: [Field<Movement>] { [Field("player", \.player), Field("release", \.release)] }
        static var idle: Duration? { .seconds(1) }
        static var expiry: Duration? { .seconds(90 * 86_400) }

        distributed func write(_ movement: Movement) { state = movement }
    }

    distributed actor Player: Entity {
        struct State: Codable { var gold = 0 }
        var state = State()

        static let release = ProcessInfo.processInfo.environment["RELEASE"] ?? "development"

        distributed func add(_ amount: Int, reason: String) async throws -> Int {
            state.gold += amount
            let movement = Movement(
                player: key, amount: amount, balance: state.gold, reason: reason, release: Self.release,
                time: .now)
            try await send(to: context.hub[AuditEntry.self, UUID().uuidString]) { try await $0.write(movement) }
            return state.gold
        }
    }
    // Doc: end

    // Doc: RepairingData.md
    func sums(of reason: String, under release: String, in hub: Hub) async throws -> [String: Int] {
        var sums: [String: Int] = [:]
        var cursor: QueryCursor?
        repeat {
            let page = try await hub.query(AuditEntry.self).where(\.release == release).states(after: cursor)
            for movement in page.items.map(\.state) where movement.reason == reason {
                sums[movement.player, default: 0] += movement.amount
            }
            cursor = page.next
        } while cursor != nil
        return sums
    }
    // Doc: end

    @Test(
        "each change has one entry, despite a crash in between", .needs(.fullRun),
        arguments: [CrashStep.before(save: 1, of: "Player:ada"), .after(save: 1, of: "Player:ada")])
    func trail(step: CrashStep) async throws {
        try await withCrashAtEverySave(only: step, logger: GuideCluster.logger) {
            try await withTestCluster(nodes: 1, store: .shared) {
                $0.processes = [Player.self, AuditEntry.self]
            } body: { cluster in
                for (name, amount, reason) in [("ada", -5, "fee"), ("ada", -2, "fee"), ("bob", 9, "sale")] {
                    _ = try await withIdempotencyKey("\(amount)") {
                        try await cluster.hub[Player.self, name].add(amount, reason: reason)
                    }
                }
                try await cluster.advance(by: .seconds(10))
                #expect(try await sums(of: "fee", under: Player.release, in: cluster.hub) == ["ada": -7])
                #expect(try await sums(of: "fee", under: "another", in: cluster.hub) == [:])
            }
        }
    }
}
