// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub

enum ProcessHubGuide {
    // Doc: ProcessHub.md
    distributed actor Counter: Entity {
        var state = 0
        distributed func increment() -> Int { state += 1; return state }
    }
    // Doc: end

    static func run() async throws {
        // Doc: ProcessHub.md
        let node = Node(name: "a", listen: .loopback(7950), discovery: .seeds(["127.0.0.1:7951"]))
        let hub = try Hub("counters", on: node) { $0.processes = [Counter.self] }

        try await node.run {
            print(try await hub[Counter.self, "visits"].increment())
        }
        // Doc: end
    }
}
