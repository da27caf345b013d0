// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

enum SizingAClusterGuide {
    distributed actor Article: Entity {
        var state = 0

        distributed func like() -> Int {
            state += 1
            return state
        }
    }

    static func like(in hub: Hub) async throws -> String {
        // Doc: SizingACluster.md
        do {
            let likes = try await hub[Article.self, "launch"].like()
            return "\(likes) likes"
        } catch let error as HubError where error.code == .overloaded && error.outcome == .notExecuted {
            return "We are busy. Please try again in a moment."
        }
        // Doc: end
    }

    static func likeAll(_ keys: [String], in hub: Hub) async throws {
        try await withCallDeadline(.seconds(120)) {
            try await withThrowingDiscardingTaskGroup { group in
                for key in keys { group.addTask { _ = try await hub[Article.self, key].like() } }
            }
        }
    }
}

@Suite("Guide to sizing a cluster", .live)
struct SizingAClusterTests {
    @Test("a burst that has time enough is not refused, and each of its calls counts once")
    func burst() async throws {
        try await withTestCluster(nodes: 2, store: .shared) {
            $0.processes = [SizingAClusterGuide.Article.self]
        } body: { cluster in
            let keys = (0..<1_000).map { $0 % 2 == 0 ? "launch" : "a\($0 % 100)" }
            try await SizingAClusterGuide.likeAll(keys, in: cluster.hub)
            #expect(try await SizingAClusterGuide.like(in: cluster.hub) == "501 likes")
        }
    }
}
