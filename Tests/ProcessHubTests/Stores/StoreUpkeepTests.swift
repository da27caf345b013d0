// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubCore
import HubStores
import HubTesting
import HubWire
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

@Suite("A store over a long time", .live)
struct StoreUpkeepTests {
    distributed actor Alarm: Journaled {
        static var saving: CopyPace { .synchronous }
        private var lines: [String] = []
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed var count: Int { lines.count }
        distributed func add(bytes: Int) throws { try record(String(repeating: "x", count: bytes)) }
        distributed func ring(every seconds: Int) async throws {
            try await schedule("ring", every: .seconds(seconds)) { try await $0.add(bytes: 1) }
        }
        func apply(_ change: String) { lines.append(change) }
        func prepareHandoverState() -> [String] { lines }
        func alterHandoverState(_ received: [String]) { lines = received }
    }

    /// Fails each request that has the state of `bad`, while it is told so. It cannot delete.
    private final class Picky: HubStore {
        struct Refused: Error {}
        let records = MemoryStore()
        let refuses = Mutex(false)

        private func check(_ keys: [StoredRecord.Key]) throws {
            if refuses.withLock({ $0 }), keys.contains(where: { $0.child == "bad" && $0.part == .state }) {
                throw Refused()
            }
        }

        func write(_ new: [StoredRecord]) throws -> Set<StoredRecord.Key> {
            try check(new.filter { !$0.value.isEmpty }.map(\.key))
            return records.write(new)
        }

        func read(_ keys: [StoredRecord.Key]) throws -> [StoredRecord] {
            try check(keys)
            return records.read(keys)
        }

        func children(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
            records.children(of: hub, after: last, limit: limit)
        }
        func states(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
            records.states(of: hub, after: last, limit: limit)
        }
        func delete(_ old: [StoredRecord]) -> Bool { false }
    }

    private static let kinds: @Sendable (inout HubConfiguration) -> Void = { $0.processes = [Alarm.self] }

    private func alarm(_ id: ChildID, in hub: Hub) throws -> Alarm {
        try hub.process(id, as: Alarm.self, orStart: .init(), idle: .seconds(10))
    }

    private func host(in cluster: TestCluster) throws -> HubRuntime { try cluster.hub(on: cluster.nodes[0]).runtime }

    private func count(_ name: (HubID) -> HubID, in runtime: HubRuntime) async throws -> Int {
        try await runtime.ownStorage.page(of: name(runtime.id), after: nil)?.count ?? 0
    }

    @Test("a record that the store fails to write or read costs only its process")
    func badRecord() async throws {
        let store = Picky()
        try await withTestCluster(nodes: 1) {
            $0.processes = [Alarm.self]
            $0.store = store
        } body: { cluster in
            let bad = try await cluster.hub.start(Alarm.self, id: "bad")
            try await bad.add(bytes: 1)
            store.refuses.withLock { $0 = true }
            let error = await #expect(throws: HubError.self) { try await bad.add(bytes: 1) }
            #expect(error?.code == .notStored)
            let storage = try host(in: cluster).ownStorage
            for id in ["a", "b"] as [ChildID] { try await cluster.hub.start(Alarm.self, id: id).add(bytes: 1) }
            let found = try await storage.storedHeads(of: ["a", "bad", "b"])
            #expect(found.copies.count == 2 && found.unread == ["bad"])
            try await cluster.hub.stop("a")
            // The system state may have sends, so it is not given up.
            let open = await #expect(throws: HubError.self) {
                try await cluster.hub.stop("bad", options: .init(deadline: .seconds(1)))
            }
            #expect(open?.code == .notStored && open?.outcome == .unknown)
            store.refuses.withLock { $0 = false }
            // The first stop may take effect now, before its repeat arrives.
            let repeated = await failure { try await cluster.hub.stop("bad") }
            #expect(repeated == nil || repeated?.code == .unknownProcess)
            #expect(try await cluster.hub.locate("bad") == nil)
            try await eventually { storage.writer.unwritten(.state("bad")) == nil }
        }
    }

    @Test(
        "ticks and wakes leave no records, and a stop only its tombstone",
        arguments: FullRun.cases([TestStore.shared, .perNode]))
    func ticks(store: TestStore) async throws {
        try await withTestCluster(nodes: 1, store: store, configure: Self.kinds) { cluster in
            let (alarm, runtime) = (try alarm("a", in: cluster.hub), try host(in: cluster))
            try await alarm.add(bytes: Limits.storedChunkBytes)
            try await alarm.ring(every: 600)
            try await cluster.advance(by: .seconds(3_030))
            try await eventually { try await count(StoredForm.timerEntries(of:), in: runtime) == 1 }
            try await eventually { try await count(StoredForm.chunks(of:), in: runtime) == 2 }
            try await cluster.hub.stop("a")
            try await eventually {
                for member in [runtime, cluster.hub.runtime] {
                    _ = (try await member.timers.sweepIndex(), try await member.tidier.tidyIndex())
                }
                return try await count(StoredForm.timerEntries(of:), in: runtime)
                    + count(StoredForm.chunks(of:), in: runtime)
                    == 0
            }
        }
    }

    @Test("a chunk that a crash has left behind is deleted, and those in use stay", arguments: [1, 200])
    func strayChunk(idBytes: Int) async throws {
        try await withTestCluster(nodes: 1, store: .shared, configure: Self.kinds) { cluster in
            let id = ChildID(String(repeating: "b", count: idBytes))
            let alarms = try ["a", id].map { try alarm($0, in: cluster.hub) }
            for alarm in alarms { for _ in 0..<3 { try await alarm.add(bytes: 5_000) } }
            let runtime = try host(in: cluster)
            let storage = try runtime.ownStorage
            let used = try await count(StoredForm.chunks(of:), in: runtime)
            let stray = StoreWrite(.chunk(ChildID(JournalRun.start(of: id, at: .none))), version: [0], value: [1])
            _ = try await storage.store.write([storage.writer.record(stray)])
            #expect(try await count(StoredForm.chunks(of:), in: runtime) == used + 1 && used > 1)
            for member in [runtime, cluster.hub.runtime] { _ = try await member.tidier.tidyChunks() }
            #expect(try await count(StoredForm.chunks(of:), in: runtime) == used)
            try await cluster.restartAll(crashing: true)
            #expect(try await alarm(id, in: cluster.hub).count == 3)
        }
    }

    @Test("old tombstones and the timer index entries of moved timers are cleared, and the timer still fires")
    func tidying() async throws {
        try await withTestCluster(nodes: 1, store: .perNode, configure: Self.kinds) { cluster in
            let (alarm, runtime) = (try alarm("a", in: cluster.hub), try host(in: cluster))
            let storage = try runtime.ownStorage
            let old = (UInt64(1)...30).map {
                StoreWrite(.timerEntry(StoredForm.timerEntries(from: $0)), version: [1], value: [])
            }
            _ = try await storage.store.write(old.map(storage.writer.record))
            for _ in 0..<3 {
                for seconds in [9_000, 3_000, 6_000] { try await alarm.ring(every: seconds) }
                try await cluster.advance(by: .seconds(30))
            }
            _ = try await runtime.tidier.tidyIndex()
            // The last instance may also have saved the due time that it woke with.
            #expect(try await count(StoredForm.timerEntries(of:), in: runtime) <= 2)
            try await cluster.advance(by: .seconds(12_100))
            #expect(try await alarm.count == 2)
        }
    }

    @Test("a forgotten stop leaves no record that a starting node must read")
    func forgotten() async throws {
        let (store, node) = (MemoryStore(), testNode("a"))
        let writer = StoreWriter(store, of: "h", node.calls, quietLogger())
        try await running(node) {
            for value in [[1], []] as [[UInt8]] {
                writer.write(StoreWrite(.child("c"), version: [1], value: value))
                try await eventually { store.children(of: "h", after: nil, limit: 9).count == value.count }
            }
        }
    }

    @Test("the first sweep covers all times, the latest first")
    func firstSweep() {
        var index = TimerIndex()
        let times: ClosedRange<UInt64> = 0...1_800_000_000_000
        let parts = index.parts(of: times)
        #expect(parts.count < 20 && parts[0].count == 60_000)
        #expect(parts.map { $0.upperBound + 1 } + [0] == [times.upperBound + 1] + parts.map(\.lowerBound))
        _ = index.didSweep(times, TimerIndex.Pass(), took: .zero)
        #expect(index.parts(of: times) == [times])
    }

    @Test("sorted ids serve only the next page of a listing, and not for long")
    func listedAhead() {
        let ids = (10_000..<12_500).map { ChildID("\($0)") }
        let ahead = ListedAhead(ids.reversed(), after: ids[0], at: .zero)
        #expect(ahead.page == Array(ids[1...1_000]))
        #expect(ahead.advanced(to: ids[700], at: .zero)?.page == Array(ids[701...1_700]))
        for place in [0, 1_001] { #expect(ahead.advanced(to: ids[place], at: .zero) == nil) }
        #expect(ahead.advanced(to: ids[700], at: Instant.zero.advanced(by: .seconds(60))) == nil)
    }
}
