// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import Synchronization
import TestSupport
import Testing

/// What the test and the processes share, so that the test need not call, and so wake, any of them.
private final class Track: Sendable {
    struct Closed: Error {}

    let isClosed = Atomic(false)
    let refusals = Atomic(0)
    let arrivals = Atomic(0)

    var count: Int { arrivals.load(ordering: .relaxed) }
}

private distributed actor Finisher: HubProcess {
    init(_: NoArguments, actorSystem: HubActorSystem) async throws {
        self.actorSystem = actorSystem
        let track = try context.dependency(Track.self)
        guard track.isClosed.load(ordering: .relaxed) else { return }
        track.refusals.add(1, ordering: .relaxed)
        throw Track.Closed()
    }

    distributed func arrive(after time: Duration) async throws {
        try await Task.sleep(for: time)
        try context.dependency(Track.self).arrivals.add(1, ordering: .relaxed)
    }
}

private distributed actor Sprinter: Entity {
    var state = 0

    distributed func start(taking time: Duration) async throws {
        try await send(to: context.hub.process("f", as: Finisher.self, orStart: .init())) {
            try await $0.arrive(after: time)
        }
    }
}

@Suite("A test cluster that settles", .live)
struct SettleTests {
    enum Delay: CaseIterable { case slowStep, missedReceiver, crashedSender }

    @Test("settle() returns only when a send has arrived", .needs(.fullRun), arguments: Delay.allCases)
    func send(delay: Delay) async throws {
        let track = Track()
        track.isClosed.store(delay != .slowStep, ordering: .relaxed)
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = [Sprinter.self, Finisher.self]
            $0.dependencies[Track.self] = track
        } body: { cluster in
            try await cluster.hub[Sprinter.self, "s"].start(taking: delay == .slowStep ? .milliseconds(2_300) : .zero)
            if delay != .slowStep { try await eventually { track.refusals.load(ordering: .relaxed) > 0 } }
            if delay == .crashedSender { try await cluster.crash("a") }
            track.isClosed.store(false, ordering: .relaxed)
            if delay == .crashedSender { try await cluster.restart("a") }
            try await cluster.settle()
            #expect(track.count == 1)
        }
    }
}
