// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub

/// What the page *Coming from Elixir* names: it is there while this compiles.
enum ComingFromElixirGuide {
    distributed actor Cart: HubProcess {
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed var hub: HubID { context.hub.id }
    }

    static func configure(_ hub: inout HubConfiguration) {
        hub.distribution = .consistentHashing
        hub.distribution = .guided
        hub.distribution = .loadBalancer(history: 30, decay: 0.9, interval: .seconds(10))
        hub.migration = .coldSwap
        hub.migration = .hotSwap(retention: .seconds(5), handover: true)
        hub.partition = .divergence
        hub.partition = .staticQuorum(3, confirmAtStart: false)
        hub.partition = .dynamicQuorum(percent: 50, threshold: .seconds(30))
        hub.partition = .majority(initialSize: 1, tracksGrowth: true)
        hub.synchronization = .pubSub(interval: .seconds(15))
        hub.synchronization = .gossip(fanout: 3, interval: .seconds(15))
        hub.restarts = RestartSettings()
    }

    static func start(in hub: Hub) async throws -> [Any?] {
        let cart = try await hub.start(Cart.self, id: "c-1", options: StartOptions(existing: .keep))
        let child = Child(Cart.self, id: "c-2", on: ["a"], metadata: ["region": "eu"], tags: ["billing"])
        let start = StartOptions(deadline: .seconds(1), onFailure: .rollBack, nodes: ["c-2": ["a"]])
        let started = try await hub.start([child], options: start).result
        try await hub.restart("c-1")
        try await hub.update("c-1", metadata: ["region": "us"], tags: ["billing"])
        let stopped = try await hub.stop(["c-2"], options: StopOptions(deadline: .seconds(1))).result
        try await hub.stop("c-1")
        return [
            cart, try started.get(), started.rolledBack, started.status, started.errors, started.first, started.ids,
            started.nodes, started.node, try started.process(as: Cart.self), try started.processes(as: Cart.self),
            try stopped.get(), stopped.status, stopped.errors, stopped.first, stopped.ids, stopped.nodes,
        ]
    }

    static func look(at hub: Hub) async throws -> [Any?] {
        try await hub.whenReady()
        hub.resetClusterSize()
        return [
            hub.members, hub.isRedistributing, hub.isPartitioned, hub.knownChild("c-1")?.hosts,
            hub.specification(of: "c-1"),
            try hub.process("c-1", as: Cart.self), hub.knownChildren(tagged: "billing"),
            hub.knownChildren(with: ["region": "eu"]),
            hub.knownChildren(), hub.knownChildren(on: hub.node.name),
        ]
    }

    static func hooks(of hub: Hub) throws {
        try hub.addHooks([.on(.childrenMigrated, id: "log") { print($0) }])
        print(hub.hooks(of: .childrenMigrated).map(\.id))
        hub.tell(.scoreboardUpdated, ScoreboardUpdate(node: "a", load: 0.5))
        hub.removeHook("log", of: .childrenMigrated)
    }
}
