// SPDX-License-Identifier: Apache-2.0

/// Decides whether a gateway has all the names that its program exposes. No call says so, and `expose` may run while
/// the server already answers.
struct Exposure {
    private enum State {
        /// → early, late
        case nothing
        /// Every name came before the first request, and the last one at this time. → late
        case early(ContinuousClock.Instant)
        /// A name has come after a request, so more may come at any time.
        case late
    }

    private var state = State.nothing
    private var hasServed = false

    mutating func served() { hasServed = true }

    mutating func exposed(at now: ContinuousClock.Instant) { state = hasServed ? .late : .early(now) }

    /// - Parameter quiet: how long after a name another one is still expected.
    func isComplete(at now: ContinuousClock.Instant, after quiet: Duration) -> Bool {
        if case .early(let last) = state { last.duration(to: now) >= quiet } else { false }
    }
}
