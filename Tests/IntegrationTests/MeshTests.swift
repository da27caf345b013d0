// SPDX-License-Identifier: Apache-2.0

import DemoProcesses
import Foundation
import Logging
import ProcessHub
import TestSupport
import Testing

@testable import phub

/// Nodes as containers run them: they listen on every address, with certificates, and know one other.
@Suite("Nodes that listen on every address", .needs(.fullRun), .serialized, .live)
struct MeshTests {
    private static let certificates = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .appending(path: "HubTransportTests/Certificates")

    private static func file(_ name: String) -> String { certificates.appending(path: name).path }

    private static func hub(_ name: String, in town: Town, seed: String) throws -> Hub {
        let node = Node(
            name: NodeName(name), listen: .address("0.0.0.0", 0), discovery: .seeds([seed]),
            cluster: ClusterName(town.cluster),
            tls: TLS(
                certificateChain: file("\(name).pem"), privateKey: file("\(name).key"), authority: file("ca.pem")),
            callDeadline: .seconds(120), logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        return try Hub("h", on: node) { $0.processes = [Counter.self] }
    }

    /// Each hub starts children; afterwards all of them run once, and each hub calls all.
    private static func work(_ hubs: [Hub], _ round: String, known: [ChildID]) async throws -> [ChildID] {
        var ids = known
        for hub in hubs {
            let new = (0..<10).map { ChildID("\(hub.node.name)-\(round)-\($0)") }
            for id in new { _ = try await hub.start(Counter.self, id: id, .init()) }
            ids += new
        }
        try await eventually("each of \(ids.count) children runs once, as all see it") {
            hubs.allSatisfy { hub in
                let children = hub.knownChildren()
                return Set(children.map(\.id)) == Set(ids) && children.allSatisfy { $0.hosts.count == 1 }
            }
        }
        for id in ids {
            let before = try await hubs[0].process(id, as: Counter.self).value()
            var sums: [Int] = []
            for hub in hubs { sums.append(try await hub.process(id, as: Counter.self).increment(by: 1)) }
            #expect(sums == hubs.indices.map { before + 1 + $0 }, "\(id) in the \(round) round")
        }
        return ids
    }

    @Test("four nodes with one seed work as one cluster, even after the seed is killed")
    func seedKilled() async throws {
        let town = Town()
        let seed = try await RunningNode(
            "a", in: town,
            ["--listen", "0.0.0.0:0", "--cert", Self.file("a.pem"), "--key", Self.file("a.key"), "--ca"]
                + [Self.file("ca.pem")])
        let port = try #require(try await seed.address().split(separator: ":").last)
        let hubs = try ["b", "c", "d"].map { try Self.hub($0, in: town, seed: "127.0.0.1:\(port)") }
        try await withThrowingTaskGroup(of: Void.self) { group in
            for hub in hubs { group.addTask { try await hub.node.run() } }
            defer { for hub in hubs { hub.node.leave() } }
            func agree(on names: [NodeName]) async throws {
                try await eventually("\(names) are members everywhere") {
                    hubs.allSatisfy { $0.node.members.map(\.name) == names }
                }
            }
            try await agree(on: ["a", "b", "c", "d"])
            let ids = try await Self.work(hubs, "early", known: [])
            seed.send(SIGKILL)
            try await agree(on: ["b", "c", "d"])
            _ = try await Self.work(hubs, "late", known: ids)
            for hub in hubs { hub.node.leave() }
            try await group.waitForAll()
        }
    }
}
