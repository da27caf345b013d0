// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@Suite("Search for a sleeping child")
struct SleeperSearchTests {
    @Test(
        "one unreadable disk is tolerated only if every state has two copies, and two never are",
        arguments: [
            (silent: 0, lost: 0, isReplicated: false, mayMiss: false), (0, 1, false, false), (0, 2, false, true),
            (1, 0, true, false), (1, 0, false, true), (1, 1, true, true), (2, 0, true, true),
        ])
    func disks(silent: Int, lost: Int, isReplicated: Bool, mayMiss: Bool) {
        for own in 0...min(silent, 1) {
            var search = CopySearch(asking: Set((own..<silent).map { NodeName("n\($0)") }), since: .zero)
            search.giveUp()
            #expect(search.mayMissSleeper(isOwnDiskSilent: own == 1, lost: lost, isReplicated: isReplicated) == mayMiss)
        }
    }

    @Test("after two nodes are lost, only a node that held a running child's copy may take it over")
    func running() {
        let search = CopySearch(asking: [], since: .zero)
        #expect(search.mayMissState(lost: 2, isHolder: false))
        #expect(!search.mayMissState(lost: 2, isHolder: true) && !search.mayMissState(lost: 1, isHolder: false))
    }
}
