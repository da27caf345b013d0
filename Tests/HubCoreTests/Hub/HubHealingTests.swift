// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubCore
import TestSupport
import Testing

/// A partition that heals link by link: children move to interim owners while their duplicates are being found.
struct RaggedHealing {
    let ids = (0..<40).map { ChildID("c-\($0)") }
    let cluster: HubCluster
    private let names: [NodeName] = ["a", "b", "c", "d", "e"]
    private var random: SeededGenerator

    /// Counts 1 on one side and 10 on the other, so that a lost or doubled merge shows in the sum.
    init(seed: UInt64) {
        (cluster, random) = (HubCluster(seed: seed), SeededGenerator(seed: seed))
        cluster.settings.handovers = ["cart"]
        for name in names { cluster.boot(name) }
        cluster.view(of: names)
        cluster.start(ids.map { Child(id: $0, kind: "cart") }, on: "a")
        cluster.run(.seconds(1))
        let (order, size) = (names.shuffled(using: &random), Int.random(in: 1...2, using: &random))
        let sides = [Array(order[..<size]), Array(order[size...])].shuffled(using: &random)
        for one in sides[0] { for other in sides[1] { cluster.cut(one, other) } }
        for side in sides { cluster.view(of: side) }
        cluster.run(.seconds(10))
        for (side, count) in zip(sides, [1, 10]) {
            for name in side { cluster[name].counts = cluster[name].instances.mapValues { _ in count } }
        }
        heal(sides)
    }

    private mutating func heal(_ sides: [[NodeName]]) {
        cluster.weather.slowness = .random(in: 1...4_000, using: &random)
        cluster.weather.delay = 100_000...Int64.random(in: 1_000_000...100_000_000, using: &random)
        cluster.heal()
        var seen: [NodeName: [NodeName]] = [:]
        for side in sides { for name in side { seen[name] = side } }
        let longestGap = Int.random(in: 100...1_200, using: &random)
        var renewed: Set<NodeName> = []
        let meetings = sides[0].flatMap { one in sides[1].map { [one, $0] } }
        for pair in meetings.shuffled(using: &random) {
            for name in pair where renewed.insert(name).inserted { cluster.renew(name) }
            for (seer, other) in [(pair[0], pair[1]), (pair[1], pair[0])].shuffled(using: &random) {
                seen[seer]?.append(other)
                cluster.view(of: seen[seer] ?? [], for: [seer])
                cluster.run(.milliseconds(Int.random(in: 0...longestGap, using: &random)))
            }
        }
        cluster.view(of: names)
        cluster.run(.seconds(20))
    }

    /// The children that do not run exactly once, with the sum of both sides and above every epoch that served.
    var wrong: [ChildID] {
        ids.filter { id in
            let served = cluster.live.flatMap(\.activated.keys).filter { $0.child == id }.map(\.epoch)
            let running = cluster.live.flatMap(\.instances.keys).first { $0.child == id }
            return cluster.counts(of: id) != [11] || running?.epoch != served.max()
        }
    }
}

@Suite("Healing of hubs", .computing)
struct HubHealingTests {
    /// `PHUB_FULL=1 PHUB_HEALING_SEEDS=300 swift test --filter HubHealingTests` runs more.
    static let seeds = ProcessInfo.processInfo.environment["PHUB_HEALING_SEEDS"].flatMap(UInt64.init) ?? 4

    @Test(
        "both states are merged exactly once, in whatever order the members meet", .needs(.fullRun),
        arguments: 1...seeds)
    func merges(seed: UInt64) {
        let healing = RaggedHealing(seed: seed)
        #expect(healing.wrong.isEmpty)
        #expect(healing.cluster.faults.isEmpty)
    }
}
