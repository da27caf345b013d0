// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@testable import HubSimulator

@Suite("PlantedBug", .serialized, .computing)
struct PlantedBugTests {
    @Test(
        "each planted bug is found by a random seed", .needs(.fullRun),
        arguments: PlantedBug.allCases.filter { Findings.worlds[$0] != nil })
    func found(bug: PlantedBug) async throws {
        let world = try #require(Findings.worlds[bug])
        #expect(await world.finds(hasHubs: bug.showsInCalls) { Hunt.rule(of: bug, in: $0) })
    }

    @Test("how many seeds each planted bug takes", .enabled(if: PlantedHunt.isAsked))
    func table() async {
        for bug in PlantedHunt.asked(of: PlantedBug.allCases) {
            let isFound = await PlantedHunt.look(for: bug.rawValue) {
                Hunt.rule(of: bug, in: Hunt.plan(of: $0, for: bug))
            }
            #expect(isFound, "\(bug)")
        }
    }
}

/// Looks for a planted bug with random seeds, as a campaign without a profile does.
enum Hunt {
    /// Mistakes of membership are looked for in worlds without hubs, which are quicker, if they show there.
    static func plan(of seed: UInt64, for bug: PlantedBug) -> Plan {
        var campaign = Campaign(nodes: 3...7, duration: .seconds(40))
        campaign.hasHubs = bug.showsInCalls
        return campaign.plan(of: seed)
    }

    /// What broke; a run that is not the same twice is a fault too.
    static func rule(of bug: PlantedBug, in plan: Plan) -> String? {
        let result = Simulation.run(plan, meddler: bug.meddler())
        if let violation = result.violation {
            // What is wrong without the bug was not found by it.
            return Simulation.run(plan).violation == nil ? violation.rule.rawValue : nil
        }
        guard bug == .orderOfADictionary else { return nil }
        return Simulation.run(plan, meddler: bug.meddler()).traceHash == result.traceHash ? nil : "not the same twice"
    }
}
