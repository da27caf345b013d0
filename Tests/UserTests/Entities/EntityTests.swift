// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("Entities", .live)
struct EntityTests {
    @Test(
        "an entity starts from any reference, and keeps its state in moves, crashes and sleep",
        arguments: Keeping.tried)
    func life(keeping: Keeping) async throws {
        try await keeping.run([Jar.self, Diary.self]) { cluster in
            let (jar, diary) = (cluster.jar("ada"), cluster.hub[Diary.self, "ada"])
            #expect(try await diary.entries == [])
            try await cluster.move("Diary:ada")
            try await cluster.failOver("Diary:ada")
            try await diary.write([1])
            try await jar.perform([.add(1), .timer("t", [.call(cluster.jar("\u{301}b:c"), [.add(2)])])])
            try await cluster.move("Jar:ada")
            try await cluster.failOver("Jar:ada")
            try await cluster.advance(by: .seconds(600))
            #expect(cluster.hub.knownChildren().isEmpty == (keeping != .replicas))
            #expect(try await [jar.sum, cluster.jar("\u{301}b:c").sum] == [1, 2] as [Int])
            #expect(try await cluster.jar("\u{301}b:c").name == "\u{301}b:c")
            #expect(try await diary.entries == [1])
            try await cluster.hub.stop(jar.id.child)
            #expect(try await jar.sum == 0)
            let error = await #expect(throws: HubError.self) { try await cluster.jar("\n").sum }
            #expect(error?.code == .invalidName)
        }
    }

    @Test("a key that is not in NFC creates no entity, but reaches one that exists", arguments: Keeping.tried)
    func spelling(keeping: Keeping) async throws {
        try await keeping.run([Jar.self]) { cluster in
            try await cluster.jar("Jos\u{E9}").perform([.add(1)])
            let jar = cluster.jar("Jose\u{301}")
            let error = await #expect(throws: HubError.self) { try await jar.sum }
            #expect(error?.code == .invalidName && error?.message.contains("NFC") == true)
            var stored = Child(Jar.self, id: jar.id.child, NoArguments())
            stored.idle = .seconds(60)
            try await cluster.hub.start([stored]).result.get()
            try await jar.perform([.add(2)])
            try await cluster.advance(by: .seconds(600))
            #expect(try await jar.sum == 2)
        }
    }

    @Test("a call that throws leaves no change, timer, send, event or stop", arguments: [TestStore.none, .perNode])
    func allOrNothing(store: TestStore) async throws {
        try await withTestCluster(nodes: 2, store: store, configure: { $0.processes = [Jar.self] }) { cluster in
            let (jar, other) = (cluster.jar("a"), cluster.jar("b"))
            var events = jar.events(after: .start).makeAsyncIterator()
            try await jar.perform([.add(1), .timer("kept", [.add(2)])] + [4, 6].map { .send(other, [.add($0)]) })
            let deeds: [Deed] = [
                .add(100), .cancel("kept"), .timer("new", [.add(100)]), .send(other, [.add(100)]), .awaitSum(other, 10),
                .call(other, [.call(jar, [.add(100), .send(other, [.add(100)])])]), .stop, .decline,
            ]
            await #expect(throws: Declined.self) { try await jar.perform(deeds) }
            let local = try cluster.hub(on: cluster.host(of: "Jar:a"))[Jar.self, "a"]
            await #expect(throws: Declined.self) { try await local.perform(deeds) }
            await #expect(throws: Declined.self) { try await local.withLocal { try await $0.perform(deeds) } }
            for one in [jar, local] { try await one.cast { try await $0.perform(deeds) } }
            await #expect(throws: RemoteError.self) { try await jar.perform([.add(100), .sendTwo(other)]) }
            try await cluster.advance(by: .seconds(60))
            #expect(try await [jar.sum, other.sum] == [3, 10] as [Int])
            #expect(try await [events.next()?.value, events.next()?.value] == [1, 2])
            try await jar.perform([.attempt(jar, [.add(4), .decline])])
            #expect(try await jar.sum == 7, "only the outermost call is undone")
            try await jar.perform([.stop, .send(other, [.add(1)])])
            try await cluster.settle()
            #expect(try await [jar.sum, other.sum] == [0, 11] as [Int])
        }
    }

    @Test("a call that throws also undoes the key of a call-back, and the send of a task that it has detached")
    func innerWork() async throws {
        try await withTestCluster(nodes: 1, configure: { $0.processes = [Jar.self] }) { cluster in
            let (jar, other) = (cluster.jar("a"), cluster.jar("b"))
            let deeds: [Deed] = [.call(other, [.keyed("k", jar, [.add(10)])]), .detached([.send(other, [.add(1)])])]
            await #expect(throws: Declined.self) { try await jar.perform(deeds + [.decline]) }
            try await jar.perform(deeds)
            try await cluster.jar("waiter").perform([.awaitSum(other, 1)])
            try await cluster.settle()
            #expect(try await [jar.sum, other.sum] == [10, 1] as [Int])
        }
    }

    @Test("a key's answer and the counts of failures outlast a call that throws", .needs(.fullRun))
    func failuresStay() async throws {
        try await Keeping.sharedStore.run([Jar.self]) { cluster in
            let (jar, other) = (cluster.jar("a"), cluster.jar("b"))
            for _ in 1...2 {
                await #expect(throws: Declined.self) {
                    try await withIdempotencyKey("k") { try await jar.perform([.call(other, [.add(1)]), .decline]) }
                }
            }
            try await jar.perform([.timer("t", [.add(1), .cancel("t"), .decline]), .send(other, [.add(1), .decline])])
            try await cluster.advance(by: .seconds(60))
            #expect(try await cluster.hub.pending(of: "Jar:a").timers.map(\.failures) == [1])
            #expect(try await [jar.sum, other.sum] == [0, 1] as [Int])
        }
    }

    @Test("the call-backs of sends, and a key that outlives a stop, work for entities", arguments: Keeping.tried)
    func stops(keeping: Keeping) async throws {
        try await keeping.run([Jar.self]) { cluster in
            let (jar, other) = (cluster.jar("a"), cluster.jar("b"))
            try await jar.perform([.order(other, [.add(1)]), .order(other, [.add(5), .decline])])
            try? await jar.perform([.order(other, [.add(5)]), .awaitSum(other, 1), .decline])
            try await cluster.jar("waiter").perform([.awaitSum(jar, 11)])
            #expect(try await [jar.sum, other.sum] == [11, 1] as [Int])
            for _ in 1...2 {
                try await withIdempotencyKey("k") { try await jar.perform([.send(other, [.add(1)]), .stop]) }
                try await cluster.settle()
                #expect(try await [jar.sum, other.sum] == [0, 2] as [Int])
                try await cluster.move("Jar:a")
            }
        }
    }

    @Test("a journaled entity undoes a call without a copy of its state", arguments: [TestStore.none, .shared])
    func journal(store: TestStore) async throws {
        try await withTestCluster(nodes: 2, store: store, configure: { $0.processes = [Diary.self] }) { cluster in
            let diary = cluster.hub[Diary.self, "a"]
            for round in 0..<2 {
                await #expect(throws: RemoteError.self) { try await diary.write([9, -1]) }
                try await diary.write([round])
                #expect(try await diary.write([5]))
                await #expect(throws: RemoteError.self) { try await diary.write([9, -1]) }
                #expect(try await diary.entries.suffix(2) == [round, 5])
                try await cluster.move("Diary:a")
            }
            #expect(try await diary.entries == [0, 5, 1, 5])
        }
    }

    @Test("looking at an entity saves nothing", arguments: [true, false])
    func looking(isShared: Bool) async throws {
        let log = Logbook()
        let shared = NotingStore(log: log)
        try await withTestCluster(nodes: 2) {
            $0.processes = [Jar.self, Diary.self]
            $0.store = isShared ? shared : NotingStore(log: log, isShared: false)
        } body: { cluster in
            let (jar, diary) = (cluster.jar("a"), cluster.hub[Diary.self, "a"])
            var events = try await jar.subscribe { try await $0.sum }.events.makeAsyncIterator()
            await #expect(throws: Declined.self) { try await jar.perform([.add(1), .decline]) }
            #expect(try await diary.entries == [])
            try await cluster.move("Diary:a")
            try await cluster.advance(by: .seconds(600))
            #expect(try await cluster.hub.stored() == [])
            #expect(log.take() == [])
            try await jar.perform([.add(2)])
            try await diary.write([1])
            #expect(try await events.next()?.value == 2)
            #expect(log.take().contains("Jar:a"))
            try await cluster.advance(by: .seconds(60))
            _ = try await (jar.sum, diary.entries)
            #expect(log.take() == [])
            #expect(try await cluster.hub.stored().map(\.id) == ["Diary:a", "Jar:a"])
        }
    }

    @Test("a blank entity that was only read in a partition does not outweigh one that changed")
    func partition() async throws {
        try await withTestCluster(store: .perNode) {
            Keeping.directories.configuration([Jar.self])(&$0)
            $0.partition = .divergence
        } body: { cluster in
            _ = try await cluster.jar("a").sum
            let host = try cluster.host(of: "Jar:a")
            try await cluster.partition([host])
            try await cluster.jar("a").perform([.add(1)])
            for _ in 1...10 { _ = try await cluster.hub(on: host)[Jar.self, "a"].sum }
            try await cluster.heal()
            #expect(try await cluster.jar("a").sum == 1)
            #expect(cluster.hub.forkedStates().isEmpty)
        }
    }

    @Test("a reader outlasts a start that fails")
    func failedStart() async throws {
        try await withTestCluster(nodes: 1) { hub, node in
            (hub.processes, hub.memoryLimit) = ([Jar.self], node == "a" ? 1 : nil)
        } body: { cluster in
            let jar = cluster.jar("a")
            var events = jar.events().makeAsyncIterator()
            await #expect(throws: HubError.self) { try await jar.sum }
            try await cluster.addNode()
            try await cluster.leave("a")
            // A failed start stands for a second.
            for _ in 0..<100 where (try? await jar.sum) == nil { try await Task.sleep(for: .milliseconds(50)) }
            try await jar.perform([.add(1)])
            #expect(try await events.next()?.value == 1)
        }
    }

    @Test("an entity expires after its last call, also asleep", arguments: Keeping.tried)
    func expiry(keeping: Keeping) async throws {
        try await keeping.run([Diary.self]) { cluster in
            let diary = cluster.hub[Diary.self, "a"]
            try await diary.write([1])
            for pause in [999, 7_999, 7_999] {
                try await cluster.advance(by: .seconds(pause))
                #expect(try await diary.entries == [1])
            }
            try await cluster.advance(by: .seconds(9_001))
            if keeping != .replicas { #expect(try await cluster.hub.stored() == []) }
            #expect(try await diary.entries == [])
        }
    }

    @Test("an entity expires although no method has run: after a repeated key, or a start")
    func expiryWithoutCall() async throws {
        try await Keeping.sharedStore.run([Diary.self]) { cluster in
            let diary = cluster.hub[Diary.self, "a"]
            _ = try await withIdempotencyKey("first") { try await diary.write([1]) }
            try await cluster.advance(by: .seconds(9_001))
            _ = try await withIdempotencyKey("first") { try await diary.write([1]) }
            #expect(try await cluster.hub.stored().map(\.id) == ["Diary:a"])
            _ = try await cluster.hub.start(Diary.self, id: "Diary:b", tags: ["new"])
            try await cluster.advance(by: .seconds(9_001))
            #expect(try await cluster.hub.stored() == [])
        }
    }

    @Test("a backup brings entities back", arguments: FullRun.cases([Keeping.sharedStore, .directories]))
    func backup(keeping: Keeping) async throws {
        let path = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
        defer { try? FileManager.default.removeItem(atPath: path) }
        try await keeping.run([Jar.self]) { cluster in
            try await cluster.jar("a").perform([.add(1)])
            _ = try await cluster.jar("blank").sum
            _ = try await cluster.hub.backup(to: path)
            try await cluster.hub.stop("Jar:a")
            _ = try await cluster.jar("a").sum
            _ = try await cluster.hub.restoreBackup(from: path, options: .init(existing: .overwrite))
            #expect(try await [cluster.jar("a").sum, cluster.jar("blank").sum] == [1, 0] as [Int])
        }
    }

    @Test("entities sleep early when memory is short, and at last do not wake", .timeLimit(.minutes(30)))
    func memory() async throws {
        let store = MemoryStore()
        func run(limit: Int?, _ body: @escaping @Sendable (Hub) async throws -> Void) async throws {
            let node = Node(name: "a", logger: Logbook().logger)
            let hub = try Hub("test", on: node) {
                ($0.processes, $0.store, $0.sleepsAboveMemory, $0.memoryLimit) = ([Jar.self], store, 1e-9, limit)
            }
            try await node.run { try await body(hub) }
        }
        try await run(limit: nil) { hub in
            try await hub[Jar.self, "a"].perform([.add(1)])
            while !hub.knownChildren().isEmpty { try await Task.sleep(for: .milliseconds(20)) }
        }
        try await run(limit: 1) { hub in
            for key in ["a", "new"] {
                let error = await #expect(throws: HubError.self) { try await hub[Jar.self, key].sum }
                #expect(error?.code == .overloaded && error?.outcome == .notExecuted)
            }
        }
        try await withTestCluster(nodes: 1) { hub, node in
            (hub.processes, hub.store, hub.memoryLimit) = ([Jar.self], store, node == TestCluster.caller ? nil : 1)
        } body: { cluster in
            let error = await #expect(throws: HubError.self) { try await cluster.jar("a").sum }
            #expect(error?.code == .overloaded)
        }
        try await run(limit: nil) { hub throws in #expect(try await hub[Jar.self, "a"].sum == 1) }
    }
}
