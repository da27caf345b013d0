// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@testable import ProcessHub

@Suite("Cordoning", .live)
struct CordonTests {
    private static func children(_ name: String) -> [Child] {
        (0..<30).map { Child(Tally.self, id: ChildID("\(name)-\($0)"), .init()) }
    }

    @Test("a cordoned node keeps its children, even failing or explicitly placed ones, and takes no new ones")
    func cordon() async throws {
        try await Cluster.run(2) {
            $0.processes = [Tally.self]
        } body: { cluster in
            let (hub, node) = (cluster.hubs[0], cluster.nodes[1])
            _ = try await hub.start(Self.children("old")).result.get()
            let moved = try #require(hub.knownChildren(on: "a").first?.id)
            try await hub.move(moved, to: "b")
            try await eventually { hub.knownChild(moved)?.hosts.map(\.node) == ["b"] }
            let kept = Set(hub.knownChildren(on: "b").map(\.id))
            node.cordon()
            try await eventually { cluster.hubs.allSatisfy { $0.members.last?.service == .damped } }
            #expect(cluster.hubs.allSatisfy { $0.members.map(\.serviceWord) == ["inService", "cordoned"] })
            _ = try await cluster.hubs[1].start(Self.children("new")).result.get()
            let restarted = try #require(kept.first { $0 != moved })
            let before = hub.knownChild(restarted)?.host?.epoch ?? .none
            try await hub.restart(restarted)
            try await eventually { hub.knownChild(restarted)?.host?.epoch ?? .none > before }
            #expect(Set(hub.knownChildren(on: "b").map(\.id)) == kept)
            node.uncordon()
            try await eventually { hub.knownChildren(on: "b").count > kept.count }
            #expect(hub.knownChild(moved)?.hosts.map(\.node) == ["b"])
        }
    }

    @Test("a hub stopped on one node hands over its processes with their state, and can start there again")
    func hubEnds() async throws {
        try await Cluster.run(2) {
            $0.processes = [Tally.self]
        } body: { cluster in
            let (ending, other) = (cluster.hubs[0], cluster.hubs[1])
            let children = Self.children("t")
            _ = try await ending.start(children).result.get()
            for child in children { _ = try await ending.process(child.id, as: Tally.self).add() }
            let reference = try ending.process("t-0", as: Tally.self)
            await ending.shutDown()
            try await eventually { other.members.map(\.name) == ["b"] }
            for child in children { #expect(try await other.process(child.id, as: Tally.self).value == 1) }
            #expect(await failure { _ = try await reference.value }?.code == .unknownProcess)
            #expect(await failure { _ = try await ending.start(Tally.self, id: "late", .init()) }?.code == .nodeStopped)
            let next = try Hub("h", on: ending.node) { $0.processes = [Tally.self] }
            try await eventually { next.knownChildren(on: "a").count > 5 }
            for child in children { #expect(try await next.process(child.id, as: Tally.self).value == 1) }
        }
    }
}
