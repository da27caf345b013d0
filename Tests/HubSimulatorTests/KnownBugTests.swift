// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@testable import HubSimulator

/// `dev/long/simulate.sh regressions` runs the scenarios of all known bugs, with an optimised build.
@Suite("KnownBug", .serialized, .computing)
struct KnownBugTests {
    @Test("the known bugs are exactly those with a scenario, and each scenario is well formed")
    func scenarios() throws {
        let files = SimulationFiles.names(in: "KnownBugs")
        #expect(files == KnownBug.allCases.map { "\($0.rawValue).txt" }.sorted())
        for file in files { _ = try Script(SimulationFiles.text(of: "KnownBugs/\(file)")) }
    }

    @Test(
        "the check fails if a scenario passes, or fails in another way",
        arguments: [("", "remove it from the list"), ("at 1s: expect exited a", "another way")])
    func mended(line: String, advice: String) throws {
        for bug in KnownBug.allCases {
            let (isShown, report) = bug.check(try Script("nodes 1\nseconds 2\n\(line)"), timings: 1)
            #expect(!isShown && report.contains(advice), "\(report)")
        }
    }

    @Test("a run goes on past a known bug, and a campaign counts it")
    func counted() throws {
        let bug = KnownBug.stopAfterMoveDelaysStart
        let script = try Script(SimulationFiles.text(of: "KnownBugs/\(bug.rawValue).txt"))
        let result = Simulation.run(script.plan, steps: script.steps)
        var campaign = Campaign(nodes: 3...3, duration: .seconds(1))
        campaign.add(result)
        campaign.add(result)
        #expect(result.violation == nil)
        #expect(campaign.knownBugs.mapValues(\.seeds) == [bug: 2])
    }

    /// Add a name only if no design could pass the check, or if the caller has asked for that result.
    @Test("the allowances are a closed list, and each has a reason and quotes a promise that is no known failure")
    func allowances() throws {
        let names: [Substring] = [
            "unsaved call", "divergence", "no copy", "few nodes", "forks", "stop", "erased keys", "rollback", "overlap",
            "failed start", "old result", "kept child", "forgotten stop", "wrong clock", "close epochs", "queued move",
            "flapping", "detection", "no quorum", "no authority", "reset", "stranger", "slow caller", "ended call",
            "expiry",
            "leave in a fault",
        ]
        let promises = try SimulationFiles.text(of: "../PROMISES.md").split(separator: "\n\n")
            .compactMap { " \($0)".split(separator: "**Known failure").first }
            .flatMap { $0.split(whereSeparator: \.isWhitespace) }.joined(separator: " ")
        let rows = try SimulationFiles.text(of: "README.md").split(separator: "\n")
            .drop { !$0.hasPrefix("| Name | Situation") }.prefix { $0.hasPrefix("|") }.dropFirst(2)
            .map { $0.dropFirst(2).split(separator: " | ") }
        #expect(rows.compactMap(\.first) == names, "a result that a better design avoids belongs in KnownBug")
        for cells in rows {
            try #require(cells.count == 5, "\(cells)")
            let quotations = cells[4].matches(of: #/"([^"]+)"/#).map(\.output.1)
            #expect(!quotations.isEmpty && quotations.allSatisfy { promises.contains($0) }, "\(cells)")
        }
    }
}
