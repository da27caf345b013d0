// SPDX-License-Identifier: Apache-2.0

import DemoProcesses
import Foundation
import ProcessHub
import Testing
import phubSupport

@testable import DemoCommands

@Suite("Histogram")
struct HistogramTests {
    @Test(
        "a duration falls into the bucket whose bounds enclose it", arguments: [0, 1, 15, 16, 17, 999, 65_536, 1 << 40])
    func bounds(nanoseconds: UInt64) {
        let bucket = Histogram.bucket(of: nanoseconds)
        #expect(Histogram.floor(of: bucket) <= nanoseconds)
        #expect(Histogram.floor(of: bucket + 1) > nanoseconds)
    }

    @Test("the longest duration has a bucket")
    func longest() {
        #expect(Histogram.bucket(of: .max) == Histogram.buckets - 1)
    }

    @Test("percentiles are within a sixteenth of the true value")
    func percentiles() throws {
        var histogram = Histogram()
        for value in 1...1000 { histogram.add(UInt64(value) * 1000) }
        let median = try #require(histogram.percentile(0.5))
        let high = try #require(histogram.percentile(0.99))
        #expect((Duration.microseconds(468)...Duration.microseconds(500)).contains(median))
        #expect((Duration.microseconds(928)...Duration.microseconds(990)).contains(high))
        #expect(Histogram().percentile(0.5) == nil)
    }
}

@Suite("Tally")
struct TallyTests {
    private let layout = TallyLayout(members: 2, clients: 2)
    private let failure = Tally.Failure(HubError(.connectionLost, "", outcome: .unknown))

    @Test("the rows of all clients are summed, and no two cells overlap")
    func sums() {
        var cells = Array(repeating: Int64(0), count: layout.bytes / 8)
        cells[TallyLayout.share] = 1_000
        for client in 0..<2 {
            let row = layout.row(client: client)
            cells[row + layout.cell(.asked, of: 1)] = 10
            cells[row + layout.cell(.acknowledged, of: 1)] = 6
            cells[row + layout.cell(.absent, of: 1)] = 2
            cells[row + layout.cell(failure)] = 2
            cells[row + layout.cell(bucket: Histogram.buckets - 1)] = 4
        }
        #expect(UpdateCounts(layout, member: 0) { cells[$0] } == UpdateCounts())
        let updates = UpdateCounts(layout, member: 1) { cells[$0] }
        #expect(updates == UpdateCounts(asked: 20, acknowledged: 12, absent: 4))
        #expect(updates.unknown == 4)
        let tally = Tally(layout) { cells[$0] }
        #expect(tally.failures == [failure: 4])
        #expect(tally.calls == 8)
        #expect(tally.since(tally) == Tally())
        #expect(tally.since(Tally()) == tally)
    }

    @Test("what one mapping of a file counts, another one reads")
    func shared() throws {
        let path = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
        defer { try? FileManager.default.removeItem(atPath: path) }
        let (writer, reader) = (try TallyFile(path: path, layout: layout), try TallyFile(path: path, layout: layout))
        writer.row(client: 1).count(.asked, of: 0)
        writer.row(client: 0).count(latency: .microseconds(5))
        writer.row(client: 0).count(failure)
        writer.share = 7
        #expect(reader.updates() == [UpdateCounts(asked: 1), UpdateCounts()])
        #expect(reader.read().calls == 1 && reader.read().failed == 1)
        #expect(reader.share == 7)
    }
}

@Suite("Audit")
struct AuditTests {
    private let plan = DemoPlan(processes: 3, clients: 1)
    /// Of 10 asked for, 6 were acknowledged and 1 is known to be absent: between 6 and 9 is true.
    private let updates = [UpdateCounts](repeating: UpdateCounts(asked: 10, acknowledged: 6, absent: 1), count: 3)

    private func count(_ sum: Int) -> Counter.Count { Counter.Count(sum: sum, since: .none) }

    @Test("a count may exceed the acknowledged updates by at most those with an unknown outcome")
    func agrees() {
        let audit = Audit(plan, updates, [[0: count(6), 2: count(9)], [1: count(7)]])
        #expect(audit.lost == 0 && audit.faults.isEmpty)
    }

    @Test("a lost or duplicated update is reported with the id", arguments: [(4, Int64(2)), (10, 0)])
    func differs(sum: Int, lost: Int64) {
        let audit = Audit(plan, updates, [[0: count(6), 1: count(sum), 2: count(6)]])
        #expect(audit.lost == lost)
        #expect(audit.faults.count == 1 && audit.faults[0].contains("counter-1 counted \(sum)"))
    }

    @Test("a missing or duplicated process is reported with the id, and updates only it held count as lost")
    func miscounted() {
        let audit = Audit(plan, updates, [[0: count(6), 1: count(6)], [1: count(6)]])
        #expect(audit.faults == ["counter-1 runs on 2 nodes", "counter-2 runs on 0 nodes"])
        #expect(audit.lost == 6)
    }
}

@Suite("DemoPlan")
struct DemoPlanTests {
    @Test("a node that joins gets processes from all, and one that leaves gives only its own away")
    func owners() {
        let plan = DemoPlan(processes: 300, clients: 1)
        let (three, four, rest) = (
            plan.owners(among: ["a", "b", "c"]), plan.owners(among: ["a", "b", "c", "d"]),
            plan.owners(among: ["a", "c", "d"])
        )
        #expect(Set(three) == ["a", "b", "c"] && Set(four).count == 4)
        #expect(zip(three, four).allSatisfy { $0 == $1 || $1 == "d" })
        #expect(zip(four, rest).allSatisfy { $0 == $1 || $0 == "b" })
    }
}

@Suite("What the demo shows")
struct DemoTextTests {
    private let failure = Tally.Failure(HubError(.connectionLost, "", outcome: .unknown))

    private func tally(failed: Int64) -> Tally {
        let layout = TallyLayout(members: 1, clients: 1)
        let cells = [
            layout.row(client: 0) + layout.cell(failure): failed,
            layout.row(client: 0) + layout.cell(bucket: Histogram.bucket(of: 65_536)): 1234,
        ]
        return Tally(layout) { cells[$0] ?? 0 }
    }

    private func table(coloured: Bool) -> DemoTable {
        let rows = [("a", DemoTable.State.running), ("c", .killed)].map { name, state in
            DemoTable.Row(node: name, state: state, processes: 10, tally: tally(failed: 3), callsPerSecond: 1000)
        }
        return DemoTable(rows: rows, style: TextStyle(isColoured: coloured))
    }

    @Test("columns are aligned and the last line sums up")
    func aligned() {
        let lines = table(coloured: false).lines
        #expect(lines.count == 4)
        #expect(Set(lines.map(\.count)).count == 1)
        #expect(lines[2].contains("killed"))
        #expect(lines[3].hasPrefix("all") && lines[3].contains("2 468") && lines[3].contains("65 µs"))
    }

    @Test("escape sequences appear only where colours are wanted")
    func colours() {
        #expect(table(coloured: false).lines.allSatisfy { !$0.contains("\u{1B}") })
        #expect(table(coloured: true).lines[2].contains("\u{1B}"))
    }

    @Test("calls may fail during the kill, but failures during join and leave are reported as faults")
    func report() {
        let plan = DemoPlan(processes: 3, clients: 1)
        let zero = Counter.Count(sum: 0, since: .none)
        let good = Audit(plan, Array(repeating: UpdateCounts(), count: 3), [[0: zero, 1: zero, 2: zero]])
        var report = DemoReport(afterDeploy: good, kill: tally(failed: 3), afterKill: good)
        #expect(report.isClean)
        #expect(report.lines(TextStyle(isColoured: false)).contains("calls failed: 0"))
        report.deploy = tally(failed: 2)
        #expect(!report.isClean)
        let lines = report.lines(TextStyle(isColoured: false))
        #expect(lines.contains("calls failed: 2"))
        #expect(lines.contains("          2  HubError.connectionLost, outcome unknown"))
        let bad = Audit(plan, Array(repeating: UpdateCounts(), count: 3), [])
        report = DemoReport(afterDeploy: good, afterKill: bad)
        #expect(!report.isClean && report.lines(TextStyle(isColoured: false)).last == "  counter-2 runs on 0 nodes")
    }

    @Test(
        "numbers and durations are short",
        arguments: [(0, "0"), (999, "999"), (1_234_567, "1 234 567"), (-5000, "-5 000")])
    func groups(number: Int64, text: String) {
        #expect(grouped(number) == text)
    }
}

@Suite("JSONLine")
struct JSONLineTests {
    @Test("facts and news round-trip through a JSON line")
    func roundTrip() throws {
        let epoch = Epoch(Stamp(time: .max, incarnation: Incarnation(rawValue: 7)))
        for fact in [DemoFact.start, .begin, .finish, .audit, .settle(["x"])] {
            let line = String(decoding: try JSONLine.bytes(fact), as: UTF8.self)
            #expect(line.filter { $0 == "\n" }.count == 1 && line.hasSuffix("\n"))
            #expect(try JSONLine.value(String(line.dropLast()), as: DemoFact.self) == fact)
        }
        let news = DemoNews.counts([3: Counter.Count(sum: 5, since: epoch)])
        #expect(try JSONLine.value(String(decoding: JSONLine.bytes(news), as: UTF8.self), as: DemoNews.self) == news)
    }
}

@Suite("Lines from another process")
struct IncomingLinesTests {
    @Test("lines come whole and in order, in whatever pieces they arrive, also empty ones and one of a megabyte")
    func pieces() async throws {
        let pipe = Pipe()
        let long = String(repeating: "é", count: 500_000)
        let expected = ["a", "", long, "b"]
        let bytes = Data((expected.joined(separator: "\n") + "\nnot ended").utf8)
        let writing = Task.detached {
            var rest = bytes[...]
            var size = 1
            while !rest.isEmpty {
                try pipe.fileHandleForWriting.write(contentsOf: rest.prefix(size))
                rest = rest.dropFirst(size)
                size = min(size * 3, 50_001)
            }
            try pipe.fileHandleForWriting.close()
        }
        var lines: [String] = []
        for await line in IncomingLines(pipe.fileHandleForReading).lines { lines.append(line) }
        try await writing.value
        #expect(lines == expected)
    }
}
