// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

// Several guides use this kind.
// Doc: StartingAndStopping.md
distributed actor Room: HubProcess {
    struct Arguments: Codable, Sendable { var seats: Int }
    private var free: Int

    init(_ arguments: Arguments, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        free = arguments.seats
    }

    distributed func enter(_ name: String) { free -= 1 }
    distributed func announce(_ text: String) {}
    distributed var seats: Int { free }
}
// Doc: end

enum StartingAndStoppingGuide {
    static func one(_ hub: Hub) async throws {
        // Doc: StartingAndStopping.md
        let room = try await hub.start(Room.self, id: "lobby", .init(seats: 8))
        try await room.enter("ada")
        try await hub.stop("lobby")
        // Doc: end
    }

    static func call(_ hub: Hub) async throws {
        let lobby = try hub.process("lobby", as: Room.self)  // never waits, never touches the network
        try await lobby.enter("grace")
    }

    static func hub(on node: Node) throws -> Hub {
        // Doc: StartingAndStopping.md
        let hub = try Hub("rooms", on: node) {
            $0.processes = [Room.self]
            $0.children = [Child(Room.self, id: "lobby", .init(seats: 100))]
        }
        // Doc: end
        return hub
    }

    static func make(_ id: ChildID, in hub: Hub) async throws -> Room {
        let room = try await hub.start(Room.self, id: id, .init(seats: 8), options: .init(existing: .keep))
        return room
    }

    static func update(in hub: Hub) async throws {
        // Doc: StartingAndStopping.md
        try await hub.start(Room.self, id: "chess", .init(seats: 12), options: .init(existing: .update))
        // Doc: end
    }

    static func many(in hub: Hub) async throws -> StartResult {
        // Doc: StartingAndStopping.md
        let rooms = (1...1000).map { Child(Room.self, id: "room-\($0)", .init(seats: 8)) }
        let result = try await hub.start(rooms, options: .init(deadline: .seconds(30))).result
        for failure in result.errors { print("\(failure.child): \(failure.error)") }
        // Doc: end
        return result
    }

    distributed actor Reminder: Handover {
        struct Arguments: Codable, Sendable { var due: HubClock.Instant }
        private var due: HubClock.Instant

        init(_ arguments: Arguments, actorSystem: HubActorSystem) {
            self.actorSystem = actorSystem
            due = arguments.due
        }

        // Doc: StartingAndStopping.md
        func run() async throws {
            try await context.clock.sleep(until: due)  // a move cancels this
            print("time is up")
            context.finish()
        }
        // Doc: end

        func prepareHandoverState() -> HubClock.Instant { due }
        func alterHandoverState(_ received: HubClock.Instant) { due = received }
    }

    static func restart(in hub: Hub) async throws {
        try await hub.restart("lobby")
    }
}

extension Room {
    // Doc: StartingAndStopping.md
    static func configure(restarts: inout RestartSettings) {
        restarts.giveUpAfter = 5
        restarts.window = .seconds(60)
    }
    // Doc: end

    distributed func close() async throws {
        try await context.hub.stop("annex")
        context.stop()
    }
}

@Suite("Guide to starting and stopping", .live)
struct StartingAndStoppingTests {
    @Test("the timer stops its process when it is due")
    func timer() async throws {
        typealias Reminder = StartingAndStoppingGuide.Reminder
        try await withTestCluster(nodes: 1, configure: { $0.processes = [Reminder.self] }) { cluster in
            let due = cluster.clock.now.advanced(by: .seconds(180))
            try await cluster.hub.start(Reminder.self, id: "tea", .init(due: due))
            try await cluster.advance(by: .seconds(179))
            #expect(cluster.hub.knownChild("tea") != nil)
            try await cluster.advance(by: .seconds(1))
            #expect(cluster.hub.knownChild("tea") == nil)
        }
    }

    @Test("a running room gets new arguments")
    func update() async throws {
        try await withTestCluster(nodes: 1, configure: { $0.processes = [Room.self] }) { cluster in
            let room = try await cluster.hub.start(Room.self, id: "chess", .init(seats: 2))
            try await StartingAndStoppingGuide.update(in: cluster.hub)
            #expect(try await room.seats == 12)
        }
    }

    @Test("declared children run and can be called, restarted and stopped; a thousand start at once")
    func rooms() async throws {
        try await GuideCluster.run(["a", "b"], hub: StartingAndStoppingGuide.hub) { hubs in
            // The first node may have started it alone. A restart that meets its move is answered by that move.
            try await eventually {
                guard let host = hubs[0].knownChild("lobby")?.host else { return false }
                return hubs.allSatisfy { !$0.isRedistributing && $0.knownChild("lobby")?.host == host }
            }
            try await StartingAndStoppingGuide.call(hubs[0])
            #expect(try await hubs[1].process("lobby", as: Room.self).seats == 99)
            let first = try #require(hubs[0].knownChild("lobby")?.host?.epoch)
            try await StartingAndStoppingGuide.restart(in: hubs[1])
            try await eventually { hubs[0].knownChild("lobby")?.host?.epoch ?? first > first }
            #expect(try await StartingAndStoppingGuide.make("lobby", in: hubs[0]).seats == 100)
            try await hubs[1].stop("lobby")
            try await StartingAndStoppingGuide.one(hubs[1])
            #expect(try await StartingAndStoppingGuide.many(in: hubs[0]).status == .ok)
            _ = try await StartingAndStoppingGuide.make("annex", in: hubs[0])
            // What one node started, others see a moment later.
            try await eventually {
                hubs.allSatisfy { $0.knownChild("annex") != nil && $0.knownChild("room-1") != nil }
            }
            try await hubs[1].process("room-1", as: Room.self).close()
            try await eventually { hubs[0].knownChild("annex") == nil && hubs[0].knownChild("room-1") == nil }
        }
    }
}
