// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@testable import HubCore

@Suite(.computing) struct MembershipHealingTests {
    @Test("busy nodes of the majority stay in each other's views while a partition heals", arguments: [(1, 6), (2, 3)])
    func majorityStays(minority: Int, majority: Int) {
        var town = Town()
        let names = (1...minority + majority).map { NodeName("n\($0)") }
        for name in names { town.boot(name, seeds: ["n1"]) }
        town.run(.seconds(5))
        town.split(Array(names.prefix(minority)))
        town.run(.seconds(30))
        town.heal()
        let larger = names.suffix(majority)
        for name in larger {
            town.houses[name]?.views = []
            town.houses[name]?.delay = .milliseconds(300)
        }
        #expect(town.run(atMost: .seconds(10), until: \.agrees) != nil)
        let views = larger.flatMap { town.houses[$0]?.views ?? [] }
        #expect(views.count { view in !larger.allSatisfy { view.contains($0) } } == 0)
    }

    @Test("the view waits only briefly for a renewal, and not for a suspected member", arguments: [false, true])
    func bounded(isSuspected: Bool) {
        var stage = Stage(peers: ["a", "b"])
        stage.pass(.seconds(1))
        stage.answering.remove("b")
        if isSuspected { stage.update(.suspected(stage.memberID("b"), refutation: 0, by: "a"), from: "a") }
        stage.update(.dead(stage.memberID("b"), .silence), from: "a")
        stage.pass(.milliseconds(500))
        #expect(stage.seen.contains("b") != isSuspected)
        stage.pass(.seconds(1))
        #expect(stage.seen == ["a", "m"])
    }
}
