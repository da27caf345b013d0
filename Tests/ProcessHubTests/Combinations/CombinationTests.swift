// SPDX-License-Identifier: Apache-2.0

import Foundation
import ProcessHub
import TestSupport
import Testing

/// `dev/long/combinations.sh` tells the story for every pair of values.
@Suite("Combinations")
struct CombinationTests {
    /// The rows of the usual test run.
    private static let few = [
        "replicatedSynchronous,concurrentTurns,guided,coldSwap,twoPassive,staticQuorum,gossip,intercepted,keysAndTimers",
        "handover,sharedStore,storeLost,transactions",
    ]
    /// The rows that `.ci/run nightly` adds.
    private static let more = [
        "handover,twoPassive,majority,firstWithoutSeeds,declared",
        "plain,temporary,guided,everywherePassive,dynamicQuorum,sharedStore",
        "handoverSynchronous,transient,loadBalancer,hotSwapWithoutHandover,directory,idle,transactions",
        "handoverSynchronous,votes,sharedStore,storeLost,keysAndTimers",
        "plain,twoActive", "handover,guided,twoPassive,directory,keysAndTimers",
    ]

    /// `PHUB_COMBINATIONS` is `more`, a seed for all pairs, or rows of values that spaces separate.
    private static let rows: [String] = {
        guard let asked = ProcessInfo.processInfo.environment["PHUB_COMBINATIONS"] else { return FullRun.cases(few) }
        if asked == "more" { return more }
        return UInt64(asked).map { Combination.covering(seed: $0).map(\.description) }
            ?? asked.split(separator: " ").map(String.init)
    }()

    @Test(
        "processes start, move, fail and stop as the guides say for their settings", .needs(.fullRun), .live,
        arguments: rows)
    func story(values: String) async throws {
        let settings = try #require(Combination(naming: values), "a value is unknown")
        if settings.refusal == nil { try await Story(settings).tell() } else { try checkRefusal(settings) }
    }

    @Test("a hub refuses several active instances that would share a state, and says why")
    func refusals() throws {
        for kind in Combination.Kind.allCases {
            for redundancy in Combination.Redundancy.allCases {
                for store in [Combination.Store.noStore, .sharedStore] {
                    try checkRefusal(Combination(kind: kind, redundancy: redundancy, store: store))
                }
            }
        }
    }

    @Test("the rows of a seed have every pair of values", .computing)
    func covering() {
        let rows = Combination.covering(seed: 1)
        let told = Set(rows.filter { $0.refusal == nil }.flatMap(\.pairs))
        #expect(Set(rows.flatMap(\.pairs)) == Set(Combination.allPairs))
        #expect(Combination.allPairs.count - told.count == rows.count { $0.refusal != nil })
        #expect(rows.allSatisfy { Combination(naming: $0.description) == $0 }, "each value has its own name")
    }

    private func checkRefusal(_ settings: Combination) throws {
        let nodes = try StoryNodes(settings, declaring: [], Watch())
        guard let reason = settings.refusal else {
            _ = try nodes.make("a")
            return
        }
        let error = #expect(throws: HubError.self) { try nodes.make("a") }
        #expect(error?.code == .invalidConfiguration && error?.message.contains(reason) == true, "\(settings)")
    }
}
