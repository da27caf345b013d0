// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub

distributed actor Counter: Entity {
    var state = 0
    distributed func increment() -> String { state += 1; return "\(state) on node \(context.hub.node.name)" }
}

let isFirst = CommandLine.arguments.count == 1
let node = Node(
    name: isFirst ? "one" : "two", listen: .loopback(isFirst ? 7950 : 7951),
    discovery: .seeds(["127.0.0.1:7950", "127.0.0.1:7951"]))
let hub = try Hub("visits", on: node) {
    $0.processes = [Counter.self]
    $0.store = .directory(".data/\(node.name)")
}

try await node.run {
    while true {
        do { print(try await hub[Counter.self, "visits"].increment()) } catch { print(error) }
        try await Task.sleep(for: .seconds(1))
    }
}
