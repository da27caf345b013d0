// SPDX-License-Identifier: Apache-2.0

public import Foundation

/// Work that runs at set times, once in the whole cluster. List it in ``HubConfiguration/jobs``.
///
/// See <doc:Timers#A-nightly-job>.
public struct Job: Sendable {
    enum Times: Sendable {
        case calendar(DateComponents, TimeZone)
        case period(Duration)
    }

    /// Tells it from the hub's other jobs, in all releases.
    public let name: String
    let times: Times
    let run: @Sendable (Hub) async throws -> Void

    /// A job for whenever the clocks of a time zone match some date components, as for a timer.
    public init(
        _ name: String, every components: DateComponents, in zone: TimeZone,
        run: @escaping @Sendable (Hub) async throws -> Void
    ) {
        (self.name, times, self.run) = (name, .calendar(components, zone), run)
    }

    /// A job with a period of at least a second. It first runs one period after it was added.
    public init(_ name: String, every period: Duration, run: @escaping @Sendable (Hub) async throws -> Void) {
        (self.name, times, self.run) = (name, .period(period), run)
    }
}
