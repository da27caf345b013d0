// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import HubAdmin

@Suite("Whereabouts")
struct WhereaboutsTests {
    typealias Facts = Whereabouts.Facts

    @Test(
        "each explanation names the relevant details",
        arguments: [
            (Facts(id: "c", node: "a", place: "a", takers: ["a", "b"]), .hashed, "(a, b)"),
            (Facts(id: "c", node: "a", place: "a", recorded: ["a"]), .placed, "was moved there"),
            (Facts(id: "c", node: "a", place: "a", isHashed: false), .placed, "distribution"),
            (Facts(id: "c", node: "a", place: "b"), .moving, "belongs on b"),
            (Facts(id: "c", node: "a"), .staying, "stays"),
            (Facts(id: "c", place: "a", failures: 3), .failing, "3 times"),
            (Facts(id: "c", place: "b", takers: ["b"]), .waiting, "on b"), (Facts(id: "c"), .waiting, "no member"),
            (Facts(id: "c", isPartitioned: true), .partitioned, "split"),
        ] as [(Facts, Whereabouts.Reason, String)])
    func reasons(facts: Facts, reason: Whereabouts.Reason, words: String) {
        #expect(facts.reason == reason)
        #expect(facts.why.contains(words), "\(facts.why)")
    }
}
