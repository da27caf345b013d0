// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@testable import HubSimulator

@Suite("Scenario", .serialized, .computing)
struct ScenarioTests {
    /// `dev/long/simulate.sh regressions` runs all, with an optimised build.
    private static let quick = ["crash.txt", "split-and-heal.txt", "hub-node-joins.txt", "hub-full-restart.txt"]

    @Test("every scenario is well formed, and meets its expectations", arguments: SimulationFiles.scenarios)
    func scenarios(name: String) async throws {
        let script = try Script(SimulationFiles.scenario(name))
        #expect(!script.plan.expectations.isEmpty || !script.isPlain)
        guard Thorough.isOn || Self.quick.contains(name) else { return }
        let result = Simulation.run(script.plan, steps: script.steps)
        #expect(result.violation == nil, "\(name): \(result.violation?.description ?? "")")
        await Task.yield()
    }

    private final class Starving: Meddler {
        var queuesResentCallsLast: Bool { true }
    }

    @Test("moves starve a call only if it loses its place, and the scenario shows that", .needs(.fullRun))
    func starving() throws {
        let text = try SimulationFiles.scenario("moves-starve-call.txt")
        let scripts = try (1...20).map { try Script(text + "seed \($0)\n") }
        for script in Thorough.extent(scripts, otherwise: Array(scripts.prefix(3))) {
            #expect(Simulation.run(script.plan, steps: script.steps).violation == nil, "seed \(script.plan.seed)")
        }
        let isFound = scripts.contains {
            Simulation.run($0.plan, steps: $0.steps, meddler: Starving()).violation?.rule == .unserved
        }
        #expect(isFound)
    }

    @Test("the required membership scenarios exist")
    func completeness() {
        let needed = [
            "join", "graceful-leave", "crash", "two-crash-together", "two-of-three-restart-together", "split-and-heal",
            "flapping-link", "one-way-cut",
            "restart-same-name", "pause-longer-than-every-timeout", "two-paused-together", "cold-start-seed-last",
            "cold-start-after-all-ended", "wall-clock-an-hour-ahead", "hub-same-id-on-two-nodes",
            "hub-stop-races-returning-node", "hub-member-returns-after-tombstones-were-collected",
            "hub-two-nodes-lost-together", "hub-crash-right-after-start", "hub-owner-crashes-during-an-operation",
            "hub-full-restart", "hub-drain-and-leave", "hub-node-joins", "hub-slow-authority",
        ]
        #expect(Set(needed.map { "\($0).txt" }).isSubset(of: SimulationFiles.scenarios))
    }

    @Test("a scenario whose expectation is wrong fails")
    func wrongExpectation() throws {
        let plan = try Scenario.plan(of: "nodes 2\nseconds 5\nat 4s: expect agreed a\n")
        #expect(Simulation.run(plan).violation?.rule == .expectation)
    }

    @Test(
        "an invalid scenario is refused with its line number",
        arguments: [
            "nodes many", "at 3: crash b", "at 3s crash b", "at 3s: crash B", "at 3s: explode b", "at 3s: cut a",
            "at 3s: lose 120% for 1s", "at -3s: crash b", "at 3s: expect b", "at 3s: expect b is happy",
            "conditions hot",
            "at 99999999999999999999s: crash b", "hello", "nodes 5000000000", "nodes 0", "nodes 1025",
            "seconds 0", "seconds 9223372036854775807", "at 3s: crash z99999999999", "at 3s: crash z1024",
            "at 3s: launch x", "at 3s: launch x on a as king", "at 3s: end x on a as ok", "at 3s: launch x*0 on a",
            "at 3s: expect x runs away", "hubs 3", "absent z4000", "at 3s: starthub a 9223372036854775808",
            "at 900000s: crash a", "at 3s: dbfail all", "at 3s: dbhang for 1s",
        ])
    func nonsense(line: String) {
        #expect(throws: Scenario.Fault.self) { try Scenario.plan(of: "nodes 3\n\(line)\n") }
        do {
            _ = try Scenario.plan(of: "nodes 3\n\(line)\n")
        } catch {
            #expect(error.line == 2)
        }
    }

    @Test(
        "an expectation or an absence may name a node that nothing else names",
        arguments: [
            "at 4s: expect agreed a,b,d", "at 4s: expect view d a", "at 4s: expect a sees d alive",
            "at 4s: expect d is serving", "at 4s: expect exited d",
        ])
    func onlyExpected(line: String) throws {
        let plan = try Scenario.plan(of: "nodes 3\nabsent f\nseconds 5\n\(line)\n")
        #expect(plan.seats == 6)
        #expect(Simulation.run(plan).violation?.rule == .expectation)
    }

    @Test(
        "an invalid setup or step is refused with its line number",
        arguments: [
            "setup cloud", "idle 0s", "rows 0", "at 3s: call", "at 3s: call x", "at 3: call x on a",
            "at 3s: call x on z",
            "at 3s: call x on a to b", "at 3s: send x on a", "at 3s: move x on a to z", "at 31s: stop x on a",
            "at 3s: call x on a every 0s for 1s", "at 3s: explode b",
        ])
    func invalidStep(line: String) {
        let fault = #expect(throws: Scenario.Fault.self) { try Script("setup entities\n\(line)\n") }
        #expect(fault?.line == 2)
    }

    @Test("a scenario with too many twins is refused")
    func manyTwins() {
        let lines = String(repeating: "at 3s: twin a\n", count: 65)
        #expect(throws: Scenario.Fault.self) { try Scenario.plan(of: lines) }
    }

    @Test("a plan written as a scenario and read again is the same plan", arguments: [nil] + Profile.allCases)
    func roundTrip(profile: Profile?) throws {
        var campaign = Campaign(nodes: 1...9, duration: .seconds(60), profile: profile)
        for seed in 1...40 as ClosedRange<UInt64> {
            campaign.hasGossip = seed % 5 == 0
            campaign.hasHubs = seed % 7 != 0
            var plan = campaign.plan(of: seed)
            plan.shapes = []
            let read = try Script(plan.scenario).plan
            #expect(read == plan, "\(campaign.replay(of: plan))")
            #expect(read.conditions.hubs.setup.allowsTransactions == plan.conditions.hubs.setup.allowsTransactions)
        }
    }

    @Test("a scenario keeps its settings when it is written again, as by the shrinker")
    func settings() throws {
        let plan = try Scenario.plan(of: "regions 20ms\ncallers 2\nauthority slow\nat 3s: launch x on a\n")
        #expect(try Scenario.plan(of: plan.scenario) == plan)
    }

    /// After the world has worked for a while, one node's hubs hear nothing more from the others.
    private final class Deafness: Meddler {
        private var first: Instant?

        func handle(
            _ event: HubEvent, at now: Instant, seat: Int, by machine: inout HubMachine,
            into effects: inout [HubEffect]
        ) {
            if seat == 0, first == nil { first = now }
            if seat == 0, case .received = event, let first, first.duration(to: now) > .seconds(4) { return }
            machine.handle(event, at: now, into: &effects)
        }
    }

    @Test(
        "the scenario of a failing seed fails in the same way", .needs(.fullRun), arguments: [nil] + Profile.allCases)
    func sameFailure(profile: Profile?) async throws {
        let campaign = Campaign(nodes: 3...3, duration: .seconds(8), profile: profile)
        for seed in 1...20 as ClosedRange<UInt64> {
            let drawn = Simulation.run(campaign.plan(of: seed), meddler: Deafness())
            if drawn.violation == nil { continue }
            let written = Simulation.run(try Script(drawn.plan.scenario).plan, meddler: Deafness())
            #expect(written.violation == drawn.violation && written.traceHash == drawn.traceHash, "seed \(seed)")
            return await Task.yield()
        }
        Issue.record("no seed fails")
    }
}
