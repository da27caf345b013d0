// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@testable import ProcessHub

@Suite("ReleaseReport")
struct ReleaseReportTests {
    private var report = ReleaseReport()
    private var findings: [ReleaseReport.Finding] { report.kinds.flatMap(\.findings) }

    @Test("findings are grouped by their subject and reason, wherever in a value the fault is")
    mutating func grouped() {
        report.add(.process, of: "K", in: "K:1", refused: "lines[3].price is missing at byte 17")
        report.add(.process, of: "K", in: "K:2", refused: "the version is too new")
        report.add(.process, of: "K", in: "K:3", refused: "lines[40].price is missing at byte 512")
        report.add(.process, of: "K", in: "K:4", refused: nil)
        for _ in 1...2 { report.add(.timer, of: "K", in: "K:4", refused: "the version is too new") }
        #expect(
            findings.map(\.reason) == ["lines[].price is missing", "the version is too new", "the version is too new"])
        #expect(findings.map(\.subject) == [.process, .process, .timer])
        #expect(findings.map(\.count) == [2, 1, 2])
        #expect(findings.map(\.examples) == [["K:1", "K:3"], ["K:2"], ["K:4"]])
        #expect(report.processes == 4 && report.refused == 5)
        #expect(report.description.contains("  2 processes, as in K:1, K:3:\n    lines[].price is missing\n"))
    }

    @Test("reasons beyond the limit are counted together, and a known reason keeps its own count")
    mutating func manyReasons() {
        let limit = Limits.releaseReport.reasons
        for number in Array(0..<limit + 3) + [0] { report.add(.send, of: "K", in: "K:1", refused: "reason \(number)") }
        #expect(findings.count == limit + 1 && findings.first?.count == 2)
        #expect(findings.last?.reason == "other reasons" && findings.last?.count == 3)
    }
}
