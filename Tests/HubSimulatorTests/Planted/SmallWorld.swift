// SPDX-License-Identifier: Apache-2.0

import HubCore

@testable import HubSimulator

/// A world of few nodes and seconds with the sort of trouble in which one planted bug shows soon. The suite looks there;
/// `dev/long/simulate.sh planted` looks in worlds that draw everything.
struct SmallWorld {
    var profile: Profile?
    var nodes = 3
    var seconds: Int64 = 6
    /// The first seed that showed it; a change elsewhere may move that.
    var seed: UInt64 = 1

    func plan(of seed: UInt64, hasHubs: Bool) -> Plan {
        var campaign = Campaign(nodes: nodes...nodes, duration: .seconds(seconds), profile: profile)
        campaign.hasHubs = hasHubs
        var plan = campaign.plan(of: seed)
        plan.conditions.hubs.largeBatch = min(plan.conditions.hubs.largeBatch, 40)
        return plan
    }

    /// Looks for what breaks with a bug in it, and only with it.
    func finds(hasHubs: Bool, rule: (Plan) -> String?) async -> Bool {
        for seed in seed..<(seed + 60) {
            if rule(plan(of: seed, hasHubs: hasHubs)) != nil {
                if seed != self.seed { print("A planted bug has moved to seed \(seed) in \(self): update Findings") }
                return true
            }
            await Task.yield()
        }
        return false
    }
}
