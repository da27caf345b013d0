// SPDX-License-Identifier: Apache-2.0

import DemoProcesses
import Foundation
import NIOHTTP1
import ProcessHub
import TestSupport
import Testing

@Suite("phub with a tag", .live)
struct TagCommandsTests {
    private static let ids: [ChildID] = ["c-1", "c-2", "c-3"]

    private func run(_ body: @Sendable (AdminCluster, Hub) async throws -> Void) async throws {
        try await AdminCluster.run(["a", "b"]) { cluster in
            let tagged = Self.ids.map { Child(Counter.self, id: $0, .init(), tags: ["eu"]) }
            try await cluster.hubs[1].start(tagged + [Child(Counter.self, id: "other", .init())]).result.get()
            try await body(cluster, cluster.hubs[0])
        }
    }

    @Test("restart and move change every process with the tag, and fail if they leave one out", .needs(.fullRun))
    func changes() async throws {
        try await run { cluster, hub in
            #expect(try await cluster.phub("move", "--tag", "eu", "b").output == "3 moved\n")
            let hosts = Self.ids.compactMap { hub.knownChild($0)?.host }
            #expect(hosts.map(\.node) == ["b", "b", "b"])
            #expect(try await cluster.phub("restart", "--tag", "eu").output == "3 restarted\n")
            #expect(Self.ids.allSatisfy { hub.knownChild($0)?.host.map(hosts.contains) == false })

            let failed = try await cluster.phub("move", "--tag", "eu", "nowhere")
            #expect(failed.status == 1 && failed.output.contains("c-2: no member is named"), "\(failed)")
            #expect(failed.output.contains("3 left out"))
            for words in [["move", "--tag", "eu", "c-1", "a"], ["restart"], ["restart", "--tag", "eu", "--fresh"]] {
                #expect(try await cluster.phub(words).status > 1, "\(words)")
            }
        }
    }

    @Test("stop shows what it would do, and needs a script's consent")
    func stops() async throws {
        try await run { cluster, hub in
            let preview = try await cluster.phub("stop", "--tag", "eu", "--dry-run")
            #expect(preview.output == "c-1\nc-2\nc-3\nnothing was changed; 3 would be stopped\n")
            let declined = try await cluster.phub("stop", "--tag", "eu")
            #expect(declined.status == 1 && declined.output.contains("pass --yes to stop 3"), "\(declined)")
            #expect(try await cluster.phub("stop", "--tag", "", "--yes").status > 1)
            #expect(try await cluster.send(.GET, "/v1/tagged").status == 400)
            #expect(hub.knownChildren().count == 4)

            #expect(try await cluster.phub("stop", "--tag", "eu", "--yes").output == "3 stopped\n")
            #expect(hub.knownChildren().map(\.id) == ["other"])
        }
    }
}
