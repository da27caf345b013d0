// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import HubCore

@Suite("The roster of keepers")
struct KeeperRosterTests {
    @Test("a node that started alone waits before it gives up on the keepers that a stranger names")
    func alone() {
        var (settings, policy) = (DurabilitySettings(), CopyPolicy())
        policy.hasState = true
        (settings.kinds, settings.redundancy) = (["k": policy], .replicated(2))
        var machine = DurabilityMachine(node: "s", seed: 1, settings: settings) { _ in nil }
        var effects: [DurabilityEffect] = []
        func keepers(at time: Duration) -> [NodeName] {
            while let next = machine.nextTick, next <= Instant.zero.advanced(by: time) {
                machine.handle(.timePassed, at: next, into: &effects)
            }
            return machine.roster.keepers.map(\.name).sorted()
        }
        let own = Member(name: "s", incarnation: Incarnation(rawValue: 1))
        let view = MemberView(version: 1, node: "s", standing: .serving, members: [own])
        let (a, b) = (Keeper("a", id: 1), Keeper("b", id: 2))
        let news = RosterNews(own: a, era: .zero, keepers: [a, b], retired: [], replaced: [])
        machine.handle(.viewChanged(view), at: .zero, into: &effects)
        machine.handle(.received(.keeps(["k"], asks: true, roster: news), from: "a"), at: .zero, into: &effects)
        #expect(keepers(at: .seconds(7)) == ["a", "b", "s"])
        #expect(keepers(at: .seconds(9)) == ["s"])
    }
}
