// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@Suite("Instances that compete", .serialized, .computing)
struct DuelTests {
    @Test("no reply misses an acknowledged update, whichever instances run side by side (S4)")
    func safe() async {
        var updates = 0
        let seeds: UInt64 = Thorough.extent(20_000, otherwise: 90)
        for seed in 0..<seeds {
            let duel = Duel(seed: seed)
            guard duel.fault == nil else { return #expect(duel.fault == nil, "seed \(seed)") }
            updates += duel.acknowledged.count
            await Task.yield()
        }
        #expect(updates > seeds)
    }

    @Test(
        "without any one clause of the rule, a random seed loses an update", .needs(.fullRun),
        arguments: Duel.Bug.allCases)
    func clause(bug: Duel.Bug) async {
        // The first seeds that showed them; a change elsewhere may move those.
        let first: UInt64 = [.nothingIsPromised: 46, .silenceIsConsent: 16, .unchangedIsNotConfirmed: 330][bug] ?? 0
        for seed in first..<(first + 2_000) {
            if Duel(seed: seed, bug: bug).fault != nil { return }
            await Task.yield()
        }
        Issue.record("\(bug) loses nothing")
    }
}
