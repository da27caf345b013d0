// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@testable import HubSimulator

@Suite("Allowance")
struct AllowanceTests {
    /// Add a name only if no design could pass the check, or if the caller has asked for that result.
    @Test("the allowances are a closed list, and each has a reason and quotes a promise that is no known failure")
    func allowances() throws {
        let names: [Substring] = [
            "unsaved call", "divergence", "no copy", "few nodes", "forks", "stop", "erased keys", "rollback", "overlap",
            "failed start", "old result", "kept child", "forgotten stop", "wrong clock", "close epochs", "queued move",
            "flapping", "detection", "no quorum", "no authority", "reset", "stranger", "slow caller", "ended call",
            "backoff", "expiry", "repeated transaction", "saved answer", "moved stop", "slow commit", "no node",
            "leave in a fault",
        ]
        let promises = try SimulationFiles.text(of: "../PROMISES.md").split(separator: "\n\n")
            .compactMap { " \($0)".split(separator: "**Known failure").first }
            .flatMap { $0.split(whereSeparator: \.isWhitespace) }.joined(separator: " ")
        let rows = try SimulationFiles.text(of: "README.md").split(separator: "\n")
            .drop { !$0.hasPrefix("| Name | Situation") }.prefix { $0.hasPrefix("|") }.dropFirst(2)
            .map { $0.dropFirst(2).split(separator: " | ") }
        #expect(rows.compactMap(\.first) == names, "a result that a better design avoids is a known bug")
        for cells in rows {
            try #require(cells.count == 5, "\(cells)")
            let quotations = cells[4].matches(of: #/"([^"]+)"/#).map(\.output.1)
            #expect(!quotations.isEmpty && quotations.allSatisfy { promises.contains($0) }, "\(cells)")
        }
    }
}
