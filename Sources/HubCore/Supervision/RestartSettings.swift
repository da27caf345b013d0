// SPDX-License-Identifier: Apache-2.0

/// How processes are restarted after they have failed or could not start.
///
/// A process's *failure count* is the number of its failures in a row, or within ``window`` if that is more.
public struct RestartSettings: Hashable, Sendable {
    /// The delay at a failure count of two, 50 ms by default. It doubles with the count, up to ``longestWait``. The first
    /// restart is immediate. Jitter shortens each delay by up to half, to spread out children that failed together.
    public var shortestWait = Limits.restartBackoffMinimum
    /// The maximum delay between restarts, 30 s by default.
    public var longestWait = Limits.restartBackoffMaximum
    /// How long an instance must run to end a row of failures, 10 s by default.
    public var steadyTime = Limits.steadyInstance
    /// How long a failure counts, however long each instance has run; 5 minutes by default.
    public var window = Limits.failureWindow
    /// The failure count at which a child is logged as failing, 10 by default. The child is still restarted.
    public var failingAfter = Limits.failuresInRow
    /// The number of failures within ``window`` at which a process gives up, at most 1 000. By default it never does.
    ///
    /// The process then keeps its state, and its calls fail with ``HubError/Code/gaveUp`` until it is restarted. Only
    /// failures of its own code count, so an outage of the store makes none give up.
    public var giveUpAfter: Int?
    /// Whether each restart of a process also restarts its children, which keep their states. By default, only those
    /// that have given up start again.
    public var restartsChildren = false
    /// How long a process rests after a trap, 15 s by default. Make it longer than a node needs to come back.
    public var trapWait = Limits.trapWait
    /// How many processes of a kind must trap within ten minutes to quarantine the whole kind; 3 by default, and `nil` for
    /// never. The quarantine lasts for ``trapWait``, and doubles with each relapse, up to an hour.
    public var quarantineAfter: Int? = Limits.trappedOfKind

    /// Creates the default settings, with delays from 50 ms to 30 s.
    public init() {}

    /// The delay at this failure count, without jitter: none at first, then `shortestWait`, doubling each time.
    func wait(after failures: Int) -> Duration {
        failures > 1 ? min(shortestWait * (1 << min(failures - 2, 20)), longestWait) : .zero
    }

    /// What is wrong with these settings, beginning with the name of one; `nil` if they are valid.
    package var mistake: String? {
        guard shortestWait > .zero, longestWait >= shortestWait else {
            return "shortestWait must be positive and at most restarts.longestWait"
        }
        guard trapWait >= .zero else { return "trapWait must be 0 or more" }
        guard 1...Limits.traps ~= quarantineAfter ?? 1 else {
            return "quarantineAfter must be from 1 to \(Limits.traps), or nil for no quarantine of the kind"
        }
        guard window >= .zero else { return "window must be 0 or more" }
        guard let giveUpAfter else { return nil }
        guard 1...Limits.rememberedFailures ~= giveUpAfter else {
            return "giveUpAfter must be from 1 to \(Limits.rememberedFailures), or nil for no limit"
        }
        let waits = (0..<giveUpAfter).reduce(Duration.zero) { $0 + wait(after: $1) }
        guard waits / 2 >= window else { return nil }
        return "giveUpAfter is never reached, because the waits between \(giveUpAfter) failures take up to \(waits). "
            + "Raise restarts.window above that, or shorten the waits"
    }
}
