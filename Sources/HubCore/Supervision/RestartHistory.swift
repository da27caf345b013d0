// SPDX-License-Identifier: Apache-2.0

/// Counts a child's failures on this node, and decides how long it waits for its restart, or that it gives up.
///
/// A failure is the child's *own* if its code has thrown or hung, and not if its store was away, for example.
package struct RestartHistory: Hashable, Sendable {
    /// The failure count at the last failure. See ``RestartSettings``.
    package private(set) var failures = 0
    package private(set) var wasStartFailure = false
    package private(set) var wasOwnFailure = false
    package private(set) var hasGivenUp = false
    private var runningSince: Instant?
    /// The times of its own failures that were within the window at the last failure, oldest first.
    private var recent: [Instant] = []

    package init() {}

    /// Records a crash or a failed start.
    ///
    /// - Parameter isMade: whether the instance had been created.
    /// - Returns: how long to wait before the next start, unless the child has now given up.
    package mutating func failed(
        at now: Instant, isMade: Bool = true, isOwn: Bool = false, _ settings: RestartSettings
    ) -> Duration {
        recent = recent.suffix(Limits.rememberedFailures - 1).filter { $0.duration(to: now) < settings.window }
        if let runningSince, runningSince.duration(to: now) >= settings.steadyTime { failures = recent.count }
        runningSince = nil
        wasStartFailure = !isMade
        wasOwnFailure = isOwn
        failures += 1
        if isOwn {
            recent.append(now)
            hasGivenUp = recent.count >= settings.giveUpAfter ?? .max
        }
        return settings.wait(after: failures)
    }

    /// Whether the child has given up, or has failed `times` times within its window and not recovered. It has recovered
    /// once it runs for twice the time between its last two failures.
    package func keepsFailing(times: Int, at now: Instant) -> Bool {
        guard recent.count >= max(2, times) else { return hasGivenUp }
        let gap = recent[recent.count - 2].duration(to: recent[recent.count - 1])
        return runningSince.map { $0.duration(to: now) < gap * 2 } ?? true
    }

    var isFailingToStart: Bool { wasStartFailure && runningSince == nil }

    /// Records that an instance has started.
    package mutating func began(at now: Instant) { runningSince = now }

    /// Makes all that has happened older by `time`.
    mutating func age(by time: Duration) {
        runningSince = runningSince?.advanced(by: .zero - time)
        recent = recent.map { $0.advanced(by: .zero - time) }
    }
}
