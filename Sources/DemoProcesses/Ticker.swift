// SPDX-License-Identifier: Apache-2.0

public import Distributed
public import ProcessHub

/// A process that counts ticks in the background, once a second by default.
public distributed actor Ticker: Handover {
    public struct Arguments: Codable, Sendable {
        /// The interval between ticks.
        public var seconds: Double?
        public init(seconds: Double? = nil) { self.seconds = seconds }
    }

    private var count = 0
    private let pause: Duration

    public init(_ arguments: Arguments, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        pause = .seconds((arguments.seconds ?? 1).clamped(to: 0.01...3_600))
    }

    public func run() async throws {
        while true {
            try await Task.sleep(for: pause)
            count += 1
        }
    }

    public distributed func ticks() -> Int { count }

    public static var kind: ProcessKind { "ticker" }
    public static var idempotent: Set<MethodName> { ["ticks()"] }

    public func prepareHandoverState() -> Int { count }
    public func alterHandoverState(_ received: Int) { count = received }
}
