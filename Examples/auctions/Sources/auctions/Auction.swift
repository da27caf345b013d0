// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub

struct Standing: Codable, Sendable {
    var price = 0
    var bids = 0
    var leader: String?
    var isClosed = false
}

/// Closes when nobody has bid for a while. It sleeps in the store between bids, and its timer wakes it.
distributed actor Auction: Publishing {
    struct Refused: Error, Codable { var why: String }
    typealias Event = Standing

    static var errors: [any (Error & Codable & Sendable).Type] { [Refused.self] }
    static var saving: CopyPace { .synchronous }
    static var reads: Set<MethodName> { ["look()"] }
    /// A reader that misses more begins again from the current standing.
    static var eventRetention: EventRetention { EventRetention(count: 100) }

    private let patience: Duration
    private var standing = Standing()

    init(_ patience: Duration, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        self.patience = patience
    }

    distributed func look() -> Standing { standing }

    distributed func bid(_ price: Int, by bidder: String) async throws -> Standing {
        guard !standing.isClosed else { throw Refused(why: "the auction is closed") }
        guard price > standing.price else { throw Refused(why: "bid more than \(standing.price)") }
        try await schedule("close", after: patience) { try await $0.close() }
        standing = Standing(price: price, bids: standing.bids + 1, leader: bidder)
        publish(standing)
        return standing
    }

    distributed func close() {
        standing.isClosed = true
        publish(standing)
    }

    func prepareHandoverState() -> Standing { standing }
    func alterHandoverState(_ received: Standing) { standing = received }
}
