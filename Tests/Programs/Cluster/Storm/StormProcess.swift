// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import ProcessHub

/// A process that fails on request, for the chaos test `cluster-program storm`.
distributed actor StormProcess: HubProcess {
    struct Crash: Error {}

    private let orders = AsyncStream.makeStream(of: Void.self)

    init(_ arguments: NoArguments, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
    }

    distributed func crash() { orders.continuation.yield() }

    /// Runs until `crash()` is called, then throws.
    func run() async throws {
        for await _ in orders.stream { throw Crash() }
        try await Task.sleep(for: .seconds(1 << 30))
    }
}
