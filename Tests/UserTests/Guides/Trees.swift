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
        let connections = Mutex(0)
        let broken = Mutex<ChildID?>(nil)

        func connect(to station: ChildID) async throws -> AsyncThrowingStream<Int, any Error> {
            if broken.withLock({ $0 }) == station { throw Station.Disconnected() }
            let (readings, device) = AsyncThrowingStream.makeStream(of: Int.self)
            open.withLock { $0.append(station) }
            connections.withLock { $0 += 1 }
            device.onTermination = { _ in
                self.open.withLock { if let index = $0.firstIndex(of: station) { $0.remove(at: index) } }
            }
            device.yield(5)
            return readings
        }
    }

    typealias Station = FirstProcessGuide.Station

    // Doc: Trees.md
    distributed actor Site: Handover {
        struct Arguments: Codable, Sendable { var stations: [String] }
        private let stations: [String]
        private var started: Set<ChildID> = []

        init(_ arguments: Arguments, actorSystem: HubActorSystem) {
            self.actorSystem = actorSystem
            stations = arguments.stations
        }

        func run() async throws {
            let site = context.id.child
            let unstarted = Set<ChildID>(stations.map { "\(site)/\($0)" }).subtracting(started)
            let children = unstarted.map { Child(Station.self, id: $0, parent: site) }
            let result = try await context.hub.start(children, options: .init(existing: .keep)).result
            started.formUnion(unstarted.subtracting(result.errors.map(\.child)))
        }

        func prepareHandoverState() -> Set<ChildID> { started }
        func alterHandoverState(_ received: Set<ChildID>) { started = received }
    }
    // Doc: end

    // Doc: Trees.md
    distributed actor Depot: Handover {
        struct State: Codable { var unstarted: [ChildID] = [], restarts = 0 }
        private var state = State()

        static func configure(restarts: inout RestartSettings) { restarts.restartsChildren = true }

        init(_: NoArguments, actorSystem: HubActorSystem) async {
            self.actorSystem = actorSystem
            state.unstarted = ["north", "south"].map { "\(context.id.child)/\($0)" }
        }

        func run() async throws {
            let (hub, depot) = (context.hub, context.id.child)
            let children = state.unstarted.map { Child(Station.self, id: $0, parent: depot) }
            state.unstarted = try await hub.start(children, options: .init(existing: .keep)).result.errors.map(\.child)
            let stations = try hub.knownChildren(of: depot).map { try hub.process($0.id, as: Station.self) }
            try await watch(stations) { try await $0.ended($1) }
        }

        distributed func ended(_ end: ProcessEnd) async throws {
            guard end.reason == .gaveUp else { return }
            state.restarts += 1
            if state.restarts > 3 { context.stop() } else { try await context.hub.restart(context.id.child) }
        }

        func prepareHandoverState() -> State { state }
        func alterHandoverState(_ received: State) { state = received }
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

    @Test("a site with new arguments starts the added station, and not one that was stopped")
    func added() async throws {
        try await withTestCluster(nodes: 1) {
            $0.processes = [TreesGuide.Site.self, TreesGuide.Station.self]
            $0.dependencies[(any FirstProcessGuide.Devices).self] = TreesGuide.Devices()
        } body: { cluster in
            let hub = cluster.hub
            try await TreesGuide.start(in: hub)
            try await eventually { hub.knownChildren(of: "berlin").count { $0.host != nil } == 2 }
            try await hub.stop("berlin/south")
            let site = Child(TreesGuide.Site.self, id: "berlin", .init(stations: ["north", "south", "west"]))
            try await hub.start([site], options: .init(existing: .update)).result.get()
            try await eventually {
                hub.knownChildren(of: "berlin").map(\.id).sorted() == ["berlin/north", "berlin/west"]
            }
        }
    }

    @Test("a station that cannot start keeps no other from running and being watched, and a stopped one stays stopped")
    func partly() async throws {
        try await withTestCluster(nodes: 1) {
            $0.processes = [TreesGuide.Depot.self, TreesGuide.Station.self, TreesGuide.Site.self]
            $0.dependencies[(any FirstProcessGuide.Devices).self] = TreesGuide.Devices()
        } body: { cluster in
            let hub = cluster.hub
            try await hub.start(TreesGuide.Site.self, id: "depot/north", .init(stations: []))
            try await hub.start(TreesGuide.Depot.self, id: "depot")
            try await eventually { try await hub.pending(of: "depot").watches.map(\.id) == ["depot/south"] }
            try await hub.stop("depot/south")
            try await hub.stop("depot/north")
            try await hub.restart("depot")
            try await eventually { hub.knownChildren(of: "depot").map(\.id) == ["depot/north"] }
        }
    }

    @Test("a depot restarts all its stations once one has given up, and closes if that keeps happening")
    func depot() async throws {
        let devices = TreesGuide.Devices()
        try await withTestCluster(nodes: 2) {
            $0.processes = [TreesGuide.Depot.self, TreesGuide.Station.self]
            $0.dependencies[(any FirstProcessGuide.Devices).self] = devices
            $0.restarts.giveUpAfter = 1
        } body: { cluster in
            _ = try await cluster.hub.start(TreesGuide.Depot.self, id: "depot")
            try await eventually { devices.open.withLock { $0.count } == 2 }
            devices.broken.withLock { $0 = "depot/north" }
            try? await cluster.hub.restart("depot/north")
            try await eventually { cluster.hub.knownChild("depot") == nil && devices.open.withLock { $0.isEmpty } }
            #expect(devices.connections.withLock { $0 } > 2)
        }
    }
}
