// SPDX-License-Identifier: Apache-2.0

public import Distributed
public import ProcessHub

/// A process that fails repeatedly, to demonstrate restarts.
public distributed actor Crasher: HubProcess {
    public struct Arguments: Codable, Sendable {
        /// How long each instance lives.
        public var seconds: Double?
        public init(seconds: Double? = nil) { self.seconds = seconds }
    }

    public struct Crash: Error {}

    private let lifetime: Duration

    public init(_ arguments: Arguments, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        lifetime = .seconds((arguments.seconds ?? 1).clamped(to: 0.01...3_600))
    }

    public func run() async throws {
        try await Task.sleep(for: lifetime)
        throw Crash()
    }

    /// Throws an error to the caller; the process keeps running.
    public distributed func fail() throws { throw Crash() }

    public static var kind: ProcessKind { "crasher" }
}
