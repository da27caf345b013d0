// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Logging

/// What this folder assumes about Swift's runtime beyond its public API. Each value says what a failure costs.
enum RuntimeAssumption: String {
    case methodNames = "the names of distributed methods cannot be read"
    case signatures = "calls are slower, and private kinds and calls by name do not work"
    case execution = "distributed methods cannot be executed"
    case taskFlags = "calls that wait for each other end only at their deadlines"
    case actorHeader = "the processes that block the thread pool cannot be named"

    /// Lets a test stand in for a toolchain that breaks one.
    @TaskLocal static var broken: RuntimeAssumption?

    static var readsNames: Bool { broken != .methodNames && RuntimeProbe.function != nil }
    static var readsSignatures: Bool { broken != .signatures && RuntimeProbe.plan != nil }

    /// Logs each failure that a node can run with, and throws any other.
    static func checkAll(logger: Logger) async throws(HubError) {
        guard readsNames else { throw methodNames.error }
        // No fallback here: after a call with the wrong convention, memory may be corrupt.
        if readsSignatures, await !RuntimeProbe.executes() || broken == .execution { throw execution.error }
        let results = await [
            (signatures, readsSignatures), (taskFlags, CurrentTask.checkFlags()),
            (actorHeader, ActorStatus.checkLayout()),
        ]
        for (assumption, holds) in results where !holds || assumption == broken {
            logger.warning("\(assumption.message)")
        }
    }

    var error: HubError { HubError(.unsupportedKind, message, outcome: .notExecuted) }

    private var message: String {
        "this Swift runtime fails the check '\(self)', so \(rawValue); update ProcessHub, or build with Swift 6.3"
    }
}
