// SPDX-License-Identifier: Apache-2.0

import DemoProcesses
import Foundation
import NIOHTTP1
import ProcessHub
import TestSupport
import Testing

@Suite("Trees in the admin API", .live)
struct TreeRoutesTests {
    private struct Shown: Decodable, Equatable {
        var parent: String?
        var children: [String]?
        var childCount: Int?
    }

    @Test("a process is shown with its parent and its children")
    func family() async throws {
        try await AdminCluster.run(["a"]) { cluster in
            let tree = [
                Child(Counter.self, id: "root", .init()), Child(Counter.self, id: "second", .init(), parent: "root"),
                Child(Counter.self, id: "first", .init(), parent: "root"),
            ]
            try await cluster.hubs[0].start(tree).result.get()
            let expected = [
                "root": Shown(children: ["first", "second"], childCount: 2), "first": Shown(parent: "root"),
            ]
            for (id, shown) in expected {
                let text = try await cluster.send(.GET, "/v1/processes/\(id)").text
                #expect(try JSONDecoder().decode(Shown.self, from: Data(text.utf8)) == shown)
            }
        }
    }
}
