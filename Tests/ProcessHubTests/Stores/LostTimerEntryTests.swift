// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubCore
import HubTesting
import HubWire
import TestSupport
import Testing

@testable import ProcessHub

@Suite("A due state whose timer index entry is lost", .live)
struct LostTimerEntryTests {
    distributed actor Alarm: Entity {
        var state = 0

        distributed func set() async throws { try await schedule("t", after: .seconds(3_600)) { try await $0.ring() } }
        distributed func ring() throws { try context.dependency(Occurrences.self).add() }
    }

    @Test("it is found and woken, also behind a tombstone of a later version", arguments: [false, true])
    func search(leavesTombstone: Bool) async throws {
        let (store, rings) = (MemoryStore(), Occurrences())
        try await withTestCluster(nodes: 1) {
            $0.processes = [Alarm.self]
            $0.store = store
            $0.dependencies[Occurrences.self] = rings
        } body: { cluster in
            try await cluster.hub[Alarm.self, "a"].set()
            try await cluster.restartAll()
            let storage = try #require(cluster.hub.runtime.storage)
            let timerEntries = try await storage.store.children(
                of: StoredForm.timerEntries(of: cluster.hub.id), after: nil, limit: 9)
            let removed = timerEntries.map { StoredRecord(key: $0.key, version: $0.version + [1], value: []) }
            if leavesTombstone {
                _ = try await storage.store.write(removed)
            } else {
                _ = try await storage.store.delete(removed)
            }
            try await cluster.advance(by: .seconds(4_000))
            #expect(!timerEntries.isEmpty && rings.count == 0)

            try await cluster.hub.runtime.tidier.searchTimerEntries(in: storage)
            try await eventually {
                try await cluster.advance(by: .seconds(20))
                return rings.count == 1
            }
        }
    }

    @Test("the search goes on after a restart and then ends, until an earlier release has been a member")
    func resumes() async throws {
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = [Alarm.self]
        } body: { cluster in
            func step() async throws -> String {
                let runtime = cluster.hub.runtime
                let step = try await runtime.tidier.searchTimerEntries(in: runtime.ownStorage)
                guard case .read(let search) = step else { return "\(step)" }
                return "after \(search.last?.entityName?.key ?? "none")"
            }
            try await cluster.hub[Alarm.self, "a"].set()
            for expected in ["after none", "after a", "end", "end"] {
                #expect(try await step() == expected)
                try await cluster.restartAll()
            }
            let storage = try cluster.hub.runtime.ownStorage
            let seen = StoredForm.write(earlierReleaseSeenAt: storage.calls.wall)
            _ = try await storage.store.write([storage.writer.record(seen)])
            #expect(try await step() == "wait")
            try await cluster.advance(by: Limits.timerEntrySearch.finalAfter)
            for expected in ["after none", "after a", "end"] { #expect(try await step() == expected) }
        }
    }

    @Test("a node learns from the store that one which it has never met has left sleepers")
    func firstSleeper() async throws {
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = []
        } body: { cluster in
            let runtime = try cluster.hub(on: "a").runtime
            let storage = try runtime.ownStorage
            try await runtime.timers.checkForSleepers(in: storage)
            #expect(!runtime.readsIndex)
            _ = try await storage.store.write([storage.writer.record(StoredForm.sleepers)])
            try await runtime.timers.checkForSleepers(in: storage)
            #expect(runtime.readsIndex)
        }
    }
}
