// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import Synchronization
import TestSupport
import Testing

// The tutorial's service is in HandingOffState.swift.
enum FirstProcessGuide {
    // Doc: FirstProcess.md
    protocol Devices: Sendable {
        func connect(to station: ChildID) async throws -> AsyncThrowingStream<Int, any Error>
    }

    distributed actor Station: Handover {
        struct Disconnected: Error {}

        static var dependencies: [any Any.Type] { [(any Devices).self] }
        private var total = 0

        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        func run() async throws {
            let readings = try await context.dependency((any Devices).self).connect(to: context.id.child)
            for try await reading in readings { total += reading }
            throw Disconnected()
        }

        distributed func sum() -> Int { total }

        func prepareHandoverState() -> Int { total }
        func alterHandoverState(_ received: Int) { total = received }
    }
    // Doc: end

    // Doc: FirstProcess.md
    struct FakeDevices: Devices {
        func connect(to station: ChildID) -> AsyncThrowingStream<Int, any Error> {
            AsyncThrowingStream {
                try await Task.sleep(for: .seconds(1))
                return 1
            }
        }
    }
    // Doc: end

    static func hub(on node: Node) throws -> Hub {
        // Doc: FirstProcess.md
        let hub = try Hub("stations", on: node) {
            $0.processes = [Station.self]
            $0.dependencies[(any Devices).self] = FakeDevices()
        }
        // Doc: end
        return hub
    }

    static func run(_ hub: Hub, on node: Node) async throws {
        // Doc: FirstProcess.md
        try await node.run {
            let station = try await hub.start(Station.self, id: "north", options: .init(existing: .keep))
            while true {
                print("the sum is", try await station.sum())
                try await Task.sleep(for: .seconds(1))
            }
        }
        // Doc: end
    }

    /// Devices that send one reading on each connection, and keep it open until the test closes it.
    final class QuietDevices: Devices {
        private let connections = Mutex<[AsyncThrowingStream<Int, any Error>.Continuation]>([])

        func connect(to station: ChildID) -> AsyncThrowingStream<Int, any Error> {
            let (readings, device) = AsyncThrowingStream.makeStream(of: Int.self)
            connections.withLock { $0.append(device) }
            device.yield(5)
            return readings
        }

        func disconnect() { for device in connections.withLock({ $0 }) { device.finish() } }
    }
}

@Suite("Tutorial of supervised processes", .live)
struct FirstProcessTests {
    typealias Guide = FirstProcessGuide

    @Test("the program starts its station, which adds up readings until the node leaves")
    func program() async throws {
        let node = Node(name: "a", callDeadline: .seconds(30), logger: GuideCluster.logger)
        let hub = try Guide.hub(on: node)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await Guide.run(hub, on: node) }
            let station = try hub.process("north", as: Guide.Station.self)
            // Calls fail until the program has started the station.
            try await eventually { (try? await station.sum()) ?? 0 > 0 }
            node.leave()
            try await group.waitForAll()
        }
    }

    @Test("a station reconnects with its total after a lost connection, and after its node has left")
    func total() async throws {
        let devices = Guide.QuietDevices()
        try await withTestCluster(nodes: 2) {
            $0.processes = [Guide.Station.self]
            $0.dependencies[(any Guide.Devices).self] = devices
        } body: { cluster in
            let station = try await cluster.hub.start(Guide.Station.self, id: "north")
            try await eventually { try await station.sum() >= 5 }
            devices.disconnect()
            try await eventually { try await station.sum() >= 10 }
            try await cluster.settle()
            try await cluster.leave(cluster.host(of: "north"))
            // A move that is repeated connects once more.
            try await eventually { try await station.sum() >= 15 }
        }
    }
}
