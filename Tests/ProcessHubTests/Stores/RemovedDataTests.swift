// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubCore
import HubTesting
import HubWire
import TestSupport
import Testing

@testable import ProcessHub

@Suite("Data that an entity has removed", .live)
struct RemovedDataTests {
    struct Texts: Codable { var note = "", pin = "" }

    distributed actor Card: Entity {
        static var idle: Duration { .seconds(60) }
        static var secretProperties: [String] { ["pin"] }
        var state = Texts()

        distributed func set(_ note: String, _ pin: String) { state = Texts(note: note, pin: pin) }
        distributed func echo(_ text: String) -> String { text }
        distributed func tell(_ text: String) async throws {
            try await send(to: context.hub[Diary.self, "other"]) { try await $0.ignore(text) }
        }
    }

    distributed actor Diary: Entity, Journaled {
        typealias Change = Texts
        static var idle: Duration { .seconds(60) }
        static var secretProperties: [String] { ["pin"] }
        var state = Texts()

        func apply(_ change: Texts) { state = change }
        distributed func set(_ note: String, _ pin: String) throws { try record(Texts(note: note, pin: pin)) }
        distributed func ignore(_ text: String) {}
        distributed func pin() -> String { state.pin }
    }

    private static func kinds(_ configuration: inout HubConfiguration) {
        configuration.processes = [Card.self, Diary.self]
    }

    /// Whether a state or a chunk in any node's store has the text.
    private func has(_ text: String, _ cluster: TestCluster) async throws -> Bool {
        var records: [StoredRecord] = []
        for node in cluster.nodes {
            let store = try cluster.hub(on: node).runtime.ownStorage.store
            records += try await store.states(of: cluster.hub.id, after: nil, limit: 99)
            records += try await store.children(of: StoredForm.chunks(of: cluster.hub.id), after: nil, limit: 99)
        }
        return records.contains { Data($0.value).range(of: Data(text.utf8)) != nil }
    }

    @Test(
        "no backup has it, and it leaves the store at a sleep or after a crash", .needs(.fullRun),
        arguments: [(TestStore.shared, false), (.shared, true), (.perNode, false)])
    func leaves(store: TestStore, crashes: Bool) async throws {
        let file = FileManager.default.temporaryDirectory.appending(path: "removed-\(UUID())")
        defer { try? FileManager.default.removeItem(at: file) }
        try await withTestCluster(nodes: 2, store: store, configure: Self.kinds) { cluster in
            let (card, diary) = (cluster.hub[Card.self, "a"], cluster.hub[Diary.self, "a"])
            _ = try await withIdempotencyKey("k") { try await card.echo(String(repeating: "x", count: 9_000)) }
            for number in 1...6 { try await card.set("\(number)", "<first pin>") }
            try await card.set("7", "new")
            try await eventually { try await !has("<first pin>", cluster) }
            for number in 1...6 { try await card.set("<old \(number)>", "new") }
            try await card.tell("<old send>")
            for pin in ["first", "<old pin>", "last"] { try await diary.set("", pin) }
            try await cluster.advance(by: .seconds(1))
            try await card.set("current", "new")
            let removed = ["<old 6>", "<old send>", "<old pin>"]
            for text in removed { #expect(try await has(text, cluster), "\(text)") }

            try await cluster.hub.backup(to: file.path)
            for text in removed { #expect(try Data(contentsOf: file).range(of: Data(text.utf8)) == nil, "\(text)") }
            if crashes { try await cluster.restartAll(crashing: true) }
            try await cluster.advance(by: .seconds(crashes ? 601 : 200))
            try await eventually { try await !has("<old", cluster) }
            try await cluster.hub.restoreBackup(from: file.path, options: RestoreOptions(existing: .overwrite))
            #expect(try await cluster.hub[Diary.self, "a"].pin() == "last")
        }
    }

    @Test("the search of the store cleans a sleeper that an earlier release has left")
    func earlierRelease() async throws {
        try await withTestCluster(nodes: 1, store: .shared, configure: Self.kinds) { cluster in
            _ = try await withIdempotencyKey("k") { try await cluster.hub[Card.self, "a"].set("", "<old pin>") }
            try await cluster.restartAll()
            let runtime = try cluster.hub(on: "a").runtime
            let (storage, id) = (try runtime.ownStorage, cluster.hub[Card.self, "a"].id.child)
            var copy = try #require(try await storage.load([id])[id])
            let later = SystemStateChange.state(version: 1, try ValueEncoder().encode(Texts(pin: "<new pin>")))
            copy.state.append(try FramedStateForm.frame(of: [later], after: #require(copy.state.position).hash))
            copy.number += 1
            let write = StoreWrite(.state(id), version: copy.version, value: try StoredForm.bytes(of: copy, at: 0))
            try #require(try await storage.store.delete([storage.writer.record(write)]))
            _ = try await storage.store.write([storage.writer.record(write)])
            try #require(try await has("<new pin>", cluster))

            try await runtime.tidier.searchTimerEntries(in: storage)
            try await eventually { try await !has("<old pin>", cluster) }
            #expect(try await has("<new pin>", cluster))
        }
    }
}
