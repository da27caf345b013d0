// SPDX-License-Identifier: Apache-2.0

public import Distributed
public import ProcessHub

/// A process with slow calls, to demonstrate that other calls wait for their turn.
public distributed actor Slow: HubProcess {
    /// Creates an instance, which has no state.
    public init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    /// Replies after the given delay.
    public distributed func work(seconds: Double) async throws -> String {
        let time = seconds.clamped(to: 0...3_600)
        try await Task.sleep(for: .seconds(time))
        return "done after \(time) s"
    }

    /// `slow`.
    public static var kind: ProcessKind { "slow" }
}
