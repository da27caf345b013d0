// SPDX-License-Identifier: Apache-2.0

public import Foundation
internal import HubCore

/// An error with which an attempt of an ``Activity`` says when to try again, as a `Retry-After` header does.
///
/// The attempt uses up no retry, within the limits of ``ActivityRetry/attempts(_:backOff:)``. The time replaces the
/// usual pause, and is at most a year away. If it has already come, the activity's shortest pause applies.
///
/// A process that is no entity throws it to say that its method has changed nothing. Its send or timer is then tried again, after
/// the usual pause, and its idempotency key stays unused.
public struct RetryLater: Error, CustomStringConvertible {
    private let pause: @Sendable (_ now: HubClock.Instant) -> Duration
    /// The reason that was given.
    public let description: String

    /// Asks for a pause from the end of this attempt. Operators see `reason` as the activity's last error.
    public init(after pause: Duration, reason: String = "the service has asked to wait") {
        self.pause = { _ in pause }
        description = reason
    }

    /// Asks for a pause until a date. Operators see `reason` as the activity's last error.
    public init(at date: Date, reason: String = "the service has asked to wait") {
        pause = { $0.duration(to: HubClock.Instant(date)) }
        description = reason
    }

    /// Returns the time of the next attempt. `shortest` is the pause if the time that was asked for has already come.
    func time(from now: HubClock.Instant, orAfter shortest: Duration) -> WallTime {
        let pause = min(pause(now), Limits.activityPause)
        return now.advanced(by: pause > .zero ? pause : shortest).since1970.wholeNanoseconds
    }
}
