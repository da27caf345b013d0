// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubCore
import HubStores
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

/// A store that does not answer while it is told so.
final class HangingStore: HubStore {
    let hangs = Atomic(false)
    /// Only the writes that pass this test hang, and no reads.
    let only = Mutex<(@Sendable (StoredRecord) -> Bool)?>(nil)
    let asked = Atomic(0)
    let memory: MemoryStore
    let isShared: Bool

    init(_ memory: MemoryStore = MemoryStore(), isShared: Bool = true) {
        (self.memory, self.isShared) = (memory, isShared)
    }

    private func hang() async throws {
        guard hangs.load(ordering: .relaxed) else { return }
        asked.wrappingAdd(1, ordering: .relaxed)
        while hangs.load(ordering: .relaxed) { try await Task.sleep(for: .milliseconds(10)) }
    }

    func write(_ records: [StoredRecord]) async throws -> Set<StoredRecord.Key> {
        if only.withLock({ $0 }).map({ records.contains(where: $0) }) ?? true { try await hang() }
        return memory.write(records)
    }

    func read(_ keys: [StoredRecord.Key]) async throws -> [StoredRecord] {
        if only.withLock({ $0 == nil }) { try await hang() }
        return memory.read(keys)
    }

    func children(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
        memory.children(of: hub, after: last, limit: limit)
    }
    func delete(_ old: [StoredRecord]) -> Bool { false }

    func states(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
        memory.states(of: hub, after: last, limit: limit)
    }
}

/// A meter that cannot always be made. Its answers wait for the store, though its replicas are not waited for by default.
distributed actor FragileMeter: Replicated {
    static var saving: CopyPace { .synchronous }
    static let fails = Atomic(false)
    private var count = 0
    init(_: NoArguments, actorSystem: HubActorSystem) throws {
        self.actorSystem = actorSystem
        if Self.fails.load(ordering: .relaxed) { throw Disk.Away() }
    }
    func prepareHandoverState() -> Int { count }
    func alterHandoverState(_ received: Int) { count = received }

    distributed func add(_ n: Int) -> Int {
        count += n
        return count
    }
}

@Suite("A hub whose store fails", .live)
struct StoreFaultTests {
    private func hub(_ name: NodeName, _ store: any HubStore, beside other: Hub? = nil) async throws -> Hub {
        let seed = try await other?.node.whenListening()
        return try Hub("h", on: testNode(name, discovery: .seeds(seed.map { [$0] } ?? []))) {
            $0.processes = [Meter.self, SafeMeter.self, FragileMeter.self]
            $0.store = store
        }
    }

    private func sleeper(in hub: Hub) throws -> Meter {
        try hub.process("m", as: Meter.self, orStart: .init(), idle: .milliseconds(100))
    }

    @Test(
        "a node joins while a shared store is unavailable, and takes over from an up-to-date member", .needs(.fullRun))
    func joins() async throws {
        let disk = Disk(isShared: true)
        let first = try await hub("a", disk)
        try await running(first.node) {
            _ = try await first.start(Meter.self, id: "m").add(7)
            disk.set(isAway: true)
            let second = try await hub("b", disk, beside: first)
            try await running(second.node) {
                defer { disk.set(isAway: false) }
                try await second.node.whenReady()
                try await eventually { first.members.count == 2 }
                first.node.leave()
                try await eventually { second.members.count == 1 }
                #expect(try await second.process("m", as: Meter.self).add(1) == 8)
            }
        }
    }

    @Test("nodes wait for the store if none has the desired state, and may leave meanwhile", .needs(.fullRun))
    func waits() async throws {
        let disk = Disk(isShared: true)
        let earlier = try await hub("a", disk)
        try await running(earlier.node) { _ = try await earlier.start(Meter.self, id: "m").add(7) }
        disk.set(isAway: true)
        let first = try await hub("a", disk)
        try await running(first.node) {
            let second = try await hub("b", disk, beside: first)
            try await running(second.node) {
                try await eventually { first.node.members.count == 2 && second.node.members.count == 2 }
                #expect(!first.isInformed && !second.isInformed)
            }
            disk.set(isAway: false)
            #expect(try await first.process("m", as: Meter.self).add(1) == 8)
        }
    }

    @Test("a sleeping child is not reported as unknown while the store is unavailable")
    func sleeperAway() async throws {
        let disk = Disk(isShared: true)
        let hub = try await hub("a", disk)
        try await running(hub.node) {
            _ = try await sleeper(in: hub).add(7)
            try await eventually { !hub.runtime.isKnown("m") }
            disk.set(isAway: true)
            let faults = [
                await failure { try await hub.process("m", as: Meter.self).add(1) },
                await failure { try await sleeper(in: hub).add(1) }, await failure { try await hub.stop("m") },
            ]
            #expect(faults.allSatisfy { $0?.code == .notStored && $0?.outcome == .notExecuted })
            disk.set(isAway: false)
            try await eventually { await failure { try await sleeper(in: hub).add(0) } == nil }
            #expect(try await sleeper(in: hub).add(0) == 7)
        }
    }

    @Test("a child that could not be woken keeps its state; a replicated kind is saved as it says")
    func failedWaking() async throws {
        let disk = Disk(isShared: true)
        let hub = try await hub("a", disk)
        try await running(hub.node) {
            let meter = try hub.process("m", as: FragileMeter.self, orStart: .init(), idle: .milliseconds(100))
            _ = try await meter.add(7)
            try await eventually { !hub.runtime.isKnown("m") }
            FragileMeter.fails.store(true, ordering: .relaxed)
            #expect(await failure { try await meter.add(1) } != nil)
            FragileMeter.fails.store(false, ordering: .relaxed)
            try await eventually { await failure { try await meter.add(0) } == nil }
            #expect(try await meter.add(0) == 7)
            let awake = try await hub.start(FragileMeter.self, id: "awake")
            disk.set(isAway: true)
            #expect(await failure { try await awake.add(1) }?.code == .notStored)
            disk.set(isAway: false)
        }
    }

    @Test("after all nodes restart, a sleeping child waits for the directory that has its state")
    func formerMembers() async throws {
        let disks = (Disk(isShared: false), Disk(isShared: false))
        let last = try await hub("b", disks.1)
        try await running(last.node) {
            let other = try await hub("a", disks.0, beside: last)
            try await running(other.node) {
                try await eventually { other.members.count == 2 && last.members.count == 2 }
            }
            try await eventually { last.members.count == 1 }
            _ = try await sleeper(in: last).add(7)
        }
        let first = try await hub("a", disks.0)
        try await running(first.node) {
            try await first.whenReady()
            let early = await failure {
                try await withCallDeadline(.milliseconds(300)) { try await sleeper(in: first).add(1) }
            }
            #expect(early?.outcome == .notExecuted)
            try await running(hub("b", disks.1, beside: first).node) {
                let count = try await sleeper(in: first).add(1)
                #expect(count == 8)
            }
        }
    }

    @Test("a call whose state is queued behind a failed write also fails with notStored")
    func behind() async throws {
        let disk = Disk(isShared: true)
        let hub = try await hub("a", disk)
        try await running(hub.node) {
            let meters = [try await hub.start(SafeMeter.self, id: "1"), try await hub.start(SafeMeter.self, id: "2")]
            for meter in meters { _ = try await meter.add(1) }
            disk.set(isAway: true)
            for meter in meters { #expect(await failure { try await meter.add(1) }?.code == .notStored) }
            disk.set(isAway: false)
        }
    }

    @Test("a stop keeps its deadline while the store hangs")
    func stopDeadline() async throws {
        let store = HangingStore()
        let hub = try await hub("a", store)
        try await running(hub.node) {
            try await hub.start(Meter.self, id: "other")
            try await hub.stop("other")
            store.hangs.store(true, ordering: .relaxed)
            let fault = await failure { try await hub.stop("m", options: .init(deadline: .milliseconds(100))) }
            #expect(fault?.code == .deadlineExceeded && fault?.outcome == .notExecuted)
            store.hangs.store(false, ordering: .relaxed)
        }
    }

    @Test("the state of a child is erased when its stop is acknowledged, however slowly its host erases")
    func erased() async throws {
        let memory = MemoryStore()
        let stores = [HangingStore(memory), HangingStore(memory)]
        let first = try await hub("a", stores[0])
        try await running(first.node) {
            let hubs = [first, try await hub("b", stores[1], beside: first)]
            try await running(hubs[1].node) {
                try await eventually { hubs.allSatisfy { $0.members.count == 2 } }
                _ = try await first.process("m", as: SafeMeter.self, orStart: .init(), idle: .seconds(600)).add(1)
                try await eventually { hubs.allSatisfy { $0.knownChild("m")?.host != nil } }
                let host = first.knownChild("m")?.host?.node == "a" ? 0 : 1
                stores[host].only.withLock { $0 = { $0.key.part == .state && $0.value.isEmpty } }
                stores[host].hangs.store(true, ordering: .relaxed)
                defer { stores[host].hangs.store(false, ordering: .relaxed) }
                try await hubs[1 - host].stop("m")
                #expect(memory.read([.init(hub: "h", part: .state, child: "m")]).first?.value.isEmpty == true)
            }
        }
    }

    @Test("a write times out while another hub's write keeps the directory's thread")
    func stuckThread() async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let (store, node, disk) = (DirectoryStore(folder), testNode("a"), DispatchSemaphore(value: 0))
        let writer = StoreWriter(store, of: "h", node.calls, quietLogger(), timeout: .milliseconds(50))
        try await running(node) {
            let (isStuck, fault) = (Latch(), Promise<String?>())
            let hang: @Sendable () -> Void = {
                isStuck.open()
                disk.wait()
            }
            Task.detached(executorPreference: store.writingExecutor) { hang() }
            await isStuck.wait()
            writer.write(StoreWrite(.state("c"), version: [1], value: [7]))
            writer.afterWrites { fault.fulfill($0) }
            #expect(await fault.value()?.hasPrefix("no answer") == true)
            disk.signal()
            try await eventually { try await store.read([.init(hub: "h", part: .state, child: "c")]).count == 1 }
        }
    }

    @Test("an unanswered write is retried")
    func hangingWrite() async throws {
        let (store, node) = (HangingStore(), testNode("a"))
        let writer = StoreWriter(store, of: "h", node.calls, quietLogger(), timeout: .milliseconds(50))
        let record = StoredRecord(key: .init(hub: "h", part: .state, child: "c"), version: [1], value: [7])
        try await running(node) {
            store.hangs.store(true, ordering: .relaxed)
            writer.write(StoreWrite(.state("c"), version: record.version, value: record.value))
            try await eventually { store.asked.load(ordering: .relaxed) > 1 }
            store.hangs.store(false, ordering: .relaxed)
            try await eventually { store.memory.read([record.key]) == [record] }
        }
    }
}
