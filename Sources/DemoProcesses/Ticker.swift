// SPDX-License-Identifier: Apache-2.0

public import Distributed
public import ProcessHub

/// A process that counts ticks in the background, once a second by default.
public distributed actor Ticker: Replicated {
    /// How fast a ticker counts.
    public struct Arguments: Codable, Sendable {
        /// The interval between ticks.
        public var seconds: Double?
        /// Creates arguments; `nil` means one second, and other values are clamped to 0.01 to 3,600 seconds.
        public init(seconds: Double? = nil) { self.seconds = seconds }
    }

    private var count = 0
    private let pause: Duration

    /// Creates a ticker with a count of 0.
    public init(_ arguments: Arguments, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        pause = .seconds((arguments.seconds ?? 1).clamped(to: 0.01...3_600))
    }

    /// Adds one tick after each interval, until it is cancelled.
    public func run() async throws {
        while true {
            try await Task.sleep(for: pause)
            count += 1
        }
    }

    /// Returns the count, including the ticks from before a move.
    public distributed func ticks() -> Int { count }

    /// `ticker`.
    public static var kind: ProcessKind { "ticker" }
    /// `ticks()` is retried when its outcome is unknown.
    public static var idempotent: Set<MethodName> { ["ticks()"] }

    /// Returns the count; the time since the last tick is lost.
    public func prepareHandoverState() -> Int { count }
    /// Continues from the received count.
    public func alterHandoverState(_ received: Int) { count = received }
}
