// SPDX-License-Identifier: Apache-2.0

import HubCore
import HubTransport
import TestSupport
import Testing

@testable import ProcessHub

/// Hooks on several nodes, while one joins, leaves or is lost.
@Suite("Hooks on several nodes", .serialized, .live)
struct HookClusterTests {
    private static let ids = (0..<60).map { ChildID("c-\($0)") }
    private static let children = ids.map { Child(Bench.self, id: $0, .init()) }

    /// The keys that speak of members and of places, from the first of these on, and each once.
    private static func outline(_ journal: Journal, since first: String) -> [String] {
        var lines: [String] = []
        for entry in journal.entries.drop(while: { $0 != first }) {
            let words = entry.split(separator: " ")
            let isOfMember = words[0].contains("Cluster") || words[0].contains("Nodes") || words[0] == "lockChanged"
            let line = isOfMember ? entry : "\(words[0])"
            if !lines.contains(line) { lines.append(line) }
        }
        return lines
    }

    /// Whether these come in this order, whatever stands between them.
    private static func isInOrder(_ lines: [String], in all: [String]) -> Bool {
        let places = lines.map { all.firstIndex(of: $0) ?? -1 }
        return !places.contains(-1) && places == places.sorted()
    }

    @Test("a hook on each key, during a join and a leave")
    func joinAndLeave() async throws {
        for _ in 0..<3 { if try await isJoinAndLeaveToldInOrder() { return } }
        Issue.record("the nodes lost each other each time")
    }

    /// - Returns: whether that was all that happened: on a machine with much to do nodes of one process may lose each other.
    private func isJoinAndLeaveToldInOrder() async throws -> Bool {
        let isAll = Flag()
        let journal = Journal()
        let hasLost = { @Sendable in journal.entries.contains("preClusterLeave b") }
        try await Cluster.run(2) { cluster in
            let hub = cluster.hubs[0]
            _ = try await hub.start(Self.children).result.get()
            try await cluster.agree(on: Set(Self.ids))
            try hub.addHooks(EveryKey.hooks(journal))
            let node = testNode("z", discovery: .seeds([try await cluster.nodes[0].whenListening()]))
            let joining = try Hub("h", on: node) { $0.processes = [Bench.self, Other.self, Subject.self] }
            try await running(node) {
                try await eventually { joining.knownChildren(on: "z").count > 10 }
                try await eventually { journal.entries.contains("postNodesRedistribution z joined") }
                let lines = Self.outline(journal, since: "preClusterJoin z")
                if hasLost() { return }
                let order = ["preClusterJoin z", "postClusterJoin z", "preNodesRedistribution z joined"]
                #expect(Self.isInOrder(order + ["postNodesRedistribution z joined"], in: lines), "\(lines)")
                let moves = ["preChildrenRedistribution", "deactivated", "childrenMigrated"]
                #expect(Self.isInOrder(order + moves, in: lines), "\(lines)")
                #expect(Set(lines).isSuperset(of: ["registryRemoved", "registryInserted"]), "\(lines)")
            }
            try await eventually { journal.entries.contains("postClusterLeave z") }
            let lines = Self.outline(journal, since: "preClusterLeave z")
            if hasLost() { return }
            let order = ["preClusterLeave z", "preNodesRedistribution z left", "postNodesRedistribution z left"]
            #expect(Self.isInOrder(order + ["postClusterLeave z"], in: lines), "\(lines)")
            isAll.set()
        }
        return isAll.isSet
    }

    @Test("a hook on each key, while a node is lost", .needs(.fullRun))
    func crash() async throws {
        let journal = Journal()
        try await Cluster.run(3) { cluster in
            _ = try await cluster.hubs[0].start(Self.children).result.get()
            try await cluster.agree(on: Set(Self.ids))
            try cluster.hubs[0].addHooks(EveryKey.hooks(journal))
            await cluster.hubs[2].crash()
            try await Cluster(hubs: Array(cluster.hubs.prefix(2))).agree(on: Set(Self.ids))
            try await eventually { journal.entries.contains("postClusterLeave c") }
            let lines = Self.outline(journal, since: "preClusterLeave c")
            let order = [
                "preClusterLeave c", "preNodesRedistribution c left", "preChildrenRedistribution", "activated",
                "processStartups", "postNodesRedistribution c left", "postClusterLeave c",
            ]
            #expect(Self.isInOrder(order, in: lines), "\(lines)")
            let starts = ["preChildrenStart", "alter", "postChildrenStart", "activated"]
            #expect(Self.isInOrder(starts, in: lines), "\(lines)")
            #expect(journal.entries.contains { $0.hasPrefix("alter ") && $0.hasSuffix(" failover") })
            #expect(journal.entries.contains { $0.hasPrefix("registryRemoved ") && $0.hasSuffix(" c") })
        }
    }

    @Test("a child is altered on each node that it moves to")
    func alterOnMove() async throws {
        try await Cluster.run(2) {
            $0.processes = [Bench.self]
            $0.hooks = [
                .alter(id: "cause") { child, cause in
                    try child.changeArguments(of: Bench.self) { $0.start += cause == .move ? 10 : 1 }
                }
            ]
        } body: { cluster in
            let bench = try await cluster.hubs[0].start(Bench.self, id: "c", .init())
            #expect(try await bench.value == 1)
            let host = try #require(cluster.hubs[0].knownChild("c")?.host?.node)
            try await cluster.hubs[0].move("c", to: host == "a" ? "b" : "a")
            #expect(try await bench.value == 10)
        }
    }
}
