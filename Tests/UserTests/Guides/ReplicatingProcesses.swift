// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub
import Synchronization
import TestSupport
import Testing

enum ReplicatingProcessesGuide {
    distributed actor Cart: Replicated {
        private var items: [String] = []
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed func add(_ item: String) -> Int { items.append(item); return items.count }
        distributed var count: Int { items.count }

        static var replication: CopyPace { .synchronous }
        static var reads: Set<MethodName> { ["count()"] }

        func prepareHandoverState() -> [String] { items }
        func alterHandoverState(_ received: [String]) { items = received }
    }

    static func hub(on node: Node) throws -> Hub {
        // Doc: ReplicatingProcesses.md
        let hub = try Hub("carts", on: node) {
            $0.processes = [Cart.self]
            $0.redundancy = .replicated(2)
        }
        // Doc: end
        return hub
    }

    static func read(in hub: Hub) async throws {
        // Doc: ReplicatingProcesses.md
        let cart = try hub.process("c-1", as: Cart.self)
        let count = try await cart.read { try await $0.count }
        print(count.value, "items,", count.age, "ago")
        // Doc: end
    }

    static func list(in hub: Hub) async throws {
        for replica in try hub.replicas("c-1", as: Cart.self) {
            print(replica.node, replica.role, try await replica.call { try await $0.count })
        }
    }

    // Doc: ReplicatingProcesses.md
    struct ImportantOnes: RedundancyStrategy {
        func copies(of child: Child, in view: PlacementView) -> Int { child.tags.contains("vip") ? 3 : 1 }
    }
    // Doc: end

    /// Says where its instances are told what they are.
    distributed actor Lobby: HubProcess {
        static let told = Mutex<[NodeName: Role]>([:])
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed func greet() -> NodeName { context.hub.node.name }
        func roleChanged(to role: Role) {
            let node = context.hub.node.name
            Self.told.withLock { $0[node] = role }
        }
    }
}

@Suite("Guide to replicated processes", .live)
struct ReplicatingProcessesTests {
    @Test("a replica has the acknowledged state, serves reads and restores a restarted process")
    func cart() async throws {
        typealias Cart = ReplicatingProcessesGuide.Cart
        try await GuideCluster.run(["a", "b", "c"], hub: ReplicatingProcessesGuide.hub) { hubs in
            let cart = try await hubs[0].start(Cart.self, id: "c-1")
            #expect(try await cart.add("tea") == 1)
            #expect(try await cart.add("milk") == 2)
            let replicas = try hubs[0].replicas("c-1", as: Cart.self)
            #expect(replicas.map(\.role) == [.active, .passive])
            #expect(replicas[0].node == hubs[0].knownChild("c-1")?.host?.node)
            try await eventually { (try? await replicas[1].call { try await $0.count }) == 2 }
            await #expect { try await replicas[1].call { try await $0.add("honey") } } throws: {
                ($0 as? HubError)?.code == .notActive && ($0 as? HubError)?.outcome == .notExecuted
            }
            for hub in hubs {
                try await eventually { hub.knownChild("c-1") != nil }
                let own = try hub.process("c-1", as: Cart.self)
                #expect(try await own.read { try await $0.count }.value == 2, "\(hub.node.name)")
            }
            try await ReplicatingProcessesGuide.read(in: hubs[1])
            try await ReplicatingProcessesGuide.list(in: hubs[2])
            try await hubs[0].restart("c-1")
            #expect(try await cart.add("sugar") == 3)
            try await hubs[0].stop("c-1")
            #expect(try await hubs[0].start(Cart.self, id: "c-1").count == 0, "what was stopped begins anew")
        }
    }

    @Test("active-active instances are told their role, and each can be called individually")
    func lobby() async throws {
        typealias Lobby = ReplicatingProcessesGuide.Lobby
        try await GuideCluster.run(["x", "y", "z"]) { node in
            try Hub("lobbies", on: node) {
                $0.processes = [Lobby.self]
                $0.redundancy = .everywhere(model: .activeActive)
            }
        } body: { hubs in
            _ = try await hubs[0].start(Lobby.self, id: "l-1")
            try await eventually { Lobby.told.withLock { $0.count } == 3 }
            #expect(Lobby.told.withLock { $0.values.allSatisfy { $0 == .active } })
            let replicas = try hubs[1].replicas("l-1", as: Lobby.self)
            #expect(Set(replicas.map(\.node)) == ["x", "y", "z"])
            for replica in replicas {
                #expect(try await replica.call { try await $0.greet() } == replica.node)
            }
        }
    }

    @Test("settings that contradict each other are refused")
    func refused() throws {
        #expect(throws: HubError.self) {
            try Hub("h", on: Node(name: "n")) {
                $0.processes = [ReplicatingProcessesGuide.Cart.self]
                $0.redundancy = .replicated(2, model: .activeActive)
            }
        }
        #expect(throws: HubError.self) { try Hub("h", on: Node(name: "n")) { $0.redundancy = .replicated(0) } }
    }
}
