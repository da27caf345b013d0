// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import Synchronization
import TestSupport
import Testing

distributed actor TowerBell: Handover {
    struct Cracked: Error, Codable {}

    private var rings = 0

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func ring() throws -> Int {
        if context.id.child == "cracked" { throw Cracked() }
        rings += 1
        return rings
    }

    func prepareHandoverState() -> Int { rings }
    func alterHandoverState(_ received: Int) { rings = received }
}

distributed actor BellRope: HubProcess {
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
}

distributed actor Belfry: Entity {
    var state = 0
}

@Suite("Broadcast", .live)
struct BroadcastTests {
    private func withBells(
        _ count: Int, store: (any HubStore)? = nil, _ body: (TestCluster) async throws -> Void
    ) async throws {
        try await withTestCluster(store: store == nil ? .none : .shared) {
            $0.processes = [TowerBell.self, BellRope.self, Belfry.self]
            if let store {
                $0.store = store
                $0.partition = .majority
            }
        } body: { cluster in
            let bells = (0..<count).map { Child(TowerBell.self, id: "bell-\($0)", tags: ["tower"]) }
            try await cluster.hub(on: "a").start(bells, options: .init(deadline: .seconds(60))).result.get()
            try await body(cluster)
        }
    }

    private func ring(_ hub: Hub, includingSleepers: Bool = true) async throws(HubError) -> BroadcastResult<Int> {
        try await hub.broadcast(tagged: "tower", as: TowerBell.self, includingSleepers: includingSleepers) {
            try await $0.ring()
        }
    }

    private func codes(_ result: BroadcastResult<some Any>) -> [ChildID: HubError.Code?] {
        result.failures.mapValues { ($0 as? HubError)?.code }
    }

    @Test("right after their starts, each process is called once from another node, also while some move and restart")
    func all() async throws {
        try await withBells(300) { cluster in
            let hub = try cluster.hub(on: "a")
            async let moved: Void = hub.move("bell-1", to: "c", deadline: .seconds(60))
            async let restarted: Void = hub.restart("bell-2", deadline: .seconds(60))
            let values = try await ring(cluster.hub(on: "c")).get()
            #expect(values.count == 300 && Set(values.values) == [1])
            _ = try await (moved, restarted)
        }
    }

    @Test("an error and another kind are failures, and a process without the tag is left alone")
    func failures() async throws {
        try await withBells(2) { cluster in
            try await cluster.hub.start(TowerBell.self, id: "cracked", tags: ["tower"])
            try await cluster.hub.start(BellRope.self, id: "rope", tags: ["tower"])
            try await cluster.hub.update("bell-1", tags: [])
            let result = try await ring(cluster.hub(on: "b"))
            #expect(result.values == ["bell-0": 1])
            #expect(Set(result.failures.keys) == ["cracked", "rope"] && codes(result)["rope"] == .wrongKind)
            #expect(throws: (any Error).self) { try result.get() }
        }
    }

    @Test("sleepers are woken unless they are left out, and one that cannot be read is a failure")
    func sleepers() async throws {
        let store = MemoryStore()
        try await withBells(1, store: store) { cluster in
            for (id, tag) in [("sleeper", "tower"), ("other", "door")] as [(ChildID, String)] {
                _ = try await cluster.hub.process(
                    id, as: TowerBell.self, orStart: .init(), tags: [tag], idle: .seconds(60)
                )
                .ring()
            }
            try await cluster.advance(by: .seconds(120))
            #expect(try await ring(cluster.hub, includingSleepers: false).get() == ["bell-0": 1])
            #expect(try await ring(cluster.hub).get() == ["bell-0": 2, "sleeper": 2])
            #expect(cluster.hub.knownChild("other") == nil)

            let stored = try #require(store.states(of: cluster.hub.id, after: "o", limit: 1).first)
            let later = [UInt8](repeating: 0x7F, count: stored.version.count)
            _ = store.write([StoredRecord(key: stored.key, version: later, value: [0xFF, 1, 2])])
            #expect(codes(try await ring(cluster.hub)) == ["other": .notStored])
        }
    }

    @Test("a process that may sleep among an entity's ids gets no tags, because no broadcast would find it there")
    func amongEntities() async throws {
        try await withBells(0, store: MemoryStore()) { cluster in
            let hub = cluster.hub
            func expectRefusal(_ work: () async throws -> Void) async {
                let error = await #expect(throws: HubError.self) { try await work() }
                #expect(error?.code == .invalidConfiguration && error?.message.contains("choose another id") == true)
            }
            func bell(_ id: ChildID, tags: Set<String>) throws -> TowerBell {
                try hub.process(id, as: TowerBell.self, orStart: .init(), tags: tags, idle: .seconds(60))
            }
            await expectRefusal { _ = try await bell("Belfry:1/bell", tags: ["tower"]).ring() }
            // A failed start is remembered for a moment.
            try await eventually { (try? await bell("Belfry:1/bell", tags: []).ring()) == 1 }
            #expect(try await bell("Steeple:1/bell", tags: ["tower"]).ring() == 1)
            try await hub.start([Child(TowerBell.self, id: "Belfry:2/bell", tags: ["tower"])]).result.get()
            for _ in ["awake", "asleep"] {
                await expectRefusal { try await hub.update("Belfry:1/bell", tags: ["tower"]) }
                await expectRefusal {
                    let tagged = Child(TowerBell.self, id: "Belfry:1/bell", tags: ["tower"])
                    let result = try await hub.start([tagged], options: .init(existing: .update)).result
                    if let failure = result.errors.first { throw failure.error }
                }
                try await cluster.advance(by: .seconds(120))
            }
            #expect(try await ring(hub).get() == ["Belfry:2/bell": 1, "Steeple:1/bell": 2])
        }
    }

    @Test("no more calls than allowed run at once, and those after a cancellation or the deadline fail")
    func bounds() async throws {
        try await withBells(12) { cluster in
            let hub = try cluster.hub(on: "a")
            let running = Mutex((now: 0, most: 0))
            try await hub.broadcast(tagged: "tower", as: TowerBell.self, concurrency: 3) {
                running.withLock { $0 = ($0.now + 1, max($0.most, $0.now + 1)) }
                _ = try await $0.ring()
                running.withLock { $0.now -= 1 }
            }.get()
            #expect(running.withLock { $0.most } <= 3)

            let began = Mutex(0)
            let task = Task {
                try await hub.broadcast(tagged: "tower", as: TowerBell.self, concurrency: 1) { _ in
                    began.withLock { $0 += 1 }
                    try? await Task.sleep(for: .seconds(3_600))
                }
            }
            try await eventually { began.withLock { $0 } == 1 }
            task.cancel()
            let result = try await task.value
            #expect(result.values.count == 1 && result.failures.count == 11)
            #expect(Set(codes(result).values) == [.cancelled])

            let late = await #expect(throws: HubError.self) {
                try await withCallDeadline(.zero) { try await ring(hub) }
            }
            #expect(late?.code == .deadlineExceeded && late?.outcome == .notExecuted)
        }
    }

    @Test("a node without a quorum calls nobody")
    func partitioned() async throws {
        try await withBells(6, store: MemoryStore()) { cluster in
            try await cluster.partition(["c"])
            let error = await #expect(throws: HubError.self) { try await ring(cluster.hub(on: "c")) }
            #expect(error?.code == .partitioned)
            #expect(try await Set(ring(cluster.hub(on: "a")).get().values) == [1])
        }
    }
}
