// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

private distributed actor Subscriber: Entity {
    var state = 0

    distributed func subscribe() async throws {
        try await schedule("invoice", after: .seconds(3_600)) { try await $0.invoice() }
    }
    distributed func visit() { state += 1 }
    distributed func invoice() throws { try context.dependency(Logbook.self).add("\(id.child)") }
    distributed func refer(_ other: Subscriber) async throws {
        try await send(to: other) { try await $0.invoice() }
    }
}

/// A later call would wake its entity and save it anew, and so repair whatever a crash has left.
@Suite("What is saved happens though nobody calls", .live)
struct NobodyCallsTests {
    private func withSubscribers(_ invoices: Logbook, _ body: (TestCluster) async throws -> Void) async throws {
        try await withTestCluster(nodes: 1, store: .shared, options: .init(callDeadline: .seconds(600))) { hub in
            hub.processes = [Subscriber.self]
            hub.allowsTransactions = true
            hub.dependencies[Logbook.self] = invoices
        } body: {
            try await body($0)
        }
    }

    @Test("a sleeper's timer fires, if its node crashes between the writes of its wake", .needs(.fullRun))
    func wake() async throws {
        let steps = try await withCrashAtEverySave(logger: GuideCluster.logger) {
            let invoices = Logbook()
            try await withSubscribers(invoices) { cluster in
                let ada = cluster.hub[Subscriber.self, "ada"]
                try await withIdempotencyKey("k") { try await ada.subscribe() }
                try await cluster.restartAll()
                // Without a key, a call that meets the crash is not repeated.
                try? await ada.visit()
                try await eventually {
                    try await cluster.advance(by: .seconds(4_000))
                    return !invoices.lines.isEmpty
                }
            }
        }
        #expect(steps.contains { $0.save > 1 && $0 == .during(save: $0.save, of: "Subscriber:ada") })
    }

    @Test("a store as it was after any write of a wake fires the sleeper's timer", .needs(.fullRun))
    func prefixes() async throws {
        let (recording, invoices) = (RecordingStore(), Logbook())
        let restores = Restores { $0.store = recording }
        try await restores.run(nodes: 1, [Subscriber.self], invoices) { cluster in
            try await cluster.hub[Subscriber.self, "ada"].subscribe()
            try await cluster.restartAll()
            let first = recording.count
            try await cluster.hub[Subscriber.self, "ada"].visit()
            for count in first...recording.count {
                let copy = await recording.copy(after: count, hasTombstones: true)
                let before = invoices.lines.count
                try await restores.restart(cluster) { $0.store = copy }
                try await eventually {
                    try await cluster.advance(by: .seconds(4_000))
                    return invoices.lines.count > before
                }
            }
        }
    }

    @Test(
        "the sends of a transaction arrive, if a node crashes between the writes that follow its commit",
        .needs(.fullRun))
    func transaction() async throws {
        let steps = try await withCrashAtEverySave(logger: GuideCluster.logger) {
            let invoices = Logbook()
            try await withSubscribers(invoices) { cluster in
                let (bob, eve) = (cluster.hub[Subscriber.self, "bob"], cluster.hub[Subscriber.self, "eve"])
                try await withIdempotencyKey("k") { try await cluster.hub.transaction { try await bob.refer(eve) } }
                try await eventually {
                    try await cluster.advance(by: .seconds(20))
                    return invoices.lines.contains("Subscriber:eve")
                }
            }
        }
        #expect(steps.contains(.during(save: 2, of: "Subscriber:bob")))
    }
}
