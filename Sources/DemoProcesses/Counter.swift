// SPDX-License-Identifier: Apache-2.0

public import Distributed
public import ProcessHub

/// A counter that keeps its count when it moves, and also after a node failure if the hub replicates it.
public distributed actor Counter: Replicated {
    /// Where a counter without an earlier state begins.
    public struct Arguments: Codable, Sendable {
        /// The first sum.
        public var start: Int
        /// Creates arguments that start at 0 by default.
        public init(start: Int = 0) { self.start = start }

        /// Decodes a missing `start` as 0.
        public init(from decoder: any Decoder) throws {
            start = try decoder.container(keyedBy: CodingKeys.self).decodeIfPresent(Int.self, forKey: .start) ?? 0
        }
    }

    /// A counter's state, used for handovers and returned to callers that need more than the sum.
    public struct Count: Codable, Hashable, Sendable {
        /// The start value plus all increments; it wraps on overflow.
        public var sum: Int
        /// The epoch at which counting started. A move preserves it; a counter that lost its state has a later one.
        public var since: Epoch

        /// Creates the state of a counter that began in the epoch `since`.
        public init(sum: Int, since: Epoch) {
            self.sum = sum
            self.since = since
        }
    }

    private var sum: Int
    private lazy var since = context.epoch

    /// Starts counting at `arguments.start`.
    public init(_ arguments: Arguments, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        sum = arguments.start
    }

    /// Adds `n` and returns the sum, which wraps on overflow.
    public distributed func increment(by n: Int) -> Int {
        sum &+= n
        return sum
    }

    /// Adds `n`, and returns the sum with the epoch at which counting started.
    public distributed func add(_ n: Int) -> Count {
        sum &+= n
        return count()
    }

    // Not a `distributed var`: using one from another module crashes Swift 6.3 in optimized builds.
    /// Returns the sum without changing it.
    public distributed func value() -> Int { sum }

    /// Returns the sum with the epoch at which counting started.
    public distributed func count() -> Count { Count(sum: sum, since: since) }

    /// `counter`.
    public static var kind: ProcessKind { "counter" }
    /// Only the two reads are retried when their outcome is unknown.
    public static var idempotent: Set<MethodName> { ["value()", "count()"] }

    /// A replica may answer `value()` and `count()`.
    public static var reads: Set<MethodName> { ["value()", "count()"] }

    /// Returns the same as `count()`.
    public func prepareHandoverState() -> Count { count() }

    /// Replaces the sum and the epoch at which counting started.
    public func alterHandoverState(_ received: Count) { sum = received.sum; since = received.since }
}
