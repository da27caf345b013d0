// SPDX-License-Identifier: Apache-2.0

#if Postgres
    internal import Foundation

    /// Threads that each have a connection. They start when statements wait, and end when they are idle.
    ///
    /// A thread takes statements only once it is connected, so a full server fails none that another thread can run.
    final class ConnectionPool: @unchecked Sendable {  // `condition` guards all that changes.
        private let address: ConnectionString
        private let size: Int
        private let timeLimit: Duration
        private let idleSeconds: Double
        private let condition = NSCondition()
        private var waiting: [Request] = []
        /// The threads that have no connection yet.
        private var connecting = 0
        private var connected = 0
        /// The connected threads that run no statement.
        private var idle = 0
        /// Whether the last attempt to connect has failed. Only one thread at a time tries then.
        private var isRefused = false
        /// Counts statements that got no answer. All connections may then lead to a server that is dead or replaced.
        private var losses = 0
        private var isClosed = false

        init(
            _ address: ConnectionString, size: Int, timeLimit: Duration,
            idleSeconds: Double = PostgresLimits.idleSeconds
        ) {
            self.address = address
            self.size = size
            self.timeLimit = timeLimit
            self.idleSeconds = idleSeconds
        }

        /// Another pool, of one connection that waits for as long as the server is silent.
        func patient() -> ConnectionPool { ConnectionPool(address, size: 1, timeLimit: .seconds(Int32.max)) }

        func add(_ request: Request) {
            condition.lock()
            defer { condition.unlock() }
            if waiting.count >= PostgresLimits.waitingStatements { waiting.removeAll(where: \.isOver) }
            guard waiting.count < PostgresLimits.waitingStatements else {
                return request.answer(.failure(PostgresFailure("\(waiting.count) statements wait for a connection")))
            }
            waiting.append(request)
            condition.signal()
            grow()
        }

        func close() {
            condition.withLock {
                isClosed = true
                condition.broadcast()
            }
        }

        // MARK: - Connecting

        /// The caller holds the lock.
        private func grow() {
            while waiting.count > idle + connecting, connected + connecting < size, !isRefused || connecting == 0 {
                connecting += 1
                let thread = Thread { [losses] in self.work(knowing: losses) }
                thread.name = "hub-postgres"
                thread.start()
            }
        }

        private func connect() -> Connection? {
            let start = ContinuousClock.now
            do {
                let connection = try Connection(to: address)
                condition.withLock {
                    connecting -= 1
                    connected += 1
                    idle += 1
                    isRefused = false
                    grow()
                }
                return connection
            } catch {
                refused(error, since: start)
                return nil
            }
        }

        private func refused(_ failure: PostgresFailure, since start: ContinuousClock.Instant) {
            condition.lock()
            defer { condition.unlock() }
            isRefused = true
            if connected > 0 {
                condition.unlock()
                Thread.sleep(forTimeInterval: PostgresLimits.refusalSeconds)
                condition.lock()
            } else if connecting == 1 {
                // Later statements get another attempt: the server may have come back before they were made.
                for request in waiting where request.made <= start { request.answer(.failure(failure)) }
            }
            waiting.removeAll(where: \.isOver)
            connecting -= 1
            grow()
        }

        /// Ends a thread whose connection is of no more use, and leaves its statement to the others.
        private func leave(_ request: Request) {
            condition.withLock {
                connected -= 1
                if !request.isOver { waiting.insert(request, at: 0) }
                condition.signal()
                grow()
            }
        }

        // MARK: - Statements

        private func work(knowing losses: Int) {
            guard var connection = connect() else { return }
            var known = losses
            while let (request, losses) = next() {
                if losses != known {
                    // The old one stays open meanwhile, because a full server would give its place away.
                    if let new = try? Connection(to: address) {
                        connection = new
                    } else if !connection.isAlive() {
                        return leave(request)
                    }
                }
                known = losses
                guard run(request, on: connection) else { return leave(request) }
            }
        }

        /// - Returns: `nil` if the thread is to end.
        private func next() -> (Request, losses: Int)? {
            condition.lock()
            defer { condition.unlock() }
            // The last connection stays, because the server may be full when it is needed again.
            repeat {
                let end = Date.now + idleSeconds
                while waiting.isEmpty, !isClosed, condition.wait(until: end) {}
            } while waiting.isEmpty && !isClosed && connected == 1
            idle -= 1
            if !waiting.isEmpty { return (waiting.removeFirst(), losses) }
            connected -= 1
            return nil
        }

        /// - Returns: whether the thread is idle again. If not, the statement may still need an answer.
        private func run(_ request: Request, on connection: Connection) -> Bool {
            let result = Result { try rows(of: request, on: connection) }
            // The server may have closed it long ago and be back, or have become a standby.
            if case .failure(let error) = result, connection.made < request.made,
                connection.isClosed || (error as? PostgresFailure)?.code == Self.readOnly
            {
                return false
            }
            if !connection.isUsable {
                condition.withLock { losses += 1 }
                request.answer(result)
                connection.cancel()
                guard connection.isUsable else { return false }
            }
            // Before the answer, so that the caller's next statement does not start another thread.
            condition.withLock { idle += 1 }
            request.answer(result)
            return true
        }

        private func rows(of request: Request, on connection: Connection) throws -> [[[UInt8]]] {
            if request.isOver { throw CancellationError() }
            guard .now - request.made <= timeLimit else {
                throw PostgresFailure("no connection was free for \(timeLimit)")
            }
            return try connection.rows(of: request, timeLimit: timeLimit)
        }

        private static let readOnly = "25006"
    }
#endif
