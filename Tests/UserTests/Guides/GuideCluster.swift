// SPDX-License-Identifier: Apache-2.0

import Logging
import ProcessHub
import TestEtcd
import TestSupport
import Testing

/// A small cluster in this process, for the code of the guides.
enum GuideCluster {
    static let logger = Logger(label: "guide") { _ in SwiftLogNoOpLogHandler() }

    /// Runs nodes that find each other, with a hub on each, until `body` has ended; its hubs are in the order of the names.
    static func run(
        _ names: [NodeName], hub: (Node) throws -> Hub, body: ([Hub]) async throws -> Void
    ) async throws {
        let ports = try EtcdServer.freePorts(names.count).map(Int.init)
        let seeds = Discovery.seeds(ports.map { "127.0.0.1:\($0)" })
        let hubs = try zip(names, ports).map { name, port in
            try hub(
                Node(
                    name: name, listen: .loopback(port), discovery: seeds, callDeadline: .seconds(30),
                    logger: logger))
        }
        try await withThrowingTaskGroup(of: Void.self) { group in
            for hub in hubs { group.addTask { await #expect(throws: Never.self) { try await hub.node.run() } } }
            defer { for hub in hubs { hub.node.leave() } }
            for hub in hubs {
                try await hub.whenReady()
                try await eventually { hub.members.count == hubs.count }
            }
            try await body(hubs)
        }
    }
}

extension EventStream {
    /// The next values, or fewer if the sequence ends.
    func take(_ count: Int) async throws -> [Value] {
        var values: [Value] = []
        for try await event in self {
            values.append(event.value)
            if values.count == count { break }
        }
        return values
    }
}
