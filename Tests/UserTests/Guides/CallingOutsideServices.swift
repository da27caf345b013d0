// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

enum OutsideServicesGuide {
    // Doc: CallingOutsideServices.md
    struct Declined: Error, Codable {}

    protocol Bank: Sendable {
        /// Returns a receipt. A key that the bank has seen gets the first answer again.
        func charge(_ cents: Int, key: String) async throws -> String
    }

    struct Charge: Activity {
        static var errors: [any (Error & Codable & Sendable).Type] { [Declined.self] }
        var cents: Int

        func run(_ context: ActivityContext) async throws -> String {
            try await context.dependency((any Bank).self).charge(cents, key: context.key)
        }
    }

    distributed actor Invoice: Entity {
        enum Status: Codable, Equatable { case open, paying, paid(receipt: String), inDoubt }
        var state = Status.open

        distributed func status() -> Status { state }

        distributed func pay(_ cents: Int) async throws {
            guard state == .open else { return }
            state = .paying
            try await perform(Charge(cents: cents)) { try await $0.charged($1) }
        }

        distributed func charged(_ answer: SendAnswer<String>) {
            switch answer {
            case .value(let receipt): state = .paid(receipt: receipt)
            case .thrown, .givenUp(.notExecuted): state = .open
            case .givenUp: state = .inDoubt
            }
        }
    }
    // Doc: end

    static func configure(_ configuration: inout HubConfiguration, bank: any Bank) {
        // Doc: CallingOutsideServices.md
        configuration.processes += [Invoice.self]
        configuration.activities = [Charge.self]
        configuration.dependencies[(any Bank).self] = bank
        // Doc: end
    }

}

@Suite("Guide to calling outside services", .live)
struct CallingOutsideServicesTests {
    private struct Teller: OutsideServicesGuide.Bank {
        func charge(_ cents: Int, key: String) -> String { "\(cents) cents" }
    }

    @Test("an invoice gets its receipt")
    func paid() async throws {
        try await withTestCluster(nodes: 1, configure: { OutsideServicesGuide.configure(&$0, bank: Teller()) }) {
            cluster in
            let invoice = cluster.hub[OutsideServicesGuide.Invoice.self, "i"]
            try await invoice.pay(900)
            try await eventually { try await invoice.status() == .paid(receipt: "900 cents") }
        }
    }
}
