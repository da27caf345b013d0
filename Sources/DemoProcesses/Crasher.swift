// SPDX-License-Identifier: Apache-2.0

public import Distributed
public import ProcessHub

/// A process that fails repeatedly, to demonstrate restarts.
public distributed actor Crasher: HubProcess {
    /// How soon a crasher fails.
    public struct Arguments: Codable, Sendable {
        /// How long each instance lives.
        public var seconds: Double?
        /// Creates arguments; `nil` means one second, and other values are clamped to 0.01 to 3,600 seconds.
        public init(seconds: Double? = nil) { self.seconds = seconds }
    }

    /// The error that `run()` and `fail()` throw.
    public struct Crash: Error {}

    private let lifetime: Duration

    /// Creates an instance whose lifetime begins when its body starts.
    public init(_ arguments: Arguments, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        lifetime = .seconds((arguments.seconds ?? 1).clamped(to: 0.01...3_600))
    }

    /// Throws `Crash` after the instance's lifetime, which makes the hub restart it.
    public func run() async throws {
        try await Task.sleep(for: lifetime)
        throw Crash()
    }

    /// Throws an error to the caller; the process keeps running.
    public distributed func fail() throws { throw Crash() }

    /// `crasher`.
    public static var kind: ProcessKind { "crasher" }
}
