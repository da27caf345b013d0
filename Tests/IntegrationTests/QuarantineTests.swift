// SPDX-License-Identifier: Apache-2.0

import DemoProcesses
import HubAdmin
import HubCore
import TestSupport
import Testing

@testable import ProcessHub

@Suite("Quarantines in the tools", .live)
struct QuarantineTests {
    @Test("lookups and tools show the quarantine of a kind, until it ends")
    func shown() async throws {
        try await AdminCluster.run(["a", "b"]) {
            $0.restarts.quarantineAfter = 2
            $0.restarts.trapWait = .seconds(3_600)
        } _: { cluster in
            let hub = cluster.hubs[0]
            for number in 1...4 { try await hub.start(Counter.self, id: "c-\(number)", .init()) }
            for id in ["c-1", "c-2"] as [ChildID] {
                cluster.hubs[1].runtime.trapped(id, Counter.kind, in: TrapSite(.serving, "run()"))
            }
            try await eventually { hub.node.childCounts.failing == 4 }
            let entry = try #require(hub.knownChild("c-4"))
            #expect(entry.host == nil && entry.quarantine?.pause == .seconds(3_600))
            #expect(hub.knownChildren(on: "a").isEmpty && hub.node.childCounts.running.isEmpty)
            let list = try await cluster.phub("ps", "--state", "failing").output
            #expect(list.ranges(of: "quarantined").count == 4, "\(list)")
            for words in [["why", "c-4"], ["lookup", "c-4"], ["top"]] {
                let text = try await cluster.phub(words).output
                #expect(text.contains("is quarantined") && text.contains("runs again 3600 s after"), "\(text)")
            }
            #expect(try await cluster.phub("restart", "c-4").status == 0)
            try await eventually { hub.knownChildren().count { $0.host != nil && $0.quarantine == nil } == 4 }
        }
    }

    @Test("a threshold that no number of traps meets is refused", arguments: [0, 257])
    func threshold(count: Int) {
        let error = #expect(throws: HubError.self) {
            try Hub("h", on: Node(name: "a")) { $0.restarts.quarantineAfter = count }
        }
        #expect(error?.message.contains("restarts.quarantineAfter must be from 1 to 256") == true)
    }
}
