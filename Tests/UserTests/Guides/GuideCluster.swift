// SPDX-License-Identifier: Apache-2.0

import Foundation
import Logging
import ProcessHub
import Synchronization
import Testing

/// A small cluster in this process, for the code of the guides.
enum GuideCluster {
    static let logger = Logger(label: "guide") { _ in SwiftLogNoOpLogHandler() }

    /// Runs nodes that find each other, with a hub on each, until `body` has ended; its hubs are in the order of the names.
    static func run(
        _ names: [NodeName], hub: (Node) throws -> Hub, body: ([Hub]) async throws -> Void
    ) async throws {
        let ports = freePorts(names.count)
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
                try await until { hub.members.count == hubs.count }
            }
            try await body(hubs)
        }
    }

    /// Waits until a condition holds, for at most two minutes.
    static func until(
        sourceLocation: SourceLocation = #_sourceLocation, _ condition: () async throws -> Bool
    ) async throws {
        let end = ContinuousClock.now + .seconds(120)
        while try await !condition() {
            try #require(ContinuousClock.now < end, "the condition never held", sourceLocation: sourceLocation)
            try await Task.sleep(for: .milliseconds(10))
        }
    }

    /// Below the ports that the system hands out, so that no other test takes one before its node listens.
    private static let nextPort = Atomic(Int.random(in: 20_000..<30_000))

    /// Ports of this machine that are free, each returned once.
    static func freePorts(_ count: Int) -> [Int] {
        #if canImport(Darwin)
            let stream = SOCK_STREAM
        #else
            let stream = Int32(SOCK_STREAM.rawValue)
        #endif
        let sockets = (0..<count).map { _ in socket(AF_INET, stream, 0) }
        defer { for socket in sockets { close(socket) } }
        return sockets.map { socket in
            var address = sockaddr_in()
            address.sin_family = sa_family_t(AF_INET)
            address.sin_addr.s_addr = inet_addr("127.0.0.1")
            while true {
                let port = nextPort.add(1, ordering: .relaxed).newValue
                address.sin_port = UInt16(port).bigEndian
                let isFree = withUnsafePointer(to: address) {
                    $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                        bind(socket, $0, socklen_t(MemoryLayout<sockaddr_in>.size)) == 0
                    }
                }
                if isFree { return port }
            }
        }
    }
}
