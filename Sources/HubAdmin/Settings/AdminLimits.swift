// SPDX-License-Identifier: Apache-2.0

/// The bounds of the HTTP API.
package enum AdminLimits {
    /// Of a request: arguments may have half of it.
    static let bodyBytes = 1 << 20
    /// Arrays and objects inside each other: the time to decode them grows with the square of that.
    static let bodyDepth = 72
    /// For a request's body to arrive.
    static let bodyTime: Duration = .seconds(10)
    /// Until a connection is closed on which nothing is asked, or a request does not get on.
    static let idleSeconds: Int64 = 60
    static let headerBytes = 16 << 10
    static let headers = 100
    static let connections = 512
    /// Of these, how many may have no whole request to be answered.
    package static let idleConnections = 256
    /// For a client to confirm the end of a TLS connection.
    static let closingSeconds: Int64 = 1
    /// Readers of events at a time.
    static let streams = 32
    /// Events that a slow reader has yet to see.
    static let unreadEvents = 1_024
    static let heartbeat: Duration = .seconds(10)
    /// Requests that come with the token, a second, and how many may come at once.
    static let requestRate = 500.0
    static let requestBurst = 1_000.0
    /// Requests without the token, or with a wrong one.
    static let refusalRate = 20.0
    static let refusalBurst = 100.0
    /// Processes in one answer.
    package static let pageLength = 100
    package static let longestPage = 1_000
    /// Ids that one event or receipt names.
    static let shownIDs = 100
    static let drainSeconds = 25.0
    static let longestDrain = 3_600.0
}
