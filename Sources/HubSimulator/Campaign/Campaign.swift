// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// A campaign: runs one simulated cluster for each of many seeds, and adds up their results.
package struct Campaign: Sendable {
    package var nodes: ClosedRange<Int>
    package var duration: Time
    package var profile: Profile?
    /// Disable to simulate large clusters faster.
    package var hasHubs = true
    /// Whether hubs use gossip, with a fanout drawn from the seed.
    package var hasGossip = false
    package private(set) var coverage = Coverage()
    /// For each point, the number of seeds that reached it. `coverage` counts every occurrence.
    package private(set) var reach = Coverage()
    package private(set) var coreEvents: UInt64 = 0
    package private(set) var calls: UInt64 = 0
    package private(set) var operations: UInt64 = 0
    package private(set) var simulated: Time = 0
    package private(set) var seeds: UInt64 = 0
    package private(set) var seedsWithoutFault: UInt64 = 0
    package private(set) var delays: Delays?

    /// How many finished results for each job may be buffered while an earlier seed still runs.
    private static let lead = 16

    package init(nodes: ClosedRange<Int>, duration: Time, profile: Profile? = nil) {
        self.nodes = nodes
        self.duration = duration
        self.profile = profile
    }

    package func plan(of seed: UInt64) -> Plan {
        var chance = Chance.conditions.stream(of: ~seed)
        let count = nodes.lowerBound + chance.index(below: nodes.count)
        var plan = PlanMaker.plan(seed: seed, nodes: count, duration: duration, profile: profile)
        if hasGossip {
            plan.conditions.hubs.drawGossip(of: seed)
            plan.settings.append("gossip drawn")
        }
        if !hasHubs {
            plan.conditions.hubs = HubConditions()
            plan.requests = []
            plan.settings.append("hubs 0")
        }
        return plan
    }

    package func replay(of plan: Plan) -> String {
        var command = "phub-sim --seed \(plan.seed) --nodes \(plan.nodes) --seconds \(plan.duration / .seconds(1))"
        if let profile { command += " --profile \(profile.rawValue)" }
        if hasGossip { command += " --gossip" }
        if !hasHubs { command += " --without-hubs" }
        return command
    }

    /// Runs up to `jobs` seeds at once, until all are done or the task is cancelled. The totals stay as they are.
    ///
    /// - Parameter take: receives the results in the order of their seeds.
    package func run(_ seeds: Range<UInt64>, jobs: Int, take: (RunResult) -> Void) async {
        await withTaskGroup(of: RunResult.self) { group in
            var unstarted = seeds.makeIterator()
            var running = 0
            var early: [UInt64: RunResult] = [:]
            var next = seeds.lowerBound
            while !Task.isCancelled {
                while running < jobs, early.count < jobs * Self.lead, let seed = unstarted.next() {
                    group.addTask { Simulation.run(plan(of: seed)) }
                    running += 1
                }
                guard let finished = await group.next() else { return }
                running -= 1
                early[finished.plan.seed] = finished
                while let result = early.removeValue(forKey: next) {
                    take(result)
                    next += 1
                }
            }
        }
    }

    package mutating func add(_ result: RunResult) {
        coverage.add(result.coverage)
        reach.addOnce(result.coverage)
        coreEvents += result.coreEvents
        calls += result.calls
        operations += result.operations
        simulated += result.simulated
        seeds += 1
        if !result.plan.hasFault { seedsWithoutFault += 1 }
        if let new = result.delays { delays = delays?.joined(with: new) ?? new }
    }
}
