// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubStores
import HubTesting
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

/// Counts, and answers before it has saved what it counted.
distributed actor Meter: Handover {
    static var saving: CopyPace { .every(.seconds(1)) }
    private var count = 0
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    func prepareHandoverState() -> Int { count }
    func alterHandoverState(_ received: Int) { count = received }

    distributed func add(_ n: Int) -> Int {
        count += n
        return count
    }

    /// One that was restored may have moved since.
    distributed func isRestored() -> Bool { context.activation != .fresh }
}

/// The same, whose answers wait for the store.
distributed actor SafeMeter: Handover {
    static var saving: CopyPace { .synchronous }
    private var count = 0
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    func prepareHandoverState() -> Int { count }
    func alterHandoverState(_ received: Int) { count = received }

    distributed func add(_ n: Int) -> Int {
        count += n
        return count
    }
}

/// Has as much text as it is told, and waits for the store.
distributed actor Page: Handover {
    static var saving: CopyPace { .synchronous }
    private var text: String
    init(_ text: String, actorSystem: HubActorSystem) {
        self.text = text
        self.actorSystem = actorSystem
    }
    func prepareHandoverState() -> String { text }
    func alterHandoverState(_ received: String) { text = received }

    distributed func write(_ text: String) { self.text = text }
}

/// A store that can be away, and that belongs to one node unless it is shared.
final class Disk: HubStore {
    struct Away: Error {}
    static let largestValueBytes = 10_000
    let isShared: Bool
    private let memory = MemoryStore()
    private let away = Mutex(false)
    private let refused = Atomic(0)
    /// How often it was asked while it was away.
    var refusals: Int { refused.load(ordering: .relaxed) }
    var isAway: Bool { away.withLock(\.self) }

    init(isShared: Bool) { self.isShared = isShared }

    func set(isAway: Bool) { away.withLock { $0 = isAway } }
    private func check() throws {
        guard isAway else { return }
        refused.wrappingAdd(1, ordering: .relaxed)
        throw Away()
    }

    func write(_ records: [StoredRecord]) throws -> Set<StoredRecord.Key> {
        try check()
        let sizes = records.filter { $0.value.count > Self.largestValueBytes }.map { ($0.key, $0.value.count) }
        let refused = memory.write(records.filter { $0.value.count <= Self.largestValueBytes })
        if sizes.isEmpty { return refused }
        throw OversizedRecords(
            sizes: Dictionary(uniqueKeysWithValues: sizes), limitBytes: Self.largestValueBytes, refused: refused)
    }

    func read(_ keys: [StoredRecord.Key]) throws -> [StoredRecord] {
        try check()
        return memory.read(keys)
    }

    func children(of hub: HubID, after last: ChildID?, limit: Int) throws -> [StoredRecord] {
        try check()
        return memory.children(of: hub, after: last, limit: min(limit, 3))
    }
    func delete(_ old: [StoredRecord]) -> Bool { false }

    func states(of hub: HubID, after last: ChildID?, limit: Int) throws -> [StoredRecord] {
        try check()
        return memory.list(.state, of: hub, after: last, limit: min(limit, 20))
    }
}

@Suite("A hub with a store", .live)
struct StoreTests {
    /// One after the other for the nodes of a cluster, and again for the next cluster.
    private final class Disks: Sendable {
        let all: [Disk]
        private let next = Atomic(0)

        init(_ count: Int, areShared: Bool) {
            let first = Disk(isShared: areShared)
            all = (0..<count).map { $0 == 0 || areShared ? first : Disk(isShared: false) }
        }

        func take() -> Disk { all[(next.add(1, ordering: .relaxed).newValue - 1) % all.count] }
    }

    private func run(
        _ disks: Disks, _ change: @escaping @Sendable (inout HubConfiguration) -> Void = { _ in },
        body: @Sendable @escaping (Cluster) async throws -> Void
    ) async throws {
        try await Cluster.run(
            disks.all.count,
            configure: {
                $0.processes = [Meter.self, SafeMeter.self, Page.self]
                $0.store = disks.take()
                change(&$0)
            }, body: body)
    }

    @Test(
        "after all nodes restart, desired children return with their state and stopped ones do not", .needs(.fullRun),
        arguments: [true, false])
    func allGone(areShared: Bool) async throws {
        let disks = Disks(2, areShared: areShared)
        let ids = (0..<20).map { ChildID("m-\($0)") }
        try await run(disks) { cluster in
            _ = try await cluster.hubs[0].start(ids.map { Child(Meter.self, id: $0) }).result.get()
            for id in ids { _ = try await cluster.hubs[1].process(id, as: Meter.self).add(7) }
            _ = try await cluster.hubs[1].stop(Array(ids.prefix(5))).result.get()
        }
        try await run(disks) { cluster in
            try await cluster.agree(on: Set(ids.dropFirst(5)))
            for id in ids.dropFirst(5) {
                let meter = try cluster.hubs[0].process(id, as: Meter.self)
                #expect(try await meter.add(1) == 8)
                #expect(try await meter.isRestored())
            }
            let stopped = await failure { try await cluster.hubs[0].process(ids[0], as: Meter.self).add(1) }
            #expect(stopped?.code == .unknownProcess)
            // Begun anew it is another one.
            let anew = try await cluster.hubs[1].start(Meter.self, id: ids[0])
            #expect(try await anew.add(1) == 1)
        }
    }

    @Test("a node that leaves saves what it hands over, because the target may never save it")
    func handedOver() async throws {
        try await withTestCluster(nodes: 2, store: .shared) {
            $0.processes = [SeldomSaved.self]
        } body: { cluster in
            let meter = try await cluster.hub.start(SeldomSaved.self, id: "m")
            try await cluster.settle()
            let source = try #require(cluster.hub.knownChild("m")?.host?.node)
            let target: NodeName = source == "a" ? "b" : "a"
            try await cluster.setStore(.unavailable, on: target)
            #expect(try await meter.add(7) == 7)
            try await cluster.leave(source)
            #expect(cluster.hub.knownChild("m")?.host?.node == target)
            try await cluster.crash(target)
            try await cluster.setStore(.working)
            try await cluster.restart(source)
            #expect(try await meter.add(1) == 8)
        }
    }

    @Test("the last node to leave waits for an unavailable store")
    func lastWrites() async throws {
        let disk = Disk(isShared: true)
        let make = { (node: Node) in
            try Hub("h", on: node) {
                $0.processes = [Meter.self]
                $0.store = disk
            }
        }
        let node = testNode("a")
        let hub = try make(node)
        async let run: Void = node.run()
        let meter = try await hub.start(Meter.self, id: "m")
        disk.set(isAway: true)
        _ = try await meter.add(7)
        async let back: Void = {
            try await eventually { disk.refusals > 2 }
            disk.set(isAway: false)
        }()
        node.leave()
        try await run
        #expect(!disk.isAway)
        try await back
        let next = testNode("a")
        let again = try make(next)
        try await running(next) {
            let meter = try again.process("m", as: Meter.self)
            #expect(try await meter.add(1) == 8)
        }
    }

    @Test(
        "an on-demand child sleeps when idle and wakes with its state", .needs(.fullRun),
        arguments: [true, false])
    func sleeps(areShared: Bool) async throws {
        let disks = Disks(2, areShared: areShared)
        try await run(disks) { cluster in
            let (one, other) = (cluster.hubs[0], cluster.hubs[1])
            let meter = try one.process("m", as: Meter.self, orStart: .init(), idle: .milliseconds(200))
            let sums = try await withThrowingTaskGroup(of: Int.self) { group in
                for _ in 0..<20 { group.addTask { try await meter.add(1) } }
                return try await group.reduce(into: Set<Int>()) { $0.insert($1) }
            }
            #expect(sums == Set(1...20))
            try await eventually { !one.runtime.isKnown("m") && !other.runtime.isKnown("m") }
            // Whoever calls it wakes it, also without knowing how to start it.
            #expect(try await other.process("m", as: Meter.self).add(1) == 21)
            try await eventually { !one.runtime.isKnown("m") && !other.runtime.isKnown("m") }
            try await one.stop("m")
            let gone = await failure { try await other.process("m", as: Meter.self).add(1) }
            #expect(gone?.code == .unknownProcess)
            #expect(try await meter.add(1) == 1)
        }
    }

    @Test(
        "a state too large for the store is reported to callers that await the save; other states are kept",
        .needs(.fullRun))
    func oversized() async throws {
        let disks = Disks(1, areShared: true)
        let long = String(repeating: "long ", count: 3_000)
        try await run(disks) { cluster in
            let hub = cluster.hubs[0]
            let (page, safe) = (
                try await hub.start(Page.self, id: "page", "short"), try await hub.start(SafeMeter.self, id: "safe")
            )
            let unsafe = await failure { try await page.write(long) }
            #expect(unsafe?.code == .notStored && unsafe?.message.contains("limit is 10000") == true)
            let forgotten = await failure { try await hub.start(Page.self, id: "long", long) }
            #expect(forgotten?.code == .notStored && forgotten?.outcome == .unknown)
            #expect(try await safe.add(1) == 1)
            try await hub.start(Meter.self, id: "new")
        }
        try await run(disks) { cluster in
            try await cluster.agree(on: ["page", "safe", "new"])
            #expect(try await cluster.hubs[0].process("safe", as: SafeMeter.self).add(0) == 1)
        }
    }

    @Test("a store outage fails only operations that await a save, and the data is written later")
    func away() async throws {
        let disks = Disks(1, areShared: false)
        try await run(disks) { cluster in
            let hub = cluster.hubs[0]
            let (quick, safe) = (
                try await hub.start(Meter.self, id: "quick"), try await hub.start(SafeMeter.self, id: "safe")
            )
            #expect(try await safe.add(1) == 1)
            disks.all[0].set(isAway: true)
            #expect(try await quick.add(5) == 5)
            let unsafe = await failure { try await safe.add(1) }
            #expect(unsafe?.code == .notStored && unsafe?.outcome == .unknown)
            let forgotten = await failure { try await hub.start(Meter.self, id: "new") }
            #expect(forgotten?.code == .notStored)
            disks.all[0].set(isAway: false)
            try await eventually { (try? await safe.add(0)) == 2 }
        }
        try await run(disks) { cluster in
            try await cluster.agree(on: ["quick", "safe", "new"])
            #expect(try await cluster.hubs[0].process("quick", as: Meter.self).add(0) == 5)
            #expect(try await cluster.hubs[0].process("safe", as: SafeMeter.self).add(0) == 2)
        }
    }
}
