// SPDX-License-Identifier: Apache-2.0

import AuctionAPI
import Distributed
import Foundation
import ProcessHub

/// Closes when nobody has bid for a while. It sleeps in the store between bids, and its timer wakes it.
distributed actor Auction: Entity, Publishing {
    typealias Event = Standing

    static var errors: [any (Error & Codable & Sendable).Type] { [Refused.self] }
    static var fields: [Field<Standing>] {
        [Field("isClosed", \.isClosed, sortedBy: "price"), Field("price", \.price)]
    }
    static var idle: Duration? { .seconds(2) }
    static var expiry: Duration? { .seconds(30 * 86_400) }
    static let patience = Duration.seconds(ProcessInfo.processInfo.environment["PATIENCE"].flatMap { Int($0) } ?? 10)

    var state = Standing()

    distributed func look() -> Standing { state }

    distributed func bid(_ price: Int, by bidder: String) async throws -> Standing {
        guard !state.isClosed else { throw Refused(why: "the auction is closed") }
        guard price > state.price else { throw Refused(why: "bid more than \(state.price)") }
        (state.price, state.bids, state.leader) = (price, state.bids + 1, bidder)
        publish(state)
        try await schedule("close", after: Self.patience) { try await $0.close() }
        return state
    }

    distributed func close() async throws {
        state.isClosed = true
        publish(state)
        guard let winner = state.leader else { return }
        try await perform(Charge(bidder: winner, price: state.price)) { try await $0.charged($1) }
    }

    distributed func charged(_ answer: SendAnswer<String>) {
        state.payment = if case .value(let receipt) = answer { receipt } else { "the payment has failed" }
        publish(state)
    }
}
