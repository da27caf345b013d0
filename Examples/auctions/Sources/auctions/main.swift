// SPDX-License-Identifier: Apache-2.0

import Hummingbird
import Logging
import ProcessHub
import ServiceLifecycle

let ports = ["a": 7981, "b": 7982, "c": 7983, "gateway": 7984]
guard CommandLine.arguments.count == 3, let port = ports[CommandLine.arguments[1]] else {
    fatalError("usage: auctions a|b|c|gateway FOLDER, where a, b and c run auctions, and the gateway serves port 8981")
}
let (name, folder) = (CommandLine.arguments[1], CommandLine.arguments[2])

let node = Node(
    name: NodeName(name), listen: .loopback(port), discovery: .seeds(ports.values.map { "127.0.0.1:\($0)" }),
    traits: NodeTraits(weight: name == "gateway" ? 0 : 1))
let hub = try Hub("auctions", on: node) {
    $0.processes = [Auction.self]
    $0.store = .directory("\(folder)/\(name)")
}

var services: [any Service] = [node]
if name == "gateway" {
    services.append(
        Application(router: Gateway(hub: hub).router, configuration: .init(address: .hostname("127.0.0.1", port: 8981)))
    )
}
let group = ServiceGroup(services: services, gracefulShutdownSignals: [.sigterm, .sigint], logger: Logger(label: name))
try await group.run()
