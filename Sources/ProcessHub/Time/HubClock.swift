// SPDX-License-Identifier: Apache-2.0

public import Foundation
internal import HubCore

/// The clock for your own code in a process: the wall clock in production, and one that a test cluster advances.
///
/// Its instants mean the same on every node whose time is set correctly, so you can keep them in a process's state.
/// Unlike `ContinuousClock`, it jumps when the system's time is changed.
public struct HubClock: _Concurrency.Clock, Sendable {
    /// A point in time.
    public struct Instant: InstantProtocol, Codable, Sendable {
        /// The time since the start of 1970 in UTC.
        public var since1970: Swift.Duration

        /// Creates an instant from the time since the start of 1970 in UTC.
        public init(since1970: Swift.Duration) { self.since1970 = since1970 }

        /// Creates the instant of a date, to the microsecond. A date that is not a number counts as 1970.
        public init(_ date: Date) {
            let microseconds = (date.timeIntervalSince1970 * 1e6).rounded()
            since1970 = .microseconds(microseconds.isNaN ? 0 : Int64(min(max(microseconds, -9e18), 9e18)))
        }

        /// This instant as a `Date`.
        public var date: Date { Date(timeIntervalSince1970: since1970 / .seconds(1)) }

        public func advanced(by duration: Duration) -> Instant { Instant(since1970: since1970 + duration) }

        public func duration(to other: Instant) -> Duration { other.since1970 - since1970 }

        public static func < (left: Self, right: Self) -> Bool { left.since1970 < right.since1970 }
    }

    /// How soon a sleep notices that the system's time was changed.
    private static let longestSleep: Duration = .seconds(60)

    /// This node's access to a test cluster's clock; `nil` for the wall clock.
    private let hand: ManualClock.Hand?

    /// The wall clock, for code that runs outside a hub.
    public init() { hand = nil }

    package init(_ hand: ManualClock.Hand) { self.hand = hand }

    /// The system's wall-clock time, or the test cluster's time in a test cluster.
    public var now: Instant { hand?.clock.now ?? Instant(since1970: .nanoseconds(Clock.wallNanoseconds())) }

    /// ``now`` as a `Date`. Use it instead of `Date()`, which a test cannot advance.
    public var date: Date { now.date }

    /// One microsecond.
    public var minimumResolution: Duration { .microseconds(1) }

    /// Suspends until the clock has reached `deadline`.
    ///
    /// - Throws: `CancellationError` if the task is cancelled, as `run()` is before its process moves.
    public func sleep(until deadline: Instant, tolerance: Duration? = nil) async throws {
        try Task.checkCancellation()
        if let hand { return try await hand.clock.sleep(until: deadline, on: hand) }
        while case let left = now.duration(to: deadline), left > .zero {
            try await Task.sleep(for: min(left, Self.longestSleep), tolerance: tolerance, clock: .continuous)
        }
    }
}
