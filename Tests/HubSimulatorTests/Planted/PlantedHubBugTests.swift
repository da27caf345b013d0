// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@testable import HubSimulator

@Suite("PlantedHubBug", .serialized, .computing)
struct PlantedHubBugTests {
    @Test(
        "each planted bug of a hub is found by a random seed", .needs(.fullRun),
        arguments: PlantedHubBug.allCases.filter {
            Thorough.isOn ? Findings.hubWorlds[$0] != nil : Findings.quick.contains($0)
        })
    func found(bug: PlantedHubBug) async throws {
        let world = try #require(Findings.hubWorlds[bug])
        #expect(await world.finds(hasHubs: true) { HubHunt.rule(of: bug, in: $0) })
    }

    @Test("a stop that is acknowledged before its process has ended is found", .needs(.fullRun))
    func earlyStop() throws {
        let plan = try Scenario.plan(of: "nodes 3\nseconds 50\nat 4s: launch x*6 on a as lazy\nat 45s: end x*6 on a\n")
        #expect(HubHunt.rule(of: .stopIsDoneAtOnce, in: plan) == "resurrection")
    }

    @Test("a state that is lost when its body throws is found", .needs(.fullRun))
    func lostAfterFailure() throws {
        let plan = try Scenario.plan(of: SimulationFiles.scenario("failed-run-keeps-state.txt"))
        #expect(HubHunt.rule(of: .failureLosesState, in: plan) == "lost")
    }

    @Test("how many seeds each planted bug of a hub takes", .enabled(if: PlantedHunt.isAsked))
    func table() async {
        for bug in PlantedHunt.asked(of: PlantedHubBug.allCases) {
            let isFound = await PlantedHunt.look(for: bug.rawValue) { HubHunt.rule(of: bug, in: HubHunt.plan(of: $0)) }
            #expect(isFound, "\(bug)")
        }
    }
}

/// Looks for a planted bug with random seeds, as a campaign without a profile does.
enum HubHunt {
    static func plan(of seed: UInt64) -> Plan { Campaign(nodes: 3...5, duration: .seconds(30)).plan(of: seed) }

    /// What broke; a run that is not the same twice is a fault too.
    static func rule(of bug: PlantedHubBug, in plan: Plan) -> String? {
        let result = Simulation.run(plan, meddler: bug.meddler())
        if let violation = result.violation {
            // What is wrong without the bug was not found by it.
            return Simulation.run(plan).violation == nil ? violation.rule.rawValue : nil
        }
        guard bug == .hubOrderOfADictionary else { return nil }
        return Simulation.run(plan, meddler: bug.meddler()).traceHash == result.traceHash ? nil : "not the same twice"
    }
}
