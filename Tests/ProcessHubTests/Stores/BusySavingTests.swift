// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubCore
import HubStores
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

/// Lets a test keep calls running.
enum Barrier {
    private static let all = Mutex<[String: Latch]>([:])

    static func named(_ name: String) -> Latch {
        all.withLock { all in
            let latch = all[name] ?? Latch()
            all[name] = latch
            return latch
        }
    }

    /// Reports that a call has begun, and waits until the test lets it end.
    static func pass(_ name: String) async {
        named("\(name) began").open()
        await named(name).wait()
    }
}

distributed actor SystemTarget: Handover {
    static var saving: CopyPace { .synchronous }
    private var count = 0
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    func prepareHandoverState() -> Int { count }
    func alterHandoverState(_ received: Int) { count = received }

    distributed func work(until barrier: String) async -> Int {
        await Barrier.pass(barrier)
        count += 1
        return count
    }
}

distributed actor Lobby: Handover {
    static var turns: Turns { .concurrent }
    static var saving: CopyPace { .synchronous }
    private var count = 0
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    func prepareHandoverState() -> Int { count }
    func alterHandoverState(_ received: Int) { count = received }

    distributed func poll(until barrier: String) async { await Barrier.pass(barrier) }

    distributed func enter() -> Int {
        count += 1
        return count
    }
}

@Suite("Saving beside long calls", .live)
struct BusySavingTests {
    @Test("a synchronous reply does not wait for the next call", arguments: [0, 1])
    func nextCall(caller: Int) async throws {
        let (first, second) = ("first of \(caller)", "second of \(caller)")
        try await Cluster.run(2) { [store = MemoryStore()] in
            ($0.processes, $0.store) = ([SystemTarget.self], store)
        } body: { cluster in
            defer { Barrier.named(second).open() }
            try await cluster.hubs[0].start(SystemTarget.self, id: "c")
            try await cluster.hubs[0].move("c", to: "b")
            let instance = try #require(cluster.nodes[1].calls.table.instance(ProcessID(hub: "h", child: "c")))
            let target = try cluster.hubs[caller].process("c", as: SystemTarget.self)
            let early = Task { try await withCallDeadline(.seconds(30)) { try await target.work(until: first) } }
            await Barrier.named("\(first) began").wait()
            let late = Task { try await target.work(until: second) }
            try await eventually { instance.readMailbox { $0.waitingCount } == 1 }
            Barrier.named(first).open()
            #expect(try await early.value == 1)
            Barrier.named(second).open()
            #expect(try await late.value == 2)
        }
    }

    @Test(
        "the last state of a cold move is accepted by a node whose call is waiting for the new instance",
        .needs(.fullRun))
    func coldMove() async throws {
        try await Cluster.run(2) {
            ($0.processes, $0.store, $0.migration) = ([SystemTarget.self], Disk(isShared: false), .coldSwap)
        } body: { cluster in
            let (hub, id) = (cluster.hubs[0], ProcessID(hub: "h", child: "c"))
            let target = try await hub.start(SystemTarget.self, id: "c")
            try await hub.move("c", to: "b")
            let instance = try #require(cluster.nodes[1].calls.table.instance(id))
            Barrier.named("queued").open()
            let running = Task { try await target.work(until: "cold") }
            await Barrier.named("cold began").wait()
            let queued = Task { try await target.work(until: "queued") }
            try await eventually { instance.readMailbox { $0.waitingCount } == 1 }
            let move = Task { try await hub.move("c", to: "a") }
            try await eventually { hub.node.calls.sender.waiting.processes.contains(id) }
            Barrier.named("cold").open()
            #expect(try await [running.value, queued.value] == [1, 2])
            try await move.value
        }
    }

    @Test("withLocal on a synchronous kind returns only when its state is saved")
    func local() async throws {
        let disk = Disk(isShared: true)
        try await Cluster.run(1) {
            ($0.processes, $0.store) = ([Lobby.self], disk)
        } body: { cluster in
            let lobby = try await cluster.hubs[0].start(Lobby.self, id: "l")
            #expect(try await lobby.withLocal { $0.enter() } == 1)
            disk.set(isAway: true)
            defer { disk.set(isAway: false) }
            let error = await failure {
                try await withCallDeadline(.seconds(1)) { try await lobby.withLocal { $0.enter() } }
            }
            #expect(error?.outcome == .unknown)
        }
    }

    @Test("a concurrent kind is saved while one of its calls is suspended")
    func concurrent() async throws {
        let store = MemoryStore()
        try await Cluster.run(1) {
            ($0.processes, $0.store) = ([Lobby.self], store)
        } body: { cluster in
            defer { Barrier.named("poll").open() }
            let lobby = try await cluster.hubs[0].start(Lobby.self, id: "l")
            let poll = Task { try await lobby.poll(until: "poll") }
            await Barrier.named("poll began").wait()
            for count in 1...20 {
                #expect(try await withCallDeadline(.seconds(30)) { try await lobby.enter() } == count)
            }
            let saved = try #require(try await cluster.hubs[0].runtime.storage?.load(["l"])["l"])
            #expect(try cluster.nodes[0].calls.codec.decode(Int.self, from: saved.state.bytes) == 20)
            Barrier.named("poll").open()
            try await poll.value
        }
    }
}
