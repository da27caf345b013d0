// SPDX-License-Identifier: Apache-2.0

#if Postgres
    internal import CPostgres
    internal import Foundation

    /// One libpq connection, which runs one statement at a time. Its functions block, and only its own thread in
    /// `ConnectionPool` calls them.
    final class Connection {
        private let handle: OpaquePointer
        private(set) var isUsable = true
        /// Whether a statement has been sent completely, and its last result has not arrived yet.
        private var isRunning = false
        /// Whether the server has stopped waiting for its synchronous standby to confirm this statement's commit.
        private var isUnconfirmed = false
        /// Whether the last read may have left the rest of a TLS record in OpenSSL, where `poll` does not see it.
        private var mayHaveMore = false
        /// Whether a statement may leave a transaction open, as those of a test do to interleave them.
        var allowsTransactions = false
        private var prepared = PreparedStatements()
        let made = ContinuousClock.now
        /// Identifies the server by its start time, which also tells apart servers behind one address. It is `nil`
        /// until ``identifyPrimary()`` finds that the server accepts writes.
        private(set) var primary: [UInt8]?
        /// Polled while the server is silent. Returns `true` if another server is now the primary, which ends the wait.
        var isReplaced: () -> Bool = { false }

        init(to address: ConnectionString, hosts: HostList = HostList()) throws(PostgresFailure) {
            // The connection string overrides the settings before it. A standby would answer with old states.
            let (quiet, lost) = PostgresLimits.keepaliveSeconds
            var settings = [
                ("connect_timeout", "\(PostgresLimits.connectSeconds)"), ("fallback_application_name", "process-hub"),
                ("target_session_attrs", "read-write"), ("keepalives_idle", "\(quiet)"), ("keepalives_interval", "1"),
                ("keepalives_count", "\(lost - quiet)"),
            ]
            // TCP does not probe while it has data that is not acknowledged.
            if PQlibVersion() >= 120_000 { settings.append(("tcp_user_timeout", "\(lost * 1_000)")) }
            let tls = address.tls
            settings += [("dbname", address.text)] + tls.settings + hosts.settings
            guard let handle = ConnectionString.withArrays(settings, { PQconnectdbParams($0, $1, 1) }) else {
                throw PostgresFailure("there is no memory for a connection")
            }
            self.handle = handle
            guard PQstatus(handle) == CONNECTION_OK, PQsetnonblocking(handle, 1) == 0 else {
                throw broken { message in
                    let isOfTLS =
                        tls.isDefault && ["SSL", "ertifi", "host name must"].contains(where: message.contains)
                    return (isOfTLS ? "\(ConnectionString.tlsAdvice); " : "") + address.options.redact(message)
                }
            }
            PQsetNoticeReceiver(
                handle,
                { connection, notice in
                    guard let connection, let notice else { return }
                    Unmanaged<Connection>.fromOpaque(connection).takeUnretainedValue().hear(notice)
                }, Unmanaged.passUnretained(self).toOpaque())
        }

        deinit { PQfinish(handle) }

        var isClosed: Bool { PQstatus(handle) != CONNECTION_OK }

        /// The hosts of its connection string, beginning with its own.
        var hosts: HostList {
            guard let host = PQhost(handle), let port = PQport(handle) else { return HostList() }
            return HostList(options, startingAt: String(cString: host), port: String(cString: port))
        }

        /// Its settings, including those from the environment and from a service file.
        private var options: [String: String] { PQconninfo(handle).map(ConnectionString.consume) ?? [:] }

        /// Asks the server for the microsecond of its start, within the time that connecting may take.
        func identifyPrimary() throws(PostgresFailure) {
            let statement = """
                select timestamptz_send(pg_postmaster_start_time()) where current_setting('transaction_read_only') = 'off'
                """
            primary = try setUp(with: statement)?.first?.first
        }

        /// Asks the server to drop this connection after the same silence as libpq does. By default, the server keeps
        /// the connections of a machine that has vanished for over two hours.
        ///
        /// Values that are set for the role, the database or in the address are left alone. So is the session of a
        /// connection pooler, which other clients share. A pooler would also refuse these settings as `options`.
        func requestKeepalives() throws(PostgresFailure) {
            let own = options
            let names = ["keepalives_idle", "keepalives_interval", "keepalives_count", "tcp_user_timeout"]
            let values = names.compactMap { name in
                own[name].flatMap { Int32($0) }.map { "('\(name.hasPrefix("tcp_") ? "" : "tcp_")\(name)', '\($0)')" }
            }
            guard own["keepalives"] != "0", !values.isEmpty else { return }
            let statement = """
                select set_config(name, wanted, false)
                from (values \(values.joined(separator: ", "))) given (name, wanted) join pg_settings using (name)
                where pg_backend_pid() = \(PQbackendPID(handle))
                    and source not in ('database', 'user', 'database user', 'client')
                """
            _ = try setUp(with: statement)
        }

        /// Runs a statement that sets up the connection, within the connect timeout.
        ///
        /// - Returns: `nil` if the server refuses the statement. A role that may not run it can still work.
        private func setUp(with statement: String) throws(PostgresFailure) -> [[[UInt8]]]? {
            let seconds = max(PostgresLimits.connectSeconds, options["connect_timeout"].flatMap { Int($0) } ?? 0)
            do {
                return try rows(of: Request(statement, []), timeLimit: .seconds(seconds))
            } catch {
                guard isUsable else { throw error }
                return nil
            }
        }

        /// Runs a statement and returns its rows. `timeLimit` is how long the server may be silent.
        func rows(of request: Request, timeLimit: Duration) throws(PostgresFailure) -> [[[UInt8]]] {
            if prepared.isDue(request.statement) { try prepare(request, timeLimit) }
            if let name = prepared.name(of: request.statement) {
                do {
                    try send(request, as: name)
                    return try answer(to: request, timeLimit)
                } catch {
                    guard error.code == PreparedStatements.unknownName, isUsable else { throw error }
                    prepared.giveUp()
                }
            }
            try send(request)
            return try answer(to: request, timeLimit)
        }

        /// Prepares the statement, unless the connection goes through a pooler, which may give each statement another
        /// session. A pooler is recognized by its made-up backend process id.
        private func prepare(_ request: Request, _ timeLimit: Duration) throws(PostgresFailure) {
            try send(Request("select pg_backend_pid()::text", []))
            guard try answer(to: request, timeLimit) == [[Array("\(PQbackendPID(handle))".utf8)]] else {
                return prepared.giveUp()
            }
            let name = "process_hub_\(UInt64.random(in: 0 ... .max))"
            let types = request.parameters.map(\.type)
            isUsable = false
            guard PQsendPrepare(handle, name, request.statement, Int32(clamping: types.count), types) == 1 else {
                throw broken()
            }
            _ = try answer(to: request, timeLimit)
            prepared.add(request.statement, as: name)
        }

        /// Finishes sending the last statement, and waits for its rows. `request` only tells whether to stop waiting.
        private func answer(to request: Request, _ timeLimit: Duration) throws(PostgresFailure) -> [[[UInt8]]] {
            isUnconfirmed = false
            mayHaveMore = false
            try wait(for: POLLIN | POLLOUT, request, timeLimit) { () throws(PostgresFailure) in
                let unsent = PQflush(handle)
                if unsent < 0 { throw broken() }
                return unsent == 0
            }
            isRunning = true
            let rows = try outcome(of: request, timeLimit).get()
            guard isUsable else { throw broken() }
            if isUnconfirmed {
                throw PostgresFailure(
                    "the wait for the synchronous standby was cancelled: a failover may undo the commit")
            }
            return rows
        }

        func isAlive() -> Bool { (try? rows(of: Request("select", []), timeLimit: PostgresLimits.promptAnswer)) != nil }

        /// Cancels the statement that still runs after its wait has failed, if any. The connection is usable again if
        /// that succeeds.
        ///
        /// Closing is not enough: a backend that waits for a lock or a standby does not notice it. A pooler forwards
        /// a cancellation only while its client is connected.
        func cancel() {
            let end = ContinuousClock.now + PostgresLimits.promptAnswer
            // A cancellation that overtakes its statement has no effect, so it is repeated.
            while isRunning, !isClosed, Cancellation(for: handle)?.send() == true, .now < end {
                _ = try? outcome(of: nil, PostgresLimits.cancelPause)
            }
        }

        /// Reads all results of the running statement. Throws if the wait fails; an SQL error is returned instead.
        private func outcome(
            of request: Request?, _ timeLimit: Duration
        ) throws(PostgresFailure) -> Result<[[[UInt8]]], PostgresFailure> {
            var outcome = Result<[[[UInt8]]], PostgresFailure>.success([])
            // The commit follows the rows, and can still fail.
            while true {
                try wait(for: POLLIN, request, timeLimit) { PQisBusy(handle) == 0 }
                guard let result = PQgetResult(handle) else { break }
                defer { PQclear(result) }
                if case .success = outcome { outcome = read(result) }
            }
            isRunning = false
            isUsable = !isClosed && (allowsTransactions || PQtransactionStatus(handle) == PQTRANS_IDLE)
            return outcome
        }

        /// Handles a notice from the server, and sets `isUnconfirmed` if it warns that a commit did not wait for the
        /// synchronous standby. That warning has no SQLSTATE of its own and its text is translated, so it is recognized
        /// by its source file.
        private func hear(_ notice: OpaquePointer) {
            if field("V", of: notice) == "WARNING", field("F", of: notice) == "syncrep.c" { isUnconfirmed = true }
        }

        private func send(_ request: Request, as name: String? = nil) throws(PostgresFailure) {
            isUsable = false
            let values = request.parameters.map(\.binary)
            guard values.allSatisfy({ $0.count < 1 << 30 }) else {
                throw PostgresFailure("a value has a gigabyte or more")
            }
            // The last byte gives even empty values an address. Without one, they would be null.
            var bytes: [UInt8] = []
            bytes.reserveCapacity(values.reduce(1) { $0 + $1.count })
            let starts = values.map { value in
                defer { bytes += value }
                return bytes.count
            }
            bytes.append(0)
            let isSent = bytes.withUnsafeBytes { bytes in
                let base = bytes.baseAddress?.assumingMemoryBound(to: CChar.self)
                let count = Int32(clamping: values.count)
                let addresses = starts.map { base?.advanced(by: $0) }
                let lengths = values.map { Int32($0.count) }
                let formats = values.map { _ in Int32(1) }
                if let name { return PQsendQueryPrepared(handle, name, count, addresses, lengths, formats, 1) }
                return PQsendQueryParams(
                    handle, request.statement, count, request.parameters.map(\.type), addresses, lengths, formats, 1)
            }
            guard isSent == 1 else { throw broken() }
        }

        /// Polls the socket until `isDone`. Throws if the request is cancelled, the server is silent for `timeLimit`,
        /// or another server has become the primary.
        private func wait(
            for events: Int32, _ request: Request?, _ timeLimit: Duration,
            until isDone: () throws(PostgresFailure) -> Bool
        ) throws(PostgresFailure) {
            var heard = ContinuousClock.now
            while try !isDone() {
                var socket = pollfd(fd: PQsocket(handle), events: Int16(events), revents: 0)
                guard socket.fd >= 0 else { throw broken() }
                let isReady = poll(&socket, 1, mayHaveMore ? 0 : PostgresLimits.cancelMilliseconds) > 0
                if isReady {
                    heard = .now
                } else if !mayHaveMore {
                    if request?.isOver == true { throw PostgresFailure("the statement was cancelled") }
                    if .now - heard > timeLimit { throw PostgresFailure("the server was silent for \(timeLimit)") }
                    if .now - heard > PostgresLimits.suspectSilence, isReplaced() {
                        throw PostgresFailure("the server does not answer, and another has become the primary")
                    }
                }
                mayHaveMore = isReady
                guard PQconsumeInput(handle) == 1 else { throw broken() }
            }
        }

        private func read(_ result: OpaquePointer) -> Result<[[[UInt8]]], PostgresFailure> {
            guard [PGRES_TUPLES_OK, PGRES_COMMAND_OK].contains(PQresultStatus(result)) else {
                // Only the primary message: the detail may quote a state.
                let message = field("M", of: result)
                let code = field("C", of: result)
                // The server's own words for a refusal of `Schema.isPrimary` would puzzle an operator.
                if code == "25001", field("R", of: result) == "call_bool_check_hook" {
                    return .failure(PostgresFailure("the server is read-only, so its rows may be outdated", code: code))
                }
                return .failure(message.map { PostgresFailure($0, code: code) } ?? broken())
            }
            return .success(
                (0..<PQntuples(result)).map { row in
                    (0..<PQnfields(result)).map { column in
                        let count = Int(PQgetlength(result, row, column))
                        return Array(UnsafeRawBufferPointer(start: PQgetvalue(result, row, column), count: count))
                    }
                })
        }

        /// Returns a field of an error or notice, by its letter in PostgreSQL's protocol, such as `C` for the SQLSTATE.
        private func field(_ letter: Unicode.Scalar, of result: OpaquePointer) -> String? {
            PQresultErrorField(result, Int32(letter.value)).map { String(cString: $0) }
        }

        /// Returns libpq's last error for this connection, on one line.
        private func broken(_ redact: (String) -> String = { $0 }) -> PostgresFailure {
            let words = redact(String(cString: PQerrorMessage(handle))).split(whereSeparator: \.isWhitespace)
            return PostgresFailure(words.isEmpty ? "the connection was lost" : words.joined(separator: " "))
        }
    }
#endif
