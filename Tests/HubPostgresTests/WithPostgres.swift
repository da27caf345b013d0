// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubCore
import TestPostgres
import TestSupport
import Testing

/// Gives the tests of a suite one server. Each makes a database of its own in it.
struct WithPostgres: SuiteTrait, TestScoping {
    @TaskLocal static var server: PostgresServer?

    static let certificates = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .appending(path: "HubTransportTests/Certificates")

    func provideScope(
        for test: Test, testCase: Test.Case?, performing function: @Sendable () async throws -> Void
    ) async throws {
        let server = try await PostgresServer(
            tls: (Self.certificates.appending(path: "a.pem"), Self.certificates.appending(path: "a.key")))
        defer { server.end() }
        try await Self.$server.withValue(server, operation: function)
    }
}

struct TestDatabase {
    let server: PostgresServer
    let name = "d\(UInt64.random(in: 0 ... .max))"

    init(_ options: String = "") async throws {
        server = try #require(WithPostgres.server)
        try await server.execute("create database \(name) \(options)")
    }

    var address: String { server.address(of: name) }

    @discardableResult
    func execute(_ sql: String) async throws -> String { try await server.execute(sql, in: name) }

    /// Loads the tables that an earlier release has left, from its sample in `Tests/UserTests/Formats`.
    func load(format: Int) async throws {
        let tests = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        let dump = tests.appending(path: "UserTests/Formats/Format\(format)/postgres.sql").path
        try await RunningProgram.output(of: [server.program("psql"), "-Xqv", "ON_ERROR_STOP=1", "-f", dump, address])
    }

    /// Makes a role that may read and write the existing tables, and nothing else.
    ///
    /// - Returns: its address.
    func addModestRole() async throws -> String {
        try await execute(
            """
            revoke create on schema public from public;
            create role u\(name) login password '\(PostgresServer.password)';
            grant select, insert, update, delete on all tables in schema public to u\(name)
            """)
        return server.address(of: name, user: "u\(name)")
    }
}

func epoch(_ time: UInt64) -> Epoch { Epoch(Stamp(time: time, incarnation: Incarnation(rawValue: 7))) }

/// The text of the error that `body` throws.
func failure(_ body: () async throws -> Any) async -> String {
    do { return "no error, but \(try await body())" } catch { return "\(error)" }
}
