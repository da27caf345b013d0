// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import Synchronization
import TestSupport
import Testing

enum TreesGuide {
    /// Devices that send one reading on each connection, and then keep it open.
    final class Devices: FirstProcessGuide.Devices {
        let open = Mutex<[ChildID]>([])
        let broken = Mutex<ChildID?>(nil)

        func connect(to station: ChildID) async throws -> AsyncThrowingStream<Int, any Error> {
            if broken.withLock({ $0 }) == station { throw Station.Disconnected() }
            let (readings, device) = AsyncThrowingStream.makeStream(of: Int.self)
            open.withLock { $0.append(station) }
            device.onTermination = { _ in
                self.open.withLock { if let index = $0.firstIndex(of: station) { $0.remove(at: index) } }
            }
            device.yield(5)
            return readings
        }
    }

    typealias Station = FirstProcessGuide.Station

    // Doc: Trees.md
    distributed actor Site: HubProcess {
        struct Arguments: Codable, Sendable { var stations: [String] }
        private let stations: [String]

        init(_ arguments: Arguments, actorSystem: HubActorSystem) {
            self.actorSystem = actorSystem
            stations = arguments.stations
        }

        func run() async throws {
            let site = context.id.child
            let children = stations.map { Child(Station.self, id: "\(site)/\($0)", parent: site) }
            _ = try await context.hub.start(children, options: .init(existing: .keep)).result.get()
        }
    }
    // Doc: end

    // Doc: Trees.md
    /// Closes as a whole once one of its stations has given up.
    distributed actor Depot: HubProcess {
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        func run() async throws {
            let (hub, depot) = (context.hub, context.id.child)
            let children = ["north", "south"].map { Child(Station.self, id: "\(depot)/\($0)", parent: depot) }
            _ = try await hub.start(children, options: .init(existing: .keep)).result.get()
            let stations = try children.map { try hub.process($0.id, as: Station.self) }
            try await watch(stations) { try await $0.ended($1) }
        }

        distributed func ended(_ end: ProcessEnd) {
            if end.reason == .gaveUp { context.stop() }
        }
    }
    // Doc: end

    static func start(in hub: Hub) async throws {
        // Doc: Trees.md
        try await hub.start(Site.self, id: "berlin", .init(stations: ["north", "south"]))
        // Doc: end
    }

    static func moveAndStop(in hub: Hub) async throws -> [ChildID] {
        // Doc: Trees.md
        try await hub.move("berlin", to: "b")  // The stations follow, with their states.
        let stations = hub.knownChildren(of: "berlin").map(\.id)
        try await hub.stop("berlin")  // Returns once the stations have stopped too.
        // Doc: end
        return stations
    }
}

@Suite("Guide to parents and monitors", .live)
struct TreesGuideTests {
    @Test("a site's stations connect on its node, and its stop closes their connections")
    func site() async throws {
        let devices = TreesGuide.Devices()
        try await withTestCluster(nodes: 2) {
            $0.processes = [TreesGuide.Site.self, TreesGuide.Station.self]
            $0.dependencies[(any FirstProcessGuide.Devices).self] = devices
        } body: { cluster in
            try await TreesGuide.start(in: cluster.hub)
            try await eventually { cluster.hub.knownChildren(of: "berlin").count { $0.host != nil } == 2 }
            let north = try cluster.hub.process("berlin/north", as: TreesGuide.Station.self)
            try await eventually { try await north.sum() == 5 }
            #expect(try cluster.host(of: "berlin/north") == cluster.host(of: "berlin"))
            #expect(try await TreesGuide.moveAndStop(in: cluster.hub).sorted() == ["berlin/north", "berlin/south"])
            #expect(devices.open.withLock { $0.isEmpty })
        }
    }

    @Test("a depot closes with its other station once one has given up")
    func depot() async throws {
        let devices = TreesGuide.Devices()
        try await withTestCluster(nodes: 2) {
            $0.processes = [TreesGuide.Depot.self, TreesGuide.Station.self]
            $0.dependencies[(any FirstProcessGuide.Devices).self] = devices
            $0.restarts.giveUpAfter = 2
        } body: { cluster in
            _ = try await cluster.hub.start(TreesGuide.Depot.self, id: "depot")
            try await eventually { devices.open.withLock { $0.count } == 2 }
            devices.broken.withLock { $0 = "depot/north" }
            try? await cluster.hub.restart("depot/north")
            try await eventually { cluster.hub.knownChild("depot") == nil && devices.open.withLock { $0.isEmpty } }
        }
    }
}
