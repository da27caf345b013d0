// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub

distributed actor Counter: Handover {
    private var count = 0
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    distributed func increment() -> Int { count += 1; return count }

    func prepareHandoverState() -> Int { count }  // the state that moves with it
    func alterHandoverState(_ received: Int) { count = received }
}

let isFirst = CommandLine.arguments.count == 1
let node = Node(
    name: isFirst ? "one" : "two", listen: .loopback(isFirst ? 7950 : 7951),
    discovery: .seeds(["127.0.0.1:7950", "127.0.0.1:7951"]))
let hub = try Hub("visits", on: node) { $0.processes = [Counter.self] }

try await node.run {
    let counter = try await hub.start(Counter.self, id: "visits", options: .init(existing: .keep))
    while true {
        print(try await counter.increment(), "on node", hub.lookup("visits")?.host?.node ?? "?")
        try await Task.sleep(for: .seconds(1))
    }
}
