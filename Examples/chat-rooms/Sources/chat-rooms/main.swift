// SPDX-License-Identifier: Apache-2.0

import HubGateway
import Hummingbird
import Logging
import ProcessHub
import ServiceLifecycle

let ports = ["a": 7971, "b": 7972, "c": 7973, "east": 7974, "west": 7975]
let gateways = ["east": 8971, "west": 8972]
guard let name = CommandLine.arguments.dropFirst().first, let port = ports[name] else {
    fatalError("usage: chat-rooms a|b|c|east|west, where a, b and c run rooms, and clients come to east and west")
}

// Gateways have weight 0 and host no rooms, so deploying the room nodes disconnects no client.
let node = Node(
    name: NodeName(name), listen: .loopback(port), discovery: .seeds(ports.values.map { "127.0.0.1:\($0)" }),
    traits: NodeTraits(weight: gateways[name] == nil ? 1 : 0))
let hub = try Hub("chat", on: node) {
    $0.processes = [Room.self]
    $0.activities = [AskAssistant.self]
    $0.store = .memory
    $0.redundancy = .replicated(2)
}

var services: [any Service] = [node]
if let door = gateways[name] {
    services.append(
        Application(
            router: try routes(to: hub), server: .http1WithSafeShutdown(),
            configuration: .init(address: .hostname("127.0.0.1", port: door))))
}
let group = ServiceGroup(
    services: services, gracefulShutdownSignals: [.sigterm, .sigint], logger: Logger(label: name))
try await group.run()
