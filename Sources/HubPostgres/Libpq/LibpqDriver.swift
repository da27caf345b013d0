// SPDX-License-Identifier: Apache-2.0

#if Postgres
    public import HubCore

    /// A pool of connections of libpq, PostgreSQL's C library. It needs the trait `Postgres` of this package.
    ///
    /// Each connection has a thread of its own, so no thread of Swift's pool ever waits. Connections open on demand,
    /// are replaced when they break, and all but one close after a minute without use. While the server refuses more,
    /// statements share those that are open. While a statement gets no answer, one more connection looks for a new
    /// primary.
    public final class LibpqDriver: PostgresDriver, SharingQueries {
        let queries: Turns
        private let pool: Result<ConnectionPool, HubError>

        /// Creates a pool without connecting. Invalid settings fail the hub's initializer.
        ///
        /// - Parameters:
        ///   - address: a connection string of libpq, such as `postgresql://shop@db/shop?sslmode=verify-full`. What
        ///     it leaves out comes from libpq's environment variables and password file, except `connect_timeout` and
        ///     `target_session_attrs`: unless the string sets them, they are 4 seconds and `read-write`, whatever
        ///     `PGCONNECT_TIMEOUT` and `PGTARGETSESSIONATTRS` say. A URL's `pgbouncer`, `supa`, `workaround`,
        ///     `connection_limit` and `pool_timeout` are for other clients, and are ignored. Off loopback, the default
        ///     `sslmode` is `verify-full`, with the system's authorities unless libpq has a root certificate.
        ///   - connections: how many may be in use at once. Queries use at most half of them, or the only one.
        ///   - timeLimit: how long a statement may wait for a connection, and how long the server may be silent.
        public init(_ address: String, connections: Int = 4, timeLimit: Duration = .seconds(30)) {
            queries = Turns(atOnce: max(1, connections / 2))
            pool = Result { () throws(HubError) in
                guard connections > 0, timeLimit > .zero else {
                    throw HubError(
                        .invalidConfiguration,
                        "PostgreSQL's connections and timeLimit must be positive, not \(connections) and \(timeLimit)",
                        outcome: .notExecuted)
                }
                return ConnectionPool(try ConnectionString(address), size: connections, timeLimit: timeLimit)
            }
        }

        deinit { try? pool.get().close() }

        /// Throws `HubError` if the connection string is malformed or a limit is not positive; it does not connect.
        public func validate() throws(HubError) { _ = try pool.get() }

        /// Runs a statement on a connection of the pool, and waits for one if all are busy.
        ///
        /// - Throws: ``PostgresFailure``, after which the statement may or may not have been committed.
        public func rows(of statement: String, _ parameters: [PostgresParameter]) async throws -> [[[UInt8]]] {
            let shared = try pool.get()
            let request = Request(statement, parameters)
            // An index is built on a connection of its own, without a time limit.
            let pool = Schema.isRepair(statement) ? shared.withoutTimeout() : shared
            defer { if pool !== shared { pool.close() } }
            return try await request.rows { pool.add(request) }
        }
    }
#endif
