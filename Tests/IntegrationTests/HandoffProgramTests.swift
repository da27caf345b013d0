// SPDX-License-Identifier: Apache-2.0

import Foundation
import TestSupport
import Testing

/// Programs that hand numbers over to each other while they are replaced and killed.
@Suite("Programs that hand over", .live)
struct HandoffProgramTests {
    @Test(
        "in a rolling restart with kills each number is completed once, and merged again only after a kill",
        .needs(.fullRun))
    func rollingRestart() async throws {
        let count = Thorough.extent(1_000, otherwise: 30)
        let cast = Cast()
        for name in ["a", "b", "c"] { try await cast.enter(name, count / 3) }
        for (name, signal) in [("a", SIGTERM), ("b", SIGKILL), ("c", SIGTERM), ("a", SIGKILL)] {
            let before = cast.completed.count
            try await eventually("some more are completed: \(cast.text)") {
                // Who was killed may have completed the last ones without a word.
                cast.completed.count >= before + count / 10 || (!cast.left.isEmpty && cast.openNumbers.isEmpty)
            }
            try await cast.leave(name, signal)
            try await cast.enter(name, 0)
        }
        // Of a program that was killed the last word may be missing.
        try await eventually("all are completed: \(cast.text)") { cast.openNumbers.isEmpty }
        for (number, steps) in cast.steps {
            #expect(steps.filter { $0.word == "completed" }.count <= 1, "\(number): \(steps)")
            let alive = steps.filter { $0.word == "merged" && !cast.wasKilled($0.program) }
            #expect(alive.count <= 1, "\(number): \(steps)")
        }
        for name in ["a", "b", "c"] { try await cast.leave(name, SIGTERM) }
    }
}

/// The programs of one test, those that ended among them.
private final class Cast {
    struct Step {
        let program: Int
        let word: String
    }

    private var programs: [(name: String, process: RunningProgram, wasKilled: Bool)] = []
    private var next = 0

    func enter(_ name: String, _ count: Int) async throws {
        let arguments = [name, "\(next)", "\(count)"] + programs.indices.compactMap { address(of: $0) }
        let process = try await RunningProgram(
            [BuiltProgram.url(of: "handoff-program").path] + arguments, environment: ["SWIFT_BACKTRACE": "enable=no"],
            printing: .apart)
        next += count
        programs.append((name, process, false))
        let index = programs.count - 1
        // Where the others do not serve yet, what is left is on one node, and goes with it.
        try await eventually("\(name) is ready") { lines(of: index).contains("ready") }
    }

    func leave(_ name: String, _ signal: Int32) async throws {
        guard let index = programs.lastIndex(where: { $0.name == name }) else { return }
        programs[index].wasKilled = signal == SIGKILL
        programs[index].process.send(signal)
        let status = try await programs[index].process.end().status
        #expect(signal == SIGKILL || status == 0)
    }

    func wasKilled(_ program: Int) -> Bool { programs[program].wasKilled }

    private func lines(of program: Int) -> [Substring] {
        programs[program].process.output.split(separator: "\n")
    }

    private func address(of program: Int) -> String? {
        guard programs[program].process.isRunning else { return nil }
        return lines(of: program).first { $0.hasPrefix("listening ") }.map { String($0.dropFirst(10)) }
    }

    /// What the programs did with each number.
    var steps: [Int: [Step]] {
        var steps: [Int: [Step]] = [:]
        for program in programs.indices {
            for line in lines(of: program) {
                let words = line.split(separator: " ")
                guard words.count == 2, let number = Int(words[1]) else { continue }
                steps[number, default: []].append(Step(program: program, word: String(words[0])))
            }
        }
        return steps
    }

    var left: [Int] { steps.filter { $0.value.contains { $0.word == "left" } }.map(\.key) }
    var completed: [Int] { steps.filter { $0.value.contains { $0.word == "completed" } }.map(\.key) }

    /// Those that were left, and that nobody has completed who could say so.
    var openNumbers: [Int] {
        steps.filter { _, steps in
            steps.contains { $0.word == "left" } && !steps.contains { $0.word == "completed" }
                && !steps.contains { $0.word == "merged" && wasKilled($0.program) }
        }.map(\.key)
    }

    var text: String { "\(left.count) left, \(completed.count) completed, open: \(openNumbers.sorted().prefix(20))" }
}
