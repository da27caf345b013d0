// SPDX-License-Identifier: Apache-2.0

internal import Synchronization

/// A rate limiter that allows `rate` requests per second, in bursts of up to `burst`.
package struct TokenBucket: Hashable, Sendable {
    let rate: Double
    let burst: Double
    private var left: Double
    private var last: ContinuousClock.Instant?

    package init(rate: Double, burst: Double) {
        self.rate = rate
        self.burst = burst
        left = burst
    }

    /// Takes a token, and returns whether one was available.
    package mutating func admits(at now: ContinuousClock.Instant) -> Bool {
        if let last { left = min(burst, left + max(0, last.duration(to: now) / .seconds(1)) * rate) }
        last = now
        guard left >= 1 else { return false }
        left -= 1
        return true
    }
}

/// A thread-safe token bucket.
package final class Throttle: Sendable {
    private let bucket: Mutex<TokenBucket>

    package init(rate: Double, burst: Double) { bucket = Mutex(TokenBucket(rate: rate, burst: burst)) }

    package func admits() -> Bool { bucket.withLock { $0.admits(at: .now) } }
}
