// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubEtcd
import HubPostgres
import HubTesting
import ProcessHub
import TestEtcd
import TestPostgres
import TestSupport
import Testing

@Suite("Backups", .live)
final class BackupTests: Sendable {
    distributed actor Purse: Handover {
        static var saving: CopyPace { .synchronous }
        private var coins: Int
        private var padding = Data()
        init(_ coins: Int, actorSystem: HubActorSystem) {
            self.actorSystem = actorSystem
            self.coins = coins
        }
        distributed func add(_ more: Int) -> Int {
            coins += more
            return coins
        }
        distributed func pad(_ bytes: Int) { padding = Data(count: bytes) }
        struct State: Codable { var coins: Int, padding: Data }
        func prepareHandoverState() -> State { State(coins: coins, padding: padding) }
        func alterHandoverState(_ received: State) { (coins, padding) = (received.coins, received.padding) }
    }

    distributed actor Echo: HubProcess {
        private let word: String
        init(_ word: String, actorSystem: HubActorSystem) {
            self.actorSystem = actorSystem
            self.word = word
        }
        distributed func say() -> String { word }
    }

    distributed actor Diary: Journaled {
        static var saving: CopyPace { .synchronous }
        private var lines: [String] = []
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed var count: Int { lines.count }
        distributed func write(_ line: String) throws { try record(line) }
        distributed func remind() async throws {
            try await schedule("later", after: .seconds(3_600)) { try await $0.write("reminded") }
        }
        func apply(_ change: String) { lines.append(change) }
        func prepareHandoverState() -> [String] { lines }
        func alterHandoverState(_ received: [String]) { lines = received }
    }

    private let file = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
    private let awake: [ChildID] = ["a'; --", "b\"", "🦀"]
    private let asleep = (0..<20).map { ChildID("s-\($0)") }

    deinit { try? FileManager.default.removeItem(atPath: file) }

    private static let kinds: @Sendable (inout HubConfiguration) -> Void = { $0.processes = [Purse.self, Echo.self] }

    /// Every purse has 7 coins.
    private func fill(_ hub: Hub) async throws {
        try await hub.start(Echo.self, id: "echo", "hello", metadata: ["n": .integer(1)], tags: ["t"])
        for id in awake { _ = try await hub.start(Purse.self, id: id, 2).add(5) }
        try await hub.process(awake[0], as: Purse.self).pad(700_000)
        for id in asleep { _ = try await hub.process(id, as: Purse.self, orStart: 2, idle: .seconds(600)).add(5) }
    }

    private func coins(_ id: ChildID, in hub: Hub) async throws -> Int {
        try await hub.process(id, as: Purse.self).add(0)
    }

    private func expectFilled(_ hub: Hub) async throws {
        #expect(try await hub.stored().filter(\.isAsleep).map(\.id) == asleep.sorted())
        for id in awake + asleep { #expect(try await coins(id, in: hub) == 7) }
        #expect(try await hub.process("echo", as: Echo.self).say() == "hello")
        #expect(hub.knownChildren(tagged: "t").map(\.metadata) == [["n": .integer(1)]])
    }

    private func backUp() async throws {
        try await withTestCluster(nodes: 1, store: .shared, configure: Self.kinds) { cluster in
            try await fill(cluster.hub)
            #expect(try await cluster.hub.backup(to: file) == 24)
        }
    }

    @Test(
        "the list has every process once, in pages, and wakes none",
        arguments: FullRun.cases([TestStore.shared, .perNode]))
    func lists(store: TestStore) async throws {
        try await withTestCluster(store: store, configure: Self.kinds) { cluster in
            try await fill(cluster.hub)
            try await cluster.advance(by: .seconds(700))
            try await cluster.hub.stop(asleep[0])
            var listed: [StoredProcess] = []
            while case let page = try await cluster.hub.stored(kind: Purse.kind, after: listed.last?.id, limit: 7),
                !page.isEmpty
            {
                listed += page
            }
            #expect(listed.map(\.id) == (awake + asleep.dropFirst()).sorted())
            #expect(listed.filter { !$0.isAsleep }.map(\.id) == awake)
            #expect(cluster.hub.knownChildren().count == 4)
        }
    }

    @Test(
        "a backup restores into directories, survives their restart and the loss of one, and backs up again",
        .needs(.fullRun))
    func intoDirectories() async throws {
        try await backUp()
        try await withTestCluster(store: .perNode, configure: Self.kinds) { cluster in
            #expect(try await cluster.hub.restoreBackup(from: file) == 24)
            try await cluster.restartAll(crashing: true)
            #expect(try await cluster.hub.backup(to: file) == 24)
            try await cluster.crash("b")
            try await expectFilled(cluster.hub)
            #expect(cluster.hub.forkedStates().isEmpty)
        }
    }

    @Test(
        "a restore overwrites only when told, and can take one id alone", .needs(.fullRun),
        arguments: FullRun.cases([TestStore.shared, .perNode]))
    func existing(store: TestStore) async throws {
        try await withTestCluster(store: store, configure: Self.kinds) { cluster in
            let hub = cluster.hub
            try await fill(hub)
            try await hub.backup(to: file)
            for id in awake + asleep { _ = try await hub.process(id, as: Purse.self).add(1) }
            try await cluster.advance(by: .seconds(700))
            try await hub.stop(awake[0])
            let error = await #expect(throws: HubError.self) { try await hub.restoreBackup(from: file) }
            #expect(error?.code == .alreadyStarted && hub.knownChild(awake[0]) == nil)
            #expect(try await hub.restoreBackup(from: file, options: .init(existing: .keep)) == 1)
            #expect(try await [coins(awake[0], in: hub), coins(awake[1], in: hub)] == [7, 8] as [Int])
            let before = try #require(hub.knownChild(awake[1])?.host?.epoch)
            #expect(try await hub.restoreBackup(from: file, options: .init(existing: .overwrite, only: awake[1])) == 1)
            #expect(try await [coins(awake[1], in: hub), coins(awake[2], in: hub)] == [7, 8] as [Int])
            #expect(try #require(hub.knownChild(awake[1])?.host?.epoch) > before)
            await #expect(throws: BackupError.self) {
                try await hub.restoreBackup(from: file, options: .init(only: "nobody"))
            }
            #expect(try await hub.restoreBackup(from: file, options: .init(existing: .overwrite)) == 24)
            try await expectFilled(hub)
            #expect(hub.forkedStates().isEmpty)
        }
    }

    @Test(
        "a restored process has its journal, and its timer wakes it",
        arguments: FullRun.cases([TestStore.shared, .perNode]))
    func records(store: TestStore) async throws {
        try await withTestCluster(nodes: 2, store: store) {
            $0.processes = [Diary.self]
        } body: { cluster in
            let diary = try cluster.hub.process("d", as: Diary.self, orStart: .init(), idle: .seconds(60))
            for _ in 0..<40 { try await diary.write(String(repeating: "x", count: 10_000)) }
            try await diary.remind()
            try await cluster.hub.backup(to: file)
        }
        try await withTestCluster(nodes: 2, store: store) {
            $0.processes = [Diary.self]
        } body: { cluster in
            try await cluster.hub.restoreBackup(from: file)
            let restored = try await cluster.hub.stored()
            #expect(restored.map(\.isAsleep) == [true])
            try await cluster.advance(by: .seconds(3_700))
            #expect(try await cluster.hub.stored().map(\.epoch) != restored.map(\.epoch))
            #expect(try await cluster.hub.process("d", as: Diary.self).count == 41)
        }
    }

    @Test("a file that is cut off, damaged or of a later format is refused before anything is written")
    func damage() async throws {
        try await backUp()
        let whole = try Data(contentsOf: URL(filePath: file))
        func changed(at place: Int) -> Data {
            var data = whole
            data[place] ^= 2
            return data
        }
        let cases = [
            (Data(), "cut off"), (whole.dropLast(13), "cut off"), (whole.dropLast(), "cut off"),
            (whole + [0], "damaged"),
            (changed(at: whole.count - 40), "damaged"), (changed(at: 0), "not a backup"), (changed(at: 18), "format 3"),
        ]
        try await withTestCluster(nodes: 1, store: .shared, configure: Self.kinds) { cluster in
            for (data, words) in cases {
                try data.write(to: URL(filePath: file))
                let error = await #expect(throws: BackupError.self) { try await cluster.hub.restoreBackup(from: file) }
                #expect(error?.reason.contains(words) == true)
            }
            #expect(try await cluster.hub.stored().isEmpty)
        }
    }

    @Test("a caller's progress closure runs on its actor, and may change that actor's state") @MainActor
    func progressOnMainActor() async throws {
        @MainActor final class Bar { var steps: [String] = [] }
        let bar = Bar()
        func step(_ name: String) {
            MainActor.assertIsolated()
            bar.steps.append(name)
        }
        let store = MemoryStore()
        let hub = try Hub("h", on: Node(name: "a", logger: GuideCluster.logger)) {
            Self.kinds(&$0)
            $0.store = store
        }
        let running = Task { try await hub.node.run() }
        defer { running.cancel() }
        try await hub.whenReady()
        try await fill(hub)
        try await hub.backup(to: file) { _ in step("backup") }
        try await hub.restoreBackup(from: file, options: .init(existing: .keep)) { _ in step("restore") }
        try await Hub.checkRelease("h", progress: { _ in step("check") }) {
            Self.kinds(&$0)
            $0.store = store
            step("configure")
        }
        #expect(Set(bar.steps).isSuperset(of: ["backup", "restore", "configure"]))
    }

    @Test("if the store fails to list its states, the backup fails and the earlier one stays")
    func unlistable() async throws {
        struct Plain: HubStore {
            let records = MemoryStore()
            func write(_ new: [StoredRecord]) -> Set<StoredRecord.Key> { records.write(new) }
            func read(_ keys: [StoredRecord.Key]) -> [StoredRecord] { records.read(keys) }
            func children(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
                records.children(of: hub, after: last, limit: limit)
            }
            func states(of hub: HubID, after last: ChildID?, limit: Int) throws -> [StoredRecord] {
                throw HubError(.notStored, "no list of states", outcome: .notExecuted)
            }
            func delete(_ old: [StoredRecord]) -> Bool { false }
        }
        try Data("earlier".utf8).write(to: URL(filePath: file))
        let hub = try Hub("h", on: Node(name: "a", logger: GuideCluster.logger)) { $0.store = Plain() }
        try await hub.node.run {
            let error = await #expect(throws: HubError.self) { try await hub.backup(to: self.file) }
            #expect(error?.message.contains("no list of states") == true)
        }
        #expect(try String(contentsOfFile: file, encoding: .utf8) == "earlier")
    }

    @Test(
        "a backup restores into etcd, and from there", .needs(.fullRun, .etcd))
    func throughEtcd() async throws {
        try await backUp()
        let etcd = try await EtcdServer()
        try await withTestCluster(nodes: 1) {
            Self.kinds(&$0)
            $0.store = .etcd(etcd.endpoints)
        } body: { cluster in
            try await cluster.hub.restoreBackup(from: file)
            #expect(try await cluster.hub.backup(to: file) == 24)
            try await expectFilled(cluster.hub)
        }
    }

    @Test("a backup of three nodes' stores under load restores into PostgreSQL", .needs(.postgresTrait, .postgres))
    func intoPostgres() async throws {
        #if Postgres
            let acknowledged = try await withTestCluster(store: .perNode, configure: Self.kinds) { cluster in
                try await fill(cluster.hub)
                let busy = try await cluster.hub.start(Purse.self, id: "busy", 0)
                let acknowledged = try await busy.add(100)
                let load = Task { while true { _ = try await busy.add(1) } }
                defer { load.cancel() }
                #expect(try await cluster.hub.backup(to: file) == 25)
                return acknowledged
            }
            let server = try await PostgresServer()
            defer { server.end() }
            try await withTestCluster(nodes: 2) {
                Self.kinds(&$0)
                $0.store = .postgres(server.address())
                $0.authority = .postgres(server.address())
            } body: { cluster in
                #expect(try await cluster.hub.restoreBackup(from: file) == 25)
                try await expectFilled(cluster.hub)
                #expect(try await coins("busy", in: cluster.hub) >= acknowledged)
            }
        #endif
    }
}
