// SPDX-License-Identifier: Apache-2.0

import Distributed
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

/// Records the epoch under which each of its instances would save in `terminate`.
distributed actor LastWriter: Replicated {
    struct Refusal: Error {}
    static let epochs = Mutex<[ChildID: [Epoch]]>([:])
    private let movable: Bool

    init(_ movable: Bool, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        self.movable = movable
    }

    func prepareHandoverState() -> Int { 0 }
    func alterHandoverState(_ received: Int) throws { if !movable { throw Refusal() } }
    distributed func ping() {}

    func terminate(_ reason: TerminationReason) {
        let (child, epoch) = (context.id.child, context.epoch)
        Self.epochs.withLock { $0[child, default: []].append(epoch) }
    }
}

@Suite("Epochs in terminate", .live)
struct TerminationEpochTests {
    @Test("a passive replica terminates without an epoch, so it cannot fence the active instance")
    func replica() async throws {
        try await Cluster.run(2) {
            ($0.processes, $0.redundancy) = ([LastWriter.self], .replicated(2))
        } body: { cluster in
            let hub = cluster.hubs[0]
            try await hub.start(LastWriter.self, id: "copied", true).ping()
            try await eventually {
                cluster.hubs.contains { $0.runtime.durability.standbys.isReady("copied") }
            }
            let active = try #require(hub.knownChild("copied")?.host?.epoch)
            try await hub.stop("copied")
            try await eventually { LastWriter.epochs.withLock { $0["copied"]?.count } == 2 }
            #expect(LastWriter.epochs.withLock { $0["copied"]?.sorted() } == [Epoch.none, active])
        }
    }

    @Test("the target of a failed move terminates without an epoch")
    func target() async throws {
        try await Cluster.run(2) {
            $0.processes = [LastWriter.self]
        } body: { cluster in
            let hub = cluster.hubs[0]
            try await hub.start(LastWriter.self, id: "fixed", false)
            let other: NodeName = hub.knownChild("fixed")?.host?.node == "a" ? "b" : "a"
            _ = await failure { try await hub.move("fixed", to: other, deadline: .seconds(1)) }
            try await eventually { LastWriter.epochs.withLock { $0["fixed"] } != nil }
            #expect(LastWriter.epochs.withLock { $0["fixed"]?.first } == Epoch.none)
            try await hub.stop("fixed")
        }
    }
}
