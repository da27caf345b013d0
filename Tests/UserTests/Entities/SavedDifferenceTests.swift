// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import ProcessHub
import TestSupport
import Testing

private distributed actor Forum: Entity {
    struct State: Codable { var posts: [String] = [], pin = "" }

    static var idle: Duration { .seconds(120) }
    static var secretProperties: [String] { ["pin"] }
    var state = State()

    distributed func post(_ text: String) { state.posts.append(text) }
    distributed func remove(_ text: String) { state.posts.removeAll { $0 == text } }
    distributed func lock(with pin: String) { state.pin = pin }
    distributed func count() -> Int { state.posts.count }

    distributed func post(_ text: String, andTo other: String) async throws {
        state.posts.append(text)
        try await include(context.hub[Forum.self, other]) { try await $0.post(text) }
    }
}

private struct OwnStore: HubStore {
    let base: MemoryStore

    var isShared: Bool { true }

    func write(_ records: [StoredRecord]) -> Set<StoredRecord.Key> { base.write(records) }
    func delete(_ records: [StoredRecord]) async -> Bool { await base.delete(records) }
    func read(_ keys: [StoredRecord.Key]) -> [StoredRecord] { base.read(keys) }

    func children(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
        base.children(of: hub, after: last, limit: limit)
    }

    func states(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
        base.states(of: hub, after: last, limit: limit)
    }
}

/// A cluster with one large forum, from which a marker was removed.
private struct Stage {
    static let marker = "<marker>"
    let cluster: TestCluster
    let store: MemoryStore

    var forum: Forum { cluster.hub[Forum.self, "a"] }

    static func run(size: Int = 20_000, transacts: Bool = false, _ body: (Stage) async throws -> Void) async throws {
        let store = MemoryStore()
        try await withTestCluster(nodes: 2) {
            ($0.processes, $0.store) = ([Forum.self], store)
            $0.allowsTransactions = transacts
        } body: { cluster in
            let stage = Stage(cluster: cluster, store: store)
            try await eventually { try cluster.nodes.allSatisfy { try cluster.hub(on: $0).isFullyDeployed } }
            try await stage.forum.lock(with: "<first pin>")
            for text in [marker, String(repeating: "x", count: size)] { try await stage.forum.post(text) }
            for number in 1...8 { try await stage.forum.post("\(number)") }
            try await stage.forum.remove(marker)
            try #require(try await stage.withDifferences() == 1 && stage.has(marker))
            try await body(stage)
        }
    }

    func has(_ text: String) -> Bool { store.has(text, in: cluster.hub.id) }

    func withDifferences() async throws -> Int {
        let report = try await Hub.checkRelease(cluster.hub.id) { ($0.processes, $0.store) = ([Forum.self], store) }
        return report.description.firstMatch(of: /Saved as differences: (\d+)/).flatMap { Int($0.1) } ?? 0
    }

    func expectWhole(posts: Int = 9) async throws {
        try await eventually { !has(Self.marker) }
        #expect(try await withDifferences() == 0)
        #expect(try await forum.count() == posts)
    }
}

@Suite("An entity that saves differences", .live)
struct SavedDifferenceTests {
    @Test(
        "a store that may limit its records gets differences only on request, and any store none if they are off",
        arguments: [(true, nil), (true, true), (false, false)] as [(Bool, Bool?)])
    func choice(isOwnStore: Bool, choice: Bool?) async throws {
        let store = MemoryStore()
        try await withTestCluster(nodes: 1) {
            ($0.processes, $0.store) = ([Forum.self], isOwnStore ? OwnStore(base: store) : store)
            if let choice { $0.savesDifferences = choice }
        } body: { cluster in
            let stage = Stage(cluster: cluster, store: store)
            try await eventually { cluster.hub.isFullyDeployed }
            try await stage.forum.post(String(repeating: "x", count: 20_000))
            for number in 1...8 { try await stage.forum.post("\(number)") }
            #expect(try await stage.withDifferences() == (choice == true ? 1 : 0))
        }
    }

    @Test("removed data leaves the store when the entity sleeps")
    func sleep() async throws {
        try await Stage.run { stage in
            try await stage.cluster.advance(by: .seconds(200))
            try await stage.expectWhole()
        }
    }

    @Test("removed data leaves the store within ten minutes, although the entity stays awake")
    func deadline() async throws {
        try await Stage.run { stage in
            for minute in 1...10 {
                #expect(try await stage.forum.count() == 9 && (minute > 8 || stage.has(Stage.marker)))
                try await stage.cluster.advance(by: .seconds(60))
            }
            try await stage.expectWhole()
        }
    }

    @Test("it is written whole when its node leaves, and at a shutdown", arguments: [false, true])
    func ending(isShutdown: Bool) async throws {
        try await Stage.run { stage in
            if isShutdown { try await stage.cluster.restartAll() }
            if !isShutdown { try await stage.cluster.leave(stage.cluster.host(of: stage.forum.id.child)) }
            try await stage.expectWhole()
        }
    }

    @Test("after a crash it loses nothing, and is written whole although nobody calls it")
    func crash() async throws {
        try await Stage.run { stage in
            try await stage.cluster.restartAll(crashing: true)
            try await stage.cluster.advance(by: .seconds(601))
            try await stage.expectWhole()
        }
    }

    @Test("a replaced secret leaves the store at once")
    func secret() async throws {
        try await Stage.run { stage in
            try await stage.forum.lock(with: "<second pin>")
            try await eventually { !stage.has("<first pin>") }
            try await stage.expectWhole()
        }
    }

    @Test("a backup has the state whole, and nothing that was removed")
    func backup() async throws {
        let file = FileManager.default.temporaryDirectory.appending(path: "forum-\(UUID())")
        defer { try? FileManager.default.removeItem(at: file) }
        try await Stage.run { try await $0.cluster.hub.backup(to: file.path) }
        #expect(try Data(contentsOf: file).range(of: Data(Stage.marker.utf8)) == nil)
        try await withTestCluster(nodes: 1, store: .shared, configure: { $0.processes = [Forum.self] }) { cluster in
            try await cluster.hub.restoreBackup(from: file.path)
            #expect(try await cluster.hub[Forum.self, "a"].count() == 9)
        }
    }

    @Test("a state that nearly fills a transaction still takes part in it, and survives a crash")
    func transactions() async throws {
        try await Stage.run(size: 950_000, transacts: true) { stage in
            for number in 1...3 {
                try await stage.cluster.hub.transaction(from: stage.forum) {
                    try await $0.post("t\(number)", andTo: "b")
                }
            }
            try await stage.cluster.restartAll(crashing: true)
            #expect(try await stage.forum.count() == 12)
            #expect(try await stage.cluster.hub[Forum.self, "b"].count() == 3)
            try await stage.expectWhole(posts: 12)
        }
    }

    @Test("a state that is too large for a transaction is so too while it is saved as differences", .needs(.fullRun))
    func tooLarge() async throws {
        try await Stage.run(size: 1_000_000, transacts: true) { stage in
            let error = await #expect(throws: HubError.self) {
                try await stage.cluster.hub.transaction(from: stage.forum) { try await $0.post("t", andTo: "b") }
            }
            #expect(error?.code == .tooLarge)
        }
    }

    @Test("a crash at any save loses no post", .needs(.fullRun))
    func everySave() async throws {
        try await withCrashAtEverySave {
            try await withTestCluster(nodes: 2, store: .shared) {
                $0.processes = [Forum.self]
            } body: { cluster in
                let forum = cluster.hub[Forum.self, "a"]
                for number in 1...6 {
                    let text = number == 1 ? String(repeating: "x", count: 9_000) : "\(number)"
                    try await withIdempotencyKey("\(number)") { try await forum.post(text) }
                }
                try await cluster.advance(by: .seconds(7_200))
                #expect(try await forum.count() == 6)
            }
        }
    }
}
