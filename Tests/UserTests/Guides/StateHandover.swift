// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

enum StateHandoverGuide {
    // Doc: StateHandover.md
    distributed actor Cart: Handover {
        private var items: [String] = []
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed func add(_ item: String) -> Int { items.append(item); return items.count }

        func prepareHandoverState() -> [String] { items }  // on the old node, after its last call
        func alterHandoverState(_ received: [String]) { items = received }  // on the new node, before its first
    }
    // Doc: end

    struct Devices: Sendable {
        struct Connection {
            let readings: AsyncStream<Int>
            func close() {}
        }

        func connect(to id: ChildID) async throws -> Connection { Connection(readings: AsyncStream { _ in }) }
    }

    distributed actor Meter: Handover {
        struct Disconnected: Error {}
        private var total = 0
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        func run() async throws {
            let connection = try await context.dependency(Devices.self).connect(to: id.child)
            defer { connection.close() }
            for try await reading in connection.readings { total += reading }
            throw Disconnected()  // the hub restarts the process
        }

        func prepareHandoverState() -> Int { total }
        func alterHandoverState(_ received: Int) { total = received }
    }

    static func hub(on node: Node) throws -> Hub {
        let hub = try Hub("carts", on: node) {
            $0.processes = [Cart.self]
            $0.migration = .hotSwap(retention: .seconds(20))
        }
        return hub
    }

    distributed actor RoundGame: Entity {
        struct State: Codable { var isPlaying = false }
        var state = State()

        // Doc: StateHandover.md
        distributed func startRound() {
            state.isPlaying = true
            context.deferMoves(atMost: .seconds(120))
        }

        distributed func endRound() {
            state.isPlaying = false
            context.allowMoves()
        }
        // Doc: end

        distributed func hurry() { context.deferMoves(atMost: .milliseconds(50)) }
        distributed func isPlaying() -> Bool { state.isPlaying }
    }

    distributed actor Referee: HubProcess {
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        // Doc: StateHandover.md
        func run() async throws {
            let timeLeft = try await context.moveIsDue()
            print("the round ends in \(timeLeft) at the latest")
        }
        // Doc: end
    }

    distributed actor Poll: Handover {
        private var votes: [String: Int] = [:]
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed func vote(for name: String) { votes[name, default: 0] += 1 }
        distributed func votes(for name: String) -> Int { votes[name, default: 0] }

        // Doc: StateHandover.md
        static func resolveConflict(mine: Held<[String: Int]>, theirs: Held<[String: Int]>) -> [String: Int] {
            mine.state.merging(theirs.state, uniquingKeysWith: +)
        }
        // Doc: end

        func prepareHandoverState() -> [String: Int] { votes }
        func alterHandoverState(_ received: [String: Int]) { votes = received }
    }

    // Doc: Strategies.md
    struct MatchesStay: MigrationStrategy {
        func plan(_ child: MovingChild, to target: Member, because cause: MoveCause) -> MovePlan {
            child.tags.contains("match") ? .stay : .hot()
        }
    }
    // Doc: end
}

@Suite("Guide to the handover of state", .live)
struct StateHandoverTests {
    @Test("a cart keeps what is in it when it is moved, and when its node leaves")
    func cart() async throws {
        try await GuideCluster.run(["a", "b"], hub: StateHandoverGuide.hub) { hubs in
            let cart = try await hubs[0].start(StateHandoverGuide.Cart.self, id: "c")
            #expect(try await cart.add("tea") == 1)
            let first = try #require(hubs[0].knownChild("c")?.host?.node)
            let (old, new) = first == "a" ? (hubs[0], hubs[1]) : (hubs[1], hubs[0])
            try await old.move("c", to: new.node.name)
            #expect(try await cart.add("milk") == 2)
            new.node.leave()
            #expect(try await old.process("c", as: StateHandoverGuide.Cart.self).add("sugar") == 3)
        }
    }

    @Test("a poll on both sides of a split has the votes of both once they meet")
    func poll() async throws {
        typealias Poll = StateHandoverGuide.Poll
        try await withTestCluster(nodes: 2, configure: { $0.processes = [Poll.self] }) { cluster in
            let poll = try await cluster.hub.start(Poll.self, id: "p")
            let host = try cluster.host(of: "p")
            try await cluster.partition([host])
            try await cluster.hub(on: host).process("p", as: Poll.self).vote(for: "tea")
            for _ in 1...2 { try await poll.vote(for: "tea") }
            try await cluster.heal()
            #expect(try await poll.votes(for: "tea") == 3)
        }
    }
}
