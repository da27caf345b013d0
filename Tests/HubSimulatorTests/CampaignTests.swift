// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@testable import HubSimulator

@Suite("Campaign", .serialized, .computing)
struct CampaignTests {
    /// `dev/long/simulate.sh regressions` runs the other profiles, with an optimised build.
    @Test(
        "sample seeds for each type of fault keep every promise", .needs(.fullRun),
        arguments: Thorough.extent(Profile.allCases, otherwise: [.partitions, .forks]))
    func profiles(profile: Profile) async {
        var events: UInt64 = 0
        for seed in Thorough.extent(1...4, otherwise: 1...1) as ClosedRange<UInt64> {
            let result = Simulation.run(SmallWorld(profile: profile).plan(of: seed, hasHubs: true))
            #expect(result.violation == nil, "seed \(seed): \(result.violation?.description ?? "")")
            events += result.coreEvents
            await Task.yield()
        }
        #expect(events > 500)
    }

    @Test("sample seeds with a random mix of faults keep every promise", .needs(.fullRun))
    func mixtures() async {
        var campaign = Campaign(nodes: 3...5, duration: .seconds(10))
        for seed in 110...112 as ClosedRange<UInt64> {
            let result = campaign.run(seed)
            #expect(result.violation == nil, "\(campaign.replay(of: result.plan))")
            await Task.yield()
        }
    }

    @Test("children that move while they are called keep every update that was acknowledged (S3)", .needs(.fullRun))
    func moves() async {
        var (calls, moves) = (UInt64(0), UInt64(0))
        var campaign = Campaign(nodes: 3...5, duration: .seconds(12), profile: .moves)
        for seed in Thorough.extent(1...20, otherwise: 2...2) as ClosedRange<UInt64> {
            let result = campaign.run(seed)
            #expect(result.violation == nil, "\(campaign.replay(of: result.plan))")
            calls += result.calls
            moves += result.coverage[.hubNote(.childMoved)]
            await Task.yield()
        }
        #expect(calls > 100)
        #expect(moves > 5)
    }

    @Test("synchronous copies keep every answered update while one node at a time is lost (S4)", .needs(.fullRun))
    func copies() async {
        var campaign = Campaign(nodes: 3...3, duration: .seconds(15), profile: .copies)
        for seed in Thorough.extent(1...40, otherwise: 10...10) as ClosedRange<UInt64> {
            let result = campaign.run(seed)
            #expect(result.violation == nil, "\(campaign.replay(of: result.plan))")
            await Task.yield()
        }
        #expect(campaign.calls > 100)
    }

    @Test("in a small world every node runs hubs, in a large one some of them do, evenly spread")
    func hosts() {
        for nodes in [1, 5, 50, 51, 64, 200, 1_000] {
            let plan = PlanMaker.plan(seed: 3, nodes: nodes, duration: .seconds(20))
            let hosts = (0..<nodes).filter { $0 % plan.conditions.hubs.everySeat == 0 }.count
            #expect(nodes <= 50 ? hosts == nodes : (12...16).contains(hosts), "\(nodes)")
        }
    }

    @Test("no node is declared dead at 1 % loss with one node at a twentieth of its speed", .needs(.fullRun))
    func steadyLoss() async {
        for seed in Thorough.extent(1...200, otherwise: 1...5) as ClosedRange<UInt64> {
            var plan = Plan(seed: seed, nodes: 5, duration: .seconds(60))
            plan.conditions.lossPerMillion = 10_000
            plan.conditions.slowNode = Int(seed % 5)
            plan.conditions.seeds = .three
            // It counts every death of somebody who lives, whatever would excuse it.
            plan.expectations = [Expectation(.seconds(59), .nobodyDied, text: "nobody died")]
            let result = Simulation.run(plan)
            #expect(result.violation == nil, "seed \(seed): \(result.violation?.description ?? "")")
            await Task.yield()
        }
    }

    @Test(
        "of two nodes with the same name, one runs after 8 s and the other has exited by itself (S14)", .needs(.fullRun)
    )
    func twins() async {
        var judged: UInt64 = 0
        let seeds = Thorough.extent(1...300, otherwise: 1...12) as ClosedRange<UInt64>
        var campaign = Campaign(nodes: 3...5, duration: .seconds(30))
        campaign.hasHubs = Thorough.isOn
        for seed in seeds {
            var plan = campaign.plan(of: seed)
            plan.absent = []
            plan.faults = [Planned(.seconds(6) + .milliseconds(Int64(37 * seed)), .twin(of: Int(seed) % plan.nodes))]
            let result = Simulation.run(plan)
            #expect(result.violation == nil, "seed \(seed): \(result.violation?.description ?? "")")
            judged += result.coverage[.check(.oneOfTwins)]
            await Task.yield()
        }
        #expect(judged * 3 >= seeds.count * 2, "most conditions are mild enough to be judged within the time of a twin")
    }

    @Test("a trace depends on its seed and not on its observers", .needs(.fullRun))
    func listening() {
        let plan = PlanMaker.plan(seed: 5, nodes: 3, duration: .seconds(3))
        var lines: [[String]] = [[], []]
        let hashes = lines.indices.map { index in
            Simulation.run(plan) { lines[index].append($0) }.traceHash
        }
        #expect(lines[0] == lines[1])
        #expect(lines[0].count > 100)
        #expect(Set(hashes).count == 1)
        #expect(Simulation.run(PlanMaker.plan(seed: 6, nodes: 3, duration: .seconds(3))).traceHash != hashes[0])
    }

    @Test("seeds that run at once give the same results, in the same order")
    func jobs() async {
        var campaign = Campaign(nodes: 1...3, duration: .seconds(1), profile: .calm)
        campaign.hasHubs = false
        var hashes: [UInt64] = []
        await campaign.run(1..<9, jobs: 3) { hashes.append($0.traceHash) }
        let expected = (1..<9).map { Simulation.run(campaign.plan(of: $0)).traceHash }
        #expect(hashes == expected)
    }

    @Test("regression seeds are well formed, and pass in a thorough run")
    func regressions() async throws {
        let lines = try SimulationFiles.text(of: "Regressions/seeds.txt").split(separator: "\n")
            .filter { !$0.hasPrefix("#") }
        #expect(!lines.isEmpty)
        for line in lines {
            let plan = try #require(Regression.plan(of: line), "\(line)")
            guard Thorough.isOn else { continue }  // a minute of five nodes each
            let result = Simulation.run(plan)
            #expect(result.violation == nil, "\(line): \(result.violation?.description ?? "")")
            await Task.yield()
        }
    }
}

/// A line of `seeds.txt`, as a campaign prints it.
enum Regression {
    static func plan(of line: Substring) -> Plan? {
        let words = line.split(whereSeparator: \.isWhitespace).map { String($0) }
        func value(_ option: String) -> String? {
            words.firstIndex(of: option).flatMap { words.indices.contains($0 + 1) ? words[$0 + 1] : nil }
        }
        guard words.first == "phub-sim", let seed = value("--seed").flatMap(UInt64.init),
            let nodes = value("--nodes").flatMap(Int.init), let seconds = value("--seconds").flatMap(Int64.init)
        else { return nil }
        var campaign = Campaign(
            nodes: nodes...nodes, duration: .seconds(seconds), profile: value("--profile").flatMap(Profile.init))
        campaign.hasHubs = !words.contains("--without-hubs")
        campaign.hasGossip = words.contains("--gossip")
        return campaign.plan(of: seed)
    }
}

extension Campaign {
    mutating func run(_ seed: UInt64, meddler: (any Meddler)? = nil) -> RunResult {
        let result = Simulation.run(plan(of: seed), meddler: meddler)
        add(result)
        return result
    }
}
