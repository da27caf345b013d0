// SPDX-License-Identifier: Apache-2.0

import ProcessHub

let ports = ["a": 7981, "b": 7982, "c": 7983]
guard let name = CommandLine.arguments.dropFirst().first, let port = ports[name] else {
    fatalError("usage: release-1 a|b|c")
}
let node = Node(
    name: NodeName(name), listen: .loopback(port), discovery: .seeds(ports.values.map { "127.0.0.1:\($0)" }))
let baskets = (0..<20).map { ChildID("basket-\($0)") }
let hub = try Hub("shop", on: node) {
    $0.processes = [Basket.self]
    $0.minimumMembers = 2  // Prevents duplicates when the nodes start together.
}

/// Adds a hundred items to the baskets, then prints the total.
try await node.run {
    for number in 0..<100 {
        let basket = try await hub.start(Basket.self, id: baskets[number % 20], options: .init(existing: .keep))
        try await basket.add("thing \(number % 7)")
        try await Task.sleep(for: .milliseconds(20))
    }
    while true {
        var count = 0
        for basket in baskets { count += try await hub.process(basket, as: Basket.self).count }
        print("\(name) finds \(count) things")
        try await Task.sleep(for: .milliseconds(500))
    }
}
