// SPDX-License-Identifier: Apache-2.0

import Distributed
import TestSupport
import Testing

@testable import ProcessHub

/// Waits for its copies, and needs a moment to take up its role.
distributed actor Steward: Replicated {
    static var replication: CopyPace { .synchronous }
    private var count = 0
    private var role: Role?
    private var bodies = 0
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func add() { count += 1 }
    distributed func isToldActive() -> Bool { role == .active }
    distributed func bodyCount() -> Int { bodies }

    func run() { bodies += 1 }
    func roleChanged(to role: Role) async {
        try? await Task.sleep(for: .milliseconds(50))
        self.role = role
    }

    func prepareHandoverState() -> Int { count }
    func alterHandoverState(_ received: Int) { count = received }
}

@Suite("Calls of a process with copies", .live)
struct CopiedCallTests {
    @Test("a synchronous kind replies only once its state is stored, even to reads of the nearest copy")
    func waitsForStore() async throws {
        let disk = Disk(isShared: true)
        try await Cluster.run(1) {
            $0.processes = [Steward.self]
            $0.store = disk
        } body: { cluster in
            let steward = try await cluster.hubs[0].start(Steward.self, id: "s")
            disk.set(isAway: true)
            defer { disk.set(isAway: false) }
            let called = await failure { try await steward.add() }
            let read = await failure { try await steward.read { try await $0.add() } }
            #expect(called?.outcome == .unknown && read?.outcome == .unknown)
        }
    }

    @Test("an instance that moved is told its role before its first call")
    func roleFirst() async throws {
        try await Cluster.run(2) {
            $0.processes = [Steward.self]
            $0.redundancy = .replicated(2)
        } body: { cluster in
            let steward = try await cluster.hubs[0].start(Steward.self, id: "s")
            for node in cluster.nodes {
                try await cluster.hubs[0].move("s", to: node.name)
                #expect(try await steward.isToldActive())
            }
        }
    }
}
