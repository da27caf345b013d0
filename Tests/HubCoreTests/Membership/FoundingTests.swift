// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import HubCore

@Suite("Who may found a cluster")
struct FoundingTests {
    /// Starts the node `m`, whose other seeds are silent unless they refuse.
    private func stage(seeds: [NodeName], refusing: [NodeName] = [], discovers: Bool = false) -> Stage {
        var settings = MembershipSettings()
        settings.discoversNodes = discovers
        var stage = Stage(seeds: seeds.map(Town.address), settings: settings)
        stage.act { membership, _ in membership.noteSeed(Town.address("m"), failed: .ownAddress) }
        stage.pass(.seconds(10))
        for name in refusing + refusing {
            stage.act { membership, _ in membership.noteSeed(Town.address(name), failed: .refused) }
        }
        stage.pass(.seconds(1))
        return stage
    }

    @Test("a lone node may without discovery, or as the lowest seed while all others refuse")
    func alone() {
        #expect(stage(seeds: []).lastView?.mayFound == true)
        #expect(stage(seeds: ["m", "x", "y"], refusing: ["x", "y"]).lastView?.mayFound == true)
        #expect(stage(seeds: ["m", "x", "y"], refusing: ["x"]).lastView?.mayFound == false)
        #expect(stage(seeds: ["a", "m"], refusing: ["a"]).lastView?.mayFound == false)
        #expect(stage(seeds: [], discovers: true).lastView?.mayFound == false)
    }

    @Test("several nodes may if they outnumber the silent seeds")
    func group() {
        var stage = stage(seeds: ["a", "b", "m"])
        for (peer, mayFound) in [("x", false), ("y", true)] as [(NodeName, Bool)] {
            stage.meet(peer)
            stage.pass(.seconds(1))
            #expect(stage.lastView?.mayFound == mayFound)
        }
    }
}
