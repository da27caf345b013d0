// SPDX-License-Identifier: Apache-2.0

public import Distributed
public import ProcessHub

/// An auction that takes ever higher bids and publishes them, for clients in other languages.
public distributed actor Auction: Replicated, Publishing {
    public typealias State = Bid
    public typealias Event = Bid

    public struct Bid: Codable, Hashable, Sendable {
        public let amount: Int
        public let bidder: String
    }

    /// A bid did not exceed the highest one.
    public struct TooLow: Error, Codable, Hashable {
        public let highest: Int
    }

    private var best = Bid(amount: 0, bidder: "")

    public init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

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

    public distributed func highest() -> Bid { best }

    public static var kind: ProcessKind { "auction" }
    public static var errors: [any (Error & Codable & Sendable).Type] { [TooLow.self] }
    public static var idempotent: Set<MethodName> { ["highest()"] }
    public static var replication: CopyPace { .synchronous }
    public static var reads: Set<MethodName> { ["highest()"] }

    public func prepareHandoverState() -> Bid { best }
    public func alterHandoverState(_ received: Bid) { best = received }
}
