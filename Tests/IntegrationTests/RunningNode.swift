// SPDX-License-Identifier: Apache-2.0

import Foundation
import ProcessHub
import TestSupport
import Testing

@testable import phub

/// `phub` as its users run it.
enum Program {
    static let url = BuiltProgram.url(of: "phub")

    /// Runs a command to its end.
    static func run(
        _ arguments: [String], of program: URL = url, environment: [String: String] = [:]
    ) async throws -> (status: Int32, output: String) {
        try await RunningProgram.run([program.path] + arguments, environment: environment)
    }
}

/// What is promised of nodes that run on a machine with nothing else to do, in seconds.
enum Promised {
    static let agreement = Strict.limit(2, otherwise: 120.0)
    static let suspicion = Strict.limit(2, otherwise: 120.0)
    static let death = Strict.limit(5, otherwise: 120.0)
}

/// A node in an operating-system process of its own.
final class RunningNode: Sendable {
    let name: String
    let process: RunningProgram

    /// Starts it; ``address()`` waits until it listens.
    init(_ name: String, in town: Town, seeds: [String] = [], _ more: [String] = []) async throws {
        self.name = name
        let usual = ["--name": name, "--cluster": town.cluster, "--status": town.directory.path, "--log-level": "info"]
        let flags =
            usual.filter { !more.contains($0.key) }.flatMap { [$0, $1] } + seeds.flatMap { ["--seed", $0] } + more
        process = try await RunningProgram([Program.url.path, "node"] + flags, printing: .apart)
    }

    var pid: Int32 { process.pid }
    var text: String { process.output }
    var log: String { process.errors }

    /// Where it listens, once it does.
    func address() async throws -> String {
        var found: String?
        try await eventually("node \(name) listens: \(log)") {
            found = text.firstMatch(of: #/listening: node \S+ at (\S+),/#).map { String($0.output.1) }
            return found != nil
        }
        return try #require(found)
    }

    func send(_ signal: Int32) { process.send(signal) }

    /// Its exit code, once it has ended.
    func status() async throws -> Int32 { try await process.end().status }
}

/// The nodes of one test, which share a directory of status files.
final class Town: Sendable {
    let cluster = "test-\(UUID().uuidString.prefix(8))"
    let directory = StatusDirectory(
        FileManager.default.temporaryDirectory.appending(path: "town-\(UUID().uuidString)").path)

    deinit { try? FileManager.default.removeItem(atPath: directory.path) }

    var survey: Survey? { Survey.all(Survey.Voice.all(in: directory)).first { $0.cluster == cluster } }

    /// What `phub nodes` shows of a node.
    func state(of name: String) -> String? { survey?.rows.first { $0.name == name }?.state }

    /// Waits until all running nodes see exactly these, as long as is promised from `start` on.
    func agrees(on names: String..., since start: ContinuousClock.Instant = .now) async throws {
        let seconds = Promised.agreement - (ContinuousClock.now - start) / .seconds(1)
        try await eventually("one view of \(names), but \(String(describing: survey))", within: seconds) {
            guard let survey, survey.isAgreed, let view = survey.opinions.first else { return false }
            return view.members == names && view.nodes == names
        }
    }

    /// What a speaking node says of another.
    func word(of speaker: String, on name: String) -> String? {
        directory.statuses().first { $0.node == speaker }?.roster.first { $0.member.name == name }?.state
    }

    func incarnation(of name: String) -> String? {
        Survey.Voice.all(in: directory).first { $0.status.node == name && $0.condition == .speaking }?.status
            .incarnation
    }
}
