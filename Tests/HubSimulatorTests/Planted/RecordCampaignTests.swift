// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@testable import HubCore
@testable import HubSimulator

@Suite("RecordCampaign", .serialized, .computing)
struct RecordCampaignTests {
    private final class Forgetful: Meddler {
        var ignoresRecords: Bool { true }
    }

    @Test("timers, keys and sends take effect once, and readers miss nothing, under all faults")
    func records() async {
        var campaign = Campaign(nodes: 3...3, duration: .seconds(15), profile: .records)
        for seed in Thorough.extent(1...40, otherwise: 2...3) as ClosedRange<UInt64> {
            let result = campaign.run(seed)
            #expect(result.violation == nil, "\(result.violation?.description ?? "") \(result.replay)")
            await Task.yield()
        }
        #expect(campaign.calls > 100)
    }

    @Test("a process that ignores its keys and receipts is found by a random seed")
    func planted() async {
        let world = SmallWorld(profile: .records, seconds: 12)
        #expect(await world.finds(hasHubs: true) { Simulation.run($0, meddler: Forgetful()).violation?.rule.rawValue })
    }
}
