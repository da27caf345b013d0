// SPDX-License-Identifier: Apache-2.0

/// How many attempts of an ``Activity`` the whole cluster may begin in a given time.
///
/// The attempts are evenly spaced, and each member has an equal part. See <doc:Activities#Keep-to-a-rate-limit>.
///
/// - Retries count too, and the hub stays about 5 % below the rate.
/// - One entity on one of three nodes gets a third of the rate. Even a single activity waits for its node's turn: with
///   one a minute on three nodes, that takes up to 189 seconds.
/// - A service may still refuse a few requests, because attempts come closer together after a stall or a change of
///   members.
/// - The rate belongs to one type in one hub. If two types use one service, divide its limit between them.
public struct ActivityRate: Hashable, Sendable {
    let count: Int?
    let period: Duration

    /// Only ``Activity/concurrency`` holds attempts back.
    public static var unlimited: Self { Self(count: nil, period: .seconds(1)) }

    /// At most `count` attempts in each `period`. A hub refuses a count below 1, and a period that is not positive or is
    /// longer than a day.
    public static func attempts(_ count: Int, per period: Duration) -> Self { Self(count: count, period: period) }
}
