// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@Suite("PlantedStateBug", .serialized, .computing)
struct PlantedStateBugTests {
    @Test(
        "each planted bug of the rule for states is found by a random seed", .needs(.fullRun),
        arguments: Thorough.isOn ? PlantedStateBug.allCases : [.nothingIsRead])
    func found(bug: PlantedStateBug) async {
        let world = SmallWorld(profile: bug.profile, seconds: 12, seed: Findings.stateSeeds[bug] ?? 1)
        #expect(await world.finds(hasHubs: true, rule: bug.rule))
    }

    @Test("how many seeds each clause takes", .enabled(if: PlantedHunt.isAsked))
    func table() async {
        for bug in PlantedHunt.asked(of: PlantedStateBug.allCases) {
            #expect(await PlantedHunt.look(for: bug.rawValue) { bug.rule(in: bug.plan(of: $0)) }, "\(bug)")
        }
    }
}
