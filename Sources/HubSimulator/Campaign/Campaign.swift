// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Runs many seeds in sequence.
package struct Campaign {
    package var nodes: ClosedRange<Int>
    package var duration: Time
    package var profile: Profile?
    /// Disable to simulate large clusters faster.
    package var hasHubs = true
    /// Whether hubs use gossip, with a fanout drawn from the seed.
    package var hasGossip = false
    package private(set) var marks = MarkCounts()
    /// How many seeds reached each mark.
    package private(set) var reach = MarkCounts()
    package private(set) var coreEvents: UInt64 = 0
    package private(set) var calls: UInt64 = 0
    package private(set) var operations: UInt64 = 0
    package private(set) var simulated: Time = 0
    package private(set) var seeds: UInt64 = 0
    package private(set) var delays: Delays?

    package init(nodes: ClosedRange<Int>, duration: Time, profile: Profile? = nil) {
        self.nodes = nodes
        self.duration = duration
        self.profile = profile
    }

    package func plan(of seed: UInt64) -> Plan {
        var chance = Chance.conditions.stream(of: ~seed)
        let count = nodes.lowerBound + chance.index(below: nodes.count)
        var plan = PlanMaker.plan(seed: seed, nodes: count, duration: duration, profile: profile)
        if hasGossip { plan.conditions.hubs.drawGossip(of: seed) }
        if !hasHubs { plan.conditions.hubs = HubConditions() }
        return plan
    }

    /// Runs one seed and updates the totals.
    package mutating func run(_ seed: UInt64, meddler: (any Meddler)? = nil) -> RunResult {
        let result = Simulation.run(plan(of: seed), meddler: meddler)
        add(result)
        return result
    }

    package mutating func add(_ result: RunResult) {
        marks.add(result.marks)
        reach.addOnce(result.marks)
        coreEvents += result.coreEvents
        calls += result.calls
        operations += result.operations
        simulated += result.simulated
        seeds += 1
        if let new = result.delays { delays = delays?.joined(with: new) ?? new }
    }
}
