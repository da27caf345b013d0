// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

/// A state that a small argument can nest too deeply.
struct Nest: Codable, Sendable {
    struct Twig: Codable, Sendable { var twigs: [Twig] = [] }

    var count = 0
    var root = Twig()

    /// - Returns: the number of calls so far.
    @discardableResult
    mutating func grow(to depth: Int) -> Int {
        root = (0..<depth).reduce(Twig()) { twig, _ in Twig(twigs: [twig]) }
        count += 1
        return count
    }
}

distributed actor Bush: Entity {
    var state = Nest()

    distributed func grow(to depth: Int) -> Int { state.grow(to: depth) }
    distributed func growLater() async throws {
        try await schedule("grow", after: .seconds(10)) { try await $0.grow(to: 260) }
    }
    distributed func tell(_ other: Bush) async throws {
        try await send(to: other) { try await $0.grow(to: 260) }
    }
}

distributed actor Hedge: Entity, Journaled {
    enum Change: Codable { case grown(Int, padding: [UInt8]) }
    var state = Nest()

    /// A few such changes fill a test cluster's journal.
    distributed func grow(to depth: Int, padding: Int = 0) throws -> Int {
        try record(.grown(depth, padding: [UInt8](repeating: 0, count: padding)))
        return state.count
    }
    func apply(_ change: Change) { if case .grown(let depth, _) = change { state.grow(to: depth) } }
}

distributed actor Shrub: Handover {
    static var saving: CopyPace { .synchronous }
    private var nest = Nest()

    init(_ depth: Int, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        if depth > 0 { nest.grow(to: depth) }
    }

    distributed func grow(to depth: Int) -> Int { nest.grow(to: depth) }
    func prepareHandoverState() -> Nest { nest }
    func alterHandoverState(_ received: Nest) { nest = received }
}

distributed actor Weed: Entity {
    static var replication: CopyPace { .every(.milliseconds(10)) }
    var state = Nest()

    distributed func grow(to depth: Int) -> Int { state.grow(to: depth) }
    distributed var count: Int { state.count }
}

@Suite("States that cannot be saved", .live)
struct UnsavableTests {
    @Test("the call that makes a state unsavable fails with the reason, and is undone", arguments: Keeping.tried)
    func call(keeping: Keeping) async throws {
        try await keeping.run([Bush.self]) { cluster in
            let bush = cluster.hub[Bush.self, "a"]
            let first = await #expect(throws: HubError.self) { try await bush.grow(to: 260) }
            #expect(first?.code == .unsavableState && first?.message.contains("nested more than 512") == true)
            #expect(try await bush.grow(to: 3) == 1)
            let local = try cluster.hub(on: cluster.host(of: "Bush:a"))[Bush.self, "a"]
            for one in [bush, local] {
                let error = await #expect(throws: HubError.self) { try await one.grow(to: 260) }
                #expect(error?.code == .unsavableState)
            }
            let keyed = await #expect(throws: HubError.self) {
                try await withIdempotencyKey("k") { try await bush.grow(to: 260) }
            }
            #expect(keyed?.code == .unsavableState)
            #expect(try await bush.grow(to: 3) == 2)
        }
    }

    @Test("such a timer or send fails as if it had thrown, while calls go on")
    func timersAndSends() async throws {
        try await withTestCluster(nodes: 1, store: .shared, configure: { $0.processes = [Bush.self] }) { cluster in
            let bush = cluster.hub[Bush.self, "a"]
            try await bush.growLater()
            try await cluster.advance(by: .seconds(10))
            try await eventually { try await cluster.hub.pending(of: "Bush:a").timers.first?.failures == 1 }
            let timer = try await cluster.hub.pending(of: "Bush:a").timers.first
            #expect(timer?.lastError?.contains("nested") == true)
            #expect(try await bush.grow(to: 1) == 1)
            try await cluster.hub.stop("Bush:a")

            try await cluster.hub[Bush.self, "b"].tell(bush)
            try await eventually { try await cluster.hub.pending(of: "Bush:b").sends.first?.failures == 1 }
            #expect(try await bush.grow(to: 1) == 1)
        }
    }

    @Test("a temporary process reverts too, and one that began unsavable can be fixed")
    func supervised() async throws {
        try await withTestCluster(nodes: 1, store: .shared, configure: { $0.processes = [Shrub.self] }) { cluster in
            let shrub = try await cluster.hub.start(Shrub.self, id: "a", 0, restart: .temporary)
            #expect(try await shrub.grow(to: 1) == 1)
            #expect(await #expect(throws: HubError.self) { try await shrub.grow(to: 260) }?.code == .unsavableState)
            #expect(try await shrub.grow(to: 1) == 2)

            let deep = try await cluster.hub.start(Shrub.self, id: "b", 260)
            for code in [HubError.Code.unsavableState, .notStored] {
                #expect(await #expect(throws: HubError.self) { try await deep.grow(to: 260) }?.code == code)
            }
            #expect(try await deep.grow(to: 1) == 3)
        }
    }

    @Test("a process does not revert what it has acknowledged while it had no replica", .needs(.fullRun))
    func alone() async throws {
        try await withTestCluster(nodes: 1, configure: Keeping.replicas.configuration([Bush.self])) { cluster in
            let bush = cluster.hub[Bush.self, "a"]
            #expect(try await bush.grow(to: 260) == 1)
            _ = try await cluster.addNode()
            #expect(await #expect(throws: HubError.self) { try await bush.grow(to: 260) }?.code == .notStored)
            #expect(try await bush.grow(to: 1) == 3)
        }
    }

    @Test("a journal goes on while its state cannot be encoded")
    func journal() async throws {
        try await Keeping.sharedStore.run([Hedge.self]) { cluster in
            let hedge = cluster.hub[Hedge.self, "a"]
            for count in 1...3 { #expect(try await hedge.grow(to: 260, padding: 400_000) == count) }
            try await cluster.move("Hedge:a")
            try await cluster.failOver("Hedge:a")
            #expect(try await hedge.grow(to: 1, padding: 0) == 4)
        }
    }

    @Test("a process that answers before it saves keeps what it has acknowledged, until a call fixes it")
    func interval() async throws {
        try await Keeping.sharedStore.run([Weed.self]) { cluster in
            let weed = cluster.hub[Weed.self, "a"]
            for count in 1...2 {
                #expect(try await weed.grow(to: 260) == count)
                try await cluster.settle()
            }
            #expect(try await weed.grow(to: 1) == 3)
            try await cluster.settle()
            try await cluster.failOver("Weed:a")
            #expect(try await weed.count == 3)
        }
    }
}
