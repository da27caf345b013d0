// SPDX-License-Identifier: Apache-2.0

import ProcessHub
import TestEtcd
import TestSupport
import Testing

@Suite("Connecting by hand", .live)
struct ConnectTests {
    private typealias Cart = GettingStartedGuide.Cart

    private func node(_ name: NodeName, port: Int = 0) -> Node {
        Node(name: name, listen: .loopback(port), callDeadline: .seconds(30), logger: GuideCluster.logger)
    }

    @Test("nodes without seeds form a cluster, whether they connect before they run, or before the other does")
    func cluster() async throws {
        let ports = try EtcdServer.freePorts(3).map(Int.init)
        let addresses = ports.map { "127.0.0.1:\($0)" }
        let nodes = zip(["a", "b", "c"], ports).map { node($0, port: $1) }
        let hubs = try nodes.map { try Hub("shop", on: $0) { ($0.processes, $0.store) = ([Cart.self], .memory) } }
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { for node in nodes { node.leave() } }
            group.addTask { try await nodes[0].run() }
            _ = try await hubs[0].start(Cart.self, id: "ada").add("tea")
            // Its own address, and twice that of a node that does not run yet.
            for place in [0, 2, 2] { try nodes[0].connect(to: addresses[place]) }
            try nodes[1].connect(to: addresses[0])
            group.addTask { try await nodes[1].run() }
            try await nodes[1].whenReady()
            #expect(hubs[1].knownChild("ada") != nil, "it joined before it became ready")
            group.addTask { try await nodes[2].run() }
            try await eventually { hubs.allSatisfy { $0.members.count == 3 && $0.knownChild("ada") != nil } }
            #expect(try await hubs[2].process("ada", as: Cart.self).contents == ["tea"])
        }
    }

    @Test("a node tells the port that the system chose for it")
    func anyPort() async throws {
        let nodes = [node("a"), node("b")]
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { for node in nodes { node.leave() } }
            for node in nodes { group.addTask { try await node.run() } }
            let address = try await nodes[0].whenListening()
            try nodes[1].connect(to: address)
            try await eventually { nodes.allSatisfy { $0.members.count == 2 } }
        }
    }

    /// The node never runs, so nothing is dialed.
    @Test(
        "an address that cannot work is refused with the reason",
        arguments: [
            ("", "host:port"), ("b", "host:port"), ("b@localhost", "host:port"), ("127.0.0.1:0", "host:port"),
            ("127.0.0.1:65536", "host:port"), ("::1:7946", "host:port"), ("0.0.0.0:7946", "wildcard"),
            ("b.invalid:7946", "needs TLS"),
        ])
    func refusals(address: String, reason: String) {
        let error = #expect(throws: HubError.self) { try node("a").connect(to: address) }
        #expect(error?.code == .invalidConfiguration && error?.outcome == .notExecuted)
        #expect(error?.message.contains(reason) == true)
    }

    /// The node never runs, so nothing is dialed.
    @Test("a node refuses more seeds than it can keep, and counts each address once")
    func limit() throws {
        let node = node("a")
        for port in Array(1...256) + [1] { try node.connect(to: "127.0.0.1:\(port)") }
        let error = #expect(throws: HubError.self) { try node.connect(to: "127.0.0.1:257") }
        #expect(error?.message.contains("at most 256") == true)
    }

    @Test("a node that has left connects to nobody")
    func late() async throws {
        let port = Int(try EtcdServer.freePorts(1)[0])
        let node = node("a", port: port)
        node.leave()
        try await node.run()
        let error = #expect(throws: HubError.self) { try node.connect(to: "127.0.0.1:\(port)") }
        #expect(error?.code == .nodeStopped)
    }
}
