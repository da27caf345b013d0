// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("Recipe for a payment", .live)
struct TakingAPaymentTests {
    // Doc: TakingAPayment.md
    struct Declined: Error, Codable {}

    protocol Bank: Sendable {
        /// Charges once for each key, and returns a receipt. Throws `Declined` if the card is refused.
        func charge(_ cents: Int, card: String, key: String) async throws -> String
        /// The receipt of the charge with this key, or `nil` if there was none.
        func receipt(for key: String) async throws -> String?
    }

    struct Charge: Activity {
        static var errors: [any (Error & Codable & Sendable).Type] { [Declined.self] }
        static var retry: ActivityRetry { .attempts(5) }
        var cents: Int, card: String

        func run(_ context: ActivityContext) async throws -> String {
            try await context.dependency((any Bank).self).charge(cents, card: card, key: context.key)
        }
    }

    struct FindCharge: Activity {
        var key: String

        func run(_ context: ActivityContext) async throws -> String? {
            try await context.dependency((any Bank).self).receipt(for: key)
        }
    }
    // Doc: end

    // Doc: TakingAPayment.md
    distributed actor Payment: Entity {
        enum Status: Codable, Equatable { case unpaid, charging(key: String), paid(receipt: String) }
        var state = Status.unpaid

        distributed func status() -> Status { state }

        distributed func pay(_ cents: Int, card: String) async throws {
            guard state == .unpaid else { return }
            let key = try await perform(Charge(cents: cents, card: card)) { try await $0.charged($1) }
            state = .charging(key: key)
        }

        distributed func charged(_ answer: SendAnswer<String>) async throws {
            switch answer {
            case .value(let receipt): state = .paid(receipt: receipt)
            case .thrown, .givenUp(.notExecuted): state = .unpaid
            case .givenUp: try await askLater()
            }
        }

        private func askLater() async throws {
            try await schedule("ask", after: .seconds(600)) { try await $0.askBank() }
        }

        distributed func askBank() async throws {
            guard case .charging(let key) = state else { return }
            try await perform(FindCharge(key: key)) { try await $0.found($1) }
        }

        distributed func found(_ answer: SendAnswer<String?>) async throws {
            switch answer {
            case .value(let receipt?): state = .paid(receipt: receipt)
            case .value(nil): state = .unpaid
            case .thrown, .givenUp: try await askLater()
            }
        }
    }
    // Doc: end

    /// The card's name says what becomes of a charge.
    private actor FakeBank: Bank {
        struct TimedOut: Error {}
        var charges: [String: Int] = [:]

        func charge(_ cents: Int, card: String, key: String) throws -> String {
            if card == "declined" { throw Declined() }
            if card == "request lost" { throw TimedOut() }
            charges[key] = cents
            if card == "answer lost" { throw TimedOut() }
            return "receipt"
        }

        func receipt(for key: String) -> String? { charges[key].map { _ in "receipt" } }
    }

    private func pay(with card: String, isCharged: Bool) async throws {
        let bank = FakeBank()
        try await withTestCluster(nodes: 1, store: .shared) { hub in
            hub.processes = [Payment.self]
            hub.activities = [Charge.self, FindCharge.self]
            hub.dependencies[(any Bank).self] = bank
        } body: { cluster in
            let payment = cluster.hub[Payment.self, "order-17"]
            for click in ["first", "second"] {
                try await withIdempotencyKey(click) { try await payment.pay(900, card: card) }
            }
            try await cluster.advance(by: .seconds(700))
            try #require(await payment.status() == (isCharged ? .paid(receipt: "receipt") : .unpaid))
            try #require(await Array(bank.charges.values) == (isCharged ? [900] : []))
        }
    }

    @Test("two clicks charge once, wherever a crash falls", .needs(.fullRun))
    func crashes() async throws {
        try await withCrashAtEverySave(logger: GuideCluster.logger) { try await pay(with: "good", isCharged: true) }
    }

    @Test("a payment ends as the bank has it", arguments: ["declined", "request lost", "answer lost"])
    func failures(card: String) async throws {
        try await pay(with: card, isCharged: card == "answer lost")
    }
}
