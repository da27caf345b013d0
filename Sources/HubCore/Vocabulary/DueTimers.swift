// SPDX-License-Identifier: Apache-2.0

/// Nanoseconds since 1970 on the clock that processes read.
package typealias WallTime = Int64

/// The timers that run before a call. `Scheduler+DueTimers.swift` has the steps.
package struct DueTimers: Sendable {
    /// When the call arrived.
    let arrival: WallTime
    /// The time of the last timer that was due then.
    let latest: WallTime
    /// Each timer runs once, even if it sets itself again for a time that has passed.
    var taken: Set<String> = []
}
