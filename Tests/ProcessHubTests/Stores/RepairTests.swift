// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import TestSupport
import Testing

@testable import ProcessHub

@Suite("Edits, and the states that edits and restores replace", .live)
struct RepairTests {
    distributed actor Vault: Entity, Journaled, Publishing {
        typealias Event = Int
        var state = 0

        distributed var gold: Int { state }

        distributed func add(_ amount: Int) throws { try record(amount) }
        distributed func addLater() async throws {
            try await schedule("t", after: .seconds(60)) { try await $0.add(1) }
        }
        distributed func pay(_ other: Vault) async throws { try await send(to: other) { try await $0.add(5) } }

        func apply(_ change: Int) {
            state += change
            publish(change)
        }
    }

    distributed actor Page: Entity {
        struct State: Codable {
            var views = 0
            var prices = [Decimal(150) / 100, Decimal(25) * 4, Decimal(1) / 3, Decimal(5) - 5, 19.99]
            var tags: Set = ["a", "b", "c"]
            var made = Date()
            var link: URL?
        }

        var state = State()

        distributed func link(to path: String, from base: String) {
            state.link = URL(string: path, relativeTo: URL(string: base))
        }
    }

    distributed actor Gauge: Entity {
        struct TooHigh: Error {}
        var state = 0

        distributed func raise() { state += 1 }
        func alterHandoverState(_ received: Int) throws {
            guard received < 100 else { throw TooHigh() }
            state = received
        }
    }

    @Test("an edit that fails leaves no replaced state")
    func failedEdit() async throws {
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = [Gauge.self]
        } body: { cluster in
            try await cluster.hub[Gauge.self, "g"].raise()
            await #expect(throws: HubError.self) {
                _ = try await cluster.hub.edit("Gauge:g", of: Gauge.kind, StateEdit(["": "100"]))
            }
            try await eventually { cluster.hub.replacedStates().isEmpty }
            _ = try await cluster.hub.edit("Gauge:g", of: Gauge.kind, StateEdit(["": "99"]))
            try await cluster.restartAll()
            #expect(cluster.hub.replacedStates().count == 1)
        }
    }

    private func run(on store: TestStore, _ body: @escaping @Sendable (TestCluster) async throws -> Void) async throws {
        try await withTestCluster(
            nodes: 2, store: store, configure: { $0.processes = [Vault.self, Page.self] }, body: body)
    }

    @Test(
        "an edit outlasts a crash, and neither it nor its undoing touches timers, keys or sends", .needs(.fullRun),
        arguments: [TestStore.shared, .perNode])
    func edits(store: TestStore) async throws {
        try await run(on: store) { cluster in
            var ada: Vault { cluster.hub[Vault.self, "ada"] }
            try await withIdempotencyKey("k") { try await ada.add(10) }
            try await ada.addLater()
            try await cluster.hub.backupSite.pauseDeliveries(.begin, of: cluster.hub.id, for: 1)
            try await ada.pay(cluster.hub[Vault.self, "bob"])
            _ = try await cluster.hub.edit("Vault:ada", of: Vault.kind, StateEdit(["": "100"]))
            #expect(try await cluster.hub.pending(of: "Vault:ada").sendCount == 1)
            try await cluster.restartAll(crashing: true)
            try await withIdempotencyKey("k") { try await ada.add(10) }
            try await cluster.advance(by: .seconds(70))
            #expect(try await ada.gold == 101)

            try await cluster.hub.restore(try #require(cluster.hub.replacedStates().first))
            try await cluster.advance(by: .seconds(70))
            #expect(try await [ada.gold, cluster.hub[Vault.self, "bob"].gold] as [Int] == [10, 5])
            #expect(try await cluster.hub.read(try #require(cluster.hub.replacedStates().last), as: Vault.self) == 101)
            #expect(cluster.hub.forkedStates().isEmpty)

            try await cluster.hub.erase(Vault.self, "ada")
            try await cluster.restartAll(crashing: true)
            #expect(cluster.hub.replacedStates().isEmpty)
        }
    }

    @Test("an edit that would change another value unseen is refused")
    func lossy() async throws {
        try await run(on: .shared) { cluster in
            try await cluster.hub[Page.self, "p"].link(to: "https://example.com/a", from: "")
            _ = try await cluster.hub.edit("Page:p", of: Page.kind, StateEdit(["views": "1"]))
            try await cluster.hub[Page.self, "p"].link(to: "a", from: "https://example.com/")
            let error = await #expect(throws: HubError.self) {
                _ = try await cluster.hub.edit("Page:p", of: Page.kind, StateEdit(["views": "2"]))
            }
            #expect(error?.message.contains("JSON would change") == true)
        }
    }

    @Test("replaced states have room up to their number and their size")
    func room() throws {
        let hub = try Hub("h", on: Node(name: "a")) { ($0.processes, $0.store) = ([Vault.self], .memory) }
        var room = hub.runtime.durability.driver.inspect { $0.room(for: .restore) }
        let sizes = [Limits.replacedStates.bytes + 1] + Array(repeating: 1, count: Limits.replacedStates.count + 1)
        let refused = sizes.indices.filter { !room.take(sizes[$0]) }
        #expect(refused == [0, sizes.count - 1])
    }

    @Test("an edit ends a stream that began with a snapshot, and costs other readers no event")
    func readers() async throws {
        try await run(on: .shared) { cluster in
            let ada = cluster.hub[Vault.self, "ada"]
            var live = try await ada.subscribe { try await $0.gold }.events.makeAsyncIterator()
            try await ada.add(1)
            _ = try await cluster.hub.edit("Vault:ada", of: Vault.kind, StateEdit(["": "100"]))
            try await ada.add(2)
            #expect(try await live.next()?.value == 1)
            let error = await #expect(throws: HubError.self) { _ = try await live.next() }
            #expect(error?.code == .rewound)
            var all = ada.events(after: .start).makeAsyncIterator()
            #expect(try await [all.next()?.value, all.next()?.value] == [1, 2])
        }
    }

    @Test(
        "a restore sets aside what it changes or removes, and that comes back with its keys", .needs(.fullRun),
        arguments: [TestStore.shared, .perNode])
    func restores(store: TestStore) async throws {
        let file = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
        defer { try? FileManager.default.removeItem(atPath: file) }
        try await run(on: store) { cluster in
            let hub = cluster.hub
            func buy(_ name: String) async throws {
                try await withIdempotencyKey("k") { try await hub[Vault.self, name].add(10) }
            }
            for name in ["asleep", "awake", "same"] { try await hub[Vault.self, name].add(1) }
            try await hub.backup(to: file)
            try await buy("asleep")
            try await cluster.advance(by: .seconds(300))
            for name in ["awake", "new"] { try await buy(name) }
            try await hub.restoreBackup(from: file, options: .init(existing: .overwrite, removesOthers: true))
            #expect(try await hub[Vault.self, "awake"].gold == 1)
            #expect(hub.replacedStates().map(\.child) == ["Vault:asleep", "Vault:awake", "Vault:new"])

            for state in hub.replacedStates() { try await hub.restore(state) }
            for name in ["asleep", "awake", "new"] { try await buy(name) }
            try await cluster.restartAll(crashing: true)
            for (name, gold) in ["asleep": 11, "awake": 11, "new": 10] {
                #expect(try await cluster.hub[Vault.self, name].gold == gold)
            }
        }
    }
}
