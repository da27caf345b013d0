// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubCore
import HubStores
import HubTesting
import HubWire
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

@Suite("Restores, and states that cannot be read", .live)
final class RestoreTests: Sendable {
    distributed actor Inbox: Journaled {
        static var saving: CopyPace { .synchronous }
        private var lines: [String] = []
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed var words: [String] { lines.filter { $0.count < 100 }.sorted() }
        distributed func add(_ line: String) throws { try record(line) }
        distributed func postLater(to others: [ChildID]) async throws {
            try await schedule("post", after: .seconds(3_600)) { try await $0.post(to: others) }
        }
        distributed func post(to others: [ChildID]) async throws {
            for other in others {
                let inbox = try context.hub.process(other, as: Inbox.self, orStart: .init())
                try await send(to: inbox) { [name = id.child.rawValue] in try await $0.add(name) }
            }
        }
        func apply(_ change: String) { lines.append(change) }
        func prepareHandoverState() -> [String] { lines }
        func alterHandoverState(_ received: [String]) { lines = received }
    }

    distributed actor Other: HubProcess {
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed func ping() {}
    }

    private let file = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path

    deinit { for path in [file, file + ".incomplete"] { try? FileManager.default.removeItem(atPath: path) } }

    private static let kinds: @Sendable (inout HubConfiguration) -> Void = { $0.processes = [Inbox.self] }

    @discardableResult
    private func inbox(_ id: ChildID, in hub: Hub, sleeps: Bool = true, bytes: Int = 0) async throws -> Inbox {
        let inbox = try hub.process(id, as: Inbox.self, orStart: .init(), idle: sleeps ? .seconds(60) : nil)
        try await inbox.add("own")
        for _ in 0..<bytes / 100_000 { try await inbox.add(String(repeating: "x", count: 100_000)) }
        return inbox
    }

    private func words(_ id: ChildID, in hub: Hub) async throws -> [String] {
        try await hub.process(id, as: Inbox.self).words
    }
}

// MARK: - The order of a restore

extension RestoreTests {
    /// Lets all that is due run before each request, and fails the first request of a step, or the second.
    private func restore(
        _ cluster: TestCluster, _ existing: RestoreOptions.Existing, leavesOpen: Bool = false,
        until end: (step: String, after: Int)? = nil
    ) async throws {
        let taken = Mutex<[String: Int]>([:])
        let site = WatchedSite(cluster.hub, leavesOpen: leavesOpen) { step in
            let earlier = taken.withLock { $0.updateValue($0[step, default: 0] + 1, forKey: step) ?? 0 }
            if let end, end == (step, earlier) { throw WatchedSite.Killed() }
            try await cluster.advance(by: .seconds(1))
        }
        try await site.restore(from: file, .init(existing: existing))
    }

    /// The senders `a` and `b` come a frame before the receivers `y` and `z`, and their timers are overdue.
    private func backUpSenders(of cluster: TestCluster) async throws {
        for (id, sleeps) in [("a", false), ("b", true)] as [(ChildID, Bool)] {
            try await inbox(id, in: cluster.hub, sleeps: sleeps).postLater(to: ["y", "z"])
        }
        try await inbox("m", in: cluster.hub, bytes: 600_000)
        try await inbox("y", in: cluster.hub, sleeps: false)
        try await inbox("z", in: cluster.hub)
        try await cluster.hub.backup(to: file)
        try await cluster.advance(by: .seconds(3_700))
        try await expectDelivered(in: cluster)
    }

    private func expectDelivered(in cluster: TestCluster, _ comment: Comment? = nil) async throws {
        try await cluster.advance(by: .seconds(5))
        for id in ["y", "z"] as [ChildID] {
            #expect(try await words(id, in: cluster.hub) == ["a", "b", "own"], comment)
        }
    }

    @Test(
        "overdue timers and their sends wait until all is restored", .needs(.fullRun),
        arguments: FullRun.cases([TestStore.shared, .perNode]))
    func overdue(store: TestStore) async throws {
        try await withTestCluster(nodes: 2, store: store, configure: Self.kinds) { cluster in
            try await backUpSenders(of: cluster)
            for leavesOpen in [false, true] {
                try await restore(cluster, .overwrite, leavesOpen: leavesOpen)
                try await expectDelivered(in: cluster)
            }
            #expect(cluster.hub.forkedStates().isEmpty)
        }
    }

    @Test(
        "a restore that is killed in any step can be repeated", .needs(.fullRun),
        arguments: FullRun.cases([TestStore.shared, .perNode]),
        [RestoreOptions.Existing.keep, .overwrite])
    func killed(store: TestStore, existing: RestoreOptions.Existing) async throws {
        try await withTestCluster(nodes: 2, store: store, configure: Self.kinds) { cluster in
            try await backUpSenders(of: cluster)
            let ends = [("stop", 1), ("save", 1), ("record", 1), ("release", 0), ("open", 0)]
            for end in ends.dropFirst(existing == .keep ? 1 : 0) {
                if existing == .keep { _ = try await cluster.hub.stop(["a", "b", "m", "y", "z"]).result.get() }
                await #expect(throws: WatchedSite.Killed.self) {
                    try await self.restore(cluster, existing == .keep ? .refuse : .overwrite, until: end)
                }
                try await cluster.advance(by: .seconds(5))
                try await restore(cluster, existing)
                try await expectDelivered(in: cluster, "\(end)")
            }
        }
    }

    @Test("a kind that no member runs is refused before anything is written")
    func unknownKind() async throws {
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = [Inbox.self, Other.self]
        } body: { cluster in
            try await inbox("a", in: cluster.hub)
            try await cluster.hub.start(Other.self, id: "other")
            try await cluster.hub.backup(to: file)
        }
        try await withTestCluster(nodes: 2, store: .shared, configure: Self.kinds) { cluster in
            let error = await #expect(throws: HubError.self) { try await cluster.hub.restoreBackup(from: self.file) }
            #expect(error?.code == .unknownKind && error?.outcome == .notExecuted)
            #expect(try await cluster.hub.stored().isEmpty)
            let restored = try await cluster.hub.restoreBackup(from: file, options: .init(only: "a"))
            #expect(restored == 1)
        }
    }

    @Test("a node that is cut off backs up all that a shared store has, and does not restore over it")
    func cutOff() async throws {
        let store = MemoryStore()
        let hubs = try (["a", "b"] as [NodeName]).map { name in
            try Hub("h", on: Node(name: name, logger: quietLogger())) {
                Self.kinds(&$0)
                $0.store = store
                $0.partition = .divergence
            }
        }
        try await hubs[0].node.run { [self] in
            try await hubs[0].whenReady()
            try await hubs[1].node.run { [self] in
                let inbox = try await hubs[1].start(Inbox.self, id: "far")
                try await inbox.add("own")
                #expect(try await hubs[0].backup(to: file) == 1)
                let error = await #expect(throws: HubError.self) { try await hubs[0].restoreBackup(from: self.file) }
                #expect(error?.code == .alreadyStarted)
            }
        }
    }
}

// MARK: - Unreadable states

extension RestoreTests {
    enum Damage: CaseIterable { case journal, record, laterRelease }

    private final class Disk: HubStore {
        let records = MemoryStore()
        let isShared: Bool
        /// How long the next reads of a journal take.
        let delays = Mutex<[Duration]>([])

        init(isShared: Bool) { self.isShared = isShared }

        func write(_ new: [StoredRecord]) -> Set<StoredRecord.Key> { records.write(new) }
        func read(_ keys: [StoredRecord.Key]) async throws -> [StoredRecord] {
            if keys.contains(where: { $0.part == .child }),
                let delay = delays.withLock({ $0.isEmpty ? nil : $0.removeFirst() })
            {
                try await Task.sleep(for: delay)
            }
            return records.read(keys)
        }
        func children(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
            records.children(of: hub, after: last, limit: limit)
        }
        func delete(_ old: [StoredRecord]) -> Bool { false }
        func states(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
            records.states(of: hub, after: last, limit: limit)
        }

        func damage(_ damage: Damage, _ child: ChildID, of hub: HubID) throws {
            let state = try #require(records.read([.init(hub: hub, part: .state, child: child)]).first)
            guard damage == .journal else {
                let value = damage == .record ? Array(state.value.prefix(9)) : [99] + state.value.dropFirst()
                _ = write([StoredRecord(key: state.key, version: state.version, value: value)])
                return
            }
            let name = try #require(try StoredHead(state.value, version: state.version, at: 0)?.chunks(of: child).first)
            let chunk = try #require(
                records.read([.init(hub: StoredForm.chunks(of: hub), part: .child, child: name)]).first)
            _ = write([StoredRecord(key: chunk.key, version: chunk.version, value: [])])
        }
    }

    /// Runs two nodes whose processes `a`, `j` and `z` sleep, and are in the backup.
    private func withSleepers(on disks: [Disk], _ body: (TestCluster) async throws -> Void) async throws {
        try await withTestCluster(nodes: 2) { hub, node in
            Self.kinds(&hub)
            hub.store = node == "a" || disks[0].isShared ? disks[0] : node == "b" ? disks[1] : Disk(isShared: false)
        } body: { cluster in
            for id in ["a", "j", "z"] as [ChildID] {
                try await inbox(id, in: cluster.hub, bytes: id == "j" ? 300_000 : 0)
            }
            try await cluster.advance(by: .seconds(100))
            try #require(cluster.hub.knownChild("j") == nil)
            #expect(try await cluster.hub.backup(to: file) == 3)
            try await body(cluster)
        }
    }

    @Test(
        "an unreadable state is named by a backup that keeps the rest, and only an overwrite or a stop replaces it",
        .needs(.fullRun),
        arguments: FullRun.cases(Damage.allCases), [true, false])
    func unreadable(damage: Damage, isShared: Bool) async throws {
        let disks = (0..<(isShared ? 1 : 2)).map { _ in Disk(isShared: isShared) }
        try await withSleepers(on: disks) { cluster in
            let (hub, complete) = (cluster.hub, FileManager.default.contents(atPath: file))
            for disk in disks { try disk.damage(damage, "j", of: hub.id) }
            let refusal = await #expect(throws: HubError.self) { try await self.words("j", in: hub) }
            #expect(refusal?.code == .notStored)
            await #expect(throws: HubError.self) { try await self.inbox("j", in: hub) }
            #expect(try await hub.stored().map(\.id) == (damage == .journal ? ["a", "j", "z"] : ["a", "z"]))
            let error = await #expect(throws: IncompleteBackup.self) { try await hub.backup(to: self.file) }
            #expect(error?.unreadable.map(\.child) == ["j"] && error?.path == file + ".incomplete")
            #expect(FileManager.default.contents(atPath: file) == complete)
            #expect(try await hub.restoreBackup(from: file + ".incomplete", options: .init(existing: .overwrite)) == 2)

            #expect(try await hub.restoreBackup(from: file, options: .init(existing: .keep)) == 0)
            var options = RestoreOptions(existing: .overwrite, only: "j")
            options.force = true
            #expect(try await hub.restoreBackup(from: file, options: options) == 1)
            try await eventually { (try? await self.words("j", in: hub)) == ["own"] }
            try await cluster.advance(by: .seconds(100))

            for disk in disks { try disk.damage(damage, "j", of: hub.id) }
            try await hub.stop("j")
            #expect(try await hub.backup(to: file) == 2)
        }
    }

    @Test(
        "a process goes on from its whole copy, and replaces the damaged one", .needs(.fullRun),
        arguments: FullRun.cases([Damage.journal, .record]), [0, 1])
    func heals(damage: Damage, disk: Int) async throws {
        let disks = [Disk(isShared: false), Disk(isShared: false)]
        try await withSleepers(on: disks) { cluster in
            try disks[disk].damage(damage, "j", of: cluster.hub.id)
            // After the lookup and the first fence, the replica is so slow that the call is answered without it.
            disks[disk].delays.withLock { $0 = [.zero, .zero, Limits.pauseLimit * 2, Limits.pauseLimit] }
            try await inbox("j", in: cluster.hub)
            try await cluster.advance(by: .seconds(100))
            try disks[1 - disk].damage(damage, "j", of: cluster.hub.id)
            #expect(try await words("j", in: cluster.hub) == ["own", "own"])
        }
    }

    /// Runs three nodes and `j`, and passes the other node that holds its state.
    private func withReplica(
        sleeps: Bool, _ body: (TestCluster, _ replica: NodeName, [NodeName: Disk]) async throws -> Void
    ) async throws {
        let disks = Dictionary(
            uniqueKeysWithValues: (["a", "b", "c"] as [NodeName]).map { ($0, Disk(isShared: false)) })
        try await withTestCluster(nodes: 3) { hub, node in
            Self.kinds(&hub)
            hub.store = disks[node] ?? Disk(isShared: false)
        } body: { cluster in
            try await inbox("j", in: cluster.hub, sleeps: sleeps, bytes: 300_000)
            let key = StoredRecord.Key(hub: cluster.hub.id, part: .state, child: "j")
            let host = cluster.hub.knownChild("j")?.host?.node
            let replica = try #require(disks.first { $0.key != host && !$0.value.records.read([key]).isEmpty })
            try await body(cluster, replica.key, disks)
        }
    }

    @Test(
        "a replica that restarts replaces a state that was damaged meanwhile",
        arguments: FullRun.cases([Damage.journal, .record]))
    func damagedWhileDown(damage: Damage) async throws {
        try await withReplica(sleeps: false) { cluster, replica, disks in
            try await cluster.crash(replica)
            try disks[replica]?.damage(damage, "j", of: cluster.hub.id)
            try await cluster.restart(replica)
            try await cluster.hub.process("j", as: Inbox.self).add("later")
            #expect(try await cluster.hub(on: replica).runtime.ownStorage.load(["j"]).count == 1)
        }
    }

    @Test(
        "a copy that is found damaged while its process runs is written again",
        arguments: FullRun.cases([Damage.journal, .record]))
    func damagedWhileRunning(damage: Damage) async throws {
        try await withReplica(sleeps: true) { cluster, replica, disks in
            try await cluster.settle()
            try disks[replica]?.damage(damage, "j", of: cluster.hub.id)
            let runtime = try cluster.hub(on: replica).runtime
            _ = await runtime.durability.find { .lookupAsked($0, "j") }
            try await eventually { (try? await runtime.ownStorage.load(["j"]))?.count == 1 }
        }
    }

    @Test(
        "damaged copies do not keep a process from a whole one, unless they are later", .needs(.fullRun),
        arguments: [true, false])
    func twoDamaged(isWholeLatest: Bool) async throws {
        try await withReplica(sleeps: true) { cluster, replica, disks in
            let (hub, host) = (cluster.hub, try #require(cluster.hub.knownChild("j")?.host?.node))
            try await cluster.crash(replica)
            try await hub.process("j", as: Inbox.self).add("later")
            try await cluster.advance(by: .seconds(100))
            try await cluster.restart(replica)
            for (node, disk) in disks where node != (isWholeLatest ? host : replica) {
                try disk.damage(.journal, "j", of: hub.id)
            }
            if isWholeLatest {
                #expect(try await words("j", in: hub) == ["later", "own"])
            } else {
                let error = await #expect(throws: HubError.self) { try await words("j", in: hub) }
                #expect(error?.code == .notStored)
            }
        }
    }

    @Test(
        "a drain hands over the states that follow a damaged one", arguments: FullRun.cases([Damage.journal, .record]))
    func drain(damage: Damage) async throws {
        let disks = [Disk(isShared: false), Disk(isShared: false)]
        try await withSleepers(on: disks) { cluster in
            try disks[0].damage(damage, "j", of: cluster.hub.id)
            _ = try await cluster.hub(on: "a").node.drain()
            try await cluster.leave("a")
            for id in ["a", "j", "z"] as [ChildID] { #expect(try await words(id, in: cluster.hub(on: "b")) == ["own"]) }
        }
    }

    @Test(
        "a backup takes the whole copy of a state whose other copy is damaged",
        arguments: FullRun.cases(Damage.allCases))
    func oneCopy(damage: Damage) async throws {
        let disks = [Disk(isShared: false), Disk(isShared: false)]
        try await withSleepers(on: disks) { cluster in
            try disks[0].damage(damage, "j", of: cluster.hub.id)
            #expect(try await cluster.hub.backup(to: file) == 3)
            try await cluster.hub.restoreBackup(from: file, options: .init(existing: .overwrite))
            #expect(try await words("j", in: cluster.hub) == ["own"])
        }
    }
}

// MARK: - Lists and inquiries

extension RestoreTests {
    @Test("a page has the first ids after the last, in any order of the registry")
    func pages() {
        let ids = (100..<400).map { ChildID("\($0)") }
        for order in [ids, ids.reversed(), ids.shuffled()] {
            #expect(StatePages.first(7, of: order, after: nil) == Array(ids.prefix(7)))
            #expect(StatePages.first(7, of: order, after: "396") == Array(ids.suffix(3)))
        }
    }

    @Test("an answer arrives while the node answers as many questions as it may")
    func busy() async throws {
        try await withTestCluster(nodes: 2, store: .perNode, configure: Self.kinds) { cluster in
            let (hub, isOver) = (try cluster.hub(on: "a"), Latch())
            defer { isOver.open() }
            for _ in 0..<100 {
                hub.runtime.inquiries.questions.answer(atMost: 100) { _ = await isOver.waitUnlessCancelled() }
            }
            #expect(try await hub.stored().isEmpty)
        }
    }

    @Test("an on-demand call to a sleeper of another kind fails as the wrong kind")
    func wrongKind() async throws {
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = [Inbox.self, Other.self]
        } body: { cluster in
            let hub = try cluster.hub(on: "a")
            try await inbox("s", in: hub)
            try await cluster.advance(by: .seconds(100))
            let other = try hub.process("s", as: Other.self, orStart: .init())
            let error = await #expect(throws: HubError.self) { try await other.ping() }
            #expect(error?.code == .wrongKind)
        }
    }
}
