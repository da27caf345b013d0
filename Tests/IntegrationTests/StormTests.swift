// SPDX-License-Identifier: Apache-2.0

import Foundation
import TestSupport
import Testing

@testable import cluster_program

private let program = BuiltProgram.url(of: "cluster-program")

@Suite("Storm")
struct StormTests {
    private static func survey(_ here: [String], knows: [String: String]) -> StormSurvey {
        StormSurvey(known: knows, here: here)
    }

    /// A checker in which so many children were asked for, with these answers.
    private func checker(_ answers: StormAnswer.Outcome...) -> StormChecker {
        var checker = StormChecker()
        let ids = checker.newIDs(answers.count)
        checker.take(zip(ids, answers).map { StormAnswer(id: $0, outcome: $1) })
        return checker
    }

    @Test("a result reported to a caller must hold on every node")
    func told() {
        let checker = checker(.done(holders: 3), .notDone, .unknown)
        let good = Self.survey(["w-0"], knows: ["w-0": "a"])
        #expect(checker.faults(in: ["a": good, "b": Self.survey([], knows: ["w-0": "a"])]).isEmpty)
        #expect(checker.faults(in: ["a": Self.survey([], knows: [:])]) == ["w-0 must run once, and runs on []"])
        #expect(checker.faults(in: ["a": good, "b": Self.survey([], knows: [:])]).count == 1)
        let twice = checker.faults(in: ["a": good, "b": Self.survey(["w-0"], knows: ["w-0": "b"])])
        #expect(twice.first?.contains("must run once") == true)
        let undone = Self.survey(["w-0", "w-1"], knows: ["w-0": "a", "w-1": "a"])
        #expect(checker.faults(in: ["a": undone]) == ["w-1 is stopped, and runs on [\"a\"]"])
        let either = Self.survey(["w-0", "w-2"], knows: ["w-0": "a", "w-2": "a"])
        #expect(checker.faults(in: ["a": either]).isEmpty)
        let unheard = Self.survey(["w-0", "w-2"], knows: ["w-0": "a"])
        #expect(checker.faults(in: ["a": unheard]).count == 1)
    }

    @Test("a refused stop leaves the child running, and an unanswered stop leaves its fate unknown")
    func stops() {
        var checker = checker(.done(holders: 3), .done(holders: 3), .done(holders: 3))
        checker.stop(["w-0", "w-1", "w-2"])
        #expect(checker.running.isEmpty)
        checker.take([.init(id: "w-0", outcome: .notDone), .init(id: "w-1", outcome: .done(holders: 3))])
        checker.lose(["w-1", "w-2"])
        #expect(checker.fates == ["w-0": .runs, "w-1": .isGone, "w-2": .unknown])
    }

    @Test("until all nodes agree, an entry may be lost if as many nodes are killed as held it")
    func holders() {
        var checker = checker(.done(holders: 2), .done(holders: 3))
        checker.kill(2)
        #expect(checker.fates == ["w-0": .unknown, "w-1": .runs])
        checker.stop(["w-1"])
        checker.take([.init(id: "w-1", outcome: .done(holders: 3))])
        #expect(checker.doubtful == ["w-0", "w-1"])
        checker.allAgree()
        checker.kill(4)
        #expect(checker.fates["w-1"] == .isGone && checker.doubtful == ["w-0"])
    }

    @Test(
        "the storm refuses what it cannot do",
        arguments: [["--nodes", "2"], ["--children", "0"], ["--kills", "-1"], ["--kills", "some"]])
    func refused(arguments: [String]) async throws {
        #expect(try await Program.run(["storm"] + arguments, of: program).status == 64)
    }
}

@Suite("Storm on real nodes", .needs(.fullRun), .serialized, .live)
struct StormRunTests {
    @Test("nodes are killed while children start, stop and fail: nothing acknowledged is lost or comes back (S8, S9)")
    func kills() async throws {
        let kills = Strict.limit(200, otherwise: 4)
        let timeout = Strict.limit(15, otherwise: 120)
        let storm = try await RunningProgram(
            [program.path, "storm", "--children", "60", "--kills", "\(kills)", "--within", "\(timeout)"])
        try await eventually("the end of the storm", within: 1_200) { !storm.isRunning }
        #expect(try await storm.end().status == 0, "\(storm.output)")
        #expect(storm.output.contains("nothing lost"))
    }
}
