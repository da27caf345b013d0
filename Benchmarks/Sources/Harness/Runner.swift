// SPDX-License-Identifier: Apache-2.0

internal import Foundation

/// Runs every case once a round, so that whatever disturbs the machine disturbs all of them alike.
public struct Runner {
    private let options: Options
    private let goals: [Goal]
    private let cases: [Case]

    public init(_ cases: [Case], goals: [Goal], options: Options) {
        self.options = options
        self.goals = goals
        self.cases = Self.chosen(cases, goals: goals, only: options.only)
    }

    /// Runs all rounds, prints the table, and returns whether a figure has regressed.
    ///
    /// - Throws: ``RecordError``. Records that do not match the cases are reported after the table, which has the
    ///   figures for the missing ones.
    public func run() async throws -> Bool {
        let records = try options.records.map(Records.init)
        var results = Results(names: cases.map(\.name))
        for item in cases where !item.isOnce { _ = try await item.run(.milliseconds(100)) }
        for round in 1...options.rounds {
            note("round \(round) of \(options.rounds)")
            for item in cases { results.add(try await item.run(.seconds(options.seconds)), to: item.name) }
        }
        let table = Table(results, goals: goals, records: records)
        print(
            "Medians of \(options.rounds) interleaved rounds of \(options.seconds) s; \"to baseline\" is the median of")
        print("the ratios within a round. Machine: \(ProcessInfo.processInfo.activeProcessorCount) cores.\n")
        print(table.text)
        for regression in table.regressions { print("Regression: \(regression)") }
        if let records, options.selectsRecordedCases {
            let mismatches = records.mismatches(cases: results.names, goals: goals)
            guard mismatches.isEmpty else { throw RecordError(mismatches.joined(separator: "\n")) }
        }
        return !table.regressions.isEmpty
    }

    private static func chosen(_ cases: [Case], goals: [Goal], only: String?) -> [Case] {
        guard let only else { return cases }
        let named = Set(cases.map(\.name).filter { $0.contains(only) })
        let baselines = Set(goals.filter { named.contains($0.caseName) }.compactMap(\.baseline))
        return cases.filter { named.contains($0.name) || baselines.contains($0.name) }
    }

    private func note(_ text: String) {
        FileHandle.standardError.write(Data((text + "\n").utf8))
    }
}
