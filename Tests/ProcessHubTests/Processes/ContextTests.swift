// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubStores
import TestSupport
import Testing

@testable import ProcessHub

/// A process that starts, finds and stops others, and keeps its hub.
distributed actor Chief: HubProcess {
    struct Arguments: Codable, Sendable {
        /// Whom it starts before it is there itself.
        var deputy: ChildID?
    }

    private var hub: Hub?

    init(_ arguments: Arguments, actorSystem: HubActorSystem) async throws {
        self.actorSystem = actorSystem
        hub = context.hub
        if let deputy = arguments.deputy { _ = try await context.hub.start(Bench.self, id: deputy, .init(start: 7)) }
    }

    distributed func hire(_ id: ChildID) async throws -> Int {
        let bench = try await context.hub.start(Bench.self, id: id, .init(start: 8))
        return try await bench.value
    }

    distributed func staff() -> [ChildID] { hub?.knownChildren().map(\.id).sorted() ?? [] }
    distributed func dismiss(_ id: ChildID) async throws { try await context.hub.stop(id) }
}

@Suite("ProcessContext", .live)
struct ContextTests {
    private func withHub(_ body: @escaping @Sendable (Hub) async throws -> Void) async throws -> WeakNode {
        let node = testNode("a")
        let hub = try Hub("h", on: node) { $0.processes = [Bench.self, Chief.self] }
        try await running(node) { try await body(hub) }
        return WeakNode(node: node)
    }

    private struct WeakNode { weak var node: Node? }

    @Test("a process starts, finds and stops others through its hub, from its initializer on")
    func others() async throws {
        _ = try await withHub { hub in
            let chief = try await hub.start(Chief.self, id: "chief", .init(deputy: "deputy"))
            let value = try await hub.process("deputy", as: Bench.self).value
            #expect(value == 7)
            #expect(try await chief.hire("clerk") == 8)
            #expect(try await chief.staff() == ["chief", "clerk", "deputy"])
            try await chief.dismiss("deputy")
            #expect(hub.knownChild("deputy") == nil)
            await #expect(throws: RemoteError.self) { try await chief.dismiss("deputy") }
        }
    }

    @Test("a process that retains its hub does not retain a node that has left")
    func memory() async throws {
        let gone = try await withHub { hub in _ = try await hub.start(Chief.self, id: "chief", .init()) }
        try await eventually { gone.node == nil }
    }

    private struct WeakHub {
        weak var runtime: HubRuntime?
        /// Every service and each of their tasks retains these.
        weak var parts: HubParts?
    }

    @Test("a hub that has ended is freed with its services and their tasks, while its node runs on")
    func endedHub() async throws {
        let node = testNode("a")
        try await running(node) {
            func use() async throws -> WeakHub {
                let hub = try Hub("h", on: node) {
                    ($0.processes, $0.store) = ([Bench.self, Chief.self], MemoryStore())
                }
                _ = try await hub.start(Chief.self, id: "chief", .init())
                _ = await hub.signingSecret()
                await hub.shutDown()
                return WeakHub(runtime: hub.runtime, parts: hub.runtime.parts)
            }
            let gone = try await use()
            try await eventually { gone.runtime == nil && gone.parts == nil }
        }
    }

    @Test("the hub of an actor created outside any hub is empty and refuses operations")
    func unplaced() async throws {
        let node = testNode("a")
        let chief = try await Chief(.init(), actorSystem: node.actorSystem)
        let staff = await chief.whenLocal { $0.staff() }
        #expect(staff == [])
        let error = await failure { try await chief.whenLocal { try await $0.hire("clerk") } }
        #expect(error?.code == .nodeStopped && error?.outcome == .notExecuted)
    }
}
