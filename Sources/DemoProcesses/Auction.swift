// SPDX-License-Identifier: Apache-2.0

public import Distributed
public import ProcessHub

/// An auction that takes ever higher bids and publishes them, for clients in other languages.
public distributed actor Auction: Replicated, Publishing {
    /// Only the highest bid survives a move or a failover.
    public typealias State = Bid
    /// Each accepted bid is published.
    public typealias Event = Bid

    /// An offer, which is accepted if its amount is the highest so far.
    public struct Bid: Codable, Hashable, Sendable {
        /// The offer in whole units; 0 before the first bid.
        public let amount: Int
        /// The name that the caller gave; empty before the first bid.
        public let bidder: String
    }

    /// A bid did not exceed the highest one.
    public struct TooLow: Error, Codable, Hashable {
        /// The amount that a bid must exceed.
        public let highest: Int
    }

    private var best = Bid(amount: 0, bidder: "")

    /// Opens an auction without bids, which runs until it is closed.
    public init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    /// Accepts, publishes and returns the bid, or throws `TooLow` unless it exceeds the highest one.
    public distributed func bid(amount: Int, bidder: String) throws -> Bid {
        guard amount > best.amount else { throw TooLow(highest: best.amount) }
        best = Bid(amount: amount, bidder: bidder)
        publish(best)
        return best
    }

    /// Closes the auction after a time, even if it moves or sleeps until then.
    public distributed func close(afterSeconds seconds: Double) async throws {
        try await schedule("close", after: .seconds(seconds.clamped(to: 0...31_536_000))) { try await $0.close() }
    }

    /// Stops the auction, which ends its events.
    public distributed func close() { context.stop() }

    /// Returns the highest bid, or a bid of 0 if there is none yet.
    public distributed func highest() -> Bid { best }

    /// `auction`.
    public static var kind: ProcessKind { "auction" }
    /// Callers receive `TooLow` unchanged.
    public static var errors: [any (Error & Codable & Sendable).Type] { [TooLow.self] }
    /// Only `highest()` is retried when its outcome is unknown.
    public static var idempotent: Set<MethodName> { ["highest()"] }
    /// A replica may answer `highest()`.
    public static var reads: Set<MethodName> { ["highest()"] }

    /// Returns the highest bid.
    public func prepareHandoverState() -> Bid { best }
    /// Takes the received bid as the highest one, without publishing it again.
    public func alterHandoverState(_ received: Bid) { best = received }
}
