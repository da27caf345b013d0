// SPDX-License-Identifier: Apache-2.0

import Handoff
import Logging
import ProcessHub
import ServiceLifecycle

/// Makes a hundred visits, and prints this node's count every second.
struct Visitor: Service {
    let name: String
    let visits: Visits

    func run() async throws {
        _ = await cancelWhenGracefulShutdown {
            for number in 0... {
                if number < 100 { await visits.count("/page/\(number % 7)") }
                if number % 50 == 0 { print("\(name) holds \(await visits.total) visits") }
                guard (try? await Task.sleep(for: .milliseconds(20))) != nil else { return }
            }
        }
    }
}

let ports = ["a": 7961, "b": 7962, "c": 7963]
guard let name = CommandLine.arguments.dropFirst().first, let port = ports[name] else {
    fatalError("usage: visits a|b|c")
}
let node = Node(
    name: NodeName(name), listen: .loopback(port), discovery: .seeds(ports.values.map { "127.0.0.1:\($0)" }))
let visits = Visits(StateHandoff(on: node))

// Shutdown is in reverse order: visits stop, the counts are handed off, then the node leaves.
let group = ServiceGroup(
    services: [node, visits, Visitor(name: name, visits: visits)], gracefulShutdownSignals: [.sigterm, .sigint],
    logger: Logger(label: name))
try await group.run()
