// SPDX-License-Identifier: Apache-2.0

#if Postgres
    internal import Foundation

    /// Threads that each have a connection. They start when statements wait, and end when they are idle.
    final class ConnectionPool: @unchecked Sendable {  // `condition` guards all that changes.
        private let address: ConnectionString
        private let size: Int
        private let timeLimit: Duration
        private let condition = NSCondition()
        private var waiting: [Request] = []
        private var threads = 0
        /// The threads that run no statement.
        private var idle = 0
        /// Counts lost connections. The others probably lead to the same dead server, and would each take their time.
        private var losses = 0
        private var isClosed = false

        init(_ address: ConnectionString, size: Int, timeLimit: Duration) {
            self.address = address
            self.size = size
            self.timeLimit = timeLimit
        }

        func add(_ request: Request) {
            condition.lock()
            defer { condition.unlock() }
            if waiting.count >= PostgresLimits.waitingStatements { waiting.removeAll(where: \.isOver) }
            guard waiting.count < PostgresLimits.waitingStatements else {
                return request.answer(.failure(PostgresFailure("\(waiting.count) statements wait for a connection")))
            }
            waiting.append(request)
            guard waiting.count > idle, threads < size else { return condition.signal() }
            threads += 1
            idle += 1
            let thread = Thread { self.work() }
            thread.name = "hub-postgres"
            thread.start()
        }

        func close() {
            condition.withLock {
                isClosed = true
                condition.broadcast()
            }
        }

        private func work() {
            var connection: Connection?
            var known = 0
            while let (request, losses) = next() {
                if losses != known { connection = nil }
                known = losses
                let result = Result { try run(request, on: &connection) }
                let isLost = connection?.isUsable == false
                if isLost { connection = nil }
                // Before the answer, so that the caller's next statement does not start another thread.
                condition.withLock {
                    idle += 1
                    if isLost { self.losses += 1 }
                }
                request.answer(result)
            }
        }

        /// - Returns: `nil` if the thread is to end.
        private func next() -> (Request, losses: Int)? {
            condition.lock()
            defer { condition.unlock() }
            let end = Date.now + PostgresLimits.idleSeconds
            while waiting.isEmpty, !isClosed, condition.wait(until: end) {}
            idle -= 1
            if !waiting.isEmpty { return (waiting.removeFirst(), losses) }
            threads -= 1
            return nil
        }

        private func run(_ request: Request, on connection: inout Connection?) throws -> [[[UInt8]]] {
            if request.isOver { throw CancellationError() }
            guard .now - request.made <= timeLimit else {
                throw PostgresFailure("no connection was free for \(timeLimit)")
            }
            if let old = connection {
                do {
                    return try old.rows(of: request, timeLimit: timeLimit)
                } catch {
                    // The server may have closed it long ago and be back, or have become a standby.
                    guard old.isClosed || error.code == Self.readOnly else { throw error }
                    connection = nil
                }
            }
            let new = try Connection(to: address)
            connection = new
            if request.isOver { throw CancellationError() }
            return try new.rows(of: request, timeLimit: timeLimit)
        }

        private static let readOnly = "25006"
    }
#endif
