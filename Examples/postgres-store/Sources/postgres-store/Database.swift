// SPDX-License-Identifier: Apache-2.0

import CPostgres
import Dispatch

/// One libpq connection. A real service would use its existing client.
final class Database: Sendable {
    private let connection: Connection
    /// libpq blocks, so it must stay off the concurrency thread pool.
    private let queue = DispatchQueue(label: "postgres")

    init(_ options: String) {
        connection = Connection(options)
    }

    func run<Value: Sendable>(_ body: @escaping @Sendable (Connection) throws -> Value) async throws -> Value {
        try await withCheckedThrowingContinuation { answer in
            queue.async { [connection] in
                answer.resume(
                    with: Result {
                        try connection.open()
                        return try body(connection)
                    })
            }
        }
    }
}

struct DatabaseError: Error, CustomStringConvertible {
    let description: String
}

final class Connection: @unchecked Sendable {  // used by the queue of its database alone
    private let options: String
    private var handle: OpaquePointer?

    fileprivate init(_ options: String) { self.options = options }

    deinit { PQfinish(handle) }

    /// Connects, or reconnects after a failure.
    fileprivate func open() throws {
        if let handle, PQstatus(handle) == CONNECTION_OK { return }
        PQfinish(handle)
        handle = PQconnectdb("connect_timeout=5 tcp_user_timeout=10000 keepalives_idle=5 \(options)")
        guard PQstatus(handle) == CONNECTION_OK else { throw fault }
        // A node that vanishes in a transaction would otherwise lock its rows for hours, and block its successor.
        try query("set idle_in_transaction_session_timeout = '5s'")
        try query("set statement_timeout = '10s'")
    }

    private var fault: DatabaseError { DatabaseError(description: String(cString: PQerrorMessage(handle))) }

    /// Parameters and results are binary.
    @discardableResult
    func query(_ statement: String, _ parameters: [[UInt8]] = []) throws -> [[[UInt8]]] {
        let result = withPointers(to: parameters[...], []) { pointers in
            PQexecParams(
                handle, statement, Int32(parameters.count), nil, pointers, parameters.map { Int32($0.count) },
                parameters.map { _ in 1 }, 1)
        }
        defer { PQclear(result) }
        guard [PGRES_COMMAND_OK, PGRES_TUPLES_OK].contains(PQresultStatus(result)) else { throw fault }
        return (0..<PQntuples(result)).map { row in
            (0..<PQnfields(result)).map { column in
                let bytes = UnsafeRawPointer(PQgetvalue(result, row, column))
                return Array(UnsafeRawBufferPointer(start: bytes, count: Int(PQgetlength(result, row, column))))
            }
        }
    }

    private func withPointers<Value>(
        to values: ArraySlice<[UInt8]>, _ pointers: [UnsafePointer<CChar>?], _ body: ([UnsafePointer<CChar>?]) -> Value
    ) -> Value {
        guard let first = values.first else { return body(pointers) }
        // Add a byte: an empty array may have a null address, which libpq reads as NULL.
        return (first + [0]).withUnsafeBytes { memory in
            withPointers(
                to: values.dropFirst(), pointers + [memory.baseAddress?.assumingMemoryBound(to: CChar.self)], body)
        }
    }
}
