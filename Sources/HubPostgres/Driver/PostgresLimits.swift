// SPDX-License-Identifier: Apache-2.0

/// The limits of this module.
enum PostgresLimits {
    /// The values in one statement, unless one alone is larger. PostgreSQL refuses a message of a gigabyte.
    static let statementBytes = 16 << 20
    /// Statements that wait for a connection.
    static let waitingStatements = 10_000
    /// How long libpq tries each address, unless the connection string has `connect_timeout`.
    static let connectSeconds = 4
    /// After how long an unused connection is closed.
    static let idleSeconds = 60.0
    /// How soon a connection notices that its statement was cancelled.
    static let cancelMilliseconds: Int32 = 50
    /// The shortest pause between two looks at children that another node owns.
    static let watchPause = Duration.milliseconds(100)
    /// The range of a lease's time.
    static let leaseTimes = Duration.seconds(2)...Duration.seconds(86_400)
}
