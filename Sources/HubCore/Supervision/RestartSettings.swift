// SPDX-License-Identifier: Apache-2.0

/// The backoff for restarting children that failed or could not start. The number of restarts is unlimited.
public struct RestartSettings: Hashable, Sendable {
    /// The delay before the second consecutive restart, 50 ms by default. It doubles up to ``longestWait``. The first
    /// restart is immediate. Jitter shortens each delay by up to half, to spread out children that failed together.
    public var shortestWait = Limits.restartBackoffMinimum
    /// The maximum delay between restarts, 30 s by default.
    public var longestWait = Limits.restartBackoffMaximum
    /// How long an instance must run to reset its failure count, 10 s by default.
    public var steadyTime = Limits.steadyInstance
    /// The number of consecutive failures after which a child is logged as failing, 10 by default. The child is still
    /// restarted.
    public var failingAfter = Limits.failuresInRow
    /// How long a process rests after a trap, 15 s by default. Make it longer than a node needs to come back.
    public var trapWait = Limits.trapWait

    /// Creates the default settings, with delays from 50 ms to 30 s.
    public init() {}
}
