// SPDX-License-Identifier: Apache-2.0

import Foundation
import TestSupport
import Testing

/// A program that does its work in `node.run { … }`, as its operator sees it.
@Suite("A program with a body", .live)
struct BodyTests {
    private static let program = BuiltProgram.url(of: "body-program")

    @Test(
        "SIGTERM and control-C shut the program down gracefully, with exit code 0 and no warning",
        arguments: [SIGTERM, SIGINT], ["sleeps", "calls"])
    func signals(signal: Int32, role: String) async throws {
        let end = try await run(role, signal)
        #expect(end.status == 0 && !end.isSignaled, "\(end.output)")
        #expect(end.output.contains("returned"))
        #expect(!end.output.contains("warning") && !end.output.contains("error"), "\(end.output)")
    }

    @Test("an error that the body throws is propagated", arguments: [("throws", nil), ("fails late", SIGTERM)])
    func errors(role: String, signal: Int32?) async throws {
        let end = try await run(role, signal)
        #expect(end.status != 0 && end.output.contains("Mishap"), "\(end.output)")
    }

    @Test(
        "a program without arguments names its mistake, and prints no help",
        arguments: [
            (["PHUB_SECRET": "short"], 64, "the secret needs 32"), ([:], 70, "the port of a service is in use"),
        ] as [([String: String], Int32, String)])
    func mistakes(variables: [String: String], status: Int32, words: String) async throws {
        let program = try await RunningProgram(
            [Self.program.path], environment: variables.merging(["PHUB_NAME": "a", "PHUB_ADMIN": "off"]) { $1 })
        #expect(try await program.end().status == status)
        #expect(program.output.contains(words) && !program.output.contains("OPTIONS"), "\(program.output)")
    }

    private func run(
        _ role: String, _ signal: Int32?
    ) async throws -> (status: Int32, isSignaled: Bool, output: String) {
        let program = try await RunningProgram(
            [Self.program.path, role], environment: ["SWIFT_BACKTRACE": "enable=no"])
        if let signal {
            try await eventually("it is ready: \(program.output)") { program.output.contains("ready") }
            program.send(signal)
        }
        let end = try await program.end()
        return (end.status, end.isSignaled, program.output)
    }
}
