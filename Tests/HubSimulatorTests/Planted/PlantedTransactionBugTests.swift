// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@testable import HubCore
@testable import HubSimulator

/// See the properties of `Meddler` with these names.
enum PlantedTransactionBug: CaseIterable {
    case commitsWithoutFences, renewsInDoubt, believesRefusals
}

private final class Shortcut: Meddler {
    private let bug: PlantedTransactionBug

    init(_ bug: PlantedTransactionBug) { self.bug = bug }

    var commitsWithoutFences: Bool { bug == .commitsWithoutFences }
    var renewsInDoubt: Bool { bug == .renewsInDoubt }
    var believesRefusals: Bool { bug == .believesRefusals }
}

@Suite("PlantedTransactionBug", .serialized, .computing)
struct PlantedTransactionBugTests {
    /// Nodes crash in turn. The long delay is a fault too, so commits may be late or repeated all the time. Even seeds
    /// have an authority.
    private func plan(of seed: UInt64) -> Plan {
        var plan = PlanMaker.plan(seed: seed, nodes: 3, duration: .seconds(16), profile: .transactions)
        plan.faults = [Planned(.seconds(2), .delay(by: .milliseconds(1), for: .seconds(14)))]
        for turn in 0..<4 {
            plan.faults.append(Planned(.seconds(Int64(5 + 3 * turn)), .crash(turn % 3, backAfter: .milliseconds(500))))
        }
        return plan
    }

    @Test("each shortcut leaves half a transaction", .needs(.fullRun), arguments: PlantedTransactionBug.allCases)
    func found(bug: PlantedTransactionBug) throws {
        let seeds = stride(from: UInt64(bug == .renewsInDoubt ? 1 : 13), to: 200, by: 2)
        let found = seeds.first { Simulation.run(plan(of: $0), meddler: Shortcut(bug)).violation?.rule == .half }
        #expect(Simulation.run(plan(of: try #require(found))).violation == nil)
    }

    @Test("without one, transactions are whole through stops, journals, batches and an authority", .needs(.fullRun))
    func whole() {
        var coverage = Coverage()
        for seed in 1...20 as ClosedRange<UInt64> {
            let result = Simulation.run(plan(of: seed))
            #expect(result.violation == nil, "seed \(seed)")
            coverage.add(result.coverage)
            if seed > 1, CoveragePoint.transactionCases.allSatisfy({ coverage[$0] > 0 }) { return }
        }
        Issue.record("never reached: \(CoveragePoint.transactionCases.filter { coverage[$0] == 0 })")
    }
}
